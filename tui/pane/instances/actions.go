package instances

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/tui/pane"
)

// Actions returns the actions of the tree.
func (p *Pane) Actions() []pane.Action {
	r, reason := p.selectedRow()
	var text i18n.Text
	if len(p.rows) == 0 {
		text = "there are no instances"
	}

	own := []pane.Action{
		{
			ID:    "instances.open",
			Key:   "enter",
			Title: "Go to its declaration",
			Off:   p.noDeclarationReason(r, text),
			Do:    func() []pane.Intent { return p.openDeclaration(r) },
		},
		{
			ID:    "instances.add",
			Key:   "a",
			Title: "Add a replica",
			Off:   p.noDeclarationReason(r, text),
			Do:    func() []pane.Intent { return p.askCopyName(r) },
		},
		{
			ID:    "instances.remove",
			Key:   "delete",
			Title: "Remove",
			Off:   p.noDeclarationReason(r, text),
			Do: func() []pane.Intent {
				return []pane.Intent{pane.DeleteInstance{Path: r.path}}
			},
		},
		{
			ID:    "instances.unfold",
			Key:   "right",
			Title: "Expand",
			Off:   text,
			Do:    func() []pane.Intent { return p.setCollapsed(false) },
		},
		{
			ID:    "instances.fold",
			Key:   "left",
			Title: "Collapse",
			Off:   text,
			Do:    func() []pane.Intent { return p.setCollapsed(true) },
		},
	}

	target := pane.Target{Path: r.path, View: p.view, Off: reason}
	if r.isService {
		target.Service = r.group.Service
		own[2].Off = pane.FirstReason(own[2].Off, "unfold the service, and select an instance")
		own[1].Do = func() []pane.Intent { return p.askCopyName(*r.group.members[0]) }
	}

	own = append(own, p.groupingAction())
	own[0] = target.WithCauseIfFailed(own[0])
	return slices.Insert(own, 1, target.Actions("instances")...)
}

// groupingAction returns the action that switches between the lists by service and by machine.
func (p *Pane) groupingAction() pane.Action {
	a := pane.Action{ID: "instances.grouping", Key: "i", Title: "List by machine, or by service"}
	a.Do = func() []pane.Intent {
		p.ShowMachines(!p.byMachine)
		return nil
	}

	if p.view == nil {
		a.Off = pane.NothingRuns
	}

	return a
}

// selectedRow returns the selected row, and the reason why operations on it are disabled, if they are.
func (p *Pane) selectedRow() (row, i18n.Text) {
	if p.list.At >= len(p.rows) {
		return row{}, "there are no instances"
	}

	r := p.rows[p.list.At]
	switch {
	case p.view == nil:
		return r, pane.NothingRuns
	case r.unapplied && (!r.isService || r.measuredInstances()[0].unapplied):
		return r, "your changes are not applied yet; press F5"
	}

	return r, ""
}

// noDeclarationReason returns the reason why the declaration of an instance cannot be shown or changed, or "" if it
// can. A non-empty noSelection takes precedence.
func (p *Pane) noDeclarationReason(r row, noSelection i18n.Text) i18n.Text {
	if noSelection != "" {
		return noSelection
	}
	if p.app == nil {
		return "no application is open"
	}

	if in := model.Find(p.app.Instances, r.path); in == nil || in.File == "" {
		return "no file declares this instance"
	}

	return ""
}

func (p *Pane) openDeclaration(r row) []pane.Intent {
	in := model.Find(p.app.Instances, r.path)
	place := in.Place(in.Origin.Name)
	return []pane.Intent{pane.Select{Instance: r.path}, pane.Open{File: place.File, Span: place.Span}}
}

// askCopyName asks for the name of a copy of an instance, and suggests one.
func (p *Pane) askCopyName(r row) []pane.Intent {
	return []pane.Intent{pane.Ask{
		Title: i18n.Textf("Add a replica of %s", r.path),
		Hint:  "name of the new instance",
		Text:  p.UnusedName(r.path),
		Then: func(name string) []pane.Intent {
			return []pane.Intent{pane.CopyInstance{Path: r.path, Name: strings.TrimSpace(name)}}
		},
	}}
}

// UnusedName returns an unused name for a copy of an instance. It is the name of the instance with a number that no
// sibling uses.
func (p *Pane) UnusedName(path string) string {
	parent := path[:strings.LastIndexByte(path, '/')+1]
	name := baseName(path)

	taken := map[string]bool{}
	for _, r := range p.allRows {
		taken[r.path] = true
	}

	return pane.UniqueName(name, func(name string) bool { return taken[parent+name] })
}

// setCollapsed collapses or expands the selected instance. If the instance is already collapsed or has no children,
// collapsing selects the parent.
func (p *Pane) setCollapsed(closed bool) []pane.Intent {
	r := p.rows[p.list.At]

	if p.listsServices() {
		return p.setServiceCollapsed(r, closed)
	}

	if closed && (!r.hasChildren || p.collapsed[r.path]) {
		p.selectPath(model.Parent(r.path))
		return p.shareSelection()
	}

	if closed {
		p.collapsed[r.path] = true
	} else {
		delete(p.collapsed, r.path)
	}

	p.refresh()
	return nil
}
