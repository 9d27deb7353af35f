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

// handleInstanceRequest begins the action that brings an instance to the requested state (LC-10 to LC-12). It rejects
// the request if the agent has no model, if the instance is unknown, is the machine itself or has no plugin, or if the
// files are invalid.
func (a *Agent) handleInstanceRequest(r *message.InstanceRequest) {
	i, ok := a.slotByPath[r.Path]
	switch {
	case a.model == nil:
		a.rejectMessage(i18n.Textf("the agent of %s has no model yet", a.cfg.Scope))
	case !ok:
		a.rejectMessage(i18n.Textf("%s is not known here", r.Path))
	case a.instances[i].parent < 0:
		a.rejectMessage(i18n.Textf("%s is the machine of this agent: the manager creates and terminates it", r.Path))
	case !a.hasPlugin(i):
		a.rejectMessage(i18n.Textf("%s: no plugin serves the installer %s of %s",
			r.Path, strconv.Quote(a.instances[i].component.installer), a.instances[i].decl.Component))
	default:
		if reason := a.validateFiles(r.Files); reason != "" {
			a.rejectMessage(reason)
			return
		}
		a.decideAction(i, r)
	}
}

// hasPlugin reports whether a plugin exists for the installer of an instance (LC-12, PL-4).
func (a *Agent) hasPlugin(i int32) bool {
	installer := a.instances[i].component.installer
	if installer == "" || a.instances[i].component.isMachine {
		return false
	}
	return len(a.cfg.Installers) == 0 ||
		slices.ContainsFunc(a.cfg.Installers, func(s string) bool { return strings.EqualFold(s, installer) })
}

// decideAction determines what a valid request requires in the current state of the instance, and begins it.
func (a *Agent) decideAction(i int32, r *message.InstanceRequest) {
	inst := &a.instances[i]
	state := inst.state
	if state == lifecycle.Starting { // A service that is not ready still has a process to stop.
		state = lifecycle.DeployedStarted
	}

	action := lifecycle.Decide(state, r.Status)
	deploys := action == lifecycle.DoDeploy || action == lifecycle.DoDeployStart

	if !r.DryRun {
		inst.skip = r.Skip && state != lifecycle.DeployedStarted
	}

	switch {
	case action == lifecycle.Reject:
		a.rejectMessage(i18n.Textf("%s is %s: it cannot become %s", inst.path, inst.state.String(), r.Status.String()))
	case r.DryRun:
		a.setOutcome(message.Noop,
			i18n.Textf("dry run: %s is %s, the agent would %s", inst.path, inst.state.String(), action.String()))
	case inst.isUpgradedBy(r):
		a.handleUpgradeRequest(i, r)
	case inst.halfUpgraded && action == lifecycle.DoStart:
		a.rejectMessage(i18n.Textf("%s cannot be started: its upgrade has failed; restart it", inst.path))
	case deploys && a.awaitFiles(r.Files):
		// The message is dispatched again when its files have arrived.
	case action == lifecycle.Noop && inst.process == processUnready:
		a.setOutcome(message.Failed, i18n.Textf("%s runs, but is not ready", inst.path))
	case action == lifecycle.Noop && inst.process == processStarting:
		// The result is postponed until the service is ready.
	default:
		a.executeAction(i, r, action)
	}
}

// executeAction begins the action for a request.
func (a *Agent) executeAction(i int32, r *message.InstanceRequest, action lifecycle.Action) {
	inst := &a.instances[i]
	stops := r.Status != lifecycle.DeployedStarted
	if stops {
		a.forgetCrashes(i)
		a.keepExports(i, r.KeepExports)
	}

	a.cancelRetries(i, stops)

	if stops && !inst.isActive() {
		a.endDrain(i)
	}

	switch action {
	case lifecycle.Noop:
		a.setOutcome(message.Noop, i18n.Textf("%s is %s already", inst.path, inst.state.String()))
	case lifecycle.DoDeploy:
		a.deploy(i, r.Version)
	case lifecycle.DoDeployStart:
		a.pushSteps(step{kind: stepStartIfDeployed, inst: i, reason: onRequest})
		a.deploy(i, r.Version)
	case lifecycle.DoStart, lifecycle.DoRetry:
		inst.crashes = 0
		inst.drained = false
		a.start(i, onRequest)
	case lifecycle.DoStop:
		a.stop(i, onRequest)
	case lifecycle.DoUnarm:
		a.stopWaiting(i)
	case lifecycle.DoUndeploy:
		a.undeploy(i, onRequest)
	case lifecycle.DoStopUndeploy:
		a.pushSteps(step{kind: stepUndeployIfStopped, inst: i, reason: onRequest})
		a.stop(i, onRequest)
	}
}

