package graph

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/near"
)

// describeType describes a component or a facet. If both have the name, facet selects which.
func (q *hoverQuery) describeType(name string, facet bool) string {
	c := q.types.Component(name)
	f := q.types.Facet(name)
	switch {
	case f != nil && (facet || c == nil):
		return q.describeFacet(f)
	case c != nil:
		return q.describeComponent(c)
	case name == "":
		return ""
	}

	return q.describeUnknownType(name)
}

// describeUnknownType returns a text that says that no type has the name, and suggests similar names (DIA-45).
func (q *hoverQuery) describeUnknownType(name string) string {
	var known []string
	for _, c := range q.types.Components() {
		known = append(known, c.Name)
	}

	known = append(known, facetNames(q.types.Facets())...)
	var s render.Sheet
	s.Add(q.translate("Nothing declares %s.", code(name)))
	s.Fact(q.translate("Near it"), q.formatNames(near.Names(name, known)))

	return s.String()
}

// describeComponent returns the Markdown of the hover for a component: its documentation, installer, relations to other
// types, exports, imports and instances.
func (q *hoverQuery) describeComponent(c *model.Component) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s — %s", q.translate("component"), code(c.Name), code(c.File)))
	s.Add(render.EscapeMarkdown(q.typeDoc(c.Name)))
	s.Fact(q.translate("Installer"), q.installerOf(c))

	if supers := q.types.Supers(c); len(supers) > 1 {
		s.Fact(q.translate("Extends"), q.formatNames(typeNames(supers[1:])))
	}

	s.Fact(q.translate("Extended by"), q.formatNames(typeNames(q.types.Subs(c))))
	s.Fact(q.translate("Facets"), q.formatNames(facetNames(q.types.FacetsOf(c))))
	s.Fact(q.translate("Runs on"), q.formatNames(typeNames(q.types.Ancestors(c))))
	s.Fact(q.translate("May hold"), q.formatNames(typeNames(q.types.Children(c))))
	q.listExports(&s, c)
	q.listImports(&s, c)
	s.Fact(q.translate("Imported by"), q.formatNames(q.importers(c.Name, "")))

	own := func(i *model.Instance) bool { return i.Component == c.Name }
	s.Fact(q.translate("Instances"), q.pathList(q.instancesOf(own, render.Max)))

	return s.String()
}

// installerOf returns the effective installer and the type that sets it (MOD-50).
func (q *hoverQuery) installerOf(c *model.Component) string {
	name := q.types.Installer(c)
	if name == "" {
		return q.translate("none, so its recipe does not run")
	}
	if c.Installer.Name == name {
		return code(name)
	}

	for _, super := range q.types.Supers(c) {
		if super.Installer.Name != "" {
			return q.translate("%s, from %s", code(name), code(super.Name))
		}
	}

	for _, f := range q.types.FacetsOf(c) {
		if f.Installer.Name == name {
			return q.translate("%s, from %s", code(name), code(f.Name))
		}
	}

	return code(name)
}

// listExports lists all variables that a component exports under its own name (MOD-72).
func (q *hoverQuery) listExports(s *render.Sheet, c *model.Component) {
	list := exportsWithPrefix(q.types.Exports(c), c.Name)
	if len(list) == 0 {
		return
	}

	s.Add("**" + q.translate("Exports") + "**")

	for i, v := range list {
		if i == render.Max {
			s.Item(q.translate("and %d more", len(list)-i))
			return
		}

		line := q.formatAssignment(v)
		if from := q.originOf(c, v); from != "" {
			line += ", " + q.translate("from %s", code(from))
		}

		s.Item(line)
	}
}

// formatAssignment returns a variable with its value.
func (d *document) formatAssignment(v model.Variable) string {
	if hasFixedValue(v) {
		return code(v.Name) + " = " + code(d.valueText(v))
	}
	return d.translate("%s: %s", code(v.Name), d.valueText(v))
}

