//go:build darwin || freebsd || netbsd || openbsd || dragonfly

package local

import (
	"os/exec"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
)

const columns = "pid=,ppid=,pgid=,state=,lstart=,command="

// inspectProcess returns the process with a pid, or false if there is none.
func inspectProcess(pid int) (process, bool) {
	out, err := exec.Command("ps", "-p", strconv.Itoa(pid), "-o", columns).Output()
	if err != nil {
		return process{}, false
	}

	found := parsePS(string(out), "")
	if len(found) != 1 {
		return process{}, false
	}

	return found[0], true
}

// listProcesses returns all processes of the host. These systems do not show environments, so processes of a machine
// are found by the process group of the agent and by their parents.
func listProcesses(id, _ string) ([]process, error) {
	out, err := exec.Command("ps", "-axww", "-o", columns).Output()
	if err != nil {
		return nil, i18n.Errorf("read the process table: %w", err)
	}
	return parsePS(string(out), Marker+"="+id), nil
}

// belongsToMachine reports whether a process with the recorded pid and start time belongs to a machine. It compares the
// command line.
func belongsToMachine(p process, rec record) bool { return p.isDead() || p.runsCommand(rec.Agent) }
