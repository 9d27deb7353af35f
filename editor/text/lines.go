package text

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// lineRun is a range of lines that includes the last line.
type lineRun struct{ first, last int }

// touchedLines returns the lines with cursors or selections, as ranges that do not touch each other. A selection that
// ends at the start of a line does not include that line.
func (b *Buffer) touchedLines() []lineRun {
	var runs []lineRun
	for _, c := range b.cursors {
		s := c.Span()
		r := lineRun{b.text.LineOf(s.Start), b.text.LineOf(s.End)}
		if r.last > r.first && s.End == b.text.LineStart(r.last) {
			r.last--
		}

		if n := len(runs) - 1; n >= 0 && r.first <= runs[n].last+1 {
			runs[n].last = max(runs[n].last, r.last)
			continue
		}

		runs = append(runs, r)
	}

	return runs
}

// spanOfLines returns the span of a range of lines, including their line endings.
func (b *Buffer) spanOfLines(r lineRun) source.Span {
	return source.Span{Start: b.text.LineStart(r.first), End: b.text.FullLine(r.last).End}
}

// editTouchedLines collects an edit for every touched line that is not blank.
func (b *Buffer) editTouchedLines(edit func(start int, line string) (Edit, bool)) change {
	var c change
	for _, r := range b.touchedLines() {
		for n := r.first; n <= r.last; n++ {
			line := b.text.Line(n)
			if strings.TrimSpace(line) == "" {
				continue
			}

			if e, ok := edit(b.text.LineStart(n), line); ok {
				c = append(c, e)
			}
		}
	}

	return c
}

// commitLineEdits works like commitAndShiftCursors, but text inserted at the start of a selection becomes part of the
// selection.
func (b *Buffer) commitLineEdits(c change) bool {
	after := b.Cursors()
	for i, cursor := range after {
		after[i] = Cursor{Anchor: c.mapOffset(cursor.Anchor), Head: c.mapOffset(cursor.Head)}

		if cursor.Empty() {
			continue
		}

		start := cursor.Span().Start
		for _, e := range c {
			if e.At == start && e.Old == "" && cursor.Head < cursor.Anchor {
				after[i].Head -= len(e.New)
			} else if e.At == start && e.Old == "" {
				after[i].Anchor -= len(e.New)
			}
		}
	}

	return b.commit(ungrouped, c, after)
}

// Indent indents the touched lines by one level, except blank ones. Without a selection it types a tab.
func (b *Buffer) Indent() bool {
	if len(b.cursors) == 1 && b.cursors[0].Empty() {
		return b.Type(b.indentUnit)
	}
	return b.commitLineEdits(b.editTouchedLines(func(start int, _ string) (Edit, bool) {
		return Edit{At: start, New: b.indentUnit}, true
	}))
}

// Dedent removes one level of indentation from the touched lines.
func (b *Buffer) Dedent() bool {
	return b.commitLineEdits(b.editTouchedLines(func(start int, line string) (Edit, bool) {
		n := 0
		for n < len(line) && n < TabWidth && line[n] == ' ' {
			n++
		}

		if n == 0 && line[0] == '\t' {
			n = 1
		}

		return Edit{At: start, Old: line[:n]}, n > 0
	}))
}

// ToggleComment adds # at the start of the touched lines if one of them is not a comment. Otherwise it removes all # at
// their start and keeps the blanks before them. Blank lines do not change.
func (b *Buffer) ToggleComment() bool {
	commented := func(line string) bool { return strings.HasPrefix(strings.TrimLeft(line, " \t"), "#") }
	add := b.editTouchedLines(func(start int, line string) (Edit, bool) {
		return Edit{At: start, New: "#"}, !commented(line)
	})
	if len(add) > 0 {
		return b.commitLineEdits(add)
	}

	return b.commitLineEdits(b.editTouchedLines(func(start int, line string) (Edit, bool) {
		rest := strings.TrimLeft(line, " \t")
		signs := rest[:len(rest)-len(strings.TrimLeft(rest, "#"))]
		return Edit{At: start + len(line) - len(rest), Old: signs}, true
	}))
}

