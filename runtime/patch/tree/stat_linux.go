package tree

import (
	"io/fs"
	"syscall"
	"time"
)

func ownerOf(info fs.FileInfo) owner {
	s := info.Sys().(*syscall.Stat_t)
	return owner{int(s.Uid), int(s.Gid)}
}

// changeTime returns the time of the last change of the inode, which no program can set.
func changeTime(info fs.FileInfo) time.Time {
	return time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix())
}
