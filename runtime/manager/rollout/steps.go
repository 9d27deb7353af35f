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
	// serving are the instances that must be started again, repaired those that must at least not fail any more.
	serving, repaired []string
	importers         []string        // started before the step; they must have come to rest
	checks            []barrier.Check // ask whether the exports were sent, then whether the importers have them
	confirming        bool            // the importers were asked
	earlier           time.Time       // of the failure that the instance at path had before
	failure           requestFailure  // the first one
	tries             int             // how often it was repeated because an agent ended
	passed            int             // of a Watch: number of the checks that found nothing
	failed            bool            // the rollout was paused for it; continuing repeats it
	forced            bool            // its drain has failed once, and does not pause the rollout again
}

func (o *openStep) instances() []string { return append(slices.Clip(o.serving), o.repaired...) }

func (o *openStep) hasCheck(id string) bool {
	return slices.ContainsFunc(o.checks, func(c barrier.Check) bool { return c.ID == id })
}

// requestFailure is why a request of a step has failed; the zero value for none.
type requestFailure struct {
	text        i18n.Text
	interrupted bool
}

func (f requestFailure) at(path string) progress {
	return fails(path, i18n.Textf("%s: %s", path, f.text)).interruptedIf(f.interrupted)
}

// quotes reports whether it only repeats the failure of an instance, which is then shown in its place.
func (f requestFailure) quotes(own *lifecycle.Failure) bool {
	return f.text != "" && own != nil && strings.Contains(f.text.String(), own.Message)
}

// NoteResult keeps the failure of a request of the rollout, because not every one shows in the state of the instance.
func (s *State) NoteResult(corr string, b *message.RequestResult) {
	if corr != s.corr || (b.Outcome != message.Failed && b.Outcome != message.Rejected) {
		return
	}

	for k := range s.open {
		if o := &s.open[k]; o.failure.text == "" && o.path != "" && model.Within(b.Path, o.path) {
			o.failure = requestFailure{b.Words(), b.Interrupted}
		}
	}
}

// FetchAnswered records a transfer that has failed in the step that waits for it.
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

// beginSteps begins the steps that wait for no other. It returns what holds the next one, if that is no step.
func (r *Run) beginSteps() progress {
	g := guard{Run: r}
	for r.Active() && r.next < len(r.steps) && !slices.ContainsFunc(r.steps[r.next].After, r.isOpen) {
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
	if o.path != "" || o.failed || weighs || watches || o.checks != nil {
		r.open = append(r.open, o)
	} else {
		r.status.Done++
	}
}

// executeStep requests the operation of a step, and records in it what to wait for.
func (r *Run) executeStep(o *openStep) {
	step := r.steps[o.number-1]
	if step.Op == nil {
		return
	}

	r.recordInstances(o, step)

	if _, there := r.Find(o.path); o.path != "" && !there { // a rule or a user removed it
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

	if _, starts := step.Op.(operation.DeployAndStart); starts && !step.Gate { // others start although one cannot
		r.refusals = append(slices.Clip(r.refusals), text)
		return
	}

	o.failed = true
	r.status.Refused = !r.status.Failed || r.status.Refused
	r.fail(because(status.CauseRefusal, text))
}

func (r *Run) operateStep(o *openStep, op operation.Op) error {
	switch op := op.(type) {
	case operation.Weigh:
		return r.weigh(op)
	case operation.Watch:
		r.beginWatch(o, op)
		return nil
	case operation.SetRecipes:
		checks, errs := r.ChangeRecipes(op, r.isOpen(o.number)) // it is repeated after a failed transfer
		o.checks = checks
		return errors.Join(errs...)
	}

	return errors.Join(r.Operate(op)...)
}

// lostItsMachine reports whether a user or a schedule has undeployed the machine of some software.
func (r *Run) lostItsMachine(path string) bool {
	n, i, there := r.lookup(path)
	return there && !n.Machine && r.HostOf(i).Undeployed
}

// recordInstances records the instances that a step has to bring back, before it changes them.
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

	if o.serving != nil || o.repaired != nil { // it is repeated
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

// largeBatch is the number of open steps above which the message of an agent only advances those on its machine, and
// the first ones. The others are closed when they have become the first.
const largeBatch = 8

// closeSteps removes the open steps that have had their effect. It returns the progress of another one: of the first
// that can wait for ever, else of the first.
func (r *Run) closeSteps() (first progress) {
	quick := r.order != nil && len(r.open) > largeBatch && r.Sender != nil
	for k := 0; k < len(r.open); k++ {
		o := &r.open[k]
		if o.failed || (quick && first.state == waiting && !model.Within(o.path, *r.Sender)) {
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
			} else if r.rejectVersion(now.reason()); !r.Open() {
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

// maxTries is how often a step is repeated after its agent ended.
const maxTries = 3

// retry repeats an interrupted step. It returns the failure if it must not.
func (r *Run) retry(o *openStep, failure progress) progress {
	if r.order != nil && slices.ContainsFunc(r.Subtree(o.path, true), r.Pending) {
		top, _ := r.Find(o.path)
		return r.waitsFor(top, "%s was interrupted") // the open requests may fail because of that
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

// runsJobOnce reports whether a step has an unfinished job that only a user may repeat, because it may be half done.
func (r *Run) runsJobOnce(o *openStep) bool {
	return r.order != nil && slices.ContainsFunc(o.instances(), func(path string) bool {
		n, _, ok := r.lookup(path)
		return ok && r.Graph().Policy(n.Component).Job && failedAt(n.Failure, lifecycle.Start)
	})
}

// outdatedWhileStarted reports whether the instance of a step runs, and still needs an upgrade.
func (r *Run) outdatedWhileStarted(o *openStep) bool {
	n, i, ok := r.lookup(o.path)
	return ok && n.started() && r.Outdated(i)
}

// crashSinceUpgrade fails for a service that has crashed since an earlier step upgraded it, if the next step would
// begin another batch of upgrades. A bad version then does not reach the other instances.
func (r *Run) crashSinceUpgrade() progress {
	next := r.steps[r.next]
	if r.next == 0 || upgraded(next.Op) == "" || slices.Equal(next.After, r.steps[r.next-1].After) {
		return progress{}
	}

	for _, step := range r.steps[r.accepted:r.next] {
		n, _, _ := r.lookup(upgraded(step.Op))
		if f := n.Failure; f != nil && (f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready) &&
			f.Time.After(r.status.Began) && !n.started() {
			r.accepted = r.next
			return failureOf(n)
		}
	}

	return progress{}
}
