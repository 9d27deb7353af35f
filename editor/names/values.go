package names

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// visitConsumers collects the types that the property "for" of an instance names (MOD-117).
func (col *collector) visitConsumers(i *model.Instance) {
	o := model.ForOverride(col.types, i)
	if o == nil {
		return
	}

	at := i.Place(o.ValueSpan)
	raw, _ := col.sourceText(at)
	for _, t := range model.ForTypes(strings.ReplaceAll(raw, `"`, " ")) {
		col.addTypeName(t.Name, subPlace(at, t.Span.Start, t.Span.End), Reference)
	}
}

// visitDefaultValues collects the references in the values of the variables of a type.
func (col *collector) visitDefaultValues(owner string, o model.Origin, list []model.Variable) {
	for _, v := range list {
		col.visitValueReferences(owner, v.Value.Text, o.Place(v.ValueSpan))
	}
}

// visitValueReferences collects the names between "$(" and ")" in a value of a type or of one of its instances
// (MOD-118).
func (col *collector) visitValueReferences(owner, value string, in source.Place) {
	if !strings.Contains(value, "$(") || !col.wantsKind(Component, Facet, Variable) || !col.isInScope(in) {
		return
	}

	raw, _ := col.sourceText(in)
	for ref := range model.References(raw) {
		known := len(col.uses)
		col.addReference(owner, ref.Name, subPlace(in, ref.Span.Start, ref.Span.End))

		// The components that inherit the value mostly agree on its meaning.
		found := slices.Clone(col.uses[known:])
		col.uses = col.uses[:known]
		for _, u := range found {
			if !slices.ContainsFunc(col.uses[known:], func(other Use) bool { return other.Place == u.Place }) {
				col.uses = append(col.uses, u)
			}
		}
	}
}

// addReference adds the variable that a reference means for a type, or else for the components that inherit its value.
func (col *collector) addReference(owner, name string, at source.Place) {
	c := col.types.Component(owner)
	f := col.types.Facet(owner)
	switch {
	case c != nil && col.addComponentReference(c, name, at):
	case c == nil && f != nil && col.addOwnReference(owner, col.types.FacetExports(f), name, at):
	default:
		for _, heir := range col.collectHeirs(owner, map[string]bool{}) {
			col.addComponentReference(heir, name, at)
		}
	}
}

// addComponentReference adds a reference to a variable of a component or of a component above it. It returns false if
// there is no such variable.
func (col *collector) addComponentReference(c *model.Component, name string, at source.Place) bool {
	if col.addOwnReference(c.Name, col.types.Exports(c), name, at) {
		return true
	}

	targets := col.types.Targets(c, name)
	for _, t := range targets {
		start := len(model.AncestorPrefix)
		col.addTypeName(t.Named.Name, subPlace(at, start, start+len(t.Named.Name)), Reference)
		exports := col.types.Exports(t.Component)
		full := exports[model.Referred(t.Component.Name, exports, t.Local)].Name
		col.addUse(col.exportedVariable(t.Component.Name, full),
			subPlace(at, len(name)-len(t.Local), len(name)), Reference)
	}

	return len(targets) > 0
}

// addOwnReference adds a reference to one of the exports of a type. It returns false if there is no such export.
func (col *collector) addOwnReference(owner string, exports []model.Variable, name string, at source.Place) bool {
	k := model.Referred(owner, exports, name)
	if k < 0 {
		return false
	}

	prefix, local := model.SplitName(exports[k].Name)
	if name == exports[k].Name && prefix != "" {
		col.addTypeName(prefix, subPlace(at, 0, len(prefix)), Reference)
	}

	col.addUse(col.exportedVariable(owner, exports[k].Name), subPlace(at, len(name)-len(local), len(name)), Reference)
	return true
}
