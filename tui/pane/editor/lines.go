package editor

import (
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/theme"
)

// byteStyle is the appearance of one byte of a line.
type byteStyle struct {
	role  theme.Role
	level uint8 // level of a problem: 1 severe, 2 warning, 3 hint; 0 none
	flags uint8
}

const (
	inSelection uint8 = 1 << iota
	inMatch
	inCursor
)

// forEachGrapheme calls yield with the offset, text, column and width of each character of a line. It starts at the
// offset from, which is at the given column. A tab extends to the next tab stop.
func forEachGrapheme(line string, from, column int, yield func(offset int, grapheme string, column, width int) bool) {
	cell.Graphemes(line[from:], func(offset int, g string, width int) bool {
		if g == "\t" {
			width = text.TabWidth - column%text.TabWidth
		}

		at := column
		column += width
		return yield(from+offset, g, at, width)
	})
}

// skipASCIIPrefix returns an offset at or before a column, up to which each byte is one column wide. forEachGrapheme
// can start there instead of at the start of the line.
func skipASCIIPrefix(line string, column int) int {
	from := max(0, min(column, len(line))-1)
	if isOneColumnPerByte(line[:from]) && (from == len(line) || line[from] < utf8.RuneSelf) {
		return from
	}
	return 0
}

// columnAt returns the column of an offset in a line.
func columnAt(line string, offset int) int {
	if offset <= len(line) && isOneColumnPerByte(line[:offset]) {
		return offset
	}

	column := 0
	forEachGrapheme(line, 0, 0, func(at int, _ string, from, width int) bool {
		if at >= offset {
			return false
		}
		column = from + width
		return true
	})

	return column
}

// offsetAt returns the offset of the character at a column, or the end of the line.
func offsetAt(line string, column int) int {
	if column <= 0 {
		return 0
	}

	found := len(line)
	from := skipASCIIPrefix(line, column)
	forEachGrapheme(line, from, from, func(at int, _ string, from, width int) bool {
		if from+width > column {
			found = at
			return false
		}
		return true
	})

	return found
}

// isOneColumnPerByte reports whether each byte of s is a character that is one column wide.
func isOneColumnPerByte(s string) bool {
	for i := range len(s) {
		if s[i] < ' ' || s[i] >= utf8.RuneSelf-1 {
			return false
		}
	}
	return true
}

// drawText draws the visible lines.
func (p *Pane) drawText(f *frame) {
	s := f.t.buf.Text()
	r := p.layout.text

	rows := p.layout.lines
	if len(rows) == 0 {
		return
	}

	window := source.Span{Start: s.LineStart(rows[0].line), End: s.FullLine(rows[len(rows)-1].line).End}
	painter := &painter{
		f:          f,
		area:       f.g.Sub(r),
		highlights: p.highlightRange(f.t, window),
		cursorLine: s.LineOf(f.t.buf.Cursor().Head),
	}
	painter.collectDecorations(p, window)

	hints := p.hintsByLine(f.t, window)
	at := window.Start
	full := ""
	for y, row := range rows {
		if row.first || y == 0 {
			at += len(full)
			full = s.Slice(source.Span{Start: at, End: s.FullLine(row.line).End})
		}

		painter.drawRow(y, row, at, trimLineEnding(full))

		if row.last {
			p.drawHints(f, y, row, hints[row.line])
		}
		if row.cut {
			p.markCutLine(f, y, row, trimLineEnding(full))
		}
	}
}

// markCutLine marks the sides on which a line continues outside of the window. The left mark goes in the blank column
// of the gutter, and the right mark replaces the last cell.
func (p *Pane) markCutLine(f *frame, y int, r row, line string) {
	area := p.layout.text
	mark := func(x int) {
		f.g.Fill(cell.Rect{X: x, Y: area.Y + y, W: 1, H: 1}, f.Theme.Glyphs().Ellipsis, f.style(theme.Link))
	}
	if r.from > 0 && strings.TrimSpace(line[:offsetAt(line, r.from)]) != "" {
		mark(area.X - 1)
	}

	if strings.TrimSpace(line[offsetAt(line, r.to):]) != "" {
		mark(area.X + area.W - 1)
	}
}

// trimLineEnding removes the line ending.
func trimLineEnding(line string) string {
	if n := len(line); n > 0 && line[n-1] == '\n' {
		line = line[:n-1]
		if n > 1 && line[n-2] == '\r' {
			line = line[:n-2]
		}
	}
	return line
}

// decoration is a span of text that has a problem, or that is a selection, a match or a cursor.
type decoration struct {
	span  source.Span
	level uint8
	flags uint8
}

// painter draws lines from top to bottom.
type painter struct {
	f           *frame
	area        *cell.Grid
	left        int         // first visible column
	cursorLine  int         // the line of the cursor
	highlights  []highlight // the highlights that are not drawn yet
	decorations []decoration
	styles      []byteStyle
}

