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
	return w.together(file)
}

// filesSavedWith implements Together. The caller holds mu.
func (w *Workspace) together(file string) []string {
	var files []string
	if _, laid := w.overlays[file]; laid {
		files = append(files, file)
	}

	for _, a := range w.acts {
		if !a.about(file) {
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(w.overlays)) {
			if name != file && a.about(name) {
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
	return w.pending()
}

// movedNames returns the files and folders with an unsaved move, and the files with an unsaved deletion.
func (w *Workspace) shifted() []string {
	var names []string
	moves := w.pending()
	for i, m := range moves {
		name := m.From
		if m.To != "" {
			name = moved(m.To, moves[i+1:])
		}
		names = append(names, name)
	}

	return names
}

// beginSave returns the names and the texts of the files that are saved together with a file, and moves their action to
// w.saving.
func (w *Workspace) begin(file string) (files []string, texts map[string]overlay) {
	w.mu.Lock()
	defer w.mu.Unlock()

	files = w.together(file)
	texts = map[string]overlay{}
	for _, name := range files {
		texts[name] = w.overlays[name]
	}

	for i, a := range w.acts {
		if a.about(file) { // at most one: actions with a common file were combined
			w.saving = a
			w.acts = slices.Delete(slices.Clone(w.acts), i, i+1)
			break
		}
	}

	if len(files)+len(w.saving.moves) == 0 {
		w.saving = act{}
	}

	return files, texts
}

// finishSave updates the state after a save. remaining holds the changes that were not saved.
func (w *Workspace) end(written map[string]overlay, left act) (*Snapshot, error) {
	moved := len(left.moves) != len(w.saving.moves)
	real := w.real // only the holder of ioMu writes it
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if !moved {
			real = real.reread(name, written[name].text, written[name].form)
		}
	}

	var err error
	if moved {
		real, err = w.scan()
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.saving = act{}

	if len(left.names) > 0 {
		w.acts = append([]act{left}, w.acts...)
	}

	if err != nil {
		return w.snap, err
	}

	w.see(real)
	overlays := maps.Clone(w.overlays)
	for name, o := range written {
		now, laid := overlays[name]
		delete(overlays, name)
		if laid && now.text != o.text { // it was edited while it was written
			now.base = o.text
			now.had = true
			overlays[name] = now
		}
	}

	w.overlays = overlays
	w.part()
	return w.renew(), nil
}

// writeAction makes the moves of the action that is being saved, then writes its texts. It first checks that all files
// can be written, and otherwise changes nothing.
func (w *Workspace) put(
	files []string, texts map[string]overlay, forced string,
) (written map[string]overlay, left act, err error) {
	left = w.saving
	written = map[string]overlay{}

	back, err := w.shift(left.moves)
	if err != nil {
		return written, left, err
	}

	if len(files)+len(left.moves) > 1 {
		for _, name := range files {
			if _, _, _, err := w.goal(name, texts[name], name == forced); err != nil {
				return written, left, errors.Join(refused(name, err), back())
			}
		}
	}

	left.moves = nil

	for _, name := range files {
		o := texts[name]
		o.form, err = w.write(name, o, name == forced)
		if err != nil {
			return written, left, refused(name, err)
		}
		written[name] = o
	}

	return written, act{}, nil
}

// saveError returns an fs.PathError whose path is the file that could not be saved. This may not be the file that the
// caller asked to save.
func refused(name string, err error) error { return &fs.PathError{Op: "save", Path: name, Err: err} }

// applyMoves makes moves on the disk. rollback undoes them in reverse order.
func (w *Workspace) shift(moves []source.Move) (back func() error, err error) {
	var undo []func() error
	back = func() error {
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
				err = i18n.Errorf("remove %s: %w", m.From, reason(err))
			}
		} else if f, err = w.rename(m); err != nil {
			err = i18n.Errorf("move %s to %s: %w", m.From, m.To, reason(err))
		}

		if err != nil {
			return nil, errors.Join(err, back())
		}

		undo = append(undo, f)
	}

	return back, nil
}

func nothing() error { return nil }

// rename moves a file or folder. It does nothing if the source no longer exists, because another program has moved or
// deleted it.
func (w *Workspace) rename(m source.Move) (back func() error, err error) {
	from := w.path(m.From)
	to := w.path(m.To)

	info, err := os.Lstat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nothing, nil
	}
	if err != nil {
		return nil, err
	}

	// On a system that ignores letter case, both names may refer to the same file.
	if other, err := os.Lstat(to); err == nil && !os.SameFile(info, other) {
		return nil, errTaken
	}

	if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
		return nil, err
	}

	if err := os.Rename(from, to); err != nil {
		return nil, err
	}

	w.clean(m.From)
	return func() error {
		return errors.Join(os.MkdirAll(filepath.Dir(from), 0o777), os.Rename(to, from))
	}, nil
}

// remove deletes a file, unless another program changed it.
func (w *Workspace) remove(name string) (back func() error, err error) {
	file := w.path(name)
	info, err := os.Lstat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nothing, nil
	}

	now, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	text, _ := textfile.Decode(now)
	if known, ok := w.real.text(name); !ok || known != text {
		return nil, ErrChanged
	}

	if err := os.Remove(file); err != nil {
		return nil, err
	}

	w.clean(name)
	return func() error {
		return errors.Join(os.MkdirAll(filepath.Dir(file), 0o777), os.WriteFile(file, now, info.Mode()))
	}, nil
}

// removeEmptyParents deletes the folders above a name that have become empty, except top-level folders, which every
// application has.
func (w *Workspace) clean(name string) {
	for dir := path.Dir(name); path.Dir(dir) != "."; dir = path.Dir(dir) {
		if os.Remove(w.path(dir)) != nil { // the folder is not empty
			return
		}
	}
}

// path returns the path of a file on the disk after the moves of its action.
func (w *Workspace) path(name string) string { return filepath.Join(w.dir, filepath.FromSlash(name)) }
