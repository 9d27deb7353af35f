//go:build !linux && !darwin

package snapshot

import "io/fs"

// inodeAndChangeTime returns no inode, and the modification time in nanoseconds, because the ctime is not available on
// this system.
func inodeAndChangeTime(info fs.FileInfo) (inode uint64, changed int64) {
	return 0, info.ModTime().UnixNano()
}
