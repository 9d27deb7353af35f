package snapshot

import (
	"io/fs"
	"syscall"
)

// identity returns the inode of a file, and the time of its last change in nanoseconds, which no program can set.
func identity(info fs.FileInfo) (inode uint64, changed int64) {
	s := info.Sys().(*syscall.Stat_t)
	return s.Ino, s.Ctim.Nano()
}