// forgetCrashes clears the process failures in a subtree that is requested to stop, because none of its processes is
// expected to run.
func (a *Agent) forgetCrashes(i int32) {
	inst := &a.instances[i]
	if inst.failedIn(lifecycle.Crashed, lifecycle.Unready, lifecycle.Finished) {
		inst.problem = nil
		if inst.state == lifecycle.DeployedStopped {
			a.reportStatus(i, onRequest)
		}
	}

	for _, c := range inst.children {
		a.forgetCrashes(c)
	}
}

// deploy begins the deployment of an instance (LC-20).
func (a *Agent) deploy(i int32, version message.InstanceVersion) {
	if p := a.instances[i].parent; !a.instances[p].state.Deployed() && !a.instances[p].isActive() {
		a.rejectMessage(i18n.Textf("%s cannot be deployed: %s, above it, is %s; deploy that first",
			a.instances[i].path, a.instances[p].path, a.instances[p].state.String()))
		return
	}

	a.instances[i].version = version
	a.setState(i, lifecycle.Deploying, onRequest)
	a.runRecipe(i, lifecycle.Initialize, nil)
}

// handleDeployEnded continues a deployment after its initialize or deploy recipe.
func (a *Agent) handleDeployEnded(r runningRecipe, e Ended) {
	switch {
	case e.Failed():
		a.forgetVersion(r.inst)
		a.setState(r.inst, lifecycle.NotDeployed, recipeReason(r.op, e))
	case r.op == lifecycle.Initialize:
		a.runRecipe(r.inst, lifecycle.Deploy, nil)
	default:
		a.setState(r.inst, lifecycle.DeployedStopped, recipeReason(r.op, e))
	}
}

// start starts an instance, or lets it wait for its parent or its imports (LC-21).
func (a *Agent) start(i int32, reason message.Why) {
	inst := &a.instances[i]
	previousState := inst.state
	if previousState != lifecycle.DeployedStopped && !previousState.Waits() {
		return
	}

	if inst.needsFollowUp { // First stop what its last process has left behind.
		a.pushSteps(step{kind: stepStart, inst: i, reason: reason})
		a.runFollowUp(i)
		return
	}

	if p := &a.instances[inst.parent]; p.state != lifecycle.DeployedStarted {
		a.waitForParent(i, p)
		return
	}

	if inst.skip && a.policyOf(i).Job {
		a.skipJob(i)
		return
	}

	a.importJobs(i)

	if missing := a.missingPrefixes(i); missing != "" {
		if previousState != lifecycle.Unresolved {
			a.setState(i, lifecycle.Unresolved, message.Why{Kind: message.WhyMissing, Prefix: missing})
		}
		a.requestImports([]int32{i})
		a.setOutcome(message.Done, i18n.Textf("%s waits for %s", inst.path, missing))
		return
	}

	a.beginStart(i, reason)
	a.runRecipe(i, lifecycle.Start, nil)
	a.running.previousState = previousState
}

// beginStart announces the start of an instance. The start uses the current imports, so pending updates are dropped.
func (a *Agent) beginStart(i int32, reason message.Why) {
	inst := &a.instances[i]
	if !inst.retryAt.IsZero() {
		inst.retryAt = time.Time{}
		a.setRetryTimer()
	}

	inst.applyNextVersion()
	inst.pendingUpdate = nil
	inst.missedChanges = nil
	inst.restart = nil

	if a.policyOf(i).Service() {
		inst.process = processStarting
		inst.since = a.now
	}

	a.setState(i, lifecycle.Starting, reason)
}

// waitForParent lets an instance wait for its parent p, or rejects the start if the parent is neither starting nor
// waiting (LC-21, step 2).
func (a *Agent) waitForParent(i int32, p *instance) {
	inst := &a.instances[i]
	switch {
	case !p.state.Waits() && p.state != lifecycle.Starting:
		a.rejectMessage(i18n.Textf("%s cannot be started: %s, above it, is %s; start that first",
			inst.path, p.path, p.state.String()))
	case inst.state == lifecycle.WaitingForAncestor && a.isComingUp(inst.parent):
		// The result is postponed until the parent has started.
	case inst.state == lifecycle.WaitingForAncestor:
		a.setOutcome(message.Noop, i18n.Textf("%s waits for its parent %s already", inst.path, p.path))
	default:
		a.setState(i, lifecycle.WaitingForAncestor, message.Why{Kind: message.WhyParentWaits, Path: p.path})
		a.setOutcome(message.Done, i18n.Textf("%s waits for its parent %s", inst.path, p.path))
	}
}

// missingPrefixes returns the mandatory prefixes that have no import, separated by commas (LC-50). It returns "" if the
// instance is resolved.
func (a *Agent) missingPrefixes(i int32) string {
	inst := &a.instances[i]
	missing := ""
	for k := range inst.component.prefixes {
		p := &inst.component.prefixes[k]
		if !p.mandatory || len(inst.imports[k]) > 0 {
			continue
		}

		if missing != "" {
			missing += ", "
		}

		missing += p.name
	}

	return missing
}

