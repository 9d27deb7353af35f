package lsp

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// maxDiagnostics is the maximum number of diagnostics that are sent for one file, the most severe first. Clients become
// slow with thousands.
const maxDiagnostics = 200

// publications holds what was last published for each file, by path.
type publications map[string]publication

// publication is what the server has last published for one file.
type publication struct {
	dir      string // the folder of its application
	problems []diag.Problem
	text     *protocol.Text // the text of the open document; nil for a file on the disk
	digest   string         // the hash of the published findings; "" if there are none
}

// syncAndPublish applies pending changes of texts and moves of files, then publishes the diagnostics that have changed.
func (s *server) syncAndPublish() {
	s.syncDocuments()
	s.syncDeferredMoves()

	for _, dir := range slices.Sorted(maps.Keys(s.units.stale)) {
		delete(s.units.stale, dir)
		if w, _, ok := s.group.Find(pathOf(dir, "descriptor")); ok && w.Dir() == dir {
			s.publishFindings(s.applicationUnit(w))
		}
	}

	for _, path := range slices.Sorted(maps.Keys(s.units.standalone)) {
		if _, open := s.docs[path]; open && s.units.standalone[path] == nil {
			if u, _, ok := s.unitOf(path); ok {
				s.publishFindings(u)
			}
		}
	}

	if s.needsRefresh && s.client.pullsDiagnostics && s.client.Workspace.Diagnostics.RefreshSupport {
		s.call("workspace/diagnostic/refresh", nil, nil)
	}

	s.needsRefresh = false
}

// publishFindings publishes the findings of a unit for each file in which they have changed.
func (s *server) publishFindings(u *unit) {
	now := findingsByFile(u)
	conv := s.newConverter(u)
	for _, file := range slices.Sorted(maps.Keys(now)) {
		s.publish(&conv, file, now[file])
	}

	for _, path := range slices.Sorted(maps.Keys(s.published)) {
		was := s.published[path]
		file, err := filepath.Rel(u.dir, path)
		if err != nil || was.dir != u.dir || now[filepath.ToSlash(file)] != nil || (u.file != "" && file != u.file) {
			continue
		}
		s.retract(path)
	}
}

// findingsByFile groups the findings of a unit by file. Findings without a place, and findings about folders, are
// assigned to the descriptor.
func findingsByFile(u *unit) map[string][]diag.Problem {
	files := map[string][]diag.Problem{}
	list := u.snapshot.Problems
	for i := 0; i < len(list); {
		file := list[i].Place.File
		j := i + 1
		for j < len(list) && list[j].Place.File == file {
			j++
		}

		name := file
		if file == "" || u.isFolder(file) {
			name = u.fallbackFile()
		}

		if files[name] == nil {
			files[name] = list[i:j:j] // the findings of most files are consecutive, so nothing is copied
		} else {
			files[name] = append(files[name], list[i:j]...)
		}

		i = j
	}

	return files
}

// publish sends the findings of a file if they have changed.
func (s *server) publish(conv *converter, file string, problems []diag.Problem) {
	path := pathOf(conv.unit.dir, file)

	was := s.published[path]
	text := s.docs[path].text
	pushes := s.shouldPush(path)
	same := sameProblems(was.problems, problems)
	if same && was.text == text && (was.digest != "") == pushes {
		return
	}

	s.needsRefresh = s.needsRefresh || !same
	next := publication{dir: conv.unit.dir, problems: problems, text: text}
	if pushes {
		items := encodeDiagnostics(conv.diagnostics(conv.textOf(conv.unit.dir, file), problems))
		next.digest = digest(items)
		if next.digest != was.digest {
			s.sendDiagnostics(path, items)
		}
	} else if was.digest != "" {
		s.sendDiagnostics(path, nil)
	}

	s.published[path] = next
}

// retract removes the published findings of a file.
func (s *server) retract(path string) {
	was, told := s.published[path]
	if was.digest != "" {
		s.sendDiagnostics(path, nil)
	}

	s.needsRefresh = s.needsRefresh || told
	delete(s.published, path)
}

// shouldPush reports whether the server publishes the findings of a file. It does not for open documents if the client
// requests their findings itself.
func (s *server) shouldPush(path string) bool {
	_, open := s.docs[path]
	return !s.client.pullsDiagnostics || (!open && !s.pullsAllDiagnostics)
}

// sendDiagnostics publishes findings that are already encoded. nil stands for no findings.
func (s *server) sendDiagnostics(path string, items json.RawMessage) {
	conv := s.newConverter(nil)
	head, err := rpc.Value(conv.uri(path))
	if err != nil {
		s.Log.Error("encode", "file", path, "why", err)
		return
	}

	// The message is built without the encoder, because encoding a long list again would take as long as everything
	// else.
	var b bytes.Buffer
	fmt.Fprintf(&b, `{"jsonrpc":"2.0","method":"textDocument/publishDiagnostics","params":{"uri":%s`, head)

	if version := conv.version(path); version != nil && s.client.TextDocument.PublishDiagnostics.VersionSupport {
		fmt.Fprintf(&b, `,"version":%d`, *version)
	}

	b.WriteString(`,"diagnostics":`)

	if items == nil {
		items = json.RawMessage("[]")
	}

	b.Write(items)
	b.WriteString("}}")
	s.out.Send("findings "+path, b.Bytes())
}

// sameProblems reports whether two lists have the same texts and places.
func sameProblems(a, b []diag.Problem) bool {
	if len(a) != len(b) {
		return false
	}

	for i := range a {
		if !samePlace(&a[i], &b[i]) {
			return false
		}
	}

	return true
}

