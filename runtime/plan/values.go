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

// revalued is an instance that stays, with other overrides.
type revalued struct {
	path     string
	reason   i18n.Text
	decl     *model.Instance
	withData bool
}

// ownValues compares the overrides of an instance with those in the files. If they change what the instance ends up
// with, it returns why the instance is replaced. Otherwise it returns the declaration that the manager should have.
func (m *planner) ownValues(path string, old, now, said *model.Instance) (decl *model.Instance, replace i18n.Text) {
	if len(old.Overrides)+len(now.Overrides) == 0 {
		return old, ""
	}

	if said != nil { // only the former files tell a port that was fixed from one that was drawn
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
	random := m.randoms(now) // the manager may refuse such a port, which must not undeploy anything
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(is)), slices.Sorted(maps.Keys(byGraph))) {
		if is[name] != was[name] && is[name] != byGraph[name] && !slices.Contains(random, name) {
			return old, difference("the value of %s", values(untouched), values(decl))
		}
	}

	return decl, ""
}

// withDrawnPorts returns an instance with the overrides of the files, and with the ports that the manager drew: for
// random variables without a value, and for those whose value is not free on the machine (MOD-122).
func (m *planner) withDrawnPorts(path string, old, now *model.Instance) *model.Instance {
	decl := *old
	decl.Overrides = now.Overrides

	unset := model.Unset(m.want.App.Graph, now)
	for _, name := range m.randoms(now) {
		fixed := port(now, name)
		if !slices.Contains(unset, name) && (fixed == "" || fixed == port(old, name) || m.portFree(path, fixed)) {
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

// portFree reports whether the manager would accept a fixed port for a random variable of the instance at a path.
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

// port returns the value that an instance gives to a variable, by its local name; "" for none.
func port(i *model.Instance, name string) string {
	value := ""
	for _, o := range i.Overrides {
		if local(o.Name) == name && (value == "" || o.Name != name) { // a full name wins (MOD-112)
			value = o.Value
		}
	}
	return value
}

func local(name string) string {
	_, local := model.SplitName(name)
	return local
}

// exports returns the values that an instance ends up with, by name. Addresses do not count. References are not
// replaced, because a value that changes through one replaces nothing.
func exports(g *model.Graph, path string, i *model.Instance) map[string]string {
	return byVariable(model.EffectiveExports(g, path, i, ""))
}

// byVariable returns values by name, in a form for comparisons: no variable has the text "".
func byVariable(vars []model.Variable) map[string]string {
	all := make(map[string]string, len(vars))
	for _, v := range model.WithAddress(vars, "-") {
		all[v.Name] = strconv.FormatBool(v.Value.Set) + v.Value.Text
	}
	return all
}

// revalue records the declaration of an instance that stays, if its overrides change.
func (m *planner) revalue(path string, old, decl *model.Instance) {
	if old == decl {
		return
	}

	data := otherData(old, decl)
	if reason := cmp.Or(difference("the value of %s", values(old), values(decl)), data); reason != "" {
		m.revalued = append(m.revalued, revalued{path, reason, decl, data != ""})
	}
}

// setValues changes the overrides of instances that stay. That comes before the change of the graph, so that the plan
// after an interruption does not take a value of the new graph for one that the instance changed.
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