// originOf returns the type from which a component inherits a variable, or "" if it declares the variable itself.
func (q *hoverQuery) originOf(c *model.Component, v model.Variable) string {
	_, local := model.SplitName(v.Name)

	if slices.ContainsFunc(c.Exports,
		func(own model.Variable) bool { return model.FullName(c.Name, own.Name) == v.Name }) {
		return ""
	}

	for _, other := range q.types.Exports(c) {
		prefix, name := model.SplitName(other.Name)
		if name == local && prefix != c.Name && other.Value == v.Value {
			return prefix
		}
	}

	return ""
}

// listImports adds the imports of a component to the sheet, each with the components that export it. It lists at most
// render.Max imports, and adds nothing if there are none.
func (q *hoverQuery) listImports(s *render.Sheet, c *model.Component) {
	list := q.types.Imports(c)
	if len(list) == 0 {
		return
	}

	s.Add("**" + q.translate("Imports") + "**")

	for i, imp := range list {
		if i == render.Max {
			s.Item(q.translate("and %d more", len(list)-i))
			return
		}

		line := code(imp.Full())
		switch by := typeNames(q.exporters(imp)); {
		case imp.External:
			line += ", " + q.translate("from another application")
		case len(by) == 0:
			line += ", " + q.translate("which no component exports")
		default:
			line += " ← " + q.formatNames(by)
		}

		if imp.Optional {
			line += " " + keywordOptional
		}

		s.Item(line)
	}
}

// describeFacet returns the Markdown of the hover for a facet: its documentation, the facets that it extends, its
// components, children, exports and importers.
func (q *hoverQuery) describeFacet(f *model.Facet) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s — %s", q.translate("facet"), code(f.Name), code(f.File)))
	s.Add(render.EscapeMarkdown(f.Doc))
	s.Fact(q.translate("Extends"), q.formatNames(facetNames(q.types.SuperFacets(f))))

	if members := typeNames(q.types.Members(f)); len(members) > 0 {
		s.Fact(q.translate("Components"), q.formatNames(members))
	} else {
		s.Add(q.translate("No component has this facet."))
	}

	s.Fact(q.translate("May hold"), q.formatNames(refNames(f.Children)))

	if list := q.types.FacetExports(f); len(list) > 0 {
		s.Add("**" + q.translate("Exports") + "**")

		for i, v := range list {
			if i == render.Max {
				s.Item(q.translate("and %d more", len(list)-i))
				break
			}
			s.Item(q.formatAssignment(v))
		}
	}

	s.Fact(q.translate("Imported by"), q.formatNames(q.importers(f.Name, "")))
	return s.String()
}

// describeVariable describes an exported variable: its value under each of its names, and the components that import
// it.
func (q *hoverQuery) describeVariable(owner, written string) string {
	full := model.FullName(owner, written)
	_, local := model.SplitName(full)
	exporters := bind.Providers(q.types, owner)
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", q.translate("variable"), code(full)))
	q.explainRuntimeValue(&s, owner, full)
	q.listPublishedValues(&s, exporters, owner, local)

	if len(exporters) == 0 {
		s.Add(q.translate("No component publishes it."))
	}

	d := q.Result.App.Descriptor
	for _, e := range d.Exports {
		if e.Variable == full {
			s.Fact(q.translate("Other applications import it as"), code(d.ExportsPrefix+"."+e.Alias))
		}
	}

	by := q.importers(owner, local)
	s.Fact(q.translate("Imported by"), q.formatNames(by))
	if len(by) == 0 {
		s.Add(q.translate("No component imports it as %s.", code(full)))
	}

	return s.String()
}

// explainRuntimeValue explains values that are not written in the file.
func (q *hoverQuery) explainRuntimeValue(s *render.Sheet, owner, full string) {
	for _, v := range q.ownExports(owner) {
		switch {
		case v.Name != full:
		case model.IsNetworkName(full):
			s.Add(q.explainNetwork())
		case v.Random:
			s.Add(q.explainRandom(v.Kind))
		case !v.Value.Set:
			s.Add(q.translate("It has no value in the graph: each instance must give it one."))
		}
	}
}

