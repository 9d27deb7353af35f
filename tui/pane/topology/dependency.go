package topology

import (
	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// dependency is the chain through which one box depends on another. It is highlighted in the picture and explained
// below it.
type dependency struct {
	from, to string
	steps    []diagram.Step
}

// dependencyAction returns the action that explains how the selected box depends on another one.
func (p *Pane) dependencyAction() pane.Action {
	var off i18n.Text
	switch {
	case p.selectedID == "":
		off = "no box is selected"
	case len(p.graph.Nodes) < 2:
		off = "there is no other box"
	}

	return pane.Action{
		ID:    "topology.way",
		Key:   "r",
		Title: "Show how it depends on another box",
		Off:   off,
		Do:    p.askDependency,
	}
}

// askDependency lets the user choose another box. The boxes on which the selected box depends are listed first.
func (p *Pane) askDependency() []pane.Intent {
	from := p.nodeID(p.selectedID)
	chains := p.graph.Chains(p.nodeID(p.selectedID))
	var near, rest []pane.Option
	for _, n := range p.graph.Nodes {
		o := pane.Option{Title: i18n.Raw(n.ID), Do: func() []pane.Intent { return p.showDependency(from, n.ID) }}
		switch steps := chains[n.ID]; {
		case n.ID == from, n.Shape == diagram.Origin:
		case steps == nil:
			rest = append(rest, o)
		default:
			o.Detail = "directly"
			if len(steps) > 1 {
				o.Detail = i18n.Textf("in %d steps", len(steps))
			}
			near = append(near, o)
		}
	}

	return []pane.Intent{
		pane.Pick{Title: i18n.Textf("How does %s depend on ...", from), Options: append(near, rest...)},
	}
}

// showDependency highlights the dependency between two boxes, in either direction.
func (p *Pane) showDependency(from, to string) []pane.Intent {
	var told []pane.Intent
	steps := p.graph.Chains(from)[to]
	if steps == nil {
		steps = p.graph.Chains(to)[from]
		if steps == nil {
			return []pane.Intent{pane.ShowStatus{Text: i18n.Textf("neither %s nor %s depends on the other", from, to)}}
		}

		told = []pane.Intent{
			pane.ShowStatus{Text: i18n.Textf("%s does not depend on %s; it is the other way round", from, to)},
		}
		from, to = to, from
	}

	p.clearRestrictions()
	p.stale = p.stale || p.unfolded != ""
	p.unfolded = ""
	p.dependency = &dependency{from: from, to: to, steps: steps}
	p.highlightWires()

	return told
}

// refreshDependency updates the dependency for a new graph, and removes it if it no longer exists.
func (p *Pane) refreshDependency() {
	if p.dependency == nil {
		return
	}

	p.dependency.steps = p.graph.Chains(p.dependency.from)[p.dependency.to]
	if p.dependency.steps == nil {
		p.dependency = nil
	}
}

// highlightDependency computes the boxes and cells to highlight.
func (p *Pane) highlightDependency() {
	put := func(id string) int {
		i := p.boxOf(id)
		if i >= 0 {
			p.inDependency[i] = true
		}
		return i
	}

	p.inDependency = make([]bool, len(p.pic.Boxes))

	for _, s := range p.dependency.steps {
		a := put(s.From)
		b := put(s.To)
		if s.Link != diagram.Imports || a < 0 || b < 0 {
			continue
		}

		cells, _ := p.pic.Path(p.pic.Boxes[a].ID, p.pic.Boxes[b].ID)
		for _, c := range cells {
			p.highlightedCells[c] = true
		}
	}
}

// revealDependency scrolls as little as possible to show all boxes of the dependency, or at least its top left boxes.
func (p *Pane) revealDependency() {
	var all cell.Rect
	for i, on := range p.inDependency {
		switch b := p.pic.Boxes[i].Rect; {
		case p.dependency == nil || !on:
		case all.Empty():
			all = b
		default:
			x := min(all.X, b.X)
			y := min(all.Y, b.Y)
			all = cell.Rect{X: x, Y: y, W: max(all.X+all.W, b.X+b.W) - x, H: max(all.Y+all.H, b.Y+b.H) - y}
		}
	}

	if !all.Empty() {
		p.scroll = diagram.Point{
			X: scrollToInclude(p.scroll.X, p.w, all.X, all.W),
			Y: scrollToInclude(p.scroll.Y, p.pictureHeight(), all.Y, all.H),
		}
	}
}

// isOutsideDependency reports whether a dependency is shown and a box is not part of it.
func (p *Pane) isOutsideDependency(box int) bool {
	return p.dependency != nil && box < len(p.inDependency) && !p.inDependency[box]
}

// drawExplanation draws the explanation of the dependency, with one line for each step, as far as there is room.
func (p *Pane) drawExplanation(g *cell.Grid, t *theme.Theme) {
	w, h := g.Size()
	line := func(y int, facts ...fact) { putFacts(g.Sub(cell.Rect{Y: y, W: w, H: 1}), t, facts) }
	title := t.Translate("%s depends on %s", p.dependency.from, p.dependency.to)
	line(0, fact{title, theme.Strong}, fact{t.Translate("Esc: close"), theme.Muted})

	for i, s := range p.dependency.steps[:min(h-1, len(p.dependency.steps))] {
		facts := []fact{{"  " + t.Glyphs().ArrowR + " " + t.Translate(p.stepText(s)), theme.Text}}
		if state, ok := p.statusOf(s.To); ok {
			style := pane.InstanceStyle(t, state)
			facts = append(facts, fact{style.Glyph + " " + style.Word, style.Role})
		}

		if s.Others > 0 {
			facts = append(facts, fact{t.Translate("%d more could give it", s.Others), theme.Muted})
		}

		line(i+1, facts...)
	}
}

// stepText returns the text for a step of the dependency. The subject of that sentence is in the line above.
func (p *Pane) stepText(s diagram.Step) i18n.Text {
	switch {
	case p.subject == subjectServices:
		return i18n.Textf("needs %s", s.To+" ("+s.Label+")")
	case s.Link == diagram.Stands:
		return i18n.Textf("runs on %s", s.To)
	case s.Link == diagram.Holds:
		return i18n.Textf("contains %s", s.To)
	case s.Optional:
		return i18n.Textf("can import %s from %s", s.Label, s.To)
	}

	return i18n.Textf("imports %s from %s", s.Label, s.To)
}
