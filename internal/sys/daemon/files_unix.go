//go:build unix

package daemon

import (
	"os"
	"strconv"
	"syscall"
)

// HideInheritedFiles keeps child processes from inheriting the open files of this process, except for the standard
// streams. Go opens its own files with O_CLOEXEC, but os/exec passes on the files that the process inherited, such as a
// lock of flock(1) or a pipe of the shell.
func HideInheritedFiles() {
	// See fd(4). Without this folder, the open files cannot be listed.
	entries, _ := os.ReadDir("/dev/fd")
	for _, e := range entries {
		if fd, err := strconv.Atoi(e.Name()); err == nil && fd > syscall.Stderr {
			syscall.CloseOnExec(fd)
		}
	}
}
