package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// isUpgradedBy reports whether a request upgrades the deployed instance. Any start completes an upgrade that has
// failed.
func (in *instance) upgrades(r *message.InstanceRequest) bool {
	resumesUpgrade := in.halfUpgraded && !r.Version.IsZero()
	startsDeployed := r.Status == lifecycle.DeployedStarted && in.state != lifecycle.NotDeployed
	return startsDeployed && (r.Upgrade || resumesUpgrade)
}

// neededUpgrade returns the current version of the instance, and the kind of upgrade that brings it to the requested
// version.
func (in *instance) need(r *message.InstanceRequest) (from message.InstanceVersion, need message.Upgrade) {
	from = in.version
	if from.IsZero() {
		from = r.From
	}

	if from.IsZero() && !r.Version.IsZero() && in.state != lifecycle.DeployedStarted {
		return from, message.Copy // Nothing is known about the files of the instance.
	}

	return from, from.To(r.Version)
}

// handleUpgradeRequest handles a start request that upgrades an instance. A service that is not ready is stopped first,
// because it serves no importer and may never do so.
func (a *Agent) requestUpgrade(i int32, r *message.InstanceRequest) {
	in := &a.insts[i]
	_, need := in.need(r)
	switch started := in.state == lifecycle.DeployedStarted; {
	case started && need == message.UpToDate:
		a.settle(message.Noop, i18n.Textf("%s is %s already", in.path, in.state.String()))

	case started && need > message.Reload:
		a.settle(message.Noop,
			i18n.Textf("%s is %s: it must be stopped for a %s", in.path, in.state.String(), need.String()))

	case need != message.UpToDate && a.await(r.Files):
		// The message is dispatched again when its files have arrived.

	case started:
		a.upgradeStarted(i, r)

	case in.process == processStarting && need == message.UpToDate && in.previous == nil:
		// The result is postponed until the service is ready.

	default:
		if in.state == lifecycle.Starting {
			a.abort(i)
		}

		a.cancelRetries(i, false)
		in.crashes = 0
		in.drained = false
		a.push(step{what: stepUpgrade, inst: i})

		if in.followUp {
			a.followUp(i)
		}
	}
}

// upgradeStarted copies the files of a started instance, and reloads it if that is needed.
func (a *Agent) upgradeStarted(i int32, r *message.InstanceRequest) {
	in := &a.insts[i]
	from, need := in.need(r)

	if a.modelPolicy(i).Service() == a.policy(i).Service() {
		in.policy = nil
	}

	in.version = from.Interrupted(need)
	a.dirty = true
	a.launch(i, Run{Op: lifecycle.Update, Replace: true, CopyOnly: need == message.Copy})
	a.running.upgrade = need
}

// upgradeStopped brings an instance that is not running to the version of the current request, then starts it. In the
// meantime the instance is stopped or deploying, so that nothing starts it with only some of the files.
func (a *Agent) upgrade(i int32) {
	in := &a.insts[i]

	r := a.currentRequest(i)
	if r == nil {
		return
	}

	from, need := in.need(r)
	outdated := in.previous != nil
	a.takeModel(i)

	if need == message.UpToDate {
		if !r.Version.IsZero() {
			in.version = r.Version
			in.next = message.InstanceVersion{}
		}

		if outdated {
			a.notify(i, message.Why{Kind: message.WhyModel})
		}

		a.start(i, onRequest)
		return
	}

	in.version = from.Interrupted(need)
	in.halfUpgraded = true

	// After a failed stop, the previous program may still be running, so the failure is kept. An interrupted stop has
	// already been repeated.
	if !in.failedIn(lifecycle.Stop.String()) || in.problem.Kind == lifecycle.Interrupted {
		in.problem = nil
	}

	if need == message.Redeploy {
		a.move(i, lifecycle.Deploying, onRequest)
		a.launch(i, Run{Op: lifecycle.Initialize, Replace: true})
	} else {
		a.move(i, lifecycle.DeployedStopped, onRequest)
		a.launch(i, Run{Op: lifecycle.Deploy, Replace: true, CopyOnly: true})
	}

	a.running.upgrade = need
}

// handleUpgradeEnded continues an upgrade after one of its recipes.
func (a *Agent) upgraded(r running, e Ended) {
	i := r.inst
	in := &a.insts[r.inst]
	request := a.currentRequest(i)
	switch {
	case e.Failed() && r.op == lifecycle.Update:
		a.notify(i, outcome(r.op, e))

	case e.Failed(), request == nil:
		in.state = lifecycle.DeployedStopped
		a.notify(i, outcome(r.op, e))
		a.suspended(i)

	case r.op == lifecycle.Initialize:
		a.run(i, lifecycle.Deploy, nil)
		a.running.upgrade = r.upgrade

	default:
		in.version = request.Version
		in.next = message.InstanceVersion{}
		in.halfUpgraded = false
		reason := message.Why{Kind: message.WhyUpgrade, Detail: r.upgrade.String()}

		if r.op == lifecycle.Update {
			a.notify(i, reason)
			a.push(step{what: stepOwed, inst: i})
			return
		}

		a.move(i, lifecycle.DeployedStopped, reason)
		a.start(i, onRequest)

		if in.state == lifecycle.DeployedStopped { // The parent is stopped.
			a.suspended(i)
		}
	}
}

// recordWrittenFiles records the version of files that were written without an upgrade. The parts that a program reads
// when it starts only count from the next start.
func (a *Agent) filesWritten(i int32, m *message.ProbesSet) {
	in := &a.insts[i]
	if !m.Version.IsZero() && !in.version.IsZero() && !in.halfUpgraded {
		before := in.version
		in.version.Files = m.Version.Files
		in.version.Imports = m.Version.Imports
		in.next = m.Version
		a.dirty = true

		if in.version != before {
			a.notify(i, message.Why{Kind: message.WhyUpgrade, Detail: message.Copy.String()})
		}
	}

	if changesRecipe(m.Files, nil) {
		a.resetTries(i)
		a.push(step{what: stepOwed, inst: i})
	}
}

// applyNextVersion applies the parts of a version that recordWrittenFiles has deferred until the next start.
func (in *instance) takeWrittenFiles() {
	if !in.next.IsZero() {
		in.version.Start = in.next.Start
		in.version.Config = in.next.Config
		in.next = message.InstanceVersion{}
	}
}

// forgetVersion clears the version, the process state and the drain of an instance that is no longer deployed, and
// applies the current model to it.
func (a *Agent) forgetVersion(i int32) {
	in := &a.insts[i]
	in.version = message.InstanceVersion{}
	in.next = message.InstanceVersion{}
	in.halfUpgraded = false
	in.service = service{}
	in.drained = false
	a.takeModel(i)
}
