package course

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Extension is the file extension of a packed course.
const Extension = ".exercises"

// Open reads a course from a folder or a packed file.
func Open(path string) (*Course, error) {
	whole, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}

	name := strings.TrimSuffix(filepath.Base(whole), Extension)
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if info.IsDir() {
		return Read(name, os.DirFS(path))
	}

	packed, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	files, err := Unpack(packed)
	if err != nil {
		return nil, err
	}

	return Read(name, files)
}

// The zip comment of a packed course is formatPrefix followed by formatVersion. Files from older versions of roboconf
// have no comment.
const (
	formatPrefix  = "roboconf exercises "
	formatVersion = "1"
)

// publicFS hides the top-level entries of a course folder that must not be packed: kits, and hidden entries such as
// .git and .env.
type publicFS struct{ fs.FS }

// ReadDir lists a folder without the hidden entries.
func (p publicFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(p.FS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return name == "." && (e.Name()[0] == '.' || (!e.IsDir() && strings.HasSuffix(e.Name(), ".kit")))
	}), err
}

// Pack writes the files of a folder to a zip archive. The output is reproducible.
func Pack(to io.Writer, folder fs.FS) error {
	files, err := readAllFiles("", publicFS{folder})
	if err != nil {
		return err
	}

	z := zip.NewWriter(to)
	if err := z.SetComment(formatPrefix + formatVersion); err != nil {
		return err
	}

	for _, name := range Files(files) {
		if strings.HasSuffix(name, Extension) {
			continue // a course that was packed earlier
		}

		w, err := z.Create(name)
		if err == nil {
			_, err = io.WriteString(w, files[name])
		}

		if err != nil {
			return i18n.Errorf("pack %s: %w", name, err)
		}
	}

	return z.Close()
}

// Unpack returns the files of a packed course. It rejects paths outside of the folder, links, and files that are too
// large, whatever sizes the archive declares.
func Unpack(packed []byte) (Project, error) {
	z, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if errors.Is(err, zip.ErrFormat) {
		return nil, i18n.Errorf("this is no file of exercises: roboconf learn pack makes one")
	}
	if err != nil {
		return nil, err
	}

	if number, headed := strings.CutPrefix(z.Comment, formatPrefix); headed && number != formatVersion {
		return nil, i18n.Errorf("the format of the exercises is %q, this version reads %s: use a newer roboconf",
			number, formatVersion)
	}

	files := Project{}
	left := int64(maxBytes)
	for _, f := range z.File {
		name := strings.TrimSuffix(f.Name, "/")
		switch {
		case !fs.ValidPath(name) || strings.ContainsAny(name, `\:`):
			return nil, i18n.Errorf("%q is outside of the folder of the exercises: nothing was unpacked", f.Name)
		case f.Mode().IsDir():
			continue
		case !f.Mode().IsRegular():
			return nil, i18n.Errorf("%s is not a regular file: nothing was unpacked", name)
		case len(files) == maxFiles:
			return nil, i18n.Errorf("there are more than %d files: nothing was unpacked", maxFiles)
		}

		text, err := unzip(f, left)
		if err != nil {
			return nil, i18n.Errorf("unpack %s: %w", name, err)
		}

		files[name] = text
		left -= int64(len(text))
	}

	return files, nil
}

// unzip returns the content of one file, and fails if it has more than limit bytes.
func unzip(f *zip.File, limit int64) (string, error) {
	r, err := f.Open()
	if err != nil {
		return "", err
	}
	defer r.Close()

	text, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(text)) > limit {
		err = i18n.Errorf("there are more than %d MiB", maxBytes>>20)
	}

	return string(text), err
}
