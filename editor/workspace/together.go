package workspace

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// Together returns the unsaved files that are saved together with a file, that file first.
func (w *Workspace) Together(file string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.filesSavedWith(file)
}

// filesSavedWith implements Together. The caller holds mu.
func (w *Workspace) filesSavedWith(file string) []string {
	var files []string
	if _, hasOverlay := w.overlays[file]; hasOverlay {
		files = append(files, file)
	}

	for _, a := range w.actions {
		if !a.affects(file) {
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(w.overlays)) {
			if name != file && a.affects(name) {
				files = append(files, name)
			}
		}
	}

	return files
}

// Moves returns the moves that are not saved yet, in order. To is "" for a deleted file.
func (w *Workspace) Moves() []source.Move {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.pendingMoves()
}

// movedNames returns the files and folders with an unsaved move, and the files with an unsaved deletion.
func (w *Workspace) movedNames() []string {
	var names []string
	moves := w.pendingMoves()
	for i, m := range moves {
		name := m.From
		if m.To != "" {
			name = nameAfterMoves(m.To, moves[i+1:])
		}
		names = append(names, name)
	}

	return names
}

// beginSave returns the names and the texts of the files that are saved together with a file, and moves their action to
// w.saving.
func (w *Workspace) beginSave(file string) (files []string, texts map[string]overlay) {
	w.mu.Lock()
	defer w.mu.Unlock()

	files = w.filesSavedWith(file)
	texts = map[string]overlay{}
	for _, name := range files {
		texts[name] = w.overlays[name]
	}

	for i, a := range w.actions {
		if a.affects(file) { // at most one: actions with a common file were combined
			w.saving = a
			w.actions = slices.Delete(slices.Clone(w.actions), i, i+1)
			break
		}
	}

	if len(files)+len(w.saving.moves) == 0 {
		w.saving = pendingAction{}
	}

	return files, texts
}

// finishSave updates the state after a save. remaining holds the changes that were not saved.
func (w *Workspace) finishSave(written map[string]overlay, remaining pendingAction) (*Snapshot, error) {
	moved := len(remaining.moves) != len(w.saving.moves)
	real := w.scanned // only the holder of ioMu writes it
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if !moved {
			real = real.withWrittenFile(name, written[name].text, written[name].form)
		}
	}

	var err error
	if moved {
		real, err = w.scan()
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.saving = pendingAction{}

	if len(remaining.names) > 0 {
		w.actions = append([]pendingAction{remaining}, w.actions...)
	}

	if err != nil {
		return w.snap, err
	}

	w.setScan(real)
	overlays := maps.Clone(w.overlays)
	for name, o := range written {
		now, hasOverlay := overlays[name]
		delete(overlays, name)
		if hasOverlay && now.text != o.text { // it was edited while it was written
			now.base = o.text
			now.existed = true
			overlays[name] = now
		}
	}

	w.overlays = overlays
	w.pruneActions()
	return w.takeSnapshot(), nil
}

// writeAction makes the moves of the action that is being saved, then writes its texts. It first checks that all files
// can be written, and otherwise changes nothing.
func (w *Workspace) writeAction(
	files []string, texts map[string]overlay, forced string,
) (written map[string]overlay, remaining pendingAction, err error) {
	remaining = w.saving
	written = map[string]overlay{}

	rollback, err := w.applyMoves(remaining.moves)
	if err != nil {
		return written, remaining, err
	}

	if len(files)+len(remaining.moves) > 1 {
		for _, name := range files {
			if _, _, _, err := w.prepareWrite(name, texts[name], name == forced); err != nil {
				return written, remaining, errors.Join(saveError(name, err), rollback())
			}
		}
	}

	remaining.moves = nil

	for _, name := range files {
		o := texts[name]
		o.form, err = w.write(name, o, name == forced)
		if err != nil {
			return written, remaining, saveError(name, err)
		}
		written[name] = o
	}

	return written, pendingAction{}, nil
}

// saveError returns an fs.PathError whose path is the file that could not be saved. This may not be the file that the
// caller asked to save.
func saveError(name string, err error) error { return &fs.PathError{Op: "save", Path: name, Err: err} }

// applyMoves makes moves on the disk. rollback undoes them in reverse order.
func (w *Workspace) applyMoves(moves []source.Move) (rollback func() error, err error) {
	var undo []func() error
	rollback = func() error {
		var errs []error
		for _, f := range slices.Backward(undo) {
			errs = append(errs, f())
		}
		return errors.Join(errs...)
	}

	for _, m := range moves {
		var f func() error
		if m.To == "" {
			if f, err = w.remove(m.From); err != nil {
				err = i18n.Errorf("remove %s: %w", m.From, withoutPath(err))
			}
		} else if f, err = w.rename(m); err != nil {
			err = i18n.Errorf("move %s to %s: %w", m.From, m.To, withoutPath(err))
		}

		if err != nil {
			return nil, errors.Join(err, rollback())
		}

		undo = append(undo, f)
	}

	return rollback, nil
}

func noRollback() error { return nil }

// rename moves a file or folder. It does nothing if the source no longer exists, because another program has moved or
// deleted it.
func (w *Workspace) rename(m source.Move) (rollback func() error, err error) {
	from := w.path(m.From)
	to := w.path(m.To)

	info, err := os.Lstat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return noRollback, nil
	}
	if err != nil {
		return nil, err
	}

	// On a system that ignores letter case, both names may refer to the same file.
	if other, err := os.Lstat(to); err == nil && !os.SameFile(info, other) {
		return nil, errNameTaken
	}

	if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
		return nil, err
	}

	if err := os.Rename(from, to); err != nil {
		return nil, err
	}

	w.removeEmptyParents(m.From)
	return func() error {
		return errors.Join(os.MkdirAll(filepath.Dir(from), 0o777), os.Rename(to, from))
	}, nil
}

// remove deletes a file, unless another program changed it.
func (w *Workspace) remove(name string) (rollback func() error, err error) {
	file := w.path(name)
	info, err := os.Lstat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return noRollback, nil
	}

	now, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	text, _ := textfile.Decode(now)
	if known, ok := w.scanned.text(name); !ok || known != text {
		return nil, ErrChanged
	}

	if err := os.Remove(file); err != nil {
		return nil, err
	}

	w.removeEmptyParents(name)
	return func() error {
		return errors.Join(os.MkdirAll(filepath.Dir(file), 0o777), os.WriteFile(file, now, info.Mode()))
	}, nil
}

// removeEmptyParents deletes the folders above a name that have become empty, except top-level folders, which every
// application has.
func (w *Workspace) removeEmptyParents(name string) {
	for dir := path.Dir(name); path.Dir(dir) != "."; dir = path.Dir(dir) {
		if os.Remove(w.path(dir)) != nil { // the folder is not empty
			return
		}
	}
}

// path returns the path of a file on the disk after the moves of its action.
func (w *Workspace) path(name string) string { return filepath.Join(w.dir, filepath.FromSlash(name)) }
