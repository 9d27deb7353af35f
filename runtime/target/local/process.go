package local

import (
	"slices"
	"strings"
)

// process is an entry of the process table.
type process struct {
	pid, parent int
	group       int
	session     int    // 0 where the system does not provide it
	start       string // start time; together with the pid it is unique until the next boot
	state       byte
	marked      bool // it has the marker that was searched for
	args        []string
}

// The process states that matter.
const (
	stateStopped = 'T'
	stateZombie  = 'Z'
	stateDying   = 'X'
)

func (p process) isDead() bool { return p.state == stateZombie || p.state == stateDying }

// isLeader reports whether the process leads a session, or a process group where sessions are unknown.
func (p process) isLeader() bool { return p.pid == p.session || (p.session == 0 && p.pid == p.group) }

// runsCommand reports whether the command line ends with a command. A script has its interpreter before it.
func (p process) runsCommand(command []string) bool {
	return len(p.args) >= len(command) && slices.Equal(p.args[len(p.args)-len(command):], command)
}

func (p process) isSame(q process) bool { return p.pid == q.pid && p.start == q.start }

// selectMachineProcesses returns the processes of a machine: the marked processes, the processes in the session of its
// agent, the known processes, and all their descendants. This process and pid 1 never belong to a machine, and their
// descendants only belong to it if they match themselves.
func selectMachineProcesses(all []process, agent process, known []process, self int) []process {
	ours := map[int]bool{}
	for _, p := range all {
		byAgent := agent.pid != 0 && (p.isSame(agent) || (p.session == agent.pid && agent.session == agent.pid) ||
			(p.group == agent.pid && agent.group == agent.pid))
		if p.pid > 1 && p.pid != self && (p.marked || byAgent || slices.ContainsFunc(known, p.isSame)) {
			ours[p.pid] = true
		}
	}

	for grew := true; grew; {
		grew = false
		for _, p := range all {
			if !ours[p.pid] && ours[p.parent] && p.pid != self {
				ours[p.pid] = true
				grew = true
			}
		}
	}

	var found []process
	for _, p := range all {
		if ours[p.pid] && !p.isDead() {
			found = append(found, p)
		}
	}

	return found
}

// parsePS parses the output of `ps -o pid=,ppid=,pgid=,state=,lstart=,command=`, for systems without /proc. The output
// does not contain environments, so a process is marked if its command line contains the marker.
func parsePS(text, marker string) []process {
	var all []process
	for _, line := range strings.Split(text, "\n") {
		w := strings.Fields(line)
		const command = 9 // after three numbers, the state, and five words of the start time
		if len(w) < command+1 {
			continue
		}

		p := process{
			pid:    parsePositive(w[0]),
			parent: parsePositive(w[1]),
			group:  parsePositive(w[2]),
			state:  w[3][0],
			start:  strings.Join(w[4:command], " "),
			args:   w[command:],
		}

		p.marked = marker != "" && strings.Contains(line, marker)

		if p.pid > 0 {
			all = append(all, p)
		}
	}

	return all
}

// parsePositive parses a positive number, and returns 0 for anything else.
func parsePositive(text string) int {
	n := 0
	for _, r := range text {
		if r < '0' || r > '9' || n > 1<<30 {
			return 0
		}
		n = 10*n + int(r-'0')
	}

	return n
}
