package names

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// isRepetition reports whether a finding is about a repetition, so that the text has more occurrences than the model
// (DSL-41, DSL-43, DSL-48).
func isRepetition(p diag.Problem) bool {
	switch p.Code {
	case diag.XDuplicateImport, diag.XDuplicateExport, diag.XDuplicateReference, diag.PMDuplicateProperty:
		return true
	}
	return false
}

// visitTypeSyntax collects the occurrences in the text of a type, including the repetitions that the model drops.
func (col *collector) visitTypeSyntax(file string, base int, chunk *syntax.Chunk) {
	n := chunk.Item()
	o := model.Origin{File: file, Base: base}

	name := syntax.Clean(n.Name().Of(chunk.Text()))
	from := func() ancestry { return ancestry{} }
	switch n.Kind() {
	case syntax.Component:
		if c := col.types.Component(name); c != nil {
			from = func() ancestry { return col.ancestryOfComponent(c) }
		}
	case syntax.Facet:
		if f := col.types.Facet(name); f != nil {
			from = func() ancestry { return col.ancestryOfFacet(f) }
		}
	default:
		return
	}

	for p := range n.Children() {
		if p.Kind() == syntax.Property {
			col.visitProperty(n.Kind(), name, o, p, from)
		}
	}
}

// visitProperty collects the occurrences in one line of a type.
func (col *collector) visitProperty(
	kind syntax.Kind, owner string, o model.Origin, p syntax.Node, from func() ancestry,
) {
	text := p.Value().Of(p.Chunk().Text())
	at := p.Value().Start
	switch syntax.Clean(p.Name().Of(p.Chunk().Text())) {
	case "imports":
		entries, _, _ := syntax.ScanImports(text)
		for _, e := range entries {
			col.visitImport(o, model.Import{
				Prefix:   syntax.Clean(e.Prefix),
				Name:     syntax.Clean(e.Name),
				External: e.External.Len() > 0,
				Span:     e.Span.Shift(at),
			})
		}

	case "exports":
		exports, _ := syntax.ScanExports(text)
		var list []model.Variable
		for _, e := range exports {
			list = append(list, model.Variable{Name: syntax.Clean(e.Name), Span: e.Span.Shift(at)})
		}
		col.visitExports(owner, o, list, from)

	case "children":
		col.visitChildren(o, parseRefs(text, at))

	case "facets":
		col.addRefs(Facet, o, parseRefs(text, at))

	case "extends":
		if kind == syntax.Facet {
			col.addRefs(Facet, o, parseRefs(text, at))
			return
		}
		col.addRefs(Component, o, parseRefs(text, at))
	}
}

func (col *collector) addRefs(k Kind, o model.Origin, list []model.Ref) {
	for _, r := range list {
		col.addRef(k, o, r)
	}
}

// parseRefs returns the valid names of a list whose text starts at the offset at.
func parseRefs(text string, at int) (list []model.Ref) {
	pieces, _ := syntax.SplitList(text)
	for _, p := range pieces {
		if name := syntax.Clean(p.Text); syntax.IsID(name) {
			list = append(list, model.Ref{Name: name, Span: p.Span.Shift(at)})
		}
	}
	return list
}

// chunkAt returns the chunk that contains an offset of a file.
func (col *collector) chunkAt(at source.Place) (base int, chunk *syntax.Chunk) {
	if f := col.Result.Files[at.File]; f != nil && f.Tree != nil {
		return f.Tree.ChunkAt(at.Span.Start)
	}
	return 0, nil
}

// visitRepetitions collects the repeated occurrences that the model has only once.
func (col *collector) visitRepetitions() {
	done := make(map[*syntax.Chunk]bool)
	for _, p := range col.Result.Problems {
		if !isRepetition(p) {
			continue
		}

		if base, chunk := col.chunkAt(p.Place); chunk != nil && !done[chunk] {
			done[chunk] = true
			col.visitTypeSyntax(p.Place.File, base, chunk)
		}
	}
}

// hasRepetition reports whether one of the findings is about a repetition.
func hasRepetition(found []diag.Problem) bool { return slices.ContainsFunc(found, isRepetition) }
