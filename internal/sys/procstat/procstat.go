// Package procstat reads the status of a Linux process from /proc/PID/stat.
//
// proc_pid_stat(5) describes the format.
package procstat

import (
	"io/fs"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// clockTick is the unit of times in the file. sysconf(_SC_CLK_TCK) returns 100 on all architectures that Go supports.
const clockTick = 10 * time.Millisecond

// The numbers of the fields, as in the manual page.
const (
	fieldState           = 3
	fieldParent          = 4
	fieldGroup           = 5
	fieldSession         = 6
	fieldUserTime        = 14
	fieldSystemTime      = 15
	fieldChildUserTime   = 16
	fieldChildSystemTime = 17
	fieldThreads         = 20
	fieldStartTime       = 22
	fieldResidentPages   = 24
	fieldBlockedSignals  = 32
	fieldCaughtSignals   = 34
	fieldExitStatus      = 52
)

var errFormat = i18n.Errorf("read /proc: unexpected format")

// Stat is the status of a process. A number is 0 if the kernel does not report it.
type Stat struct {
	PID, Parent, Group, Session int

	// Name is the name of the program, which may contain any character.
	Name string
	// State is a letter, such as R for running, T for stopped by a signal, or Z for a zombie.
	State byte
	// StartTime is the number of clock ticks between the boot and the start of the process. It distinguishes processes
	// that had the same PID.
	StartTime string

	Threads       int
	ResidentPages int64

	// CPUTime is the CPU time that the process itself has used.
	CPUTime time.Duration
	// ChildCPUTime is the CPU time of the children that the process has reaped.
	ChildCPUTime time.Duration

	// BlockedSignals has a bit for each blocked signal, beginning with the lowest bit for signal 1.
	BlockedSignals int64
	// CaughtSignals has a bit for each signal with a handler.
	CaughtSignals int64
	// ExitStatus is the status of a zombie, in the format of wait(2).
	ExitStatus int
}

// HasExited reports whether the first thread of the process is a zombie or dead. Other threads may still be exiting.
func (s Stat) HasExited() bool { return s.State == 'Z' || s.State == 'X' }

// Read returns the status of a process. If the process does not exist, or the system has no /proc, the error is
// fs.ErrNotExist. If the process disappears during the call, it is syscall.ESRCH.
func Read(pid int) (Stat, error) {
	// os.File would double the time, which matters to callers that read all processes.
	path := "/proc/" + strconv.Itoa(pid) + "/stat"
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return Stat{}, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer syscall.Close(fd)

	var buffer [2048]byte // enough for 52 numbers of 64 bits
	n, err := syscall.Read(fd, buffer[:])
	for err == syscall.EINTR {
		n, err = syscall.Read(fd, buffer[:])
	}
	if err != nil {
		return Stat{}, &fs.PathError{Op: "read", Path: path, Err: err}
	}

	return parse(pid, string(buffer[:n]))
}

// parse parses the content of the file. The name is in parentheses and may itself contain spaces and parentheses, so
// the other fields are counted from the last closing parenthesis.
func parse(pid int, text string) (Stat, error) {
	nameStart := strings.IndexByte(text, '(')
	nameEnd := strings.LastIndexByte(text, ')')
	if nameStart < 0 || nameEnd < nameStart {
		return Stat{}, errFormat
	}

	fields := strings.Fields(text[nameEnd+1:])
	if len(fields) <= fieldStartTime-fieldState {
		return Stat{}, errFormat
	}

	number := func(field int) int64 {
		if field-fieldState >= len(fields) { // older kernels have fewer fields
			return 0
		}
		return parseNumber(fields[field-fieldState])
	}

	return Stat{
		PID:            pid,
		Parent:         int(number(fieldParent)),
		Group:          int(number(fieldGroup)),
		Session:        int(number(fieldSession)),
		Name:           text[nameStart+1 : nameEnd],
		State:          fields[0][0],
		StartTime:      fields[fieldStartTime-fieldState],
		Threads:        int(number(fieldThreads)),
		ResidentPages:  number(fieldResidentPages),
		CPUTime:        time.Duration(number(fieldUserTime)+number(fieldSystemTime)) * clockTick,
		ChildCPUTime:   time.Duration(number(fieldChildUserTime)+number(fieldChildSystemTime)) * clockTick,
		BlockedSignals: number(fieldBlockedSignals),
		CaughtSignals:  number(fieldCaughtSignals),
		ExitStatus:     int(number(fieldExitStatus)),
	}, nil
}

// parseNumber returns 0 for an invalid or negative number. The group and the session of a dead process are -1.
func parseNumber(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}

	return max(n, 0)
}
