package process

import (
	"fmt"
	"os"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

// Usage measures the CPU time and the memory of the processes of a daemon. Mapped files and shared memory count once,
// because workers map the same ones (proc_pid_statm(5)). The exact shares would need CAP_SYS_PTRACE, which containers
// lack.
func (id ID) Usage() (u Usage, known bool) {
	var private, maxShared int64
	for _, pid := range id.Members() {
		stat, statErr := procstat.Read(pid)
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid)) // the process may have exited
		var size, resident, shared int64
		if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err == nil && statErr == nil {
			u.Time += stat.CPUTime + stat.ChildCPUTime
			private = private + resident - shared
			maxShared = max(maxShared, shared)
			known = true
		}
	}

	u.PID = id.PID
	u.Memory = (private + maxShared) * int64(os.Getpagesize())
	return u, known
}
