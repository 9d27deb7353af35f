package text

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/source"
)

// Cursor is a position for typing, with its selection.
type Cursor struct {
	// Anchor is the start of the selection, Head the position of the cursor. They are equal if nothing is selected.
	Anchor, Head int
	// goalColumn is the column, plus one, that vertical moves try to keep. 0 stands for the column of Head.
	goalColumn int
}

// Span returns the selected span.
func (c Cursor) Span() source.Span {
	return source.Span{Start: min(c.Anchor, c.Head), End: max(c.Anchor, c.Head)}
}

// Empty reports whether nothing is selected.
func (c Cursor) Empty() bool { return c.Anchor == c.Head }

// At returns a cursor without selection.
func At(offset int) Cursor { return Cursor{Anchor: offset, Head: offset} }

// Buffer is a text that is being edited. It has at least one cursor, and every edit applies to all cursors. It reads no
// clock: the caller sets the time with Tick. It is not safe for concurrent use, but the Text that it returns is.
type Buffer struct {
	text          Text
	cursors       []Cursor // ascending, without overlaps
	history       history
	now           time.Time
	eol           string
	indentUnit    string // one level of indentation
	version       int
	cachedString  string // caches text.String() while cachedVersion equals version
	cachedVersion int
}

// NewBuffer returns a buffer with a text, and a cursor at its start.
func NewBuffer(s string) *Buffer {
	t := New(s)
	return &Buffer{
		text:         t,
		cursors:      []Cursor{{}},
		history:      newHistory(),
		cachedString: s,
		eol:          detectLineEnding(s),
		indentUnit:   detectIndentUnit(t),
	}
}

// detectLineEnding returns the most frequent line ending in the first part of a text.
func detectLineEnding(s string) string {
	head := s[:min(len(s), 1<<16)]
	if crlf := strings.Count(head, "\r\n"); crlf > 0 && 2*crlf >= strings.Count(head, "\n") {
		return "\r\n"
	}
	return "\n"
}

// detectIndentUnit returns the indentation of the first indented line, or a tab if no line is indented.
func detectIndentUnit(t Text) string {
	for n := range min(t.Lines(), 200) {
		in := t.Indent(n)
		if len(in) > 1 && len(in) <= 8 && strings.Trim(in, " ") == "" {
			return in
		}
		if strings.HasPrefix(in, "\t") {
			break
		}
	}

	return "\t"
}

// Text returns the current text.
func (b *Buffer) Text() Text { return b.text }

// String returns the current text as a string.
func (b *Buffer) String() string {
	if b.cachedVersion != b.version {
		b.cachedString = b.text.String()
		b.cachedVersion = b.version
	}
	return b.cachedString
}

// Version is incremented with every change of the text, including undo and redo.
func (b *Buffer) Version() int { return b.version }

// Tick sets the current time. A pause in typing ends an undo step.
func (b *Buffer) Tick(now time.Time) { b.now = now }

// Cursor returns the first cursor.
func (b *Buffer) Cursor() Cursor { return b.cursors[0] }

// Cursors returns all cursors, in the order of the text.
func (b *Buffer) Cursors() []Cursor { return slices.Clone(b.cursors) }

// SetCursors replaces the cursors, merging those that overlap. Without arguments it does nothing.
func (b *Buffer) SetCursors(cursors ...Cursor) {
	b.history.openKind = ungrouped
	b.placeCursors(cursors)
}

// placeCursors sets the cursors after sorting them, clamping them to the text and merging those that overlap.
func (b *Buffer) placeCursors(cursors []Cursor) {
	if len(cursors) == 0 {
		return
	}

	all := slices.Clone(cursors)
	for i := range all {
		all[i].Anchor = b.text.clamp(all[i].Anchor)
		all[i].Head = b.text.clamp(all[i].Head)
	}

	slices.SortFunc(all, func(x, y Cursor) int {
		return cmp.Or(cmp.Compare(x.Span().Start, y.Span().Start), cmp.Compare(x.Span().End, y.Span().End))
	})
	b.cursors = all[:1]
	for _, c := range all[1:] {
		last := &b.cursors[len(b.cursors)-1]
		if c.Span().Start < last.Span().End || (c.Span().Start == last.Span().End && (c.Empty() || last.Empty())) {
			*last = mergeCursors(*last, c)
			continue
		}
		b.cursors = append(b.cursors, c)
	}
}

