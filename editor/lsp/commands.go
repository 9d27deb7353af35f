package lsp

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/page"
	"github.com/roboconf/workbench/model/source"
)

// The commands, each with its arguments. The first argument of all but explain is the URI of a document or folder.
const (
	commandSimulate   = "roboconf.simulate"       // URI
	commandReferences = "roboconf.showReferences" // URI, position: returns the locations
	commandFixAll     = "roboconf.fixAll"         // URI, code or "": everything in the application
	commandExplain    = "roboconf.explain"        // code
	commandAct        = "roboconf.act"            // the data of an action, for clients without code actions
	commandExecutable = "roboconf.executable"     // paths of new files
)

// commandNames returns the commands that the client may offer to the user.
func commandNames(simulates bool) []string {
	list := []string{commandAct, commandExecutable, commandExplain, commandFixAll, commandReferences}
	if simulates {
		list = append(list, commandSimulate)
	}
	return list
}

// handleExecuteCommand runs the command that a request names.
func (s *server) handleExecuteCommand(m rpc.Message) *rpc.Error {
	p, rpcErr := decodeParams[protocol.ExecuteCommandParams](m.Method, m.Params)
	if rpcErr != nil {
		return rpcErr
	}

	switch p.Command {
	case commandSimulate:
		if s.Simulate == nil {
			return rpc.Errorf(rpc.InvalidParams, "%s: nothing can be simulated here", p.Command)
		}
		return s.runDocumentCommand(m, p, func(q *query) (any, error) { return q.simulate(s.Simulate) })
	case commandReferences:
		return s.runDocumentCommand(m, p, func(q *query) (any, error) { return q.referencesAt(p.Arguments) })
	case commandFixAll:
		return s.runDocumentCommand(m, p, func(q *query) (any, error) { return q.fixAll(p.Arguments) })
	case commandAct:
		return s.runActionCommand(m, p)
	case commandExplain:
		return s.runExplainCommand(m, p)
	case commandExecutable:
		return s.runExecutableCommand(m, p)
	}

	return rpc.Errorf(rpc.InvalidParams, "%s: no such command is known here", p.Command)
}

// decodeArgument decodes the i-th argument of a command.
func decodeArgument[T any](args []json.RawMessage, i int) (v T, err error) {
	if i >= len(args) {
		return v, rpc.Errorf(rpc.InvalidParams, "argument %d is missing", i+1)
	}

	if err := json.Unmarshal(args[i], &v); err != nil {
		return v, rpc.Errorf(rpc.InvalidParams, "argument %d cannot be read: %v", i+1, err)
	}

	return v, nil
}

// runDocumentCommand starts to answer a command whose first argument is a document or a folder.
func (s *server) runDocumentCommand(
	m rpc.Message, p protocol.ExecuteCommandParams, answer func(*query) (any, error),
) *rpc.Error {
	uri, err := decodeArgument[protocol.URI](p.Arguments, 0)
	if err != nil {
		return rpc.AsError(err)
	}

	path, err := uri.Path()
	if err != nil {
		return rpc.Errorf(rpc.InvalidParams, "%s: %v", p.Command, err)
	}

	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, "descriptor", "application.properties")
	}

	s.startRequest(m, &activeRequest{path: path}, answer)
	return nil
}

// shownText is the answer of a command that displays a text. It contains the text, because the client may not be able
// to display documents.
type shownText struct {
	URI  protocol.URI `json:"uri,omitempty"`
	Text string       `json:"text"`
}

// simulate simulates the application and displays the result.
func (q *query) simulate(run Simulation) (any, error) {
	text, err := run(q.ctx, q.unit.dir, q.unit.snapshot.Result, q.unit.snapshot.Problems)
	if err != nil {
		return nil, err
	}
	return q.showText("simulation-"+filepath.Base(q.unit.dir)+".txt", text)
}

// showText writes a text to a file and asks the client to display it.
func (q *query) showText(name, text string) (any, error) {
	if !q.client.Window.ShowDocument.Support {
		return shownText{Text: text}, nil
	}

	uri, err := q.writeTempFile(name, text)
	if err != nil {
		return nil, err
	}

	q.beforeReply = func(s *server) { s.showDocument(uri) }
	return shownText{uri, text}, nil
}

func (s *server) showDocument(uri protocol.URI) {
	p := protocol.ShowDocumentParams{URI: uri, TakeFocus: true}
	s.call("window/showDocument", p, func(result json.RawMessage, err *rpc.Error) {
		var r protocol.ShowDocumentResult
		if err != nil || json.Unmarshal(result, &r) != nil || !r.Success {
			s.Log.Warn("the client did not show a document", "uri", uri)
		}
	})
}

