package process

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/boot"
)

// member is an entry of the process table.
type member struct {
	pid, group, session int
	state               byte
	started             string // clock ticks since the boot
}

// members returns the running processes of a session in all groups, because a shell with job control starts its jobs
// in their own groups. Zombies do not count.
func members(session int) (list []member) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil
	}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if m, ok := lookup(pid); ok && (m.session == session || m.group == session) && m.state != 'Z' && m.state != 'X' {
			list = append(list, m)
		}
	}
	return list
}

// lookup reads /proc/PID/stat. The fields are counted from the last parenthesis, because the program name before it
// may contain anything.
func lookup(pid int) (member, bool) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return member{}, false
	}
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 20 {
		return member{}, false
	}
	m := member{pid: pid, state: fields[0][0], started: fields[19]}
	m.group, _ = strconv.Atoi(fields[2]) // the kernel writes valid numbers
	m.session, _ = strconv.Atoi(fields[3])
	return m, true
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
		return false, fmt.Errorf("read the process group: %w", err)
	}
	words := strings.Fields(string(text))
	if len(words) == 3 && words[2] == boot.ID() {
		if pid, err := strconv.Atoi(words[0]); err == nil && pid > 1 {
			found = reap(pid, words[1], orElse(grace, Grace))
		}
	}
	if err := os.Remove(file); err != nil && !errors.Is(err, os.ErrNotExist) {
		return found, fmt.Errorf("delete the process group in %s: %w", filepath.Dir(file), err)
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
