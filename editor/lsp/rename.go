package lsp

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/source"
)

// handlePrepareRename returns the name at a position if it can be renamed.
func handlePrepareRename(q *query, p protocol.TextDocumentPositionParams) (*protocol.PrepareRenameResult, error) {
	span, word, err := refactor.Renamable(q.unit.snapshot, q.file, q.text.Offset(p.Position))
	if err != nil {
		return nil, err
	}
	if span.Len() == 0 {
		return nil, nil // no name at this place
	}

	return &protocol.PrepareRenameResult{Range: q.text.Range(span), Placeholder: word}, nil
}

// handleRename returns the edits that rename the name at a position. Edits in recipes are separate: the client asks the
// user to confirm them, or else a code action offers them afterwards.
func handleRename(q *query, p protocol.RenameParams) (*protocol.WorkspaceEdit, error) {
	r, err := refactor.Rename(q.unit.snapshot, q.file, q.text.Offset(p.Position), p.NewName)
	if err != nil {
		return nil, err
	}
	if r.Empty() && len(r.Recipes) == 0 {
		return nil, rpc.Errorf(rpc.RequestFailed, "nothing here has a name that can be changed")
	}

	var needConfirmation []source.Edit
	var rest *pendingRecipeEdits
	if q.client.supportsAnnotations() {
		needConfirmation = r.Recipes
	} else if len(r.Recipes) > 0 {
		rest = q.newPendingRecipeEdits(r, p.NewName)
	}

	e, unsupported := q.workspaceEdit(r.Change, needConfirmation, q.localize("Mentions in recipes"))
	if err := q.checkServerCanMove(unsupported, r.Edits); err != nil {
		return nil, err
	}

	moves := q.newDeferredMoves(unsupported.Moves, r.Edits)
	q.beforeReply = func(s *server) {
		if rest != nil {
			s.recipeEdits = rest
			s.showMessage(rest.notice)
		}
		s.trackMoves(moves)
	}

	return &e, nil
}

// checkServerCanMove returns an error if the server cannot make the moves that the client cannot make. A file to move
// must be neither open nor edited.
func (q *query) checkServerCanMove(c source.Change, edits []source.Edit) error {
	for _, m := range c.Moves {
		for _, path := range slices.Sorted(maps.Keys(q.docs)) {
			if isBelow(path, pathOf(q.unit.dir, m.From)) {
				return rpc.Errorf(rpc.RequestFailed,
					"%s has to become %s, which this editor cannot do while a file of it is open; close %s first",
					m.From, m.To, filepath.Base(path))
			}
		}

		for _, e := range edits {
			if nameAfterMoves(e.Place.File, []source.Move{m}) != e.Place.File {
				return rpc.Errorf(rpc.RequestFailed, "%s has to become %s, which this editor cannot do", m.From, m.To)
			}
		}
	}

	return nil
}

// moveFiles makes moves on the disk for a client that cannot make them, and tells the user about each move.
func (s *server) moveFiles(dir string, moves []source.Move) {
	for _, m := range moves {
		if err := moveFile(dir, m); err != nil {
			s.notify("window/showMessage", protocol.MessageParams{
				Type:    protocol.MessageError,
				Message: fmt.Sprintf("move %s to %s: %v", m.From, m.To, err),
			})
			continue
		}

		s.showMessage(m.From + " → " + m.To)
		s.reload(pathOf(dir, m.To))
	}
}

// moveFile renames a file or a folder. It never overwrites an existing file or folder.
func moveFile(dir string, m source.Move) error {
	from := pathOf(dir, m.From)

	to := pathOf(dir, m.To)
	_, err := os.Lstat(to)
	switch {
	case err == nil:
		return errors.New("there is such a file or folder already")
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}

	return os.Rename(from, to)
}

// showMessage displays a message to the user.
func (s *server) showMessage(sentence string) {
	s.notify("window/showMessage", protocol.MessageParams{Type: protocol.MessageInfo, Message: sentence})
}

// pendingRecipeEdits holds the edits of recipes that remain after a rename. A code action offers them.
type pendingRecipeEdits struct {
	dir    string
	edits  []source.Edit
	texts  map[string]string // the original texts of the recipes, by file
	notice string
	title  string
}

