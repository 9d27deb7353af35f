package file

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// copyFile copies one file with its permissions. The target is replaced atomically.
func copyFile(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return i18n.Errorf("%s is not a regular file", from)
	}

	if old, err := os.Stat(to); err == nil && old.IsDir() {
		return i18n.Errorf("the target %s is a folder; add a file name", to)
	}

	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()

	return atomicfile.WriteFunc(to, info.Mode().Perm(), func(w io.Writer) error {
		_, err := io.Copy(w, source)
		return err
	})
}

// copyTree copies a file, or a folder with its content. Links are copied as links.
func copyTree(from, to string) error {
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}

		target := filepath.Join(to, rel)

		info, err := d.Info()
		if err != nil {
			return err
		}

		switch {
		case d.IsDir():
			return os.Mkdir(target, info.Mode().Perm()|0o700)
		case d.Type() == fs.ModeSymlink:
			where, err := os.Readlink(path)
			return errors.Join(err, os.Symlink(where, target))
		}

		return copyFile(path, target)
	})
}
