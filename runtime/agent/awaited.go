package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// postponedStart is a start request that has left the queue, but whose result is postponed until a service is ready.
type postponedStart struct {
	Path, ID    string
	Corr, Trace string `json:",omitempty"`
	Began       time.Time
}

// envelope returns the header fields that a reply to the request needs.
func (request postponedStart) envelope() *message.Envelope {
	return &message.Envelope{ID: request.ID, Corr: request.Corr, Trace: request.Trace}
}

// currentRequest returns the current message if it is a request for instance i and not a dry run. Otherwise it returns
// nil.
func (a *Agent) currentRequest(i int32) *message.InstanceRequest {
	if a.current != nil {
		if r, ok := a.current.Body.(*message.InstanceRequest); ok && r.Path == a.instances[i].path && !r.DryRun {
			return r
		}
	}
	return nil
}

// isStartRequested reports whether the current message is a start request for instance i, and has not failed so far.
func (a *Agent) isStartRequested(i int32) bool {
	r := a.currentRequest(i)
	return r != nil && r.Status == lifecycle.DeployedStarted && a.result.Outcome == message.Done
}

// isComingUp reports whether an instance is starting, or only waits for a parent that is starting.
func (a *Agent) isComingUp(i int32) bool {
	inst := &a.instances[i]
	if inst.state == lifecycle.WaitingForAncestor && !inst.autoStartFailed {
		return a.instances[inst.parent].state == lifecycle.DeployedStarted || a.isComingUp(inst.parent)
	}
	return inst.state == lifecycle.Starting && inst.process != processUnready
}

// postponeResult finishes the current message without a result if it is a start request whose instance is still coming
// up. It reports whether it postponed the result.
func (a *Agent) postponeResult() bool {
	i, known := a.slotByPath[a.result.Path]
	if !known || !a.isStartRequested(i) || !a.isComingUp(i) {
		return false
	}

	m := a.current
	request := postponedStart{Path: a.result.Path, ID: m.ID, Corr: m.Corr, Trace: m.Trace, Began: a.currentSince}
	a.postponed = append(slices.Clip(a.postponed), request)
	a.current = nil
	a.dirty = true

	return true
}

// postponedRequest returns the header of the last postponed start request for an instance, or nil if there is none.
func (a *Agent) postponedRequest(path string) *message.Envelope {
	for _, request := range slices.Backward(a.postponed) {
		if request.Path == path {
			return request.envelope()
		}
	}
	return nil
}

// answerPostponed sends the results of the postponed requests whose instances are no longer coming up.
func (a *Agent) answerPostponed() {
	for k := 0; k < len(a.postponed); {
		if i, known := a.slotByPath[a.postponed[k].Path]; known && a.isComingUp(i) {
			k++
			continue
		}

		request := a.postponed[k]
		a.postponed = slices.Delete(slices.Clone(a.postponed), k, k+1)
		a.dirty = true
		r := a.startResult(request)
		a.storeResult(request.ID, r)
		a.reply(request.envelope(), r)
	}
}

// startResult derives the result of a postponed request from the current state of its instance.
func (a *Agent) startResult(request postponedStart) *message.RequestResult {
	r := &message.RequestResult{
		Request: request.ID,
		Path:    request.Path,
		Outcome: message.Done,
		Took:    a.now.Sub(request.Began),
	}
	inst := &instance{}
	if i, known := a.slotByPath[request.Path]; known {
		inst = &a.instances[i]
	}

	switch f := inst.problem; {
	case inst.state == lifecycle.DeployedStarted:
		// The request has succeeded.
	case inst.failedIn(lifecycle.Start.String()) && f.Time.Equal(a.now):
		r.Outcome = message.Failed
		r.ExitCode = f.ExitCode
		r.SetReason(i18n.Join("; ", describeFailure(request.Path, f), f.Retry(a.now)))
	case inst.process == processUnready:
		r.Outcome = message.Failed
		r.SetReason(i18n.Textf("%s runs, but is not ready", request.Path))
	case inst.state.Waits(), inst.resumes:
		r.SetReason(i18n.Textf("%s waits for its parent or its imports", request.Path))
	default:
		r.Outcome = message.Cancelled
		r.SetReason(i18n.Textf("%s was stopped before it was ready", request.Path))
	}

	return r
}

// cancelPostponed cancels a postponed start request, and stops the instance that is coming up for it (LC-132).
func (a *Agent) cancelPostponed(requestID string) {
	at := slices.IndexFunc(a.postponed, func(request postponedStart) bool { return request.ID == requestID })
	if at < 0 {
		return
	}

	switch i, known := a.slotByPath[a.postponed[at].Path]; {
	case !known:
		// The instance no longer exists.
	case a.runsRecipe(i, lifecycle.Start):
		a.cancelRecipe(notSuperseded)
	case a.instances[i].state == lifecycle.Starting:
		a.abortServiceStart(i)
	case a.instances[i].state == lifecycle.WaitingForAncestor:
		a.stopWaiting(i)
	}
}
