package lsp

import (
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/model/source"
)

// completionKinds and symbolKinds map kinds to the numbers of the protocol.
var (
	completionKinds = [...]uint32{
		langquery.KindText:        1,
		langquery.KindKeyword:     14,
		langquery.KindProperty:    10,
		langquery.KindComponent:   7,
		langquery.KindFacet:       8,
		langquery.KindVariable:    6,
		langquery.KindInstance:    9,
		langquery.KindFile:        17,
		langquery.KindFolder:      19,
		langquery.KindCommand:     3,
		langquery.KindRule:        2,
		langquery.KindEvent:       23,
		langquery.KindValue:       12,
		langquery.KindTarget:      11,
		langquery.KindApplication: 9,
		langquery.KindSection:     9,
	}
	symbolKinds = [...]uint32{
		langquery.KindText:        15,
		langquery.KindKeyword:     20,
		langquery.KindProperty:    7,
		langquery.KindComponent:   5,
		langquery.KindFacet:       11,
		langquery.KindVariable:    13,
		langquery.KindInstance:    19,
		langquery.KindFile:        1,
		langquery.KindFolder:      4,
		langquery.KindCommand:     12,
		langquery.KindRule:        6,
		langquery.KindEvent:       24,
		langquery.KindValue:       14,
		langquery.KindTarget:      23,
		langquery.KindApplication: 2,
		langquery.KindSection:     3,
	}
)

// protocolKind returns the protocol's number for a kind, or 1 if the client does not support that number.
func protocolKind(k langquery.Kind, numbers []uint32, set protocol.KindSet, lastBasicKind uint32) uint32 {
	if int(k) < len(numbers) && supportsKind(numbers[k], set, lastBasicKind) {
		return numbers[k]
	}
	return 1
}

// handleCompletion returns the completions at a position.
func handleCompletion(q *query, p protocol.TextDocumentPositionParams) (protocol.CompletionList, error) {
	list := protocol.CompletionList{Items: []protocol.CompletionItem{}}

	l, ok := q.language()
	if !ok {
		return list, nil
	}

	at := q.text.Offset(p.Position)
	found := l.Complete(q.unit.snapshot, q.file, at)
	list.IsIncomplete = found.Incomplete
	for _, item := range found.Items {
		list.Items = append(list.Items, q.completionItem(item, at))
	}

	return list, nil
}

// completionItem converts a completion for the protocol, leaving out what the client does not support.
func (q *query) completionItem(item langquery.Item, at int) protocol.CompletionItem {
	can := q.client.TextDocument.Completion
	out := protocol.CompletionItem{
		Label:      item.Label,
		Detail:     item.Detail,
		SortText:   item.Sort,
		FilterText: item.Filter,
		Kind:       protocolKind(item.Kind, completionKinds[:], can.CompletionItemKind, 18),
	}

	text := item.Text
	if item.Snippet && can.CompletionItem.SnippetSupport {
		out.InsertTextFormat = protocol.FormatSnippet
	} else if item.Snippet {
		text = withoutTabStops(text)
	}

	replace := item.Replace
	if !replace.Contains(at) {
		replace = source.Span{Start: at, End: at}
	}

	main := textEdit(q.text, replace, text)
	out.TextEdit = &main

	for _, e := range item.Also {
		out.AdditionalTextEdits = append(out.AdditionalTextEdits, textEdit(q.text, e.Place.Span, e.With))
	}

	if item.Doc != "" {
		doc := markupContent(item.Doc, can.CompletionItem.DocumentationFormat)
		out.Documentation = &doc
	}

	return out
}

// handleHover describes the text at a position. It returns nil if there is nothing to say.
func handleHover(q *query, p protocol.TextDocumentPositionParams) (*protocol.Hover, error) {
	l, ok := q.language()
	if !ok {
		return nil, nil
	}

	h, ok := l.Hover(q.unit.snapshot, q.file, q.text.Offset(p.Position))
	if !ok {
		return nil, nil
	}

	r := q.text.Range(h.Span)
	return &protocol.Hover{
		Contents: markupContent(h.Markdown, q.client.TextDocument.Hover.ContentFormat),
		Range:    &r,
	}, nil
}
