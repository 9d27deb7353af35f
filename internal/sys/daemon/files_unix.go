//go:build unix

package daemon

import (
	"os"
	"strconv"
	"syscall"
)

// HideInheritedFiles keeps the open files of this process from the programs that it starts, except for the standard
// streams. Go opens its own files with O_CLOEXEC, but os/exec passes on those that the process inherited, such as a
// lock of flock(1) or a pipe of the shell.
func HideInheritedFiles() {
	entries, _ := os.ReadDir("/dev/fd") // see fd(4); without it there is no list
	for _, e := range entries {
		if fd, err := strconv.Atoi(e.Name()); err == nil && fd > syscall.Stderr {
			syscall.CloseOnExec(fd)
		}
	}
}
