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
type fold struct{ column, offset int }

// layRows computes the contents of each visible row.
func (p *Pane) layRows(t *tab) {
	s := t.buf.Text()
	r := p.shape.text
	p.shape.lines = p.shape.lines[:0]

	if t.skip > 0 { // the line may have become shorter, or the pane wider
		t.skip = min(t.skip, len(p.folds(t, t.top))-1)
	}

	for n := t.top; n < s.Lines() && len(p.shape.lines) < r.H; n++ {
		if !p.wrap {
			p.shape.lines = append(p.shape.lines, row{
				line:  n,
				from:  t.left,
				to:    t.left + r.W,
				first: true,
				last:  true,
				cut:   true,
			})
			continue
		}

		folds := p.folds(t, n)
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

			if (n > t.top || k >= t.skip) && len(p.shape.lines) < r.H {
				p.shape.lines = append(p.shape.lines, shown)
			}
		}
	}
}

// wrapCache caches how lines are wrapped, for one version of a text and one width.
type folded struct {
	tab            *tab
	version, width int
	lines          map[int][]fold
}

// folds returns the start of each row of a line.
func (p *Pane) folds(t *tab, line int) []fold {
	width := p.shape.text.W - 1 // one column is reserved for the cursor
	if c := &p.folded; c.tab != t || c.version != t.buf.Version() || c.width != width {
		*c = folded{t, t.buf.Version(), width, map[int][]fold{}}
	}

	folds, known := p.folded.lines[line]
	if !known {
		folds = wrapped(t.buf.Text().Line(line), width)
		p.folded.lines[line] = folds
	}

	return folds
}

// wrapLine returns the starts of the rows of a line for a width. Rows end after a blank if possible.
func wrapped(line string, width int) []fold {
	folds := []fold{{}}

	width = max(width, text.TabWidth*2)
	if len(line)+(text.TabWidth-1)*strings.Count(line, "\t") <= width {
		return folds
	}

	// blank is the position after the last blank in this row
	start := fold{}
	blank := fold{}
	step := func(offset int, g string, column, w int) bool {
		if column+w > start.column+width && g != " " {
			start = (fold{column, offset})
			if blank.column > folds[len(folds)-1].column {
				start = blank
			}
			folds = append(folds, start)
		}

		if g == " " || g == "\t" {
			blank = fold{column + w, offset + len(g)}
		}

		return true
	}

	if simple(line) { // fast path, because a line of data may be as long as the file
		for i := range len(line) {
			step(i, line[i:i+1], i, 1)
		}
		return folds
	}

	spread(line, 0, 0, step)
	return folds
}

// rowOf returns the index of the row that contains a column.
func rowOf(folds []fold, column int) int {
	k := len(folds) - 1
	for k > 0 && folds[k].column > column {
		k--
	}
	return k
}

// cellOf returns the position of an offset in the pane. ok is false if the offset is not visible.
func (p *Pane) cellOf(t *tab, offset int) (x, y int, ok bool) {
	s := t.buf.Text()
	line := s.LineOf(offset)
	column := columnAt(s.Line(line), offset-s.LineStart(line))
	for i, r := range p.shape.lines {
		if r.line == line && (column < r.to || r.last) && (column >= r.from || r.first) {
			return p.shape.text.X + column - r.from, p.shape.text.Y + i, true
		}
	}

	return 0, 0, false
}

// rowPos identifies a row by its line and its index within that line. The row need not be visible.
type spot struct{ line, k int }

// before reports whether a row is above another one.
func (s spot) before(o spot) bool { return s.line < o.line || (s.line == o.line && s.k < o.k) }

// lastTop returns the first visible row if the window is scrolled to the end of the text.
func (p *Pane) lastTop(t *tab) spot {
	end, _ := p.spotOf(t, t.buf.Text().Len())
	return p.walk(t, end, 1-max(p.shape.rows, 1))
}

// advanceRows returns the row that is n rows below a position, or above it if n is negative. It stops at both ends of
// the text.
func (p *Pane) walk(t *tab, at spot, n int) spot {
	if !p.wrap {
		return spot{max(0, min(at.line+n, t.buf.Text().Lines()-1)), 0}
	}

	for ; n < 0; n++ {
		if at.k > 0 {
			at.k--
		} else if at.line > 0 {
			at.line--
			at.k = len(p.folds(t, at.line)) - 1
		}
	}

	for ; n > 0; n-- {
		if at.k < len(p.folds(t, at.line))-1 {
			at.k++
		} else if at.line < t.buf.Text().Lines()-1 {
			at = spot{at.line + 1, 0}
		}
	}

	return at
}

// revealWrapped scrolls as little as possible to show a column of a line, or centres it if it is far away.
func (p *Pane) revealWrapped(t *tab, line, column int) {
	rows := max(p.shape.rows, 1)
	at := spot{line, rowOf(p.folds(t, line), column)}
	top := spot{t.top, t.skip}
	switch {
	case line < t.top-rows || line >= t.top+2*rows:
		top = p.walk(t, at, -rows/2)
	case at.before(top):
		top = at
	default:
		if first := p.walk(t, at, 1-rows); top.before(first) {
			top = first
		}
	}

	t.top = top.line
	t.skip = top.k
	t.left = 0
}

// goalColumns holds the column of each cursor that vertical movements try to keep.
type aim struct {
	of      moment
	columns []int
}

// moveRows moves each cursor n rows down in wrapped lines, or up if n is negative. Moving up from the first row goes to
// its start, and moving down from the last row goes to its end.
func (p *Pane) moveRows(t *tab, n int, extend bool) {
	s := t.buf.Text()

	cursors := t.buf.Cursors()
	from := make([]spot, len(cursors))
	columns := make([]int, len(cursors))
	for i, c := range cursors {
		from[i], columns[i] = p.spotOf(t, c.Head)
	}

	if p.aim.of == p.moment() && len(p.aim.columns) == len(cursors) {
		columns = p.aim.columns
	}

	for i, c := range cursors {
		to := p.walk(t, from[i], n)
		head := p.inRow(t, to, columns[i])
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
	p.aim = aim{p.moment(), columns}
}

// spotOf returns the row that contains an offset, and the column within that row.
func (p *Pane) spotOf(t *tab, offset int) (at spot, column int) {
	s := t.buf.Text()
	line := s.LineOf(offset)
	column = columnAt(s.Line(line), offset-s.LineStart(line))
	folds := p.folds(t, line)
	k := rowOf(folds, column)

	return spot{line, k}, column - folds[k].column
}

// inRow returns the offset nearest to a column of a row.
func (p *Pane) inRow(t *tab, at spot, column int) int {
	s := t.buf.Text()

	folds := p.folds(t, at.line)
	column = max(0, column) + folds[at.k].column
	if at.k < len(folds)-1 {
		column = min(column, folds[at.k+1].column-1)
	}

	return s.LineStart(at.line) + offsetAt(s.Line(at.line), column)
}
