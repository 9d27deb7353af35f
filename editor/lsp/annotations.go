package lsp

import (
	"encoding/json"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
)

// foldKinds maps the kinds of folds to their names in the protocol.
var foldKinds = [...]string{langquery.FoldBlock: "", langquery.FoldComment: "comment", langquery.FoldImports: "imports"}

// handleFoldingRanges returns the parts of a document that can be folded.
func handleFoldingRanges(q *query, _ protocol.DocumentParams) ([]protocol.FoldingRange, error) {
	list := []protocol.FoldingRange{}

	l, ok := q.language()
	if !ok {
		return list, nil
	}

	can := q.client.TextDocument.FoldingRange
	for _, f := range l.Folds(q.unit.snapshot, q.file) {
		r := q.text.Range(f.Span)
		if r.End.Character == 0 && r.End.Line > r.Start.Line {
			r.End = q.text.EndOf(r.End.Line - 1) // a span that includes its last line end
		}

		if r.End.Line <= r.Start.Line {
			continue
		}

		one := protocol.FoldingRange{StartLine: r.Start.Line, EndLine: r.End.Line}
		if int(f.Kind) < len(foldKinds) {
			one.Kind = foldKinds[f.Kind]
		}

		if !can.LineFoldingOnly && f.Kind != langquery.FoldBlock {
			one.StartCharacter = &r.Start.Character
			one.EndCharacter = &r.End.Character
		}

		list = append(list, one)
		if can.RangeLimit > 0 && len(list) == int(can.RangeLimit) {
			break
		}
	}

	return list, nil
}

// handleInlayHints returns the hints that are displayed inside a range of the text.
func handleInlayHints(q *query, p protocol.RangeParams) ([]protocol.InlayHint, error) {
	list := []protocol.InlayHint{}

	l, ok := q.language()
	if !ok {
		return list, nil
	}

	for _, h := range l.Hints(q.unit.snapshot, q.file, q.text.Span(p.Range)) {
		one := protocol.InlayHint{
			Position:     q.text.Position(h.At),
			Label:        h.Text,
			PaddingLeft:  h.Left,
			PaddingRight: h.Right,
		}

		if h.Tooltip != "" {
			tip := markupContent(h.Tooltip, []string{protocol.Markdown})
			one.Tooltip = &tip
		}

		list = append(list, one)
	}

	return list, nil
}

// handleCodeLenses returns the lines that are displayed above declarations.
func handleCodeLenses(q *query, _ protocol.DocumentParams) ([]protocol.CodeLens, error) {
	list := []protocol.CodeLens{}

	l, ok := q.language()
	if !ok {
		return list, nil
	}

	for _, lens := range l.Lenses(q.unit.snapshot, q.file) {
		list = append(list, protocol.CodeLens{Range: q.text.Range(lens.Span), Command: q.lensCommand(lens)})
	}

	return list, nil
}

// lensCommand returns the command of a lens: references need the document and a position, a simulation needs the
// document and the path or name.
func (q *query) lensCommand(lens langquery.Lens) *protocol.Command {
	uri := q.uri(pathOf(q.unit.dir, q.file))
	switch lens.Command {
	case "":
		return &protocol.Command{Title: lens.Title}
	case commandReferences:
		return &protocol.Command{
			Title:     lens.Title,
			Command:   lens.Command,
			Arguments: encodeArguments(uri, q.text.Position(lens.At)),
		}
	}

	return &protocol.Command{Title: lens.Title, Command: lens.Command, Arguments: encodeArguments(uri, lens.Arg)}
}

// encodeArguments encodes values as the arguments of a command.
func encodeArguments(values ...any) []json.RawMessage {
	var list []json.RawMessage
	for _, v := range values {
		raw, err := rpc.Value(v)
		if err != nil {
			raw = json.RawMessage("null")
		}
		list = append(list, raw)
	}

	return list
}

// handleDocumentLinks returns the places of a document that refer to other files.
func handleDocumentLinks(q *query, _ protocol.DocumentParams) ([]protocol.DocumentLink, error) {
	list := []protocol.DocumentLink{}

	l, ok := q.language()
	if !ok {
		return list, nil
	}

	for _, link := range l.Links(q.unit.snapshot, q.file) {
		list = append(list, protocol.DocumentLink{
			Range:   q.text.Range(link.Span),
			Target:  q.uri(pathOf(q.unit.dir, link.Target)),
			Tooltip: link.Title,
		})
	}

	return list, nil
}
