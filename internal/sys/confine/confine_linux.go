package confine

import (
	"runtime"
	"syscall"
	"unsafe"

	"github.com/roboconf/workbench/internal/i18n"
)

// These constants are from linux/prctl.h and linux/capability.h.
const (
	setNoNewPrivileges = 38
	capabilityVersion3 = 0x20080522
	capSetGID          = 6
)

// Do calls start on a thread that has the restrictions, so that a program which start runs inherits them. It fails
// without calling start if it cannot apply them. The other threads of this process keep their privileges.
func (r Restrictions) Do(start func() error) error {
	if r == (Restrictions{}) {
		return start()
	}

	result := make(chan error)
	go func() {
		runtime.LockOSThread() // The thread stays locked, so that the runtime never uses it again.

		if err := r.applyToThread(); err != nil {
			result <- i18n.Errorf("drop the capabilities of the program: %w", err)
			return
		}

		result <- start()
	}()

	return <-result
}

// applyToThread restricts the programs that the current thread will run. The thread itself keeps its effective
// capabilities, so it can still change to another user.
func (r Restrictions) applyToThread() error {
	for number := range uintptr(64) {
		isPresent, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_CAPBSET_READ, number, 0)
		if errno != 0 || isPresent == 0 || r.Capabilities&(1<<number) == 0 { // The kernel knows fewer than 64.
			continue
		}

		if _, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_CAPBSET_DROP, number, 0); errno != 0 {
			return errno
		}
	}

	// The bounding set does not limit inheritable capabilities, which older engines set.
	var sets capabilitySets
	if err := sets.call(syscall.SYS_CAPGET); err != nil {
		return err
	}

	sets[0].inheritable &^= uint32(r.Capabilities)
	sets[1].inheritable &^= uint32(r.Capabilities >> 32)
	if err := sets.call(syscall.SYS_CAPSET); err != nil || !r.NoNewPrivileges {
		return err
	}

	if _, _, errno := syscall.RawSyscall6(syscall.SYS_PRCTL, setNoNewPrivileges, 1, 0, 0, 0, 0); errno != 0 {
		return errno
	}

	return nil
}

// capabilitySets holds the lower and the upper 32 capabilities of a thread, as capget(2) does.
type capabilitySets [2]struct{ effective, permitted, inheritable uint32 }

// call calls capget or capset for the current thread.
func (s *capabilitySets) call(number uintptr) error {
	header := struct{ version, pid uint32 }{version: capabilityVersion3}

	_, _, errno := syscall.RawSyscall(number, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(s)), 0)
	if errno != 0 {
		return errno
	}

	return nil
}

// CanSetGroups reports whether this process may set its supplementary groups. Root may not in a container that has
// dropped that capability.
func CanSetGroups() bool {
	var sets capabilitySets
	return sets.call(syscall.SYS_CAPGET) != nil || sets[0].effective&(1<<capSetGID) != 0
}
