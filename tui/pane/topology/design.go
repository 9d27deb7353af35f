package topology

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// The intents that edit services. They refer to services by name. The root model applies each intent as one step that
// can be undone.
type (
	// AddService lets the user describe a new service. Beside is the selected service, or "".
	AddService struct{ Beside string }
	// EditService opens the form of a service.
	EditService struct{ Service string }
	// Connect makes the service From use the service To.
	Connect struct{ From, To string }
	// Disconnect removes the connection from the service From to the service To.
	Disconnect struct{ From, To string }
	// Recount changes the number of replicas of a service by the difference By.
	Recount struct {
		Service string
		By      int
	}
	// RenameService gives a service another name.
	RenameService struct{ Service, To string }
	// DeleteService removes a service, together with everything that exists only for it.
	DeleteService struct{ Service string }
	// UpgradeService upgrades the package of a service.
	UpgradeService struct{ Service string }
	// Redo repeats the change that was undone last.
	Redo struct{}
)

// Ask returns the prompt for the new name, with To as the suggestion.
func (r RenameService) Ask() pane.Ask {
	return pane.Ask{
		Title: i18n.Textf("Rename %s", r.Service),
		Hint:  "its new name",
		Text:  r.To,
		Then:  func(to string) []pane.Intent { return []pane.Intent{RenameService{r.Service, strings.TrimSpace(to)}} },
	}
}

var designBriefs = map[string]i18n.Text{
	"topology.add": "[[key]]add", "topology.import": "[[key]]connect", "topology.more": "[[key]]replicas",
	"topology.edit": "[[key]]edit", "topology.remove": "[[key]]delete",
	"topology.weak-points": "[[key]]weak points",
}

// dragState is the state of the mouse in the diagram of services.
type dragState struct {
	source    string    // the service on which the button was pressed; "" for none
	target    string    // the other service that the pointer has reached since
	addButton cell.Rect // the area of the button that adds a service
}

// serviceAction returns an action that applies do to the selected service.
func (p *Pane) serviceAction(id, key string, title i18n.Text, do func(name string) pane.Intent) pane.Action {
	a := pane.Action{ID: "topology." + id, Key: key, Title: title, Off: "no service is selected"}
	if p.selectedService() != nil {
		a.Off = ""
	}

	a.Do = func() []pane.Intent { return []pane.Intent{do(p.selectedService().Name)} }
	return a
}

// designActions returns the editing actions of the diagram of services. They have the same IDs and keys as the actions
// for instances.
func (p *Pane) designActions() []pane.Action {
	connect := p.serviceAction("import", "m", "Connect or disconnect", p.chooseConnection)
	if connect.Off == "" && len(p.services.Services) < 2 {
		connect.Off = "there is no other service; a adds one"
	}

	return []pane.Action{
		{ID: "topology.add", Key: "a", Title: "Add a service", Do: p.addService},
		connect,
		p.serviceAction("rename", "f2", "Rename", func(name string) pane.Intent {
			return RenameService{name, name}.Ask()
		}),
		p.serviceAction("remove", "delete", "Delete the service", func(name string) pane.Intent { return DeleteService{name} }),
	}
}

// editActions returns the actions that change the files.
func (p *Pane) editActions() []pane.Action {
	own := p.declarationActions
	if p.subject == subjectServices {
		own = p.designActions
	}

	return append(slices.Insert(own(), 2, p.editBoxAction()),
		p.serviceAction("more", ">", "Add a replica", func(name string) pane.Intent { return Recount{name, 1} }),
		p.serviceAction("fewer", "<", "Remove a replica", func(name string) pane.Intent { return Recount{name, -1} }),
		p.serviceAction("upgrade", "U", "Upgrade the service", func(name string) pane.Intent {
			return UpgradeService{name}
		}),
		pane.Action{ID: "topology.undo", Key: "ctrl+z", Title: "Undo the last change", Do: func() []pane.Intent {
			return []pane.Intent{pane.Act{ID: "text.take-back"}}
		}},
		pane.Action{ID: "topology.redo", Key: "ctrl+y", Title: "Redo the last change", Do: func() []pane.Intent {
			return []pane.Intent{Redo{}}
		}})
}

// editBoxAction returns the action that opens the form of the selected service. For a box that is not a service, such
// as a machine or a component, it opens the declaration.
func (p *Pane) editBoxAction() pane.Action {
	a := p.serviceAction("edit", "e", "Edit", func(name string) pane.Intent { return EditService{name} })
	if p.selectedService() == nil && p.subject != subjectServices {
		a.Off = p.noDeclarationReason()
		a.Do = p.openDeclaration
	}

	return a
}

