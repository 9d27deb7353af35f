package lsp

import (
	"maps"
	"os"
	"slices"

	"github.com/roboconf/workbench/model/source"
)

// later holds file moves of a renaming that the client cannot make. The server makes them once the texts show that the
// user has applied the renaming, and undoes them if the texts are changed back.
type later struct {
	dir   string
	moves []source.Move
	// before and after are the texts of the files that the renaming edits, by name.
	before, after map[string]string
	made          bool
}

// maxLater is the maximum number of renamings that are tracked for undo.
const maxLater = 20

// follow prepares the remaining moves of a change.
func (q *query) follow(moves []source.Move, edits []source.Edit) *later {
	if len(moves) == 0 {
		return nil
	}

	l := &later{dir: q.site.dir, moves: moves, before: map[string]string{}, after: map[string]string{}}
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

// keep starts to track a renaming.
func (s *server) keep(l *later) {
	if l == nil {
		return
	}

	s.later = append(s.later, l)
	if len(s.later) > maxLater {
		s.later = s.later[1:]
	}
}

// moveLater makes or undoes the moves that match the current texts.
func (s *server) moveLater() {
	for _, l := range s.later {
		if applied, known := s.applied(l); known && applied != l.made {
			s.move(l.dir, l.next())
		}
	}
}

// next returns the moves to make now, or their inverse.
func (l *later) next() []source.Move {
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

// applied reports whether the texts are those after a renaming. known is false if they are neither those before nor
// those after it. Some clients change files without opening them, so the open documents decide, and the other files
// follow when they are saved.
func (s *server) applied(l *later) (applied, known bool) {
	w, _, open := s.group.Find(pathOf(l.dir, "descriptor"))
	if !open {
		return false, false
	}

	d := s.converter(s.application(w))
	before := 0
	waiting := false
	for _, file := range slices.Sorted(maps.Keys(l.before)) {
		_, open := s.docs[pathOf(l.dir, file)]
		switch d.textOf(l.dir, file).String() {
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

// takeBack undoes the moves of a renaming that was applied but never saved, when the connection ends.
func (s *server) takeBack() {
	for _, l := range slices.Backward(s.later) {
		unsaved := l.made
		for file, text := range l.before {
			data, err := os.ReadFile(pathOf(l.dir, file))
			unsaved = unsaved && err == nil && string(data) == text
		}

		if !unsaved {
			continue
		}

		for _, m := range l.next() {
			if err := moveFile(l.dir, m); err != nil {
				s.Log.Warn("take a move back", "from", m.From, "to", m.To, "why", err)
			}
		}
	}
}
