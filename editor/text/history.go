package text

import (
	"slices"
	"time"
)

// Edit replaces the text Old at an offset by New.
type Edit struct {
	At       int
	Old, New string
}

// change is a list of edits in ascending order, without overlaps. Their offsets refer to the text before the change.
type change []Edit

// apply returns the text after the change.
func (c change) apply(t Text) Text {
	for i := len(c) - 1; i >= 0; i-- {
		t = t.Replace(spanOf(c[i].At, len(c[i].Old)), c[i].New)
	}
	return t
}

// inverse returns the change that undoes this one.
func (c change) inverse() change {
	back := make(change, len(c))
	shift := 0
	for i, e := range c {
		back[i] = Edit{At: e.At + shift, Old: e.New, New: e.Old}
		shift += len(e.New) - len(e.Old)
	}

	return back
}

// mapOffset converts an offset in the old text to an offset in the new text. Offsets in a replaced part move to its
// end.
func (c change) mapOffset(offset int) int {
	shift := 0
	for _, e := range c {
		if offset < e.At || (offset == e.At && e.Old != "") {
			break
		}
		if offset < e.At+len(e.Old) {
			return e.At + shift + len(e.New)
		}
		shift += len(e.New) - len(e.Old)
	}

	return offset + shift
}

// changeKind is the kind of a change. Successive changes of one kind at one place are undone together.
type changeKind uint8

const (
	ungrouped changeKind = iota // never shares an undo step with another change
	typing
	erasing
)

// groupPause is the maximum pause in typing within one undo step.
const groupPause = 2 * time.Second

// Revision is one state of a text in the undo tree.
type Revision struct {
	ID     int
	Parent int // ID of the previous revision; -1 for the first
	When   time.Time
	Edit   Edit // the first edit since the parent
}

// revision is a node of the undo tree, with the changes since its parent.
type revision struct {
	Revision
	redoChild     int  // the child that redo goes to; -1 for none
	midStep       bool // undo and redo skip this revision, because it is in the middle of a step
	changes       []change
	before, after []Cursor
}

// history is an undo tree. Nothing is deleted from it, so undone revisions stay reachable after other edits.
type history struct {
	revisions []revision
	current   int
	openKind  changeKind // the kind of changes that can still join the current revision; ungrouped if none can
}

func newHistory() history {
	return history{revisions: []revision{{Revision: Revision{ID: 0, Parent: -1}, redoChild: -1}}}
}

// record adds a change.
func (h *history) record(k changeKind, c change, before, after []Cursor, now time.Time) {
	r := &h.revisions[h.current]
	if k != ungrouped && k == h.openKind && r.redoChild < 0 &&
		now.Sub(r.When) <= groupPause && slices.Equal(r.after, before) {
		r.changes = appendChange(r.changes, c)
		r.after = after
		r.When = now
		return
	}

	id := len(h.revisions)
	r.redoChild = id
	h.revisions = append(h.revisions, revision{
		Revision:  Revision{ID: id, Parent: h.current, When: now},
		redoChild: -1,
		changes:   []change{c},
		before:    before,
		after:     after,
	})

	h.current = id
	h.openKind = k
}

// appendChange appends c to changes, or merges it into the last change if it continues that change.
func appendChange(changes []change, c change) []change {
	last := changes[len(changes)-1]
	if len(last) == 1 && len(c) == 1 {
		a := last[0]
		b := c[0]
		switch {
		case b.Old == "" && b.At == a.At+len(a.New): // more text typed
			last[0].New += b.New
			return changes
		case a.New == "" && b.New == "" && b.At+len(b.Old) == a.At: // Backspace again
			last[0] = Edit{At: b.At, Old: b.Old + a.Old}
			return changes
		case a.New == "" && b.New == "" && b.At == a.At: // Delete again
			last[0].Old += b.Old
			return changes
		}
	}

	return append(changes, c)
}

// undo moves to the parent revision and returns the changes that lead there. ok is false at the first revision.
func (h *history) undo() (changes []change, cursors []Cursor, ok bool) {
	r := h.revisions[h.current]
	h.openKind = ungrouped
	if r.Parent < 0 {
		return nil, nil, false
	}

	for _, c := range slices.Backward(r.changes) {
		changes = append(changes, c.inverse())
	}

	h.revisions[r.Parent].redoChild = h.current
	h.current = r.Parent
	return changes, r.before, true
}

// redo moves to the most recent child and returns the changes that lead there. ok is false if there is no child.
func (h *history) redo() (changes []change, cursors []Cursor, ok bool) {
	h.openKind = ungrouped

	next := h.revisions[h.current].redoChild
	if next < 0 {
		return nil, nil, false
	}

	h.current = next
	r := h.revisions[next]
	return r.changes, r.after, true
}

// ancestry returns the IDs of the revisions from the first one to id, both included.
func (h *history) ancestry(id int) []int {
	var direction []int
	for ; id >= 0; id = h.revisions[id].Parent {
		direction = append(direction, id)
	}

	slices.Reverse(direction)
	return direction
}