// mergeCursors returns one cursor that covers two overlapping cursors.
func mergeCursors(a, c Cursor) Cursor {
	start := min(a.Span().Start, c.Span().Start)
	end := max(a.Span().End, c.Span().End)

	if a.Head < a.Anchor {
		return Cursor{Anchor: end, Head: start}
	}

	return Cursor{Anchor: start, Head: end}
}

// Select replaces the cursors by one that selects a span.
func (b *Buffer) Select(s source.Span) { b.SetCursors(Cursor{Anchor: s.Start, Head: s.End}) }

// SelectAll selects the whole text.
func (b *Buffer) SelectAll() { b.Select(source.Span{End: b.text.Len()}) }

// spanOf returns the span of n bytes that starts at an offset.
func spanOf(at, n int) source.Span { return source.Span{Start: at, End: at + n} }

// cursorEdit is an edit at one cursor. It replaces span by newText, then sets the cursor to anchor and head, which are
// relative to the start of span.
type cursorEdit struct {
	span         source.Span
	newText      string
	anchor, head int
}

// replacement returns an edit that replaces a span and puts the cursor after the new text.
func replacement(span source.Span, with string) cursorEdit {
	return cursorEdit{span, with, len(with), len(with)}
}

// editAtCursors applies an edit at every cursor, as one undo step.
func (b *Buffer) editAtCursors(k changeKind, act func(Cursor) cursorEdit) bool {
	var c change
	after := make([]Cursor, 0, len(b.cursors))
	shift := 0
	last := 0
	for _, cursor := range b.cursors {
		s := act(cursor)
		s.span.Start = max(s.span.Start, last)
		s.span.End = max(s.span.End, last)
		last = s.span.End

		old := b.text.Slice(s.span)
		at := s.span.Start + shift
		after = append(after, Cursor{Anchor: at + s.anchor, Head: at + s.head})

		if old == s.newText {
			continue
		}

		c = append(c, Edit{At: s.span.Start, Old: old, New: s.newText})
		shift += len(s.newText) - len(old)
	}

	return b.commit(k, c, after)
}

// commit applies a change, sets the cursors and records the change in the history. It returns false if nothing changes.
func (b *Buffer) commit(k changeKind, c change, after []Cursor) bool {
	before := slices.Clone(b.cursors)

	if len(c) == 0 {
		b.placeCursors(after)
		return false
	}

	b.text = c.apply(b.text)
	b.version++
	b.placeCursors(after)
	b.history.record(k, c, before, slices.Clone(b.cursors), b.now)

	return true
}

// commitAndShiftCursors commits a change and moves the cursors along with the text around them.
func (b *Buffer) commitAndShiftCursors(c change) bool {
	after := slices.Clone(b.cursors)
	for i := range after {
		after[i] = Cursor{Anchor: c.mapOffset(after[i].Anchor), Head: c.mapOffset(after[i].Head)}
	}
	return b.commit(ungrouped, c, after)
}

// Apply applies edits as one undo step. Their spans refer to the current text, in any order. Of overlapping edits, the
// one that comes first in the text wins. The file names of the edits are ignored.
func (b *Buffer) Apply(edits []source.Edit) bool {
	sorted := slices.SortedStableFunc(slices.Values(edits), func(x, y source.Edit) int {
		return cmp.Compare(x.Place.Span.Start, y.Place.Span.Start)
	})
	var c change
	last := 0
	for _, e := range sorted {
		s := source.Span{Start: b.text.clamp(e.Place.Span.Start), End: b.text.clamp(e.Place.Span.End)}
		old := b.text.Slice(s)
		if s.Start < last || s.End < s.Start || old == e.With {
			continue
		}
		c = append(c, Edit{At: s.Start, Old: old, New: e.With})
		last = s.End
	}

	return b.commitAndShiftCursors(c)
}

