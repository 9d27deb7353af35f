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
type valueChange struct {
	path   string
	reason i18n.Text
	decl   *model.Instance
	// withData is true if the data of the instance change too.
	withData bool
}

// compareOverrides compares the overrides of an existing instance with its overrides in the files. If the difference
// changes the effective values of the instance, it returns the reason for replacing the instance. Otherwise it returns
// the declaration that the manager should have. previous is the declaration in the previous files, or nil.
func (p *planner) compareOverrides(
	path string, old, wanted, previous *model.Instance,
) (decl *model.Instance, replaceReason i18n.Text) {
	if len(old.Overrides)+len(wanted.Overrides) == 0 {
		return old, ""
	}

	// Only the previous files can tell a port that was fixed from a port that the manager drew.
	if previous != nil {
		for _, name := range p.randomPortNames(wanted) {
			if overrideValue(previous, name) != "" && overrideValue(wanted, name) == "" {
				return old, i18n.Textf("the value of %s is no longer set", name)
			}
		}
	}

	decl = p.withDrawnPorts(path, old, wanted)
	untouched := p.withoutPreviousPorts(old)
	if maps.Equal(overrideValues(untouched), overrideValues(decl)) {
		return decl, ""
	}

	g := p.want.App.Graph

	oldValues := effectiveValues(p.have.Graph, path, old)
	newValues := effectiveValues(g, path, decl)
	valuesWithOldOverrides := effectiveValues(g, path, untouched)
	random := p.randomPortNames(wanted) // The manager may refuse such a port, which must not undeploy anything.
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(newValues)),
		slices.Sorted(maps.Keys(valuesWithOldOverrides))) {
		if newValues[name] != oldValues[name] &&
			newValues[name] != valuesWithOldOverrides[name] && !slices.Contains(random, name) {
			return old, describeFirstDifference("the value of %s", overrideValues(untouched), overrideValues(decl))
		}
	}

	return decl, ""
}

// withDrawnPorts returns a copy of old with the overrides of the files, and with the ports that the manager drew. A
// drawn port is kept for each random variable that has no value, or whose value is not free on the machine (MOD-122).
func (p *planner) withDrawnPorts(path string, old, wanted *model.Instance) *model.Instance {
	decl := *old
	decl.Overrides = wanted.Overrides

	unset := model.Unset(p.want.App.Graph, wanted)
	for _, name := range p.randomPortNames(wanted) {
		fixed := overrideValue(wanted, name)
		isUsable := func() bool { return fixed == "" || fixed == overrideValue(old, name) || p.isPortFree(path, fixed) }
		if !slices.Contains(unset, name) && isUsable() {
			continue
		}

		named := func(o model.Override) bool { return localName(o.Name) == name }
		drawn := slices.DeleteFunc(slices.Clone(old.Overrides), func(o model.Override) bool { return !named(o) })
		decl.Overrides = append(slices.DeleteFunc(slices.Clone(decl.Overrides), named), drawn...)
	}

	return &decl
}

// withoutPreviousPorts returns an instance without the drawn ports that the new graph does not need.
func (p *planner) withoutPreviousPorts(i *model.Instance) *model.Instance {
	if len(i.Overrides) == 0 {
		return i
	}

	decl := *i
	decl.Overrides = nil

	before := model.Unset(p.have.Graph, &decl)
	after := model.Unset(p.want.App.Graph, &decl)
	decl.Overrides = slices.DeleteFunc(slices.Clone(i.Overrides), func(o model.Override) bool {
		return slices.Contains(before, localName(o.Name)) && !slices.Contains(after, localName(o.Name))
	})

	return &decl
}

// isPortFree reports whether the manager would accept a fixed port for a random variable of the instance at path.
func (p *planner) isPortFree(path, value string) bool {
	if n, err := strconv.Atoi(value); err == nil && slices.Contains(model.ForbiddenPorts, n) {
		return false
	}

	machine := p.machineOf(path)
	holds := func(other string, i *model.Instance) bool {
		same := func(o model.Override) bool { return o.Value == value && slices.Contains(p.randomPortNames(i), o.Name) }
		return other != path && slices.ContainsFunc(i.Overrides, same) && p.machineOf(other) == machine
	}

	for other, i := range model.Walk(p.have.Instances) {
		if holds(other, i) {
			return false
		}
	}

	return !slices.ContainsFunc(p.valueChanges, func(r valueChange) bool { return holds(r.path, r.decl) })
}

// overrideValue returns the value that an instance gives to the variable with a local name, or "" if it gives none.
func overrideValue(i *model.Instance, name string) string {
	value := ""
	for _, o := range i.Overrides {
		takesPrecedence := value == "" || o.Name != name // A full name wins (MOD-112).
		if localName(o.Name) == name && takesPrecedence {
			value = o.Value
		}
	}
	return value
}

// localName returns the name of a variable without its prefix.
func localName(name string) string {
	_, local := model.SplitName(name)
	return local
}

// effectiveValues returns the effective exports of an instance, by name. Addresses are ignored. References are not
// resolved, because a value that changes through a reference replaces no instance.
func effectiveValues(g *model.Graph, path string, i *model.Instance) map[string]string {
	return comparableValues(model.EffectiveExports(g, path, i, ""))
}

// comparableValues returns the values of variables by name, in a form that is only meant for comparisons. No value is
// "", so a missing variable differs from every other.
func comparableValues(vars []model.Variable) map[string]string {
	all := make(map[string]string, len(vars))
	for _, v := range model.WithAddress(vars, "-") {
		all[v.Name] = strconv.FormatBool(v.Value.Set) + v.Value.Text
	}
	return all
}

// recordValueChange records the new declaration of an instance that stays, if its overrides or its data change.
func (p *planner) recordValueChange(path string, old, decl *model.Instance) {
	if old == decl {
		return
	}

	data := describeDataChange(old, decl)
	if reason := cmp.Or(describeFirstDifference("the value of %s",
		overrideValues(old), overrideValues(decl)), data); reason != "" {
		p.valueChanges = append(p.valueChanges, valueChange{path, reason, decl, data != ""})
	}
}

// addValueSteps adds the steps that change the overrides of the instances that stay. They come before the change of the
// graph, so that a plan made after an interruption does not mistake a value of the new graph for a value that the
// instance has changed.
func (p *planner) addValueSteps(after []int) {
	for _, r := range p.valueChanges {
		op := manager.SetValues{Path: r.path, Overrides: r.decl.Overrides}
		if r.withData {
			op.Data = r.decl.Data
			op.WithData = true
		}
		p.prerequisites = append(p.prerequisites,
			p.addStep(Step{Kind: Values, Path: r.path, Reason: r.reason, Op: op}, after...))
	}
}
