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
	SHA256     string `json:"sha256,omitempty"`     // the digest of its content, in hexadecimal; missing for a folder
	Executable bool   `json:"executable,omitempty"` // it is a program
}

// Upload says what the host has of a FileList.
type Upload struct {
	Digest  string   `json:"digest,omitempty"`  // names the files in a plan for an hour, if nothing is missing
	Missing []string `json:"missing,omitempty"` // the digests of the contents that must be sent first
}

// Contents has a tar archive as its body. Each file of it is stored under the digest of its content.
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
