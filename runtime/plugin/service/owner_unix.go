//go:build unix

package service

import (
	"os"
	"syscall"
)

func isOwnedBy(path string, uid int) bool {
	info, err := os.Lstat(path)
	return err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == uid
}
