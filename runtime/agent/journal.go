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
	kept memory
	// transient holds the state that a crash would lose. Only Image sets it, and its own persistent state is not used.
	mid *Agent
	// protocol0 means that an agent of protocol 0 wrote the journal.
	firstRules bool
}

// Journal returns the state that must survive a crash.
func (a *Agent) Journal() *Journal { return &Journal{kept: a.memory.clone()} }

// Empty reports whether the journal contains nothing, because the agent has no model or was reset.
func (j *Journal) Empty() bool {
	if j == nil {
		return true
	}

	return j.kept.model == nil && len(j.kept.queue) == 0 && !j.kept.replaced
}

// restore loads the state saved by a previous process, and recovers from whatever was interrupted (LC-104).
func (a *Agent) restore(j *Journal) {
	a.memory = j.kept.clone()

	if a.replaced {
		return
	}

	a.restored = a.model != nil
	bootChanged := a.bootID != a.cfg.BootID && a.cfg.OnReboot == Restart
	reboot := bootChanged || a.bootID == allStopped
	a.distrustImports()

	if a.fetching {
		a.queue = append([]item{{msg: a.current}}, a.queue...)
		a.current = nil
		a.fetching = false
	}

	if len(a.order) > 0 {
		a.settleMachine()
	}

	a.bootID = a.cfg.BootID

	for _, i := range a.order {
		in := &a.insts[i]

		// The address of the machine may have changed.
		in.requestBindings = nil
		in.known = false
		in.above = nil
		in.keepsExports = in.keepsExports && !reboot

		if in.state == lifecycle.Stopping && in.parent >= 0 && a.stopsAgain(i) {
			in.process = processLeft
		}

		a.normalise(i, reboot)

		if !in.active() {
			in.owed = nil // The next start uses the current imports.
		}

		a.normaliseProcess(i, reboot)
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
func (a *Agent) stopsAgain(i int32) bool {
	return a.insts[i].drained || a.model.KeepVersions
}

// markImportsUnconfirmed marks all exports received so far as unconfirmed.
func (a *Agent) distrustImports() {
	for from, h := range a.heard { // The entries are independent, so their order does not matter.
		if !h.gone {
			h.suspect = true
			a.heard[from] = h
		}
	}
}

// dropImports deletes the imports from before a reboot, because no started instance uses them any more, and other
// machines may have rebooted too and have new addresses. Instances then start with the values that the exporters
// publish now.
func (a *Agent) dropImports() {
	maps.DeleteFunc(a.heard, func(_ source, h heard) bool { return !h.gone })
	for _, i := range a.order {
		in := &a.insts[i]
		in.imports = make([][]message.Import, len(in.kind.prefixes))
		in.listed = nil
	}
}

// recoverMachine marks the machine as started if the previous process exited during the scripts of the target. The
// scripts are not run again.
func (a *Agent) settleMachine() {
	if root := &a.insts[a.order[0]]; root.state != lifecycle.DeployedStarted {
		root.state = lifecycle.DeployedStarted
		root.problem = interruption(scriptOperation)
	}
}

// recoverState sets the state of an instance after a crash of the agent or a reboot of the machine. It must be called
// for parents before their children.
func (a *Agent) normalise(i int32, reboot bool) {
	in := &a.insts[i]
	if in.parent < 0 {
		return
	}

	switch {
	case in.state == lifecycle.Starting && in.process != noProcess:
		// The instance is a service, whose process outlives the agent.
	case in.state == lifecycle.Stopping && in.resumes:
		in.state = lifecycle.WaitingForAncestor
		in.resumes = false
	case in.halfUpgraded && (in.problem == nil || in.failedIn(lifecycle.Stop.String())):
		in.problem = interruption(lifecycle.Deploy.String())
		in.state = lifecycle.DeployedStopped
		return
	case in.state.Transitive():
		in.problem = interruption(interruptedOperation(in.state))
		in.state = in.state.Settled()
		if in.state == lifecycle.NotDeployed {
			in.version = message.InstanceVersion{}
		}
		return
	}

	// A job that has succeeded is not run again.
	job := a.done(i) && a.insts[in.parent].state == lifecycle.DeployedStarted
	wasUp := in.active() || in.state.Waits()
	if reboot && !job && wasUp {
		in.state = lifecycle.DeployedStopped
		a.again = append(a.again, i)
		return
	}

	p := &a.insts[in.parent]
	if p.followUp && !reboot {
		return // runFollowUp stops the children.
	}

	// An instance neither runs nor waits below a stopped parent (LC-43).
	needsStartedParent := in.state == lifecycle.Unresolved || in.active()
	waitsInVain := in.state == lifecycle.WaitingForAncestor && !p.state.Waits() && !p.active()
	if (needsStartedParent && p.state != lifecycle.DeployedStarted) || waitsInVain {
		in.state = lifecycle.DeployedStopped
	}
}

// recoverProcess sets the state of an instance's process after a crash or a reboot. It is called after recoverState.
func (a *Agent) normaliseProcess(i int32, reboot bool) {
	in := &a.insts[i]
	switch {
	case reboot:
		in.service = service{crashes: in.crashes, failing: in.failing}
		if in.failedIn(lifecycle.Unready) {
			in.problem = nil
		}
	case in.process != noProcess && !in.active():
		in.process = processLeft
		a.needFollowUp(i)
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
	a.finish() // Report the result of the interrupted message.

	for _, i := range a.order {
		a.restoreOne(i)
	}

	a.bindImports(a.order)
	a.requestAll(a.order)
	a.publishStarted()

	for _, i := range a.order {
		a.notify(i, a.whyReturned(i))
	}

	if len(a.heard) > 0 && a.online {
		a.do(fsm.Wait{Timer: timerResync, After: a.cfg.ResyncGrace})
	}

	a.setRetryTimer()
	a.push(a.unfinished()...)
}

// unfinishedSteps returns the steps that the previous process did not complete: interrupted updates, withdrawals,
// starts after a reboot, and finally the starts of all instances that can start automatically.
func (a *Agent) unfinished() []step {
	var steps []step
	if a.cfg.ScriptsOnRestart {
		steps = append(steps, step{what: stepScripts})
	}

	for _, i := range a.order {
		if a.insts[i].owed != nil {
			steps = append(steps, step{what: stepOwed, inst: i})
		}
	}

	for _, n := range a.leftovers() {
		steps = append(steps, step{what: stepImport, news: n})
	}

	for _, i := range a.again {
		steps = append(steps, step{what: stepThenStart, inst: i, reason: message.Why{Kind: message.WhyReboot}})
	}

	a.again = nil

	for _, i := range a.order {
		in := &a.insts[i]
		if in.state == lifecycle.Unresolved && !in.failedIn(lifecycle.Start.String()) && !in.pausing() {
			steps = append(steps, step{what: stepArmed, inst: i})
		}
	}

	return append(steps, step{what: stepSweep})
}

// staleImports returns a loss for each import that an instance still has although its exporter withdrew it before the
// crash.
func (a *Agent) leftovers() []*news {
	var list []*news
	for _, i := range a.order {
		for _, held := range a.insts[i].flat() {
			from := source{held.App, held.Prefix, held.Path}
			known := slices.ContainsFunc(list, func(n *news) bool { return n.source == from })
			h, ok := a.heard[from]
			isWithdrawn := !ok || h.gone
			if isWithdrawn && !known {
				list = append(list, &news{source: from, lost: true})
			}
		}
	}

	return list
}

// restoreExports subscribes to the export requests for a started instance, or withdraws the exports of an instance that
// no longer runs. It also sets the time of an interruption that has none yet.
func (a *Agent) restoreOne(i int32) {
	in := &a.insts[i]
	if p := in.problem; p != nil && p.Kind == lifecycle.Interrupted && p.Time.IsZero() {
		stamped := *p
		stamped.Time = a.now
		in.problem = &stamped
	}

	if in.publishes() {
		a.listen(i)
		return
	}

	if in.sent != nil && a.online { // Without a connection, withdrawUnstarted does this later.
		a.withdrawAll(i, in.sent)
		in.live = false
	}
}

// restoreReason returns the reason to report with the status of a restored instance.
func (a *Agent) whyReturned(i int32) message.Why {
	in := &a.insts[i]
	switch p := in.problem; {
	case p != nil && p.Kind == lifecycle.Interrupted && p.Time.Equal(a.now):
		// This restart interrupted the operation, not an earlier one.
		return message.Why{Kind: message.WhyInterrupted, Detail: p.Operation}
	case in.owed != nil:
		return message.Why{Kind: message.WhyInterrupted, Detail: lifecycle.Update.String()}
	case slices.Contains(a.again, i):
		return message.Why{Kind: message.WhyReboot}
	}

	return message.Why{Kind: message.WhyReport}
}

// interruptedFailure returns the failure for an operation during which the agent exited.
func interruption(operation string) *lifecycle.Failure {
	return lifecycle.Failure{Operation: operation, Kind: lifecycle.Interrupted}.Because("[[recipe]]interrupted")
}