// referencesAt returns the references to the name at the position that a code lens has passed.
func (q *query) referencesAt(args []json.RawMessage) (any, error) {
	at, err := decodeArgument[protocol.Position](args, 1)
	if err != nil {
		return nil, err
	}
	return q.locations(assist.References(q.unit.snapshot, q.file, q.text.Offset(at), false)), nil
}

// fixAll applies the fixes of all findings with a code, or of all findings with exactly one fix, in the whole
// application.
func (q *query) fixAll(args []json.RawMessage) (any, error) {
	code := diag.Code("")
	if len(args) > 1 {
		c, err := decodeArgument[diag.Code](args, 1)
		if err != nil {
			return nil, err
		}
		code = c
	}

	c := withoutEncodingChanges(refactor.ApplyFixes(q.unit.snapshot, code, ""))
	if c.Empty() {
		return protocol.ApplyEditResult{FailureReason: q.localize("No finding has exactly one fix.")}, nil
	}

	return q.applyEdit(offeredAction{title: q.localize("Fix everything")}, c)
}

// applyEdit asks the client to apply a change.
func (q *query) applyEdit(o offeredAction, c source.Change) (any, error) {
	if !q.client.Workspace.ApplyEdit {
		return nil, errors.New(q.localize("This editor does not let the server change files."))
	}

	e, left := q.workspaceEdit(c, nil, "")
	if !left.Empty() {
		return nil, rpc.Errorf(rpc.RequestFailed, "%s: this editor cannot do all that belongs to it", o.title)
	}

	paths := executableFiles(q.unit.dir, c)
	q.beforeReply = func(s *server) {
		s.call("workspace/applyEdit", protocol.ApplyEditParams{
			Label: o.title,
			Edit:  e,
		}, func(result json.RawMessage, err *rpc.Error) {
			var r protocol.ApplyEditResult
			if err != nil || json.Unmarshal(result, &r) != nil || !r.Applied {
				s.Log.Warn("the client did not apply an edit", "why", r.FailureReason)
				return
			}
			s.makeExecutable(paths)
		})
	}

	return protocol.ApplyEditResult{Applied: true}, nil
}

// runActionCommand applies a code action for a client that only supports commands.
func (s *server) runActionCommand(m rpc.Message, p protocol.ExecuteCommandParams) *rpc.Error {
	data, err := decodeArgument[protocol.ActionData](p.Arguments, 0)
	if err != nil {
		return rpc.AsError(err)
	}

	path, err := data.URI.Path()
	if err != nil {
		return rpc.Errorf(rpc.InvalidParams, "%s: %v", p.Command, err)
	}

	s.startRequest(m, &activeRequest{path: path, failIfModified: true}, func(q *query) (any, error) {
		o, err := q.findAction(data)
		if err != nil {
			return nil, err
		}
		return q.applyEdit(o, o.change())
	})

	return nil
}

// runExplainCommand displays the documentation of a diagnostic code.
func (s *server) runExplainCommand(m rpc.Message, p protocol.ExecuteCommandParams) *rpc.Error {
	code, err := decodeArgument[diag.Code](p.Arguments, 0)
	if err != nil {
		return rpc.AsError(err)
	}

	s.startRequest(m, &activeRequest{}, func(q *query) (any, error) {
		found, ok := page.Of(code)
		if !ok {
			return nil, rpc.Errorf(rpc.InvalidParams, "no finding has the code %s; docs/diagnostics.md lists them",
				code)
		}
		return q.showText(string(code)+".md", found.Markdown(q.client.language, 1))
	})

	return nil
}

// runExecutableCommand makes new files executable, if they are in an open application.
func (s *server) runExecutableCommand(m rpc.Message, p protocol.ExecuteCommandParams) *rpc.Error {
	paths, err := decodeArgument[[]string](p.Arguments, 0)
	if err != nil {
		return rpc.AsError(err)
	}

	s.makeExecutable(paths)
	s.respond(m.ID, nil, nil)
	return nil
}

func (s *server) makeExecutable(paths []string) {
	for _, path := range paths {
		if _, _, ours := s.group.Find(path); !ours {
			continue
		}

		info, err := os.Lstat(path)
		if err == nil && info.Mode().IsRegular() {
			err = os.Chmod(path, info.Mode().Perm()|info.Mode().Perm()&0o444>>2)
		}
		if err != nil {
			s.Log.Warn("make executable", "file", path, "why", err)
		}

		s.reload(path)
	}
}
