// Package rollout executes the steps of a plan inside the manager.
//
// The next action follows from the State and from the states of the instances alone, so a manager that restarts needs
// no special code to continue. The package reads no clock, and reaches instances only through a World.
package rollout

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// Run is a rollout together with its World, for the duration of one event. It is not kept afterwards.
type Run struct {
	*State
	World
}

// Replace replaces the last rollout with a new rollout, whose steps have passed CheckSteps. current is the model before
// the rollout. The caller must call Start next.
func (r *Run) Replace(op operation.Rollout, correlation string, current Previous) {
	s := status.RolloutStatus{ID: r.status.ID + 1, Release: op.Release, Began: r.Now, Steps: len(op.Steps)}
	for _, step := range op.Steps {
		if upgradedPath(step.Op) != "" {
			s.Upgrades++
		}
	}

	last := *r.State
	*r.State = State{
		status:            s,
		correlation:       correlation,
		steps:             op.Steps,
		targets:           op.Targets,
		rollBackOnFailure: op.OrBack,
	}
	r.beginOrder(op.Order, current, &last)
}

// Start lets Advance begin the steps of a new rollout.
func (r *Run) Start() {
	r.associateTargets()
	r.setState(status.RolloutRunning, reason{})
}

// associateTargets gives the machine components of the current graph the targets of the rollout.
func (r *Run) associateTargets() {
	for _, component := range slices.Sorted(maps.Keys(r.targets)) {
		r.Associate(component, r.targets[component])
	}
}

// hasReason reports whether the status already has a reason. It also compares the English texts, because an older store
// has nothing else.
func (s *State) hasReason(reason reason) bool {
	return s.status.ReasonText == reason.text || s.status.Reason == reason.text.String()
}

// setState changes the state and the reason of the rollout. When the rollout ends, it drops its steps.
func (r *Run) setState(state status.RolloutState, reason reason) {
	s := &r.status
	changed := s.State != state
	if !changed && r.hasReason(reason) {
		return
	}

	s.Reason = reason.text.String()
	s.State = state
	s.ReasonText = reason.text
	s.Cause = reason.cause
	r.Touch()

	if !changed {
		return
	}

	if !r.holdRules() {
		r.ReleaseRules()
	}
	if !r.Running() {
		r.setStallTime(time.Time{})
	}

	if !r.Open() {
		s.Ended = r.Now
		r.leaveGate()

		// An aborted rollout keeps its order for the rollback.
		awaitsRollback := state != status.RolloutDone && s.Back
		if r.order != nil && !awaitsRollback {
			r.endOrder()
		}

		r.steps = nil
		r.targets = nil
		r.openSteps = nil
		r.nextStep = 0
		r.acceptedSteps = 0
	}

	r.StateChanged(*s)
}

// holdRules holds back the rules while a rollout without an order runs, because they would mistake it for load or for a
// failure. It reports whether the rules are held.
func (r *Run) holdRules() bool { return r.Running() && r.order == nil && r.HoldRules() }

// pauseAfterFailure pauses the rollout and marks it as failed.
func (r *Run) pauseAfterFailure(reason reason) {
	if r.status.Failed {
		return // The first failure is the most informative.
	}

	r.status.Failed = true
	r.status.Back = r.shouldRollBack()
	r.setState(status.RolloutPaused, reason)
}

// shouldRollBack reports whether a failure asks for a rollback to the previous release.
func (s *State) shouldRollBack() bool { return s.rollBackOnFailure && s.status.NoReturn == "" }

var reasonOnRequest = newReason(status.CauseRequest, "on request")

// Pause keeps the rollout from beginning further steps.
func (r *Run) Pause() error {
	if !r.Open() {
		return i18n.Errorf("pause the rollout of %s: no rollout is in progress", r.App)
	}

	if r.Active() {
		r.setState(status.RolloutPaused, reasonOnRequest)
	}

	return nil
}

// Continue ends a pause, and repeats the steps that have failed.
func (r *Run) Continue() error {
	if !r.Open() {
		return i18n.Errorf("continue the rollout of %s: no rollout is in progress", r.App)
	}

	r.status.Failed = false
	r.status.Refused = false
	r.status.Back = false
	r.refusals = nil
	r.setState(status.RolloutRunning, reason{})

	for k := range r.openSteps {
		if o := &r.openSteps[k]; o.failed {
			o.failed = false
			o.failure = requestFailure{}
			o.retries = 0
			o.confirming = false
			o.checks = nil
			r.executeStep(o)
			r.startStopped(o)
		}
	}

	return nil
}

