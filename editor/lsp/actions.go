package lsp

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// actionKinds maps the kinds of refactorings to the kinds of code actions in the protocol.
var actionKinds = [...]string{
	refactor.QuickFix: protocol.QuickFix, refactor.FixFile: protocol.QuickFix, refactor.FixAll: protocol.QuickFix,
	refactor.Extract: protocol.RefactorExtract, refactor.MoveTo: protocol.RefactorMove,
	refactor.Insert: protocol.RefactorRewrite, refactor.Rewrite: protocol.RefactorRewrite,
}

// The IDs of the actions that the server adds to the actions of package refactor.
const (
	idFixFile = "lsp.cure"
	idRecipes = "lsp.recipes"
)

// resolvesActionsLazily reports whether the client requests the edit of an action after the user has chosen it.
func (c client) resolvesActionsLazily() bool {
	can := c.TextDocument.CodeAction
	return can.DataSupport && can.ResolveSupport != nil && slices.Contains(can.ResolveSupport.Properties, "edit")
}

// offeredAction is a code action, with a function that computes its change.
type offeredAction struct {
	id, title, kind string
	code            diag.Code
	preferred       bool
	change          func() source.Change
}

// offeredActions returns the actions for a part of the document. If only is not empty, it selects the kinds of actions.
func (q *query) offeredActions(in source.Span, only []string) []offeredAction {
	var list []offeredAction
	for _, a := range refactor.Actions(q.unit.snapshot, q.file, in) {
		if len(a.Change.UTF8) > 0 {
			continue // the client controls the encoding of files
		}

		kind := protocol.RefactorRewrite
		if int(a.Kind) < len(actionKinds) {
			kind = actionKinds[a.Kind]
		}

		list = append(list, offeredAction{
			a.ID, q.translate(a.Title), kind, a.Code, a.Preferred, func() source.Change { return a.Change },
		})
	}

	if c, ok := q.recipeEdits.change(q); ok {
		list = append(list, offeredAction{
			idRecipes, q.recipeEdits.title, protocol.QuickFix, "", false, func() source.Change { return c },
		})
	}

	if wantsKind(only, protocol.SourceFixAll) && len(only) > 0 {
		list = append(list, offeredAction{
			idFixFile, q.localize("Fix all findings with a single fix"), protocol.SourceFixAll, "", false,
			func() source.Change { return withoutEncodingChanges(refactor.ApplyFixes(q.unit.snapshot, "", q.file)) },
		})
	}

	return slices.DeleteFunc(list, func(o offeredAction) bool { return !wantsKind(only, o.kind) })
}

// withoutEncodingChanges removes changes of file encodings, which the protocol cannot express.
func withoutEncodingChanges(c source.Change) source.Change {
	c.UTF8 = nil
	return c
}

// wantsKind reports whether a kind is requested, directly or through a more general kind: "refactor" includes
// "refactor.extract".
func wantsKind(only []string, kind string) bool {
	return len(only) == 0 || slices.ContainsFunc(only, func(o string) bool {
		return o == "" || o == kind || strings.HasPrefix(kind, o+".")
	})
}

// handleCodeActions returns the code actions for a range. Clients that do not support code actions get commands.
func handleCodeActions(q *query, p protocol.CodeActionParams) (any, error) {
	list := []any{}
	literal := q.client.TextDocument.CodeAction.CodeActionLiteralSupport != nil
	for _, o := range q.offeredActions(q.text.Span(p.Range), p.Context.Only) {
		if q.ctx.Err() != nil {
			return nil, q.ctx.Err()
		}

		data := protocol.ActionData{URI: p.TextDocument.URI, Range: p.Range, ID: o.id, Title: o.title}

		if !literal {
			list = append(list, protocol.Command{Title: o.title, Command: commandAct, Arguments: encodeArguments(data)})
			continue
		}

		a := protocol.CodeAction{Title: o.title, Kind: o.kind, IsPreferred: o.preferred}
		for _, d := range p.Context.Diagnostics {
			if o.kind == protocol.QuickFix && o.code != "" && d.Code == string(o.code) {
				a.Diagnostics = append(a.Diagnostics, d)
			}
		}

		if q.client.resolvesActionsLazily() {
			a.Data = data
			list = append(list, a)
			continue
		}

		if filled, ok := q.withEdit(a, o.change()); ok {
			list = append(list, filled)
		}
	}

	return list, nil
}

// withEdit adds the edit for a change to an action. It returns false if the change is empty, or if the client cannot
// apply it.
func (q *query) withEdit(a protocol.CodeAction, c source.Change) (protocol.CodeAction, bool) {
	e, left := q.workspaceEdit(c, nil, "")
	if c.Empty() || !left.Empty() {
		return a, false
	}

	a.Edit = &e

	if paths := executableFiles(q.unit.dir, c); len(paths) > 0 {
		a.Command = &protocol.Command{Title: a.Title, Command: commandExecutable, Arguments: encodeArguments(paths)}
	}

	return a, true
}

// handleResolveAction returns the action that the user has chosen, with its edit.
func handleResolveAction(q *query, a protocol.CodeAction) (protocol.CodeAction, error) {
	o, err := q.findAction(a.Data)
	if err != nil {
		return a, err
	}

	filled, ok := q.withEdit(a, o.change())
	if !ok {
		return a, rpc.Errorf(rpc.RequestFailed, "%s: this editor cannot do all that belongs to it", a.Title)
	}

	return filled, nil
}

// findAction computes the actions for the current text again, and returns the action that data identifies.
func (q *query) findAction(data protocol.ActionData) (offeredAction, error) {
	only := []string(nil)
	if data.ID == idFixFile {
		only = []string{protocol.SourceFixAll}
	}

	for _, o := range q.offeredActions(q.text.Span(data.Range), only) {
		if o.id == data.ID && o.title == data.Title {
			return o, nil
		}
	}

	return offeredAction{}, rpc.Errorf(rpc.ContentModified, "%s: it is not offered any more", data.Title)
}

// localize formats a message of the server in the language of the client.
func (conv *converter) localize(text i18n.Text, args ...any) string {
	return locale.In(conv.client.language, text, args...)
}
