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
	mid  *Agent // set by Image only; its own memory field is not used
	// firstRules means that an agent of protocol 0 wrote it.
	firstRules bool
}

// Journal returns the state that must survive a crash.
func (a *Agent) Journal() *Journal { return &Journal{kept: a.memory.clone()} }

// Empty reports whether the journal contains nothing, because the agent has no model or was reset.
func (j *Journal) Empty() bool {
	return j == nil || (j.kept.model == nil && len(j.kept.queue) == 0 && !j.kept.replaced)
}

// restore continues with the state saved by an earlier process (LC-104).
func (a *Agent) restore(j *Journal) {
	a.memory = j.kept.clone()

	if a.replaced {
		return
	}

	a.restored = a.model != nil
	reboot := (a.bootID != a.cfg.BootID && a.cfg.OnReboot == Restart) || a.bootID == allStopped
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

		// the address may have changed
		in.requestBindings = nil
		in.known = false
		in.above = nil
		in.keepsExports = in.keepsExports && !reboot

		if in.state == lifecycle.Stopping && in.parent >= 0 && a.stopsAgain(i) {
			in.process = processLeft
		}

		a.normalise(i, reboot)

		if !in.active() {
			in.owed = nil // the next start uses the current imports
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

// stopsAgain reports whether the interrupted stop script of an instance is repeated, as for a service. That is so for
// an instance that is drained or upgraded in place, because its former program would keep running beside the next one.
func (a *Agent) stopsAgain(i int32) bool {
	return a.insts[i].drained || a.model.KeepVersions
}

// distrustImports marks the exports received by the earlier process as unconfirmed.
func (a *Agent) distrustImports() {
	for from, h := range a.heard { // each by itself, in any order
		if !h.gone {
			h.suspect = true
			a.heard[from] = h
		}
	}
}

// dropImports deletes the imports from before a reboot, because no started instance uses them any more, and other
// machines may have rebooted too and have new addresses. Instances then start with what the exporters publish now.
func (a *Agent) dropImports() {
	maps.DeleteFunc(a.heard, func(_ source, h heard) bool { return !h.gone })
	for _, i := range a.order {
		in := &a.insts[i]
		in.imports = make([][]message.Import, len(in.kind.prefixes))
		in.listed = nil
	}
}

// settleMachine marks the machine as started if the process ended during the scripts of the target. They are not
// repeated.
func (a *Agent) settleMachine() {
	if root := &a.insts[a.order[0]]; root.state != lifecycle.DeployedStarted {
		root.state = lifecycle.DeployedStarted
		root.problem = interruption(scriptOperation)
	}
}

// normalise sets the state of an instance after a crash of the agent or a reboot of the machine. Parents come first.
func (a *Agent) normalise(i int32, reboot bool) {
	in := &a.insts[i]
	if in.parent < 0 {
		return
	}

	switch {
	case in.state == lifecycle.Starting && in.process != noProcess: // a service, which does not end with the agent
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

	// a job that has succeeded is not run again
	job := a.done(i) && a.insts[in.parent].state == lifecycle.DeployedStarted
	if reboot && !job && (in.active() || in.state.Waits()) {
		in.state = lifecycle.DeployedStopped
		a.again = append(a.again, i)
		return
	}

	p := &a.insts[in.parent]
	if p.followUp && !reboot {
		return // followUp stops the children
	}

	if ((in.state == lifecycle.Unresolved || in.active()) && p.state != lifecycle.DeployedStarted) ||
		(in.state == lifecycle.WaitingForAncestor && !p.state.Waits() && !p.active()) {
		in.state = lifecycle.DeployedStopped // LC-43: an instance does not wait below a stopped parent
	}
}

// normaliseProcess records what became of the process of an instance, after normalise.
func (a *Agent) normaliseProcess(i int32, reboot bool) {
	in := &a.insts[i]
	switch {
	case reboot:
		in.service = (service{crashes: in.crashes, failing: in.failing})
		if in.failedIn(lifecycle.Unready) {
			in.problem = nil
		}
	case in.process != noProcess && !in.active():
		in.process = processLeft
		a.needFollowUp(i)
	}
}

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
	a.finish() // of what was interrupted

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

// unfinished returns the steps that the earlier process did not complete: interrupted updates, withdrawals, starts
// after a reboot, then all instances that can start by themselves.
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
		if in := &a.insts[i]; in.state == lifecycle.Unresolved &&
			!in.failedIn(lifecycle.Start.String()) && !in.pausing() {
			steps = append(steps, step{what: stepArmed, inst: i})
		}
	}

	return append(steps, step{what: stepSweep})
}

// leftovers returns the imports that instances still have although their exporter withdrew them before the crash.
func (a *Agent) leftovers() []*news {
	var list []*news
	for _, i := range a.order {
		for _, held := range a.insts[i].flat() {
			from := source{held.App, held.Prefix, held.Path}
			known := slices.ContainsFunc(list, func(n *news) bool { return n.source == from })
			if h, ok := a.heard[from]; !known && (!ok || h.gone) {
				list = append(list, &news{source: from, lost: true})
			}
		}
	}

	return list
}

// restoreOne subscribes to requests for a started instance. It withdraws the exports of an instance that no longer
// runs.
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

	if in.sent != nil && a.online { // otherwise see withdrawUnstarted
		a.withdrawAll(i, in.sent)
		in.live = false
	}
}

func (a *Agent) whyReturned(i int32) message.Why {
	in := &a.insts[i]
	switch p := in.problem; {
	case p != nil && p.Kind == lifecycle.Interrupted && p.Time.Equal(a.now):
		// interrupted now, not by an earlier restart
		return message.Why{Kind: message.WhyInterrupted, Detail: p.Operation}
	case in.owed != nil:
		return message.Why{Kind: message.WhyInterrupted, Detail: lifecycle.Update.String()}
	case slices.Contains(a.again, i):
		return message.Why{Kind: message.WhyReboot}
	}

	return message.Why{Kind: message.WhyReport}
}

// interruption returns the failure of an operation during which the agent ended.
func interruption(operation string) *lifecycle.Failure {
	return lifecycle.Failure{Operation: operation, Kind: lifecycle.Interrupted}.Because("[[recipe]]interrupted")
}
