package process

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/boot"
)

// member is an entry of the process table (proc_pid_stat(5)).
type member struct {
	pid, parent, group, session int
	name                        string
	state                       byte
	threads                     int
	started                     string // clock ticks since the boot
	blocked, caught             int    // a bit for each signal that is blocked, or has a handler
	status                      int    // of a zombie, as wait(2) has it
	ticks                       int    // of processor time, with that of reaped children
}

// runs reports whether a process has not ended. Its first thread is a zombie already while the others end, and they
// still have its sockets.
func (m member) runs() bool { return (m.state != 'Z' && m.state != 'X') || m.threads > 1 }

// table yields all running processes. One that has ended since the listing may have started another one, so the list
// is read again then.
func table() iter.Seq[member] {
	const maxListings = 10
	return func(yield func(member) bool) {
		seen := map[int]bool{}
		for n, again := 0, true; again && n < maxListings; n++ {
			again = false
			for _, pid := range listed() {
				if seen[pid] {
					continue
				}

				seen[pid] = true

				if m, ok := lookup(pid); !ok || !m.runs() {
					again = true
				} else if !yield(m) {
					return
				}
			}
		}
	}
}

// listed returns the pids in /proc.
func listed() (pids []int) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()

	names, _ := dir.Readdirnames(-1) // after an error, it has those before
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}

	return pids
}

// members returns the running processes of a session in all groups, because a shell with job control starts its jobs
// in their own groups.
func members(session int) (list []member) {
	for m := range table() {
		if m.session == session || m.group == session {
			list = append(list, m)
		}
	}
	return list
}

// lookup reads /proc/PID/stat. The fields are counted from the last parenthesis, because the program name before it
// may contain anything. It avoids os.File, which needs twice the time for each process of the table.
func lookup(pid int) (member, bool) {
	fd, err := syscall.Open("/proc/"+strconv.Itoa(pid)+"/stat", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return member{}, false
	}
	defer syscall.Close(fd)

	var buffer [1024]byte
	n, _ := syscall.Read(fd, buffer[:]) // it fails if the process has just ended
	text := string(buffer[:max(n, 0)])
	begin := strings.IndexByte(text, '(')

	end := strings.LastIndexByte(text, ')')
	fields := strings.Fields(text[end+1:])
	if len(fields) < 20 {
		return member{}, false
	}

	number := func(field int) (n int) {
		if field-3 < len(fields) {
			n, _ = strconv.Atoi(fields[field-3]) // the kernel writes valid numbers
		}
		return n
	}

	return member{
		pid:     pid,
		name:    text[begin+1 : end],
		state:   fields[0][0],
		parent:  number(4),
		group:   number(5),
		session: number(6),
		threads: number(20),
		started: fields[19],
		blocked: number(32),
		caught:  number(34),
		status:  number(52),
		ticks:   number(14) + number(15) + number(16) + number(17),
	}, true
}

// strays returns the processes of a session that are not in its first group.
func strays(session int) (pids []int) {
	for _, m := range members(session) {
		if m.group != session {
			pids = append(pids, m.pid)
		}
	}
	return pids
}

func alive(group int) bool { return len(members(group)) > 0 }

// remember writes the file of Command.Group. It returns a function that removes the file.
func remember(c *Command, pid int) func() {
	if c.Group == "" {
		return func() {}
	}

	m, _ := lookup(pid) // if it has already ended, Reap finds nothing either
	text := fmt.Sprintf("%d %s %s\n", pid, m.started, boot.ID())
	if err := os.WriteFile(c.Group, []byte(text), 0o600); err != nil {
		c.warn("cannot save the process group, so its processes may remain after a crash of the agent: " + err.Error())
	}

	return func() { _ = os.Remove(c.Group) } // if this fails, Reap finds no such process
}

// Reap ends the processes that a crashed agent process left (LC-104). file is the Group of its commands. Reap sends
// SIGTERM, waits for the grace period, then sends SIGKILL. It reports whether there were any processes. It does not
// touch other processes with the same number, because the start time of the process and the boot of the machine must
// match.
func Reap(file string, grace time.Duration) (found bool, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, i18n.Errorf("read the process group: %w", err)
	}

	words := strings.Fields(string(text))
	if len(words) == 3 && words[2] == boot.ID() {
		if pid, err := strconv.Atoi(words[0]); err == nil && pid > 1 {
			found = reap(pid, words[1], orElse(grace, Grace))
		}
	}

	if err := os.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
		return found, i18n.Errorf("delete the process group in %s: %w", filepath.Dir(file), err)
	}

	return found, nil
}

func reap(pid int, started string, grace time.Duration) bool {
	if m, ok := lookup(pid); ok && m.started != started {
		return false // another process has this number now
	}

	if !alive(pid) {
		return false
	}

	terminate(pid)

	if !gone(pid, grace) {
		kill(pid)
		gone(pid, 5*time.Second)
	}

	return true
}

// gone waits until all processes of a group have ended, up to a time limit.
func gone(group int, timeout time.Duration) bool {
	until := time.Now().Add(timeout)
	for pause := time.Millisecond; alive(group); pause = min(2*pause, 100*time.Millisecond) {
		if time.Now().After(until) {
			return false
		}
		time.Sleep(pause)
	}

	return true
}
