// Package instances implements the pane that lists instances, by service or by machine.
package instances

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane is the tree. Create it with New.
type Pane struct {
	app             *model.Application
	view            *live.View
	explainer       *explain.Present // explains the states in view
	allRows         []row
	rows            []row // visible rows
	collapsed       map[string]bool
	list            widget.List
	sharedSelection string // the path that all panes have selected, even if it has no row yet

	snap                              *workspace.Snapshot
	byMachine                         bool
	ownsSelection                     bool // the selection was made in this pane
	runningServices, declaredServices live.ServiceCache
	groups                            []*serviceGroup
	expandedServices                  map[string]bool // the expanded services, by name
	headerLines                       int             // the number of lines above the rows
}

// row is one instance, or a service with the state of one of its instances.
type row struct {
	path, name, component string
	depth                 int
	hasChildren           bool
	machine               bool
	unapplied             bool // the instance exists in the files, but not in the run
	status                manager.Status
	group                 *serviceGroup // nil outside of services
	isService             bool          // the row stands for the whole service
}

// New returns an empty tree.
func New() *Pane { return &Pane{collapsed: map[string]bool{}, expandedServices: map[string]bool{}} }

// ID returns "instances".
func (p *Pane) ID() string { return "instances" }

// Title says whether the rows are services or instances.
func (p *Pane) Title() i18n.Text {
	if p.listsServices() {
		return "[[list]]Services"
	}
	return "Instances"
}

// Update handles keys, the mouse and notifications from the root model.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		old := p.app
		p.app = msg.Now.Result.App
		p.snap = msg.Now
		if !p.app.Alike(old) {
			return p.rebuild()
		}
	case pane.Running:
		p.view = msg.View
		return p.rebuild()
	case pane.Selected:
		p.reveal(msg.Instance)
	case tea.KeyPressMsg:
		return p.handleKey(msg.String())
	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))
	case tea.MouseClickMsg:
		if p.list.Click(msg.Y - p.headerLines) {
			return p.shareSelection()
		}
	}

	return nil
}

func (p *Pane) handleKey(key string) []pane.Intent {
	if intents, ok := pane.Press(p.Actions(), key); ok {
		return intents
	}

	if at := p.list.At; p.list.Key(key) && at != p.list.At {
		return p.shareSelection()
	}

	return nil
}

// shareSelection makes the selected instance the selection that all panes share.
func (p *Pane) shareSelection() []pane.Intent {
	if r, ok := p.Chosen(); ok {
		p.sharedSelection = r
		p.ownsSelection = true
		return []pane.Intent{pane.Select{Instance: r}}
	}
	return nil
}

// rebuild lists the instances of the run, followed by the instances that exist only in the files. If the selected
// instance was removed, the row that replaces it becomes the shared selection.
func (p *Pane) rebuild() []pane.Intent {
	was := slices.ContainsFunc(p.allRows, func(r row) bool { return r.path == p.sharedSelection })
	before, _ := p.selectedRow()

	p.allRows = p.allRows[:0]
	known := map[string]bool{}
	if p.view != nil {
		p.explainer = p.view.Present()

		for _, s := range p.view.Statuses {
			known[s.Path] = true

			p.allRows = append(p.allRows, row{
				path:      s.Path,
				name:      baseName(s.Path),
				component: s.Component,
				depth:     strings.Count(s.Path, "/") - 1,
				machine:   s.Machine,
				status:    s,
			})
		}
	}

	if p.app != nil {
		var renamed map[string]string
		for path, in := range model.Walk(p.app.Instances) {
			if !known[path] && renamed == nil && p.view != nil { // rarely needed
				renamed = plan.RenamedReplicas(p.app.Instances, p.view.Statuses)
			}

			if known[path] || renamed[path] != "" {
				continue
			}

			r := row{
				path:      path,
				name:      in.Name,
				component: in.Component,
				depth:     strings.Count(path, "/") - 1,
				unapplied: p.view != nil,
			}

			if c := p.app.Graph.Component(in.Component); c != nil {
				r.machine = p.app.Graph.IsMachine(c)
			}

			p.allRows = append(p.allRows, r)
		}
	}

	for i := range p.allRows {
		p.allRows[i].hasChildren = i+1 < len(p.allRows) && strings.HasPrefix(p.allRows[i+1].path, p.allRows[i].path+"/")
	}

	p.refresh()

	if was && !slices.ContainsFunc(p.allRows, func(r row) bool { return r.path == p.sharedSelection }) {
		return p.shareSelection()
	}

	return p.followService(before)
}

// followService updates the shared selection when the row of the selected service has come to show the state of another
// instance.
func (p *Pane) followService(before row) []pane.Intent {
	if r, _ := p.selectedRow(); r.isService && before.isService &&
		r.path != before.path && r.group.contains(p.sharedSelection) && p.ownsSelection {
		return p.shareSelection()
	}
	return nil
}

// refresh computes the visible rows and keeps the selection.
func (p *Pane) refresh() {
	chosen, _ := p.selectedRow()
	p.rows = p.rows[:0]

	if p.listsServices() {
		p.listServices()
	} else {
		p.listMachines()
	}

	p.list.Resize(len(p.rows))
	kept := p.reselectRow(chosen)
	if now, _ := p.selectedRow(); !kept ||
		(now.path != p.sharedSelection && !(now.isService && now.group.contains(p.sharedSelection))) {
		p.selectPath(p.sharedSelection)
		p.ChooseService(p.sharedSelection)
	}
}

func (p *Pane) listMachines() {
	hidden := ""
	for _, r := range p.allRows {
		if hidden != "" && strings.HasPrefix(r.path, hidden+"/") {
			continue
		}

		hidden = ""
		if p.collapsed[r.path] {
			hidden = r.path
		}

		p.rows = append(p.rows, r)
	}
}

// Chosen returns the path of the selected instance.
func (p *Pane) Chosen() (string, bool) {
	if p.list.At >= len(p.rows) {
		return "", false
	}
	return p.rows[p.list.At].path, true
}

// reveal selects an instance, and expands its parents.
func (p *Pane) reveal(path string) {
	if r, _ := p.selectedRow(); path == p.sharedSelection &&
		(r.path == path || (r.isService && r.group.contains(path))) {
		return
	}

	p.sharedSelection = path
	p.ownsSelection = false

	hidden := false
	if g := p.groupOf(path); g != nil && !p.expandedServices[g.Name] {
		if len(g.members) == 2 && g.members[1].path == path { // the service is this instance
			p.ChooseService(path)
			return
		}
		p.expandedServices[g.Name] = true
		hidden = true
	}

	for at := strings.LastIndexByte(path, '/'); at > 0; at = strings.LastIndexByte(path[:at], '/') {
		hidden = hidden || p.collapsed[path[:at]]
		delete(p.collapsed, path[:at])
	}

	if hidden {
		p.refresh()
	}

	p.selectPath(path)
}

func (p *Pane) selectPath(path string) { p.reselectRow(row{path: path}) }

func baseName(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }
