package logs

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Actions returns the actions of the log.
func (p *Pane) Actions() []pane.Action {
	if p.typing {
		return []pane.Action{
			{
				ID:    "logs.keep-filter",
				Key:   "enter",
				Title: "Keep the filter",
				Do: func() []pane.Intent {
					p.typing = false
					return nil
				},
			},
			{ID: "logs.drop-filter", Key: "esc", Title: "Clear the filter", Do: p.clearFilter},
		}
	}

	var none, line, one i18n.Text
	switch {
	case p.view == nil:
		none = pane.NothingRuns
	case p.log == nil:
		none = "simulations have no logs; use the lab"
	}

	l, some := p.selectedLine()
	if !some {
		line = pane.FirstReason(none, "there is no output")
	}

	if p.selectedPath == "" {
		one = pane.FirstReason(none, "no instance is selected")
	}

	var only i18n.Text = "Only the selected instance"
	if p.onlySelected {
		only = "All instances"
	}

	full := pane.Action{ID: "logs.full", Key: "v", Title: "Show the full line", Off: line, Do: func() []pane.Intent {
		title := i18n.Textf("%s %s %s", l.Path, l.Source, l.Time.Format("15:04:05.000"))
		return []pane.Intent{pane.Read{Title: title, Text: i18n.Raw(l.Text)}}
	}}

	enter := pane.Action{ID: "logs.read", Key: "enter", Title: "Open the line", Off: line, Do: full.Do}
	if cause := p.openCauseIntent(l); cause != nil {
		enter.Title = pane.CauseTitle
		enter.Main = true
		enter.Do = func() []pane.Intent { return []pane.Intent{cause} }
		if at, own := cause.(pane.OpenSource); own {
			enter.Title = i18n.Textf("Open %s:%d", path.Base(at.File), at.Line)
		}
	}

	actions := []pane.Action{
		enter,
		{
			ID:    "logs.filter",
			Key:   "/",
			Title: "Filter by regular expression, ! to exclude",
			Off:   none,
			Do: func() []pane.Intent {
				p.typing = true
				p.anchor = p.selectedLineNumber()
				p.input.Set(p.filter.Text)
				return nil
			},
		},
		{
			ID:    "logs.only",
			Key:   "o",
			Title: only,
			Off:   one,
			Do: func() []pane.Intent {
				p.onlySelected = !p.onlySelected
				p.refilter()
				return nil
			},
		},
		{
			ID:    "logs.follow",
			Key:   "f",
			Title: "Follow new lines",
			Off:   none,
			Do: func() []pane.Intent {
				p.follow = true
				p.setView(p.view)
				return nil
			},
		},
		{
			ID:    "logs.select",
			Key:   "s",
			Title: "Select its instance",
			Off:   line,
			Do:    func() []pane.Intent { return []pane.Intent{pane.Select{Instance: l.Path}} },
		},
		{
			ID:    "logs.copy",
			Key:   "c",
			Title: "Copy the line",
			Off:   line,
			Do:    func() []pane.Intent { return []pane.Intent{pane.Copy{Text: l.Text}} },
		},
		full,
	}

	actions[1].Brief = "[[key]]filter"
	actions = slices.Insert(actions, 2, p.readingActions(line)...)
	if p.filter.Text != "" || p.onlySelected {
		actions = append(actions, pane.Action{
			ID:    "logs.drop-filter",
			Key:   "esc",
			Title: "Show everything",
			Do:    p.showEverything,
		})
	}

	return actions
}

