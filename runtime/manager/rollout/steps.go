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
	earlier time.Time
	// failure is the first failure of a request of the step.
	failure requestFailure
	// retries counts how often the step was repeated because an agent exited.
	tries int
	// passedChecks is the number of checks of a Watch that found no problem.
	passed int
	// failed is true if the rollout was paused for this step. Continue repeats the step.
	failed bool
	// forced is true if the drain of the step has failed once. It does not pause the rollout again.
	forced bool
}

// awaitedPaths returns the paths of the instances that the step has to bring back.
func (o *openStep) instances() []string { return append(slices.Clip(o.serving), o.repaired...) }

func (o *openStep) hasCheck(id string) bool {
	return slices.ContainsFunc(o.checks, func(c barrier.Check) bool { return c.ID == id })
}

// requestFailure says why a request of a step has failed. The zero value means that none has.
type requestFailure struct {
	text        i18n.Text
	interrupted bool
}

// toProgress returns the failure as the progress of the instance at path.
func (f requestFailure) at(path string) progress {
	return fails(path, i18n.Textf("%s: %s", path, f.text)).interruptedIf(f.interrupted)
}

// repeats reports whether f only repeats the failure of an instance, which is then shown instead.
func (f requestFailure) quotes(own *lifecycle.Failure) bool {
	return f.text != "" && own != nil && strings.Contains(f.text.String(), own.Message)
}

// NoteResult records the failure of a request of the rollout, because not every failure shows in the state of the
// instance.
func (s *State) NoteResult(corr string, b *message.RequestResult) {
	hasFailed := b.Outcome == message.Failed || b.Outcome == message.Rejected
	if corr != s.corr || !hasFailed {
		return
	}

	for k := range s.open {
		if o := &s.open[k]; o.failure.text == "" && o.path != "" && model.Within(b.Path, o.path) {
			o.failure = requestFailure{b.Words(), b.Interrupted}
		}
	}
}

// FetchAnswered records a failed transfer of files in the step that waits for it.
func (s *State) FetchAnswered(b *message.RequestResult, path string) {
	if b.Outcome != message.Failed && b.Outcome != message.Rejected {
		return
	}

	for k := range s.open {
		if o := &s.open[k]; o.hasCheck(b.Request) {
			o.failure.text = i18n.Textf("%s did not get its new files: %s", path, b.Words())
		}
	}
}

// beginSteps begins the steps that wait for no other step. If something other than a step holds back the next step, it
// returns that wait.
func (r *Run) beginSteps() progress {
	g := guard{Run: r}
	for r.Active() && r.next < len(r.steps) {
		if slices.ContainsFunc(r.steps[r.next].After, r.isOpen) {
			break
		}

		if crash := r.crashSinceUpgrade(); crash.failed() {
			r.fail(crash.reason())
			break
		}

		if held := g.holds(r.steps[r.next].Op); held.state == waiting {
			return held
		}

		r.beginStep()
	}

	return progress{}
}

// beginStep executes the next step.
func (r *Run) beginStep() {
	step := r.steps[r.next]
	r.next++
	r.status.Begun = r.next
	r.Touch()

	if r.status.NoReturn == "" {
		r.status.NoReturn = step.NoReturn
		r.status.NoReturnText = cmp.Or(step.NoReturnText, i18n.Raw(step.NoReturn))
	}

	o := openStep{number: r.next}
	r.executeStep(&o)

	_, weighs := step.Op.(operation.Weigh)
	_, watches := step.Op.(operation.Watch)
	hasWait := o.path != "" || o.checks != nil || weighs || watches
	if hasWait || o.failed {
		r.open = append(r.open, o)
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

	if _, there := r.Find(o.path); o.path != "" && !there { // A rule or a user has removed the instance.
		return
	}

	op, starts := step.Op.(operation.StartAlone)
	skipped := starts && r.hasBarrier() && r.lostItsMachine(op.Path)
	r.unpin(r.turnOf(step.Op))
	if skipped {
		return
	}

	err := r.operateStep(o, step.Op)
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
	r.fail(because(status.CauseRefusal, text))
}

// requestOperation begins the operation of a step, and returns an error if it is refused.
func (r *Run) operateStep(o *openStep, op operation.Op) error {
	switch op := op.(type) {
	case operation.Weigh:
		return r.weigh(op)
	case operation.Watch:
		r.beginWatch(o, op)
		return nil
	case operation.SetRecipes:
		isRepeated := r.isOpen(o.number) // The step is repeated after a failed transfer.
		checks, errs := r.ChangeRecipes(op, isRepeated)
		o.checks = checks
		return errors.Join(errs...)
	}

	return errors.Join(r.Operate(op)...)
}

// lostItsMachine reports whether a user or a schedule has undeployed the machine of the software at path.
func (r *Run) lostItsMachine(path string) bool {
	n, i, there := r.lookup(path)
	return there && !n.Machine && r.HostOf(i).Undeployed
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
		o.path = upgraded(op)
	}

	n, top, there := r.lookup(o.path)
	if !there {
		return
	}

	if n.Failure != nil {
		o.earlier = n.Failure.Time
	}

	if o.serving != nil || o.repaired != nil { // The step is being repeated.
		return
	}

	switch step.Op.(type) {
	case operation.DeployAndStart:
		o.serving = r.pathsFrom(o.path)
	case operation.Reload:
		if n.started() {
			o.serving = []string{o.path}
		}
	case operation.Restart:
		for _, i := range r.Restarted(top) {
			if n := r.At(i); n.started() {
				o.serving = append(o.serving, n.Path)
			} else {
				o.repaired = append(o.repaired, n.Path)
			}
		}
		o.importers = slices.Concat(o.importers, r.Importers(top))
	}
}

