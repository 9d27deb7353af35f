package service

import (
	"os"
	"syscall"
)

// collapse removes the first bytes of a file while others append to it. It needs ext4 or XFS, and whole blocks
// (fallocate(2)).
func collapse(f *os.File, bytes int64) error {
	const collapseRange = 0x08
	return syscall.Fallocate(int(f.Fd()), collapseRange, 0, bytes)
}
