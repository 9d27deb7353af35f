package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// Taken reports whether a name is invalid or already used for a new instance below a parent ("" for a root).
func Taken(r *load.Result, parent, name string) bool {
	return checkInstanceName(r, parent, name) != nil
}

// PossibleChildren returns the components that can become children of t, in declaration order. They must already run on
// other components, so that no instance loses its place, and must not be able to contain t themselves.
func PossibleChildren(g *model.Graph, t *model.Component) (list []*model.Component) {
	holders := ancestorsOf(g, t)
	for _, child := range g.Components() {
		if !holders[child] && model.IsTypeName(child.Name) && !g.IsRoot(child) && !g.MayContain(t, child) {
			list = append(list, child)
		}
	}
	return list
}

// Importable is a possible import of a component.
type Importable struct {
	Entry string // as written in the file: "Tomcat.*", "Tomcat.ip"
	// Gives lists the variables of a wildcard, or the default of the variable.
	Gives string
}

// Importables returns the exported variables that a component does not import yet, by type: first the wildcard, if the
// installer supports it, then each variable.
func Importables(g *model.Graph, t *model.Component) (list []Importable) {
	known := map[string]bool{}
	for _, i := range g.Imports(t) {
		known[i.Full()] = true
	}

	for _, v := range ownExports(g, t) {
		known[v.Name] = true
	}

	for _, prefix := range exporters(g) {
		exports := exportsOf(g, prefix)
		if prefix == t.Name || known[prefix+".*"] || len(exports) == 0 {
			continue
		}

		if !slices.ContainsFunc(exports, func(v model.Variable) bool { return known[v.Name] }) &&
			!needsSingleImports(g, t) {
			list = append(list, Importable{prefix + ".*", strings.Join(exportedLocalNames(g, prefix), ", ")})
		}

		for _, v := range exports {
			if !known[v.Name] {
				list = append(list, Importable{v.Name, v.Value.Text})
			}
		}
	}

	return list
}

// exporters returns the types whose variables can be imported, sorted. Exports of machines are meant for their own
// installer.
func exporters(g *model.Graph) (names []string) {
	for _, c := range g.Components() {
		if !g.IsMachine(c) {
			names = append(names, c.Name)
		}
	}

	for _, f := range g.Facets() {
		names = append(names, f.Name)
	}

	slices.Sort(names)
	return slices.Compact(slices.DeleteFunc(names, func(name string) bool { return !model.IsTypeName(name) }))
}

// Enlist returns the edits that add an entry to a list of a component, such as "Tomcat.ip" to its imports or "Tomcat"
// to its children.
func Enlist(r *load.Result, component, list, entry string) ([]source.Edit, error) {
	t := r.App.Graph.Component(component)
	if t == nil {
		return nil, i18n.Errorf("add %s to the %s of %s: %w",
			entry, list, component, checkComponentExists(r.App.Graph, component))
	}

	b, ok := bodyOf(r, t.Origin)
	if !ok {
		return nil, i18n.Errorf("add %s to the %s of %s: its block lacks a bracket, or no file declares it; "+
			"correct its text first", entry, list, component)
	}

	return b.addListEntry(list, entry), nil
}

// MakeImportsOptional returns the edits that make a component's imports of a prefix optional, including inherited
// imports.
func MakeImportsOptional(r *load.Result, component, prefix string) ([]source.Edit, error) {
	edits := optionalImportEdits(r.App.Graph, component, prefix)
	if len(edits) == 0 {
		return nil, i18n.Errorf("make the import of %s by %s optional: no file has such an import", prefix, component)
	}
	return edits, nil
}

func optionalImportEdits(g *model.Graph, component, prefix string) (edits []source.Edit) {
	for _, super := range g.Supers(g.Component(component)) {
		for _, im := range super.Imports {
			if im.Prefix == prefix && !im.Optional && !im.External && super.File != "" {
				edits = append(edits, optionalEdit(super.Place(im.Span)))
			}
		}
	}

	return edits
}
