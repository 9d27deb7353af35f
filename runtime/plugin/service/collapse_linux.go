package service

import (
	"os"
	"syscall"
)

// removeFilePrefix removes the first bytes of a file while other processes append to it. It needs ext4 or XFS, and a
// whole number of blocks (fallocate(2)).
func removeFilePrefix(f *os.File, bytes int64) error {
	const collapseRange = 0x08
	return syscall.Fallocate(int(f.Fd()), collapseRange, 0, bytes)
}
