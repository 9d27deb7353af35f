package api

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"io/fs"
)

// FileList lists all files and folders of an application.
type FileList struct {
	Files []File `json:"files"`
}

// File is a file or a folder.
type File struct {
	Path       string `json:"path"`                 // the path in the application, with slashes
	SHA256     string `json:"sha256,omitempty"`     // the content's digest, in hexadecimal; missing for a folder
	Executable bool   `json:"executable,omitempty"` // the file is executable
}

// Upload says whether the host has all contents of a FileList.
type Upload struct {
	// Digest is set if nothing is missing. For an hour, it identifies the files in the request for a plan.
	Digest  string   `json:"digest,omitempty"`
	Missing []string `json:"missing,omitempty"` // the digests of the contents that must be sent first
}

// Contents is a request whose body is a tar archive. Each file in the archive is stored under the digest of its
// content.
type Contents struct{ Body }

// ListFiles returns the files and folders of a file system, sorted.
func ListFiles(fsys fs.FS) (list FileList, err error) {
	err = fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." || (!d.IsDir() && !d.Type().IsRegular()) {
			return err
		}

		file := File{Path: name}
		if !d.IsDir() {
			file.SHA256, file.Executable, err = describeFile(fsys, name)
		}

		list.Files = append(list.Files, file)
		return err
	})

	return list, err
}

// describeFile returns the SHA-256 digest of a file, and whether its owner may execute it.
func describeFile(fsys fs.FS, name string) (digest string, executable bool, err error) {
	f, err := fsys.Open(name)
	if err != nil {
		return "", false, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return "", false, err
	}

	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return hex.EncodeToString(sum.Sum(nil)), info.Mode()&0o100 != 0, err
}
