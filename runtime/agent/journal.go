package agent

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Journal is the part of the state that an agent keeps on disk (LC-104). It is immutable.
type Journal struct {
	state persistentState
	// transient holds the state that a crash would lose. Only Image sets it, and its own persistent state is not used.
	transient *Agent
	// protocol0 means that an agent of protocol 0 wrote the journal.
	protocol0 bool
}

// Journal returns the state that must survive a crash.
func (a *Agent) Journal() *Journal { return &Journal{state: a.persistentState.clone()} }

// Empty reports whether the journal contains nothing, because the agent has no model or was reset.
func (j *Journal) Empty() bool {
	if j == nil {
		return true
	}

	return j.state.model == nil && len(j.state.queue) == 0 && !j.state.replaced
}

// restore loads the state saved by a previous process, and recovers from whatever was interrupted (LC-104).
func (a *Agent) restore(j *Journal) {
	a.persistentState = j.state.clone()

	if a.replaced {
		return
	}

	a.restored = a.model != nil
	bootChanged := a.bootID != a.cfg.BootID && a.cfg.OnReboot == Restart
	reboot := bootChanged || a.bootID == bootIDAllStopped
	a.markImportsUnconfirmed()

	if a.fetching {
		a.queue = append([]queueItem{{msg: a.current}}, a.queue...)
		a.current = nil
		a.fetching = false
	}

	if len(a.order) > 0 {
		a.recoverMachine()
	}

	a.bootID = a.cfg.BootID

	for _, i := range a.order {
		inst := &a.instances[i]

		// The address of the machine may have changed.
		inst.requestBindings = nil
		inst.exportsValid = false
		inst.cachedAncestors = nil
		inst.keepsExports = inst.keepsExports && !reboot

		if inst.state == lifecycle.Stopping && inst.parent >= 0 && a.mustRepeatStop(i) {
			inst.process = processLeftover
		}

		a.recoverState(i, reboot)

		if !inst.isActive() {
			inst.pendingUpdate = nil // The next start uses the current imports.
		}

		a.recoverProcess(i, reboot)
	}

	if a.current != nil && !a.postponeResult() {
		a.result.Outcome = message.Failed
		a.result.Interrupted = true
		a.result.SetReason("interrupted: the agent process ended")
	}

	if reboot && !a.awaitsBroker() {
		a.dropImports()
	}
}

// mustRepeatStop reports whether the interrupted stop script of an instance must run again, as it does for a service.
// This applies to an instance that is drained or upgraded in place, because its previous program would keep running
// beside the next one.
func (a *Agent) mustRepeatStop(i int32) bool {
	return a.instances[i].drained || a.model.KeepVersions
}

// markImportsUnconfirmed marks all exports received so far as unconfirmed.
func (a *Agent) markImportsUnconfirmed() {
	for from, h := range a.received { // The entries are independent, so their order does not matter.
		if !h.withdrawn {
			h.unconfirmed = true
			a.received[from] = h
		}
	}
}

// dropImports deletes the imports from before a reboot, because no started instance uses them any more, and other
// machines may have rebooted too and have new addresses. Instances then start with the values that the exporters
// publish now.
func (a *Agent) dropImports() {
	maps.DeleteFunc(a.received, func(_ source, h exportRecord) bool { return !h.withdrawn })
	for _, i := range a.order {
		inst := &a.instances[i]
		inst.imports = make([][]message.Import, len(inst.component.prefixes))
		inst.cachedImports = nil
	}
}

// recoverMachine marks the machine as started if the previous process exited during the scripts of the target. The
// scripts are not run again.
func (a *Agent) recoverMachine() {
	if root := &a.instances[a.order[0]]; root.state != lifecycle.DeployedStarted {
		root.state = lifecycle.DeployedStarted
		root.problem = interruptedFailure(scriptOperation)
	}
}

// recoverState sets the state of an instance after a crash of the agent or a reboot of the machine. It must be called
// for parents before their children.
func (a *Agent) recoverState(i int32, reboot bool) {
	inst := &a.instances[i]
	if inst.parent < 0 {
		return
	}

	switch {
	case inst.state == lifecycle.Starting && inst.process != noProcess:
		// The instance is a service, whose process outlives the agent.
	case inst.state == lifecycle.Stopping && inst.resumes:
		inst.state = lifecycle.WaitingForAncestor
		inst.resumes = false
	case inst.halfUpgraded && (inst.problem == nil || inst.failedIn(lifecycle.Stop.String())):
		inst.problem = interruptedFailure(lifecycle.Deploy.String())
		inst.state = lifecycle.DeployedStopped
		return
	case inst.state.Transitive():
		inst.problem = interruptedFailure(interruptedOperation(inst.state))
		inst.state = inst.state.Settled()
		if inst.state == lifecycle.NotDeployed {
			inst.version = message.InstanceVersion{}
		}
		return
	}

	// A job that has succeeded is not run again.
	isDoneJob := a.isDone(i) && a.instances[inst.parent].state == lifecycle.DeployedStarted
	wasUp := inst.isActive() || inst.state.Waits()
	if reboot && !isDoneJob && wasUp {
		inst.state = lifecycle.DeployedStopped
		a.startAfterReboot = append(a.startAfterReboot, i)
		return
	}

	parent := &a.instances[inst.parent]
	if parent.needsFollowUp && !reboot {
		return // runFollowUp stops the children.
	}

	// An instance neither runs nor waits below a stopped parent (LC-43).
	needsStartedParent := inst.state == lifecycle.Unresolved || inst.isActive()
	waitsInVain := inst.state == lifecycle.WaitingForAncestor && !parent.state.Waits() && !parent.isActive()
	if (needsStartedParent && parent.state != lifecycle.DeployedStarted) || waitsInVain {
		inst.state = lifecycle.DeployedStopped
	}
}

