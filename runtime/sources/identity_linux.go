package sources

import (
	"io/fs"
	"syscall"
	"time"
)

// changeTimeAndInode returns the ctime of a file, which no program can set back, and its inode.
func changeTimeAndInode(info fs.FileInfo) (changed time.Time, inode uint64) {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(st.Ctim.Unix()), st.Ino
	}
	return info.ModTime(), 0
}
