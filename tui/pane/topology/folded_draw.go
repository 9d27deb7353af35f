package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// foldedGraph returns the graph of the services with their marks. Running services also show their states and their
// parts in a rollout.
func (p *Pane) foldedGraph() diagram.Graph {
	g := diagram.Graph{Nodes: slices.Clone(p.fold.Graph.Nodes), Edges: p.fold.Graph.Edges}
	if len(p.drawn.Present) > 0 {
		g = p.fold.WithStates()
	}

	tags := map[string][]string{}
	for _, i := range p.drawn.Present {
		if id := p.fold.NodeOf[i.Path]; i.Tag != "" && !slices.Contains(tags[id], i.Tag) {
			tags[id] = append(tags[id], i.Tag)
		}
	}

	for i := range g.Nodes {
		n := &g.Nodes[i]
		for _, b := range []diagram.Badge{
			{Kind: diagram.Tag, Text: strings.Join(tags[n.ID], ", ")}, {Kind: diagram.Sign, Text: p.marks[n.ID].Sign},
		} {
			if b.Text != "" {
				n.Badges = append(slices.Clip(n.Badges), b)
			}
		}
	}

	return g
}

// adaptTimesSign replaces the multiplication sign of a replica count by "x" in an ASCII theme.
func times(t *theme.Theme, text string) string {
	if t.Glyphs().H == "-" {
		return strings.Replace(text, "×", "x", 1)
	}
	return text
}

func roleOf(m pane.Mark) theme.Role {
	if m.Severe {
		return theme.Severe
	}
	return theme.Warning
}

// isUnrelatedWire reports whether a cell shows a wire that has nothing to do with the selected service.
func (b *brush) crosses(c diagram.Cell) bool {
	return b.p.subject == folded && b.p.way == nil && !c.Head &&
		!slices.ContainsFunc(b.p.pic.Wires[c.Wire].Ends, func(e diagram.End) bool { return e.Box == b.sel })
}

// drawNotes draws the "visitors" note, which stands for the clients of the application, and the labels of wires.
func (b *brush) notes() {
	for _, n := range b.p.pic.Notes {
		role := theme.Muted
		if b.p.lit[n.End] {
			role = theme.Link
		}
		b.put(n.Point, n.Text, b.t.Style(role))
	}
}

// remarkLines returns the text of the selected service's mark, wrapped for the free rows below the picture. It returns
// nil if the text does not fit.
func (p *Pane) remarkLines(t *theme.Theme) []string {
	if mark := p.marks[p.node(p.sel)]; mark.Text != "" && p.subject == folded {
		if lines := cell.Wrap(t.Translate(mark.Text), p.w); len(lines) <= p.sight()+p.at.Y-p.pic.H {
			return lines
		}
	}
	return nil
}

func (b *brush) remark() {
	lines := b.p.remarkLines(b.t)
	for k, line := range lines {
		b.g.Put(0, b.p.sight()-len(lines)+k, line, b.t.Style(roleOf(b.p.marks[b.p.node(b.p.sel)])))
	}
}

// drawBadge draws a text that only the box of a service has, such as its state glyphs.
func (b *brush) badge(box int, t diagram.Text) {
	id := b.p.pic.Boxes[box].ID
	role := theme.Border
	switch {
	case t.Kind == diagram.States:
		shown := sample(b.p.statesOf(id), len(t.Text))
		for k := range len(t.Text) {
			style := pane.StateStyle{Glyph: "+", Role: theme.Muted} // exists in the files, not in the run
			if k < len(shown) {
				style = pane.InstanceStyle(b.t, shown[k])
			}
			b.put(diagram.Point{X: t.X + k, Y: t.Y}, style.Glyph, b.t.Style(style.Role))
		}
		return
	case t.Kind == diagram.Alert:
		role = theme.Severe
	case t.Kind == diagram.Sign:
		role = roleOf(b.p.marks[id])
	case box == b.sel:
		role = theme.BorderFocused
	}

	b.put(t.Point, t.Text, b.t.Style(role))
}

