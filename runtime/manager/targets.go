package manager

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// owner is an application or a template. It owns associations and hints.
type owner struct {
	app      string
	template TemplateID
}

// targetScope is an element that can be associated with a target.
type targetScope struct {
	owner
	element string // path, @Component, or "" for the default
}

// template is what the manager knows about a template besides its files.
type template struct{ prefix string }

func (o owner) compare(p owner) int {
	return cmp.Or(cmp.Compare(o.app, p.app), cmp.Compare(o.template.Name, p.template.Name),
		cmp.Compare(o.template.Version, p.template.Version))
}

func (p targetScope) compare(q targetScope) int {
	return cmp.Or(p.owner.compare(q.owner), cmp.Compare(p.element, q.element))
}

// isValidTargetID reports whether a text can be the id of a target (TG-117).
func isValidTargetID(id string) bool {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	hasValidLength := id != "" && len(id) <= 64
	return hasValidLength && id[0] != '.' && strings.Trim(id, letters) == ""
}

// checkTarget returns an error if the definition of a target is invalid (TG-1).
func checkTarget(t Target) error {
	switch {
	case t.ID == "":
		return i18n.Errorf("define a target: it has no id (REC_TARGET_NO_ID)")
	case !isValidTargetID(t.ID):
		return i18n.Errorf("define the target %q: an id has up to 64 letters, digits, dots, dashes or underscores, "+
			"and does not begin with a dot", t.ID)
	case strings.TrimSpace(t.Properties["handler"]) == "":
		return i18n.Errorf("define the target %s: it has no handler (REC_TARGET_NO_HANDLER); "+
			"give it a property handler, such as local or docker", t.ID)
	}

	return nil
}

// storedTarget returns a definition as it is stored: with its own copy of the properties, and without the property id
// (TG-6).
func storedTarget(t Target) *Target {
	t.Properties = maps.Clone(t.Properties)
	delete(t.Properties, "id")
	return &t
}

// setTarget defines or changes a target (MG-40, MG-41).
func (m *Manager) setTarget(op SetTarget) error {
	if err := checkTarget(op.Target); err != nil {
		return err
	}

	old := m.targets[op.ID]
	switch {
	case old != nil && !op.Change:
		return i18n.Errorf("define the target %s: there is one of that id already; change it, or choose another id",
			op.ID)
	case old == nil && op.Change:
		return i18n.Errorf("change the target %s: there is no such target; define it first", op.ID)
	}

	if old != nil {
		op.Creator = old.Creator
	}

	m.storeTarget(op.Target)
	return nil
}

// storeTarget adds or replaces a target without any checks, and reports the change.
func (m *Manager) storeTarget(t Target) {
	kind := Created
	if m.targets[t.ID] != nil {
		kind = Edited
	}

	m.targets[t.ID] = storedTarget(t)
	m.emit(TargetChanged{Target: t.ID, Kind: kind, ID: m.corrID})
}

// removeTarget deletes a target (MG-42, TG-117).
func (m *Manager) removeTarget(op RemoveTarget) error {
	if m.targets[op.ID] == nil {
		return i18n.Errorf("remove the target %s: there is no such target", op.ID)
	}

	if users := m.MachinesOnTarget(op.ID); len(users) > 0 {
		return i18n.Errorf("remove the target %s: the machine %s of %s uses it; undeploy that first",
			op.ID, users[0].Path, users[0].App)
	}

	scopes := m.scopesOfTarget(op.ID)
	if len(scopes) > 0 && !op.Force {
		return i18n.Errorf("remove the target %s: it is associated with %s; associate another target, or force it",
			op.ID, scopes[0])
	}

	m.deleteTarget(op.ID)
	return nil
}

// deleteTarget deletes a target with its associations and hints without any checks, and reports the change.
func (m *Manager) deleteTarget(id string) {
	for _, p := range m.scopesOfTarget(id) {
		delete(m.associations, p)
	}

	delete(m.hints, id)
	delete(m.targets, id)
	m.emit(TargetChanged{Target: id, Kind: Deleted, ID: m.corrID})
}

// scopesOfTarget returns the elements that are associated with a target, sorted.
func (m *Manager) scopesOfTarget(id string) []targetScope {
	var list []targetScope
	for p, target := range m.associations {
		if target == id {
			list = append(list, p)
		}
	}

	slices.SortFunc(list, targetScope.compare)
	return list
}

func (p targetScope) String() string { return p.Words().String() }

// Words returns the name of the element for error messages.
func (p targetScope) Words() i18n.Text {
	who := cmp.Or(i18n.Raw(p.app), i18n.Textf("the template %s", p.template))
	if p.element == "" {
		return i18n.Textf("%s (default)", who)
	}
	return i18n.Textf("[[element]]%s of %s", p.element, who)
}

