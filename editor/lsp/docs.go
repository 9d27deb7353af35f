package lsp

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/model/source"
)

// openDocument is a document that is open in the client. It is passed by value.
type openDocument struct {
	uri     protocol.URI // as the client writes it
	version int32
	text    *protocol.Text
}

// documents holds the open documents by path. It is copied for each change, because other goroutines may read it.
type documents map[string]openDocument

func (d documents) with(path string, one openDocument) documents {
	next := maps.Clone(d)
	next[path] = one
	return next
}

func (d documents) without(path string) documents {
	next := maps.Clone(d)
	delete(next, path)
	return next
}

// didOpen uses the text of the client instead of the file on disk.
func (s *server) didOpen(p protocol.DidOpenParams) {
	path, err := p.TextDocument.URI.Path()
	if err != nil {
		s.Log.Info("not served", "uri", p.TextDocument.URI, "why", err)
		return
	}

	text := protocol.NewText(p.TextDocument.Text, s.client.encoding)
	s.docs = s.docs.with(path, openDocument{p.TextDocument.URI, p.TextDocument.Version, text})
	s.dirty[path] = true
	s.openApplicationOf(path)
}

// didChange applies changes of a text in order.
func (s *server) didChange(p protocol.DidChangeParams) {
	path, err := p.TextDocument.URI.Path()
	d, open := s.docs[path]
	if err != nil || !open {
		s.Log.Warn("a change of what is not open", "uri", p.TextDocument.URI)
		return
	}

	d.text = applyContentChanges(d.text, p.ContentChanges, s.client.encoding)
	d.version = p.TextDocument.Version
	s.docs = s.docs.with(path, d)
	s.dirty[path] = true
}

// applyContentChanges applies changes to a text. Each change refers to the result of the previous one.
func applyContentChanges(t *protocol.Text, changes []protocol.ContentChange, e protocol.Encoding) *protocol.Text {
	for _, c := range changes {
		if c.Range == nil {
			t = protocol.NewText(c.Text, e)
			continue
		}
		t = t.Replace(t.Span(*c.Range), c.Text)
	}

	return t
}

// didSave reads the disk again, because the text of the client is now the content of the file.
func (s *server) didSave(p protocol.DocumentParams) {
	if path, err := p.TextDocument.URI.Path(); err == nil {
		s.reload(path)
	}
}

// didClose drops the text of the client, so that the file on the disk is used again.
func (s *server) didClose(p protocol.DocumentParams) {
	path, err := p.TextDocument.URI.Path()
	if err != nil {
		return
	}

	if _, open := s.docs[path]; !open {
		return
	}

	s.docs = s.docs.without(path)
	delete(s.tokens, path)
	delete(s.dirty, path)

	if w, file, ok := s.group.Find(path); ok {
		w.Revert(file)
		s.markStale(w)
		s.reload(path) // the client may have saved it just before
		return
	}

	delete(s.units.standalone, path)
	s.retract(path)
}

// syncDocuments passes the changed texts of documents to their workspaces.
func (s *server) syncDocuments() {
	for _, path := range slices.Sorted(maps.Keys(s.dirty)) {
		if s.isOpening(path) {
			continue // the application is still being opened
		}

		delete(s.dirty, path)
		text := s.docs[path].text.String()

		w, file, ok := s.group.Find(path)
		if !ok {
			s.units.standalone[path] = nil // read again on the next use
			continue
		}

		w.Edit(file, text)
		s.markStale(w)
	}
}

// textEdit returns a text edit of the protocol.
func textEdit(t *protocol.Text, s source.Span, with string) protocol.TextEdit {
	return protocol.TextEdit{Range: t.Range(s), NewText: with}
}
