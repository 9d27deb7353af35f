//go:build !unix

package workspace

import (
	"io/fs"
	"os"
)

// copyOwner does nothing, because files have no Unix owner on this system.
func copyOwner(*os.File, fs.FileInfo) {}

// isHardLinked is false, because a FileInfo of this system does not count the names of a file.
func isHardLinked(fs.FileInfo) bool { return false }
