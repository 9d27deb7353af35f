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
func (l *hoverQuery) typ(name string, facet bool) string {
	c := l.types.Component(name)
	f := l.types.Facet(name)
	switch {
	case f != nil && (facet || c == nil):
		return l.facet(f)
	case c != nil:
		return l.component(c)
	case name == "":
		return ""
	}

	return l.unknownType(name)
}

// describeUnknownType returns a text that says that no type has the name, and suggests similar names (DIA-45).
func (l *hoverQuery) unknownType(name string) string {
	var known []string
	for _, c := range l.types.Components() {
		known = append(known, c.Name)
	}

	known = append(known, facetNames(l.types.Facets())...)
	var s render.Sheet
	s.Add(l.translate("Nothing declares %s.", code(name)))
	s.Fact(l.translate("Near it"), l.names(near.Names(name, known)))

	return s.String()
}

func (l *hoverQuery) component(c *model.Component) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s — %s", l.translate("component"), code(c.Name), code(c.File)))
	s.Add(render.Prose(l.doc(c.Name)))
	s.Fact(l.translate("Installer"), l.installerOf(c))

	if supers := l.types.Supers(c); len(supers) > 1 {
		s.Fact(l.translate("Extends"), l.names(typeNames(supers[1:])))
	}

	s.Fact(l.translate("Extended by"), l.names(typeNames(l.types.Subs(c))))
	s.Fact(l.translate("Facets"), l.names(facetNames(l.types.FacetsOf(c))))
	s.Fact(l.translate("Runs on"), l.names(typeNames(l.types.Ancestors(c))))
	s.Fact(l.translate("May hold"), l.names(typeNames(l.types.Children(c))))
	l.exportLines(&s, c)
	l.importLines(&s, c)
	s.Fact(l.translate("Imported by"), l.names(l.importers(c.Name, "")))

	own := func(i *model.Instance) bool { return i.Component == c.Name }
	s.Fact(l.translate("Instances"), l.pathList(l.instancesOf(own, render.Max)))

	return s.String()
}

// installerOf returns the effective installer and the type that sets it (MOD-50).
func (l *hoverQuery) installerOf(c *model.Component) string {
	name := l.types.Installer(c)
	if name == "" {
		return l.translate("none, so its recipe does not run")
	}
	if c.Installer.Name == name {
		return code(name)
	}

	for _, super := range l.types.Supers(c) {
		if super.Installer.Name != "" {
			return l.translate("%s, from %s", code(name), code(super.Name))
		}
	}

	for _, f := range l.types.FacetsOf(c) {
		if f.Installer.Name == name {
			return l.translate("%s, from %s", code(name), code(f.Name))
		}
	}

	return code(name)
}

// exportLines lists all variables that a component exports under its own name (MOD-72).
func (l *hoverQuery) exportLines(s *render.Sheet, c *model.Component) {
	list := under(l.types.Exports(c), c.Name)
	if len(list) == 0 {
		return
	}

	s.Add("**" + l.translate("Exports") + "**")

	for i, v := range list {
		if i == render.Max {
			s.Item(l.translate("and %d more", len(list)-i))
			return
		}

		line := l.equation(v)
		if from := l.originOf(c, v); from != "" {
			line += ", " + l.translate("from %s", code(from))
		}

		s.Item(line)
	}
}

// equation returns a variable with its value.
func (p *page) equation(v model.Variable) string {
	if fixed(v) {
		return code(v.Name) + " = " + code(p.valueText(v))
	}
	return p.translate("%s: %s", code(v.Name), p.valueText(v))
}

// originOf returns the type from which a component inherits a variable, or "" if it declares the variable itself.
func (l *hoverQuery) originOf(c *model.Component, v model.Variable) string {
	_, local := model.SplitName(v.Name)

	if slices.ContainsFunc(c.Exports,
		func(own model.Variable) bool { return model.FullName(c.Name, own.Name) == v.Name }) {
		return ""
	}

	for _, other := range l.types.Exports(c) {
		prefix, name := model.SplitName(other.Name)
		if name == local && prefix != c.Name && other.Value == v.Value {
			return prefix
		}
	}

	return ""
}

func (l *hoverQuery) importLines(s *render.Sheet, c *model.Component) {
	list := l.types.Imports(c)
	if len(list) == 0 {
		return
	}

	s.Add("**" + l.translate("Imports") + "**")

	for i, imp := range list {
		if i == render.Max {
			s.Item(l.translate("and %d more", len(list)-i))
			return
		}

		line := code(imp.Full())
		switch by := typeNames(l.exporters(imp)); {
		case imp.External:
			line += ", " + l.translate("from another application")
		case len(by) == 0:
			line += ", " + l.translate("which no component exports")
		default:
			line += " ← " + l.names(by)
		}

		if imp.Optional {
			line += " " + optional
		}

		s.Item(line)
	}
}

