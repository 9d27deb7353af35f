//go:build !unix

package workspace

import (
	"io/fs"
	"os"
)

// own does nothing, because files have no Unix owner on this system.
func own(*os.File, fs.FileInfo) {}

// hardLinked is false, because a FileInfo of this system does not count the names of a file.
func hardLinked(fs.FileInfo) bool { return false }