// recoverProcess sets the state of an instance's process after a crash or a reboot. It is called after recoverState.
func (a *Agent) recoverProcess(i int32, reboot bool) {
	inst := &a.instances[i]
	switch {
	case reboot:
		inst.service = service{crashes: inst.crashes, failingSince: inst.failingSince}
		if inst.failedIn(lifecycle.Unready) {
			inst.problem = nil
		}
	case inst.process != noProcess && !inst.isActive():
		inst.process = processLeftover
		a.scheduleFollowUp(i)
	}
}

// interruptedOperation returns the name of the operation that runs during a transitional state.
func interruptedOperation(s lifecycle.State) string {
	switch s {
	case lifecycle.Deploying:
		return lifecycle.Deploy.String()
	case lifecycle.Starting:
		return lifecycle.Start.String()
	case lifecycle.Stopping:
		return lifecycle.Stop.String()
	}

	return lifecycle.Undeploy.String()
}

// announceRestored announces a restored agent on its first connection, or when it starts without one (LC-104, steps 4
// and 5).
func (a *Agent) announceRestored() {
	a.restored = false
	a.dirty = true
	a.finishMessage() // Report the result of the interrupted message.

	for _, i := range a.order {
		a.restoreExports(i)
	}

	a.bindImports(a.order)
	a.requestImports(a.order)
	a.publishStarted()

	for _, i := range a.order {
		a.reportStatus(i, a.restoreReason(i))
	}

	if len(a.received) > 0 && a.online {
		a.emit(fsm.Wait{Timer: timerResync, After: a.cfg.ResyncGrace})
	}

	a.setRetryTimer()
	a.pushSteps(a.unfinishedSteps()...)
}

// unfinishedSteps returns the steps that the previous process did not complete: interrupted updates, withdrawals,
// starts after a reboot, and finally the starts of all instances that can start automatically.
func (a *Agent) unfinishedSteps() []step {
	var steps []step
	if a.cfg.ScriptsOnRestart {
		steps = append(steps, step{kind: stepScripts})
	}

	for _, i := range a.order {
		if a.instances[i].pendingUpdate != nil {
			steps = append(steps, step{kind: stepPendingUpdate, inst: i})
		}
	}

	for _, update := range a.staleImports() {
		steps = append(steps, step{kind: stepImport, update: update})
	}

	for _, i := range a.startAfterReboot {
		steps = append(steps, step{kind: stepStartIfDeployed, inst: i, reason: message.Why{Kind: message.WhyReboot}})
	}

	a.startAfterReboot = nil

	for _, i := range a.order {
		inst := &a.instances[i]
		if inst.state == lifecycle.Unresolved && !inst.failedIn(lifecycle.Start.String()) && !inst.isBackingOff() {
			steps = append(steps, step{kind: stepStartIfResolved, inst: i})
		}
	}

	return append(steps, step{kind: stepStartWaiting})
}

// staleImports returns a loss for each import that an instance still has although its exporter withdrew it before the
// crash.
func (a *Agent) staleImports() []*importUpdate {
	var list []*importUpdate
	for _, i := range a.order {
		for _, held := range a.instances[i].allImports() {
			from := source{held.App, held.Prefix, held.Path}
			isListed := slices.ContainsFunc(list, func(update *importUpdate) bool { return update.source == from })
			h, ok := a.received[from]
			isWithdrawn := !ok || h.withdrawn
			if isWithdrawn && !isListed {
				list = append(list, &importUpdate{source: from, lost: true})
			}
		}
	}

	return list
}

// restoreExports subscribes to the export requests for a started instance, or withdraws the exports of an instance that
// no longer runs. It also sets the time of an interruption that has none yet.
func (a *Agent) restoreExports(i int32) {
	inst := &a.instances[i]
	if p := inst.problem; p != nil && p.Kind == lifecycle.Interrupted && p.Time.IsZero() {
		stamped := *p
		stamped.Time = a.now
		inst.problem = &stamped
	}

	if inst.isPublishing() {
		a.bindExportRequests(i)
		return
	}

	if inst.publications != nil && a.online { // Without a connection, withdrawUnstarted does this later.
		a.withdrawPublications(i, inst.publications)
		inst.published = false
	}
}

// restoreReason returns the reason to report with the status of a restored instance.
func (a *Agent) restoreReason(i int32) message.Why {
	inst := &a.instances[i]
	switch p := inst.problem; {
	case p != nil && p.Kind == lifecycle.Interrupted && p.Time.Equal(a.now):
		// This restart interrupted the operation, not an earlier one.
		return message.Why{Kind: message.WhyInterrupted, Detail: p.Operation}
	case inst.pendingUpdate != nil:
		return message.Why{Kind: message.WhyInterrupted, Detail: lifecycle.Update.String()}
	case slices.Contains(a.startAfterReboot, i):
		return message.Why{Kind: message.WhyReboot}
	}

	return message.Why{Kind: message.WhyReport}
}

// interruptedFailure returns the failure for an operation during which the agent exited.
func interruptedFailure(operation string) *lifecycle.Failure {
	return lifecycle.Failure{Operation: operation, Kind: lifecycle.Interrupted}.Because("[[recipe]]interrupted")
}
