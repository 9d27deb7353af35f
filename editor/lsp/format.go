package lsp

import (
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
)

// handleFormat returns the edits that format a document. They change only the lines that differ, so that cursors,
// bookmarks and folds keep their positions.
func handleFormat(q *query, _ protocol.DocumentParams) ([]protocol.TextEdit, error) {
	return q.formatEdits(q.wholeDocument())
}

// handleFormatRange returns the formatting edits that are completely inside a range of lines.
func handleFormatRange(q *query, p protocol.RangeParams) ([]protocol.TextEdit, error) {
	start := p.Range.Start
	end := p.Range.End
	start.Character = 0
	if end.Character > 0 {
		end = q.text.EndOf(end.Line)
	}

	return q.formatEdits(q.text.Span(protocol.Range{Start: start, End: end}))
}

// formatEdits returns the formatting edits that are inside a span. It returns an error if a file of a package would
// change.
func (q *query) formatEdits(in source.Span) ([]protocol.TextEdit, error) {
	list := []protocol.TextEdit{}

	l, ok := q.language()
	if !ok {
		return list, nil
	}

	was := q.text.String()
	for _, e := range text.Difference(was, l.Format(was)) {
		s := source.Span{Start: e.At, End: e.At + len(e.Old)}
		if s.Start >= in.Start && s.End <= in.End {
			list = append(list, textEdit(q.text, s, e.New))
		}
	}

	if err := q.unit.snapshot.Result.Editable(q.file); err != nil && len(list) > 0 {
		return nil, rpc.Errorf(rpc.RequestFailed, "not formatted: %v", err)
	}

	return list, nil
}