// collectDecorations collects the selections, matches and problems in a range of the text.
func (pt *painter) collectDecorations(p *Pane, window source.Span) {
	t := pt.f.t
	touches := func(s source.Span) bool { return s.Start <= window.End && s.End >= window.Start }

	if p.finder.open {
		q := p.finder.query()
		for _, m := range q.All(t.buf.Text().Slice(window), 0) {
			pt.decorations = append(pt.decorations, decoration{span: m.Shift(window.Start), flags: inMatch})
		}
	}

	for i, c := range t.buf.Cursors() {
		switch {
		case !touches(c.Span()):
		case !c.Empty():
			pt.decorations = append(pt.decorations, decoration{span: c.Span(), flags: inSelection})
		case i > 0: // the terminal shows the first cursor
			pt.decorations = append(pt.decorations, decoration{
				span:  source.Span{Start: c.Head, End: c.Head + 1},
				flags: inCursor,
			})
		}
	}

	size := t.buf.Text().Len()
	for _, d := range p.problems(t) {
		if s := underlinedSpan(d, size); touches(s) {
			pt.decorations = append(pt.decorations, decoration{span: s, level: uint8(d.Level()) + 1})
		}
	}
}

// drawRow draws the part of a line that a row shows. lineStart is the offset of the line in the text.
func (pt *painter) drawRow(y int, r row, lineStart int, line string) {
	isCursorLine := r.line == pt.cursorLine
	width := pt.area.Bounds().W
	if isCursorLine && pt.f.Focused {
		pt.area.Fill(cell.Rect{X: 0, Y: y, W: width, H: 1}, " ",
			pt.f.Theme.On(pt.f.style(theme.Text), theme.CursorLine))
	}

	pt.left = r.from

	first := r.start
	column := r.from
	end := r.end
	if r.cut {
		first = skipASCIIPrefix(line, r.from)
		end = offsetAt(line, r.to)
		column = first
	}

	end = min(end, len(line))
	inks := pt.stylesFor(lineStart+first, end-first+1, end == len(line))

	// offset and column where the current run starts
	start := first
	from := column
	flush := func(end int) {
		if end > start && column > r.from {
			pt.drawRun(y, from, line[start:end], inks[start-first], isCursorLine)
		}
	}

	forEachGrapheme(line[:end], first, column, func(offset int, g string, lineStart, width int) bool {
		if offset > start && (inks[offset-first] != inks[start-first] || g == "\t" || line[start] == '\t') {
			flush(offset)
			start = offset
			from = lineStart
		}
		column = lineStart + width
		return true
	})

	flush(end)

	// the line ending
	if last := inks[end-first]; end == len(line) && (last.flags&(inSelection|inCursor) != 0 || last.level != 0) {
		pt.drawRun(y, column, " ", last, isCursorLine)
	}
}

// drawRun draws characters that have the same style, starting at a column.
func (pt *painter) drawRun(y, column int, s string, k byteStyle, isCursorLine bool) {
	style := pt.cellStyle(k, isCursorLine)
	if s == "\t" {
		x := column - pt.left
		pt.area.Fill(cell.Rect{X: x, Y: y, W: text.TabWidth - column%text.TabWidth, H: 1}, " ", style)
		return
	}
	pt.area.Put(column-pt.left, y, s, style)
}

// cellStyle returns the style of a cell of text. It combines the syntax colour with the background of the selection, a
// match or the cursor line, with the caret, and with the underline of a finding.
func (pt *painter) cellStyle(k byteStyle, isCursorLine bool) cell.Style {
	f := pt.f
	style := f.style(k.role)
	switch {
	case k.flags&inSelection != 0 && f.Focused:
		style = f.Theme.On(style, theme.Selection)
	case k.flags&inSelection != 0:
		style = f.Theme.On(style, theme.SelectionFaint)
	case k.flags&inMatch != 0:
		style = f.Theme.On(style, theme.Match)
	case isCursorLine && f.Focused:
		style = f.Theme.On(style, theme.CursorLine)
	}

	if k.flags&inCursor != 0 && f.Focused {
		style = theme.Caret(style)
	}
	if k.level != 0 {
		style = f.Theme.Underlined(style, levelRole(diag.Level(k.level-1)))
	}

	return style
}

// stylesFor combines highlights and decorations into the styles of n bytes from an offset on. If endsLine is true, the
// last byte is a line ending. It discards the highlights before the offset.
func (pt *painter) stylesFor(at, n int, endsLine bool) []byteStyle {
	if cap(pt.styles) < n {
		pt.styles = make([]byteStyle, n+n/2)
	}

	styles := pt.styles[:n]
	clear(styles)

	for len(pt.highlights) > 0 && pt.highlights[0].span.End <= at {
		pt.highlights = pt.highlights[1:]
	}

	for _, t := range pt.highlights {
		if t.span.Start >= at+n {
			break
		}

		for i := max(0, t.span.Start-at); i < min(n, t.span.End-at); i++ {
			styles[i].role = t.role
		}
	}

	for _, s := range pt.decorations {
		for i := max(0, s.span.Start-at); i < min(n, s.span.End-at); i++ {
			styles[i].flags |= s.flags
			if s.level != 0 && (styles[i].level == 0 || s.level < styles[i].level) &&
				(!endsLine || i < n-1 || s.span.Start == at+i) {
				styles[i].level = s.level
			}
		}
	}

	return styles
}
