package promote

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// statusLines returns the address of the open application, and lines that say what its machines wait for and why.
func (p *Pane) statusLines() (address string, lines []planline.Line) {
	if !p.isOpenSelected() || p.view == nil || p.isManagerSilent() {
		return "", nil
	}

	waiting := p.view.Waiting()

	if started, all := p.progress(); started == all || p.phased || !p.showsExecution() {
		address = p.view.Address()
	}

	troubles := slices.Concat(present.Troubles(waiting)...)
	if costs := present.Costs(waiting); len(troubles) > 0 && costs != "" {
		troubles = append(troubles, planline.Notef(costs))
	}

	activities := planline.Notes(present.Activities(waiting, p.view.Time))
	return address, slices.Concat(activities, p.startErrors(), troubles)
}

// startErrors returns the last error in the log of each instance that is starting. A program that outlives its own
// exception only fails when it has not become ready in time, which can take minutes.
func (p *Pane) startErrors() (lines []planline.Line) {
	for _, s := range p.view.Statuses {
		if last := p.view.Log.LastError(s.Path); last != "" && s.State == lifecycle.Starting {
			lines = append(lines, planline.Notef("The last error in the log of %s: %s", s.Path, last))
		}
	}

	return lines
}

// drawStatusLines draws the result of statusLines, and returns the area below it. That area keeps room for a heading, a
// step and the keys.
func (p *Pane) drawStatusLines(g *cell.Grid, t *theme.Theme) *cell.Grid {
	const kept = 3
	w, h := g.Size()

	y := 0
	address, lines := p.statusLines()
	if address != "" {
		y = drawParagraph(g, t, 1, y, i18n.Textf("Address: %s", address), theme.Link)
	}

	for _, line := range lines {
		if line.Kind == planline.Output {
			g.Put(1, y, cell.Cut(t.TranslatePlain(line.Text), w-2, t.Glyphs().Ellipsis), t.Style(theme.Muted))
			y++
		} else {
			y = drawParagraph(g, t, 1, y, line.Text, theme.Text)
		}
	}

	y = max(0, min(y, h-kept))
	below := cell.Rect{Y: y, W: w, H: h - y}
	g.Fill(below, " ", t.Style(theme.Text))

	return g.Sub(below)
}

// statusOf returns the status of the instance whose state is shown for a step. In the first plan of an environment, one
// step covers a machine together with its software. For such a step, it is the first of these instances that fails, or
// else the first that does not work yet.
func (p *Pane) statusOf(step planline.Line) (manager.Status, bool) {
	s, there := p.view.Status(step.Path)
	if !there || p.open.Environment == "" || step.Kind != planline.Addition {
		return s, there
	}

	machine := s.Path
	for _, on := range p.view.Statuses {
		if strings.HasPrefix(on.Path, machine+"/") &&
			(pane.IsWorking(s) || (explain.IsFailing(on) && !explain.IsFailing(s))) {
			s = on
		}
	}

	return s, true
}