// stateGroup counts the replicas of a service that are in the same state.
type share struct {
	first      *manager.Status
	urgency, n int
}

// groupByState groups statuses by their state, with the most urgent group first.
func sharesOf(list []manager.Status) (shares []share) {
	for i := range list {
		s := &list[i]
		u := urgency(&list[i])
		k := slices.IndexFunc(shares, func(o share) bool { return o.urgency == u && o.first.State == s.State })
		if k < 0 {
			k = len(shares)
			shares = append(shares, share{first: s, urgency: u})
		}
		shares[k].n++
	}

	slices.SortStableFunc(shares, func(a, b share) int { return cmp.Compare(b.urgency, a.urgency) })
	return shares
}

// sampleStatuses returns at most n statuses, with states in the same proportions as in the whole list. Even a single
// failure among thousands is included.
func sample(list []manager.Status, n int) (shown []manager.Status) {
	if len(list) <= n {
		return list
	}

	shares := sharesOf(list)
	for k, s := range shares[:min(len(shares), n)] {
		later := len(shares) - 1 - k
		count := n - len(shown) - later
		if later > 0 {
			count = min(count, s.n*n/len(list))
		}

		for range max(count, 1) {
			shown = append(shown, *s.first)
		}
	}

	slices.Reverse(shown)
	return shown
}

// serviceFacts returns the facts for the line below the services. Problems of the selected service come first.
func (p *Pane) serviceFacts(t *theme.Theme) []fact {
	id := p.node(p.sel)
	if id == "" {
		n := len(p.services.Services)
		tally := i18n.Plural(n, "%d service", "%d services")
		return []fact{{t.Translate(tally), theme.Muted}, {t.Translate("arrows select  Enter unfolds"), theme.Muted}}
	}

	out := []fact{{id, theme.Strong}}
	mark := p.marks[id]
	states := p.statesOf(id)

	if p.remarkLines(t) != nil {
		mark = pane.Mark{}
	}

	if shares := sharesOf(states); len(shares) > 0 && (shares[0].urgency > 0 || mark.Text == "") {
		for _, s := range shares {
			style := pane.InstanceStyle(t, *s.first)
			if len(states) > 1 {
				style.Word += times(t, fmt.Sprintf(" ×%d", s.n))
			}
			out = append(out, fact{style.Glyph + " " + style.Word, style.Role})
		}

		if reason := pane.Reason(t, p.view.Present(), *shares[0].first); reason != "" {
			out = slices.Insert(out, 2, fact{reason, theme.Muted})
		}
	}

	if missing := p.missing(id); missing != "" {
		out = append(out, fact{t.Translate(missing), theme.Severe})
	}

	if mark.Text != "" {
		out = append(out, fact{t.Translate(mark.Text), roleOf(mark)})
	}

	return append(out, p.relations(t, id)...)
}

// missingImportsText names the imports of a service that nothing can resolve, or returns "" if there are none.
func (p *Pane) missing(id string) i18n.Text {
	if s := p.services.Named(id); s != nil && len(s.Missing) > 0 {
		return i18n.Textf("no service gives it %s", strings.Join(s.Missing, ", "))
	}
	return ""
}

// describeService returns in words what the box of a service shows, for the plain mode.
func (p *Pane) spokenService(n diagram.Node) []i18n.Text {
	name := n.Name
	states := p.statesOf(n.ID)
	for _, b := range n.Badges {
		if b.Kind == diagram.Kind || b.Kind == diagram.Detail || b.Kind == diagram.Tag {
			name += " " + strings.Replace(b.Text, "×", "x", 1)
		}
	}

	var words []i18n.Text
	for _, s := range sharesOf(states) {
		word := explain.Word(*s.first)
		if s.n < len(states) {
			word = i18n.Join(" ", i18n.Raw(fmt.Sprint(s.n)), word)
		}
		words = append(words, word)
	}

	return []i18n.Text{i18n.Join(": ", i18n.Raw(name), i18n.Join(", ", words...)), p.missing(n.ID), p.marks[n.ID].Text}
}
