package rollout

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// openStep is a step that has begun and has not had its effect. Its slices are never changed in place.
type openStep struct {
	number int
	path   string
	// serving are the instances that must be started again. repaired are the instances that must at least no longer
	// fail.
	serving, repaired []string
	// importers are the importers that were started before the step. They must have become stable again.
	importers []string
	// checks first ask whether the exports were sent, and then whether the importers have them.
	checks []barrier.Check
	// confirming is true once the importers have been asked.
	confirming bool
	// previousFailureAt is the time of the failure that the instance at path had before the step.
	previousFailureAt time.Time
	// failure is the first failure of a request of the step.
	failure requestFailure
	// retries counts how often the step was repeated because an agent exited.
	retries int
	// passedChecks is the number of checks of a Watch that found no problem.
	passedChecks int
	// failed is true if the rollout was paused for this step. Continue repeats the step.
	failed bool
	// forced is true if the drain of the step has failed once. It does not pause the rollout again.
	forced bool
}

// awaitedPaths returns the paths of the instances that the step has to bring back.
func (o *openStep) awaitedPaths() []string { return append(slices.Clip(o.serving), o.repaired...) }

func (o *openStep) hasCheck(id string) bool {
	return slices.ContainsFunc(o.checks, func(c barrier.Check) bool { return c.ID == id })
}

// requestFailure says why a request of a step has failed. The zero value means that none has.
type requestFailure struct {
	text        i18n.Text
	interrupted bool
}

// toProgress returns the failure as the progress of the instance at path.
func (f requestFailure) toProgress(path string) progress {
	return newFailure(path, i18n.Textf("%s: %s", path, f.text)).interruptedIf(f.interrupted)
}

// repeats reports whether f only repeats the failure of an instance, which is then shown instead.
func (f requestFailure) repeats(instanceFailure *lifecycle.Failure) bool {
	return f.text != "" && instanceFailure != nil && strings.Contains(f.text.String(), instanceFailure.Message)
}

// NoteResult records the failure of a request of the rollout, because not every failure shows in the state of the
// instance.
func (s *State) NoteResult(correlation string, result *message.RequestResult) {
	hasFailed := result.Outcome == message.Failed || result.Outcome == message.Rejected
	if correlation != s.correlation || !hasFailed {
		return
	}

	for k := range s.openSteps {
		if o := &s.openSteps[k]; o.failure.text == "" && o.path != "" && model.Within(result.Path, o.path) {
			o.failure = requestFailure{result.Words(), result.Interrupted}
		}
	}
}

// FetchAnswered records a failed transfer of files in the step that waits for it.
func (s *State) FetchAnswered(result *message.RequestResult, path string) {
	if result.Outcome != message.Failed && result.Outcome != message.Rejected {
		return
	}

	for k := range s.openSteps {
		if o := &s.openSteps[k]; o.hasCheck(result.Request) {
			o.failure.text = i18n.Textf("%s did not get its new files: %s", path, result.Words())
		}
	}
}

// beginSteps begins the steps that wait for no other step. If something other than a step holds back the next step, it
// returns that wait.
func (r *Run) beginSteps() progress {
	g := guard{Run: r}
	for r.Active() && r.nextStep < len(r.steps) {
		if slices.ContainsFunc(r.steps[r.nextStep].After, r.isStepOpen) {
			break
		}

		crash := r.checkCrashSinceUpgrade()
		if crash.isFailure() {
			r.pauseAfterFailure(crash.formatReason())
			break
		}
		if crash.state == stepWaiting {
			return crash
		}

		if held := g.checkStep(r.steps[r.nextStep].Op); held.state == stepWaiting {
			return held
		}

		r.beginStep()
	}

	return progress{}
}

// beginStep executes the next step.
func (r *Run) beginStep() {
	step := r.steps[r.nextStep]
	r.nextStep++
	r.status.Begun = r.nextStep
	r.Touch()

	if r.status.NoReturn == "" {
		r.status.NoReturn = step.NoReturn
		r.status.NoReturnText = cmp.Or(step.NoReturnText, i18n.Raw(step.NoReturn))
	}

	o := openStep{number: r.nextStep}
	r.executeStep(&o)

	_, weighs := step.Op.(operation.Weigh)
	_, watches := step.Op.(operation.Watch)
	hasWait := o.path != "" || o.checks != nil || weighs || watches
	if hasWait || o.failed {
		r.openSteps = append(r.openSteps, o)
	} else {
		r.status.Done++
	}
}