// samePlace reports whether two findings have the same text at the same place.
func samePlace(a, b *diag.Problem) bool {
	return a.Code == b.Code && a.Place == b.Place && a.Range == b.Range && a.On == b.On && a.Set == b.Set &&
		len(a.Fixes) == len(b.Fixes) && slices.Equal(a.Details, b.Details) &&
		slices.EqualFunc(a.Related, b.Related, func(a, b diag.Related) bool {
			return a.Place == b.Place && a.Range == b.Range && a.Exact == b.Exact &&
				a.Message.Text == b.Message.Text && slices.Equal(a.Message.Args, b.Message.Args)
		})
}

// encodeDiagnostics returns the JSON of findings.
func encodeDiagnostics(items []protocol.Diagnostic) json.RawMessage {
	raw, err := rpc.Value(items)
	if err != nil {
		return json.RawMessage("[]")
	}
	return raw
}

// digest returns a hash of encoded findings.
func digest(items json.RawMessage) string {
	h := fnv.New128a()
	h.Write(items)
	return fmt.Sprintf("%x", h.Sum(nil))
}

// severities maps the level of a finding to its severity in the protocol.
var severities = [...]protocol.Severity{
	diag.Severe: protocol.SeverityError, diag.Warning: protocol.SeverityWarning, diag.Hint: protocol.SeverityHint,
}

// diagnostics converts the problems of one file for the protocol.
func (conv *converter) diagnostics(text *protocol.Text, problems []diag.Problem) []protocol.Diagnostic {
	list := make([]protocol.Diagnostic, 0, min(len(problems), maxDiagnostics+1))
	for _, p := range mostSevere(problems) {
		list = append(list, conv.diagnostic(text, p))
	}

	if n := len(problems) - len(list); n > 0 {
		list = append(list, conv.overflowDiagnostic(n))
	}

	return list
}

// mostSevere returns the maxDiagnostics most severe findings, in their original order.
func mostSevere(problems []diag.Problem) []diag.Problem {
	if len(problems) <= maxDiagnostics {
		return problems
	}

	var count [diag.Hint + 1]int
	for _, p := range problems {
		count[p.Level()]++
	}

	left := maxDiagnostics
	for level, n := range count {
		count[level] = min(n, left)
		left -= count[level]
	}

	list := make([]diag.Problem, 0, maxDiagnostics)
	for _, p := range problems {
		if count[p.Level()] > 0 {
			count[p.Level()]--
			list = append(list, p)
		}
	}

	return list
}

// overflowDiagnostic returns a diagnostic that stands for the n problems that are not sent.
func (conv *converter) overflowDiagnostic(n int) protocol.Diagnostic {
	message := locale.Count(conv.client.language, n,
		"%d more finding in this file is not shown. roboconf check lists them all.",
		"%d more findings in this file are not shown. roboconf check lists them all.")
	return protocol.Diagnostic{Severity: protocol.SeverityInformation, Source: diagnosticSource, Message: message}
}

// diagnosticSource is the source that the client displays with each finding.
const diagnosticSource = "roboconf"

// documentationURL is the address of the documentation of the codes.
const documentationURL = "https://github.com/roboconf/workbench/blob/main/docs/diagnostics.md#"

// diagnostic converts one finding for the protocol, with the details that the client supports.
func (conv *converter) diagnostic(text *protocol.Text, p diag.Problem) protocol.Diagnostic {
	can := conv.client.TextDocument.PublishDiagnostics
	place, _ := p.Spot()

	one := protocol.Diagnostic{
		Severity: severities[p.Level()],
		Code:     string(p.Code),
		Source:   diagnosticSource,
		Message:  p.Message(conv.client.language),
		Tags:     conv.tags(p.Code),
		Data:     diagnosticData(p),
	}

	switch {
	case conv.unit != nil && !p.Place.IsZero() && conv.unit.isFolder(p.Place.File):
		one.Message = p.Place.File + ": " + one.Message
	case place.File == p.Place.File:
		one.Range = text.Range(place.Span)
	default:
		one.Range = text.Range(p.Place.Span)
	}

	if can.CodeDescriptionSupport {
		one.CodeDescription = &protocol.CodeDescription{Href: documentationURL + strings.ToLower(string(p.Code))}
	}

	if can.RelatedInformation {
		for _, r := range p.Related {
			if !r.Exact && !r.Place.IsZero() && conv.unit != nil {
				one.RelatedInformation = append(one.RelatedInformation,
					protocol.RelatedInformation{
						Location: conv.location("", r.Place),
						Message:  conv.translate(r.Message),
					})
			}
		}
	}

	return one
}

// tags returns how the client should display the text of a finding.
func (conv *converter) tags(code diag.Code) []protocol.DiagnosticTag {
	support := conv.client.TextDocument.PublishDiagnostics.TagSupport
	tag := protocol.DiagnosticTag(0)
	switch {
	case strings.HasPrefix(string(code), "X_UNUSED_") ||
		code == diag.XNeverInstantiated || code == diag.XCmdUnusedVariable ||
		code == diag.XProbeUnusedParameter || code == diag.XCmdNeverUsed:
		tag = protocol.Unnecessary
	case code == diag.XLegacySyntax:
		tag = protocol.Deprecated
	}

	if tag == 0 || support == nil || !slices.Contains(support.ValueSet, tag) {
		return nil
	}

	return []protocol.DiagnosticTag{tag}
}

// diagnosticData returns additional data that a client can display or sort by.
func diagnosticData(p diag.Problem) json.RawMessage {
	data, err := rpc.Value(struct {
		Category string `json:"category"`
		Level    string `json:"level"`
		On       string `json:"on,omitempty"`
		Fixes    int    `json:"fixes,omitempty"`
	}{p.Category().String(), p.Level().String(), p.On, len(p.Fixes)})
	if err != nil {
		return nil
	}

	return data
}
