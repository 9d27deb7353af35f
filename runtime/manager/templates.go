package manager

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// loadTemplate registers a template completely or not at all (MG-10, MG-11, TG-4). Versions of one template share
// their targets, although MG-40 refuses an id that exists, because an application could not be upgraded otherwise
// (MG-16).
func (m *Manager) loadTemplate(op LoadTemplate) []error {
	old := m.templates[op.ID]

	if op.ID.Name == "" {
		return []error{i18n.Errorf("load a template: it has no name")}
	}

	if old != nil && !op.Again {
		return []error{i18n.Errorf("load the template %s: it is there already; give it another version, "+
			"or delete it first", op.ID)}
	}

	var errs []error
	if err := m.checkTemplatePrefix(op.ID, op.Prefix); err != nil {
		errs = append(errs, err)
	}

	seen := map[string]bool{}
	for _, t := range op.Targets {
		if err := checkTarget(t.Target); err != nil {
			errs = append(errs, err)
		}

		known := m.targets[t.ID]
		belongsToOther := known != nil && known.Creator.Name != op.ID.Name
		if belongsToOther || seen[t.ID] {
			errs = append(errs, i18n.Errorf("define the target %s: a target with that id exists already "+
				"(%s); choose another id", t.ID, "REC_TARGET_CONFLICTING_ID"))
		}

		seen[t.ID] = true
	}

	if errs != nil {
		return prefixErrors(i18n.Textf("load the template %s", op.ID.String()), errs)
	}

	m.templates[op.ID] = &template{prefix: op.Prefix}

	for _, t := range op.Targets {
		t.Creator = op.ID
		m.storeTarget(t.Target)
		m.setHint(t.ID, owner{template: op.ID}, false)
		if t.Component != "" {
			m.setAssociation(targetScope{owner{template: op.ID}, "@" + t.Component}, t.ID)
		}
	}

	kind := Created
	if old != nil {
		kind = Edited
	}

	m.emit(TemplateChanged{Template: op.ID, Kind: kind, ID: m.corrID})
	return nil
}

// checkTemplatePrefix returns an error if another template uses an external prefix (MG-11). Versions of one template
// share their prefix.
func (m *Manager) checkTemplatePrefix(id TemplateID, prefix string) error {
	if prefix == "" {
		return nil
	}

	for _, other := range m.Templates() {
		if other.Name != id.Name && m.templates[other].prefix == prefix {
			return i18n.Errorf("the prefix %s of its external exports is used by the template %s; "+
				"choose another prefix", prefix, other)
		}
	}

	return nil
}

// deleteTemplate deletes a template (MG-13).
func (m *Manager) deleteTemplate(op DeleteTemplate) error {
	if m.templates[op.ID] == nil {
		return i18n.Errorf("delete the template %s: there is no such template", op.ID)
	}

	if users := m.AppsFromTemplate(op.ID); len(users) > 0 {
		return i18n.Errorf("delete the template %s: the application %s is made from it; delete that first",
			op.ID, users[0])
	}

	m.forgetOwner(owner{template: op.ID})
	delete(m.templates, op.ID)

	if op.Targets {
		for _, t := range m.Targets() {
			if t.Creator == op.ID && m.isTargetUnused(t.ID) {
				m.deleteTarget(t.ID)
			}
		}
	}

	m.emit(TemplateChanged{Template: op.ID, Kind: Deleted, ID: m.corrID})
	return nil
}

// isTargetUnused reports whether a target has no associations, no hints and no machines.
func (m *Manager) isTargetUnused(id string) bool {
	return len(m.scopesOfTarget(id)) == 0 && len(m.hints[id]) == 0 && len(m.MachinesOnTarget(id)) == 0
}

// Templates returns the registered templates, sorted.
func (m *Manager) Templates() []TemplateID {
	return slices.SortedFunc(maps.Keys(m.templates), func(x, y TemplateID) int {
		return owner{template: x}.compare(owner{template: y})
	})
}

// AppsFromTemplate returns the applications that are made from a template, sorted. Damaged applications are not
// included, because their template is unknown.
func (m *Manager) AppsFromTemplate(id TemplateID) []string {
	var list []string
	for _, name := range m.appNames() {
		if m.apps[name].template == id {
			list = append(list, name)
		}
	}
	return list
}

// Summary describes an application. It reports false if the application does not exist.
func (m *Manager) Summary(name string) (Summary, bool) {
	a := m.apps[name]
	if a == nil {
		return Summary{}, false
	}

	return Summary{
		Name:          name,
		Description:   a.descriptor.Description,
		Template:      a.template,
		ExportsPrefix: a.descriptor.ExportsPrefix,
		Exports:       a.descriptor.Exports,
		Bindings:      maps.Clone(a.bindings),
	}, true
}
