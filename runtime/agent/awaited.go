package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// postponedStart is a start request that has left the queue, but whose result is postponed until a service is ready.
type awaited struct {
	Path, ID    string
	Corr, Trace string `json:",omitempty"`
	Began       time.Time
}

// envelope returns the header fields that a reply to the request needs.
func (w awaited) envelope() *message.Envelope {
	return &message.Envelope{ID: w.ID, Corr: w.Corr, Trace: w.Trace}
}

// currentRequest returns the current message if it is a request for instance i and not a dry run. Otherwise it returns
// nil.
func (a *Agent) currentRequest(i int32) *message.InstanceRequest {
	if a.current != nil {
		if r, ok := a.current.Body.(*message.InstanceRequest); ok && r.Path == a.insts[i].path && !r.DryRun {
			return r
		}
	}
	return nil
}

// isStartRequested reports whether the current message is a start request for instance i, and has not failed so far.
func (a *Agent) requestedToStart(i int32) bool {
	r := a.currentRequest(i)
	return r != nil && r.Status == lifecycle.DeployedStarted && a.result.Outcome == message.Done
}

// isComingUp reports whether an instance is starting, or only waits for a parent that is starting.
func (a *Agent) comesUp(i int32) bool {
	in := &a.insts[i]
	if in.state == lifecycle.WaitingForAncestor && !in.tried {
		return a.insts[in.parent].state == lifecycle.DeployedStarted || a.comesUp(in.parent)
	}
	return in.state == lifecycle.Starting && in.process != processUnready
}

// postponeResult finishes the current message without a result if it is a start request whose instance is still coming
// up. It reports whether it postponed the result.
func (a *Agent) postponeResult() bool {
	i, known := a.paths[a.result.Path]
	if !known || !a.requestedToStart(i) || !a.comesUp(i) {
		return false
	}

	m := a.current
	w := awaited{Path: a.result.Path, ID: m.ID, Corr: m.Corr, Trace: m.Trace, Began: a.began}
	a.awaited = append(slices.Clip(a.awaited), w)
	a.current = nil
	a.dirty = true

	return true
}

// postponedRequest returns the header of the last postponed start request for an instance, or nil if there is none.
func (a *Agent) startRequest(path string) *message.Envelope {
	for _, w := range slices.Backward(a.awaited) {
		if w.Path == path {
			return w.envelope()
		}
	}
	return nil
}

// answerPostponed sends the results of the postponed requests whose instances are no longer coming up.
func (a *Agent) answerAwaited() {
	for k := 0; k < len(a.awaited); {
		if i, known := a.paths[a.awaited[k].Path]; known && a.comesUp(i) {
			k++
			continue
		}

		w := a.awaited[k]
		a.awaited = slices.Delete(slices.Clone(a.awaited), k, k+1)
		a.dirty = true
		r := a.startResult(w)
		a.conclude(w.ID, r)
		a.reply(w.envelope(), r)
	}
}

// startResult derives the result of a postponed request from the current state of its instance.
func (a *Agent) startResult(w awaited) *message.RequestResult {
	r := &message.RequestResult{Request: w.ID, Path: w.Path, Outcome: message.Done, Took: a.now.Sub(w.Began)}
	in := &instance{}
	if i, known := a.paths[w.Path]; known {
		in = &a.insts[i]
	}

	switch f := in.problem; {
	case in.state == lifecycle.DeployedStarted:
		// The request has succeeded.
	case in.failedIn(lifecycle.Start.String()) && f.Time.Equal(a.now):
		r.Outcome = message.Failed
		r.ExitCode = f.ExitCode
		r.SetReason(i18n.Join("; ", failureOf(w.Path, f), f.Retry(a.now)))
	case in.process == processUnready:
		r.Outcome = message.Failed
		r.SetReason(i18n.Textf("%s runs, but is not ready", w.Path))
	case in.state.Waits(), in.resumes:
		r.SetReason(i18n.Textf("%s waits for its parent or its imports", w.Path))
	default:
		r.Outcome = message.Cancelled
		r.SetReason(i18n.Textf("%s was stopped before it was ready", w.Path))
	}

	return r
}

// cancelPostponed cancels a postponed start request, and stops the instance that is coming up for it (LC-132).
func (a *Agent) cancelAwaited(request string) {
	at := slices.IndexFunc(a.awaited, func(w awaited) bool { return w.ID == request })
	if at < 0 {
		return
	}

	switch i, known := a.paths[a.awaited[at].Path]; {
	case !known:
		// The instance no longer exists.
	case a.runsRecipe(i, lifecycle.Start):
		a.cancelRecipe(notSuperseded)
	case a.insts[i].state == lifecycle.Starting:
		a.abort(i)
	case a.insts[i].state == lifecycle.WaitingForAncestor:
		a.unarm(i)
	}
}
