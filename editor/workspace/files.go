package workspace

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// Unlike Apply, the methods Create, Rename, Settle and Delete change the disk immediately. They save no text that the
// user typed.

// CheckNewName returns an error if a new file or folder cannot have the name.
func (s *Snapshot) CheckNewName(name string) error {
	v := s.FS.(view)
	if err := v.checkLocation(name); err != nil {
		return err
	}

	switch _, missing := v.Stat(name); {
	case strings.ContainsFunc(name, func(r rune) bool { return r == '\\' || unicode.IsControl(r) }):
		return i18n.Errorf("a name cannot contain a backslash or a control character")
	case slices.ContainsFunc(strings.Split(name, "/"), textfile.IsStray):
		return i18n.Errorf("such names are those of editors and systems, and are ignored")
	case isHiddenPath(name):
		return i18n.Errorf("names that begin with a dot are ignored, except for .roboconf")
	case missing == nil:
		return errNameTaken
	case v.isUnscanned(name):
		return i18n.Errorf("it is in a linked folder, which may be outside of the application")
	}

	return s.Result.Editable(name)
}

// Below returns the listed files that a name stands for: the file itself, or the files in the folder.
func (s *Snapshot) Below(name string) []string {
	return slices.DeleteFunc(s.Files(), func(file string) bool { return !strings.HasPrefix(file+"/", name+"/") })
}

// Files returns All, followed by Settings.
func (s *Snapshot) Files() []string { return slices.Concat(s.All, s.Settings) }

// OwnFirst returns the files reordered so that the files of packages come last.
func (s *Snapshot) OwnFirst(files []string) []string {
	var own, packaged []string
	for _, name := range files {
		if s.Result.PackageOf(name) == nil {
			own = append(own, name)
		} else {
			packaged = append(packaged, name)
		}
	}

	return append(own, packaged...)
}

// errUnsavedMoves refuses a change on the disk, because the files there do not have the names that the user sees.
var errUnsavedMoves = i18n.Errorf("save all first (^K s): a rename or a deletion is not saved yet")

// CheckNoUnsavedMoves returns an error if a rename or a deletion is not saved yet.
func (w *Workspace) CheckNoUnsavedMoves() error {
	if len(w.Moves()) > 0 {
		return errUnsavedMoves
	}
	return nil
}

// changeDisk runs change, then scans the disk again. texts adapts the unsaved texts to the change.
func (w *Workspace) changeDisk(change func(*Snapshot) error, texts func(map[string]overlay)) (*Snapshot, error) {
	w.ioMu.Lock()
	defer w.ioMu.Unlock()

	err := w.CheckNoUnsavedMoves()
	if err == nil {
		err = change(w.Snapshot())
	}

	if err != nil {
		return w.Snapshot(), withoutPath(err)
	}

	real, err := w.scan() // only the holder of ioMu writes w.scanned

	w.mu.Lock()
	defer w.mu.Unlock()

	if err == nil {
		w.setScan(real)
	}

	overlays := map[string]overlay{}
	maps.Copy(overlays, w.overlays)
	texts(overlays)
	w.overlays = overlays
	w.pruneActions()

	return w.takeSnapshot(), err
}

// Create writes a new file, with its folders. It never replaces an existing file.
func (w *Workspace) Create(f source.File) (*Snapshot, error) {
	file := savedFile{name: f.Name, mode: 0o666, data: []byte(f.Text)}
	if f.Executable {
		file.mode = 0o777
	}

	snap, err := w.changeDisk(func(s *Snapshot) error {
		if err := s.CheckNewName(f.Name); err != nil {
			return err
		}
		return file.create(w)
	}, func(map[string]overlay) {})

	if err != nil && !errors.Is(err, errUnsavedMoves) {
		err = i18n.Errorf("create %s: %w", f.Name, err)
	}

	return snap, err
}

// Rename moves a file or a folder. Unsaved text follows its file and stays unsaved.
func (w *Workspace) Rename(m source.Move) (*Snapshot, error) {
	moves := []source.Move{m}
	snap, err := w.changeDisk(func(s *Snapshot) error {
		err := cmp.Or(s.checkChangeable(m.From), s.CheckNewName(m.To))
		if err == nil && strings.HasPrefix(m.To, m.From+"/") {
			err = i18n.Errorf("a folder cannot move into itself")
		}
		if err == nil {
			_, err = w.rename(m)
		}

		return err
	}, func(overlays map[string]overlay) {
		rekey(overlays, m)
		for i, a := range w.actions {
			w.actions[i].names = nil
			for _, name := range a.names {
				w.actions[i].names = append(w.actions[i].names, nameAfterMoves(name, moves))
			}
		}
	})

	if err != nil && !errors.Is(err, errUnsavedMoves) {
		err = i18n.Errorf("rename %s to %s: %w", m.From, m.To, err)
	}

	return snap, err
}

// SaveAction saves the action that changed a file, without the text that was already unsaved before that action. It
// makes the moves, and writes to each file of the action what adapt returns for its saved text. The rest stays unsaved.
func (w *Workspace) SaveAction(file string, adapt func(name, saved string) string) error {
	w.ioMu.Lock()
	defer w.ioMu.Unlock()

	files, texts := w.beginSave(file)
	var changed []string
	for _, name := range files {
		o := texts[name]
		o.text = adapt(name, o.base)
		if o.existed && o.text != o.base {
			changed = append(changed, name)
			texts[name] = o
		}
	}

	written, left, problem := w.writeAction(changed, texts, "")
	left.names = w.saving.names // what stays unsaved is still saved together
	_, err := w.finishSave(written, left)

	return errors.Join(problem, err)
}

