package editor

import (
	"math"
	"strings"

	"github.com/roboconf/workbench/editor/text"
)

// row is the part of a line that one row of the screen shows, from the column from up to the column to. Long lines are
// cut at the edge of the pane or, if wrapping is enabled, continue in the next row.
type row struct {
	line, from, to int
	first, last    bool // it is the first or the last row of its line
	cut            bool // the line is cut at the edge of the pane
	start, end     int  // the bytes of the line in this row, if it is not cut
}

// rowStart is the position in a wrapped line at which a row starts.
type rowStart struct{ column, offset int }

// layoutRows computes the contents of each visible row.
func (p *Pane) layoutRows(t *tab) {
	s := t.buf.Text()
	r := p.layout.text
	p.layout.lines = p.layout.lines[:0]

	if t.skippedRows > 0 { // the line may have become shorter, or the pane wider
		t.skippedRows = min(t.skippedRows, len(p.rowStarts(t, t.top))-1)
	}

	for n := t.top; n < s.Lines() && len(p.layout.lines) < r.H; n++ {
		if !p.wrap {
			p.layout.lines = append(p.layout.lines, row{
				line:  n,
				from:  t.left,
				to:    t.left + r.W,
				first: true,
				last:  true,
				cut:   true,
			})
			continue
		}

		folds := p.rowStarts(t, n)
		for k, f := range folds {
			shown := row{
				line:  n,
				from:  f.column,
				to:    f.column + r.W,
				first: k == 0,
				last:  k == len(folds)-1,
				start: f.offset,
				end:   math.MaxInt,
			}

			if !shown.last {
				shown.to = folds[k+1].column
				shown.end = folds[k+1].offset
			}

			if (n > t.top || k >= t.skippedRows) && len(p.layout.lines) < r.H {
				p.layout.lines = append(p.layout.lines, shown)
			}
		}
	}
}

// wrapCache caches how lines are wrapped, for one version of a text and one width.
type wrapCache struct {
	tab            *tab
	version, width int
	lines          map[int][]rowStart
}

// rowStarts returns the start of each row of a line.
func (p *Pane) rowStarts(t *tab, line int) []rowStart {
	width := p.layout.text.W - 1 // one column is reserved for the cursor
	if c := &p.wrapCache; c.tab != t || c.version != t.buf.Version() || c.width != width {
		*c = wrapCache{t, t.buf.Version(), width, map[int][]rowStart{}}
	}

	folds, known := p.wrapCache.lines[line]
	if !known {
		folds = wrapLine(t.buf.Text().Line(line), width)
		p.wrapCache.lines[line] = folds
	}

	return folds
}

// wrapLine returns the starts of the rows of a line for a width. Rows end after a blank if possible.
func wrapLine(line string, width int) []rowStart {
	folds := []rowStart{{}}

	width = max(width, text.TabWidth*2)
	if len(line)+(text.TabWidth-1)*strings.Count(line, "\t") <= width {
		return folds
	}

	// blank is the position after the last blank in this row
	start := rowStart{}
	blank := rowStart{}
	step := func(offset int, g string, column, w int) bool {
		if column+w > start.column+width && g != " " {
			start = (rowStart{column, offset})
			if blank.column > folds[len(folds)-1].column {
				start = blank
			}
			folds = append(folds, start)
		}

		if g == " " || g == "\t" {
			blank = rowStart{column + w, offset + len(g)}
		}

		return true
	}

	if isOneColumnPerByte(line) { // fast path, because a line of data may be as long as the file
		for i := range len(line) {
			step(i, line[i:i+1], i, 1)
		}
		return folds
	}

	forEachGrapheme(line, 0, 0, step)
	return folds
}

// rowOf returns the index of the row that contains a column.
func rowOf(starts []rowStart, column int) int {
	k := len(starts) - 1
	for k > 0 && starts[k].column > column {
		k--
	}
	return k
}

// cellOf returns the position of an offset in the pane. ok is false if the offset is not visible.
func (p *Pane) cellOf(t *tab, offset int) (x, y int, ok bool) {
	s := t.buf.Text()
	line := s.LineOf(offset)
	column := columnAt(s.Line(line), offset-s.LineStart(line))
	for i, r := range p.layout.lines {
		if r.line == line && (column < r.to || r.last) && (column >= r.from || r.first) {
			return p.layout.text.X + column - r.from, p.layout.text.Y + i, true
		}
	}

	return 0, 0, false
}

