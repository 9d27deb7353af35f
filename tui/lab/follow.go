package lab

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
)

// markChanged marks the view as outdated, and wakes the reader of News. The caller must hold r.mu.
func (r *Run) markChanged() {
	r.hasChanged = true

	if r.endReason != "" {
		return // the channel is closed
	}

	select {
	case r.news <- struct{}{}:
	default:
	}
}

// queueEntry sets the time of a trace entry, and queues the entry for the next view.
func (r *Run) queueEntry(e trace.Entry) {
	e.At = time.Since(r.startTime).Truncate(time.Millisecond)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = append(r.entries, e)
	r.markChanged()
}

// queueLine queues a log line for the next view. That view may come much later, so lines that the log would drop are
// dropped here too.
func (r *Run) queueLine(line live.Line) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.lines = append(r.lines, line)
	if more := len(r.lines) - live.Max; more > live.Max/4 {
		r.lines = append([]live.Line(nil), r.lines[more:]...)
	}

	r.markChanged()
}

// reportProgress stores a message about a step that takes time. Messages that differ only in a growing amount make a
// single entry in the timeline.
func (r *Run) reportProgress(text i18n.Text) {
	r.mu.Lock()
	grows := stageOf(text) == stageOf(r.progress)
	r.progress = text
	r.markChanged()
	r.mu.Unlock()

	if !grows {
		r.queueEntry(trace.Entry{Kind: trace.Note, Words: stageOf(text)})
	}
}

// EntryOf converts an event to an entry for the timeline and for traces. It returns false for events that have no
// entry.
func EntryOf(e feed.Event) (trace.Entry, bool) {
	entry, shown := convertEvent(e)
	entry.Text = entry.Words.String()
	return entry, shown
}

// convertEvent implements EntryOf, but does not set the Text of the entry.
func convertEvent(e feed.Event) (trace.Entry, bool) {
	entry := trace.Entry{Kind: trace.State, Path: e.Path, From: e.From.String(), To: e.To.String(), Words: e.Cause}
	switch {
	case e.Path == "":
		if text := e.Injected(); text != "" {
			return trace.Entry{Kind: trace.Fault, Words: text}, true
		}

		if e.What == feed.Ruled || e.What == feed.Executed || e.What == feed.Aborted {
			var run trace.Run
			run.Command, run.Origin = e.Run()
			return trace.Entry{
				Kind:    trace.Operation,
				Words:   e.Text,
				Problem: e.Cause != "",
				Run:     run,
				Aborted: e.What == feed.Aborted,
			}, true
		}

		alarm := e.What == feed.Alarm
		return trace.Entry{Kind: trace.Note, Words: e.Text, Problem: alarm}, alarm ||
			(e.What == feed.Said && e.Machine == "")

	case e.What == feed.Finished:
		words := i18n.Textf("refused: %s", e.Text)
		return trace.Entry{
			Kind:    trace.Operation,
			Path:    e.Path,
			Words:   words,
			Problem: true,
		}, e.Outcome() == message.Rejected

	case e.What == feed.Created:
		entry.From = ""
		return entry, true

	case e.What == feed.Deleted:
		entry.To = ""
		return entry, true
	}

	failed := isFailure(e)
	if failed {
		entry.Failed, entry.Detail = e.Failure.Operation, e.Failure.Reason()
		entry.Words = lifecycle.Failure{Operation: entry.Failed}.Because(entry.Detail).Words()
	}

	entry.Problem = failed || e.To == lifecycle.Problem
	return entry, e.From != e.To || failed || e.Why == message.WhyRestarting // otherwise only the imports changed
}

// isFailure reports whether an event has a failure that is not left over from an earlier attempt.
func isFailure(e feed.Event) bool {
	if e.Failure == nil {
		return false
	}

	_, err := lifecycle.ParseOperation(e.Failure.Operation)
	software := err == nil || e.Failure.Operation == lifecycle.Crashed || e.Failure.Operation == lifecycle.Unready
	return explain.IsFailing(manager.Status{State: e.To, Failure: e.Failure, Machine: !software})
}

// appendToTrace appends entries to the trace, and updates the reason for the state of each instance. The reasons of
// earlier views do not change.
func (r *Run) appendToTrace(entries []trace.Entry) {
	cloned := false
	for _, e := range entries {
		r.trace.Add(e)

		if e.Kind == trace.State && e.Path != "" {
			if !cloned {
				r.reasons = maps.Clone(r.reasons)
				cloned = true
			}
			r.reasons[e.Path] = i18n.Raw(e.Text)
		}
	}
}

