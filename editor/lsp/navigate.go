package lsp

import (
	"encoding/json"
	"slices"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/model/source"
)

// handleDefinition returns the declarations of the name at a position, as links if the client supports them.
func definition(q *query, p protocol.TextDocumentPositionParams) (any, error) {
	at := q.text.Offset(p.Position)
	found := assist.Definition(q.site.snapshot, q.file, at)

	if !q.client.TextDocument.Definition.LinkSupport {
		return q.locations(found), nil
	}

	links := []protocol.LocationLink{}
	var origin *protocol.Range
	if use, ok := names.At(q.site.snapshot, q.file, at); ok {
		r := q.text.Range(use.Place.Span)
		origin = &r
	}

	for _, spot := range found {
		to := q.location(spot.Dir, spot.Place)
		links = append(links, protocol.LocationLink{
			OriginSelectionRange: origin,
			TargetURI:            to.URI,
			TargetRange:          to.Range,
			TargetSelectionRange: to.Range,
		})
	}

	return links, nil
}

// handleReferences returns the references to the name at a position.
func references(q *query, p protocol.ReferenceParams) ([]protocol.Location, error) {
	return q.locations(assist.References(q.site.snapshot, q.file,
		q.text.Offset(p.Position), p.Context.IncludeDeclaration)), nil
}

func (q *query) locations(found []assist.Spot) []protocol.Location {
	list := []protocol.Location{}
	for _, spot := range found {
		list = append(list, q.location(spot.Dir, spot.Place))
	}
	return list
}

// handleHighlights returns the occurrences in the document of the name at a position.
func highlights(q *query, p protocol.TextDocumentPositionParams) ([]protocol.DocumentHighlight, error) {
	list := []protocol.DocumentHighlight{}
	for _, use := range assist.Highlights(q.site.snapshot, q.file, q.text.Offset(p.Position)) {
		h := protocol.DocumentHighlight{Range: q.text.Range(use.Place.Span), Kind: 2}
		switch use.Role {
		case names.Declaration:
			h.Kind = 3
		case names.Recipe:
			h.Kind = 1
		}
		list = append(list, h)
	}

	return list, nil
}

// handleDocumentSymbols returns the outline of a document, as a tree if the client supports trees.
func outline(q *query, _ protocol.DocumentParams) (any, error) {
	var symbols []langquery.Symbol
	if l, ok := q.language(); ok {
		symbols = l.Outline(q.site.snapshot, q.file)
	}

	if q.client.TextDocument.DocumentSymbol.HierarchicalDocumentSymbolSupport {
		return q.symbols(symbols), nil
	}

	return q.flat(symbols, "", []protocol.SymbolInformation{}), nil
}

func (q *query) symbols(list []langquery.Symbol) []protocol.DocumentSymbol {
	out := []protocol.DocumentSymbol{}
	for _, s := range list {
		one := protocol.DocumentSymbol{
			Name:           nameOf(s),
			Detail:         s.Detail,
			Kind:           q.symbolKind(s.Kind),
			Range:          q.text.Range(s.Whole),
			SelectionRange: q.text.Range(inside(s.Place, s.Whole)),
		}

		if len(s.Children) > 0 {
			one.Children = q.symbols(s.Children)
		}

		out = append(out, one)
	}

	return out
}

// nameOf returns a name that is never empty, because some clients reject empty names.
func nameOf(s langquery.Symbol) string {
	if s.Name == "" {
		return "?"
	}
	return s.Name
}

// clampSpan limits a span to an enclosing span, because clients require it.
func inside(s, in source.Span) source.Span {
	if s.Start < in.Start || s.End > in.End || s.Len() < 0 {
		return source.Span{Start: in.Start, End: in.Start}
	}
	return s
}

// flatSymbols appends an outline to a flat list, for clients that do not support trees.
func (q *query) flat(
	list []langquery.Symbol, container string, to []protocol.SymbolInformation,
) []protocol.SymbolInformation {
	for _, s := range list {
		to = append(to, protocol.SymbolInformation{
			Name:          nameOf(s),
			Kind:          q.symbolKind(s.Kind),
			ContainerName: container,
			Location:      q.location("", source.Place{File: q.file, Span: s.Whole}),
		})
		to = q.flat(s.Children, s.Name, to)
	}

	return to
}

func (q *query) symbolKind(k langquery.Kind) uint32 {
	return kindOf(k, symbolKinds[:], q.client.Workspace.Symbol.SymbolKind, 18)
}

