package instances

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Draw draws one line for each instance: glyph and name, then the state and the reason as far as they fit.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	if len(p.rows) == 0 && p.app != nil && !pane.HasSoftware(p.app) {
		widget.Empty(g, f.Theme, "There is no software yet.", "^K C adds a component")
		return
	}

	if len(p.rows) == 0 {
		widget.Empty(g, f.Theme, "There are no instances.",
			"Press ^K C to add a component, or declare an instance in a file in instances/.")
		return
	}

	g = p.drawFailure(p.drawRollout(g, f.Theme), f.Theme)
	p.headerLines = 0

	if p.listsServices() {
		p.drawTable(g, f)
		return
	}

	_, h := g.Size()
	from, to := p.list.Fit(h)
	column := p.stateColumn(from, to, f.Theme)
	for i := from; i < to; i++ {
		p.drawRow(g, i-from, p.rows[i], column, f.Theme)
		if i == p.list.At {
			widget.Row(g, i-from, f.Theme, f.Focused)
		}
	}

	p.list.Bar(g, f.Theme)
}

// drawRollout draws a rollout that is in progress in the last lines, and returns the area above them.
func (p *Pane) drawRollout(g *cell.Grid, t *theme.Theme) *cell.Grid {
	if p.view == nil || !p.view.Rollout.HasSteps() || p.view.InOrderedRollout() { // an ordered rollout has its own bar
		return g
	}

	_, h := g.Size()
	text, role := pane.RolloutLine(t, p.view)
	return drawBelow(g, text, min(2, h/2), t, role)
}

// drawFailure draws the full reason for a failed recipe in the last lines, because rows cut off the last line of
// output. It shows the failure of the selected instance, or else the first failure. It only uses lines that the rows
// leave free, and returns the area above them.
func (p *Pane) drawFailure(g *cell.Grid, t *theme.Theme) *cell.Grid {
	_, h := g.Size()
	free := h - len(p.rows) - p.headerLines
	if free <= 0 || p.view == nil {
		return g
	}

	at := slices.IndexFunc(p.rows, func(r row) bool { return pane.RecipeFailed(r.status) })
	if at < 0 {
		return g
	}

	if pane.RecipeFailed(p.rows[p.list.At].status) {
		at = p.list.At
	}

	r := p.rows[at]
	return drawBelow(g, r.path+t.Colon()+pane.Reason(t, p.explainer, r.status), min(free, 4), t, theme.StateProblem)
}

// drawBelow wraps a text into at most n lines at the bottom of an area, and returns the area above them.
func drawBelow(g *cell.Grid, text string, n int, t *theme.Theme, role theme.Role) *cell.Grid {
	w, h := g.Size()
	width := max(w-2, 1)
	lines := cell.Wrap(text, width)
	if n > 0 && len(lines) > n {
		lines[n-1] = cell.Cut(strings.Join(lines[n-1:], " "), width, t.Glyphs().Ellipsis)
	}

	lines = lines[:min(len(lines), n)]
	for i, line := range lines {
		g.Put(1, h-len(lines)+i, line, t.Style(role))
	}

	return g.Sub(cell.Rect{W: w, H: h - len(lines)})
}

// stateColumn returns the column of the states, which follows the longest visible name with its tag.
func (p *Pane) stateColumn(from, to int, t *theme.Theme) int {
	longest := 0
	for _, r := range p.rows[from:to] {
		end := 2*r.depth + 4 + cell.Width(r.name)
		if tag, _ := pane.RolloutTag(t, r.status); tag != "" {
			end += 1 + cell.Width(tag)
		}
		longest = max(longest, end)
	}

	return longest + 2
}

// stateWordWidth is the width of the column of states, which fits "unresolved" and a gap. minReasonWidth is the minimum
// width for a reason.
const (
	stateWordWidth = 12
	minReasonWidth = 10
)

// drawRow draws an instance on line y: its fold sign, state glyph, name and rollout tag. From the given column it draws
// the state and its reason as far as they fit, or the component if there is no run.
func (p *Pane) drawRow(g *cell.Grid, y int, r row, column int, t *theme.Theme) {
	w, _ := g.Size()
	w-- // column of the scroll bar
	style := pane.InstanceStyle(t, r.status)

	fold := " "
	if r.hasChildren {
		fold = t.Glyphs().Open
		if p.collapsed[r.path] {
			fold = t.Glyphs().Closed
		}
	}

	x := g.Put(2*r.depth, y, fold, t.Style(theme.Muted))
	x = g.Put(x, y, style.Glyph+" ", t.Style(style.Role))

	name := theme.Text
	if r.machine {
		name = theme.Strong
	}

	word := style.Word
	if r.unapplied {
		word = t.Translate(p.unappliedWord())
	}

	x = g.Put(x, y, cell.Cut(r.name, w-x, t.Glyphs().Ellipsis), t.Style(name))
	if tag, role := pane.RolloutTag(t, r.status); tag != "" && x+1 < w {
		x = g.Put(x+1, y, cell.Cut(tag, w-x-1, t.Glyphs().Ellipsis), t.Style(role))
	}

	at := max(column, x+1)
	if at+cell.Width(word) > w {
		at = max(x+1, w-cell.Width(word))
	}

	if at+4 > w || at+cell.Width(word) > w {
		return // in a narrow pane, only the glyph shows the state
	}

	if p.view != nil {
		x = g.Put(at, y, word, t.Style(style.Role))
	} else {
		x = g.Put(at, y, cell.Cut(r.component, w-at, t.Glyphs().Ellipsis), t.Style(theme.SynType))
	}

	x = max(x+2, column+stateWordWidth)
	if w-x >= minReasonWidth && p.view != nil && !r.unapplied {
		g.Put(x, y, cell.Cut(pane.Reason(t, p.explainer, r.status), w-x, t.Glyphs().Ellipsis), t.Style(theme.Muted))
	}
}
