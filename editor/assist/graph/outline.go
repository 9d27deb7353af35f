package graph

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// Outline returns imports, types with their properties and variables, and the tree of instances.
func (Language) Outline(snap langquery.Snapshot, file string) []langquery.Symbol {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	var out []langquery.Symbol
	for start, c := range d.tree.Chunks() {
		switch n := c.Item(); n.Kind() {
		case syntax.Import:
			out = append(out, langquery.Symbol{
				Name:   nameOf(n),
				Detail: "import",
				Kind:   langquery.KindFile,
				Whole:  n.Head().Shift(start),
				Place:  n.Name().Shift(start),
			})
		case syntax.Component, syntax.Facet:
			out = append(out, d.typeSymbol(start, n))
		case syntax.Instance:
			out = append(out, d.instanceSymbol(start, n))
		}
	}

	return out
}

// Extent returns the span of a block from its header to the end of its last line.
func Extent(start int, n syntax.Node) source.Span {
	text := n.Chunk().Text()
	s := source.Span{Start: n.Head().Start, End: n.Span().End}
	for s.End > s.Start && text[s.End-1] <= ' ' {
		s.End--
	}

	return s.Shift(start)
}

// namePlaceholder is displayed instead of a missing name.
const namePlaceholder = "?"

func nameOrPlaceholder(name string) string {
	if strings.TrimSpace(name) == "" {
		return namePlaceholder
	}
	return name
}

// typeSymbol returns the outline symbol of a component or facet, with its properties as children. start is the byte
// offset of the node's chunk in the file.
func (d *document) typeSymbol(start int, n syntax.Node) langquery.Symbol {
	s := langquery.Symbol{
		Name:   nameOrPlaceholder(nameOf(n)),
		Kind:   langquery.KindComponent,
		Detail: d.translate("component"),
		Whole:  Extent(start, n),
		Place:  n.Name().Shift(start),
	}

	if n.Kind() == syntax.Facet {
		s.Detail = d.translate("facet")
		s.Kind = langquery.KindFacet
	}

	for child := range n.Children() {
		if child.Kind() == syntax.Property {
			s.Children = append(s.Children, propertySymbol(start, child))
		}
	}

	return s
}

// propertySymbol returns the outline symbol of a property. For "exports", each exported variable is a child symbol.
// start is the byte offset of the node's chunk in the file.
func propertySymbol(start int, n syntax.Node) langquery.Symbol {
	s := langquery.Symbol{
		Name:   nameOf(n),
		Detail: valueOf(n),
		Kind:   langquery.KindProperty,
		Whole:  n.Head().Shift(start),
		Place:  n.Name().Shift(start),
	}
	if s.Name != "exports" {
		return s
	}

	value := n.Value()
	found, _ := syntax.ScanExports(value.Of(n.Chunk().Text()))
	for _, e := range found {
		at := e.Span.Shift(start + value.Start)
		whole := at
		if e.HasValue {
			whole.End = max(at.End, e.ValueSpan.End+start+value.Start)
		}

		if e.Random.Len() > 0 {
			whole.Start = e.Random.Start + start + value.Start
		}

		s.Children = append(s.Children, langquery.Symbol{
			Name:   syntax.Clean(e.Name),
			Detail: syntax.Clean(e.Value),
			Kind:   langquery.KindVariable,
			Whole:  whole,
			Place:  at,
		})
	}

	return s
}

// instanceSymbol returns an instance with its children and the variables that it sets.
func (d *document) instanceSymbol(start int, n syntax.Node) langquery.Symbol {
	s := langquery.Symbol{
		Name:   nameOrPlaceholder(nameProperty(n)),
		Detail: nameOf(n),
		Kind:   langquery.KindInstance,
		Whole:  Extent(start, n),
		Place:  n.Name().Shift(start),
	}

	if at, present := findProperty(n, "name"); present && at.Value().Len() > 0 {
		s.Place = at.Value().Shift(start)
	}

	if k := countOf(n); k > 1 {
		s.Detail += " " + d.translate("× %d", k)
	}

	for child := range n.Children() {
		switch name := nameOf(child); {
		case child.Kind() == syntax.Instance:
			s.Children = append(s.Children, d.instanceSymbol(start, child))
		case child.Kind() == syntax.Property && !syntax.IsInstanceProperty(name):
			s.Children = append(s.Children, langquery.Symbol{
				Name:   name,
				Detail: valueOf(child),
				Kind:   langquery.KindVariable,
				Whole:  child.Head().Shift(start),
				Place:  child.Name().Shift(start),
			})
		}
	}

	return s
}

// Links returns links from import lines to existing files (DSL-71).
func (Language) Links(snap langquery.Snapshot, file string) []langquery.Link {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	present := make(map[string]bool, len(d.Result.All))
	for _, name := range d.Result.All {
		present[name] = true
	}

	var out []langquery.Link
	for start, c := range d.tree.Chunks() {
		n := c.Item()
		if n.Kind() != syntax.Import || n.Name().Len() == 0 {
			continue
		}

		target := d.resolveImport(nameOf(n))
		if present[target] || d.Result.Files[target] != nil {
			out = append(out, langquery.Link{
				Span:   n.Name().Shift(start),
				Target: target,
				Title:  d.translate("Open %s", path.Base(target)),
			})
		}
	}

	return out
}
