package agent

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func itoa(n int) string { return strconv.Itoa(n) }

// onRequest is the reason given for changes that a request causes.
var onRequest = message.Why{Kind: message.WhyRequest}

// handleInstanceRequest validates a request for an instance, then acts on it (LC-10 to LC-12).
func (a *Agent) request(r *message.InstanceRequest) {
	i, ok := a.paths[r.Path]
	switch {
	case a.model == nil:
		a.refuse(i18n.Textf("the agent of %s has no model yet", a.cfg.Scope))
	case !ok:
		a.refuse(i18n.Textf("%s is not known here", r.Path))
	case a.insts[i].parent < 0:
		a.refuse(i18n.Textf("%s is the machine of this agent: the manager creates and terminates it", r.Path))
	case !a.served(i):
		a.refuse(i18n.Textf("%s: no plugin serves the installer %s of %s",
			r.Path, strconv.Quote(a.insts[i].kind.installer), a.insts[i].decl.Component))
	default:
		if reason := a.wrongFiles(r.Files); reason != "" {
			a.refuse(reason)
			return
		}
		a.act(i, r)
	}
}

// served reports whether a plugin exists for the installer of an instance (LC-12, PL-4).
func (a *Agent) served(i int32) bool {
	installer := a.insts[i].kind.installer
	if installer == "" || a.insts[i].kind.machine {
		return false
	}
	return len(a.cfg.Installers) == 0 ||
		slices.ContainsFunc(a.cfg.Installers, func(s string) bool { return strings.EqualFold(s, installer) })
}

// decideAction determines what a valid request requires in the current state of the instance, and begins it.
func (a *Agent) act(i int32, r *message.InstanceRequest) {
	in := &a.insts[i]
	state := in.state
	if state == lifecycle.Starting { // A service that is not ready still has a process to stop.
		state = lifecycle.DeployedStarted
	}

	action := lifecycle.Decide(state, r.Status)
	deploys := action == lifecycle.DoDeploy || action == lifecycle.DoDeployStart

	if !r.DryRun {
		in.skip = r.Skip && state != lifecycle.DeployedStarted
	}

	switch {
	case action == lifecycle.Reject:
		a.refuse(i18n.Textf("%s is %s: it cannot become %s", in.path, in.state.String(), r.Status.String()))
	case r.DryRun:
		a.settle(message.Noop,
			i18n.Textf("dry run: %s is %s, the agent would %s", in.path, in.state.String(), action.String()))
	case in.upgrades(r):
		a.requestUpgrade(i, r)
	case in.halfUpgraded && action == lifecycle.DoStart:
		a.refuse(i18n.Textf("%s cannot be started: its upgrade has failed; restart it", in.path))
	case deploys && a.await(r.Files):
		// The message is dispatched again when its files have arrived.
	case action == lifecycle.Noop && in.process == processUnready:
		a.settle(message.Failed, i18n.Textf("%s runs, but is not ready", in.path))
	case action == lifecycle.Noop && in.process == processStarting:
		// The result is postponed until the service is ready.
	default:
		a.execute(i, r, action)
	}
}

// executeAction begins the action for a request.
func (a *Agent) execute(i int32, r *message.InstanceRequest, action lifecycle.Action) {
	in := &a.insts[i]
	stops := r.Status != lifecycle.DeployedStarted
	if stops {
		a.forgetCrashes(i)
		a.keepExports(i, r.KeepExports)
	}

	a.cancelRetries(i, stops)

	if stops && !in.active() {
		a.endDrain(i)
	}

	switch action {
	case lifecycle.Noop:
		a.settle(message.Noop, i18n.Textf("%s is %s already", in.path, in.state.String()))
	case lifecycle.DoDeploy:
		a.deploy(i, r.Version)
	case lifecycle.DoDeployStart:
		a.push(step{what: stepThenStart, inst: i, reason: onRequest})
		a.deploy(i, r.Version)
	case lifecycle.DoStart, lifecycle.DoRetry:
		in.crashes = 0
		in.drained = false
		a.start(i, onRequest)
	case lifecycle.DoStop:
		a.stop(i, onRequest)
	case lifecycle.DoUnarm:
		a.unarm(i)
	case lifecycle.DoUndeploy:
		a.undeploy(i, onRequest)
	case lifecycle.DoStopUndeploy:
		a.push(step{what: stepThenRemove, inst: i, reason: onRequest})
		a.stop(i, onRequest)
	}
}

