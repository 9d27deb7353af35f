package manager

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// upgradeTemplate assigns an application to another version of its template (MG-16).
func (m *Manager) upgradeTemplate(a *app, id TemplateID) error {
	next := m.templates[id]
	what := i18n.Textf("move %s to the template %s", a.name, id)
	switch {
	case id.Name != a.template.Name:
		return i18n.Errorf("%s: it is made from %s and can move only to other versions of that template",
			what, a.template)
	case next == nil:
		return i18n.Errorf("%s: there is no template %s; load it first", what, id)
	case next.prefix != a.descriptor.ExportsPrefix:
		return i18n.Errorf("%s: the prefix of its external exports would change, "+
			"and other applications may use them; create the application again", what)
	case id == a.template:
		return nil
	}

	m.adoptAssociations(a, id)
	a.descriptor.Version = id.Version
	a.template = id
	m.markChanged(a)
	m.emit(AppChanged{App: a.name, Kind: Edited, ID: m.corrID})

	return nil
}

// adoptAssociations takes over the target associations of another version of the template, except where the user has
// chosen another target for the application. Existing machines keep their targets (MG-47).
func (m *Manager) adoptAssociations(a *app, id TemplateID) {
	for _, assoc := range m.associationsOf(owner{template: id}) {
		i, ok := a.byPath[assoc.Element]
		isUndeployedMachine := ok && a.nodes[i].isMachine && a.nodes[i].state == lifecycle.NotDeployed
		if strings.HasPrefix(assoc.Element, "/") && !isUndeployedMachine {
			continue
		}

		scope := targetScope{owner{app: a.name}, assoc.Element}
		current := m.associations[scope]
		fromTemplate := m.associations[targetScope{owner{template: a.template}, assoc.Element}]
		if current == "" || current == fromTemplate {
			m.associations[scope] = assoc.Target
		}
	}
}
