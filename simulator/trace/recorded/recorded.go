// Package recorded converts the history of a deployment to the entries of a timeline.
package recorded

import (
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/simulator/trace"
)

// Entry returns the entry of a record, without its time; false if timelines leave it out. A record shows only by its
// text that an instance was added or removed.
func Entry(r api.Record) (trace.Entry, bool) {
	switch r.Kind {
	case "operation":
		// The history names an operation that has no words by its type, such as SetRecipes.
		worded := strings.Contains(r.Text, " ") || r.Text == strings.ToLower(r.Text)
		return trace.Entry{Kind: trace.Operation, Text: liveWords(r.Text)}, worded && !r.Failed // its refusal follows
	case "refusal":
		if request, why, found := strings.Cut(r.Text, ": "); found && strings.HasPrefix(request, "request ") {
			r.Text = liveWords(request) + ": " + why
		}
		return trace.Entry{Kind: trace.Operation, Text: "refused: " + r.Text, Problem: true}, true
	case "change", "restart":
	default:
		return trace.Entry{Kind: trace.Operation, Text: r.Text}, r.Kind == "rule" || r.Kind == "command"
	}
	e := trace.Entry{Kind: trace.State, Path: r.Instance, From: r.From, To: r.To, Text: r.Text}
	switch r.Text {
	case "added":
		e.From = ""
	case "removed":
		e.To = ""
	}
	e.Problem = r.To == lifecycle.Problem.String() || r.Failed
	return e, e.From != e.To || r.Failed || r.Kind == "restart"
}

// liveWords returns an operation of the history in the words that users type. The stored words differ for some.
func liveWords(recorded string) string {
	verb, rest, _ := strings.Cut(recorded, " ")
	switch verb {
	case "request":
		name, path, _ := strings.Cut(rest, " of ")
		if state, err := lifecycle.ParseState(name); err == nil {
			return operation.Words(manager.Request{Path: path, State: state})
		}
	case "deploy":
		_, path, _ := strings.Cut(rest, "start")
		return operation.Words(manager.DeployAndStart{Path: strings.TrimSpace(path)})
	case "stop":
		return operation.Words(manager.StopAll{Path: rest})
	case "undeploy":
		return operation.Words(manager.UndeployAll{Path: rest})
	case "rename":
		if path, name, found := strings.Cut(rest, " to "); found {
			return operation.Words(manager.Rename{Path: path, Name: name})
		}
	}
	return recorded
}
