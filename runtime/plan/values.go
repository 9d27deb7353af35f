package plan

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
)

// valueChange is an instance that stays, but gets other overrides.
type revalued struct {
	path   string
	reason i18n.Text
	decl   *model.Instance
	// withData is true if the data of the instance change too.
	withData bool
}

// compareOverrides compares the overrides of an existing instance with its overrides in the files. If the difference
// changes the effective values of the instance, it returns the reason for replacing the instance. Otherwise it returns
// the declaration that the manager should have. previous is the declaration in the previous files, or nil.
func (m *planner) ownValues(path string, old, now, said *model.Instance) (decl *model.Instance, replace i18n.Text) {
	if len(old.Overrides)+len(now.Overrides) == 0 {
		return old, ""
	}

	// Only the previous files can tell a port that was fixed from a port that the manager drew.
	if said != nil {
		for _, name := range m.randoms(now) {
			if port(said, name) != "" && port(now, name) == "" {
				return old, i18n.Textf("the value of %s is no longer set", name)
			}
		}
	}

	decl = m.withDrawnPorts(path, old, now)
	untouched := m.withoutPreviousPorts(old)
	if maps.Equal(values(untouched), values(decl)) {
		return decl, ""
	}

	g := m.want.App.Graph

	was := exports(m.have.Graph, path, old)
	is := exports(g, path, decl)
	byGraph := exports(g, path, untouched)
	random := m.randoms(now) // The manager may refuse such a port, which must not undeploy anything.
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(is)), slices.Sorted(maps.Keys(byGraph))) {
		if is[name] != was[name] && is[name] != byGraph[name] && !slices.Contains(random, name) {
			return old, difference("the value of %s", values(untouched), values(decl))
		}
	}

	return decl, ""
}

// withDrawnPorts returns a copy of old with the overrides of the files, and with the ports that the manager drew. A
// drawn port is kept for each random variable that has no value, or whose value is not free on the machine (MOD-122).
func (m *planner) withDrawnPorts(path string, old, now *model.Instance) *model.Instance {
	decl := *old
	decl.Overrides = now.Overrides

	unset := model.Unset(m.want.App.Graph, now)
	for _, name := range m.randoms(now) {
		fixed := port(now, name)
		isUsable := func() bool { return fixed == "" || fixed == port(old, name) || m.portFree(path, fixed) }
		if !slices.Contains(unset, name) && isUsable() {
			continue
		}

		named := func(o model.Override) bool { return local(o.Name) == name }
		drawn := slices.DeleteFunc(slices.Clone(old.Overrides), func(o model.Override) bool { return !named(o) })
		decl.Overrides = append(slices.DeleteFunc(slices.Clone(decl.Overrides), named), drawn...)
	}

	return &decl
}

// withoutPreviousPorts returns an instance without the drawn ports that the new graph does not need.
func (m *planner) withoutPreviousPorts(i *model.Instance) *model.Instance {
	if len(i.Overrides) == 0 {
		return i
	}

	decl := *i
	decl.Overrides = nil

	before := model.Unset(m.have.Graph, &decl)
	after := model.Unset(m.want.App.Graph, &decl)
	decl.Overrides = slices.DeleteFunc(slices.Clone(i.Overrides), func(o model.Override) bool {
		return slices.Contains(before, local(o.Name)) && !slices.Contains(after, local(o.Name))
	})

	return &decl
}

// isPortFree reports whether the manager would accept a fixed port for a random variable of the instance at path.
func (m *planner) portFree(path, value string) bool {
	if n, err := strconv.Atoi(value); err == nil && slices.Contains(model.ForbiddenPorts, n) {
		return false
	}

	machine := m.machineOf(path)
	holds := func(other string, i *model.Instance) bool {
		same := func(o model.Override) bool { return o.Value == value && slices.Contains(m.randoms(i), o.Name) }
		return other != path && slices.ContainsFunc(i.Overrides, same) && m.machineOf(other) == machine
	}

	for other, i := range model.Walk(m.have.Instances) {
		if holds(other, i) {
			return false
		}
	}

	return !slices.ContainsFunc(m.revalued, func(r revalued) bool { return holds(r.path, r.decl) })
}

// overrideValue returns the value that an instance gives to the variable with a local name, or "" if it gives none.
func port(i *model.Instance, name string) string {
	value := ""
	for _, o := range i.Overrides {
		takesPrecedence := value == "" || o.Name != name // A full name wins (MOD-112).
		if local(o.Name) == name && takesPrecedence {
			value = o.Value
		}
	}
	return value
}

// localName returns the name of a variable without its prefix.
func local(name string) string {
	_, local := model.SplitName(name)
	return local
}

// effectiveValues returns the effective exports of an instance, by name. Addresses are ignored. References are not
// resolved, because a value that changes through a reference replaces no instance.
func exports(g *model.Graph, path string, i *model.Instance) map[string]string {
	return byVariable(model.EffectiveExports(g, path, i, ""))
}

// comparableValues returns the values of variables by name, in a form that is only meant for comparisons. No value is
// "", so a missing variable differs from every other.
func byVariable(vars []model.Variable) map[string]string {
	all := make(map[string]string, len(vars))
	for _, v := range model.WithAddress(vars, "-") {
		all[v.Name] = strconv.FormatBool(v.Value.Set) + v.Value.Text
	}
	return all
}

// recordValueChange records the new declaration of an instance that stays, if its overrides or its data change.
func (m *planner) revalue(path string, old, decl *model.Instance) {
	if old == decl {
		return
	}

	data := otherData(old, decl)
	if reason := cmp.Or(difference("the value of %s", values(old), values(decl)), data); reason != "" {
		m.revalued = append(m.revalued, revalued{path, reason, decl, data != ""})
	}
}

// addValueSteps adds the steps that change the overrides of the instances that stay. They come before the change of the
// graph, so that a plan made after an interruption does not mistake a value of the new graph for a value that the
// instance has changed.
func (m *planner) setValues(after []int) {
	for _, r := range m.revalued {
		op := manager.SetValues{Path: r.path, Overrides: r.decl.Overrides}
		if r.withData {
			op.Data = r.decl.Data
			op.WithData = true
		}
		m.before = append(m.before, m.step(Step{Kind: Values, Path: r.path, Reason: r.reason, Op: op}, after...))
	}
}
