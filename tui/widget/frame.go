package widget

import (
	"slices"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

// Tab is a title in the header of a pane. Head sets From and To to the columns that the title occupies.
type Tab struct {
	Title    i18n.Text
	Active   bool
	From, To int
}

// Head draws the header of a pane, with its titles and a note on the right. It is bold if the pane has the focus.
func Head(g *cell.Grid, t *theme.Theme, tabs []Tab, note i18n.Text, focused bool) {
	w, _ := g.Size()

	rule := t.Glyphs().H
	line := t.Style(theme.Border)
	active := t.Style(theme.Strong)
	if focused {
		rule = t.Glyphs().HeavyH
		line = t.Style(theme.BorderFocused)
		active = t.Style(theme.TitleFocused)
	}

	g.Fill(cell.Rect{W: w, H: 1}, rule, line)

	x := 1
	first := firstTab(t, tabs, w)
	if first > 0 {
		x = g.Put(x, 0, t.Glyphs().Ellipsis, t.Style(theme.Title))
	}

	for i := first; i < len(tabs); i++ {
		if i > 0 && x < w-1 {
			g.Put(x, 0, t.Glyphs().V, t.Style(theme.Border))
			x++
		}

		s := t.Style(theme.Title)
		if tabs[i].Active {
			s = active
		}

		tabs[i].From = x
		x = g.Put(x, 0, " "+cell.Cut(t.Translate(tabs[i].Title), max(0, w-x-3), t.Glyphs().Ellipsis)+" ", s)
		tabs[i].To = x
	}

	said := t.Translate(note)
	if at := w - cell.Width(said) - 3; note != "" && at > x {
		g.Put(at, 0, " "+said+" ", t.Style(theme.Muted))
	}
}

// firstTab returns the index of the first tab to draw, so that the active tab is not cut off.
func firstTab(t *theme.Theme, tabs []Tab, w int) int {
	active := slices.IndexFunc(tabs, func(tab Tab) bool { return tab.Active })
	used := 1
	for i := active; i >= 0; i-- {
		used += cell.Width(t.Translate(tabs[i].Title)) + 3
		if used+min(i, 1)*2 > w {
			return min(i+1, active)
		}
	}

	return 0
}

// Box draws a border with a title, and returns the empty inner area.
func Box(g *cell.Grid, t *theme.Theme, title i18n.Text) *cell.Grid {
	w, h := g.Size()
	s := t.Style(theme.BorderFocused)
	c := t.Glyphs()
	g.Clear()
	g.Fill(cell.Rect{W: w, H: 1}, c.H, s)
	g.Fill(cell.Rect{Y: h - 1, W: w, H: 1}, c.H, s)
	g.Fill(cell.Rect{H: h, W: 1}, c.V, s)
	g.Fill(cell.Rect{X: w - 1, H: h, W: 1}, c.V, s)
	g.Put(0, 0, c.TL, s)
	g.Put(w-1, 0, c.TR, s)
	g.Put(0, h-1, c.BL, s)
	g.Put(w-1, h-1, c.BR, s)

	if title != "" {
		g.Put(2, 0, " "+cell.Cut(t.Translate(title), w-6, c.Ellipsis)+" ", t.Style(theme.TitleFocused))
	}

	return g.Sub(g.Bounds().Inset(1))
}

// Empty draws the message of an empty pane, which consists of the reason and of what the user can do about it.
func Empty(g *cell.Grid, t *theme.Theme, reason, fix i18n.Text) {
	w, h := g.Size()
	y := max(0, h/3-1)
	for _, part := range []struct {
		text i18n.Text
		role theme.Role
	}{{reason, theme.Muted}, {fix, theme.Link}} {
		for _, line := range cell.Wrap(t.Translate(part.text), max(w-2, 1)) {
			g.Put(max(1, (w-cell.Width(line))/2), y, line, t.Style(part.role))
			y++
		}
	}
}
