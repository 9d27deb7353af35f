package lab

import (
	"context"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/operation"
	"github.com/roboconf/workbench/simulator/trace"
)

// historyLimit is how many records of the manager's history are read when a deployment is opened.
const historyLimit = 5000

// loadHistory begins the trace with what happened before the deployment was opened. It returns the revision after
// which events must be followed.
func (r *Run) loadHistory(ctx context.Context) (revision uint64, err error) {
	st, err := r.c.Status(ctx)
	var records []api.Record
	var unread error
	// Records have no revision. If something happens while they are read, it is not known whether they include it.
	for try := 0; err == nil && try < 3; try++ {
		before := st.Revision
		records, unread = client.List(ctx, r.c, api.GetHistory, api.HistoryQuery{Limit: historyLimit})
		if st, err = r.c.Status(ctx); st.Revision == before {
			break
		}
	}
	if err != nil {
		return 0, err
	}
	if unread != nil {
		r.note(trace.Entry{Kind: trace.Note, Text: "earlier events cannot be read: " + unread.Error(), Problem: true})
		return st.Revision, nil
	}
	earlier, first := earlierEntries(records, r.status.Name)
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
	return st.Revision, nil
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
