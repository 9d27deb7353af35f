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

// Widths in columns.
const (
	roomForTime  = 100
	roomForPaths = 200
	longestLabel = 12
	sideStep     = 20
)

// shown is the text of a line on the screen.
type shown struct {
	text string
	link [2]int // the bytes that name a place in the user's code
}

// shorten returns a line with its place as NAME:LINE.
func (p *Pane) shorten(l live.Line) shown {
	f, named := traceback.Find(l.Text)
	if !named {
		return shown{text: l.Text}
	}

	status, _ := p.view.StatusOrOriginal(l.Path)
	own := p.project.FileOf(p.snap, status.Component, f)
	place := f.Short(own)
	s := shown{text: l.Text[:f.Start] + place + l.Text[f.End:]}
	if own != "" {
		s.link = [2]int{f.Start, f.Start + len(place)}
	}

	return s
}

// shownOf is shorten, unless that hides what the filter has matched. It names any source but the program.
func (p *Pane) shownOf(l live.Line, c columns) shown {
	if l.Cut {
		l.Text = strings.TrimSuffix(l.Text, live.CutMark.String()) + locale.In(c.language, live.CutMark)
	}

	l.Text = locale.LogLine(c.language, l.Text)
	s := p.shorten(l)
	if s.text != l.Text && len(p.filter.Matches(s.text)) < len(p.filter.Matches(l.Text)) {
		s = shown{text: l.Text}
	}

	if source := l.Source + ": "; !c.full && l.Source != "run" && l.Source != "start" && l.Source != "" {
		s = shown{source + s.text, [2]int{s.link[0] + len(source), s.link[1] + len(source)}}
	}

	return s
}

// columns is the layout for a width.
type columns struct {
	label, text int // where they begin
	width       int // of the text
	full        bool
	language    diag.Language
}

func (p *Pane) columnsFor(w int) (c columns) {
	if w >= roomForTime {
		c.label = len("15:04:05 ")
	}

	c.text = c.label
	c.full = w >= roomForPaths
	if c.full {
		c.text += min(p.longest, w/3) + 1
	} else if len(p.labels) > 1 || !p.only {
		for _, label := range p.labels {
			c.text = max(c.text, c.label+min(cell.Width(label), longestLabel)+1)
		}
	}

	c.width = max(w-1-c.text, 2)
	return c
}

// relabel names each instance as its machine, if that has a service of this name or others have the same name.
func (p *Pane) relabel() {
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

func (p *Pane) wraps() bool { return !p.cut && p.offset == 0 }

// ToggleWrap wraps long lines, or cuts them.
func (p *Pane) ToggleWrap() {
	p.cut = p.wraps()
	p.offset = 0
}

// parts returns the bytes of a text for each row that it takes. A row ends after a blank in its second half.
func (p *Pane) parts(text string, width int) (rows [][2]int) {
	start := 0

	blank := 0
	x := 0
	startX := 0
	blankX := 0
	cell.Graphemes(text, func(at int, grapheme string, w int) bool {
		switch {
		case x < p.offset:
			start = len(text)
		case start > at:
			start = at
		case p.wraps() && x+w-startX > width:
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

// topFor returns the first row of a screen that ends with a row.
func (p *Pane) topFor(last, h int, c columns) int {
	for row := last; row >= 0; row-- {
		h -= len(p.parts(p.shownOf(p.log.At(p.rows[row]), c).text, c.width))
		if h < 0 {
			return min(row+1, last)
		}
	}
	return 0
}

func (p *Pane) drawRows(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()
	c := p.columnsFor(w)
	last := len(p.rows) - 1
	c.language = f.Theme.Language()

	top := max(p.list.Top, p.topFor(min(max(p.list.At, p.below), last), h, c))
	top = min(top, p.list.At, p.topFor(last, h, c))
	p.below = 0
	p.drawn = p.drawn[:0]
	p.hidden = false

	whole := 0
	for row := top; row <= last && len(p.drawn) < h; row++ {
		y := len(p.drawn)
		for k := range p.drawLine(g, y, p.log.At(p.rows[row]), c, f.Theme) {
			p.drawn = append(p.drawn, row)
			if row == p.list.At && (f.Focused || !p.follow) {
				widget.Row(g, y+k, f.Theme, f.Focused)
			}
		}

		if len(p.drawn) <= h {
			whole++
		}
	}

	p.list.Fit(max(whole, 1)) // for the keys that turn pages
	p.list.Top = top
	(&widget.List{Top: top, Len: p.list.Len - whole + h}).Bar(g, f.Theme)
}

// drawLine returns how many rows the line takes.
func (p *Pane) drawLine(g *cell.Grid, y int, l live.Line, c columns, t *theme.Theme) int {
	more := t.Glyphs().Ellipsis
	label := p.labels[l.Path]

	if c.label > 0 {
		g.Put(0, y, l.Time.Format("15:04:05"), t.Style(theme.Muted))
	}
	if c.full {
		label = l.Path + " " + l.Source
	}
	if c.text > c.label {
		g.Put(c.label, y, cell.CutStart(label, c.text-c.label-1, more), t.Style(theme.SynName))
	}

	s := p.shownOf(l, c)
	parts := p.parts(s.text, c.width)
	matches := p.filter.Matches(s.text)
	_, h := g.Size()
	for k, part := range parts[:min(len(parts), h-y)] {
		text := s.text[part[0]:part[1]]
		p.hidden = p.hidden || k > 0 || cell.Width(text) > c.width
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