// executeStep requests the operation of a step, and records in o what to wait for.
func (r *Run) executeStep(o *openStep) {
	step := r.steps[o.number-1]
	if step.Op == nil {
		return
	}

	r.recordInstances(o, step)

	if _, found := r.Find(o.path); o.path != "" && !found { // A rule or a user has removed the instance.
		return
	}

	op, starts := step.Op.(operation.StartAlone)
	skipped := starts && r.hasBarrier() && r.lostItsMachine(op.Path)
	r.unpin(r.instancesUpgradedBy(step.Op))
	if skipped {
		return
	}

	err := r.requestOperation(o, step.Op)
	if err == nil {
		r.StepAccepted(step.Op)
		if _, ok := step.Op.(operation.SetGraph); ok {
			r.associateTargets()
		}
		r.holdRules()
		return
	}

	text := i18n.Textf("step %d: %s", o.number, err)

	// If one instance cannot start, the others are still started.
	if _, starts := step.Op.(operation.DeployAndStart); starts && !step.Gate {
		r.refusals = append(slices.Clip(r.refusals), text)
		return
	}

	o.failed = true
	r.status.Refused = !r.status.Failed || r.status.Refused
	r.pauseAfterFailure(newReason(status.CauseRefusal, text))
}

// requestOperation begins the operation of a step, and returns an error if it is refused.
func (r *Run) requestOperation(o *openStep, op operation.Op) error {
	switch op := op.(type) {
	case operation.Weigh:
		return r.beginWeigh(op)
	case operation.Watch:
		r.beginWatch(o, op)
		return nil
	case operation.SetRecipes:
		isRepeated := r.isStepOpen(o.number) // The step is repeated after a failed transfer.
		checks, errs := r.ChangeRecipes(op, isRepeated)
		o.checks = checks
		return errors.Join(errs...)
	}

	return errors.Join(r.Operate(op)...)
}

// lostItsMachine reports whether a user or a schedule has undeployed the machine of the software at path.
func (r *Run) lostItsMachine(path string) bool {
	n, i, found := r.lookup(path)
	return found && !n.Machine && r.HostOf(i).Undeployed
}

// recordInstances records in o the instances that a step has to bring back. It must be called before the step changes
// them.
func (r *Run) recordInstances(o *openStep, step operation.RolloutStep) {
	switch op := step.Op.(type) {
	case operation.Request:
		if op.State == lifecycle.NotDeployed || step.Gate {
			o.path = op.Path
		}
	case operation.Remove:
		o.path = op.Path
	case operation.DeployAndStart:
		if step.Gate {
			o.path = op.Path
		}
	case operation.StartAlone:
		if step.Gate {
			o.path = op.Path
			o.serving = []string{op.Path}
		}
	default:
		o.path = upgradedPath(op)
	}

	n, top, found := r.lookup(o.path)
	if !found {
		return
	}

	if n.Failure != nil {
		o.previousFailureAt = n.Failure.Time
	}

	if o.serving != nil || o.repaired != nil { // The step is being repeated.
		return
	}

	switch step.Op.(type) {
	case operation.DeployAndStart:
		o.serving = r.subtreePaths(o.path)
	case operation.Reload:
		if n.isStarted() {
			o.serving = []string{o.path}
		}
	case operation.Restart:
		for _, i := range r.Restarted(top) {
			if n := r.At(i); n.isStarted() {
				o.serving = append(o.serving, n.Path)
			} else {
				o.repaired = append(o.repaired, n.Path)
			}
		}
		o.importers = slices.Concat(o.importers, r.Importers(top))
	}
}

// subtreePaths returns the paths of the instance at top and of all instances below it.
func (r *Run) subtreePaths(top string) (paths []string) {
	for _, i := range r.Subtree(top, false) {
		paths = append(paths, r.At(i).Path)
	}
	return paths
}

// startStopped requests the start of the instances of a step that are stopped.
func (r *Run) startStopped(o *openStep) {
	for _, path := range o.awaitedPaths() {
		if n, i, ok := r.lookup(path); ok && !n.Machine && !r.MeantToRun(i) {
			r.StartAgain(i)
		}
	}
}

// largeBatch is the number of open steps above which a message from an agent only advances the first open steps and the
// steps on the machine of that agent. The other steps are closed when they have become the first.
const largeBatch = 8

