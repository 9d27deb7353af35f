package snapshot

import (
	"io/fs"
	"syscall"
)

// inodeAndChangeTime returns the inode of a file and its ctime in nanoseconds. No program can set the ctime.
func inodeAndChangeTime(info fs.FileInfo) (inode uint64, changed int64) {
	s := info.Sys().(*syscall.Stat_t)
	return s.Ino, s.Ctim.Nano()
}
