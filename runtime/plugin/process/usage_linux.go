package process

import (
	"fmt"
	"os"
	"time"
)

// Usage measures the processes of a daemon. Files and shared memory count once, because workers map the same ones
// (proc_pid_statm(5)). The exact shares would need CAP_SYS_PTRACE, which containers lack.
func (id ID) Usage() (u Usage, known bool) {
	const tick = 10 * time.Millisecond // sysconf(_SC_CLK_TCK) is 100
	var private, maxShared int64
	for _, pid := range id.Members() {
		m, runs := lookup(pid)
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid)) // it may have ended
		var size, resident, shared int64
		if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err == nil && runs {
			u.Time += time.Duration(m.ticks) * tick
			private = private + resident - shared
			maxShared = max(maxShared, shared)
			known = true
		}
	}

	u.PID = id.PID
	u.Memory = (private + maxShared) * int64(os.Getpagesize())
	return u, known
}
