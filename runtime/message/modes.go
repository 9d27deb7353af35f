package message

import (
	"fmt"
	"io/fs"
	"slices"
	"strconv"
)

// SourcesProtocol is the first Protocol that supports FilesFetch, and the files for which NeedSourcesProtocol returns
// true.
const SourcesProtocol = 5

// These values of File.Mode stand for special files rather than for permissions.
const (
	// ModeLink is a symbolic link. Its content is its target.
	ModeLink = "link"
	// ModePack is a tar archive of files and links under their full names. The File is named after the first entry.
	ModePack = "pack"
)

// ModeOf formats permissions as a File.Mode.
func ModeOf(permissions fs.FileMode) string { return fmt.Sprintf("%04o", permissions.Perm()) }

// Permissions parses a File.Mode as permissions. They are valid if the owner may read the file, and no other account
// may write to it.
func Permissions(mode string) (permissions fs.FileMode, valid bool) {
	n, err := strconv.ParseUint(mode, 8, 9)
	return fs.FileMode(n), err == nil && len(mode) == 4 && n&0o422 == 0o400
}

// IsMode reports whether mode is a valid File.Mode.
func IsMode(mode string) bool {
	_, valid := Permissions(mode)
	return valid || mode == ModeLink || mode == ModePack
}

// Large reports whether the files together exceed MaxFileSize bytes. An agent requests such files in pieces of Window
// bytes.
func Large(files []File) bool {
	var total int64
	for _, f := range files {
		total += f.Size
	}
	return total > MaxFileSize
}

// NeedSourcesProtocol reports whether an agent that predates SourcesProtocol would reject the files, because they are
// Large or have a mode other than 0644 and 0755.
func NeedSourcesProtocol(files []File) bool {
	return Large(files) || slices.ContainsFunc(files, func(f File) bool { return f.Mode != "0644" && f.Mode != "0755" })
}
