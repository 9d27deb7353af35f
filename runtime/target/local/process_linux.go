package local

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/internal/sys/procstat"
)

// inspectProcess returns the process with a pid, or false if there is none. It does not read the environment.
func inspectProcess(pid int) (process, bool) {
	stat, err := procstat.Read(pid)
	return processFromStat(stat), err == nil
}

func processFromStat(stat procstat.Stat) process {
	return process{
		pid:     stat.PID,
		state:   stat.State,
		parent:  stat.Parent,
		group:   stat.Group,
		session: stat.Session,
		start:   stat.StartTime,
	}
}

// readProcFile reads a file of /proc into a buffer and grows it if necessary. It avoids the overhead of os.File,
// because a table may have thousands of processes.
func readProcFile(path string, into []byte) ([]byte, error) {
	f, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer syscall.Close(f) // it was only read

	into = into[:cap(into)]
	for n := 0; ; {
		got, err := syscall.Read(f, into[n:])
		switch {
		case err == syscall.EINTR:
			continue
		case err != nil:
			return nil, err
		case got <= 0:
			return into[:n], nil
		}

		n += got
		if n == len(into) {
			into = append(into, make([]byte, len(into))...)
		}
	}
}

// listProcesses returns all processes of the host. Processes with the marker in their environment are marked and
// include their command line. It does not read the environment of processes that started before oldest, which saves
// half of the time. Environments of other accounts are not readable.
func listProcesses(id, oldest string) ([]process, error) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil, err
	}

	names, err := dir.Readdirnames(-1)
	if err = errors.Join(err, dir.Close()); err != nil {
		return nil, err
	}

	marker := markerOf(id)
	mark := procmark.Machine(id)
	all := make([]process, 0, len(names))
	buffer := make([]byte, 16<<10)
	for _, name := range names {
		pid := parsePositive(name)
		if pid == 0 {
			continue
		}

		stat, err := procstat.Read(pid)
		if isProcessGone(err) {
			continue
		}
		if err != nil {
			return nil, err
		}

		p := processFromStat(stat)

		const threads = 2 // the parent of kernel threads
		if p.parent != threads && !p.isDead() && !startedBefore(p.start, oldest) {
			env, err := readProcFile("/proc/"+name+"/environ", buffer)
			if err != nil && !errors.Is(err, fs.ErrPermission) && !isProcessGone(err) {
				return nil, err
			}

			if hasMarker(env, marker) {
				p.marked = true
				p.args = readCommandLine(pid)
			} else if procmark.Of(pid).Machine() == mark { // it has overwritten its environment, or has another account
				p.marked = true
			}
		}

		all = append(all, p)
	}

	return all, nil
}

// startedBefore reports whether start time a is before b. Start times are counts of ticks since the boot.
func startedBefore(a, b string) bool { return len(a) < len(b) || (len(a) == len(b) && a < b) }

// markerOf returns what the environment of each process of a machine contains.
func markerOf(id string) []byte {
	if !strings.HasSuffix(id, anySuffix) {
		id += "\x00"
	}
	return []byte("\x00" + Marker + "=" + id)
}

func hasMarker(env, marker []byte) bool {
	return bytes.HasPrefix(env, marker[1:]) || bytes.Contains(env, marker)
}

// belongsToMachine reports whether a process with the recorded pid and start time belongs to a machine. It checks that
// because the record may have been copied or changed. An unreadable environment proves nothing, and an empty one means
// that the process has exited.
func belongsToMachine(p process, rec record) bool {
	env, err := os.ReadFile("/proc/" + strconv.Itoa(p.pid) + "/environ")
	return err != nil || len(env) == 0 || hasMarker(env, markerOf(rec.ID))
}

// isProcessGone reports whether err says that a process exited while it was read.
func isProcessGone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH)
}

func readCommandLine(pid int) []string {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	if err != nil {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
}
