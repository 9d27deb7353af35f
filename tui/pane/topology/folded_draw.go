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
	g := diagram.Graph{Nodes: slices.Clone(p.folded.Graph.Nodes), Edges: p.folded.Graph.Edges}
	if len(p.graphKey.Present) > 0 {
		g = p.folded.WithStates()
	}

	tags := map[string][]string{}
	for _, i := range p.graphKey.Present {
		if id := p.folded.NodeOf[i.Path]; i.Tag != "" && !slices.Contains(tags[id], i.Tag) {
			tags[id] = append(tags[id], i.Tag)
		}
	}

	for i := range g.Nodes {
		n := &g.Nodes[i]
		n.Badges = slices.Clip(n.Badges)
		if len(tags[n.ID]) > 0 {
			n.Badges = append(n.Badges, diagram.Badge{Kind: diagram.Tag, Text: strings.Join(tags[n.ID], ", ")})
		} else if tag := p.capacities[n.ID].Tag; tag != "" {
			n.Badges = append(n.Badges, diagram.Badge{Kind: diagram.Tag, Text: tag})
		}

		sign := diagram.Badge{Kind: diagram.Sign, Text: " "} // keeps the room, so that a new mark moves nothing
		if _, isWeak := p.marks[n.ID]; isWeak {
			sign.Text = pane.WeakMark
		}

		n.Badges = append(n.Badges, sign)
	}

	return g
}

// adaptTimesSign replaces the multiplication sign of a replica count by "x" in an ASCII theme.
func adaptTimesSign(t *theme.Theme, text string) string {
	if t.Glyphs().H == "-" {
		return strings.Replace(text, "×", "x", 1)
	}
	return text
}

// isUnrelatedWire reports whether a cell shows a wire that has nothing to do with the selected service.
func (pt *painter) isUnrelatedWire(c diagram.Cell) bool {
	return pt.p.subject == subjectServices && pt.p.dependency == nil && !c.Head &&
		!slices.ContainsFunc(pt.p.pic.Wires[c.Wire].Ends, func(e diagram.End) bool { return e.Box == pt.selectedBox })
}

// isVisible reports whether a cell of the picture is in the window.
func (pt *painter) isVisible(at diagram.Point) bool {
	w, h := pt.g.Size()
	return cell.Rect{X: pt.p.scroll.X, Y: pt.p.scroll.Y, W: w, H: h}.Contains(at.X, at.Y)
}

// drawNotes draws the "users" note, which stands for the clients of the application, and the labels of wires.
func (pt *painter) drawNotes() {
	for _, n := range pt.p.pic.Notes {
		role := theme.Muted
		if pt.p.highlightedCells[n.End] {
			role = theme.Link
		}

		if pt.isVisible(n.Point) && strings.Contains(n.Text, diagram.GuessMark) {
			pt.legend.hasGuesses = true
		}

		pt.putText(n.Point, n.Text, pt.t.Style(role))
	}
}

// boxStyle returns the appearance of a state in a box or in the legend. These have no room for a reason, so a replica
// that uses an unreachable service gets a word of its own.
func boxStyle(t *theme.Theme, s manager.Status) pane.StateStyle {
	style := pane.InstanceStyle(t, s)
	if style.Glyph == t.Glyphs().Unsure && !s.Unknown {
		style.Word = t.Translate("[[state]]degraded")
	}

	return style
}

// drawCardLine draws the role or the status of a service. While the service runs, its state takes the place of the
// status. In a box without a line for the status, any state but a healthy one takes the place of the role.
func (pt *painter) drawCardLine(box *diagram.Box, t diagram.Text) {
	pt.legend.hasGuesses = pt.legend.hasGuesses || strings.HasSuffix(t.Text, diagram.GuessMark)

	states := pt.p.replicaStatuses(box.ID)
	groups := pt.p.stateGroups(box.ID)
	hasStatusLine := slices.ContainsFunc(box.Texts, func(t diagram.Text) bool { return t.Kind == diagram.Status })
	if len(groups) == 0 || (t.Kind == diagram.Role && (hasStatusLine || groups[0].urgency == 0)) {
		role := theme.Muted
		if t.Kind == diagram.Role && !box.Bare {
			role = theme.Text
		}

		pt.putText(t.Point, t.Text, pt.t.Style(role))
		return
	}

	room := box.X + box.W - 1 - t.X
	if box.Bare {
		room = pt.p.w + pt.p.scroll.X - t.X
	}

	style := boxStyle(pt.t, *groups[0].first)
	text := style.Word
	if len(states) > 1 {
		if counted := fmt.Sprintf("%d/%d %s", groups[0].count, len(states), text); cell.Width(counted) <= room {
			text = counted
		}
	}

	pt.putText(t.Point, cell.Cut(text, room, pt.t.Glyphs().Ellipsis), pt.t.Style(style.Role))
}