// DeleteLines deletes the touched lines. The cursors move to the start of the next lines.
func (b *Buffer) DeleteLines() bool {
	var c change
	after := make([]Cursor, 0, len(b.cursors))
	shift := 0
	for _, r := range b.touchedLines() {
		s := b.spanOfLines(r)
		if s.End == b.text.Len() && s.Start > 0 && r.last == b.text.Lines()-1 && s.Start < s.End {
			// the last line has no line ending, so the ending of the previous line is deleted
			s.Start = b.text.LineSpan(r.first - 1).End
		}
		if s.Len() > 0 {
			c = append(c, Edit{At: s.Start, Old: b.text.Slice(s)})
		}

		after = append(after, At(s.Start-shift))
		shift += s.Len()
	}

	return b.commit(ungrouped, c, after)
}

// DuplicateLines inserts a copy of the touched lines below them. The cursors stay in the original lines.
func (b *Buffer) DuplicateLines() bool {
	var c change
	for _, r := range b.touchedLines() {
		s := b.spanOfLines(r)
		part := b.text.Slice(s)
		if !strings.HasSuffix(part, "\n") {
			part = b.eol + part
		}
		c = append(c, Edit{At: s.End, New: part})
	}

	return b.commit(ungrouped, c, b.cursorsBeforeInsertions(c))
}

// cursorsBeforeInsertions returns the cursors as they are after a change, keeping them before text that is inserted at
// their position.
func (b *Buffer) cursorsBeforeInsertions(c change) []Cursor {
	put := func(offset int) int {
		shift := 0
		for _, e := range c {
			if e.At >= offset {
				break
			}
			shift += len(e.New) - len(e.Old)
		}

		return offset + shift
	}

	after := b.Cursors()
	for i, cursor := range after {
		after[i] = Cursor{Anchor: put(cursor.Anchor), Head: put(cursor.Head)}
	}

	return after
}

// MoveLinesUp swaps the touched lines with the line above.
func (b *Buffer) MoveLinesUp() bool { return b.swapLines(-1) }

// MoveLinesDown swaps the touched lines with the line below.
func (b *Buffer) MoveLinesDown() bool { return b.swapLines(1) }

// swapLines swaps the first range of touched lines with the line above (direction -1) or below (direction 1). Its
// cursors move with it.
func (b *Buffer) swapLines(direction int) bool {
	r := b.touchedLines()[0]
	upper := r
	lower := lineRun{r.last + 1, r.last + 1}
	if direction < 0 {
		upper = lineRun{r.first - 1, r.first - 1}
		lower = r
	}

	if upper.first < 0 || lower.last >= b.text.Lines() {
		return false
	}

	up := b.spanOfLines(upper)
	low := b.spanOfLines(lower)
	head := b.text.Slice(up)
	tail := b.text.Slice(low)

	shift := low.Len()
	if direction < 0 {
		shift = -up.Len()
	}

	if !strings.HasSuffix(tail, "\n") { // the last line has no line ending, so it gets the ending of the line above
		end := head[len(head)-b.lineEndingLen(upper.last):]
		head = head[:len(head)-len(end)]
		tail += end
		if direction > 0 {
			shift += len(end)
		}
	}

	after := b.Cursors()
	for i, c := range after {
		after[i] = Cursor{Anchor: c.Anchor + shift, Head: c.Head + shift}
	}

	whole := source.Span{Start: up.Start, End: low.End}
	return b.commit(ungrouped, change{{At: up.Start, Old: b.text.Slice(whole), New: tail + head}}, after)
}

// lineEndingLen returns the length in bytes of the line ending of a line.
func (b *Buffer) lineEndingLen(line int) int {
	return b.text.FullLine(line).End - b.text.LineSpan(line).End
}