// ReplaceText replaces the text by s as one undo step. It changes only the lines that differ, so the cursors keep their
// places.
func (b *Buffer) ReplaceText(s string) bool {
	return b.commitAndShiftCursors(Difference(b.String(), s))
}

// Undo undoes the last step. It returns false if there is none.
func (b *Buffer) Undo() bool { return b.repeatToStepBoundary(b.undo) }

// Redo repeats the step that was undone last. It returns false if there is none.
func (b *Buffer) Redo() bool { return b.repeatToStepBoundary(b.redo) }

// repeatToStepBoundary calls step until the history is at a revision that is not in the middle of an undo step.
func (b *Buffer) repeatToStepBoundary(step func() bool) bool {
	done := step()
	for more := done; more && b.history.revisions[b.history.current].midStep; {
		more = step()
	}
	return done
}

// Join combines all changes since an earlier revision into one undo step.
func (b *Buffer) Join(since int) {
	all := b.history.revisions
	b.history.openKind = ungrouped
	for id := all[b.history.current].Parent; id > since; id = all[id].Parent {
		all[id].midStep = true
	}
}

func (b *Buffer) undo() bool {
	changes, cursors, ok := b.history.undo()
	return b.applyHistory(changes, cursors, ok)
}

func (b *Buffer) redo() bool {
	changes, cursors, ok := b.history.redo()
	return b.applyHistory(changes, cursors, ok)
}

// applyHistory applies the changes and the cursors that an undo or a redo has returned. It returns ok.
func (b *Buffer) applyHistory(changes []change, cursors []Cursor, ok bool) bool {
	for _, c := range changes {
		b.text = c.apply(b.text)
	}

	if ok {
		b.version++
		b.placeCursors(cursors)
	}

	return ok
}

// Revisions returns all revisions of the text, the oldest first.
func (b *Buffer) Revisions() []Revision {
	all := make([]Revision, len(b.history.revisions))
	for i, r := range b.history.revisions {
		all[i] = r.Revision
		if len(r.changes) > 0 {
			all[i].Edit = r.changes[0][0]
		}
	}

	return all
}

// TextAtRevision returns the text of a revision without changing the buffer. It returns false if there is no such
// revision.
func (b *Buffer) TextAtRevision(id int) (Text, bool) {
	if id < 0 || id >= len(b.history.revisions) {
		return Text{}, false
	}

	direction := b.history.ancestry(id)
	t := b.text
	at := b.history.current

	// The revisions are in ascending order, because a revision is newer than its parent.
	step, found := slices.BinarySearch(direction, at)
	for ; !found; step, found = slices.BinarySearch(direction, at) {
		for _, c := range slices.Backward(b.history.revisions[at].changes) {
			t = c.inverse().apply(t)
		}
		at = b.history.revisions[at].Parent
	}

	for _, id := range direction[step+1:] {
		for _, c := range b.history.revisions[id].changes {
			t = c.apply(t)
		}
	}

	return t, true
}

// Descends reports whether undo leads from revision id to revision from. Each revision descends from itself.
func (b *Buffer) Descends(id, from int) bool { return slices.Contains(b.history.ancestry(id), from) }

// Revision returns the ID of the current revision.
func (b *Buffer) Revision() int { return b.history.current }

// GoTo restores a revision, which may be on another branch of the history. It returns false if there is no such
// revision.
func (b *Buffer) GoTo(id int) bool {
	if id < 0 || id >= len(b.history.revisions) {
		return false
	}

	direction := b.history.ancestry(id)
	for !slices.Contains(direction, b.history.current) {
		b.undo()
	}

	for _, step := range direction[slices.Index(direction, b.history.current):] {
		if step != b.history.current {
			b.history.revisions[b.history.current].redoChild = step
			b.redo()
		}
	}

	return true
}