// listPublishedValues lists the values of a variable under all names with which it is exported, its own name first. It
// adds the exporting components if the name does not show them.
func (q *hoverQuery) listPublishedValues(s *render.Sheet, exporters []*model.Component, owner, local string) {
	var lines []string
	by := map[string][]string{}
	for _, c := range exporters {
		for _, v := range q.types.Exports(c) {
			prefix, name := model.SplitName(v.Name)
			if name != local || (model.IsNetworkName(v.Name) && prefix != owner) {
				continue
			}

			line := q.formatAssignment(v)
			if _, again := by[line]; !again {
				lines = append(lines, line)
			}

			by[line] = append(by[line], c.Name)
		}
	}

	own := func(line string) bool { return strings.HasPrefix(line, code(owner+"."+local)) }
	slices.SortStableFunc(lines, func(a, b string) int {
		if own(a) != own(b) && own(a) {
			return -1
		} else if own(a) != own(b) {
			return 1
		}
		return strings.Compare(a, b)
	})

	for i, line := range lines {
		if i == render.Max {
			s.Item("…")
			return
		}

		if who := by[line]; len(who) > 1 || !strings.HasPrefix(line, code(who[0]+"."+local)) {
			line += ", " + q.translate("published by %s", q.formatNames(who))
		}

		s.Item(line)
	}
}

// describeProviders describes the types and instances that satisfy an import (MOD-140, MOD-147).
func (q *hoverQuery) describeProviders(i model.Import) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", q.translate("import"), code(i.Full())))

	by := q.exporters(i)
	if len(by) == 0 {
		s.Add(q.translate("No component exports it, so components that need it can never start."))
		var known []string
		for _, v := range q.ownExports(i.Prefix) {
			known = append(known, v.Name)
		}

		s.Fact(q.translate("Near it"), q.formatNames(near.Names(i.Full(), known)))
		s.Fact(q.translate("%s exports", code(i.Prefix)), q.formatNames(known))
		return s.String()
	}

	if i.Optional {
		s.Add(q.translate("The instance starts without it, and is updated when it becomes available."))
	} else {
		s.Add(q.translate("The instance starts only when another one exports %s.", code(i.Prefix)))
	}

	q.listImportedValues(&s, i, by)
	consumers := q.types.Components()
	if owner, inside := q.innermostBlock(); inside && q.types.Component(nameOf(owner)) != nil {
		c := q.types.Component(nameOf(owner))
		consumers = append([]*model.Component{c}, q.types.Subs(c)...)
	}

	paths, all := q.instancesOf(q.providerFilter(by, consumers...), render.Max)
	s.Fact(q.translate("Instances that answer"), q.pathList(paths, all))
	if all == 0 {
		s.Add(q.translate("No instance answers yet."))
	}

	return s.String()
}

// listImportedValues lists the imported values.
func (q *hoverQuery) listImportedValues(s *render.Sheet, i model.Import, by []*model.Component) {
	told := map[string]bool{}
	s.Fact(q.translate("Exported by"), q.formatNames(typeNames(by)))
	for _, c := range by {
		for _, v := range exportsWithPrefix(q.types.Exports(c), i.Prefix) {
			line := q.formatAssignment(v)
			if (i.Name != "*" && v.Name != i.Full()) || told[line] {
				continue
			}

			if len(told) == render.Max {
				s.Item("…")
				return
			}

			told[line] = true
			s.Item(line)
		}
	}
}

// describeExternalImport describes the open application that exports a prefix (MOD-133).
func (q *hoverQuery) describeExternalImport(i model.Import) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", q.translate("external import"), code(i.Full())))
	s.Add(q.translate("Another application answers it: the prefix %s must be bound to it when both run.",
		code(i.Prefix)))

	found := false
	for _, n := range q.Beside {
		if n.Result == nil || n.Result.App == nil || n.Result.App.Descriptor.ExportsPrefix != i.Prefix {
			continue
		}

		d := n.Result.App.Descriptor
		found = true
		s.Fact(q.translate("Application"), render.EscapeMarkdown(d.DisplayName))

		for _, e := range d.Exports {
			if i.Name == "*" || e.Alias == i.Name {
				s.Item(code(i.Prefix+"."+e.Alias) + " ← " + code(e.Variable))
			}
		}
	}

	if !found {
		s.Add(q.translate("None of the open applications exports under this prefix."))
	}

	return strings.TrimSpace(s.String())
}
