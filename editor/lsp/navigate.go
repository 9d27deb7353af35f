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
func handleDefinition(q *query, p protocol.TextDocumentPositionParams) (any, error) {
	at := q.text.Offset(p.Position)
	found := assist.Definition(q.unit.snapshot, q.file, at)

	if !q.client.TextDocument.Definition.LinkSupport {
		return q.locations(found), nil
	}

	links := []protocol.LocationLink{}
	var origin *protocol.Range
	if use, ok := names.At(q.unit.snapshot, q.file, at); ok {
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
func handleReferences(q *query, p protocol.ReferenceParams) ([]protocol.Location, error) {
	return q.locations(assist.References(q.unit.snapshot, q.file,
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
func handleHighlights(q *query, p protocol.TextDocumentPositionParams) ([]protocol.DocumentHighlight, error) {
	list := []protocol.DocumentHighlight{}
	for _, use := range assist.Highlights(q.unit.snapshot, q.file, q.text.Offset(p.Position)) {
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
func handleDocumentSymbols(q *query, _ protocol.DocumentParams) (any, error) {
	var symbols []langquery.Symbol
	if l, ok := q.language(); ok {
		symbols = l.Outline(q.unit.snapshot, q.file)
	}

	if q.client.TextDocument.DocumentSymbol.HierarchicalDocumentSymbolSupport {
		return q.documentSymbols(symbols), nil
	}

	return q.flatSymbols(symbols, "", []protocol.SymbolInformation{}), nil
}

// documentSymbols converts a tree of outline symbols to the symbols of the protocol. It never returns nil.
func (q *query) documentSymbols(list []langquery.Symbol) []protocol.DocumentSymbol {
	out := []protocol.DocumentSymbol{}
	for _, s := range list {
		one := protocol.DocumentSymbol{
			Name:           symbolName(s),
			Detail:         s.Detail,
			Kind:           q.symbolKind(s.Kind),
			Range:          q.text.Range(s.Whole),
			SelectionRange: q.text.Range(clampSpan(s.Place, s.Whole)),
		}

		if len(s.Children) > 0 {
			one.Children = q.documentSymbols(s.Children)
		}

		out = append(out, one)
	}

	return out
}

// symbolName returns a name that is never empty, because some clients reject empty names.
func symbolName(s langquery.Symbol) string {
	if s.Name == "" {
		return "?"
	}
	return s.Name
}

// clampSpan limits a span to an enclosing span, because clients require it.
func clampSpan(s, in source.Span) source.Span {
	if s.Start < in.Start || s.End > in.End || s.Len() < 0 {
		return source.Span{Start: in.Start, End: in.Start}
	}
	return s
}

// flatSymbols appends an outline to a flat list, for clients that do not support trees.
func (q *query) flatSymbols(
	list []langquery.Symbol, container string, to []protocol.SymbolInformation,
) []protocol.SymbolInformation {
	for _, s := range list {
		to = append(to, protocol.SymbolInformation{
			Name:          symbolName(s),
			Kind:          q.symbolKind(s.Kind),
			ContainerName: container,
			Location:      q.location("", source.Place{File: q.file, Span: s.Whole}),
		})
		to = q.flatSymbols(s.Children, s.Name, to)
	}

	return to
}

func (q *query) symbolKind(k langquery.Kind) uint32 {
	return protocolKind(k, symbolKinds[:], q.client.Workspace.Symbol.SymbolKind, 18)
}

// maxSymbols limits the number of symbols in an answer.
const maxSymbols = 200

// handleWorkspaceSymbols searches all open applications for declarations that match a query.
func handleWorkspaceSymbols(q *query, p protocol.WorkspaceSymbolParams) ([]protocol.SymbolInformation, error) {
	list := []protocol.SymbolInformation{}
	for _, u := range q.units {
		if q.ctx.Err() != nil {
			return nil, q.ctx.Err()
		}

		conv := q.converter
		conv.unit = u
		for _, f := range assist.Search(u.snapshot, p.Query, maxSymbols) {
			list = append(list, protocol.SymbolInformation{
				Name:          f.Name,
				Kind:          q.symbolKind(f.Kind),
				ContainerName: f.Container,
				Location:      conv.location("", f.Place),
			})
		}
	}

	return list[:min(len(list), maxSymbols)], nil
}

// handleSelectionRanges returns the chain of growing selections around each position.
func handleSelectionRanges(q *query, p protocol.SelectionRangeParams) ([]protocol.SelectionRange, error) {
	out := []protocol.SelectionRange{}
	for _, position := range p.Positions {
		at := q.text.Offset(position)
		spans := assist.Selections(q.unit.snapshot, q.file, at)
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
func handlePrepareCallHierarchy(q *query, p protocol.TextDocumentPositionParams) ([]protocol.CallHierarchyItem, error) {
	list := []protocol.CallHierarchyItem{}
	for _, n := range assist.Hierarchy(q.unit.snapshot, q.file, q.text.Offset(p.Position)) {
		list = append(list, q.hierarchyItem(n))
	}
	return list, nil
}

// hierarchyItem converts a component or facet to an item of the protocol's call hierarchy. The data of the item is the
// name of the type.
func (q *query) hierarchyItem(n assist.Node) protocol.CallHierarchyItem {
	kind := langquery.KindComponent
	if n.Facet {
		kind = langquery.KindFacet
	}

	whole := n.Whole
	if whole.IsZero() {
		whole = n.Header
	}

	header := n.Header
	header.Span = clampSpan(header.Span, whole.Span)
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
func handleIncomingCalls(q *query, p protocol.CallHierarchyParams) ([]protocol.IncomingCall, error) {
	list := []protocol.IncomingCall{}
	for _, step := range assist.Importers(q.unit.snapshot, itemName(p.Item)) {
		list = append(list, protocol.IncomingCall{
			From:       q.hierarchyItem(step.Node),
			FromRanges: q.ranges(step.Node.Header.File, step.From),
		})
	}

	return list, nil
}

// handleOutgoingCalls returns the types whose exports a type imports. The ranges are in the file of the type itself.
func handleOutgoingCalls(q *query, p protocol.CallHierarchyParams) ([]protocol.OutgoingCall, error) {
	list := []protocol.OutgoingCall{}
	for _, step := range assist.Imported(q.unit.snapshot, itemName(p.Item)) {
		list = append(list, protocol.OutgoingCall{
			To:         q.hierarchyItem(step.Node),
			FromRanges: q.ranges(q.file, step.From),
		})
	}
	return list, nil
}

func (q *query) ranges(file string, spans []source.Span) []protocol.Range {
	list := []protocol.Range{}
	for _, s := range spans {
		list = append(list, q.textOf(q.unit.dir, file).Range(s))
	}
	return list
}
