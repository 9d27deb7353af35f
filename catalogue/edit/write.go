package edit

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/model/textfile"
)

// A change first writes its new files, and backups of the old ones, into the staging folder, followed by a journal that
// lists them. It then renames the new files into place and deletes the journal. If a journal is found later, the change
// was interrupted and is rolled back.
const (
	stagingDir  = textfile.StagingFolder
	journalFile = "journal.json"
)

// journalEntry describes one file of a change. The file's copies in the staging folder are named after the index of the
// entry.
type journalEntry struct {
	Name    string `json:"name"`
	Existed bool   `json:"existed,omitempty"`
	// Sum is the checksum of the new content. It is empty for a deleted file.
	Sum string `json:"sum,omitempty"`
}

// sumOf returns the SHA-256 checksum of data in hexadecimal, or "" if data is nil.
func sumOf(data []byte) string {
	if data == nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(data))
}

// readFileOrNil returns the content of a file. The result is nil only if the file does not exist.
func readFileOrNil(fsys fs.FS, name string) ([]byte, error) {
	data, err := fs.ReadFile(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return append([]byte{}, data...), err
}

// ChangedError means that a change was not written, because one of its files differs from what the change expects.
type ChangedError struct{ File string }

func (e ChangedError) Error() string { return e.Words().String() }

// Words returns the text of the error.
func (e ChangedError) Words() i18n.Text {
	return i18n.Textf("%s was changed meanwhile; nothing was written, try again", e.File)
}

// transaction is the folder of an application, locked for one change.
type transaction struct {
	dir  string
	lock *filelock.File
}

// beginTransaction creates the staging folder in dir and locks it. It fails if another process holds the lock.
func beginTransaction(dir string) (transaction, error) {
	t := transaction{dir: dir}
	if err := os.MkdirAll(t.stagedPath(""), 0o777); err != nil {
		return t, err
	}

	var err error
	t.lock, err = filelock.Open(t.stagedPath("lock"))
	if err != nil {
		return t, i18n.Errorf("another program changes the packages of %s: %w", dir, err)
	}

	return t, nil
}

func (t transaction) path(name string) string { return filepath.Join(t.dir, filepath.FromSlash(name)) }

func (t transaction) stagedPath(name string) string { return filepath.Join(t.dir, stagingDir, name) }

// close rolls back the files in the journal if one still exists, removes the staging folder, and releases the lock.
func (t transaction) close() error {
	defer t.lock.Close()

	data, err := os.ReadFile(t.stagedPath(journalFile))
	if err == nil {
		var steps []journalEntry
		err = json.Unmarshal(data, &steps)
		for i, s := range slices.Backward(steps) {
			err = errors.Join(err, t.undo(i, s))
		}
	}

	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("undo an unfinished change; %s has the previous files: %w", t.stagedPath(""), err)
	}

	return os.RemoveAll(t.stagedPath(""))
}

// undo restores the file of journal entry i if it still has the new content. A file that has been edited since is left
// alone.
func (t transaction) undo(i int, s journalEntry) error {
	now, err := readFileOrNil(os.DirFS(t.dir), s.Name) // it refuses names that leave the folder
	switch {
	case err != nil:
		return err
	case sumOf(now) != s.Sum:
		t.removeEmptyParents(s.Name)
		return nil
	case s.Existed:
		return t.moveIntoPlace("old"+strconv.Itoa(i), s.Name)
	}

	return t.remove(s.Name)
}

// moveIntoPlace renames a staged file to name in the application, following a symbolic link at the destination.
func (t transaction) moveIntoPlace(staged, name string) error {
	to := t.path(name)
	if target, err := filepath.EvalSymlinks(to); err == nil {
		to = target
	}

	if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
		return err
	}

	return os.Rename(t.stagedPath(staged), to)
}

// remove deletes a file, and the folders that become empty as a result.
func (t transaction) remove(name string) error {
	err := os.Remove(t.path(name))
	t.removeEmptyParents(name)
	return err
}

// removeEmptyParents removes the empty folders above a file, except for the standard folders of a new application.
func (t transaction) removeEmptyParents(name string) {
	kept := []string{".", "commands", "rules.autonomic", "probes", "instances"}
	for dir := path.Dir(name); !slices.Contains(kept, dir); dir = path.Dir(dir) {
		_ = os.Remove(t.path(dir)) // it stays if it is not empty
	}
}

// Recover rolls back a change that a killed process left unfinished in dir.
func Recover(dir string) error {
	if _, err := os.Lstat(filepath.Join(dir, stagingDir)); err != nil {
		return nil
	}

	t, err := beginTransaction(dir)
	if err != nil {
		return err
	}

	return t.close()
}

// Write writes all files of the change. If it fails or ctx is cancelled, the folder is restored to its previous state.
func (c *Change) Write(ctx context.Context) (err error) {
	if len(c.Files) == 0 {
		return nil
	}

	t, err := beginTransaction(c.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.close()) }()

	return c.write(ctx, t)
}

// write stages all files, writes the journal, moves the files into place, and commits the change by deleting the
// journal.
func (c *Change) write(ctx context.Context, t transaction) error {
	steps := make([]journalEntry, len(c.Files))
	for i, f := range c.Files {
		if err := errors.Join(ctx.Err(), t.stage(i, f)); err != nil {
			return err
		}
		steps[i] = journalEntry{Name: f.Name, Existed: f.Old != nil, Sum: sumOf(f.New)}
	}

	journal, _ := json.Marshal(steps) // it has only texts
	err := atomicfile.Write(t.stagedPath(journalFile), journal, 0o644)
	for i, f := range c.Files {
		switch err = errors.Join(err, ctx.Err()); {
		case err != nil:
			return err
		case f.New == nil:
			err = t.remove(f.Name)
		default:
			err = t.moveIntoPlace("new"+strconv.Itoa(i), f.Name)
		}
	}

	if err != nil {
		return err
	}

	return os.Remove(t.stagedPath(journalFile))
}

// stage writes the old and the new content of a file into the staging folder. It fails if the file has changed since
// the draft was read. The content of an added file is not synced to disk, because it can be generated again.
func (t transaction) stage(i int, f File) error {
	now, err := readFileOrNil(os.DirFS(t.dir), f.Name)
	if err != nil {
		return err
	}
	if !sameContent(now, f.Old) {
		return ChangedError{f.Name}
	}

	if f.Old == nil {
		return os.WriteFile(t.stagedPath("new"+strconv.Itoa(i)), f.New, f.Mode)
	}

	info, err := os.Stat(t.path(f.Name))
	if err == nil {
		err = atomicfile.Write(t.stagedPath("old"+strconv.Itoa(i)), f.Old, info.Mode().Perm())
	}
	if err == nil && f.New != nil {
		err = atomicfile.Write(t.stagedPath("new"+strconv.Itoa(i)), f.New, f.Mode)
	}

	return err
}
