package rollout

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// A gate passes when its time is over and the agents confirm that their checks ran. Silence alone proves nothing, so a
// gate without data pauses the rollout.

func newSubject(w operation.Watch) spec.Subject { return spec.Subject{Age: spec.New, Type: w.Type} }
func oldSubject(w operation.Watch) spec.Subject { return spec.Subject{Age: spec.Old, Type: w.Type} }

// gateReason returns the reason for a rollout that is at the gate w.
func gateReason(w operation.Watch, kind status.CauseKind, detail i18n.Text) reason {
	return reason{i18n.Textf("%s: %s", w.StageWords(), detail), status.RolloutCause{Kind: kind, Detail: detail}}
}

// openGate returns the open Watch step and its operation, or nil if there is none. An open Watch is the only open step.
func (s *State) openGate() (*openStep, operation.Watch) {
	if len(s.openSteps) > 0 {
		o := &s.openSteps[len(s.openSteps)-1]
		if op, ok := s.opOf(o).(operation.Watch); ok {
			return o, op
		}
	}
	return nil, operation.Watch{}
}

// beginWatch begins a Watch step, or begins it again.
func (r *Run) beginWatch(o *openStep, op operation.Watch) {
	r.status.Stage = op.Stage
	r.status.StageText = op.StageWords()
	o.passedChecks = 0

	if op.For > 0 {
		r.status.Until = r.Now.Add(op.For)
		r.SetGateTimer(op.For)
	}
}

// leaveGate clears the stage and its end time in the status.
func (s *State) leaveGate() {
	s.status.Stage = ""
	s.status.StageText = ""
	s.status.Until = time.Time{}
}

// progressOfWatch returns the progress of a gate. Once the time of the gate is over, it asks the agents for their
// checks.
func (r *Run) progressOfWatch(o *openStep, op operation.Watch) progress {
	if op.For == 0 {
		return progress{state: stepWaiting, cause: gateReason(op, status.CausePromotion, "waits for promote")}
	}

	list := r.selectInstances(newSubject(op))
	for _, i := range list {
		if n := r.At(i); n.Failure != nil && !n.isStarted() && n.Reachable {
			return instanceFailure(n)
		}
	}

	if r.Now.Before(r.status.Until) {
		text := i18n.Textf("is watched for %s", spec.Duration(op.For))
		return progress{state: stepWaiting, cause: gateReason(op, status.CauseWait, text)}
	}

	if !o.confirming {
		for _, i := range list {
			if r.At(i).isStarted() && !r.HostOf(i).Ready {
				return r.waitForAgent(i, "%s is watched")
			}
		}
		o.failure.text = r.askForChecks(o, op, list)
		o.confirming = true
	}

	if open := r.Unanswered(o.checks); open != nil {
		text := i18n.Textf("waits for the checks of %s", open[0])
		return progress{state: stepWaiting, cause: gateReason(op, status.CauseWait, text), timeout: silentTimeout}
	}

	if o.failure.text != "" || o.passedChecks < len(o.checks) {
		text := i18n.Textf("the gate has no data: %s", cmp.Or(o.failure.text, "a machine has ended"))
		return progress{state: stepUndecided, cause: gateReason(op, status.CauseNoData, text)}
	}

	return progress{}
}

// askForChecks asks the agents for the results of the checks of a gate. It returns why some results cannot be
// requested, or "" if all can.
func (r *Run) askForChecks(o *openStep, op operation.Watch, watched []int32) (missing i18n.Text) {
	if !slices.ContainsFunc(watched, func(i int32) bool { return r.At(i).isStarted() }) {
		return i18n.Textf("no new %s is started", op.Type)
	}

	for _, event := range op.Events {
		checks := r.QueryProbes(event, op.For, func(i int32) bool { return !r.isSelected(oldSubject(op), i) })
		if len(checks) == 0 {
			missing = i18n.Textf("no started instance has a probe for %s", event)
		}
		o.checks = append(slices.Clip(o.checks), checks...)
	}

	return missing
}

// QueryAnswered records the result of a check that the open gate has asked for.
func (r *Run) QueryAnswered(query *message.ProbeQuery, result *message.RequestResult) {
	o, _ := r.openGate()
	if o == nil || !o.hasCheck(result.Request) {
		return
	}

	switch result.Outcome {
	case message.Done:
		o.passedChecks++
	case message.Failed:
		r.FailGate(query.Path, i18n.Textf("%s raised %s: %s", query.Path, query.Event, result.Words()))
	default:
		o.failure.text = cmp.Or(o.failure.text, i18n.Textf("%s: %s", query.Path, result.Words()))
	}
}

// Watches reports whether the open gate watches an event of the instance at path.
func (r *Run) Watches(event, path string) bool {
	_, op := r.openGate()
	i, found := r.Find(path)
	return found && slices.Contains(op.Events, event) && !r.isSelected(oldSubject(op), i)
}

// FailGate fails the open gate because of an event for which Watches returns true.
func (r *Run) FailGate(path string, event i18n.Text) {
	o, op := r.openGate()
	o.failed = true
	reason := gateReason(op, status.CauseEvent, event)
	reason.cause.Path = path
	r.rejectVersion(reason)
}

// failsGate reports whether the failure of a step is a problem of a new instance that a gate watches or is going to
// watch.
func (r *Run) failsGate(o *openStep) bool {
	if _, ok := r.opOf(o).(operation.Watch); ok {
		return true
	}

	for _, path := range o.awaitedPaths() {
		n, i, _ := r.lookup(path)
		if n.Failure == nil || n.isStarted() || n.Failure.Kind == lifecycle.Interrupted {
			continue
		}

		for _, step := range r.steps[r.nextStep:] {
			if op, ok := step.Op.(operation.Watch); ok && op.For > 0 && r.isSelected(newSubject(op), i) {
				return true
			}
		}
	}

	return false
}

// rejectVersion aborts the rollout and asks for a rollback. Beyond the point of no return, it pauses the rollout
// instead.
func (r *Run) rejectVersion(reason reason) {
	if r.status.NoReturn != "" {
		r.status.Until = time.Time{}
		r.pauseAfterFailure(reason)
		return
	}

	r.status.Back = true
	r.abortWithReason(reason)
}

// Promote lets the rollout pass the open gate.
func (r *Run) Promote() error {
	if !r.Open() {
		return i18n.Errorf("promote the rollout of %s: no rollout is in progress", r.App)
	}

	if o, _ := r.openGate(); o == nil {
		return i18n.Errorf("promote the rollout of %s: it is at no gate; %s", r.App, r.status.Headline())
	}

	r.openSteps = r.openSteps[:len(r.openSteps)-1]
	r.status.Done++
	r.status.Failed = false
	r.status.Back = false
	r.leaveGate()
	r.setState(status.RolloutRunning, reason{})

	return nil
}
