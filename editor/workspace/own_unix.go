//go:build unix

package workspace

import (
	"io/fs"
	"os"
	"syscall"
)

// copyOwner gives a new file the owner of the file that it replaces, as far as the permissions allow. Otherwise the
// current user owns it, as with other editors that save by renaming.
func copyOwner(f *os.File, old fs.FileInfo) {
	if s, ok := old.Sys().(*syscall.Stat_t); ok {
		_ = f.Chown(int(s.Uid), int(s.Gid))
	}
}

// isHardLinked reports whether a file has more than one name.
func isHardLinked(info fs.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && s.Nlink > 1
}
