// Package procmark marks processes with a number that their descendants inherit.
//
// A variable of the environment is not enough, because servers such as Redis and nginx overwrite it with their title.
// The mark is the soft limit RLIMIT_LOCKS. Linux has not enforced it since 2.4.25, keeps it across fork and exec
// (getrlimit(2)), and shows it to everyone in /proc/PID/limits. Other systems and 32-bit processors have no marks.
package procmark

import (
	"crypto/sha256"
	"encoding/binary"
	"os"
	"strconv"
	"strings"
)

// Mark is a number of 18 digits: 11 that identify a machine, then 7 that identify one of its services. 0 means no mark.
type Mark uint64

const servicesPerMachine = 10_000_000 // more than the highest PID (proc_sys_kernel(5))

// Machine returns the mark of the machine with the given ID. machine.sh of the embedded target computes the same value.
func Machine(id string) Mark {
	sum := sha256.Sum256([]byte(id))
	return (1e10 + Mark(binary.BigEndian.Uint32(sum[:]))) * servicesPerMachine
}

// Service returns the mark of a service on the machine of m. pid is the PID of the service's first process.
func (m Mark) Service(pid int) Mark { return m.Machine() + Mark(pid) }

// Machine returns the mark with its service digits set to zero.
func (m Mark) Machine() Mark { return m - m%servicesPerMachine }

// Of returns the mark of a process, or 0 if it has none.
func Of(pid int) Mark {
	// A process that has exited has no limits file.
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/limits")

	_, line, _ := strings.Cut(string(text), "Max file locks")
	soft, _, _ := strings.Cut(strings.TrimSpace(line), " ")
	n, err := strconv.ParseUint(soft, 10, 64)
	if err != nil {
		return 0 // "unlimited"
	}

	return Mark(n)
}
