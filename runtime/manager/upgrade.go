package manager

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// upgradeTemplate assigns an application to another version of its template (MG-16).
func (m *Manager) upgrade(a *app, id TemplateID) error {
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

	m.followAssociations(a, id)
	a.descriptor.Version = id.Version
	a.template = id
	m.touch(a)
	m.do(AppChanged{App: a.name, Kind: Edited, ID: m.corr})

	return nil
}

// adoptAssociations takes over the target associations of another version of the template, except where the user has
// chosen another target for the application. Existing machines keep their targets (MG-47).
func (m *Manager) followAssociations(a *app, id TemplateID) {
	for _, x := range m.associationsOf(owner{template: id}) {
		i, ok := a.paths[x.Element]
		isUndeployedMachine := ok && a.nodes[i].machine && a.nodes[i].state == lifecycle.NotDeployed
		if strings.HasPrefix(x.Element, "/") && !isUndeployedMachine {
			continue
		}

		own := targetScope{owner{app: a.name}, x.Element}
		current := m.associations[own]
		fromTemplate := m.associations[targetScope{owner{template: a.template}, x.Element}]
		if current == "" || current == fromTemplate {
			m.associations[own] = x.Target
		}
	}
}
