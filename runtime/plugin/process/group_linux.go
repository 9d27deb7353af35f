package process

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/boot"
	"github.com/roboconf/workbench/internal/sys/procstat"
)

// isRunning reports whether a process has not exited. Its first thread is already a zombie while the other threads
// exit, and these still have its sockets.
func isRunning(stat procstat.Stat) bool { return !stat.HasExited() || stat.Threads > 1 }

// table yields all running processes. One that has ended since the listing may have started another one, so the list
// is read again then.
func table() iter.Seq[procstat.Stat] {
	const maxListings = 10
	return func(yield func(procstat.Stat) bool) {
		seen := map[int]bool{}
		for n, again := 0, true; again && n < maxListings; n++ {
			again = false
			for _, pid := range listed() {
				if seen[pid] {
					continue
				}

				seen[pid] = true

				if stat, err := procstat.Read(pid); err != nil || !isRunning(stat) {
					again = true
				} else if !yield(stat) {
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
func members(session int) (list []procstat.Stat) {
	for stat := range table() {
		if stat.Session == session || stat.Group == session {
			list = append(list, stat)
		}
	}
	return list
}

// strays returns the processes of a session that are not in its first group.
func strays(session int) (pids []int) {
	for _, stat := range members(session) {
		if stat.Group != session {
			pids = append(pids, stat.PID)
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

	stat, _ := procstat.Read(pid) // if it has already ended, Reap finds nothing either
	text := fmt.Sprintf("%d %s %s\n", pid, stat.StartTime, boot.ID())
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
	if stat, err := procstat.Read(pid); err == nil && stat.StartTime != started {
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