// applyHint validates and executes an operation that sets or removes a hint (MG-46).
func (m *Manager) applyHint(op Hint) error {
	o := owner{app: op.App, template: op.Template}
	namesBoth := op.App != "" && op.Template != (TemplateID{})
	namesNeither := o == owner{}

	switch {
	case m.targets[op.Target] == nil:
		return i18n.Errorf("hint the target %s: there is no such target", op.Target)
	case namesBoth || namesNeither:
		return i18n.Errorf("hint the target %s: name an application or a template", op.Target)
	case op.App != "" && m.apps[op.App] == nil:
		return i18n.Errorf("hint the target %s: there is no application %q", op.Target, op.App)
	}

	m.setHint(op.Target, o, op.Off)
	m.emit(TargetChanged{Target: op.Target, Kind: Edited, ID: m.corrID})
	return nil
}

// setHint adds the hint of a target for an owner, or removes the hint if off is true.
func (m *Manager) setHint(id string, o owner, off bool) {
	kept := slices.DeleteFunc(slices.Clone(m.hints[id]), func(x owner) bool { return x == o })
	if !off {
		kept = append(kept, o)
		slices.SortFunc(kept, owner.compare)
	}

	m.hints[id] = kept
	if len(kept) == 0 {
		delete(m.hints, id)
	}
}

// associateTarget sets the target of an element of an application (TG-11, TG-12, MG-45).
func (m *Manager) associateTarget(a *app, op Associate) error {
	what := i18n.Textf("associate %s with the target %s", targetScope{owner{app: a.name}, op.Element}, op.Target)
	switch {
	case op.Target != "" && m.targets[op.Target] == nil:
		return i18n.Errorf("%s: there is no such target", what)
	case strings.HasPrefix(op.Element, "@"):
		if c := a.graph.Component(op.Element[1:]); c == nil || !a.graph.IsMachine(c) {
			return i18n.Errorf("%s: %s has no machine component of that name", what, a.name)
		}
	case op.Element != "":
		i, ok := a.byPath[op.Element]
		switch {
		case !ok:
			return noInstanceErrorf(op.Element, "%s: there is no such instance", what)
		case !a.nodes[i].isMachine:
			return i18n.Errorf("%s: it is not a machine; only machines have targets", what)
		case a.nodes[i].state != lifecycle.NotDeployed:
			return i18n.Errorf("%s: it is %s; undeploy it first", what, a.nodes[i].state.String())
		}
	}

	m.setAssociation(targetScope{owner{app: a.name}, op.Element}, op.Target)
	m.emit(AppChanged{App: a.name, Kind: Edited, ID: m.corrID})
	return nil
}

// associateTemplate sets the target of an element of a template. Paths are only checked when an application is created
// from the template (TG-13).
func (m *Manager) associateTemplate(op Associate) error {
	p := targetScope{owner{template: op.Template}, op.Element}
	switch {
	case m.templates[op.Template] == nil:
		return i18n.Errorf("associate %s with the target %s: there is no such template", p, op.Target)
	case op.Target != "" && m.targets[op.Target] == nil:
		return i18n.Errorf("associate %s with the target %s: there is no such target", p, op.Target)
	}

	m.setAssociation(p, op.Target)
	m.emit(TemplateChanged{Template: op.Template, Kind: Edited, ID: m.corrID})
	return nil
}

// setAssociation sets an association, replacing the previous association of the element. It removes the association if
// id is "" (TG-118).
func (m *Manager) setAssociation(p targetScope, id string) {
	if id == "" {
		delete(m.associations, p)
		return
	}
	m.associations[p] = id
}

// copyAssociations gives a new application the associations of its template (TG-13).
func (m *Manager) copyAssociations(a *app) {
	for _, assoc := range m.associationsOf(owner{template: a.template}) {
		i, ok := a.byPath[assoc.Element]
		isMachine := ok && a.nodes[i].isMachine
		if strings.HasPrefix(assoc.Element, "/") && !isMachine {
			continue
		}

		m.associations[targetScope{owner{app: a.name}, assoc.Element}] = assoc.Target
	}
}

func (m *Manager) associationsOf(o owner) []Association {
	var list []Association
	for p, id := range m.associations {
		if p.owner == o {
			list = append(list, Association{p.element, id})
		}
	}

	slices.SortFunc(list, func(assoc, y Association) int { return cmp.Compare(assoc.Element, y.Element) })
	return list
}

// moveAssociations updates the associations when a path changes (D-16).
func (m *Manager) moveAssociations(name, old, path string) {
	o := owner{app: name}
	for _, assoc := range m.associationsOf(o) {
		if assoc.Element == old || strings.HasPrefix(assoc.Element, old+"/") {
			delete(m.associations, targetScope{o, assoc.Element})
			m.associations[targetScope{o, path + assoc.Element[len(old):]}] = assoc.Target
		}
	}
}

