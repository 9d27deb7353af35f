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

// runningProcesses yields all running processes. If a listed process has exited in the meantime, it may have started
// another one, so the list is read again.
func runningProcesses() iter.Seq[procstat.Stat] {
	const maxListings = 10
	return func(yield func(procstat.Stat) bool) {
		seen := map[int]bool{}
		for n, again := 0, true; again && n < maxListings; n++ {
			again = false
			for _, pid := range listPIDs() {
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

// listPIDs returns the pids in /proc.
func listPIDs() (pids []int) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()

	names, _ := dir.Readdirnames(-1) // after an error, names has the entries read so far
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}

	return pids
}

// sessionMembers returns the running processes of a session in all its groups, because a shell with job control starts
// its jobs in their own groups.
func sessionMembers(session int) (list []procstat.Stat) {
	for stat := range runningProcesses() {
		if stat.Session == session || stat.Group == session {
			list = append(list, stat)
		}
	}
	return list
}

// strayPIDs returns the processes of a session that are not in the group of its leader.
func strayPIDs(session int) (pids []int) {
	for _, stat := range sessionMembers(session) {
		if stat.Group != session {
			pids = append(pids, stat.PID)
		}
	}
	return pids
}

func isGroupAlive(group int) bool { return len(sessionMembers(group)) > 0 }

// recordGroup writes the file Command.Group. It returns a function that removes the file.
func recordGroup(c *Command, pid int) func() {
	if c.Group == "" {
		return func() {}
	}

	stat, _ := procstat.Read(pid) // if the process has already exited, Reap finds nothing either
	text := fmt.Sprintf("%d %s %s\n", pid, stat.StartTime, boot.ID())
	if err := os.WriteFile(c.Group, []byte(text), 0o600); err != nil {
		c.warn("cannot save the process group, so its processes may remain after a crash of the agent: " + err.Error())
	}

	return func() { _ = os.Remove(c.Group) } // if this fails, Reap finds no such process
}

// Reap stops the processes that a crashed agent process has left (LC-104). file is the Command.Group of that agent.
// Reap sends SIGTERM, waits for the grace period, then sends SIGKILL. found tells whether there were any processes.
// Reap does not touch other processes with the same pid, because the start time of the process and the boot of the
// machine must match.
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
			found = stopOrphanedGroup(pid, words[1], durationOr(grace, Grace))
		}
	}

	if err := os.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
		return found, i18n.Errorf("delete the process group in %s: %w", filepath.Dir(file), err)
	}

	return found, nil
}

// stopOrphanedGroup terminates the group of the process with this pid and start time, and kills it after the grace
// period. It returns false if there is no such group.
func stopOrphanedGroup(pid int, started string, grace time.Duration) bool {
	if stat, err := procstat.Read(pid); err == nil && stat.StartTime != started {
		return false // another process has this number now
	}

	if !isGroupAlive(pid) {
		return false
	}

	terminateGroup(pid)

	if !waitForGroupExit(pid, grace) {
		killGroup(pid)
		waitForGroupExit(pid, 5*time.Second)
	}

	return true
}

// waitForGroupExit waits until all processes of a group have exited. It returns false after the timeout.
func waitForGroupExit(group int, timeout time.Duration) bool {
	until := time.Now().Add(timeout)
	for pause := time.Millisecond; isGroupAlive(group); pause = min(2*pause, 100*time.Millisecond) {
		if time.Now().After(until) {
			return false
		}
		time.Sleep(pause)
	}

	return true
}