// readingActions returns the actions for long lines and for errors. off is the reason why no line is selected, or "".
func (p *Pane) readingActions(off i18n.Text) []pane.Action {
	do := func(f func()) func() []pane.Intent {
		return func() []pane.Intent {
			f()
			return nil
		}
	}

	jump := func(step int) func() []pane.Intent { return func() []pane.Intent { return p.nextError(step) } }
	edit := pane.EditAction("logs", off)
	if p.Source().File != "" {
		edit.Brief = "[[key]]editor"
	}

	browse := pane.Action{ID: "logs.browse", Key: "b", Title: "Open in the browser", Brief: "[[key]]browser"}
	browse.Do = func() []pane.Intent { return []pane.Intent{pane.Browse{}} }

	if p.view.Address() == "" {
		browse.Off = pane.NoAddress
	}

	return []pane.Action{
		edit,
		{ID: "logs.next-error", Key: "n", Title: "Next error", Brief: "[[key]]error", Off: off, Do: jump(1)},
		{ID: "logs.previous-error", Key: "N", Title: "Previous error", Off: off, Do: jump(-1)},
		{ID: "logs.wrap", Key: "w", Title: p.WrapTitle(), Brief: "[[key]]wrap", Off: off, Do: do(p.ToggleWrap)},
		{ID: "logs.left", Key: "left", Title: "Scroll towards the start of the lines", Off: off, Do: do(func() {
			p.scrollX = max(p.scrollX-horizontalScrollStep, 0)
		})},
		{ID: "logs.right", Key: "right", Title: "Scroll towards the end of the lines", Off: off, Do: do(func() {
			if p.hasCutLines {
				p.scrollX += horizontalScrollStep
			}
		})},
		browse,
	}
}

// WrapTitle returns the title for the action that calls ToggleWrap.
func (p *Pane) WrapTitle() i18n.Text {
	if p.wrapsLines() {
		return "Cut long lines"
	}
	return "Wrap long lines"
}

// Source returns the location that Enter opens for the selected line, or the zero value if there is none.
func (p *Pane) Source() pane.Open {
	l, _ := p.selectedLine()
	switch at := p.openCauseIntent(l).(type) {
	case pane.Open:
		return at
	case pane.OpenSource:
		return pane.Open(at)
	}

	return pane.Open{}
}

// openCauseIntent returns the intent that opens the file that a line or its traceback names. For the last output of a
// failed instance, the intent opens the recipe. It returns nil for other lines.
func (p *Pane) openCauseIntent(l live.Line) pane.Intent {
	if p.selectedLineNumber() < 0 {
		return nil
	}

	s, _ := p.view.StatusOrOriginal(l.Path)
	if at, named := p.project.FindPlace(p.snap, s.Component, l.Text); named {
		return pane.OpenSource(at)
	}

	if at, named := pane.RecipeOf(p.snap, s.Component).FindPlace(l.Text); named {
		return at
	}

	if at, _ := p.project.InnermostFrame(p.snap, p.view, p.selectedLineNumber()); at.File != "" {
		return pane.OpenSource(at)
	}

	if pane.RecipeFailed(s) && (l.Bad || strings.TrimSpace(l.Text) == s.Failure.Cause.Output) {
		return pane.ShowCause{Path: l.Path}
	}

	return nil
}

func (p *Pane) clearFilter() []pane.Intent {
	p.typing = false
	p.onlySelected = false
	p.filter = present.LogFilter{}
	p.refilter()
	return []pane.Intent{pane.KeyHandled{}}
}

// showEverything removes the filter. Without a typed filter, the user came from a service, and returns there.
func (p *Pane) showEverything() []pane.Intent {
	cameFromService := p.filter.Text == ""
	intents := p.clearFilter()
	if cameFromService {
		return []pane.Intent{pane.Act{ID: "app.back"}}
	}

	return intents
}

// Draw draws the lines, and the filter while it is edited.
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

		if p.filter.Problem != "" {
			g.Put(x+at+3, h-1, f.Theme.Translate(p.filter.Problem), f.Theme.Style(theme.Muted))
		}

		body = g.Sub(cell.Rect{W: w, H: h - 1})
	}

	switch {
	case p.view == nil:
		widget.Empty(body, f.Theme, "No run is open.",
			"Press F5 to run the application. In the lab, the output of recipes and agents appears here.")
	case p.view.Record != "":
		widget.Empty(body, f.Theme, "A trace contains no logs.", "Press Shift+F5 to close it.")
	case p.log == nil:
		widget.Empty(body, f.Theme, "Recipes are simulated, so there is no output.",
			"To use the lab, press Shift+F5, then F5.")
	case len(p.rows) == 0 && p.log.Len() > 0:
		widget.Empty(body, f.Theme, "No matching lines.", "Press Esc to clear the filter.")
	case len(p.rows) == 0:
		widget.Empty(body, f.Theme, "There is no output yet.", "Press F5 to apply your changes.")
	default:
		p.drawRows(body, f)
	}
}
