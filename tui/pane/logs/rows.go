package logs

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/traceback"
	"github.com/roboconf/workbench/tui/widget"
)

// Widths in columns. Times and full paths are only shown in a pane of the given minimum width.
const (
	minWidthForTime      = 100
	minWidthForPaths     = 200
	maxLabelWidth        = 12
	horizontalScrollStep = 20
)

// displayLine is the text of a line as it appears on the screen.
type displayLine struct {
	text string
	link [2]int // the byte range that names a location in the user's code
}

// shortenLocation returns a line with its source location shortened to NAME:LINE.
func (p *Pane) shortenLocation(l live.Line) displayLine {
	f, named := traceback.Find(l.Text)
	if !named {
		return displayLine{text: l.Text}
	}

	status, _ := p.view.StatusOrOriginal(l.Path)
	own := p.project.FileOf(p.snap, status.Component, f)
	place := f.Short(own)
	s := displayLine{text: l.Text[:f.Start] + place + l.Text[f.End:]}
	if own != "" {
		s.link = [2]int{f.Start, f.Start + len(place)}
	}

	return s
}

// displayLineOf returns a line as it is shown. It translates the line and shortens its source location, unless that
// would hide a match of the filter. In the narrow layout, it prefixes output that does not come from the program with
// its source.
func (p *Pane) displayLineOf(l live.Line, c columns) displayLine {
	if l.Cut {
		l.Text = strings.TrimSuffix(l.Text, live.CutMark.String()) + locale.In(c.language, live.CutMark)
	}

	l.Text = locale.LogLine(c.language, l.Text)
	s := p.shortenLocation(l)
	if s.text != l.Text && len(p.filter.Matches(s.text)) < len(p.filter.Matches(l.Text)) {
		s = displayLine{text: l.Text}
	}

	if source := l.Source + ": "; !c.fullPaths && l.Source != "run" && l.Source != "start" && l.Source != "" {
		s = displayLine{source + s.text, [2]int{s.link[0] + len(source), s.link[1] + len(source)}}
	}

	return s
}

// columns is the layout for a width.
type columns struct {
	label, text int // the columns at which the label and the text begin
	width       int // the width of the text
	fullPaths   bool
	language    diag.Language
}

// columnsFor returns where the label and the text of a log line begin in a pane of the width w, and how wide the text
// is. A narrow pane has no time, and short labels in place of paths.
func (p *Pane) columnsFor(w int) (c columns) {
	if w >= minWidthForTime {
		c.label = len("15:04:05 ")
	}

	c.text = c.label
	c.fullPaths = w >= minWidthForPaths
	if c.fullPaths {
		c.text += min(p.longestPath, w/3) + 1
	} else if len(p.labels) > 1 || !p.onlySelected {
		for _, label := range p.labels {
			c.text = max(c.text, c.label+min(cell.Width(label), maxLabelWidth)+1)
		}
	}

	c.width = max(w-1-c.text, 2)
	return c
}

// updateLabels chooses the short label of each instance. It is the name of the instance, or the name of its machine if
// the name is ambiguous or the machine is named after the service.
func (p *Pane) updateLabels() {
	uses := map[string]int{}
	for at := range p.labels {
		uses[path.Base(at)]++
	}

	all := p.folding.OfRun(p.view)
	for at := range p.labels {
		root, _, _ := strings.Cut(strings.TrimPrefix(at, "/"), "/")
		s := all.At(at)
		p.labels[at] = path.Base(at)
		if uses[path.Base(at)] > 1 || (s != nil && strings.HasPrefix(root, s.Name)) {
			p.labels[at] = root
		}
	}
}

func (p *Pane) wrapsLines() bool { return !p.noWrap && p.scrollX == 0 }

// ToggleWrap switches between wrapping and cutting long lines.
func (p *Pane) ToggleWrap() {
	p.noWrap = p.wrapsLines()
	p.scrollX = 0
}

