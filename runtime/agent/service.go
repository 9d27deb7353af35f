package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// The process of a service can change at any time, even while a recipe of another instance is running. The state and
// the exports are updated immediately. Anything that needs a recipe is done by runFollowUp, before the next message.

// process is what the agent knows about the process of an instance.
type process uint8

const (
	noProcess process = iota
	// processStarting means that the process has not been ready yet. The instance is STARTING.
	processStarting
	// processReady means that the process is ready. The instance is DEPLOYED_STARTED.
	processReady
	// processUnready means that the process is running, but has been reported as not ready. The instance is STARTING.
	processUnready
	// processLeftover means that a process may exist although the instance is not running. The stop recipe must
	// terminate it.
	processLeft
)

// service is the state of the process of an instance.
type service struct {
	process process
	// needsFollowUp means that runFollowUp has work to do for the instance.
	followUp bool
	// resumes means that the instance is stopping without a request, and starts again as soon as it can.
	resumes bool
	// crashes is the number of exits since the last requested start.
	crashes int
	// since is the time when the process was started, or when it first became ready.
	since time.Time
	// failingSince is the time when the current series of failures began.
	failing time.Time
	// missedChanges lists the imports that changed before the process was ready.
	missed  []Change
	restart *pendingRestart
}

// stableAfter is how long a service must have run for its earlier failures to be forgotten.
const stableAfter = time.Minute

// isActive reports whether the instance is started or starting, so that it must be stopped before it can be undeployed.
func (in *instance) active() bool {
	return in.state == lifecycle.DeployedStarted || in.state == lifecycle.Starting
}

// handleServiceChanged handles a state change of a service's process. It ignores the change if the process is being
// stopped or replaced.
func (a *Agent) serviceChanged(e ServiceChanged) {
	i, known := a.paths[e.Path]
	if !known || a.runsRecipe(i, lifecycle.Start) {
		return
	}

	in := &a.insts[i]
	if !in.active() || in.process == noProcess {
		return
	}

	inHand := a.current
	a.current = a.startRequest(in.path)

	switch {
	case e.State == ServiceReady && in.process != processReady:
		a.serviceReady(i, e.Note)

	case e.State == ServiceFinished:
		a.serviceFinished(i)

	case e.State == ServiceUnready && a.keepsRunningUnready(i, e):
		// The process keeps running, because interrupting the first start of a database leaves data that count as
		// initialised.
		in.problem = a.serviceFailure(lifecycle.Unready, e)
		in.process = processUnready
		a.dirty = true
		a.offerFailing(i, e.Listens)
		a.notify(i, message.Why{Kind: message.WhyUnready, Detail: in.problem.Message, DetailText: in.problem.Text})

	case e.State == ServiceExited, e.State == ServiceUnready && in.process == processStarting:
		a.serviceFailed(i, e)

	case e.State == ServiceUnready && in.process == processReady:
		in.problem = a.serviceFailure(lifecycle.Unready, e)
		in.process = processUnready

		if e.Listens {
			a.keepFailing(i)
		} else {
			a.stopServing(i)
		}

		a.move(i, lifecycle.Starting, message.Why{
			Kind:       message.WhyUnready,
			Detail:     in.problem.Message,
			DetailText: in.problem.Text,
		})
	}

	a.current = inHand
}

// keepsRunningUnready reports whether a ServiceUnready event only records a failure, and leaves the process running.
// This applies to images and to processes that serve while failing, if they are starting or fail for a new reason.
func (a *Agent) keepsRunningUnready(i int32, e ServiceChanged) bool {
	if !a.policy(i).Image && !e.Listens && !a.servesFailing(i) {
		return false
	}

	in := &a.insts[i]
	return in.process == processStarting || in.otherwiseUnready(e)
}

// hasNewUnreadyReason reports whether the event gives a different reason for a process that was already not ready.
func (in *instance) otherwiseUnready(e ServiceChanged) bool {
	return in.process == processUnready && in.failedIn(lifecycle.Unready) && in.problem.Message != e.Error.String()
}

// runsRecipe reports whether the running recipe is operation op of instance i.
func (a *Agent) runsRecipe(i int32, op lifecycle.Operation) bool {
	return a.running.id != 0 && a.running.inst == i && a.running.op == op
}

