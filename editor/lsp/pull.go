package lsp

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/lsp/protocol"
)

// diagnose returns the findings of one document.
func diagnose(q *query, p protocol.DocumentDiagnosticParams) (any, error) {
	items := encoded(q.diagnostics(q.text, byFile(q.site)[q.file]))
	id := digest(items)
	if id == p.PreviousResultID {
		return protocol.UnchangedDiagnostics{Kind: protocol.UnchangedReport, ResultID: id}, nil
	}

	return protocol.FullDiagnostics{Kind: protocol.FullReport, ResultID: id, Items: items}, nil
}

// handleWorkspaceDiagnostics returns the findings of all open applications. A file without findings is only included if
// the client still has old findings for it.
func diagnoseAll(q *query, p protocol.WorkspaceDiagnosticParams) (protocol.WorkspaceReport, error) {
	q.after = (*server).stopPushing
	known := map[string]protocol.PreviousResultID{} // by path, because clients write one URI in several ways
	for _, id := range p.PreviousResultIDs {
		if path, err := id.URI.Path(); err == nil {
			known[path] = id
		}
	}

	report := protocol.WorkspaceReport{Items: []any{}}
	for _, at := range q.sites {
		d := q.converter
		d.site = at

		files := byFile(at)
		for _, file := range slices.Sorted(maps.Keys(files)) {
			if q.ctx.Err() != nil {
				return report, q.ctx.Err()
			}

			path := pathOf(at.dir, file)
			items := encoded(d.diagnostics(d.textOf(at.dir, file), files[file]))

			uri := d.uri(path)
			previous := known[path]
			if previous.URI != "" {
				uri = previous.URI
			}

			report.Items = append(report.Items, reportOf(uri, d.version(path), items, previous.Value))
			delete(known, path)
		}
	}

	for _, path := range slices.Sorted(maps.Keys(known)) {
		report.Items = append(report.Items,
			reportOf(known[path].URI, nil, encoded([]protocol.Diagnostic{}), known[path].Value))
	}

	return report, nil
}

// workspaceReport returns the report for one document, without the items if the client already has them.
func reportOf(uri protocol.URI, version *int32, items json.RawMessage, previous string) any {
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
	if s.pullsAll || !s.client.pulls {
		return
	}

	s.pullsAll = true

	for _, path := range slices.Sorted(maps.Keys(s.board)) {
		if was := s.board[path]; was.digest != "" {
			s.push(path, nil)
			was.digest = ""
			s.board[path] = was
		}
	}
}
