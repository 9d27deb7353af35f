package editor

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/tui/pane"
)

// actTracker records which revisions of a buffer belong to acts. An act is a numbered change of several files, so
// undoing or redoing it in one file must update the other files too.
type actTracker struct {
	// actByRevision holds the number of the act that created each revision. The number is negative if the revision
	// undid that act.
	actByRevision map[int]int
	lastRevision  int // the revision at the previous call
	maxRevision   int // the highest revision so far
}

// record notes that an act created the current revision. A negative number means that the revision undid the act.
func (a *actTracker) record(b *text.Buffer, act int) {
	if a.actByRevision == nil {
		a.actByRevision = map[int]int{}
	}
	a.actByRevision[b.Revision()] = act
	a.syncRevision(b)
}

// syncRevision remembers the current revision of the buffer.
func (a *actTracker) syncRevision(b *text.Buffer) {
	a.lastRevision = b.Revision()
	a.maxRevision = max(a.maxRevision, a.lastRevision)
}

// includes reports whether a revision includes an act.
func (a *actTracker) includes(b *text.Buffer, revision, act int) bool {
	latest := -1
	on := false
	for r, n := range a.actByRevision {
		if (n == act || n == -act) && r > latest && b.Descends(revision, r) {
			latest = r
			on = n == act
		}
	}

	return on
}

// takeToggledActs returns an intent for each act that was undone or redone since the previous call, and remembers the
// current revision.
func (a *actTracker) takeToggledActs(b *text.Buffer) []pane.Intent {
	from := a.lastRevision
	to := b.Revision()

	fresh := to > a.maxRevision // created by an edit, not reached by undo or redo
	a.syncRevision(b)
	if from == to || fresh || a.actByRevision == nil {
		return nil
	}

	var intents []pane.Intent
	seen := map[int]bool{}
	for _, r := range slices.Sorted(maps.Keys(a.actByRevision)) {
		act := max(a.actByRevision[r], -a.actByRevision[r])
		if on := a.includes(b, to, act); !seen[act] && on != a.includes(b, from, act) {
			intents = append(intents, pane.UndoToggled{Act: act, On: on})
		}
		seen[act] = true
	}

	return intents
}

// Turn is a request to undo or redo, in one file, a numbered change of several files (an act).
type Turn struct {
	File, Now string // the name of the file and its current text
	From, To  string // the texts before and after the step
	Act       int
	On        bool // true to redo the act, false to undo it
}

// Turn undoes or redoes an act in one file, and keeps later edits. It returns the resulting text and intents. If later
// edits changed the same words, done is false and the text stays unchanged.
func (p *Pane) Turn(s Turn) (newText string, intents []pane.Intent, done bool) {
	t := p.findTab(s.File)
	if t == nil {
		t = &tab{file: s.File, buf: text.NewBuffer(s.Now)}
		p.closed[s.File] = t
	}

	b := t.buf
	a := &t.acts
	if a.includes(b, b.Revision(), s.Act) != s.On && !t.tryUndoOrRedo(s) {
		merged, ok := text.MergeWords(s.From, b.String(), s.To)
		if !ok {
			return b.String(), nil, false
		}

		act := s.Act
		if !s.On {
			act = -act
		}

		if b.ReplaceText(merged) {
			a.record(b, act)
		}
	}

	a.syncRevision(b)
	return b.String(), p.afterEdit(t)[1:], true
}

// tryUndoOrRedo tries to carry out s with a single undo or redo step of the buffer. If that does not give the expected
// text, it reverts the step and returns false.
func (t *tab) tryUndoOrRedo(s Turn) bool {
	step := t.buf.Undo
	back := t.buf.Redo
	if s.On {
		step, back = back, step
	}

	if !step() {
		return false
	}
	if t.buf.String() == s.To && t.acts.includes(t.buf, t.buf.Revision(), s.Act) == s.On {
		return true
	}

	back()
	return false
}
