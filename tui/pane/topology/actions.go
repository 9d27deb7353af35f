package topology

import (
	"slices"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/scene"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/tui/pane"
)

// Actions returns the actions of the diagram.
func (p *Pane) Actions() []pane.Action {
	all := slices.Concat(p.objectActions(), p.editActions(), p.viewActions(), p.weakActions(), p.moveActions())
	if p.subject == subjectServices {
		for i := range all {
			all[i].DesignBrief = designBriefs[all[i].ID]
		}
	}
	return all
}

// objectActions returns the actions for the selected box.
func (p *Pane) objectActions() []pane.Action {
	if p.subject == subjectServices {
		return p.serviceActions()
	}

	target := pane.Target{Path: p.selectedID, View: p.view, Off: p.noOperationsReason()}
	open := pane.Action{
		ID:    "topology.open",
		Key:   "enter",
		Title: "Go to its declaration",
		Off:   p.noDeclarationReason(),
		Do:    p.openDeclaration,
	}
	return append([]pane.Action{target.WithCauseIfFailed(open)}, target.Actions("topology")...)
}

// viewActions returns the actions that change what is shown.
func (p *Pane) viewActions() []pane.Action {
	var empty i18n.Text
	if len(p.graph.Nodes) == 0 {
		empty = "there is nothing to draw"
	}

	near := empty
	far := empty
	around := empty

	if p.zoom == diagram.Details {
		near = pane.FirstReason(empty, "everything is shown")
	}
	if p.zoom == diagram.Machines {
		far = pane.FirstReason(empty, "only machines are shown")
	}
	if p.selectedID == "" && p.focus == "" {
		around = pane.FirstReason(empty, "no box is selected")
	}

	return []pane.Action{
		{
			ID:    "topology.zoom-in",
			Key:   "+",
			Title: "Zoom in",
			Off:   near,
			Do:    withoutIntents(func() { p.zoomTo(p.zoom + 1) }),
		},
		{
			ID:    "topology.zoom-out",
			Key:   "-",
			Title: "Zoom out",
			Off:   far,
			Do:    withoutIntents(func() { p.zoomTo(p.zoom - 1) }),
		},
		{ID: "topology.zoom-reset", Key: "0", Title: "Show names", Off: empty, Do: withoutIntents(p.resetView)},
		{
			ID:    "topology.types",
			Key:   "c",
			Title: "Show components",
			Off:   p.alreadyShownReason(subjectTypes),
			Do:    withoutIntents(func() { p.switchSubject(subjectTypes) }),
		},
		{
			ID:    "topology.instances",
			Key:   "i",
			Title: "Show instances",
			Off:   p.alreadyShownReason(subjectInstances),
			Do:    withoutIntents(func() { p.switchSubject(subjectInstances) }),
		},
		{
			ID:    "topology.focus",
			Key:   "f",
			Title: "Show only its neighbours, or everything",
			Off:   around,
			Do:    withoutIntents(p.toggleFocus),
		},
		p.dependencyAction(),
		{ID: "topology.save", Key: "X", Title: "Export the diagram", Off: empty, Do: p.exportPicture},
		{
			ID:    "topology.filter",
			Key:   "/",
			Title: "Filter: words, !not, state:, re:",
			Off:   empty,
			Do:    withoutIntents(func() { p.typing = true }),
		},
		p.escapeAction(),
	}
}

// moveActions returns the actions that move the selection or the window.
func (p *Pane) moveActions() []pane.Action {
	var empty i18n.Text
	if p.pic == nil || len(p.pic.Boxes) == 0 {
		empty = "there is nothing to select"
	}

	whole := empty
	if p.pic != nil && p.pic.W <= p.w && p.pic.H <= p.h {
		whole = pane.FirstReason(empty, "the whole diagram is visible")
	}

	var out []pane.Action
	for _, d := range []struct {
		key            string
		choose, scroll i18n.Text
		side           diagram.Side
	}{
		{"up", "Select the box above", "Scroll up", diagram.North},
		{"down", "Select the box below", "Scroll down", diagram.South},
		{"left", "Select the box on the left", "Scroll left", diagram.West},
		{"right", "Select the box on the right", "Scroll right", diagram.East},
	} {
		step := func() []pane.Intent { return p.moveSelection(d.side) }
		pan := withoutIntents(func() { p.pan(d.side, 3) })
		out = append(out,
			pane.Action{ID: "topology." + d.key, Key: d.key, Title: d.choose, Off: empty, Do: step},
			pane.Action{ID: "topology.pan-" + d.key, Key: "shift+" + d.key, Title: d.scroll, Off: whole, Do: pan})
	}

	return append(out,
		pane.Action{
			ID:    "topology.next",
			Key:   "tab",
			Title: "Select the next box",
			Off:   empty,
			Do:    func() []pane.Intent { return p.cycleSelection(1) },
		},
		pane.Action{
			ID:    "topology.previous",
			Key:   "shift+tab",
			Title: "Select the previous box",
			Off:   empty,
			Do:    func() []pane.Intent { return p.cycleSelection(-1) },
		})
}

