package logs

import (
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Actions returns the actions of the log.
func (p *Pane) Actions() []pane.Action {
	if p.typing {
		return []pane.Action{
			{ID: "logs.keep-filter", Key: "enter", Title: "Keep the filter", Do: func() []pane.Intent { p.typing = false; return nil }},
			{ID: "logs.drop-filter", Key: "esc", Title: "Clear the filter", Do: p.drop},
		}
	}
	var none, line, one i18n.Text
	switch {
	case p.view == nil:
		none = pane.NothingRuns
	case p.log == nil:
		none = "simulations have no logs; use the lab"
	}
	l, some := p.chosen()
	if !some {
		line = pane.First(none, "there is no output")
	}
	if p.selected == "" {
		one = pane.First(none, "no instance is selected")
	}
	var only i18n.Text = "Only the selected instance"
	if p.only {
		only = "All instances"
	}
	full := pane.Action{ID: "logs.full", Key: "v", Title: "Show the full line", Off: line, Do: func() []pane.Intent {
		title := i18n.Textf("%s %s %s", l.Path, l.Source, l.Time.Format("15:04:05.000"))
		return []pane.Intent{pane.Read{Title: title, Text: i18n.Raw(l.Text)}}
	}}
	enter := pane.Action{ID: "logs.read", Key: "enter", Title: "Open the line", Off: line, Do: full.Do}
	if cause := p.cause(l); cause != nil {
		enter.Title, enter.Main, enter.Do = pane.CauseTitle, true, func() []pane.Intent { return []pane.Intent{cause} }
	}
	actions := []pane.Action{
		enter,
		{ID: "logs.filter", Key: "/", Title: "Filter by regular expression, ! to exclude", Off: none, Do: func() []pane.Intent {
			p.typing, p.anchor = true, p.line()
			p.input.Set(p.filter.text)
			return nil
		}},
		{ID: "logs.only", Key: "o", Title: only, Off: one, Do: func() []pane.Intent { p.only = !p.only; p.again(); return nil }},
		{ID: "logs.follow", Key: "f", Title: "Follow new lines", Off: none, Do: func() []pane.Intent { p.follow = true; p.take(p.view); return nil }},
		{ID: "logs.select", Key: "s", Title: "Select its instance", Off: line, Do: func() []pane.Intent { return []pane.Intent{pane.Select{Instance: l.Path}} }},
		{ID: "logs.copy", Key: "c", Title: "Copy the line", Off: line, Do: func() []pane.Intent { return []pane.Intent{pane.Copy{Text: l.Text}} }},
		full,
	}
	if p.filter.text != "" || p.only {
		actions = append(actions, pane.Action{ID: "logs.drop-filter", Key: "esc", Title: "Show everything", Do: p.drop})
	}
	return actions
}

// cause returns the intent that opens the recipe for a line that names one of its files, or that is the last output of
// a failed instance; nil for other lines.
func (p *Pane) cause(l live.Line) pane.Intent {
	s, _ := p.view.Status(l.Path)
	if at, named := pane.RecipeOf(p.snap, s.Component).Named(l.Text); named {
		return at
	}
	if pane.RecipeFailed(s) && (l.Bad || strings.TrimSpace(l.Text) == s.Failure.Cause.Output) {
		return pane.ShowCause{Path: l.Path}
	}
	return nil
}

func (p *Pane) drop() []pane.Intent {
	p.typing, p.only, p.filter = false, false, filter{}
	p.again()
	return []pane.Intent{pane.Taken{}}
}

// Draw draws one row for each line.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()
	body := g
	if p.typing {
		x := g.Put(1, h-1, "/", f.Theme.Style(theme.StatusKey))
		field := g.Sub(cell.Rect{X: x, Y: h - 1, W: w - x - 1, H: 1})
		at := p.input.Draw(field, f.Theme, "error|warn   !level=DEBUG")
		if f.Cursor != nil {
			*f.Cursor = pane.Point{X: x + at, Y: h - 1, Show: true}
		}
		if p.filter.problem != "" {
			g.Put(x+at+3, h-1, f.Theme.Say(p.filter.problem), f.Theme.Style(theme.Muted))
		}
		body = g.Sub(cell.Rect{W: w, H: h - 1})
	}
	switch {
	case p.view == nil:
		widget.Empty(body, f.Theme, "No run is open.", "Press F5 to run the application. In the lab, the output of recipes and agents appears here.")
	case p.view.Record != "":
		widget.Empty(body, f.Theme, "A trace contains no logs.", "Press Shift+F5 to close it.")
	case p.log == nil:
		widget.Empty(body, f.Theme, "Recipes are simulated, so there is no output.", "To use the lab, press Shift+F5, then F5.")
	case len(p.rows) == 0 && p.log.Len() > 0:
		widget.Empty(body, f.Theme, "No matching lines.", "Press Esc to clear the filter.")
	case len(p.rows) == 0:
		widget.Empty(body, f.Theme, "There is no output yet.", "Press F5 to apply your changes.")
	default:
		p.drawRows(body, f)
	}
}

func (p *Pane) drawRows(g *cell.Grid, f pane.Frame) {
	_, h := g.Size()
	from, to := p.list.Fit(h)
	for i := from; i < to; i++ {
		p.drawRow(g, i-from, p.log.At(p.rows[i]), f.Theme)
		if i == p.list.At && (f.Focused || !p.follow) {
			widget.Row(g, i-from, f.Theme, f.Focused)
		}
	}
	p.list.Bar(g, f.Theme)
}

// who returns the width of the column of paths and sources, at most a third of the pane.
func (p *Pane) who(w int) int { return min(p.longest, max(w/3, 12)) }

func (p *Pane) drawRow(g *cell.Grid, y int, l live.Line, t *theme.Theme) {
	w, _ := g.Size()
	w--
	x := 0
	if w >= 70 {
		x = g.Put(0, y, l.Time.Format("15:04:05"), t.Style(theme.Muted)) + 1
	}
	room := p.who(w)
	path := cell.Cut(l.Path, max(room-len(l.Source)-1, 4), t.Glyphs().Ellipsis)
	at := g.Put(x, y, path, t.Style(theme.SynName)) + 1
	g.Put(at, y, l.Source, t.Style(theme.SynKeyword))
	role := theme.Text
	if l.Bad {
		role = theme.Warning
	}
	x += room + 1
	g.Put(x, y, cell.Cut(l.Text, w-x, t.Glyphs().Ellipsis), t.Style(role))
}
