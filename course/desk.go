package course

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

// Desk stores the user's work on exercises: a folder for each exercise, and a copy of the work before the last reset.
type Desk struct {
	Root     string        // the parent folder
	Language diag.Language // the language of the comments in new folders
}

// backupSuffix is the suffix of the folder that holds the work from before the last reset.
const backupSuffix = "~"

// Dir returns the folder of an exercise, which may not exist.
func (d Desk) Dir(e *Exercise) string { return filepath.Join(d.Root, e.Name) }

// Open returns the folder with the user's work on an exercise, and creates it the first time.
func (d Desk) Open(e *Exercise) (string, error) {
	dir := d.Dir(e)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return dir, err
	}
	return dir, d.createFolder(e)
}

// Reset restores the initial files, and keeps a copy of the work.
func (d Desk) Reset(e *Exercise) (string, error) {
	dir := d.Dir(e)
	if err := errors.Join(os.RemoveAll(dir+backupSuffix), os.RemoveAll(d.notesPath(e))); err != nil {
		return "", i18n.Errorf("restart the exercise: %w", err)
	}

	if err := os.Rename(dir, dir+backupSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", i18n.Errorf("save your work: %w", err)
	}

	return dir, d.createFolder(e)
}

// ErrNotReset is returned by Back if the exercise has never been reset.
var ErrNotReset = i18n.Errorf("there is nothing to restore: you have not started over yet")

// WasReset reports whether Reset has made a copy.
func (d Desk) WasReset(e *Exercise) bool {
	_, err := os.Stat(d.Dir(e) + backupSuffix)
	return err == nil
}

// UndoReset swaps the current work with the copy that Reset made, deletes the notes, and returns the folder of the
// exercise.
func (d Desk) UndoReset(e *Exercise) (string, error) {
	dir := d.Dir(e)

	if !d.WasReset(e) {
		return "", ErrNotReset
	}

	swapDir := dir + backupSuffix + backupSuffix
	err := os.RemoveAll(d.notesPath(e))
	if err == nil {
		err = os.Rename(dir, swapDir)
	}
	if err == nil {
		err = os.Rename(dir+backupSuffix, dir)
	}
	if err == nil {
		err = os.Rename(swapDir, dir+backupSuffix)
	}

	if err != nil {
		return "", i18n.Errorf("restore your work: %w", err)
	}

	return dir, nil
}

// solvedMarkerPath returns the path of the file that marks an exercise as solved. The file contains the version of its
// format, or is empty if an older version of roboconf wrote it. The exercise counts as solved if the file exists,
// whatever its content.
func (d Desk) solvedMarkerPath(e *Exercise) string { return d.Dir(e) + ".solved" }

// Solved reports whether the exercise was ever solved.
func (d Desk) Solved(e *Exercise) bool {
	_, err := os.Stat(d.solvedMarkerPath(e))
	return err == nil
}

// Solve marks an exercise as solved.
func (d Desk) Solve(e *Exercise) error {
	err := os.MkdirAll(d.Root, 0o755)
	if err == nil {
		err = os.WriteFile(d.solvedMarkerPath(e), []byte("1\n"), 0o644)
	}

	if err != nil {
		return i18n.Errorf("save your progress: %w", err)
	}

	return nil
}

// createFolder creates the folder of an exercise with its initial files.
func (d Desk) createFolder(e *Exercise) error {
	if err := os.MkdirAll(d.Root, 0o755); err != nil {
		return i18n.Errorf("create the folder of the exercises: %w", err)
	}
	return CreateFolder(d.Dir(e), translateComments(e.Start, d.Language))
}

// CreateFolder atomically creates the folder dir with the given files. It fails if dir already exists.
func CreateFolder(dir string, files Project) error {
	if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("create %s: it already exists", dir)
	}

	tmp, err := os.MkdirTemp(filepath.Dir(filepath.Clean(dir)), ".new-*")
	if err != nil {
		return i18n.Errorf("create %s: %w", dir, err)
	}
	defer os.RemoveAll(tmp) // after the rename it no longer exists

	if err = writeFiles(tmp, files); err == nil {
		err = os.Chmod(tmp, 0o755)
	}

	if err == nil {
		err = os.Rename(tmp, dir)
	}

	if err != nil {
		return i18n.Errorf("create %s: %w", dir, err)
	}

	return nil
}

// writeFiles writes files into dir, and rejects names that lead outside of it. Scripts are made executable.
func writeFiles(dir string, files Project) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for _, name := range Files(files) {
		if !fs.ValidPath(name) {
			return i18n.Errorf("%q is outside of the exercise", name)
		}

		mode := fs.FileMode(0o644)
		if strings.HasPrefix(files[name], "#!") {
			mode = 0o755
		}

		if err := root.MkdirAll(filepath.FromSlash(path.Dir(name)), 0o755); err != nil {
			return err
		}

		if err := root.WriteFile(filepath.FromSlash(name), []byte(files[name]), mode); err != nil {
			return err
		}
	}

	return nil
}
