package names

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// visitComponent collects the occurrences in a component.
func (col *collector) visitComponent(c *model.Component) {
	col.addTypeDeclaration(Component, c.Name, c.Origin)
	col.addRef(Component, c.Origin, c.Extends)

	for _, f := range c.Facets {
		col.addRef(Facet, c.Origin, f)
	}

	col.visitChildren(c.Origin, c.Children)
	col.visitExports(c.Name, c.Origin, c.Exports, func() ancestry { return col.ancestryOfComponent(c) })
	col.visitDefaultValues(c.Name, c.Origin, c.Exports)

	for _, i := range c.Imports {
		col.visitImport(c.Origin, i)
	}
}

// visitFacet collects the occurrences in a facet.
func (col *collector) visitFacet(f *model.Facet) {
	col.addTypeDeclaration(Facet, f.Name, f.Origin)

	for _, up := range f.Extends {
		col.addRef(Facet, f.Origin, up)
	}

	col.visitChildren(f.Origin, f.Children)
	col.visitExports(f.Name, f.Origin, f.Exports, func() ancestry { return col.ancestryOfFacet(f) })
	col.visitDefaultValues(f.Name, f.Origin, f.Exports)
}

func (col *collector) addTypeDeclaration(k Kind, name string, o model.Origin) {
	if name != "" && col.mayMatch(k, name) {
		col.addUse(Name{Kind: k, Text: name}, o.Place(o.Name), Declaration)
	}
}

func (col *collector) addRef(k Kind, o model.Origin, r model.Ref) {
	if r.Name != "" && col.mayMatch(k, r.Name) {
		col.addUse(Name{Kind: k, Text: r.Name}, o.Place(r.Span), Reference)
	}
}

func (col *collector) visitChildren(o model.Origin, list []model.Ref) {
	for _, r := range list {
		col.addRef(col.kindOfType(r.Name), o, r)
	}
}

// kindOfType returns whether a name is a component or a facet, in places where both are allowed (MOD-37).
func (col *collector) kindOfType(name string) Kind {
	if col.types.Component(name) == nil && col.types.Facet(name) != nil {
		return Facet
	}
	return Component
}

// addTypeName adds the name of a component or facet.
func (col *collector) addTypeName(name string, at source.Place, role Role) {
	if !col.restricted || col.name.Text == name {
		col.addUse(Name{Kind: col.kindOfType(name), Text: name}, at, role)
	}
}

// visitExports collects the occurrences in the variables of a type. A name may have the prefix of the type itself, or
// of the type that declares it (MOD-70 to MOD-72).
func (col *collector) visitExports(owner string, o model.Origin, list []model.Variable, inherited func() ancestry) {
	if owner == "" || !slices.ContainsFunc(list, func(v model.Variable) bool {
		return strings.IndexByte(v.Name, '.') >= 0 || col.mayMatchVariable(v.Name, owner, o.Place(v.Span))
	}) {
		return
	}

	from := inherited()
	for _, v := range list {
		prefix := ""
		local := v.Name
		if p, l := model.SplitName(v.Name); p != "" && (p == owner || from.has(v.Name)) {
			prefix = p
			local = l
			col.addTypeName(prefix, col.prefixPlace(o, v.Span, prefix), Reference)
		}

		at := o.Place(v.Span)
		if prefix != "" {
			at = col.localNamePlace(o, v.Span)
		}
		if col.mayMatchVariable(local, owner, at) {
			col.addExport(owner, v.Name, local, at, from)
		}
	}
}

// addExport adds one exported variable. It is a declaration if the variable is new, and a reference if it gives an
// inherited variable another value.
func (col *collector) addExport(owner, written, local string, at source.Place, from ancestry) {
	n := Name{Kind: Variable, Owner: owner, Text: local}
	role := Declaration
	if roots := from.redeclaredOwners(written); len(roots) > 0 {
		n.Owner = roots[0]
		role = Reference
	}

	col.addUse(col.canonicalVariable(n), at, role)
}

// visitImport collects the occurrences in one import: its prefix and, without a wildcard, its variable.
func (col *collector) visitImport(o model.Origin, i model.Import) {
	if i.External {
		if col.mayMatch(Prefix, i.Prefix) {
			col.addUse(Name{Kind: Prefix, Text: i.Prefix}, col.prefixPlace(o, i.Span, i.Prefix), Reference)
		}
		if i.Name != "*" && col.mayMatch(Alias, i.Name) {
			col.addUse(Name{Kind: Alias, Owner: i.Prefix, Text: i.Name}, col.localNamePlace(o, i.Span), Reference)
		}
		return
	}

	if !col.restricted || col.name.Text == i.Prefix {
		col.addTypeName(i.Prefix, col.prefixPlace(o, i.Span, i.Prefix), Reference)
	}

	if i.Name != "*" && col.mayMatchVariable(i.Name, i.Prefix, o.Place(i.Span)) {
		if at := col.localNamePlace(o, i.Span); col.isInScope(at) {
			col.addUse(col.exportedVariable(i.Prefix, i.Full()), at, Reference)
		}
	}
}

// prefixPlace returns the place of the text before the first dot of a name. The dot is searched for in the source,
// because the source may contain carriage returns (DSL-3).
func (col *collector) prefixPlace(o model.Origin, s source.Span, prefix string) source.Place {
	p := o.Place(s)
	if raw, ok := col.sourceText(p); ok {
		if n := strings.IndexByte(raw, '.'); n >= 0 {
			p.Span.End = p.Span.Start + n
			return p
		}
	}

	p.Span.End = p.Span.Start + len(prefix)
	return p
}

// localNamePlace returns the place of the text after the first dot of a name.
func (col *collector) localNamePlace(o model.Origin, s source.Span) source.Place {
	p := o.Place(s)
	if raw, ok := col.sourceText(p); ok {
		p.Span.Start += strings.IndexByte(raw, '.') + 1
	}
	return p
}

// sourceText returns the text at a place of a graph or instances file.
func (col *collector) sourceText(p source.Place) (string, bool) {
	f := col.Result.Files[p.File]
	if f == nil {
		return "", false
	}
	return p.Span.Of(f.Text), true
}