// newPendingRecipeEdits collects the edits of recipes of a rename, under the new names of the files.
func (q *query) newPendingRecipeEdits(r refactor.Renaming, to string) *pendingRecipeEdits {
	rest := &pendingRecipeEdits{dir: q.unit.dir, texts: map[string]string{}}
	for _, e := range r.Recipes {
		text := q.textOf(q.unit.dir, e.Place.File).String()
		e.Place.File = nameAfterMoves(e.Place.File, r.Moves)
		rest.edits = append(rest.edits, e)
		rest.texts[e.Place.File] = text
	}

	rest.title = locale.Count(q.client.language, len(rest.edits),
		"Rename inside recipes too: %d mention of %s becomes %s",
		"Rename inside recipes too: %d mentions of %s become %s", r.Name.Text, to)
	rest.notice = locale.Count(q.client.language, len(rest.edits),
		"%d mention of %s in recipes was left as it is. A code action renames it too.",
		"%d mentions of %s in recipes were left as they are. A code action renames them too.", r.Name.Text)

	return rest
}

// nameAfterMoves returns the name of a file after some moves.
func nameAfterMoves(file string, moves []source.Move) string {
	for _, m := range moves {
		if file == m.From {
			file = m.To
		} else if rest, below := strings.CutPrefix(file, m.From+"/"); below {
			file = m.To + "/" + rest
		}
	}

	return file
}

// change returns the remaining edits, if the recipes have not changed since.
func (l *pendingRecipeEdits) change(q *query) (source.Change, bool) {
	if l == nil || l.dir != q.unit.dir {
		return source.Change{}, false
	}

	for file, text := range l.texts {
		if q.textOf(l.dir, file).String() != text {
			return source.Change{}, false
		}
	}

	return source.Change{Edits: l.edits}, true
}

// renameFilters returns filters for the files and folders whose names have a meaning: files of the languages, and
// folders of recipes.
func renameFilters() *protocol.FileOperationFilters {
	filter := func(glob, matches string) protocol.FileOperationFilter {
		return protocol.FileOperationFilter{
			Scheme:  "file",
			Pattern: protocol.FileOperationPattern{Glob: glob, Matches: matches},
		}
	}

	return &protocol.FileOperationFilters{Filters: []protocol.FileOperationFilter{
		filter("**/*.{graph,instances,commands}", "file"), filter("**/graph/*", "folder"),
	}}
}

// handleWillRenameFiles returns the edits for files or folders that the client is about to rename.
func handleWillRenameFiles(q *query, p protocol.RenameFilesParams) (*protocol.WorkspaceEdit, error) {
	for _, f := range p.Files {
		from, err := f.OldURI.Path()
		if err != nil {
			continue
		}

		to, err := f.NewURI.Path()
		if err != nil {
			continue
		}

		for _, u := range q.units {
			if !isBelow(from, u.dir) || !isBelow(to, u.dir) {
				continue
			}

			q.unit = u

			if e := q.editsForFileRename(from, to); e != nil {
				// renames of several files are rare, and each edit would refer to the text before the others
				return e, nil
			}
		}
	}

	return nil, nil
}

// editsForFileRename returns the edits that rename the object that a file or a folder stands for. The moves are left
// out, because the client makes them.
func (q *query) editsForFileRename(from, to string) *protocol.WorkspaceEdit {
	file, name, ok := q.renamedObject(from, to)
	if !ok {
		return nil
	}

	r, err := refactor.RenameName(q.unit.snapshot, file, name)
	if err != nil || len(r.Edits) == 0 {
		return nil
	}

	r.Moves = nil
	e, _ := q.workspaceEdit(r.Change, nil, "")
	return &e
}

// renamedObject returns the object that a renamed file or folder stands for, and its new name.
func (q *query) renamedObject(from, to string) (names.Name, string, bool) {
	relative := func(p string) string {
		rel, err := filepath.Rel(q.unit.dir, p)
		if err != nil {
			return ""
		}
		return strings.TrimPrefix(filepath.ToSlash(rel), q.basePrefix())
	}

	old := relative(from)
	next := relative(to)
	ext := path.Ext(old)
	switch {
	case path.Dir(old) == "graph" && path.Dir(next) == "graph" && ext == "":
		known := q.unit.snapshot.Result.App.Graph.Component(path.Base(old)) != nil
		return names.Name{Kind: names.Component, Text: path.Base(old)}, path.Base(next), known
	case ext != path.Ext(next):
		return names.Name{}, "", false
	case ext == ".commands":
		return names.Name{
			Kind: names.Command,
			Text: strings.TrimSuffix(path.Base(old), ext),
		}, strings.TrimSuffix(path.Base(next), ext), true
	case ext == ".graph" || ext == ".instances":
		return names.Name{
			Kind: names.File,
			Text: q.basePrefix() + old,
		}, path.Base(next), path.Dir(old) == path.Dir(next)
	}

	return names.Name{}, "", false
}

// basePrefix returns the path of the project in the folder of the application, with a trailing slash, or "".
func (q *query) basePrefix() string {
	if base := q.unit.snapshot.Result.Base; base != "" {
		return base + "/"
	}
	return ""
}