// wrapRanges returns the byte range of each row of a wrapped text. A row ends after a blank if there is one in its
// second half.
func (p *Pane) wrapRanges(text string, width int) (rows [][2]int) {
	start := 0

	blank := 0
	x := 0
	startX := 0
	blankX := 0
	cell.Graphemes(text, func(at int, grapheme string, w int) bool {
		switch {
		case x < p.scrollX:
			start = len(text)
		case start > at:
			start = at
		case p.wrapsLines() && x+w-startX > width:
			if blankX-startX <= width/2 {
				blank = at
				blankX = x
			}
			rows = append(rows, [2]int{start, blank})
			start = blank
			startX = blankX
		}

		x += w
		if grapheme == " " {
			blank = at + 1
			blankX = x
		}

		return true
	})

	return append(rows, [2]int{start, len(text)})
}

// topFor returns the first visible row of a screen of height h whose last row is last.
func (p *Pane) topFor(last, h int, c columns) int {
	for row := last; row >= 0; row-- {
		h -= len(p.wrapRanges(p.displayLineOf(p.log.At(p.rows[row]), c).text, c.width))
		if h < 0 {
			return min(row+1, last)
		}
	}
	return 0
}

// drawRows draws the visible log lines and the scroll bar, and scrolls the selected line into view. It records in
// p.drawnRows which log row each screen line shows.
func (p *Pane) drawRows(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()
	c := p.columnsFor(w)
	last := len(p.rows) - 1
	c.language = f.Theme.Language()

	top := max(p.list.Top, p.topFor(min(max(p.list.At, p.extraVisibleRow), last), h, c))
	top = min(top, p.list.At, p.topFor(last, h, c))
	p.extraVisibleRow = 0
	p.drawnRows = p.drawnRows[:0]
	p.hasCutLines = false

	whole := 0
	for row := top; row <= last && len(p.drawnRows) < h; row++ {
		y := len(p.drawnRows)
		for k := range p.drawLine(g, y, p.log.At(p.rows[row]), c, f.Theme) {
			p.drawnRows = append(p.drawnRows, row)
			if row == p.list.At && (f.Focused || !p.follow) {
				widget.Row(g, y+k, f.Theme, f.Focused)
			}
		}

		if len(p.drawnRows) <= h {
			whole++
		}
	}

	p.list.Fit(max(whole, 1)) // PgUp and PgDn need the height of a page
	p.list.Top = top
	(&widget.List{Top: top, Len: p.list.Len - whole + h}).Bar(g, f.Theme)
}

// drawLine draws a line at row y, and returns how many rows it takes.
func (p *Pane) drawLine(g *cell.Grid, y int, l live.Line, c columns, t *theme.Theme) int {
	more := t.Glyphs().Ellipsis
	label := p.labels[l.Path]

	if c.label > 0 {
		g.Put(0, y, l.Time.Format("15:04:05"), t.Style(theme.Muted))
	}
	if c.fullPaths {
		label = l.Path + " " + l.Source
	}
	if c.text > c.label {
		g.Put(c.label, y, cell.CutStart(label, c.text-c.label-1, more), t.Style(theme.SynName))
	}

	s := p.displayLineOf(l, c)
	parts := p.wrapRanges(s.text, c.width)
	matches := p.filter.Matches(s.text)
	_, h := g.Size()
	for k, part := range parts[:min(len(parts), h-y)] {
		text := s.text[part[0]:part[1]]
		p.hasCutLines = p.hasCutLines || k > 0 || cell.Width(text) > c.width
		g.Put(c.text, y+k, cell.Cut(text, c.width, more), t.Style(roleOf(l)))

		mark := func(from, to int, role theme.Role) {
			from = max(from, part[0])
			to = min(to, part[1])
			if from < to {
				x := cell.Width(s.text[part[0]:from])
				area := cell.Rect{X: c.text + x, Y: y + k, W: min(cell.Width(s.text[from:to]), c.width-x), H: 1}
				g.Restyle(area, func(cell.Style) cell.Style { return t.Style(role) })
			}
		}

		mark(s.link[0], s.link[1], theme.Link)

		for _, m := range matches {
			mark(m[0], m[1], theme.Match)
		}
	}

	return len(parts)
}

func roleOf(l live.Line) theme.Role {
	switch {
	case l.Role != traceback.None && strings.TrimLeft(l.Text, " \t") == l.Text:
		return theme.Severe
	case l.Bad:
		return theme.Warning
	case l.Source == live.AgentSource:
		return theme.Muted
	}

	return theme.Text
}
