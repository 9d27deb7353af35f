package topology

import (
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/tui/pane"
)

// declarationActions returns the actions that change the declarations of what is shown.
func (p *Pane) declarationActions() []pane.Action {
	var add, remove i18n.Text = "Add an instance", p.noDeclarationReason()
	if p.subject == subjectTypes {
		add = "Allow another component on it"
		remove = "delete the component in its file; press Enter to go there"
	}

	return []pane.Action{
		{ID: "topology.add", Key: "a", Title: add, Off: p.cannotAddReason(), Do: p.chooseAddition},
		{ID: "topology.import", Key: "m", Title: "Add an import", Off: p.cannotImportReason(), Do: p.chooseImport},
		{ID: "topology.rename", Key: "f2", Title: "Rename", Off: p.noDeclarationReason(), Do: p.renameSelected},
		{ID: "topology.remove", Key: "delete", Title: "Remove", Off: remove, Do: func() []pane.Intent {
			return []pane.Intent{pane.DeleteInstance{Path: p.selectedID}}
		}},
	}
}

// selectedComponent returns the selected component, or the component of the selected instance. It returns nil if no
// file declares it.
func (p *Pane) selectedComponent() *model.Component {
	if p.app == nil {
		return nil
	}

	name := p.selectedID
	if p.subject != subjectTypes {
		in := model.Find(p.app.Instances, p.selectedID)
		if in == nil {
			return nil
		}
		name = in.Component
	}

	return p.app.Graph.Component(name)
}

// cannotAddReason returns the reason why nothing can be added, or "" if something can.
func (p *Pane) cannotAddReason() i18n.Text {
	switch {
	case p.result == nil:
		return "no application is open"
	case p.subject != subjectTypes && len(p.app.Graph.Roots()) == 0:
		return "no component is a machine: declare one with the installer target in graph/main.graph"
	case p.subject != subjectTypes:
		return ""
	case p.selectedComponent() == nil:
		return "no box is selected"
	case len(refactor.PossibleChildren(p.app.Graph, p.selectedComponent())) == 0:
		return "no other component could run on it"
	}

	return ""
}

// cannotImportReason returns the reason why no import can be added to the selected box, or "" if one can.
func (p *Pane) cannotImportReason() i18n.Text {
	t := p.selectedComponent()
	switch {
	case t == nil:
		return pane.FirstReason(p.noDeclarationReason(), "no file declares its component")
	case len(refactor.Importables(p.app.Graph, t)) == 0:
		return "it already imports everything that others export"
	}

	return ""
}

// chooseAddition lets the user choose what to add: a component that can run on the selected box, a machine, or a copy
// of the box.
func (p *Pane) chooseAddition() []pane.Intent {
	if p.subject == subjectTypes {
		return p.chooseChildComponent()
	}

	var options []pane.Option
	offer := func(title, detail i18n.Text, do func() []pane.Intent) {
		options = append(options, pane.Option{Title: title, Detail: detail, Do: do})
	}
	if t := p.selectedComponent(); t != nil {
		for _, c := range p.app.Graph.Children(t) {
			offer(i18n.Raw(c.Name), i18n.Textf("a child of %s", p.selectedID), func() []pane.Intent {
				return p.addInstance(p.selectedID, c.Name)
			})
		}
	}

	for _, c := range p.app.Graph.Roots() {
		offer(i18n.Raw(c.Name), "a root instance", func() []pane.Intent { return p.addInstance("", c.Name) })
	}

	if p.noDeclarationReason() == "" {
		offer(i18n.Textf("Copy of %s", p.selectedID), "with everything on it", p.addCopy)
	}

	if len(options) == 1 {
		return options[0].Do()
	}

	return []pane.Intent{pane.Pick{Title: "Add an instance", Options: options}}
}

// addInstance asks for the name of a new instance, with a suggestion.
func (p *Pane) addInstance(parent, component string) []pane.Intent {
	title := i18n.Textf("Add a %s on %s", component, parent)
	if parent == "" {
		title = i18n.Textf("Add a %s", component)
	}
	return p.askInstanceName(title, parent, strings.ToLower(component), func(name string) pane.Intent {
		return pane.AddInstance{Parent: parent, Component: component, Name: name}
	})
}

func (p *Pane) addCopy() []pane.Intent {
	cut := strings.LastIndexByte(p.selectedID, '/')
	return p.askInstanceName(i18n.Textf("Add a replica of %s", p.selectedID),
		p.selectedID[:cut], p.selectedID[cut+1:], func(name string) pane.Intent {
			return pane.CopyInstance{Path: p.selectedID, Name: name}
		})
}

// askInstanceName asks for the name of a new instance below parent, and passes it to do. It suggests a name, derived
// from base, that neither the files nor the run use.
func (p *Pane) askInstanceName(title i18n.Text, parent, base string, do func(name string) pane.Intent) []pane.Intent {
	name := pane.UniqueName(base, func(name string) bool {
		return p.hasNode(parent+"/"+name) ||
			refactor.Taken(p.result, parent, name)
	})

	return []pane.Intent{
		pane.Ask{Title: title, Hint: "name of the new instance", Text: name, Then: func(name string) []pane.Intent {
			return []pane.Intent{do(strings.TrimSpace(name))}
		}},
	}
}

// chooseChildComponent lets the user choose a component that may run on the selected component.
func (p *Pane) chooseChildComponent() []pane.Intent {
	t := p.selectedComponent()
	var options []pane.Option
	for _, c := range refactor.PossibleChildren(p.app.Graph, t) {
		installer := i18n.Raw(p.app.Graph.Installer(c))
		options = append(options, pane.Option{Title: i18n.Raw(c.Name), Detail: installer, Do: func() []pane.Intent {
			return []pane.Intent{pane.AddListEntry{Component: t.Name, List: "children", Entry: c.Name}}
		}})
	}

	return []pane.Intent{pane.Pick{Title: i18n.Textf("Which component can also run on %s?", t.Name), Options: options}}
}

// chooseImport lets the user choose an export of another component to import.
func (p *Pane) chooseImport() []pane.Intent {
	t := p.selectedComponent()
	var options []pane.Option
	for _, i := range refactor.Importables(p.app.Graph, t) {
		options = append(options, pane.Option{
			Title:  i18n.Raw(i.Entry),
			Detail: i18n.Raw(i.Gives),
			Do: func() []pane.Intent {
				return []pane.Intent{pane.AddListEntry{Component: t.Name, List: "imports", Entry: i.Entry}}
			},
		})
	}

	return []pane.Intent{pane.Pick{Title: i18n.Textf("What should %s also import?", t.Name), Options: options}}
}

func (p *Pane) renameSelected() []pane.Intent {
	if p.subject == subjectTypes {
		return []pane.Intent{pane.RenameObject{Type: p.selectedID}}
	}
	return []pane.Intent{pane.RenameObject{Instance: p.selectedID}}
}