func (a *Agent) serviceReady(i int32, note string) {
	in := &a.insts[i]
	if in.process == processStarting {
		in.since = a.now
	}
	if in.failedIn(lifecycle.Start.String(), lifecycle.Update.String(), lifecycle.Crashed, lifecycle.Unready) {
		in.problem = nil
	}

	in.process = processReady
	a.serve(i, message.Why{Kind: message.WhyReady, Detail: note})
}

// handleServiceFinished handles the expected exit of a program. Its instance is then treated like a job that has
// succeeded.
func (a *Agent) serviceFinished(i int32) {
	in := &a.insts[i]
	in.process = noProcess
	in.missed = nil
	in.problem = lifecycle.Failure{Time: a.now, Operation: lifecycle.Finished}.Because(i18n.Textf("exit %d", 0))
	a.serve(i, message.Why{Kind: message.WhyFinished})
}

// startServing marks a service as started, and publishes its exports.
func (a *Agent) serve(i int32, reason message.Why) {
	in := &a.insts[i]
	in.tried = false
	a.move(i, lifecycle.DeployedStarted, reason)
	a.listen(i)

	if in.live { // So far, the exports only reach importers that do not wait until the service is ready.
		a.publish(i, "")
	}

	a.needFollowUp(i)
	// The children are still started if the service was only unready during another recipe.
	a.publishBelow(i)
}

// serviceFailed handles the exit of a process, or the timeout of its start.
func (a *Agent) serviceFailed(i int32, e ServiceChanged) {
	in := &a.insts[i]
	operation := lifecycle.Start.String()
	if in.process != processStarting {
		if a.now.Sub(in.since) >= stableAfter {
			in.fails = 0
		}
		operation = lifecycle.Crashed
		in.since = a.now
	}

	in.problem = a.serviceFailure(operation, e)
	in.process = processLeft
	if e.State == ServiceExited {
		in.crashes++
		if !a.runsRecipe(i, lifecycle.Update) { // An update may start another process.
			in.process = noProcess
		}
	}

	reason := message.Why{Kind: message.WhyFailed, Detail: operation}
	reason.Then, reason.ThenText = i18n.Split(a.scheduleRetry(i, !e.Final))

	if operation == lifecycle.Crashed {
		reason.Kind = message.WhyCrashed
		reason.Detail = in.problem.Message
		reason.DetailText = in.problem.Text
	}

	a.serviceDown(i, reason)
}

// serviceFailure builds the failure that an event describes, and links it to the current request.
func (a *Agent) serviceFailure(operation string, e ServiceChanged) *lifecycle.Failure {
	f := lifecycle.Failure{Time: a.now, Operation: operation, ExitCode: e.ExitCode, Cause: e.Cause}.Because(e.Error)
	if f.Message == "" {
		f = f.Because(i18n.Textf("exit %d", e.ExitCode))
	}

	if a.current != nil {
		f.Request = a.current.ID
	}

	return f
}

// markServiceDown sets the state of a service that has failed. If a retry is scheduled, the service becomes UNRESOLVED,
// because it then starts automatically and its children wait for it.
func (a *Agent) serviceDown(i int32, reason message.Why) {
	a.stopServing(i)
	if a.insts[i].retry.IsZero() {
		a.move(i, lifecycle.DeployedStopped, reason)
	} else {
		a.move(i, lifecycle.Unresolved, reason)
	}
}

// stopServing withdraws the exports of a service and its descendants. runFollowUp then stops the descendants.
func (a *Agent) stopServing(i int32) {
	a.unlisten(i)
	for _, d := range a.deepestFirst(i) {
		a.withdraw(d)
	}
	a.needFollowUp(i)
}

// abortServiceStart abandons the start of a service. Its children keep waiting until runFollowUp handles it.
func (a *Agent) abort(i int32) {
	a.insts[i].process = processLeft
	a.stopServing(i)
	a.move(i, lifecycle.DeployedStopped, onRequest)
}

func (a *Agent) needFollowUp(i int32) {
	a.insts[i].followUp = true
	a.followUps = true
	a.dirty = true
}

// nextFollowUp returns an instance that needs a follow-up, parents first.
func (a *Agent) nextFollowUp() (i int32, found bool) {
	if !a.followUps {
		return 0, false
	}

	for _, i := range a.order {
		if a.insts[i].followUp {
			return i, true
		}
	}

	a.followUps = false
	return 0, false
}

