package rules

import (
	"strings"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/cell"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// row is what one line shows.
type row struct {
	sign, name, what, note string
	role                   theme.Role
}

// Draw draws a line for each rule: its events and commands, when it ran, and when it can run next.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	switch {
	case p.view == nil:
		widget.Empty(g, t, "No run is open.", "Press F5 to run the application.")
		return
	case p.list.Len == 0:
		widget.Empty(g, t, "The application has no rules.", "A rule runs a command after an event: see rules.autonomic/ in samples/lamp.")
		return
	}
	var rows []row
	names, whats := 0, 0
	for _, r := range p.rules() {
		rows = append(rows, p.ruleRow(t, r))
	}
	for _, j := range p.jobs() {
		rows = append(rows, p.jobRow(t, j))
	}
	for _, c := range p.runs() {
		rows = append(rows, p.runRow(t, c))
	}
	for _, r := range rows {
		names, whats = max(names, cell.Width(r.name)), max(whats, cell.Width(r.what))
	}
	w, h := g.Size()
	names, whats = min(names, w/4), min(whats, w/3)
	x := names + whats + 7
	from, to := p.list.Fit(h)
	for i := from; i < to; i++ {
		r, y, dots := rows[i], i-from, t.Glyphs().Ellipsis
		g.Put(1, y, r.sign, t.Style(r.role))
		g.Put(3, y, cell.Cut(r.name, names, dots), t.Style(theme.SynName))
		g.Put(names+5, y, cell.Cut(r.what, whats, dots), t.Style(theme.Text))
		g.Put(x, y, cell.Cut(r.note, w-x-1, dots), t.Style(theme.Muted))
		if i == p.list.At {
			widget.Row(g, y, t, f.Focused)
		}
	}
	if note := rows[p.list.At].note; cell.Width(note) > w-x-1 {
		drawWhole(g, t, to-from, note)
	}
	p.list.Bar(g, t)
}

// drawWhole writes the note of the selected row below the list, as far as there is room.
func drawWhole(g *cell.Grid, t *theme.Theme, y int, note string) {
	w, _ := g.Size()
	for i, line := range cell.Wrap(note, w-4) {
		g.Put(3, y+i, line, t.Style(theme.Muted))
	}
}

func (p *Pane) ruleRow(t *theme.Theme, r manager.RuleStatus) row {
	glyphs := t.Glyphs()
	out := row{sign: glyphs.Started, role: theme.Good, name: r.Name, what: r.When() + " " + glyphs.ArrowR + " " + strings.Join(r.Commands, ", ")}
	switch {
	case len(r.Asks) > 0:
		out.sign, out.role = glyphs.Problem, theme.Severe
	case p.view.Automation.Frozen:
		out.sign, out.role = glyphs.Stopped, theme.Muted
	case !r.Accepted:
		out.sign, out.role = glyphs.NotDeployed, theme.Muted
	}
	var notes []string
	if !r.Last.IsZero() {
		notes = append(notes, t.Say("ran at "+p.moment(r.Last)))
	}
	for _, text := range r.Next(p.now(), p.moment) {
		notes = append(notes, t.Say(text))
	}
	out.note = strings.Join(notes, "; ")
	return out
}

func (p *Pane) jobRow(t *theme.Theme, j manager.JobStatus) row {
	out := row{sign: t.Glyphs().Started, role: theme.Good, name: j.Name, what: j.Times + " " + t.Glyphs().ArrowR + " " + j.Command}
	if j.Next.IsZero() {
		out.sign, out.role, out.note = t.Glyphs().Stopped, theme.Muted, t.Say("never runs again")
	} else {
		out.note = t.Say("next at " + p.moment(j.Next))
	}
	if !j.Last.IsZero() {
		out.note = t.Say("ran at "+p.moment(j.Last)) + "; " + out.note
	}
	return out
}

func (p *Pane) runRow(t *theme.Theme, c manager.CommandStatus) row {
	out := row{sign: t.Glyphs().Moving, role: theme.Link, name: c.Command, what: t.Say("run by " + strings.TrimSpace(c.Origin+" "+c.By)), note: c.Line}
	if c.Started.IsZero() {
		out.sign, out.note = t.Glyphs().Waiting, t.Say("waits for its turn")
	}
	return out
}
