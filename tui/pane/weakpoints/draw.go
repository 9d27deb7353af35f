package weakpoints

import (
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// headingHeight is the number of rows above the list.
const headingHeight = 1

// remark is a sentence below a row.
type remark struct {
	text i18n.Text
	role theme.Role
}

// line is a line of the screen.
type line struct {
	row  int
	text string
	role theme.Role
}

func summaryLines(r *weak.Report) []i18n.Text {
	lines := r.Totals()
	for _, g := range r.Guesses {
		lines = append(lines, i18n.Textf("assumption: %s", r.Explain(g)))
	}
	return lines
}

// emptyReason returns the reason why there is no list, or "" if there is one.
func (p *Pane) emptyReason() i18n.Text {
	switch s := p.state; {
	case s.Stale || (s.Report == nil && s.Failure == ""):
		return Simulating
	case s.Report == nil:
		return s.Failure
	case len(s.Report.Losses) == 0:
		return "There is nothing to analyse yet. Add a service in the diagram."
	}

	return ""
}

// Draw draws a row for each loss, with the details of the selected loss.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	p.rowAt = p.rowAt[:0]

	if reason := p.emptyReason(); reason != "" {
		widget.Empty(g, f.Theme, reason, "")
		return
	}

	w, h := g.Size()
	heading := f.Theme.Translate("If this fails, users would see the following. (?) marks a guess.")
	g.Put(1, 0, cell.Cut(heading, w-2, f.Theme.Glyphs().Ellipsis), f.Theme.Style(theme.Hint))

	h = max(h-headingHeight, 0)
	g = g.Sub(cell.Rect{Y: headingHeight, W: w, H: h})
	lines, first, end := p.buildLines(w-2, f.Theme)
	top := min(first, max(0, end+1-h))
	for y, l := range lines[top:min(len(lines), top+h)] {
		g.Put(1, y, l.text, f.Theme.Style(l.role))
		p.rowAt = append(p.rowAt, l.row)
		if top+y == first {
			widget.Row(g, y, f.Theme, f.Focused)
		}
	}
}

// buildLines returns all lines, and the range of the lines that belong to the selected row.
func (p *Pane) buildLines(w int, t *theme.Theme) (lines []line, first, end int) {
	r := p.state.Report
	rows := r.Table(w, func(text i18n.Text) string { return t.Translate(text) }, cell.Wrap)
	for _, text := range summaryLines(r) {
		rows = append(rows, cell.Wrap(t.Translate(text), max(w, 10)))
	}

	for row, texts := range rows {
		role := theme.Text
		isLoss := row < len(r.Losses)
		begin := len(lines)
		if isLoss && r.Losses[row].Severe() {
			role = theme.Strong
		} else if !isLoss || !r.Losses[row].Weak() {
			role = theme.Muted
		}

		if isLoss && r.Losses[row].Weak() {
			texts[0] = pane.WeakSign(t) + strings.TrimPrefix(texts[0], weak.Sign)
		}

		for _, text := range texts {
			lines = append(lines, line{row, text, role})
		}

		if row != p.list.At {
			continue
		}

		if isLoss {
			for _, d := range p.lossDetails(r.Losses[row]) {
				for _, text := range cell.Wrap(t.Translate(d.text), max(w-4, 10)) {
					lines = append(lines, line{row, "    " + text, d.role})
				}
			}
		}

		first = begin
		end = len(lines)
	}

	return lines, first, end
}

// lossDetails returns the lines that explain a loss: what was seen when it was played, the notes of the report, the fix
// with its gains and cautions or why there is none, and the guesses of the simulation.
func (p *Pane) lossDetails(l weak.Loss) (list []remark) {
	r := p.state.Report

	add := func(role theme.Role, texts ...i18n.Text) {
		for _, text := range texts {
			list = append(list, remark{text, role})
		}
	}

	if p.played.Seen != "" && p.played.Loss.Same(l) {
		add(theme.Text, i18n.Textf("played: %s", p.played.Seen))
	}

	add(theme.Text, r.Notes(l)...)

	if fix := r.FixOf(l); fix != nil {
		add(theme.Link, i18n.Textf("F: %s", fix.Title()))
		for _, g := range fix.Gains {
			add(theme.Text, g.Words())
		}
		add(theme.Muted, fix.Cautions()...)
	} else if l.Weak() && !p.state.Fixing && l.OnceAccepted == nil && l.Advice == "" {
		add(theme.Muted, p.state.FixOff(nil))
	}

	if advice := r.AdviceFor(l); advice != "" && !p.state.Fixing {
		add(theme.Text, advice.Words())
	}

	for _, g := range l.Guesses {
		add(theme.Muted, i18n.Textf("assumption: %s", r.Explain(g)))
	}

	return list
}
