package lsp

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/lsp/protocol"
)

// handleDocumentDiagnostics returns the findings of one document.
func handleDocumentDiagnostics(q *query, p protocol.DocumentDiagnosticParams) (any, error) {
	items := encodeDiagnostics(q.diagnostics(q.text, findingsByFile(q.unit)[q.file]))
	id := digest(items)
	if id == p.PreviousResultID {
		return protocol.UnchangedDiagnostics{Kind: protocol.UnchangedReport, ResultID: id}, nil
	}

	return protocol.FullDiagnostics{Kind: protocol.FullReport, ResultID: id, Items: items}, nil
}

// handleWorkspaceDiagnostics returns the findings of all open applications. A file without findings is only included if
// the client still has old findings for it.
func handleWorkspaceDiagnostics(q *query, p protocol.WorkspaceDiagnosticParams) (protocol.WorkspaceReport, error) {
	q.beforeReply = (*server).stopPushing
	known := map[string]protocol.PreviousResultID{} // by path, because clients write one URI in several ways
	for _, id := range p.PreviousResultIDs {
		if path, err := id.URI.Path(); err == nil {
			known[path] = id
		}
	}

	report := protocol.WorkspaceReport{Items: []any{}}
	for _, u := range q.units {
		conv := q.converter
		conv.unit = u

		files := findingsByFile(u)
		for _, file := range slices.Sorted(maps.Keys(files)) {
			if q.ctx.Err() != nil {
				return report, q.ctx.Err()
			}

			path := pathOf(u.dir, file)
			items := encodeDiagnostics(conv.diagnostics(conv.textOf(u.dir, file), files[file]))

			uri := conv.uri(path)
			previous := known[path]
			if previous.URI != "" {
				uri = previous.URI
			}

			report.Items = append(report.Items, workspaceReport(uri, conv.version(path), items, previous.Value))
			delete(known, path)
		}
	}

	for _, path := range slices.Sorted(maps.Keys(known)) {
		report.Items = append(report.Items,
			workspaceReport(known[path].URI, nil, encodeDiagnostics([]protocol.Diagnostic{}), known[path].Value))
	}

	return report, nil
}

// workspaceReport returns the report for one document, without the items if the client already has them.
func workspaceReport(uri protocol.URI, version *int32, items json.RawMessage, previous string) any {
	id := digest(items)
	if id == previous {
		return protocol.WorkspaceUnchanged{
			URI:                  uri,
			Version:              version,
			UnchangedDiagnostics: protocol.UnchangedDiagnostics{Kind: protocol.UnchangedReport, ResultID: id},
		}
	}

	return protocol.WorkspaceFull{
		URI:             uri,
		Version:         version,
		FullDiagnostics: protocol.FullDiagnostics{Kind: protocol.FullReport, ResultID: id, Items: items},
	}
}

// stopPushing removes published findings of files that are not open, because the client now requests all findings.
func (s *server) stopPushing() {
	if s.pullsAllDiagnostics || !s.client.pullsDiagnostics {
		return
	}

	s.pullsAllDiagnostics = true

	for _, path := range slices.Sorted(maps.Keys(s.published)) {
		if was := s.published[path]; was.digest != "" {
			s.sendDiagnostics(path, nil)
			was.digest = ""
			s.published[path] = was
		}
	}
}