// runFollowUp runs the recipes that the current state of a service's process requires. It stops the descendants of a
// service that is down. For a started service, it applies the missed changes and then starts the children.
func (a *Agent) followUp(i int32) {
	in := &a.insts[i]
	a.dirty = true
	switch {
	case in.state != lifecycle.DeployedStarted:
		in.followUp = false
		a.push(step{what: stepSuspended, inst: i})
		a.cleanUp(i)
		a.suspendChildren(i)
	case len(in.missed) > 0 && a.coordinated() && a.missing(i) != "":
		// The return of the missing import causes an update.
		in.missed = nil
	case len(in.missed) > 0:
		c := in.missed[0]
		in.owed = &c
		in.missed = in.missed[1:]
		a.run(i, lifecycle.Update, &c)
	default:
		in.followUp = false
		if a.coordinated() && !in.live { // See usesLostImport.
			a.publish(i, "")
		}
		a.startChildren(i)
	}
}

// usesLostImport reports whether a service has just become ready with an import that was withdrawn during its start. It
// would forward requests to that exporter, so it publishes its own exports only after its update.
func (a *Agent) usesLostImport(i int32) bool {
	in := &a.insts[i]
	if !in.followUp || in.live || !a.coordinated() {
		return false
	}

	isLoss := func(c Change) bool { return c.Status == lifecycle.DeployedStopped }
	isUpdatingForLoss := in.owed != nil && isLoss(*in.owed)
	return isUpdatingForLoss || slices.ContainsFunc(in.missed, isLoss)
}

// stopLeftoverProcess schedules the stop recipe of an instance if it may have a leftover process.
func (a *Agent) cleanUp(i int32) {
	if a.insts[i].process == processLeft {
		a.push(step{what: stepRun, inst: i, op: lifecycle.Stop})
	}
}

// suspendChildren stops the descendants of a service that is not serving. The stop scripts of the children are skipped,
// as when their parent stops (LC-45), unless the service's process is still running.
func (a *Agent) suspendChildren(i int32) {
	reason := message.Why{Kind: message.WhyAncestor, Path: a.insts[i].path}
	var steps []step
	for _, d := range a.deepestFirst(i) {
		in := &a.insts[d]
		switch {
		case d == i:
			// Only the descendants are suspended.
		case in.state == lifecycle.Unresolved:
			a.move(d, lifecycle.WaitingForAncestor, reason)
		case in.active():
			in.resumes = true
			a.beginStop(d, reason)
			parentStillRuns := in.parent == i && a.insts[i].process == processUnready
			if a.stopsAlone(d) || parentStillRuns {
				steps = append(steps, step{what: stepRun, inst: d, op: lifecycle.Stop})
			}
		}
	}

	a.push(steps...)
}

// suspended sets the final states after suspendChildren. The descendants wait, unless the service stays stopped.
func (a *Agent) suspended(i int32) {
	end := lifecycle.WaitingForAncestor
	if in := &a.insts[i]; in.state == lifecycle.DeployedStopped && !a.requestedToStart(i) {
		end = lifecycle.DeployedStopped
	}

	changed := a.rewrite(i, func(d int32, s lifecycle.State) lifecycle.State {
		isSuspended := s == lifecycle.Stopping || s == lifecycle.WaitingForAncestor
		if d != i && isSuspended {
			return end
		}
		return s
	})

	a.notifyBelow(i, changed, message.Why{})
}

// addMissedChange stores a changed import for a service that is not ready yet. Only the last change of each exporter is
// kept.
func (in *instance) miss(c Change) {
	same := func(o Change) bool { return o.Prefix == c.Prefix && o.App == c.App && o.Path == c.Path }
	in.missed = append(slices.DeleteFunc(slices.Clone(in.missed), same), c)
}

// forwardServiceOutput sends the output of a service to the manager. Without a connection the output is dropped.
func (a *Agent) servicePrinted(e ServiceOutput) {
	if _, known := a.paths[e.Path]; known && a.online {
		a.reply(nil, &message.RecipeOutput{
			Path:      e.Path,
			Run:       e.Run,
			Operation: lifecycle.Start,
			Stream:    "out",
			Offset:    e.Offset,
			Text:      e.Text,
			Truncated: e.Truncated,
			Service:   true,
		})
	}
}
