//go:build !linux && !darwin

package sources

import (
	"io/fs"
	"time"
)

// identity returns the time of the last change of a file. Its inode is not known.
func identity(info fs.FileInfo) (changed time.Time, inode uint64) { return info.ModTime(), 0 }