// forgetCrashes clears the process failures in a subtree that is requested to stop, because none of its processes is
// expected to run.
func (a *Agent) forgetCrashes(i int32) {
	in := &a.insts[i]
	if in.failedIn(lifecycle.Crashed, lifecycle.Unready, lifecycle.Finished) {
		in.problem = nil
		if in.state == lifecycle.DeployedStopped {
			a.notify(i, onRequest)
		}
	}

	for _, c := range in.children {
		a.forgetCrashes(c)
	}
}

// deploy begins the deployment of an instance (LC-20).
func (a *Agent) deploy(i int32, version message.InstanceVersion) {
	if p := a.insts[i].parent; !a.insts[p].state.Deployed() && !a.insts[p].active() {
		a.refuse(i18n.Textf("%s cannot be deployed: %s, above it, is %s; deploy that first",
			a.insts[i].path, a.insts[p].path, a.insts[p].state.String()))
		return
	}

	a.insts[i].version = version
	a.move(i, lifecycle.Deploying, onRequest)
	a.run(i, lifecycle.Initialize, nil)
}

// handleDeployEnded continues a deployment after its initialize or deploy recipe.
func (a *Agent) deployed(r running, e Ended) {
	switch {
	case e.Failed():
		a.forgetVersion(r.inst)
		a.move(r.inst, lifecycle.NotDeployed, outcome(r.op, e))
	case r.op == lifecycle.Initialize:
		a.run(r.inst, lifecycle.Deploy, nil)
	default:
		a.move(r.inst, lifecycle.DeployedStopped, outcome(r.op, e))
	}
}

// start starts an instance, or lets it wait for its parent or its imports (LC-21).
func (a *Agent) start(i int32, reason message.Why) {
	in := &a.insts[i]
	back := in.state
	if back != lifecycle.DeployedStopped && !back.Waits() {
		return
	}

	if in.followUp { // First stop what its last process has left behind.
		a.push(step{what: stepStart, inst: i, reason: reason})
		a.followUp(i)
		return
	}

	if p := &a.insts[in.parent]; p.state != lifecycle.DeployedStarted {
		a.waitForParent(i, p)
		return
	}

	if in.skip && a.policy(i).Job {
		a.skipJob(i)
		return
	}

	a.importJobs(i)

	if missing := a.missing(i); missing != "" {
		if back != lifecycle.Unresolved {
			a.move(i, lifecycle.Unresolved, message.Why{Kind: message.WhyMissing, Prefix: missing})
		}
		a.requestAll([]int32{i})
		a.settle(message.Done, i18n.Textf("%s waits for %s", in.path, missing))
		return
	}

	a.beginStart(i, reason)
	a.run(i, lifecycle.Start, nil)
	a.running.back = back
}

// beginStart announces the start of an instance. The start uses the current imports, so pending updates are dropped.
func (a *Agent) beginStart(i int32, reason message.Why) {
	in := &a.insts[i]
	if !in.retry.IsZero() {
		in.retry = time.Time{}
		a.setRetryTimer()
	}

	in.takeWrittenFiles()
	in.owed = nil
	in.missed = nil
	in.restart = nil

	if a.policy(i).Service() {
		in.process = processStarting
		in.since = a.now
	}

	a.move(i, lifecycle.Starting, reason)
}

// waitForParent lets an instance wait for its parent p, or rejects the start if the parent is neither starting nor
// waiting (LC-21, step 2).
func (a *Agent) waitForParent(i int32, p *instance) {
	in := &a.insts[i]
	switch {
	case !p.state.Waits() && p.state != lifecycle.Starting:
		a.refuse(i18n.Textf("%s cannot be started: %s, above it, is %s; start that first",
			in.path, p.path, p.state.String()))
	case in.state == lifecycle.WaitingForAncestor && a.comesUp(in.parent):
		// The result is postponed until the parent has started.
	case in.state == lifecycle.WaitingForAncestor:
		a.settle(message.Noop, i18n.Textf("%s waits for its parent %s already", in.path, p.path))
	default:
		a.move(i, lifecycle.WaitingForAncestor, message.Why{Kind: message.WhyParentWaits, Path: p.path})
		a.settle(message.Done, i18n.Textf("%s waits for its parent %s", in.path, p.path))
	}
}

