package workspace

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
)

// Act holds the changes of one action of the user. They are written to the disk together, when one of its files is
// saved.
type Act struct {
	// Texts holds the new texts of files, by their names before the moves. Missing files are created.
	Texts map[string]string
	// Programs marks the new files that are executable.
	Programs map[string]bool
	// Moves lists the renames of files and folders.
	Moves []source.Move
	// Gone lists the files to delete.
	Gone []string
}

// pendingAction is an action whose changes are not saved yet.
type pendingAction struct {
	names []string      // its files and folders, by their current names
	moves []source.Move // To is "" for a deleted file
}

// Apply makes a change as one action. It returns an error if a new file, or the target of a move, already exists. The
// spans of edits refer to the texts of the latest snapshot.
func (w *Workspace) Apply(c source.Change) (*Snapshot, error) {
	a := Act{Texts: map[string]string{}, Programs: map[string]bool{}, Moves: c.Moves}
	byFile := map[string][]source.Edit{}
	for _, e := range c.Edits {
		byFile[e.Place.File] = append(byFile[e.Place.File], e)
	}

	snap := w.Snapshot()
	for _, name := range slices.Sorted(maps.Keys(byFile)) {
		text, err := fs.ReadFile(snap.FS, name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return snap, i18n.Errorf("change %s: %w", name, withoutPath(err))
		}
		a.Texts[name] = source.Apply(string(text), byFile[name])
	}

	for _, f := range c.Files {
		if _, err := fs.Stat(snap.FS, f.Name); err == nil {
			return snap, i18n.Errorf("make %s: %w", f.Name, errNameTaken)
		}
		a.Texts[f.Name] = f.Text
		a.Programs[f.Name] = f.Executable
	}

	return w.Do(a)
}

// Do makes the changes of an action in memory, completely or not at all. Unsaved text moves with its file.
func (w *Workspace) Do(a Act) (*Snapshot, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	moves := slices.Clone(a.Moves)
	for _, name := range a.Gone {
		moves = append(moves, source.Move{From: name})
	}

	names := slices.Sorted(maps.Keys(a.Texts))
	if err := w.checkAction(names, moves); err != nil {
		return w.snap, err
	}

	w.cancelDeletions(names)
	overlays := maps.Clone(w.overlays)
	if overlays == nil {
		overlays = map[string]overlay{}
	}

	for _, name := range names {
		o, hasOverlay := overlays[name]
		if !hasOverlay {
			o.base, o.existed = w.disk.text(name)
			o.executable = a.Programs[name]
		}
		o.text = a.Texts[name]
		overlays[name] = o
	}

	w.recordAction(names, moves)
	w.overlays = make(map[string]overlay, len(overlays))
	for name, o := range overlays { // any order: each name has one new name
		to := nameAfterMoves(name, moves)
		if onDisk, had := w.disk.text(to); to != "" && !(had && onDisk == o.text) {
			w.overlays[to] = o
		}
	}

	w.pruneActions()
	return w.takeSnapshot(), nil
}

var errNameTaken = i18n.Errorf("a file or folder with this name already exists; choose another name, or remove it first")

// checkAction returns an error if an action would overwrite a file, refers to a missing file, or changes a package.
func (w *Workspace) checkAction(names []string, moves []source.Move) error {
	for _, name := range names {
		if err := cmp.Or(w.view.checkLocation(name), w.snap.Result.Editable(name)); err != nil {
			return i18n.Errorf("change %s: %w", name, err)
		}
	}

	v := w.view
	for _, m := range moves {
		err := cmp.Or(v.checkLocation(m.From), w.snap.Result.Editable(m.From))
		if _, gone := v.Stat(m.From); err == nil && gone != nil && !slices.Contains(names, m.From) {
			err = withoutPath(gone)
		}

		if err != nil {
			return i18n.Errorf("move %s: %w", m.From, err)
		}
		if m.To == "" {
			continue
		}

		if _, free := v.Stat(m.To); free == nil {
			err = errNameTaken
		} else {
			err = cmp.Or(v.checkLocation(m.To), w.snap.Result.Editable(m.To))
		}

		if err != nil {
			return i18n.Errorf("move %s to %s: %w", m.From, m.To, err)
		}

		v.disk = v.disk.withMoves([]source.Move{m})
	}

	return nil
}

// checkLocation returns an error if a name is outside of the application, or below a file.
func (v view) checkLocation(name string) error {
	if !v.isValidName(name) || name == "." {
		return i18n.Errorf("it is not a path inside the application")
	}

	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if i, err := v.Stat(dir); err == nil && !i.IsDir() {
			return i18n.Errorf("%s is a file", dir)
		}
	}

	return nil
}

// cancelDeletions drops the pending deletions of the named files, because these files have a new text.
func (w *Workspace) cancelDeletions(names []string) {
	for i := range w.actions {
		a := &w.actions[i]
		a.moves = slices.DeleteFunc(slices.Clone(a.moves), func(m source.Move) bool {
			return m.To == "" && slices.Contains(names, m.From)
		})
	}
	w.disk = w.scanned.withMoves(w.pendingMoves())
}

// recordAction records which changes must be saved together. Actions that change the same files are combined.
func (w *Workspace) recordAction(names []string, moves []source.Move) {
	for _, m := range moves {
		names = append(names, m.From)
		if m.To != "" {
			names = append(names, m.To)
		}
	}

	one := pendingAction{}
	rest := []pendingAction(nil)
	for _, other := range w.actions {
		if !slices.ContainsFunc(names, other.affects) {
			rest = append(rest, other)
			continue
		}
		one.names = append(one.names, other.names...)
		one.moves = append(one.moves, other.moves...)
	}

	for _, name := range append(one.names, names...) {
		if to := nameAfterMoves(name, moves); to != "" {
			name = to
		}
		one.names = append(one.names, name)
	}

	slices.Sort(one.names)
	one.names = slices.Compact(one.names)

	d := w.disk
	for _, m := range moves {
		if d.has(m.From) { // otherwise it exists only as unsaved text, which is already renamed
			one.moves = appendMove(one.moves, m)
			d = d.withMoves([]source.Move{m})
		}
	}

	w.actions = append(rest, one)
	w.disk = w.scanned.withMoves(w.pendingMoves())
}

// affects reports whether an action changes a file or folder, or a file in that folder.
func (a pendingAction) affects(name string) bool {
	return slices.ContainsFunc(a.names, func(n string) bool { return pathsOverlap(n, name) })
}

// pathsOverlap reports whether two names are equal, or one is inside the other.
func pathsOverlap(a, b string) bool {
	return a == b || strings.HasPrefix(a, b+"/") || strings.HasPrefix(b, a+"/")
}

// appendMove appends a move to a list, combining it with the last move of the same file. If the file returns to its old
// place, both moves are removed.
func appendMove(moves []source.Move, m source.Move) []source.Move {
	for i, earlier := range slices.Backward(moves) {
		if earlier.To == m.From && m.To != "" {
			rest := slices.Delete(slices.Clone(moves), i, i+1)
			if earlier.From != m.To {
				rest = append(rest, source.Move{From: earlier.From, To: m.To})
			}
			return rest
		}

		if pathsOverlap(earlier.From, m.From) || pathsOverlap(earlier.To, m.From) || pathsOverlap(earlier.From, m.To) {
			break // the order of moves matters
		}
	}

	return append(slices.Clone(moves), m)
}

// pruneActions drops the actions that no longer tie anything together, because they have no moves and fewer than two
// unsaved files.
func (w *Workspace) pruneActions() {
	w.actions = slices.DeleteFunc(w.actions, func(a pendingAction) bool {
		hasOverlay := 0
		for _, name := range a.names {
			if _, ok := w.overlays[name]; ok {
				hasOverlay++
			}
		}
		return len(a.moves) == 0 && hasOverlay < 2
	})
}

// nameAfterMoves returns the name that a file has after the moves, or "" if it was deleted.
func nameAfterMoves(name string, moves []source.Move) string {
	for _, m := range moves {
		if name == m.From {
			name = m.To
		} else if rest, below := strings.CutPrefix(name, m.From+"/"); below && m.To != "" {
			name = m.To + "/" + rest
		} else if below {
			return ""
		}
	}

	return name
}

// pendingMoves returns the moves that are not saved yet, in order.
func (w *Workspace) pendingMoves() []source.Move {
	moves := slices.Clone(w.saving.moves)
	for _, a := range w.actions {
		moves = append(moves, a.moves...)
	}
	return moves
}

// setScan adopts a new scan of the disk. The caller holds ioMu and mu, so that a holder of ioMu may read scanned
// without mu.
func (w *Workspace) setScan(real *disk) {
	w.disk = real.withMoves(w.pendingMoves())
	w.scanned = real
}
