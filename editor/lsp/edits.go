package lsp

import (
	"cmp"
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/model/source"
)

// recipeAnnotation is the ID of the annotation for edits of recipes, which the user must confirm.
const recipeAnnotation = "recipes"

// workspaceEdit converts a change for the client. needConfirmation holds further edits that the user must confirm. It
// also returns the parts that the client cannot apply, which are new files and moves.
//
// Edits come first, because they name files as they are before the moves.
func (conv *converter) workspaceEdit(
	c source.Change, needConfirmation []source.Edit, label string,
) (e protocol.WorkspaceEdit, unsupported source.Change) {
	main := conv.documentEdits(c.Edits, "")

	if !conv.client.supportsDocumentChanges() {
		return conv.simpleEdit(c, main)
	}

	e.DocumentChanges = []any{}
	for _, one := range main {
		e.DocumentChanges = append(e.DocumentChanges, one)
	}

	if len(needConfirmation) > 0 {
		for _, one := range conv.documentEdits(needConfirmation, recipeAnnotation) {
			e.DocumentChanges = append(e.DocumentChanges, one)
		}
		e.ChangeAnnotations = map[string]protocol.ChangeAnnotation{
			recipeAnnotation: {Label: label, NeedsConfirmation: true},
		}
	}

	for _, f := range c.Files {
		if !conv.client.supportsFileOperation("create") {
			unsupported.Files = append(unsupported.Files, f)
			continue
		}

		uri := protocol.FileURI(pathOf(conv.unit.dir, f.Name))
		e.DocumentChanges = append(e.DocumentChanges, protocol.CreateFile{
			Kind:    "create",
			URI:     uri,
			Options: &protocol.FileEditOptions{IgnoreIfExists: true},
		})

		if f.Text != "" {
			e.DocumentChanges = append(e.DocumentChanges, protocol.TextDocumentEdit{
				TextDocument: protocol.OptionalVersionedTextDocumentIdentifier{URI: uri},
				Edits:        []protocol.TextEdit{{NewText: f.Text}},
			})
		}
	}

	for _, m := range c.Moves {
		if !conv.client.supportsFileOperation("rename") ||
			(!conv.client.canMoveFolders() && conv.unit.isFolder(m.From)) {
			unsupported.Moves = append(unsupported.Moves, m)
			continue
		}

		e.DocumentChanges = append(e.DocumentChanges, protocol.RenameFile{
			Kind:   "rename",
			OldURI: conv.uri(pathOf(conv.unit.dir, m.From)),
			NewURI: protocol.FileURI(pathOf(conv.unit.dir, m.To)),
		})
	}

	return e, unsupported
}

// simpleEdit converts a change for clients that only support text edits.
func (conv *converter) simpleEdit(
	c source.Change, main []protocol.TextDocumentEdit,
) (e protocol.WorkspaceEdit, unsupported source.Change) {
	e.Changes = map[protocol.URI][]protocol.TextEdit{}
	for _, one := range main {
		e.Changes[one.TextDocument.URI] = one.Edits
	}
	return e, source.Change{Files: c.Files, Moves: c.Moves}
}

// documentEdits groups edits by file. An edit that overlaps an earlier edit is left out, as in source.Apply, because
// clients reject it.
func (conv *converter) documentEdits(list []source.Edit, annotation string) []protocol.TextDocumentEdit {
	byFile := map[string][]source.Edit{}
	for _, e := range list {
		byFile[e.Place.File] = append(byFile[e.Place.File], e)
	}

	var out []protocol.TextDocumentEdit
	for _, file := range slices.Sorted(maps.Keys(byFile)) {
		path := pathOf(conv.unit.dir, file)
		text := conv.textOf(conv.unit.dir, file)

		one := protocol.TextDocumentEdit{
			TextDocument: protocol.OptionalVersionedTextDocumentIdentifier{
				URI:     conv.uri(path),
				Version: conv.version(path),
			},
		}
		inOrder := byFile[file]
		slices.SortStableFunc(inOrder, func(a, b source.Edit) int {
			return cmp.Compare(a.Place.Span.Start, b.Place.Span.Start)
		})

		end := 0
		for _, e := range inOrder {
			if e.Place.Span.Start < end || e.Place.Span.End < e.Place.Span.Start {
				continue
			}
			end = e.Place.Span.End
			t := textEdit(text, e.Place.Span, e.With)
			t.AnnotationID = annotation
			one.Edits = append(one.Edits, t)
		}

		out = append(out, one)
	}

	return out
}

// executableFiles returns the new files of a change that must be executable. The protocol cannot express this.
func executableFiles(dir string, c source.Change) []string {
	var paths []string
	for _, f := range c.Files {
		if f.Executable {
			paths = append(paths, pathOf(dir, f.Name))
		}
	}
	return paths
}
