package rabbit

import (
	"os"
	"syscall"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

// dieWithParent makes the system send a signal to the child when this process ends for any reason.
func dieWithParent(attr *syscall.SysProcAttr, killWithParent bool) {
	attr.Pdeathsig = syscall.SIGTERM
	if killWithParent {
		attr.Pdeathsig = syscall.SIGKILL
	}
}

// startTime returns the start time of a process in ticks since boot. It returns an error if the process does not
// exist or is a zombie.
func startTime(pid int) (string, error) {
	stat, err := procstat.Read(pid)
	if err != nil {
		return "", err
	}
	if stat.HasExited() {
		return "", os.ErrProcessDone
	}

	return stat.StartTime, nil
}
