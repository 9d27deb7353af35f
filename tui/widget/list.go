// Package widget provides small drawing components that panes share.
package widget

import (
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/theme"
)

// List is the selection and the scroll position of a list. The zero value selects the first row.
type List struct {
	At     int // index of the selected row
	Top    int // the first visible row
	Len    int // number of rows
	height int // number of visible rows at the last Fit
}

// Resize sets the number of rows, and keeps the selection valid.
func (l *List) Resize(n int) {
	l.Len = n
	l.At = max(0, min(l.At, n-1))
	l.Top = max(0, min(l.Top, n-1))
}

// Move moves the selection by n rows. It stops at the first and the last row.
func (l *List) Move(n int) { l.At = max(0, min(l.At+n, l.Len-1)) }

// Select selects a row.
func (l *List) Select(row int) { l.At = max(0, min(row, l.Len-1)) }

// Scroll scrolls by n rows, and moves the selection only if it would become invisible.
func (l *List) Scroll(n int) {
	l.Top = max(0, min(l.Top+n, l.Len-l.height))
	l.At = max(l.Top, min(l.At, l.Top+max(l.height, 1)-1))
	l.Move(0)
}

// Fit scrolls so that the selection is visible in the given height, and returns the visible rows as the range [from,
// to).
func (l *List) Fit(height int) (from, to int) {
	l.height = height

	if l.At < l.Top {
		l.Top = l.At
	}
	if l.At >= l.Top+height {
		l.Top = l.At - height + 1
	}

	l.Top = max(0, min(l.Top, l.Len-height))
	return l.Top, min(l.Len, l.Top+height)
}

// Key moves the selection if key is a navigation key. It returns false for other keys.
func (l *List) Key(key string) bool {
	page := max(l.height-1, 1)
	switch key {
	case "up", "k":
		l.Move(-1)
	case "down", "j":
		l.Move(1)
	case "pgup":
		l.Move(-page)
	case "pgdown":
		l.Move(page)
	case "home", "g":
		l.Select(0)
	case "end", "G":
		l.Select(l.Len - 1)
	default:
		return false
	}

	return true
}

// Click selects the row at line y. It returns false if there is no such row.
func (l *List) Click(y int) bool {
	row := l.Top + y
	if y < 0 || row >= l.Len {
		return false
	}

	l.At = row
	return true
}

// Bar draws a scroll bar in the last column if not all rows are visible.
func (l *List) Bar(g *cell.Grid, t *theme.Theme) {
	w, h := g.Size()
	if l.Len <= h || h < 2 {
		return
	}

	size := max(1, h*h/l.Len)
	at := 0
	if room := l.Len - h; room > 0 {
		at = l.Top * (h - size) / room
	}

	for y := range h {
		glyph := t.Glyphs().Track
		role := theme.Border
		if y >= at && y < at+size {
			glyph = t.Glyphs().Thumb
			role = theme.Muted
		}
		g.Put(w-1, y, glyph, t.Style(role))
	}
}

// Row highlights a selected row.
func Row(g *cell.Grid, y int, t *theme.Theme, focused bool) {
	w, _ := g.Size()
	role := theme.SelectionFaint
	if focused {
		role = theme.Selection
	}

	g.Restyle(cell.Rect{X: 0, Y: y, W: w, H: 1}, func(s cell.Style) cell.Style { return t.On(s, role) })
}
