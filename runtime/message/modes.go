package message

import (
	"fmt"
	"io/fs"
	"slices"
	"strconv"
)

// SourcesProtocol is the first Protocol with FilesFetch, and with the files that NeedSourcesProtocol finds.
const SourcesProtocol = 5

// The values of File.Mode that are no permissions.
const (
	// ModeLink is a symbolic link. Its content is its target.
	ModeLink = "link"
	// ModePack is a tar archive of files and links with their whole names. It has the name of the first one.
	ModePack = "pack"
)

// ModeOf returns the File.Mode of permissions.
func ModeOf(permissions fs.FileMode) string { return fmt.Sprintf("%04o", permissions.Perm()) }

// Permissions returns those of a File.Mode. They are valid if the owner may read, and no other account may write.
func Permissions(mode string) (permissions fs.FileMode, valid bool) {
	n, err := strconv.ParseUint(mode, 8, 9)
	return fs.FileMode(n), err == nil && len(mode) == 4 && n&0o422 == 0o400
}

// IsMode reports whether a text is a File.Mode.
func IsMode(mode string) bool {
	_, valid := Permissions(mode)
	return valid || mode == ModeLink || mode == ModePack
}

// Large reports whether files have more than MaxFileSize bytes. They are requested Window by Window.
func Large(files []File) bool {
	var total int64
	for _, f := range files {
		total += f.Size
	}
	return total > MaxFileSize
}

// NeedSourcesProtocol reports whether agents before SourcesProtocol refuse some files.
func NeedSourcesProtocol(files []File) bool {
	return Large(files) || slices.ContainsFunc(files, func(f File) bool { return f.Mode != "0644" && f.Mode != "0755" })
}
