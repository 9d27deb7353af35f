//go:build !linux && !darwin

package snapshot

import "io/fs"

// identity returns the time of the last modification in nanoseconds, for lack of a better one.
func identity(info fs.FileInfo) (inode uint64, changed int64) { return 0, info.ModTime().UnixNano() }