// withoutIntents wraps a function as an action function that returns no intents.
func withoutIntents(do func()) func() []pane.Intent {
	return func() []pane.Intent {
		do()
		return nil
	}
}

// noOperationsReason returns the reason why operations on the selected box are disabled, or "" if they are enabled.
func (p *Pane) noOperationsReason() i18n.Text {
	switch _, ok := p.statuses[p.selectedID]; {
	case p.subject == subjectTypes:
		return "a component does not run; i: show the instances"
	case p.selectedID == "":
		return "no box is selected"
	case p.view == nil:
		return pane.NothingRuns
	case !ok:
		return "your changes are not applied yet; press F5"
	default:
		return ""
	}
}

// noDeclarationReason returns the reason why the declaration of the selected box cannot be shown, or "" if it can.
func (p *Pane) noDeclarationReason() i18n.Text {
	if p.selectedID == "" {
		return "no box is selected"
	}

	if o, ok := p.selectedOrigin(); !ok || o.File == "" {
		return "no file declares this instance"
	}

	return ""
}

// selectedOrigin returns the position of the selected box's declaration.
func (p *Pane) selectedOrigin() (model.Origin, bool) {
	if p.app == nil {
		return model.Origin{}, false
	}

	if p.subject == subjectTypes {
		if c := p.app.Graph.Component(p.selectedID); c != nil {
			return c.Origin, true
		}
		return model.Origin{}, false
	}

	if i := model.Find(p.app.Instances, p.selectedID); i != nil {
		return i.Origin, true
	}

	return model.Origin{}, false
}

func (p *Pane) openDeclaration() []pane.Intent {
	o, _ := p.selectedOrigin()
	place := o.Place(o.Name)
	return []pane.Intent{pane.Open{File: place.File, Span: place.Span}}
}

// alreadyShownReason returns the reason for disabling the action that shows a subject, or "" if that subject is not
// shown yet.
func (p *Pane) alreadyShownReason(s subject) i18n.Text {
	if p.subject == s && p.unfolded == "" {
		return "they are already shown"
	}
	return ""
}

// switchSubject shows another subject, and selects the box that corresponds to the selected box.
func (p *Pane) switchSubject(s subject) {
	next := p.selectedID
	switch {
	case s == subjectTypes:
		next = ""
		if c := p.selectedInstance(); c != nil {
			next = c.Component
		}
	case p.subject == subjectTypes:
		next = p.firstInstanceOf(p.selectedID)
	}

	if s == subjectServices {
		p.zoom = diagram.Names
	}

	p.subject = s
	p.userChoseSubject = s != subjectServices
	p.focus = ""
	p.dependency = nil
	p.scroll = diagram.Point{}
	p.selectedID = next
	p.pendingSelection = ""
	p.unfolded = ""
	p.pic = nil
	p.graphKey = scene.Key{}
	p.refresh()
	p.stale = true
}

// selectedInstance returns the declaration of the selection; nil if there is none.
func (p *Pane) selectedInstance() *model.Instance {
	if p.app == nil {
		return nil
	}
	return model.Find(p.app.Instances, p.selectedID)
}

// firstInstanceOf returns the path of the first instance of a component; "" if there is none.
func (p *Pane) firstInstanceOf(component string) string {
	if p.app != nil && component != "" {
		for path, i := range model.Walk(p.app.Instances) {
			if i.Component == component {
				return path
			}
		}
	}

	return ""
}

// resetView restores the default zoom and scroll position.
func (p *Pane) resetView() {
	p.zoom = diagram.Names
	p.scroll = diagram.Point{}
	p.stale = true
	p.refresh()
}

func (p *Pane) toggleFocus() {
	if p.focus != "" {
		p.focus = ""
	} else {
		p.focus = p.nodeID(p.selectedID)
	}
	p.stale = true
}

// clearRestrictions removes the focus, the filter and the highlighted dependency.
func (p *Pane) clearRestrictions() {
	p.stale = p.stale || p.focus != "" || p.filter.text != ""
	p.focus = ""
	p.dependency = nil
	p.filter = filter{}
	p.input.Set("")
	p.highlightWires()
}
