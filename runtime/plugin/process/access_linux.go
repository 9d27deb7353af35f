package process

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

// AsOwner calls read with the permission to read the descriptors of a process of another account. Root in a container
// lacks CAP_SYS_PTRACE, but the kernel's check also passes if a thread has the file system ids of the process
// (ptrace(2), PTRACE_MODE_READ_FSCREDS). read must not start goroutines.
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

	// These system calls report no errors (setfsuid(2)).
	_ = syscall.Setfsgid(int(owner.Gid))
	_ = syscall.Setfsuid(int(owner.Uid))
	defer func() {
		_ = syscall.Setfsuid(0)
		_ = syscall.Setfsgid(os.Getegid())
		// The change of ids has reset the dumpable flag.
		_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, dumpable, 0)
	}()

	read()
}

// Work returns the CPU time that a process and the children that it has reaped have used.
func Work(pid int) time.Duration {
	stat, _ := procstat.Read(pid)
	return stat.CPUTime + stat.ChildCPUTime
}