// missingPrefixes returns the mandatory prefixes that have no import, separated by commas (LC-50). It returns "" if the
// instance is resolved.
func (a *Agent) missing(i int32) string {
	in := &a.insts[i]
	missing := ""
	for k := range in.kind.prefixes {
		p := &in.kind.prefixes[k]
		if !p.mandatory || len(in.imports[k]) > 0 {
			continue
		}

		if missing != "" {
			missing += ", "
		}

		missing += p.name
	}

	return missing
}

// started handles the end of a start recipe (LC-21).
func (a *Agent) started(r running, e Ended) {
	if e.Failed() {
		a.startFailed(r)
		return
	}
	a.endStart(r.inst, outcome(r.op, e))
}

// finishStart marks an instance as started, publishes its exports and schedules the start of its children.
func (a *Agent) endStart(i int32, reason message.Why) {
	a.insts[i].tried = false
	a.insts[i].fails = 0
	a.move(i, lifecycle.DeployedStarted, reason)

	if in := &a.insts[i]; in.keepsExports {
		in.keepsExports = false
		a.republish(i)
	} else {
		a.listen(i)
		a.publish(i, "")
	}

	a.push(step{what: stepChildren, inst: i})
}

// handleStartFailure schedules a retry after a failed start recipe, and sets the state in which the instance waits for
// it.
func (a *Agent) startFailed(r running) {
	in := &a.insts[r.inst]

	reason := message.Why{Kind: message.WhyFailed, Detail: r.op.String()}
	reason.Then, reason.ThenText = i18n.Split(a.scheduleRetry(r.inst, !r.cancelled))
	if reason.Then != "" && a.result.Outcome == message.Failed {
		a.result.SetReason(i18n.Textf("%s; %s", a.result.Words(), reason.ThenText))
	}

	if in.process != noProcess {
		in.process = noProcess
		a.serviceDown(r.inst, reason)
		return
	}

	in.tried = r.back == lifecycle.WaitingForAncestor
	a.move(r.inst, r.back, reason)

	if r.back == lifecycle.DeployedStopped && !a.firstRules {
		a.suspended(r.inst) // Its children may have been waiting since before an upgrade.
	}
}

// startChildren starts the waiting children of a started instance. Their own children follow later (LC-21, step 6).
func (a *Agent) startChildren(p int32) {
	reason := message.Why{Kind: message.WhyParentStarted, Path: a.insts[p].path}
	var steps []step
	for _, c := range a.insts[p].children {
		if in := &a.insts[c]; in.state == lifecycle.WaitingForAncestor && !in.kind.machine {
			in.tried = false
			steps = append(steps, step{what: stepStart, inst: c, reason: reason})
		}
	}

	// Breadth first: the pending starts for other parents come before the children of this one.
	at := len(a.work)
	for at > 0 && a.work[at-1].what == stepStart {
		at--
	}

	slices.Reverse(steps)
	a.work = slices.Insert(a.work, at, steps...)
}

// stop stops an instance and its descendants (LC-22). The reason is a request or a lost import.
func (a *Agent) stop(i int32, reason message.Why) {
	var steps []step
	for _, d := range a.deepestFirst(i) {
		in := &a.insts[d]

		if d != i {
			a.keepExports(d, false)
		}

		if !in.active() {
			continue
		}

		hasProcess := in.process != noProcess || a.insts[i].process != noProcess
		in.resumes = reason.Kind == message.WhyImportLost && hasProcess

		if d == i {
			a.beginStop(d, reason)
		} else {
			a.beginStop(d, message.Why{Kind: message.WhyAncestor, Path: a.insts[i].path})
		}

		if d == i || a.stopsAlone(d) {
			steps = append(steps, step{what: stepRun, inst: d, op: lifecycle.Stop})
		}
	}

	a.push(step{what: stepStopped, inst: i, reason: reason})
	a.push(steps...)
}

// beginStop announces the stop of an instance, and withdraws its exports unless it keeps them.
func (a *Agent) beginStop(i int32, reason message.Why) {
	if in := &a.insts[i]; in.failedIn(lifecycle.Unready, lifecycle.Finished) {
		in.problem = nil
	}

	a.move(i, lifecycle.Stopping, reason)

	if !a.insts[i].keepsExports {
		a.unlisten(i)
		a.withdraw(i)
	}
}

// runsOwnStopRecipe reports whether the stop recipe of an instance runs when its parent stops (LC-45). The stop recipe
// of a service always runs, because no recipe of the parent knows the service's process.
func (a *Agent) stopsAlone(i int32) bool {
	return a.cfg.Cascade == DeepestFirst || a.insts[i].process != noProcess
}