// maxSymbols limits the number of symbols in an answer.
const maxSymbols = 200

// handleWorkspaceSymbols searches all open applications for declarations that match a query.
func search(q *query, p protocol.WorkspaceSymbolParams) ([]protocol.SymbolInformation, error) {
	list := []protocol.SymbolInformation{}
	for _, at := range q.sites {
		if q.ctx.Err() != nil {
			return nil, q.ctx.Err()
		}

		d := q.converter
		d.site = at
		for _, f := range assist.Search(at.snapshot, p.Query, maxSymbols) {
			list = append(list, protocol.SymbolInformation{
				Name:          f.Name,
				Kind:          q.symbolKind(f.Kind),
				ContainerName: f.Container,
				Location:      d.location("", f.Place),
			})
		}
	}

	return list[:min(len(list), maxSymbols)], nil
}

// handleSelectionRanges returns the chain of growing selections around each position.
func selections(q *query, p protocol.SelectionRangeParams) ([]protocol.SelectionRange, error) {
	out := []protocol.SelectionRange{}
	for _, position := range p.Positions {
		at := q.text.Offset(position)
		spans := assist.Selections(q.site.snapshot, q.file, at)
		var chain *protocol.SelectionRange
		for _, s := range slices.Backward(spans) {
			r := q.text.Range(s)
			if chain == nil || chain.Range != r {
				chain = &protocol.SelectionRange{Range: r, Parent: chain}
			}
		}

		if chain == nil {
			chain = &protocol.SelectionRange{Range: q.text.Range(source.Span{Start: at, End: at})}
		}

		out = append(out, *chain)
	}

	return out, nil
}

// handlePrepareCallHierarchy returns the type at a position as the root of the hierarchy of imports.
func prepareHierarchy(q *query, p protocol.TextDocumentPositionParams) ([]protocol.CallHierarchyItem, error) {
	list := []protocol.CallHierarchyItem{}
	for _, n := range assist.Hierarchy(q.site.snapshot, q.file, q.text.Offset(p.Position)) {
		list = append(list, q.node(n))
	}
	return list, nil
}

func (q *query) node(n assist.Node) protocol.CallHierarchyItem {
	kind := langquery.KindComponent
	if n.Facet {
		kind = langquery.KindFacet
	}

	whole := n.Whole
	if whole.IsZero() {
		whole = n.Header
	}

	header := n.Header
	header.Span = inside(header.Span, whole.Span)
	at := q.location("", whole)

	data, err := rpc.Value(n.Name)
	if err != nil {
		data = nil
	}

	return protocol.CallHierarchyItem{
		Name:           n.Name,
		Kind:           q.symbolKind(kind),
		Detail:         n.Detail,
		URI:            at.URI,
		Range:          at.Range,
		SelectionRange: q.location("", header).Range,
		Data:           data,
	}
}

// itemName returns the name of the component or facet that an item of the hierarchy stands for.
func itemName(i protocol.CallHierarchyItem) string {
	var name string
	if json.Unmarshal(i.Data, &name) != nil {
		return i.Name
	}
	return name
}

// handleIncomingCalls returns the types that import the exports of a type. The ranges are the imports in the file of
// each importer.
func incoming(q *query, p protocol.CallHierarchyParams) ([]protocol.IncomingCall, error) {
	list := []protocol.IncomingCall{}
	for _, step := range assist.Importers(q.site.snapshot, itemName(p.Item)) {
		list = append(list, protocol.IncomingCall{
			From:       q.node(step.Node),
			FromRanges: q.ranges(step.Node.Header.File, step.From),
		})
	}

	return list, nil
}

// handleOutgoingCalls returns the types whose exports a type imports. The ranges are in the file of the type itself.
func outgoing(q *query, p protocol.CallHierarchyParams) ([]protocol.OutgoingCall, error) {
	list := []protocol.OutgoingCall{}
	for _, step := range assist.Imported(q.site.snapshot, itemName(p.Item)) {
		list = append(list, protocol.OutgoingCall{To: q.node(step.Node), FromRanges: q.ranges(q.file, step.From)})
	}
	return list, nil
}

func (q *query) ranges(file string, spans []source.Span) []protocol.Range {
	list := []protocol.Range{}
	for _, s := range spans {
		list = append(list, q.textOf(q.site.dir, file).Range(s))
	}
	return list
}
