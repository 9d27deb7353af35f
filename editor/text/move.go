package text

import "github.com/roboconf/workbench/model/source"

// Motion is a movement of a cursor.
type Motion uint8

// The motions.
const (
	Left Motion = iota
	Right
	WordLeft
	WordRight
	Up
	Down
	LineStart // to the first non-blank character, and from there to the very start
	LineEnd
	Top
	Bottom
)

// Move moves every cursor. With extend, it extends the selection.
func (b *Buffer) Move(m Motion, extend bool) {
	switch m {
	case Up:
		b.MoveLines(-1, extend)
		return
	case Down:
		b.MoveLines(1, extend)
		return
	}

	moved := b.Cursors()
	for i, c := range moved {
		moved[i] = moveHead(c, b.motionTarget(m, c, extend), extend)
	}

	b.SetCursors(moved...)
}

// moveHead moves the head of a cursor to an offset.
func moveHead(c Cursor, offset int, extend bool) Cursor {
	if extend {
		return Cursor{Anchor: c.Anchor, Head: offset}
	}
	return At(offset)
}

// motionTarget returns the destination of a motion. From a selection, left and right go to its ends.
func (b *Buffer) motionTarget(m Motion, c Cursor, extend bool) int {
	leave := !extend && !c.Empty()
	switch m {
	case Left:
		if leave {
			return c.Span().Start
		}
		return b.text.Prev(c.Head)
	case Right:
		if leave {
			return c.Span().End
		}
		return b.text.Next(c.Head)
	case WordLeft:
		return b.text.wordLeft(c.Head)
	case WordRight:
		return b.text.wordRight(c.Head)
	case LineStart:
		return b.smartHome(c.Head)
	case LineEnd:
		return b.text.LineSpan(b.text.LineOf(c.Head)).End
	case Bottom:
		return b.text.Len()
	}

	return 0
}

// smartHome returns the first non-blank character of the line, or the start of the line if the cursor is already there.
func (b *Buffer) smartHome(offset int) int {
	line := b.text.LineOf(offset)
	start := b.text.LineStart(line)
	if first := start + len(b.text.Indent(line)); offset != first {
		return first
	}

	return start
}

// MoveLines moves every cursor down by n lines (up if negative) and keeps the column at which the vertical moves began.
// From the first line it moves up to the start, from the last one down to the end.
func (b *Buffer) MoveLines(n int, extend bool) {
	moved := b.Cursors()
	for i, c := range moved {
		goal := c.goalColumn
		if goal == 0 {
			goal = b.column(c.Head) + 1
		}
		moved[i] = moveHead(c, b.offsetLinesDown(c.Head, n, goal-1), extend)
		moved[i].goalColumn = goal
	}

	b.SetCursors(moved...)
}

// column returns the screen column of an offset, from 0, with tabs expanded.
func (b *Buffer) column(offset int) int {
	start := b.text.LineStart(b.text.LineOf(offset))
	return displayWidth(b.text.Slice(source.Span{Start: start, End: offset}))
}

// offsetLinesDown returns the offset of a column, n lines below an offset. Beyond the first or last line it returns the
// start or end of the text.
func (b *Buffer) offsetLinesDown(offset, n, column int) int {
	line := b.text.LineOf(offset) + n
	switch {
	case line < 0:
		return 0
	case line >= b.text.Lines():
		return b.text.Len()
	}

	return b.text.LineStart(line) + offsetAtColumn(b.text.Line(line), column)
}