// stopped sets the final states after a stop (LC-22, step 5).
func (a *Agent) stopped(i int32, reason message.Why) {
	lost := reason.Kind == message.WhyImportLost
	changed := a.rewrite(i, func(d int32, s lifecycle.State) lifecycle.State {
		isAffected := s == lifecycle.WaitingForAncestor || s == lifecycle.Stopping || s == lifecycle.Unresolved
		keepsWaiting := s == lifecycle.WaitingForAncestor && lost
		switch {
		case keepsWaiting, !isAffected:
			return s
		case !lost:
			return lifecycle.DeployedStopped
		case d == i:
			return lifecycle.Unresolved
		}

		return lifecycle.WaitingForAncestor
	})

	a.endDrain(i)
	a.notifyBelow(i, changed, reason)
}

// rewriteStates changes the states of i and its descendants without notifying the manager. It returns the instances
// that changed.
func (a *Agent) rewrite(i int32, next func(d int32, s lifecycle.State) lifecycle.State) []int32 {
	var changed []int32
	for _, d := range a.below(i) {
		in := &a.insts[d]
		if s := next(d, in.state); s != in.state {
			in.state = s
			in.tried = false
			in.resumes = false
			changed = append(changed, d)
		}
	}

	return changed
}

// reportSubtree sends the manager the status of the instances that changed because of i. Descendants name i as their
// reason.
func (a *Agent) notifyBelow(i int32, changed []int32, reason message.Why) {
	follow := message.Why{Kind: message.WhyAncestor, Path: a.insts[i].path}
	for _, d := range changed {
		if d == i {
			a.notify(d, reason)
		} else {
			a.notify(d, follow)
		}
	}
}

// undeploy undeploys an instance and its descendants (LC-23).
func (a *Agent) undeploy(i int32, reason message.Why) {
	a.failed = false
	var affected []int32
	for _, d := range a.deepestFirst(i) {
		if a.insts[d].state == lifecycle.NotDeployed {
			continue
		}

		affected = append(affected, d)
		reason := reason
		if d != i {
			reason = message.Why{Kind: message.WhyAncestor, Path: a.insts[i].path}
		}

		a.move(d, lifecycle.Undeploying, reason)
		a.unlisten(d)
		a.withdraw(d)
	}

	a.push(step{what: stepUndeployed, inst: i, reason: reason})

	for _, d := range slices.Backward(affected) {
		if d == i || a.cfg.Cascade == DeepestFirst { // LC-45
			a.push(step{what: stepRun, inst: d, op: lifecycle.Undeploy})
		}
	}

	for _, d := range slices.Backward(affected) {
		a.cleanUp(d)
	}
}

// undeployed sets the final states after an undeployment (LC-23, step 4).
func (a *Agent) undeployed(i int32, reason message.Why) {
	end := lifecycle.NotDeployed
	if a.failed {
		end = lifecycle.DeployedStopped
	}

	changed := a.rewrite(i, func(_ int32, s lifecycle.State) lifecycle.State {
		if s == lifecycle.Undeploying {
			return end
		}
		return s
	})

	for _, d := range changed {
		if end == lifecycle.NotDeployed {
			a.forgetVersion(d)
		}
	}

	a.notifyBelow(i, changed, reason)
}

// stopWaiting stops an instance that is only waiting, together with its waiting descendants (LC-24).
func (a *Agent) unarm(i int32) {
	changed := a.rewrite(i, func(d int32, s lifecycle.State) lifecycle.State {
		if d == i || s == lifecycle.WaitingForAncestor {
			return lifecycle.DeployedStopped
		}
		return s
	})
	a.notifyBelow(i, changed, onRequest)
}

// below returns i and its descendants, breadth first.
func (a *Agent) below(i int32) []int32 {
	list := append(make([]int32, 0, 1+len(a.insts[i].children)), i)
	for k := 0; k < len(list); k++ {
		list = append(list, a.insts[list[k]].children...)
	}
	return list
}

// deepestFirst returns i and its descendants, the deepest first, siblings in order of creation.
func (a *Agent) deepestFirst(i int32) []int32 {
	list := a.below(i)
	slices.SortStableFunc(list, func(x, y int32) int { return int(a.insts[y].depth) - int(a.insts[x].depth) })
	return list
}

// final returns the effective exports of an instance, computed once for each model (MOD-115).
func (a *Agent) final(i int32) []model.Variable {
	a.computeExports(i)
	return a.insts[i].vars
}
