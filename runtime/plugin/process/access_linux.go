package process

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

// AsOwner runs a function that may read the descriptors of a process of another account. Root in a container lacks
// CAP_SYS_PTRACE, but the check also passes if the file system ids of a thread are those of the process (ptrace(2),
// PTRACE_MODE_READ_FSCREDS). The function must not start goroutines.
func AsOwner(pid int, read func()) {
	var owner syscall.Stat_t
	if os.Geteuid() != 0 || syscall.Stat("/proc/"+strconv.Itoa(pid), &owner) != nil ||
		(owner.Uid == 0 && owner.Gid == 0) {
		read()
		return
	}

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	dumpable, _, _ := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_DUMPABLE, 0, 0)

	// they report no errors (setfsuid(2))
	_ = syscall.Setfsgid(int(owner.Gid))
	_ = syscall.Setfsuid(int(owner.Uid))
	defer func() {
		_ = syscall.Setfsuid(0)
		_ = syscall.Setfsgid(os.Getegid())
		// a change of ids resets it
		_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, dumpable, 0)
	}()

	read()
}

// Work returns the processor time that a process and the children that it has reaped have used.
func Work(pid int) time.Duration {
	stat, _ := procstat.Read(pid)
	return stat.CPUTime + stat.ChildCPUTime
}