// rowPos identifies a row by its line and its index within that line. The row need not be visible.
type rowPos struct{ line, index int }

// isAbove reports whether a row is above another one.
func (s rowPos) isAbove(o rowPos) bool {
	return s.line < o.line || (s.line == o.line && s.index < o.index)
}

// maxTopRow returns the first visible row if the window is scrolled to the end of the text.
func (p *Pane) maxTopRow(t *tab) rowPos {
	end, _ := p.rowPosOf(t, t.buf.Text().Len())
	return p.advanceRows(t, end, 1-max(p.layout.rows, 1))
}

// advanceRows returns the row that is n rows below a position, or above it if n is negative. It stops at both ends of
// the text.
func (p *Pane) advanceRows(t *tab, at rowPos, n int) rowPos {
	if !p.wrap {
		return rowPos{max(0, min(at.line+n, t.buf.Text().Lines()-1)), 0}
	}

	for ; n < 0; n++ {
		if at.index > 0 {
			at.index--
		} else if at.line > 0 {
			at.line--
			at.index = len(p.rowStarts(t, at.line)) - 1
		}
	}

	for ; n > 0; n-- {
		if at.index < len(p.rowStarts(t, at.line))-1 {
			at.index++
		} else if at.line < t.buf.Text().Lines()-1 {
			at = rowPos{at.line + 1, 0}
		}
	}

	return at
}

// revealWrapped scrolls as little as possible to show a column of a line, or centres it if it is far away.
func (p *Pane) revealWrapped(t *tab, line, column int) {
	rows := max(p.layout.rows, 1)
	at := rowPos{line, rowOf(p.rowStarts(t, line), column)}
	top := rowPos{t.top, t.skippedRows}
	switch {
	case line < t.top-rows || line >= t.top+2*rows:
		top = p.advanceRows(t, at, -rows/2)
	case at.isAbove(top):
		top = at
	default:
		if first := p.advanceRows(t, at, 1-rows); top.isAbove(first) {
			top = first
		}
	}

	t.top = top.line
	t.skippedRows = top.index
	t.left = 0
}

// goalColumns holds the column of each cursor that vertical movements try to keep.
type goalColumns struct {
	validFor editState
	columns  []int
}

// moveRows moves each cursor n rows down in wrapped lines, or up if n is negative. Moving up from the first row goes to
// its start, and moving down from the last row goes to its end.
func (p *Pane) moveRows(t *tab, n int, extend bool) {
	s := t.buf.Text()

	cursors := t.buf.Cursors()
	from := make([]rowPos, len(cursors))
	columns := make([]int, len(cursors))
	for i, c := range cursors {
		from[i], columns[i] = p.rowPosOf(t, c.Head)
	}

	if p.goalColumns.validFor == p.currentEditState() && len(p.goalColumns.columns) == len(cursors) {
		columns = p.goalColumns.columns
	}

	for i, c := range cursors {
		to := p.advanceRows(t, from[i], n)
		head := p.offsetInRow(t, to, columns[i])
		switch {
		case to == from[i] && n < 0:
			head = 0
		case to == from[i]:
			head = s.Len()
		}

		cursors[i] = text.At(head)
		if extend {
			cursors[i] = text.Cursor{Anchor: c.Anchor, Head: head}
		}
	}

	t.buf.SetCursors(cursors...)
	p.goalColumns = goalColumns{p.currentEditState(), columns}
}

// rowPosOf returns the row that contains an offset, and the column within that row.
func (p *Pane) rowPosOf(t *tab, offset int) (at rowPos, column int) {
	s := t.buf.Text()
	line := s.LineOf(offset)
	column = columnAt(s.Line(line), offset-s.LineStart(line))
	folds := p.rowStarts(t, line)
	k := rowOf(folds, column)

	return rowPos{line, k}, column - folds[k].column
}

// offsetInRow returns the offset nearest to a column of a row.
func (p *Pane) offsetInRow(t *tab, at rowPos, column int) int {
	s := t.buf.Text()

	folds := p.rowStarts(t, at.line)
	column = max(0, column) + folds[at.index].column
	if at.index < len(folds)-1 {
		column = min(column, folds[at.index+1].column-1)
	}

	return s.LineStart(at.line) + offsetAt(s.Line(at.line), column)
}