// historyLimit is how many records of the manager's history are read when a deployment is opened.
const historyLimit = 5000

// followEvents reads the stream of updates of the deployment. opened receives nil with the first state, or the error
// that came instead. When the manager exits, the run is over.
func (r *Run) followEvents(ctx context.Context, opened chan<- error) {
	q := api.EventQuery{Each: true, State: true, History: historyLimit, Output: true, Machines: true}
	err := client.Follow(ctx, r.client, api.GetEvents, q, func(u api.Update) error {
		r.handleUpdate(u)
		if u.State != nil && opened != nil {
			opened <- nil
			opened = nil
		}
		return nil
	})

	if opened != nil {
		opened <- cmp.Or[error](err, api.ErrEnded)
		return
	}

	if ctx.Err() != nil {
		return
	}

	reason := i18n.Text("it was taken down from another terminal")
	if removed, _ := client.Get(ctx, r.client, api.GetExit, api.None{}); !removed {
		reason = "its manager ended; F5 connects again"
		if r.status.Environment != "" {
			reason = "its manager ended; ^K 3 connects again"
		}
	}

	r.finish(reason, func() { _ = r.deployment.Disconnect() }) // the manager is already gone
}

// handleUpdate stores an update from the manager for the next view.
func (r *Run) handleUpdate(u api.Update) {
	switch u.What {
	case api.StateUpdate:
		r.setState(r.currentState().After(u))

	case api.HistoryUpdate:
		r.prependHistory(earlierEntries(u.History, r.status.Name))

		if u.Text != "" {
			r.queueEntry(trace.Entry{
				Kind:    trace.Note,
				Words:   i18n.Textf("earlier events cannot be read: %s", u.Text),
				Problem: true,
			})
		}

	case api.OutputUpdate:
		if u.Line != nil {
			r.queueLine(outputLine(*u.Line))
		} else {
			r.queueEntry(trace.Entry{
				Kind:    trace.Note,
				Words:   i18n.Textf("the output of recipes cannot be followed: %s", u.Text),
				Problem: true,
			})
		}

	case api.AgentUpdate:
		for _, l := range u.Agent {
			r.queueLine(agentLine(l))
		}

	case api.MachinesUpdate:
		r.mu.Lock()
		defer r.mu.Unlock()
		r.machines = r.withEndpoints(u.Machines)
		r.markChanged()

	case feed.Progress:
		r.reportProgress(u.Text)

	default:
		if entry, shown := EntryOf(r.withoutKnownFailure(u.Event)); shown {
			r.queueEntry(entry)
		}
	}
}

// withoutKnownFailure removes a failure from an event if an earlier event had it, and otherwise records the failure as
// known. An instance keeps its failure through the next changes, such as the changes of an upgrade.
func (r *Run) withoutKnownFailure(e feed.Event) feed.Event {
	if !isFailure(e) || e.Failure.Time.IsZero() {
		return e
	}

	if at := e.Failure.Time; at.Equal(r.failedAt[e.Path]) {
		e.Failure = nil
	} else {
		r.failedAt[e.Path] = at
	}

	return e
}

func (r *Run) setState(v api.View) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.state = v
	r.markChanged()

	select {
	case r.stateChanged <- struct{}{}:
	default:
	}
}

// awaitState waits until the local copy of the state includes a revision. It gives up if the manager does not answer,
// which pingManager reports.
func (r *Run) awaitState(ctx context.Context, revision uint64) {
	ctx, cancel := context.WithTimeout(ctx, pingInterval)
	defer cancel()

	for r.currentState().Revision < revision && ctx.Err() == nil {
		select {
		case <-r.stateChanged:
		case <-ctx.Done():
		}
	}
}

// pingInterval is the pause between two pings of the manager.
const pingInterval = 2 * time.Second

// pingManager keeps recording whether the manager answers, until ctx is cancelled. Subscriptions cannot show that,
// because they are silent while nothing happens.
func (r *Run) pingManager(ctx context.Context) {
	for {
		// Only one ping waits for an unresponsive manager. Many would fill the queue of its socket, which then refuses
		// them.
		for ask := ctx; errors.Is(client.Post(ask, r.client, api.GetPing, api.None{}), api.ErrUnresponsive); {
			r.setSilent(true)
			ask = api.WithTimeout(ctx, 24*time.Hour)
		}

		r.setSilent(false)

		if retry.Sleep(ctx, pingInterval) != nil {
			return
		}
	}
}

func (r *Run) setSilent(silent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if silent != r.isManagerSilent {
		r.isManagerSilent = silent
		r.markChanged()
	}
}