// forgetOwner deletes the associations and hints of a deleted application or template (TG-14).
func (m *Manager) forgetOwner(o owner) {
	for _, assoc := range m.associationsOf(o) {
		delete(m.associations, targetScope{o, assoc.Element})
	}

	for _, id := range sortedKeys(m.hints) {
		m.setHint(id, o, true)
	}
}

// chooseTarget finds the target of a machine and copies its settings (MG-45, MG-47, MG-48).
func (m *Manager) chooseTarget(a *app, i int32) (*targetSettings, error) {
	n := &a.nodes[i]
	for _, element := range []string{n.path, "@" + n.decl.Component, ""} {
		if id := m.associations[targetScope{owner{app: a.name}, element}]; id != "" {
			t := m.targets[id]
			return &targetSettings{
				id:         id,
				handler:    strings.ToLower(strings.TrimSpace(t.Properties["handler"])),
				properties: a.effectiveProperties(i, t),
			}, nil
		}
	}

	if m.settings.pretend {
		return &targetSettings{properties: a.effectiveProperties(i, &Target{})}, nil
	}

	return nil, i18n.Errorf("no target is associated with it, with its component %s or with the application; "+
		"associate one", n.decl.Component)
}

// effectiveProperties returns the properties of a target for one machine (TG-20).
func (a *app) effectiveProperties(i int32, t *Target) map[string]string {
	n := &a.nodes[i]
	address := a.hosts[n.host].address
	if address == "" {
		address = a.hostOf(a.rootOf(i)).address
	}

	properties := make(map[string]string, len(t.Properties)+len(n.decl.Data))
	for _, key := range sortedKeys(t.Properties) {
		properties[key] = ExpandIP(t.Properties[key], address)
	}

	for _, key := range sortedKeys(n.decl.Data) {
		properties[key] = n.decl.Data[key]
	}

	return properties
}

// ExpandIP replaces {{ ip }}, with or without spaces inside, by address.
func ExpandIP(text, address string) string {
	var b strings.Builder
	for {
		before, rest, ok := strings.Cut(text, "{{")
		if !ok {
			break
		}

		inside, after, closed := strings.Cut(rest, "}}")
		if !closed {
			break
		}

		b.WriteString(before)

		if strings.TrimSpace(inside) == "ip" {
			b.WriteString(address)
		} else {
			b.WriteString("{{" + inside + "}}")
		}

		text = after
	}

	return b.String() + text
}

// Targets returns all targets, sorted by id.
func (m *Manager) Targets() []Target {
	list := make([]Target, 0, len(m.targets))
	for _, id := range sortedKeys(m.targets) {
		list = append(list, *m.targets[id])
	}
	return list
}

// OfferedTargets returns the targets that are offered for an application: the targets without hints, and the targets
// with a hint for the application or its template (TG-15).
func (m *Manager) OfferedTargets(name string) []Target {
	a := m.apps[name]
	if a == nil {
		return nil
	}

	return slices.DeleteFunc(m.Targets(), func(t Target) bool {
		hints := m.hints[t.ID]
		return len(hints) > 0 && !slices.Contains(hints, owner{app: name}) &&
			!slices.Contains(hints, owner{template: a.template})
	})
}

// Associations returns the associations of an application, sorted by element.
func (m *Manager) Associations(name string) []Association { return m.associationsOf(owner{app: name}) }

// TemplateAssociations returns the associations of a template, sorted by element.
func (m *Manager) TemplateAssociations(id TemplateID) []Association {
	return m.associationsOf(owner{template: id})
}

// Hints returns the applications and templates that a target is meant for. A target without hints is meant for all of
// them.
func (m *Manager) Hints(id string) []Hint {
	var list []Hint
	for _, o := range m.hints[id] {
		list = append(list, Hint{Target: id, App: o.app, Template: o.template})
	}
	return list
}

// MachinesOnTarget returns the machines that use a target, application by application (MG-47). It includes the machines
// that are being created.
func (m *Manager) MachinesOnTarget(id string) []Machine {
	var list []Machine
	for _, name := range m.appNames() {
		a := m.apps[name]
		for k := range a.hosts {
			if h := &a.hosts[k]; h.node >= 0 && h.target != nil && h.target.id == id {
				list = append(list, a.describeMachine(int32(k)))
			}
		}
	}

	for _, s := range m.strays {
		if s.Target == id {
			list = append(list, s.Machine)
		}
	}

	return list
}

// MachineOf returns what a target must know about the machine at path. It reports false if the machine neither exists
// nor was requested.
func (m *Manager) MachineOf(name, path string) (Machine, bool) {
	a := m.apps[name]
	if a == nil {
		return Machine{}, false
	}

	i, ok := a.byPath[path]
	if !ok || !a.nodes[i].isMachine || !a.hostOf(i).acquired {
		return Machine{}, false
	}

	return a.describeMachine(a.nodes[i].host), true
}

// Association says which target an element uses.
type Association struct{ Element, Target string }
