package lab

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/operation"
	"github.com/roboconf/workbench/simulator/trace"
)

// prepend begins the trace with what happened before the deployment was opened. The times count from first.
func (r *Run) prepend(earlier []trace.Entry, first time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := len(earlier); n > 0 {
		// The clock of another host may be ahead, but the times of a trace must not decrease.
		shift := max(r.began.Sub(first), earlier[n-1].At).Truncate(time.Millisecond)
		for i := range r.entries {
			r.entries[i].At += shift
		}
		r.began, r.entries = r.began.Add(-shift), append(earlier, r.entries...)
	}
}

// earlierEntries converts the history of an application to entries. Their times count from first.
func earlierEntries(records []api.Record, app string) (entries []trace.Entry, first time.Time) {
	var at time.Duration
	for _, record := range records {
		e, shown := entryOfRecord(record)
		if !shown || record.App != app {
			continue
		}
		if entries == nil {
			first = record.At
		}
		at = max(at, record.At.Sub(first).Truncate(time.Millisecond))
		e.At = at
		entries = append(entries, e)
	}
	return entries, first
}

// entryOfRecord is EntryOf for a record of the history. A record shows only by its text that an instance was added or
// removed.
func entryOfRecord(r api.Record) (trace.Entry, bool) {
	switch r.Kind {
	case "operation":
		// The history names an operation that has no words by its type, such as SetRecipes.
		worded := strings.Contains(r.Text, " ") || r.Text == strings.ToLower(r.Text)
		return trace.Entry{Kind: trace.Operation, Text: liveWords(r.Text)}, worded
	case "change":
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
	return e, e.From != e.To || r.Failed
}

// liveWords returns an operation of the history in the words that Do notes. The stored words differ for some.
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