func (l *hoverQuery) facet(f *model.Facet) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s — %s", l.translate("facet"), code(f.Name), code(f.File)))
	s.Add(render.Prose(f.Doc))
	s.Fact(l.translate("Extends"), l.names(facetNames(l.types.SuperFacets(f))))

	if members := typeNames(l.types.Members(f)); len(members) > 0 {
		s.Fact(l.translate("Components"), l.names(members))
	} else {
		s.Add(l.translate("No component has this facet."))
	}

	s.Fact(l.translate("May hold"), l.names(refNames(f.Children)))

	if list := l.types.FacetExports(f); len(list) > 0 {
		s.Add("**" + l.translate("Exports") + "**")

		for i, v := range list {
			if i == render.Max {
				s.Item(l.translate("and %d more", len(list)-i))
				break
			}
			s.Item(l.equation(v))
		}
	}

	s.Fact(l.translate("Imported by"), l.names(l.importers(f.Name, "")))
	return s.String()
}

// variable describes an exported variable: its value under each of its names, and the components that import it.
func (l *hoverQuery) variable(owner, written string) string {
	full := model.FullName(owner, written)
	_, local := model.SplitName(full)
	exporters := bind.Providers(l.types, owner)
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", l.translate("variable"), code(full)))
	l.nature(&s, owner, full)
	l.published(&s, exporters, owner, local)

	if len(exporters) == 0 {
		s.Add(l.translate("No component publishes it."))
	}

	d := l.Result.App.Descriptor
	for _, e := range d.Exports {
		if e.Variable == full {
			s.Fact(l.translate("Other applications import it as"), code(d.ExportsPrefix+"."+e.Alias))
		}
	}

	by := l.importers(owner, local)
	s.Fact(l.translate("Imported by"), l.names(by))
	if len(by) == 0 {
		s.Add(l.translate("No component imports it as %s.", code(full)))
	}

	return s.String()
}

// explainRuntimeValue explains values that are not written in the file.
func (l *hoverQuery) nature(s *render.Sheet, owner, full string) {
	for _, v := range l.variables(owner) {
		switch {
		case v.Name != full:
		case model.IsNetworkName(full):
			s.Add(l.explainNetwork())
		case v.Random:
			s.Add(l.explainRandom(v.Kind))
		case !v.Value.Set:
			s.Add(l.translate("It has no value in the graph: each instance must give it one."))
		}
	}
}

// listPublishedValues lists the values of a variable under all names with which it is exported, its own name first. It
// adds the exporting components if the name does not show them.
func (l *hoverQuery) published(s *render.Sheet, exporters []*model.Component, owner, local string) {
	var lines []string
	by := map[string][]string{}
	for _, c := range exporters {
		for _, v := range l.types.Exports(c) {
			prefix, name := model.SplitName(v.Name)
			if name != local || (model.IsNetworkName(v.Name) && prefix != owner) {
				continue
			}

			line := l.equation(v)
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
			line += ", " + l.translate("published by %s", l.names(who))
		}

		s.Item(line)
	}
}

// importEntry describes the types and instances that satisfy an import (MOD-140, MOD-147).
func (l *hoverQuery) importEntry(i model.Import) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", l.translate("import"), code(i.Full())))

	by := l.exporters(i)
	if len(by) == 0 {
		s.Add(l.translate("No component exports it, so components that need it can never start."))
		var known []string
		for _, v := range l.variables(i.Prefix) {
			known = append(known, v.Name)
		}

		s.Fact(l.translate("Near it"), l.names(near.Names(i.Full(), known)))
		s.Fact(l.translate("%s exports", code(i.Prefix)), l.names(known))
		return s.String()
	}

	if i.Optional {
		s.Add(l.translate("The instance starts without it, and is updated when it becomes available."))
	} else {
		s.Add(l.translate("The instance starts only when another one exports %s.", code(i.Prefix)))
	}

	l.answers(&s, i, by)
	consumers := l.types.Components()
	if owner, inside := l.owner(); inside && l.types.Component(nameOf(owner)) != nil {
		c := l.types.Component(nameOf(owner))
		consumers = append([]*model.Component{c}, l.types.Subs(c)...)
	}

	paths, all := l.instancesOf(l.serving(by, consumers...), render.Max)
	s.Fact(l.translate("Instances that answer"), l.pathList(paths, all))
	if all == 0 {
		s.Add(l.translate("No instance answers yet."))
	}

	return s.String()
}

// answers lists the imported values.
func (l *hoverQuery) answers(s *render.Sheet, i model.Import, by []*model.Component) {
	told := map[string]bool{}
	s.Fact(l.translate("Exported by"), l.names(typeNames(by)))
	for _, c := range by {
		for _, v := range under(l.types.Exports(c), i.Prefix) {
			line := l.equation(v)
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

// external describes the open application that exports a prefix (MOD-133).
func (l *hoverQuery) external(i model.Import) string {
	var s render.Sheet
	s.Add(fmt.Sprintf("**%s** %s", l.translate("external import"), code(i.Full())))
	s.Add(l.translate("Another application answers it: the prefix %s must be bound to it when both run.",
		code(i.Prefix)))

	found := false
	for _, n := range l.Beside {
		if n.Result == nil || n.Result.App == nil || n.Result.App.Descriptor.ExportsPrefix != i.Prefix {
			continue
		}

		d := n.Result.App.Descriptor
		found = true
		s.Fact(l.translate("Application"), render.Prose(d.DisplayName))

		for _, e := range d.Exports {
			if i.Name == "*" || e.Alias == i.Name {
				s.Item(code(i.Prefix+"."+e.Alias) + " ← " + code(e.Variable))
			}
		}
	}

	if !found {
		s.Add(l.translate("None of the open applications exports under this prefix."))
	}

	return strings.TrimSpace(s.String())
}
