package rollout

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// reason says why a rollout has its state, both as a text for users and as a cause for programs.
type reason struct {
	text  i18n.Text
	cause status.RolloutCause
}

func newReason(kind status.CauseKind, text i18n.Text) reason {
	return reason{text, status.RolloutCause{Kind: kind}}
}

// stepState says whether a step is done, still waits or has failed.
type stepState uint8

const (
	stepDone        stepState = iota // the step has had its effect
	stepWaiting                      // the step continues automatically
	stepFailed                       // only a user can repeat the step
	stepInterrupted                  // the step has failed because an agent exited, and may be repeated
	stepUndecided                    // a gate has no data
)

// progress says how far a step has come. The zero value means done, and all other states have a reason.
type progress struct {
	state stepState
	cause reason
	// subject, if set, is the argument for the text of the reason. Formatting is put off because only one of the many
	// waits of a batch is shown.
	subject string
	// timeout is how long a wait may last before the rollout stalls. With 0, it may last as long as recipes may run.
	timeout time.Duration
}

// These timeouts say how long a rollout waits before it stalls.
const (
	idleTimeout   = 5 * time.Second  // nothing runs, but exports may be on their way
	silentTimeout = status.Returning // an agent or the broker does not answer
)

func (p progress) isFailure() bool { return p.state == stepFailed || p.state == stepInterrupted }

// formatReason returns the reason, with the subject filled into its text.
func (p progress) formatReason() reason {
	if p.subject != "" {
		p.cause.text = i18n.Textf(p.cause.text, p.subject)
	}
	return p.cause
}

// takesPrecedenceOver reports whether p is a wait that is shown instead of first. That is so if first is done, or if
// only p can last forever.
func (p progress) takesPrecedenceOver(first progress) bool {
	if p.state != stepWaiting {
		return false
	}

	lastsLonger := first.timeout > 0 && p.timeout == 0
	return first.state == stepDone || lastsLonger
}

// interruptedIf returns p with the state stepInterrupted if agentExited is true, and otherwise p.
func (p progress) interruptedIf(agentExited bool) progress {
	if agentExited {
		p.state = stepInterrupted
	}
	return p
}

// newWait returns the progress of a step that waits.
func newWait(text i18n.Text, timeout time.Duration) progress {
	return progress{state: stepWaiting, cause: newReason(status.CauseWait, text), timeout: timeout}
}

// newFailure returns the progress of a step that has failed. path is "" if the instance is not known.
func newFailure(path string, text i18n.Text) progress {
	return progress{state: stepFailed, cause: reason{text, status.RolloutCause{Kind: status.CauseFailure, Path: path}}}
}

// instanceFailure returns the progress of a step that has failed because of the failure of an instance.
func instanceFailure(n Instance) progress {
	p := newFailure(n.Path, i18n.Textf("%s: %s", n.Path, n.Failure.Words()))
	p.cause.cause.Operation = n.Failure.Operation
	return p
}

func failedDuring(f *lifecycle.Failure, op lifecycle.Operation) bool {
	return f != nil && f.Operation == op.String()
}

// waitForAgent returns the progress of a step that waits for the agent of an instance. format takes the path of the
// instance, and is used unless a more specific reason is known.
func (r *Run) waitForAgent(i int32, format i18n.Text) progress {
	n := r.At(i)
	host := r.HostOf(i)
	switch {
	case !r.Online:
		return newWait("the broker is not reachable", silentTimeout)
	case host.Silent:
		return newWait(i18n.Textf("the agent of %s does not answer", host.Path), silentTimeout)
	case host.Draining:
		format = "%s is drained"
	case n.State == lifecycle.Deploying:
		format = "%s is deploying"
	case n.State == lifecycle.Starting:
		format = "%s is starting"
	case n.State == lifecycle.Stopping:
		format = "%s is stopping"
	case n.State == lifecycle.Undeploying:
		format = "%s is undeploying"
	}

	return progress{state: stepWaiting, cause: newReason(status.CauseWait, format), subject: n.Path}
}