// checkChangeable returns an error unless a name stands for listed files that are not in a package.
func (s *Snapshot) checkChangeable(name string) error {
	if len(s.Below(name)) == 0 {
		return i18n.Errorf("the application has no such file")
	}
	return s.Result.Editable(name)
}

// Delete deletes a file or a folder, with its unsaved text. restore brings both back and returns their name, which
// differs from the old name if that is taken by then.
func (w *Workspace) Delete(name string) (restore func() (string, error), err error) {
	var files []savedFile
	unsaved := map[string]overlay{}
	_, err = w.changeDisk(func(s *Snapshot) (err error) {
		if err = s.checkChangeable(name); err == nil {
			files, err = w.backUp(name)
		}

		if err != nil {
			return err
		}

		if err := os.RemoveAll(w.path(name)); err != nil {
			_ = w.restoreFiles(files) // it fails for the files that are still there
			return err
		}

		w.removeEmptyParents(name)
		return nil
	}, func(overlays map[string]overlay) {
		for file, o := range overlays { // any order
			if pathsOverlap(file, name) {
				unsaved[file] = o
				delete(overlays, file)
			}
		}
	})

	if err != nil && !errors.Is(err, errUnsavedMoves) {
		err = i18n.Errorf("delete %s: %w", name, err)
	}

	return func() (string, error) { return w.undelete(name, files, unsaved) }, err
}

// undelete writes deleted files again, and returns the name under which they were restored.
func (w *Workspace) undelete(name string, files []savedFile, unsaved map[string]overlay) (string, error) {
	var aside []source.Move
	_, err := w.changeDisk(func(s *Snapshot) error {
		// A failed attempt leaves the names as they were.
		aside = s.movesToFreeName(name)
		files = slices.Clone(files)
		for i := range files {
			files[i].name = nameAfterMoves(files[i].name, aside)
		}

		return w.restoreFiles(files)
	}, func(overlays map[string]overlay) {
		for file, o := range unsaved { // any order
			overlays[nameAfterMoves(file, aside)] = o
		}
	})

	if err != nil && !errors.Is(err, errUnsavedMoves) {
		err = i18n.Errorf("restore %s: %w", name, err)
	}

	return nameAfterMoves(name, aside), err
}

// movesToFreeName returns the move that avoids an existing file or folder with this name, or a file in the place of one
// of its folders. The new name has an extension that nothing reads, so that a restored rule or job does not run beside
// the newer one.
func (s *Snapshot) movesToFreeName(name string) []source.Move {
	taken := func(name string) bool {
		_, err := fs.Stat(s.FS, name)
		return err == nil
	}

	for at := name; at != "."; at = path.Dir(at) {
		if info, err := fs.Stat(s.FS, at); err == nil && (at == name || !info.IsDir()) {
			request := path.Join(path.Dir(at), strings.TrimPrefix(path.Base(at), ".")+".restored")
			return []source.Move{{From: at, To: model.FreeName(request, taken)}}
		}
	}

	return nil
}

// savedFile is a file, a folder or a symbolic link as it is on the disk.
type savedFile struct {
	name string
	mode fs.FileMode
	data []byte // the target, for a link
}

// maxBackupSize is the number of bytes that Delete keeps in memory at most.
const maxBackupSize = 64 << 20

// backUp reads a file, or a folder with everything in it, parents first. Links are not followed.
func (w *Workspace) backUp(name string) (files []savedFile, err error) {
	if _, err := os.Lstat(w.path(name)); errors.Is(err, fs.ErrNotExist) {
		return nil, nil // it has only unsaved text
	}

	size := int64(0)
	err = filepath.WalkDir(w.path(name), func(at string, d fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = d.Info()
		}

		if err != nil {
			return err
		}

		f := savedFile{name: name + filepath.ToSlash(strings.TrimPrefix(at, w.path(name))), mode: info.Mode()}
		size += info.Size()
		switch {
		case size > maxBackupSize:
			return i18n.Errorf("more than %d MiB could not be restored; delete it in a shell", maxBackupSize>>20)
		case f.mode&fs.ModeSymlink != 0:
			var target string
			target, err = os.Readlink(at)
			f.data = []byte(target)
		case f.mode.IsRegular():
			f.data, err = os.ReadFile(at)
		case !f.mode.IsDir():
			return i18n.Errorf("%s is a special file, which could not be restored; delete it in a shell", f.name)
		}

		files = append(files, f)
		return err
	})

	return files, err
}

// restoreFiles writes files again, with their permissions.
func (w *Workspace) restoreFiles(files []savedFile) (err error) {
	for _, f := range files {
		failed := f.create(w)
		if failed == nil && f.mode.IsRegular() {
			failed = os.Chmod(w.path(f.name), f.mode) // regardless of the umask
		}
		err = errors.Join(err, failed)
	}

	return err
}

// create writes a file that does not exist.
func (f savedFile) create(w *Workspace) error {
	if err := os.MkdirAll(w.path(path.Dir(f.name)), 0o777); err != nil {
		return err
	}

	switch {
	case f.mode.IsDir():
		return os.MkdirAll(w.path(f.name), f.mode.Perm()|0o700)
	case f.mode&fs.ModeSymlink != 0:
		return os.Symlink(string(f.data), w.path(f.name))
	}

	file, err := os.OpenFile(w.path(f.name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode.Perm())
	if err != nil {
		return err
	}

	_, err = file.Write(f.data)
	return errors.Join(err, file.Close())
}