// closeSteps removes the open steps that have had their effect. It returns the progress of a step that stays open: of
// the first step that can wait forever, or else of the first step.
func (r *Run) closeSteps() (first progress) {
	isLargeBatch := r.order != nil && len(r.openSteps) > largeBatch && r.Sender != nil
	for k := 0; k < len(r.openSteps); k++ {
		o := &r.openSteps[k]
		isDeferred := isLargeBatch && first.state == stepWaiting && !model.Within(o.path, *r.Sender)
		if o.failed || isDeferred {
			continue
		}

		current := r.progressOf(o)
		if current.state == stepInterrupted {
			current = r.retryStep(o, current)
		}
		if current.state == stepFailed {
			current = r.excuseStep(o, current)
		}
		if r.isTolerated(o, current) {
			current = progress{}
		}

		switch current.state {
		case stepFailed, stepInterrupted:
			o.failed = true
			if !r.failsGate(o) {
				r.pauseAfterFailure(current.formatReason())
				continue
			}

			r.rejectVersion(current.formatReason())
			if !r.Open() {
				return progress{}
			}

		case stepUndecided:
			o.failed = true
			r.status.Until = time.Time{}
			r.setState(status.RolloutPaused, current.formatReason())

		case stepDone:
			r.restartCallers(o)
			r.leaveGate()
			r.status.Done++

			if upgradedPath(r.opOf(o)) != "" {
				r.status.Upgraded++
			}

			r.Touch()
			r.openSteps = slices.Delete(r.openSteps, k, k+1)
			k--

		case stepWaiting:
			if current.takesPrecedenceOver(first) {
				first = current
			}
		}
	}

	return first
}

// isTolerated reports whether a step with MayFail is over although its instance is not ready: the program has failed
// again, or it lacks an import. Any other failure, such as that of its machine, still pauses the rollout.
func (r *Run) isTolerated(o *openStep, current progress) bool {
	if !r.steps[o.number-1].MayFail {
		return false
	}

	n, i, found := r.lookup(o.path)
	if !found || r.Pending(i) {
		return false
	}

	if current.state == stepFailed {
		return current.cause.cause.Path == n.Path && r.mayBeCaller(n)
	}

	return current.state == stepWaiting && n.State == lifecycle.Unresolved && r.MissingExport(i) != ""
}

// maxRetries is how many times a step is repeated after its agent has exited.
const maxRetries = 3

// retryStep repeats an interrupted step. It returns failure if the step must not be repeated.
func (r *Run) retryStep(o *openStep, failure progress) progress {
	if r.order != nil && slices.ContainsFunc(r.Subtree(o.path, true), r.Pending) {
		top, _ := r.Find(o.path)
		return r.waitForAgent(top, "%s was interrupted") // The open requests may fail for the same reason.
	}

	if o.retries >= maxRetries || r.hasUnrepeatableJob(o) {
		return failure
	}

	o.retries++
	o.failure = requestFailure{}

	if _, undeploys := r.opOf(o).(operation.Request); undeploys || r.isStartedButOutdated(o) {
		r.executeStep(o)
	}

	r.startStopped(o)
	return newWait(i18n.Textf("%s is tried again", o.path), 0)
}

// hasUnrepeatableJob reports whether a step has an unfinished job that only a user may repeat, because the job may be
// half done.
func (r *Run) hasUnrepeatableJob(o *openStep) bool {
	return r.order != nil && slices.ContainsFunc(o.awaitedPaths(), func(path string) bool {
		n, _, ok := r.lookup(path)
		return ok && r.Graph().Policy(n.Component).Job && failedDuring(n.Failure, lifecycle.Start)
	})
}

// isStartedButOutdated reports whether the instance of a step runs and still needs an upgrade.
func (r *Run) isStartedButOutdated(o *openStep) bool {
	n, i, ok := r.lookup(o.path)
	return ok && n.isStarted() && r.Outdated(i)
}

// checkCrashSinceUpgrade returns a failure if the next step would begin another batch of upgrades, and a service has
// crashed since an earlier step upgraded it. A bad version then does not reach the other instances. It returns a wait
// while that service may still recover. The upgrade of an image begins with the removal of its machine.
func (r *Run) checkCrashSinceUpgrade() progress {
	next := r.steps[r.nextStep]
	if r.nextStep == 0 || slices.Equal(next.After, r.steps[r.nextStep-1].After) || r.mustNotWait(next.Op) {
		return progress{}
	}
	if upgradedPath(next.Op) == "" && !r.beginsReplacement() {
		return progress{}
	}

	for _, step := range r.steps[r.acceptedSteps:r.nextStep] {
		n, _, _ := r.lookup(upgradedPath(step.Op))
		if step.MayFail || (r.CallersRecover && r.isAwaited(n.Path)) { // An open step has yet to decide.
			continue
		}

		f := n.Failure
		hasCrashed := f != nil && (f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready)
		if !hasCrashed || !f.Time.After(r.status.Began) || n.isStarted() {
			continue
		}

		crash := r.excuseFailure(instanceFailure(n))
		if crash.isFailure() {
			r.acceptedSteps = r.nextStep
		}

		return crash
	}

	return progress{}
}

// isAwaited reports whether an open step has to bring back the instance at path.
func (s *State) isAwaited(path string) bool {
	return slices.ContainsFunc(s.openSteps, func(o openStep) bool { return slices.Contains(o.awaitedPaths(), path) })
}