// handleStartEnded handles the end of a start recipe (LC-21).
func (a *Agent) handleStartEnded(r runningRecipe, e Ended) {
	if e.Failed() {
		a.handleStartFailure(r)
		return
	}
	a.finishStart(r.inst, recipeReason(r.op, e))
}

// finishStart marks an instance as started, publishes its exports and schedules the start of its children.
func (a *Agent) finishStart(i int32, reason message.Why) {
	a.instances[i].autoStartFailed = false
	a.instances[i].failedStarts = 0
	a.setState(i, lifecycle.DeployedStarted, reason)

	if inst := &a.instances[i]; inst.keepsExports {
		inst.keepsExports = false
		a.republishExports(i)
	} else {
		a.bindExportRequests(i)
		a.publishExports(i, "")
	}

	a.pushSteps(step{kind: stepStartChildren, inst: i})
}

// handleStartFailure schedules a retry after a failed start recipe, and sets the state in which the instance waits for
// it.
func (a *Agent) handleStartFailure(r runningRecipe) {
	inst := &a.instances[r.inst]

	reason := message.Why{Kind: message.WhyFailed, Detail: r.op.String()}
	reason.Then, reason.ThenText = i18n.Split(a.scheduleRetry(r.inst, !r.cancelled))
	if reason.Then != "" && a.result.Outcome == message.Failed {
		a.result.SetReason(i18n.Textf("%s; %s", a.result.Words(), reason.ThenText))
	}

	if inst.process != noProcess {
		inst.process = noProcess
		a.markServiceDown(r.inst, reason)
		return
	}

	inst.autoStartFailed = r.previousState == lifecycle.WaitingForAncestor
	a.setState(r.inst, r.previousState, reason)

	if r.previousState == lifecycle.DeployedStopped && !a.protocol0 {
		a.finishSuspend(r.inst) // Its children may have been waiting since before an upgrade.
	}
}

// startChildren starts the waiting children of a started instance. Their own children follow later (LC-21, step 6).
func (a *Agent) startChildren(p int32) {
	reason := message.Why{Kind: message.WhyParentStarted, Path: a.instances[p].path}
	var steps []step
	for _, c := range a.instances[p].children {
		if inst := &a.instances[c]; inst.state == lifecycle.WaitingForAncestor && !inst.component.isMachine {
			inst.autoStartFailed = false
			steps = append(steps, step{kind: stepStart, inst: c, reason: reason})
		}
	}

	// Breadth first: the pending starts for other parents come before the children of this one.
	at := len(a.work)
	for at > 0 && a.work[at-1].kind == stepStart {
		at--
	}

	slices.Reverse(steps)
	a.work = slices.Insert(a.work, at, steps...)
}

// stop stops an instance and its descendants (LC-22). The reason is a request or a lost import.
func (a *Agent) stop(i int32, reason message.Why) {
	var steps []step
	for _, d := range a.subtreeDeepestFirst(i) {
		inst := &a.instances[d]

		if d != i {
			a.keepExports(d, false)
		}

		if !inst.isActive() {
			continue
		}

		hasProcess := inst.process != noProcess || a.instances[i].process != noProcess
		inst.resumes = reason.Kind == message.WhyImportLost && hasProcess

		if d == i {
			a.beginStop(d, reason)
		} else {
			a.beginStop(d, message.Why{Kind: message.WhyAncestor, Path: a.instances[i].path})
		}

		if d == i || a.runsOwnStopRecipe(d) {
			steps = append(steps, step{kind: stepRun, inst: d, op: lifecycle.Stop})
		}
	}

	a.pushSteps(step{kind: stepFinishStop, inst: i, reason: reason})
	a.pushSteps(steps...)
}

// beginStop announces the stop of an instance, and withdraws its exports unless it keeps them.
func (a *Agent) beginStop(i int32, reason message.Why) {
	if inst := &a.instances[i]; inst.failedIn(lifecycle.Unready, lifecycle.Finished) {
		inst.problem = nil
	}

	a.setState(i, lifecycle.Stopping, reason)

	if !a.instances[i].keepsExports {
		a.unbindExportRequests(i)
		a.withdrawExports(i)
	}
}

// runsOwnStopRecipe reports whether the stop recipe of an instance runs when its parent stops (LC-45). The stop recipe
// of a service always runs, because no recipe of the parent knows the service's process.
func (a *Agent) runsOwnStopRecipe(i int32) bool {
	return a.cfg.Cascade == DeepestFirst || a.instances[i].process != noProcess
}