func (p *Pane) addService() []pane.Intent {
	if s := p.selectedService(); s != nil {
		return []pane.Intent{AddService{s.Name}}
	}
	return []pane.Intent{AddService{}}
}

// chooseConnection returns a menu with the services that a service can be connected to, followed by its existing
// connections.
func (p *Pane) chooseConnection(name string) pane.Intent {
	option := func(title i18n.Text, i pane.Intent) pane.Option {
		return pane.Option{Title: title, Do: func() []pane.Intent { return []pane.Intent{i} }}
	}
	var open, made []pane.Option
	known := map[string]bool{name: true}
	for _, d := range p.services.Dependencies {
		if d.From == name || d.To == name {
			known[d.From] = true
			known[d.To] = true
			made = append(made, option(i18n.Textf("Disconnect %s from %s", d.From, d.To), Disconnect{d.From, d.To}))
		}
	}

	for _, s := range p.services.Services {
		if !known[s.Name] {
			open = append(open, option(i18n.Raw(s.Name), Connect{name, s.Name}))
		}
	}

	return pane.Pick{Title: i18n.Textf("Connect %s to", name), Options: append(open, made...)}
}

// handleDesignMouse handles the mouse for editing. The right button opens a menu, and dragging from one service to
// another connects them.
func (p *Pane) handleDesignMouse(msg tea.MouseMsg) []pane.Intent {
	if p.subject != subjectServices {
		return p.handleMouse(msg)
	}

	at := msg.Mouse()
	d := &p.designDrag

	name := ""
	if s := p.serviceAt(at.X, at.Y); s != nil {
		name = s.Name
	}

	switch msg.(type) {
	case tea.MouseClickMsg:
		d.source = ""
		d.target = ""
		switch {
		case at.Button == tea.MouseRight:
			return p.openContextMenu(at, name)
		case at.Button != tea.MouseLeft:
		case name == "" && d.addButton.Contains(at.X, at.Y):
			return p.addService()
		default:
			d.source = name
		}

	case tea.MouseMotionMsg:
		d.target = name
		if d.source != "" {
			return nil
		}

	case tea.MouseReleaseMsg:
		from := d.source
		d.source = ""
		if from != "" && name != "" && name != from {
			return append(p.handleMouse(msg), Connect{from, name})
		}
	}

	return p.handleMouse(msg)
}

// openContextMenu selects the service under the pointer and offers its edits. Outside of the boxes, it offers to add a
// service, to undo and to redo.
func (p *Pane) openContextMenu(at tea.Mouse, name string) (intents []pane.Intent) {
	at.Button = tea.MouseLeft

	if name != "" {
		intents = append(p.handleMouse(tea.MouseClickMsg(at)), p.handleMouse(tea.MouseReleaseMsg(at))...)
	}

	edit := p.editBoxAction()
	others := slices.DeleteFunc(p.editActions(), func(a pane.Action) bool { return a.ID == edit.ID })

	c := pane.Choose{Title: i18n.Raw(name), Options: slices.Insert(others, 0, edit)}
	if name == "" {
		c.Title = p.Title()
		c.Options = slices.DeleteFunc(c.Options, func(a pane.Action) bool {
			return !slices.Contains([]string{"topology.add", "topology.undo", "topology.redo"}, a.ID)
		})
	}

	return append(intents, c)
}

// drawButton draws the button that adds a service, unless a box is in its place. During a drag, it says what releasing
// the mouse will do.
func (p *Pane) drawButton(g *cell.Grid, t *theme.Theme) {
	d := &p.designDrag
	d.addButton = (cell.Rect{})

	if p.subject != subjectServices || p.app == nil {
		return
	}

	if d.source != "" && d.target != "" && d.target != d.source {
		g.Put(1, 0, t.Translate("release to connect %s to %s", d.source, d.target), t.Style(theme.Link))
		return
	}

	w, h := g.Size()

	if len(p.graph.Nodes) == 0 { // the empty pane already says how to add a service
		d.addButton = cell.Rect{W: w, H: h}
		return
	}

	text := t.Translate("[+ add]")
	r := cell.Rect{X: w - cell.Width(text) - 1, W: cell.Width(text), H: 1}
	if isBlank(g, r) {
		d.addButton = r
		g.Put(r.X, 0, text, t.Style(theme.Link))
	}
}
