package lsp

import (
	"maps"
	"os"
	"slices"

	"github.com/roboconf/workbench/model/source"
)

// deferredMoves holds the file moves of a rename that the client cannot make. The server makes them once the texts show
// that the user has applied the rename, and undoes them if the texts are changed back.
type deferredMoves struct {
	dir   string
	moves []source.Move
	// before and after are the texts of the files that the rename edits, by name.
	before, after map[string]string
	made          bool
}

// maxDeferredMoves is the maximum number of renames that are tracked for undo.
const maxDeferredMoves = 20

// newDeferredMoves records moves with the texts before and after the edits. It returns nil if there are no moves.
func (q *query) newDeferredMoves(moves []source.Move, edits []source.Edit) *deferredMoves {
	if len(moves) == 0 {
		return nil
	}

	l := &deferredMoves{dir: q.unit.dir, moves: moves, before: map[string]string{}, after: map[string]string{}}
	byFile := map[string][]source.Edit{}
	for _, e := range edits {
		byFile[e.Place.File] = append(byFile[e.Place.File], e)
	}

	for file, list := range byFile {
		l.before[file] = q.textOf(l.dir, file).String()
		l.after[file] = source.Apply(l.before[file], list)
	}

	return l
}

// trackMoves starts to track the moves of a rename, and forgets the oldest rename if there are too many.
func (s *server) trackMoves(l *deferredMoves) {
	if l == nil {
		return
	}

	s.deferredMoves = append(s.deferredMoves, l)
	if len(s.deferredMoves) > maxDeferredMoves {
		s.deferredMoves = s.deferredMoves[1:]
	}
}

// syncDeferredMoves makes or undoes moves, so that the files match the current texts.
func (s *server) syncDeferredMoves() {
	for _, l := range s.deferredMoves {
		if applied, known := s.isRenameApplied(l); known && applied != l.made {
			s.moveFiles(l.dir, l.toggle())
		}
	}
}

// toggle switches between made and undone, and returns the moves that the caller must make for this.
func (l *deferredMoves) toggle() []source.Move {
	l.made = !l.made
	if l.made {
		return l.moves
	}

	var back []source.Move
	for _, m := range slices.Backward(l.moves) {
		back = append(back, source.Move{From: m.To, To: m.From})
	}

	return back
}

// isRenameApplied reports whether the current texts are the texts after a rename. known is false if they match neither
// the state before nor the state after it. Some clients change files without opening them, so the open documents
// decide, and the other files follow when they are saved.
func (s *server) isRenameApplied(l *deferredMoves) (applied, known bool) {
	w, _, open := s.group.Find(pathOf(l.dir, "descriptor"))
	if !open {
		return false, false
	}

	conv := s.newConverter(s.applicationUnit(w))
	before := 0
	waiting := false
	for _, file := range slices.Sorted(maps.Keys(l.before)) {
		_, open := s.docs[pathOf(l.dir, file)]
		switch conv.textOf(l.dir, file).String() {
		case l.after[file]:
			applied = true
		case l.before[file]:
			before++
			waiting = waiting || open
		default:
			return false, false // the change is in progress
		}
	}

	return applied, before == len(l.before) || (applied && !waiting)
}

// undoUnsavedMoves undoes the moves of renames that were applied but never saved. It runs when the connection closes.
func (s *server) undoUnsavedMoves() {
	for _, l := range slices.Backward(s.deferredMoves) {
		unsaved := l.made
		for file, text := range l.before {
			data, err := os.ReadFile(pathOf(l.dir, file))
			unsaved = unsaved && err == nil && string(data) == text
		}

		if !unsaved {
			continue
		}

		for _, m := range l.toggle() {
			if err := moveFile(l.dir, m); err != nil {
				s.Log.Warn("take a move back", "from", m.From, "to", m.To, "why", err)
			}
		}
	}
}