// progressOf returns how far an open step has come.
func (r *Run) progressOf(o *openStep) progress {
	switch op := r.opOf(o).(type) {
	case operation.Weigh:
		return r.progressOfWeigh(o, op)
	case operation.Watch:
		return r.progressOfWatch(o, op)
	case operation.SetRecipes:
		return r.progressOfFetch(o)
	}

	top, found := r.Find(o.path)
	if !found {
		return progress{}
	}

	switch op := r.opOf(o).(type) {
	case operation.Remove:
		return r.waitForAgent(top, "%s is being removed")
	case operation.Request:
		if op.State == lifecycle.DeployedStopped {
			return r.progressOfStop(top)
		}
		return r.progressOfUndeployment(o, top)
	}

	if !o.confirming {
		_, restarts := r.opOf(o).(operation.Restart)
		if current := r.progressOfStart(o, restarts); current.state != stepDone {
			o.checks = nil
			return current
		}

		if current := r.askByDryRuns(o, top); current.state != stepDone {
			return current
		}

		o.confirming = true
		r.MarkDirty()
	}

	return r.progressOfImporters(o, top)
}

// progressOfFetch returns the progress of the files that agents fetch ahead. Silent machines are not waited for,
// because they get their files with their upgrade.
func (r *Run) progressOfFetch(o *openStep) progress {
	for _, path := range r.Unanswered(o.checks) {
		if n, i, _ := r.lookup(path); n.Reachable {
			return r.waitForAgent(i, "%s gets its new files")
		}
	}

	if o.failure.text != "" {
		return newFailure("", o.failure.text)
	}

	return progress{}
}

// progressOfImporters returns how far the importers have picked up the instances that a step has started.
func (r *Run) progressOfImporters(o *openStep, top int32) progress {
	awaited := ""
	if _, reloads := r.opOf(o).(operation.Reload); !reloads {
		o.checks, awaited = r.AwaitImporters(r.Subtree(o.path, false), []int32{top}, o.checks)
	}

	if i, found := r.Find(awaited); found && model.Within(awaited, o.path) {
		return r.waitForAgent(i, "%s publishes its exports")
	}

	if awaited != "" {
		return r.waitForImporter(o, i18n.Textf("%s takes %s back", awaited, o.path))
	}

	// The importers that stopped for lack of the exports start again.
	for _, path := range o.importers {
		n, i, _ := r.lookup(path)
		if !n.Reachable {
			continue
		}

		if n.State.Transitive() || r.isAboutToStart(i) {
			current := r.waitForAgent(i, "%s starts again")
			if !n.State.Transitive() {
				current.timeout = max(current.timeout, idleTimeout)
			}
			return current
		}
	}

	return r.resultOfUpdates(o)
}

// resultOfUpdates fails a step if an importer could not apply its update. It does so only once for each step.
func (r *Run) resultOfUpdates(o *openStep) progress {
	problem := r.FailedUpdate(o.checks)
	if problem == "" || o.forced {
		return progress{}
	}

	o.forced = true
	return newFailure("", problem)
}

// waitForImporter returns the progress of a step that waits for the update of an importer. The wait has no timeout
// while an importer restarts, because restarts have their own limits.
func (r *Run) waitForImporter(o *openStep, text i18n.Text) progress {
	if r.Restarts(o.checks) {
		return newWait(text, 0)
	}
	return newWait(text, model.DefaultDrain)
}

// isAboutToStart reports whether an instance waits only for exports that started instances have already published.
func (r *Run) isAboutToStart(i int32) bool {
	n := r.At(i)
	return n.State == lifecycle.Unresolved && n.Failure == nil && r.MissingExport(i) == ""
}

// progressOfStop returns a wait until the agent has answered a stop. A stop whose recipe fails counts as done.
func (r *Run) progressOfStop(i int32) progress {
	if r.Requested(i) {
		return r.waitForAgent(i, "%s is being stopped")
	}
	return progress{}
}

// progressOfUndeployment returns the progress of a step that undeploys instance i.
func (r *Run) progressOfUndeployment(o *openStep, i int32) progress {
	switch n := r.At(i); {
	case r.Requested(i) || n.State.Transitive():
		return r.waitForAgent(i, "%s is being undeployed")
	case n.State == lifecycle.NotDeployed:
		return progress{}
	case o.failure.repeats(n.Failure):
		return instanceFailure(n).interruptedIf(o.failure.interrupted)
	case o.failure.text != "":
		return o.failure.toProgress(n.Path)
	case n.Failure != nil && !n.Failure.Time.Equal(o.previousFailureAt):
		return instanceFailure(n)
	default:
		return newFailure(n.Path, i18n.Textf("%s is %s: its undeployment was cancelled", n.Path, n.State.Words()))
	}
}