// subtreePaths returns the paths of the instance at top and of all instances below it.
func (r *Run) pathsFrom(top string) (paths []string) {
	for _, i := range r.Subtree(top, false) {
		paths = append(paths, r.At(i).Path)
	}
	return paths
}

// startStopped requests the start of the instances of a step that are stopped.
func (r *Run) startStopped(o *openStep) {
	for _, path := range o.instances() {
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
	quick := r.order != nil && len(r.open) > largeBatch && r.Sender != nil
	for k := 0; k < len(r.open); k++ {
		o := &r.open[k]
		isDeferred := quick && first.state == waiting && !model.Within(o.path, *r.Sender)
		if o.failed || isDeferred {
			continue
		}

		now := r.progressOf(o)
		if now.state == interrupted {
			now = r.retry(o, now)
		}

		switch now.state {
		case failed, interrupted:
			o.failed = true
			if !r.failsGate(o) {
				r.fail(now.reason())
				continue
			}

			r.rejectVersion(now.reason())
			if !r.Open() {
				return progress{}
			}

		case undecided:
			o.failed = true
			r.status.Until = time.Time{}
			r.set(status.RolloutPaused, now.reason())

		case done:
			r.leaveGate()
			r.status.Done++

			if upgraded(r.opOf(o)) != "" {
				r.status.Upgraded++
			}

			r.Touch()
			r.open = slices.Delete(r.open, k, k+1)
			k--

		case waiting:
			if now.outlasts(first) {
				first = now
			}
		}
	}

	return first
}

// maxRetries is how many times a step is repeated after its agent has exited.
const maxTries = 3

// retryStep repeats an interrupted step. It returns failure if the step must not be repeated.
func (r *Run) retry(o *openStep, failure progress) progress {
	if r.order != nil && slices.ContainsFunc(r.Subtree(o.path, true), r.Pending) {
		top, _ := r.Find(o.path)
		return r.waitsFor(top, "%s was interrupted") // The open requests may fail for the same reason.
	}

	if o.tries >= maxTries || r.runsJobOnce(o) {
		return failure
	}

	o.tries++
	o.failure = requestFailure{}

	if _, undeploys := r.opOf(o).(operation.Request); undeploys || r.outdatedWhileStarted(o) {
		r.executeStep(o)
	}

	r.startStopped(o)
	return waits(i18n.Textf("%s is tried again", o.path), 0)
}

// hasUnrepeatableJob reports whether a step has an unfinished job that only a user may repeat, because the job may be
// half done.
func (r *Run) runsJobOnce(o *openStep) bool {
	return r.order != nil && slices.ContainsFunc(o.instances(), func(path string) bool {
		n, _, ok := r.lookup(path)
		return ok && r.Graph().Policy(n.Component).Job && failedAt(n.Failure, lifecycle.Start)
	})
}

// isStartedButOutdated reports whether the instance of a step runs and still needs an upgrade.
func (r *Run) outdatedWhileStarted(o *openStep) bool {
	n, i, ok := r.lookup(o.path)
	return ok && n.started() && r.Outdated(i)
}

// checkCrashSinceUpgrade returns a failure if the next step would begin another batch of upgrades, and a service has
// crashed since an earlier step upgraded it. A bad version then does not reach the other instances.
func (r *Run) crashSinceUpgrade() progress {
	next := r.steps[r.next]
	if r.next == 0 || upgraded(next.Op) == "" || slices.Equal(next.After, r.steps[r.next-1].After) {
		return progress{}
	}

	for _, step := range r.steps[r.accepted:r.next] {
		n, _, _ := r.lookup(upgraded(step.Op))
		f := n.Failure
		hasCrashed := f != nil && (f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready)
		if hasCrashed && f.Time.After(r.status.Began) && !n.started() {
			r.accepted = r.next
			return failureOf(n)
		}
	}

	return progress{}
}