// Abort drops the remaining steps, and asks for a rollback to the previous release.
func (r *Run) Abort() error {
	switch {
	case !r.Open():
		return i18n.Errorf("abort the rollout of %s: no rollout is in progress", r.App)
	case r.IsRollback():
		return i18n.Errorf("abort the rollout of %s: it is already a rollback; pause it, or deploy other files", r.App)
	case r.status.NoReturn != "":
		return i18n.Errorf(
			"abort the rollout of %s: it is past its point of no return: %s; let it finish, or deploy a "+
				"corrected release",
			r.App, r.status.NoReturnText)
	}

	r.status.Back = true
	r.abortWithReason(reasonOnRequest)
	return nil
}

// Override ends an open rollout because of another operation.
func (r *Run) Override(reason i18n.Text) {
	r.abortWithReason(newReason(status.CauseOverridden, reason))
}

// abortWithReason ends an open rollout as aborted. Instances that are being drained keep running.
func (r *Run) abortWithReason(reason reason) {
	if r.Open() {
		r.RevokeStops()
		r.setState(status.RolloutAborted, reason)
	}
}

// Discard ends the rollout of a restored backup, without a rollback. It reports whether a rollout was open.
func (r *Run) Discard() bool {
	r.status.Back = false

	if !r.Open() {
		return false
	}

	r.setState(status.RolloutAborted, newReason(status.CauseOverridden, "the manager was restored from a backup"))
	return true
}

// HoldStop revokes the stop of the instance at path and pauses the rollout, because importers may still use the
// instance. It does so once for each step, and reports whether it did.
func (r *Run) HoldStop(path string, problem i18n.Text, revoke func()) bool {
	at := slices.IndexFunc(r.openSteps, func(o openStep) bool { return o.path == path })
	if at < 0 || r.openSteps[at].forced {
		return false
	}

	revoke()
	r.openSteps[at].failed = true
	r.openSteps[at].forced = true
	text := i18n.Textf("%s; %s still runs, and is stopped anyway if the rollout is continued", problem, path)
	r.pauseAfterFailure(newReason(status.CauseFailure, text))

	return true
}

// Advance closes the steps that have had their effect, and begins the steps that no longer have to wait.
func (r *Run) Advance() {
	current := r.closeSteps()
	for r.Active() && r.nextStep < len(r.steps) {
		begun := r.nextStep
		if held := r.beginSteps(); r.nextStep == begun {
			current = cmp.Or(current, held)
			break
		}
		current = r.closeSteps()
	}

	if !r.Active() {
		return
	}

	finished := len(r.openSteps) == 0 && r.nextStep == len(r.steps)
	needsSettling := r.refusals == nil || r.rollBackOnFailure
	if finished && needsSettling {
		current = r.progressOfEnd()
	}

	switch {
	case current.isFailure():
		r.pauseAfterFailure(current.formatReason())
	case !finished || current.state == stepWaiting:
		r.recordWait(current)
	case r.refusals != nil:
		r.status.Refused = true
		r.pauseAfterFailure(newReason(status.CauseRefusal, i18n.Join("\n", r.refusals...)))
	default:
		r.setState(status.RolloutDone, reason{})
	}
}

// recordWait records what the rollout waits for. The rollout stalls if the same wait lasts longer than its timeout.
func (r *Run) recordWait(current progress) {
	reason := current.formatReason()
	sameReason := r.hasReason(reason)
	if r.status.State == status.RolloutStalled && sameReason && current.timeout > 0 {
		return
	}

	switch {
	case current.timeout == 0:
		r.setStallTime(time.Time{})
	case !sameReason || r.stallTime.IsZero():
		r.setStallTime(r.Now.Add(current.timeout))
	}

	r.setState(status.RolloutRunning, reason)
}

// setStallTime sets the time at which the rollout stalls. The zero time means never.
func (r *Run) setStallTime(at time.Time) {
	if r.stallTime.Equal(at) {
		return
	}

	r.stallTime = at
	after := time.Duration(-1)
	if !at.IsZero() {
		after = at.Sub(r.Now)
	}

	r.SetStallTimer(after)
}

// Stall marks the rollout as stalled. The manager calls it when the stall timer fires.
func (r *Run) Stall() {
	if r.Running() && !r.stallTime.IsZero() {
		r.status.Back = r.shouldRollBack()
		r.setState(status.RolloutStalled, reason{r.status.ReasonText, r.status.Cause})
	}
}

// Restore sets the timers again after a restart of the manager. The stall timeout begins anew, so that no client
// mistakes an earlier stall for a current stall.
func (r *Run) Restore() {
	if r.status.Until.After(r.Now) {
		r.SetGateTimer(r.status.Until.Sub(r.Now))
	}

	if r.Active() {
		r.stallTime = time.Time{}
		r.setState(status.RolloutRunning, reason{})
	}
}