// progressOfStart returns how far the instances of a step have started. restarts is true for a Restart step.
func (r *Run) progressOfStart(o *openStep, restarts bool) (first progress) {
	for k, path := range o.awaitedPaths() {
		i, ok := r.Find(path)
		if !ok {
			continue
		}

		mustServe := k < len(o.serving)
		current := r.progressOfInstance(i, mustServe)
		if current.state == stepDone && mustServe && restarts {
			current = resultOfStop(r.At(i))
		}

		if current.isFailure() && first.state == stepDone {
			return current
		}

		if current.takesPrecedenceOver(first) {
			first = current
		}
	}

	if first.state == stepWaiting || o.failure.text == "" {
		return first
	}
	if r.isStartedButOutdated(o) {
		return o.failure.toProgress(o.path)
	}

	for _, path := range o.awaitedPaths() {
		if i, ok := r.Find(path); ok && !r.MeantToRun(i) { // This happens if its files did not arrive, for example.
			return o.failure.toProgress(path)
		}
	}

	return first
}

// resultOfStop returns a failure for an instance that is started again after a failed stop, because the previous
// program may still be running instead of the new one.
func resultOfStop(n Instance) progress {
	if !n.isStarted() || !failedDuring(n.Failure, lifecycle.Stop) || n.Failure.Kind == lifecycle.Interrupted {
		return progress{}
	}
	return instanceFailure(n)
}

// progressOfInstance returns how far an instance has started. Unless mustServe is true, an instance that waits for
// others counts as done. An instance that a user has stopped in the meantime is not waited for.
func (r *Run) progressOfInstance(i int32, mustServe bool) progress {
	n := r.At(i)
	f := n.Failure
	isUnready := n.State == lifecycle.Starting && f != nil && (f.Operation == lifecycle.Unready || f.Persistent)
	isSilentMachine := n.Machine && n.State == lifecycle.Problem && !r.HostOf(i).SetupFailed
	hasFailed := f != nil && (!n.State.Waits() || f.Tries > 0 || f.Operation == lifecycle.Crashed)
	isAwaited := func() bool { return mustServe || (r.hasBarrier() && r.isAboutToStart(i)) }

	switch {
	case r.Pending(i):
		return r.waitForAgent(i, "%s is being upgraded")
	case isUnready:
		return instanceFailure(n)
	case isSilentMachine, n.State.Transitive():
		return r.waitForAgent(i, "%s starts")
	case n.isStarted():
		return progress{}
	case f.Retried():
		return r.waitForAgent(i, "%s failed, and is tried again")
	case hasFailed:
		return instanceFailure(n).interruptedIf(f.Kind == lifecycle.Interrupted)
	case !n.State.Waits() || !isAwaited():
		return progress{}
	}

	current := r.progressBeforeStart(i)
	if current.timeout == 0 && !r.Busy() {
		current.timeout = idleTimeout
	}

	return current
}

// progressBeforeStart returns the progress of an instance that waits for its parent or its imports.
func (r *Run) progressBeforeStart(i int32) progress {
	n := r.At(i)
	host := r.HostOf(i)
	if n.State != lifecycle.Unresolved {
		return r.waitForAgent(i, "%s waits for its parent")
	}

	isListening := r.Online && !host.Silent && !host.Draining
	if prefix := r.MissingExport(i); prefix != "" && isListening {
		return newWait(i18n.Textf("%s waits for %s", n.Path, prefix), 0)
	}

	return r.waitForAgent(i, "%s waits for its imports")
}

var waitingForImports = newWait("the instances apply their imports", 0)

// progressOfEnd returns what a rollout waits for after its last step. Unless the rollout has to roll back after a
// failure, it also ends when nothing more will happen. The result of the barrier then says what is wrong.
func (r *Run) progressOfEnd() progress {
	if !r.hasBarrier() {
		return r.progressOfAll()
	}

	result := r.Settle()
	i, found := r.Find(result.Path)
	switch {
	case result.Cause == barrier.Working:
		return newWait("the last instances start", 0)
	case result.Cause == barrier.Updating:
		return waitingForImports
	case result.Cause == barrier.Unheard, r.rollBackOnFailure && result.Cause == barrier.Unreachable:
		return r.waitForAgent(i, "%s starts")
	case result.State == barrier.Settled || !found || r.At(i).Failure == nil:
		return progress{}
	}

	current := r.excuseFailure(instanceFailure(r.At(i)))
	if current.state == stepWaiting || r.rollBackOnFailure {
		return current
	}

	return progress{}
}
