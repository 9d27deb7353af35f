package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// The process of a service changes at any time, also while a recipe of another instance runs. State and exports follow
// at once. What needs a recipe is done by followUp, before the next message.

// process is what the agent knows about the process of an instance.
type process uint8

const (
	noProcess       process = iota
	processStarting         // it has not been ready yet; the instance is STARTING
	processReady            // the instance is DEPLOYED_STARTED
	processUnready          // it has been ready; the instance is STARTING
	processLeft             // it may exist although the instance does not run: the stop recipe must end it
)

// service is the state of the process of an instance.
type service struct {
	process  process
	followUp bool      // followUp has work to do
	resumes  bool      // it is stopping by itself, and starts again as soon as it can
	crashes  int       // number of exits since the last requested start
	since    time.Time // when the process was started, or when it first was ready
	failing  time.Time // when the failures in a row began
	missed   []Change  // imports that changed before it was ready
	restart  *pendingRestart
}

// stableAfter is how long a service must have run for its earlier failures to be forgotten.
const stableAfter = time.Minute

// active reports whether an instance has to be stopped before it can be undeployed.
func (in *instance) active() bool {
	return in.state == lifecycle.DeployedStarted || in.state == lifecycle.Starting
}

// serviceChanged handles a change of a process. It ignores one of a process that is being stopped or replaced.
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

	case e.State == ServiceUnready && (a.policy(i).Image || e.Listens || a.servesFailing(i)) &&
		(in.process == processStarting || in.otherwiseUnready(e)):
		// It goes on, because an interrupted first start of a database leaves data that count as initialised.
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

// otherwiseUnready reports whether a process that is not ready has got another reason.
func (in *instance) otherwiseUnready(e ServiceChanged) bool {
	return in.process == processUnready && in.failedIn(lifecycle.Unready) && in.problem.Message != e.Error.String()
}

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

// serviceFinished handles the expected end of a program. Its instance is then like a job that has succeeded.
func (a *Agent) serviceFinished(i int32) {
	in := &a.insts[i]
	in.process = noProcess
	in.missed = nil
	in.problem = lifecycle.Failure{Time: a.now, Operation: lifecycle.Finished}.Because(i18n.Textf("exit %d", 0))
	a.serve(i, message.Why{Kind: message.WhyFinished})
}

// serve makes a service started, and publishes its exports.
func (a *Agent) serve(i int32, reason message.Why) {
	in := &a.insts[i]
	in.tried = false
	a.move(i, lifecycle.DeployedStarted, reason)
	a.listen(i)

	if in.live { // so far only for those that do not wait until it is ready
		a.publish(i, "")
	}

	a.needFollowUp(i)
	a.publishBelow(i) // children are still started if it was unready only during another recipe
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
		if !a.runsRecipe(i, lifecycle.Update) { // an update may start another process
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

// serviceDown sets the state of a service that has failed. While a try follows it is UNRESOLVED, because it then
// starts by itself, and its children wait for it.
func (a *Agent) serviceDown(i int32, reason message.Why) {
	a.stopServing(i)
	if a.insts[i].retry.IsZero() {
		a.move(i, lifecycle.DeployedStopped, reason)
	} else {
		a.move(i, lifecycle.Unresolved, reason)
	}
}

// stopServing withdraws the exports of a service and of its descendants, which followUp then stops.
func (a *Agent) stopServing(i int32) {
	a.unlisten(i)
	for _, d := range a.deepestFirst(i) {
		a.withdraw(d)
	}
	a.needFollowUp(i)
}

// abort gives up the start of a service. Its children go on waiting until followUp.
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

// nextFollowUp returns an instance that needs followUp, parents first.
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

// followUp runs the recipes that the present state of a process calls for.
func (a *Agent) followUp(i int32) {
	in := &a.insts[i]
	a.dirty = true
	switch {
	case in.state != lifecycle.DeployedStarted:
		in.followUp = false
		a.push(step{what: stepSuspended, inst: i})
		a.cleanUp(i)
		a.suspendChildren(i)
	case len(in.missed) > 0 && a.coordinated() && a.missing(i) != "": // the return of that import causes an update
		in.missed = nil
	case len(in.missed) > 0:
		c := in.missed[0]
		in.owed = &c
		in.missed = in.missed[1:]
		a.run(i, lifecycle.Update, &c)
	default:
		in.followUp = false
		if a.coordinated() && !in.live { // see usesLostImport
			a.publish(i, "")
		}
		a.startChildren(i)
	}
}

// usesLostImport reports whether a service has just become ready with an import that was withdrawn during its start. It
// would pass requests on to that exporter, so it publishes only after its update.
func (a *Agent) usesLostImport(i int32) bool {
	in := &a.insts[i]
	lost := func(c Change) bool { return c.Status == lifecycle.DeployedStopped }
	return in.followUp && !in.live && a.coordinated() &&
		(slices.ContainsFunc(in.missed, lost) || (in.owed != nil && lost(*in.owed)))
}

// cleanUp schedules the stop recipe for a process that is left.
func (a *Agent) cleanUp(i int32) {
	if a.insts[i].process == processLeft {
		a.push(step{what: stepRun, inst: i, op: lifecycle.Stop})
	}
}

// suspendChildren stops the descendants of a service that does not serve. Scripts of children are left out as in a stop
// of the parent (LC-45), unless its process goes on.
func (a *Agent) suspendChildren(i int32) {
	reason := message.Why{Kind: message.WhyAncestor, Path: a.insts[i].path}
	var steps []step
	for _, d := range a.deepestFirst(i) {
		in := &a.insts[d]
		switch {
		case d == i:
		case in.state == lifecycle.Unresolved:
			a.move(d, lifecycle.WaitingForAncestor, reason)
		case in.active():
			in.resumes = true
			a.beginStop(d, reason)
			if a.stopsAlone(d) || (in.parent == i && a.insts[i].process == processUnready) {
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
		if d != i && (s == lifecycle.Stopping || s == lifecycle.WaitingForAncestor) {
			return end
		}
		return s
	})

	a.notifyBelow(i, changed, message.Why{})
}

// miss keeps a changed import for a service that is not ready yet. Only the last change of each exporter counts.
func (in *instance) miss(c Change) {
	same := func(o Change) bool { return o.Prefix == c.Prefix && o.App == c.App && o.Path == c.Path }
	in.missed = append(slices.DeleteFunc(slices.Clone(in.missed), same), c)
}

// servicePrinted sends the output of a service to the manager. Without a connection it is dropped.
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
