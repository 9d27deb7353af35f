package names

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// consumers collects the types that the property "for" of an instance names (MOD-117).
func (b *book) consumers(i *model.Instance) {
	o := model.ForOverride(b.types, i)
	if o == nil {
		return
	}

	at := i.Place(o.ValueSpan)
	raw, _ := b.raw(at)
	for _, t := range model.ForTypes(strings.ReplaceAll(raw, `"`, " ")) {
		b.typeName(t.Name, part(at, t.Span.Start, t.Span.End), Reference)
	}
}

// defaults collects the references in the values of the variables of a type.
func (b *book) defaults(owner string, o model.Origin, list []model.Variable) {
	for _, v := range list {
		b.references(owner, v.Value.Text, o.Place(v.ValueSpan))
	}
}

// references collects the names between "$(" and ")" in a value of a type or of one of its instances (MOD-118).
func (b *book) references(owner, value string, in source.Place) {
	if !strings.Contains(value, "$(") || !b.about(Component, Facet, Variable) || !b.here(in) {
		return
	}

	raw, _ := b.raw(in)
	for ref := range model.References(raw) {
		known := len(b.out)
		b.reference(owner, ref.Name, part(in, ref.Span.Start, ref.Span.End))

		// The components that inherit the value mostly agree on its meaning.
		found := slices.Clone(b.out[known:])
		b.out = b.out[:known]
		for _, u := range found {
			if !slices.ContainsFunc(b.out[known:], func(other Use) bool { return other.Place == u.Place }) {
				b.out = append(b.out, u)
			}
		}
	}
}

// addReference adds the variable that a reference means for a type, or else for the components that inherit its value.
func (b *book) reference(owner, name string, at source.Place) {
	c := b.types.Component(owner)
	f := b.types.Facet(owner)
	switch {
	case c != nil && b.referenceOf(c, name, at):
	case c == nil && f != nil && b.ownReference(owner, b.types.FacetExports(f), name, at):
	default:
		for _, heir := range b.heirsOf(owner, map[string]bool{}) {
			b.referenceOf(heir, name, at)
		}
	}
}

// addComponentReference adds a reference to a variable of a component or of a component above it. It returns false if
// there is no such variable.
func (b *book) referenceOf(c *model.Component, name string, at source.Place) bool {
	if b.ownReference(c.Name, b.types.Exports(c), name, at) {
		return true
	}

	targets := b.types.Targets(c, name)
	for _, t := range targets {
		start := len(model.AncestorPrefix)
		b.typeName(t.Named.Name, part(at, start, start+len(t.Named.Name)), Reference)
		exports := b.types.Exports(t.Component)
		full := exports[model.Referred(t.Component.Name, exports, t.Local)].Name
		b.note(b.variable(t.Component.Name, full), part(at, len(name)-len(t.Local), len(name)), Reference)
	}

	return len(targets) > 0
}

// addOwnReference adds a reference to one of the exports of a type. It returns false if there is no such export.
func (b *book) ownReference(owner string, exports []model.Variable, name string, at source.Place) bool {
	k := model.Referred(owner, exports, name)
	if k < 0 {
		return false
	}

	prefix, local := model.SplitName(exports[k].Name)
	if name == exports[k].Name && prefix != "" {
		b.typeName(prefix, part(at, 0, len(prefix)), Reference)
	}

	b.note(b.variable(owner, exports[k].Name), part(at, len(name)-len(local), len(name)), Reference)
	return true
}