// drawBadge draws a text that only the box of a service has, such as its state glyphs.
func (pt *painter) drawBadge(box int, t diagram.Text) {
	id := pt.p.pic.Boxes[box].ID
	role := theme.Border
	switch {
	case t.Kind == diagram.States:
		shown := sampleStatuses(pt.p.replicaStatuses(id), pt.p.stateGroups(id), len(t.Text))
		for k := range len(t.Text) {
			style := pane.StateStyle{Glyph: "+", Role: theme.Muted} // exists in the files, not in the run
			if k < len(shown) {
				style = boxStyle(pt.t, shown[k])
			} else {
				style.Word = pt.t.Translate("not applied yet")
			}

			pt.legend.addState(style)
			pt.putText(diagram.Point{X: t.X + k, Y: t.Y}, style.Glyph, pt.t.Style(style.Role))
		}
		return
	case t.Kind == diagram.Alert:
		role = theme.Severe
		pt.legend.missing = cmp.Or(pt.legend.missing, t.Text)
	case t.Kind == diagram.Sign && t.Text != pane.WeakMark:
		return
	case t.Kind == diagram.Sign:
		role = markRole(pt.p.marks[id])
		t.Text = pane.WeakSign(pt.t)
		pt.legend.hasWeakPoints = true
	case box == pt.selectedBox:
		role = theme.BorderFocused
	}

	pt.putText(t.Point, t.Text, pt.t.Style(role))
}

// stateGroup counts the replicas of a service that are in the same state.
type stateGroup struct {
	first          *manager.Status
	urgency, count int
}

// groupByState groups statuses by their state, with the most urgent group first.
func groupByState(list []manager.Status) (groups []stateGroup) {
	for i := range list {
		s := &list[i]
		u := urgency(&list[i])
		k := slices.IndexFunc(groups, func(o stateGroup) bool { return o.urgency == u && o.first.State == s.State })
		if k < 0 {
			k = len(groups)
			groups = append(groups, stateGroup{first: s, urgency: u})
		}
		groups[k].count++
	}

	slices.SortStableFunc(groups, func(a, b stateGroup) int { return cmp.Compare(b.urgency, a.urgency) })
	return groups
}

// sampleStatuses returns at most n statuses, with states in the same proportions as in the whole list. Even a single
// failure among thousands is included. shares are the groups of that list.
func sampleStatuses(list []manager.Status, shares []stateGroup, n int) (shown []manager.Status) {
	if len(list) <= n {
		return list
	}

	for k, s := range shares[:min(len(shares), n)] {
		later := len(shares) - 1 - k
		count := n - len(shown) - later
		if later > 0 {
			count = min(count, s.count*n/len(list))
		}

		for range max(count, 1) {
			shown = append(shown, *s.first)
		}
	}

	slices.Reverse(shown)
	return shown
}

// serviceFacts returns the facts for the line below the services. The real state of the selected service comes
// first. A prediction follows if it has no rows of its own, and if enough of the width is left.
func (p *Pane) serviceFacts(t *theme.Theme, width int) []fact {
	id := p.nodeID(p.selectedID)
	if id == "" {
		n := len(p.services.Services)
		tally := i18n.Plural(n, "%d service", "%d services")
		return []fact{{t.Translate(tally), theme.Muted}, {t.Translate("arrows select  Enter unfolds"), theme.Muted}}
	}

	out := []fact{{id, theme.Strong}}
	states := p.replicaStatuses(id)

	if shares := p.stateGroups(id); len(shares) > 0 {
		for _, s := range shares {
			style := pane.InstanceStyle(t, *s.first)
			if len(states) > 1 {
				style.Word += adaptTimesSign(t, fmt.Sprintf(" ×%d", s.count))
			}
			out = append(out, fact{style.Glyph + " " + style.Word, style.Role})
		}

		if reason := pane.Reason(t, p.view.Present(), *shares[0].first); reason != "" {
			out = slices.Insert(out, 2, fact{reason, theme.Muted})
		}
	}

	if missing := p.missingImportsText(id); missing != "" {
		out = append(out, fact{t.Translate(missing), theme.Severe})
	}

	if text := p.predictionText(t); text != "" && p.predictionLines(t) == nil {
		if width-factsWidth(out) >= min(cell.Width(text), minPredictionWidth) {
			out = append(out, fact{text, markRole(p.marks[id])})
		}
	}

	return append(out, p.relationFacts(t, id)...)
}

// missingImportsText names the imports of a service that nothing can resolve, or returns "" if there are none.
func (p *Pane) missingImportsText(id string) i18n.Text {
	if s := p.services.Named(id); s != nil && len(s.Missing) > 0 {
		return i18n.Textf("no service gives it %s", strings.Join(s.Missing, ", "))
	}
	return ""
}

// describeService returns in words what the box of a service shows, for the plain mode.
func (p *Pane) describeService(n diagram.Node) []i18n.Text {
	name := n.Name
	states := p.replicaStatuses(n.ID)
	for _, b := range n.Badges {
		if b.Kind == diagram.Kind || b.Kind == diagram.Detail || b.Kind == diagram.Tag {
			name += " " + strings.Replace(b.Text, "×", "x", 1)
		}
	}

	var words []i18n.Text
	for _, s := range p.stateGroups(n.ID) {
		word := explain.Word(*s.first)
		if s.count < len(states) {
			word = i18n.Join(" ", i18n.Raw(fmt.Sprint(s.count)), word)
		}
		words = append(words, word)
	}

	return []i18n.Text{
		i18n.Join(": ", i18n.Raw(name), i18n.Join(", ", words...)), p.missingImportsText(n.ID), p.marks[n.ID].Text,
		p.capacities[n.ID].Text,
	}
}
