//go:build !linux && !darwin

package sources

import (
	"io/fs"
	"time"
)

// changeTimeAndInode returns the modification time of a file, and no inode, because this system provides neither ctime
// nor inode.
func changeTimeAndInode(info fs.FileInfo) (changed time.Time, inode uint64) { return info.ModTime(), 0 }
