// Package recorded converts the history of a deployment to the entries of a timeline.
package recorded

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/simulator/trace"
)

// Entry converts a history record into a timeline entry without a time. The result is false if timelines do not show
// the record.
func Entry(r api.Record) (trace.Entry, bool) {
	e, shown := convertRecord(r, r.Did())
	e.Text = e.Words.String()
	return e, shown
}

// convertRecord converts a record of a deployment's history to a trace entry, and reports whether the entry should be
// shown. Internal and refused operations, unknown kinds, and successful changes that keep the state are not shown.
func convertRecord(r api.Record, action status.Action) (trace.Entry, bool) {
	switch r.Kind {
	case "operation":
		shown := action.Verb != status.VerbInternal && !r.Failed // its refusal follows
		return trace.Entry{Kind: trace.Operation, Words: cmp.Or(actionWords(action), olderWords(r), r.Text)}, shown
	case "refusal":
		return trace.Entry{Kind: trace.Operation, Words: i18n.Textf("refused: %s", Refusal(r)), Problem: true}, true
	case "change", "restart":
	default:
		return trace.Entry{Kind: trace.Operation, Words: r.Text}, r.Kind == "rule" || r.Kind == "command"
	}

	e := trace.Entry{Kind: trace.State, Path: r.Instance, From: r.From, To: r.To, Words: r.Text}
	switch action.Verb {
	case status.VerbAdd:
		e.From = ""
	case status.VerbRemove:
		e.To = ""
	}

	e.Problem = r.To == lifecycle.Problem.String() || r.Failed
	return e, e.From != e.To || r.Failed || r.Kind == "restart"
}

// Refusal returns what was requested and why it is refused, for a record of the kind "refusal".
func Refusal(r api.Record) i18n.Text {
	did := r.Did()
	return cmp.Or(i18n.Join(": ", actionWords(did), did.Reason), r.Text)
}

// actionWords returns an action in the words that users type, or "" if the record's own text already uses those words.
func actionWords(a status.Action) i18n.Text {
	switch a.Verb {
	case status.VerbRequest:
		return operation.Text(operation.Request{Path: a.Path, State: a.State})
	case status.VerbStartAll:
		return operation.Text(operation.DeployAndStart{Path: a.Path})
	case status.VerbStopAll:
		return operation.Text(operation.StopAll{Path: a.Path})
	case status.VerbUndeployAll:
		return operation.Text(operation.UndeployAll{Path: a.Path})
	case status.VerbRename:
		return operation.Text(operation.Rename{Path: a.Path, Name: a.Name})
	}

	return ""
}
