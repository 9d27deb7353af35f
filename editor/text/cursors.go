package text

import (
	"slices"

	"github.com/roboconf/workbench/model/source"
)

// AddNext also selects the next occurrence of the selected text, wrapping around at the end. If nothing is selected, it
// selects the word at the cursor. It returns the new selection, or false if there is no other occurrence.
func (b *Buffer) AddNext() (source.Span, bool) {
	if s, ok := b.selectWords(); ok {
		return s, true
	}

	last := b.cursors[len(b.cursors)-1]
	all := b.occurrences(last)
	later := slices.IndexFunc(all, func(s source.Span) bool { return s.Start >= last.Span().End })
	for _, s := range slices.Concat(all[max(later, 0):], all[:max(later, 0)]) {
		if !slices.ContainsFunc(b.cursors, func(c Cursor) bool {
			return c.Span().Start < s.End &&
				s.Start < c.Span().End
		}) {
			b.SetCursors(append(b.Cursors(), Cursor{Anchor: s.Start, Head: s.End})...)
			return s, true
		}
	}

	return source.Span{}, false
}

// AddAll selects all occurrences of the selected text, or of the word at the cursor, and returns their number.
func (b *Buffer) AddAll() int {
	b.selectWords()

	all := b.occurrences(b.cursors[0])
	if len(all) == 0 {
		return 0
	}

	cursors := make([]Cursor, len(all))
	for i, s := range all {
		cursors[i] = Cursor{Anchor: s.Start, Head: s.End}
	}

	b.SetCursors(cursors...)
	return len(b.cursors)
}

// selectWords selects the word at each cursor that has no selection, and returns the last word. It returns false if
// nothing changes.
func (b *Buffer) selectWords() (last source.Span, ok bool) {
	cursors := b.Cursors()
	for i, c := range cursors {
		if word := b.text.WordAt(c.Head); c.Empty() && word.Len() > 0 {
			cursors[i] = Cursor{Anchor: word.Start, Head: word.End}
			last = word
			ok = true
		}
	}

	if ok {
		b.SetCursors(cursors...)
	}

	return last, ok
}

// occurrences returns all occurrences of the text that a cursor selects.
func (b *Buffer) occurrences(c Cursor) []source.Span {
	return Query{Text: b.text.Slice(c.Span()), Case: true}.All(b.String(), 0)
}

// AddAbove adds a cursor in the line above the first cursor, in the same column. It returns false if there is no such
// line.
func (b *Buffer) AddAbove() bool { return b.addCursorNear(b.cursors[0], -1) }

// AddBelow adds a cursor in the line below the last cursor, in the same column. It returns false if there is no such
// line.
func (b *Buffer) AddBelow() bool { return b.addCursorNear(b.cursors[len(b.cursors)-1], 1) }

// addCursorNear adds a cursor in the line above (direction -1) or below (direction 1) the cursor c.
func (b *Buffer) addCursorNear(c Cursor, direction int) bool {
	line := b.text.LineOf(c.Head) + direction
	if line < 0 || line >= b.text.Lines() {
		return false
	}

	if c.goalColumn == 0 {
		c.goalColumn = b.column(c.Head) + 1
	}

	other := At(b.offsetLinesDown(c.Head, direction, c.goalColumn-1))
	other.goalColumn = c.goalColumn // so that a short line does not change the column of the next cursors
	b.SetCursors(append(b.Cursors(), other)...)

	return true
}

// KeepFirstCursor removes all cursors but the first. It returns false if there was only one.
func (b *Buffer) KeepFirstCursor() bool {
	many := len(b.cursors) > 1
	b.SetCursors(b.cursors[0])
	return many
}
