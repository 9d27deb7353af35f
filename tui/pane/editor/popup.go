package editor

import (
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/theme"
)

// kindRoles maps kinds of completion items to colour roles.
var kindRoles = map[langquery.Kind]theme.Role{
	langquery.KindKeyword:     theme.SynKeyword,
	langquery.KindProperty:    theme.SynProperty,
	langquery.KindComponent:   theme.SynType,
	langquery.KindFacet:       theme.SynType,
	langquery.KindVariable:    theme.SynVariable,
	langquery.KindInstance:    theme.SynName,
	langquery.KindValue:       theme.SynValue,
	langquery.KindCommand:     theme.SynName,
	langquery.KindRule:        theme.SynName,
	langquery.KindEvent:       theme.SynName,
	langquery.KindFile:        theme.SynString,
	langquery.KindFolder:      theme.SynString,
	langquery.KindTarget:      theme.SynName,
	langquery.KindApplication: theme.SynName,
	langquery.KindSection:     theme.SynName,
}

// The sizes of the list and of the documentation beside it, in cells.
const (
	listRows     = 8
	minListWidth = 20 // minimum width of a row, if there is room
	maxListWidth = 46
	minDocWidth  = 28
	maxDocWidth  = 60
	docRows      = 8
)

// completionWidth returns the width of the rows of a completion list. Only the best items of a long list count.
func completionWidth(items []langquery.Item) int {
	w := minListWidth
	for _, it := range items[:min(len(items), 200)] {
		n := cell.Width(it.Label) + 3
		if it.Detail != "" {
			n += cell.Width(it.Detail) + 2
		}
		w = max(w, n)
	}

	return min(w, maxListWidth)
}

// drawCompletion draws the list below or above the cursor's line, wherever there is more room, and the documentation of
// the selected item beside it. The line itself stays visible.
func (p *Pane) drawCompletion(f *frame) {
	c := &p.completer
	c.listArea = cell.Rect{}
	c.docArea = cell.Rect{}

	w, h := f.g.Size()
	area := cell.Rect{X: p.layout.text.X, Y: p.layout.text.Y, W: w - p.layout.text.X, H: h - p.layout.text.Y}
	if !c.isOpen() || area.W < 16 || area.H < 3 {
		return
	}

	_, y, ok := p.cellOf(f.t, f.t.buf.Cursor().Head)
	if !ok || y >= area.Y+area.H {
		return
	}

	x, _, _ := p.cellOf(f.t, c.items[c.list.At].Replace.Start)
	x = max(area.X, x)
	below := area.Y + area.H - y - 1

	above := y - area.Y
	width := min(c.width, area.W)
	rows := min(len(c.items), listRows)
	c.listArea = cell.Rect{X: max(area.X, min(x-1, area.X+area.W-width)), Y: y + 1, W: width, H: min(rows, below)}
	if rows > below && above > below {
		c.listArea.H = min(rows, above)
		c.listArea.Y = y - c.listArea.H
	}

	p.drawItems(f)
	p.drawDoc(f, area, y)
}

// drawItems draws the visible items of the completion list and its scroll bar. The selection is faint if Enter does not
// accept it.
func (p *Pane) drawItems(f *frame) {
	c := &p.completer
	g := f.g.Sub(c.listArea)
	box := c.listArea
	base := f.Theme.On(f.style(theme.Text), theme.CursorLine)
	g.Fill(g.Bounds(), " ", base)

	from, to := c.list.Fit(box.H)
	for i := from; i < to; i++ {
		on := theme.CursorLine
		if i == c.list.At {
			on = theme.Selection
			if !c.enterAccepts {
				on = theme.SelectionFaint // Tab accepts it, Enter does not
			}
			g.Fill(cell.Rect{X: 0, Y: i - from, W: box.W, H: 1}, " ", f.Theme.On(f.style(theme.Text), on))
			// Mark the selection so that it is also visible without colours.
			g.Put(0, i-from, f.Theme.Glyphs().Closed, f.Theme.On(f.style(theme.Text), on))
		}

		drawItem(f, g, c.items[i], i-from, on)
	}

	c.list.Bar(g, f.Theme)
}

func drawItem(f *frame, g *cell.Grid, it langquery.Item, y int, on theme.Role) {
	role, known := kindRoles[it.Kind]
	if !known {
		role = theme.Text
	}

	w, _ := g.Size()
	end := f.Theme.Glyphs().Ellipsis
	x := g.Put(1, y, cell.Cut(it.Label, w-3, end), f.Theme.On(f.style(role), on))
	if room := w - x - 3; room > 4 && it.Detail != "" {
		detail := cell.Cut(it.Detail, room, end)
		g.Put(w-2-cell.Width(detail), y, detail, f.Theme.On(f.style(theme.Muted), on))
	}
}

// drawDoc draws the documentation of the selected item in the first place with enough room: to the right of the list,
// to its left, or above or below it.
func (p *Pane) drawDoc(f *frame, area cell.Rect, line int) {
	c := &p.completer
	doc := stripMarkdown(c.items[c.list.At].Doc)
	if doc == "" {
		return
	}

	box := c.listArea
	above := c.listArea.Y < line
	right := area.X + area.W - box.X - box.W
	left := box.X - area.X

	r := cell.Rect{X: box.X + box.W, Y: box.Y, W: min(maxDocWidth, right)}
	rows := area.Y + area.H - r.Y
	if above {
		rows = line - r.Y
	}

	switch {
	case right >= minDocWidth:
	case left >= minDocWidth:
		r.W = min(maxDocWidth, left)
		r.X = box.X - r.W
	default:
		r.W = min(maxDocWidth, area.W)
		r.X = max(area.X, min(box.X, area.X+area.W-r.W))
		r.Y = box.Y + box.H
		rows -= box.H
		if above {
			rows = box.Y - area.Y
		}
	}

	lines := cell.Wrap(doc, max(1, r.W-2))
	r.H = max(0, min(len(lines), docRows, rows))
	if above && r.Y > box.Y {
		r.Y = box.Y - r.H
	}

	c.docArea = r
	g := f.g.Sub(r)
	style := f.Theme.On(f.style(theme.Muted), theme.SelectionFaint)
	style.Underline = f.style(theme.Muted).Underline
	g.Fill(g.Bounds(), " ", style)

	for i, l := range lines[:r.H] {
		g.Put(1, i, l, style)
		switch r.X { // a border towards the list, for themes without colours
		case box.X + box.W:
			g.Put(0, i, f.Theme.Glyphs().V, style)
		case box.X - r.W:
			g.Put(r.W-1, i, f.Theme.Glyphs().V, style)
		}
	}
}

// stripMarkdown removes the markup of Markdown.
func stripMarkdown(markdown string) string {
	return strings.TrimSpace(strings.NewReplacer("**", "", "`", "", "\n\n", "\n", "```", "").Replace(markdown))
}