// finishStop sets the final states after a stop (LC-22, step 5).
func (a *Agent) finishStop(i int32, reason message.Why) {
	isImportLost := reason.Kind == message.WhyImportLost
	changed := a.rewriteStates(i, func(d int32, s lifecycle.State) lifecycle.State {
		isAffected := s == lifecycle.WaitingForAncestor || s == lifecycle.Stopping || s == lifecycle.Unresolved
		keepsWaiting := s == lifecycle.WaitingForAncestor && isImportLost
		switch {
		case keepsWaiting, !isAffected:
			return s
		case !isImportLost:
			return lifecycle.DeployedStopped
		case d == i:
			return lifecycle.Unresolved
		}

		return lifecycle.WaitingForAncestor
	})

	a.endDrain(i)
	a.reportSubtree(i, changed, reason)
}

// rewriteStates changes the states of i and its descendants without notifying the manager. It returns the instances
// that changed.
func (a *Agent) rewriteStates(i int32, next func(d int32, s lifecycle.State) lifecycle.State) []int32 {
	var changed []int32
	for _, d := range a.subtreeOf(i) {
		inst := &a.instances[d]
		if s := next(d, inst.state); s != inst.state {
			inst.state = s
			inst.autoStartFailed = false
			inst.resumes = false
			changed = append(changed, d)
		}
	}

	return changed
}

// reportSubtree sends the manager the status of the instances that changed because of i. Descendants name i as their
// reason.
func (a *Agent) reportSubtree(i int32, changed []int32, reason message.Why) {
	ancestorReason := message.Why{Kind: message.WhyAncestor, Path: a.instances[i].path}
	for _, d := range changed {
		if d == i {
			a.reportStatus(d, reason)
		} else {
			a.reportStatus(d, ancestorReason)
		}
	}
}

// undeploy undeploys an instance and its descendants (LC-23).
func (a *Agent) undeploy(i int32, reason message.Why) {
	a.recipeFailed = false
	var affected []int32
	for _, d := range a.subtreeDeepestFirst(i) {
		if a.instances[d].state == lifecycle.NotDeployed {
			continue
		}

		affected = append(affected, d)
		reason := reason
		if d != i {
			reason = message.Why{Kind: message.WhyAncestor, Path: a.instances[i].path}
		}

		a.setState(d, lifecycle.Undeploying, reason)
		a.unbindExportRequests(d)
		a.withdrawExports(d)
	}

	a.pushSteps(step{kind: stepFinishUndeploy, inst: i, reason: reason})

	for _, d := range slices.Backward(affected) {
		if d == i || a.cfg.Cascade == DeepestFirst { // LC-45
			a.pushSteps(step{kind: stepRun, inst: d, op: lifecycle.Undeploy})
		}
	}

	for _, d := range slices.Backward(affected) {
		a.stopLeftoverProcess(d)
	}
}

// finishUndeploy sets the final states after an undeployment (LC-23, step 4).
func (a *Agent) finishUndeploy(i int32, reason message.Why) {
	finalState := lifecycle.NotDeployed
	if a.recipeFailed {
		finalState = lifecycle.DeployedStopped
	}

	changed := a.rewriteStates(i, func(_ int32, s lifecycle.State) lifecycle.State {
		if s == lifecycle.Undeploying {
			return finalState
		}
		return s
	})

	for _, d := range changed {
		if finalState == lifecycle.NotDeployed {
			a.forgetVersion(d)
		}
	}

	a.reportSubtree(i, changed, reason)
}

// stopWaiting stops an instance that is only waiting, together with its waiting descendants (LC-24).
func (a *Agent) stopWaiting(i int32) {
	changed := a.rewriteStates(i, func(d int32, s lifecycle.State) lifecycle.State {
		if d == i || s == lifecycle.WaitingForAncestor {
			return lifecycle.DeployedStopped
		}
		return s
	})
	a.reportSubtree(i, changed, onRequest)
}

// subtreeOf returns i and its descendants, breadth first.
func (a *Agent) subtreeOf(i int32) []int32 {
	list := append(make([]int32, 0, 1+len(a.instances[i].children)), i)
	for k := 0; k < len(list); k++ {
		list = append(list, a.instances[list[k]].children...)
	}
	return list
}

// subtreeDeepestFirst returns i and its descendants, the deepest first, siblings in order of creation.
func (a *Agent) subtreeDeepestFirst(i int32) []int32 {
	list := a.subtreeOf(i)
	slices.SortStableFunc(list, func(x, y int32) int { return int(a.instances[y].depth) - int(a.instances[x].depth) })
	return list
}

// effectiveExports returns the effective exports of an instance, computed once for each model (MOD-115).
func (a *Agent) effectiveExports(i int32) []model.Variable {
	a.computeExports(i)
	return a.instances[i].exports
}
