//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// errUnsupported is returned by every operation on a machine on other systems.
var errUnsupported = i18n.Errorf("local machines need processes in sessions, which this system does not have")

var tryLock = filelock.TryLock

// checkWriteAccess asks the system whether a folder is writable, so that access lists and read-only disks are
// considered.
func checkWriteAccess(dir string) error {
	const write, enter = 2, 1
	if err := syscall.Access(dir, write|enter); err != nil {
		return &fs.PathError{Op: i18n.Key("write into"), Path: dir, Err: err}
	}
	return nil
}

// newSessionAttr returns the attributes that let a child outlive this process and its terminal.
func newSessionAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// sendSignal sends a signal to a process if it is still the same one. It opens the handle first and compares
// afterwards, so that a new process with the same pid gets no signal.
func sendSignal(p process, s os.Signal) error {
	handle, err := os.FindProcess(p.pid)
	if err != nil {
		return nil // it is gone
	}
	defer handle.Release() // a handle has nothing to flush

	if now, there := inspectProcess(p.pid); !there || now.start != p.start || now.isDead() {
		return nil
	}

	if err := handle.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) && !errors.Is(err, syscall.ESRCH) {
		return i18n.Errorf("send %s to process %d: %w", s, p.pid, err)
	}

	return nil
}

// reap removes a child that has exited from the process table, and returns how it exited. It returns "" if p is not a
// child of this process.
func reap(p process) string {
	if p.parent != os.Getpid() {
		return ""
	}

	var status syscall.WaitStatus
	pid, err := syscall.Wait4(p.pid, &status, syscall.WNOHANG, nil)

	// Linux shows the first thread as a zombie while the others are still exiting. wait4(2) only succeeds after the
	// last one.
	for try := 0; err == nil && pid == 0 && try < 100; try++ {
		time.Sleep(2 * time.Millisecond)
		pid, err = syscall.Wait4(p.pid, &status, syscall.WNOHANG, nil)
	}

	if err != nil || pid != p.pid {
		return ""
	}
	if status.Signaled() {
		return "signal: " + status.Signal().String()
	}

	return fmt.Sprintf("exit status %d", status.ExitStatus())
}

var (
	sigStop      os.Signal = syscall.SIGSTOP
	sigContinue  os.Signal = syscall.SIGCONT
	sigTerminate os.Signal = syscall.SIGTERM
)
