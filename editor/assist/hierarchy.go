package assist

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/graph"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Node is a component or a facet in the hierarchy of imports.
type Node struct {
	Name   string
	Facet  bool
	Detail string
	Header source.Place // the place of the name
	Whole  source.Place
}

// Step is a neighbour in the hierarchy of imports, with the places of the imports.
type Step struct {
	Node Node
	From []source.Span // in the file of the importer
}

// Hierarchy returns the starting points of the hierarchy for a place: the type that is named there, the types that
// declare the variable there, or else the type whose block contains the place.
func Hierarchy(snap langquery.Snapshot, file string, at int) (list []Node) {
	add := func(name string) {
		if n, ok := typeNode(snap, name); ok {
			list = append(list, n)
		}
	}

	if use, ok := names.At(snap, file, at); ok {
		switch use.Name.Kind {
		case names.Component, names.Facet:
			add(use.Name.Text)
			return list
		case names.Variable:
			for _, owner := range names.Owners(snap, use.Name) {
				add(owner)
			}
			return list
		}
	}

	add(enclosingType(snap, file, at))
	return list
}

// enclosingType returns the type whose block contains a place, or the component of the instance whose block contains
// it.
func enclosingType(snap langquery.Snapshot, file string, at int) string {
	f := snap.Result.Files[file]
	if f == nil || f.Tree == nil {
		return ""
	}

	base, chunk := f.Tree.ChunkAt(at)
	if chunk == nil || !chunk.Item().Opens() || !chunk.Item().Span().Shift(base).Contains(at) {
		return ""
	}

	n := chunk.Item()
	for inner := true; inner; {
		inner = false
		for child := range n.Children() {
			if child.Opens() && child.Span().Shift(base).Contains(at) {
				n = child
				inner = true
				break
			}
		}
	}

	return syntax.Clean(n.Name().Of(chunk.Text()))
}

// typeNode returns the node for a type, or false if the type does not exist.
func typeNode(snap langquery.Snapshot, name string) (Node, bool) {
	var o model.Origin
	n := Node{Name: name}
	if c, f := findType(snap, name); c != nil {
		o = c.Origin
		n.Detail = snap.Result.App.Graph.Installer(c)
	} else if f != nil {
		o = f.Origin
		n.Facet = true
	}

	if o.File == "" {
		return n, false
	}

	n.Header, n.Whole = o.Place(o.Name), o.Place(o.Header)
	if f := snap.Result.Files[o.File]; f != nil && f.Tree != nil {
		if base, chunk := f.Tree.ChunkAt(o.Base + o.Header.Start); chunk != nil {
			n.Whole.Span = graph.Extent(base, chunk.Item())
		}
	}

	return n, true
}

// Importers returns the types that import the exports of a type, sorted by name. A component also exports under the
// names of the components that it extends, and under the names of its facets (MOD-74).
func Importers(snap langquery.Snapshot, name string) (list []Step) {
	types := snap.Result.App.Graph

	c, f := findType(snap, name)
	if c == nil && f == nil {
		return nil
	}

	answers := func(prefix string) bool { return prefix == name || (c != nil && bind.Publishes(types, c, prefix)) }
	for _, other := range types.Components() {
		var from []source.Span
		for _, i := range other.Imports {
			if !i.External && answers(i.Prefix) {
				from = append(from, i.Span.Shift(other.Base))
			}
		}

		if n, ok := typeNode(snap, other.Name); ok && len(from) > 0 {
			list = append(list, Step{Node: n, From: from})
		}
	}

	slices.SortFunc(list, compareStepNames)
	return list
}

// Imported returns the types whose exports a type imports, sorted by name: the named types, and the components that
// export variables under these names.
func Imported(snap langquery.Snapshot, name string) (list []Step) {
	types := snap.Result.App.Graph
	c := types.Component(name)
	if c == nil {
		return nil
	}

	from := make(map[string][]source.Span)
	for _, i := range c.Imports {
		if i.External {
			continue
		}

		answering := []string{i.Prefix}
		for _, p := range bind.Providers(types, i.Prefix) {
			if p.Name != i.Prefix {
				answering = append(answering, p.Name)
			}
		}

		for _, other := range answering {
			from[other] = append(from[other], i.Span.Shift(c.Base))
		}
	}

	for other, spans := range from { // sorted below
		if n, ok := typeNode(snap, other); ok {
			list = append(list, Step{Node: n, From: spans})
		}
	}

	slices.SortFunc(list, compareStepNames)
	return list
}

func compareStepNames(a, b Step) int { return strings.Compare(a.Node.Name, b.Node.Name) }
