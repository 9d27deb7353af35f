package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// isUpgradedBy reports whether a request upgrades the deployed instance. Any start completes an upgrade that has
// failed.
func (inst *instance) isUpgradedBy(r *message.InstanceRequest) bool {
	resumesUpgrade := inst.halfUpgraded && !r.Version.IsZero()
	startsDeployed := r.Status == lifecycle.DeployedStarted && inst.state != lifecycle.NotDeployed
	return startsDeployed && (r.Upgrade || resumesUpgrade)
}

// neededUpgrade returns the current version of the instance, and the kind of upgrade that brings it to the requested
// version.
func (inst *instance) neededUpgrade(r *message.InstanceRequest) (from message.InstanceVersion, need message.Upgrade) {
	from = inst.version
	if from.IsZero() {
		from = r.From
	}

	if from.IsZero() && !r.Version.IsZero() && inst.state != lifecycle.DeployedStarted {
		return from, message.Copy // Nothing is known about the files of the instance.
	}

	return from, from.To(r.Version)
}

// handleUpgradeRequest handles a start request that upgrades an instance. A service that is not ready is stopped first,
// because it serves no importer and may never do so.
func (a *Agent) handleUpgradeRequest(i int32, r *message.InstanceRequest) {
	inst := &a.instances[i]
	_, need := inst.neededUpgrade(r)
	switch started := inst.state == lifecycle.DeployedStarted; {
	case started && need == message.UpToDate:
		a.setOutcome(message.Noop, i18n.Textf("%s is %s already", inst.path, inst.state.String()))

	case started && need > message.Reload:
		a.setOutcome(message.Noop,
			i18n.Textf("%s is %s: it must be stopped for a %s", inst.path, inst.state.String(), need.String()))

	case need != message.UpToDate && a.awaitFiles(r.Files):
		// The message is dispatched again when its files have arrived.

	case started:
		a.upgradeStarted(i, r)

	case inst.process == processStarting && need == message.UpToDate && inst.previousValues == nil:
		// The result is postponed until the service is ready.

	default:
		if inst.state == lifecycle.Starting {
			a.abortServiceStart(i)
		}

		a.cancelRetries(i, false)
		inst.crashes = 0
		inst.drained = false
		a.pushSteps(step{kind: stepUpgrade, inst: i})

		if inst.needsFollowUp {
			a.runFollowUp(i)
		}
	}
}

// upgradeStarted copies the files of a started instance, and reloads it if that is needed.
func (a *Agent) upgradeStarted(i int32, r *message.InstanceRequest) {
	inst := &a.instances[i]
	from, need := inst.neededUpgrade(r)

	if a.modelPolicy(i).Service() == a.policyOf(i).Service() {
		inst.policy = nil
	}

	inst.version = from.Interrupted(need)
	a.dirty = true
	a.launchRecipe(i, Run{Op: lifecycle.Update, Replace: true, CopyOnly: need == message.Copy})
	a.running.upgrade = need
}

// upgradeStopped brings an instance that is not running to the version of the current request, then starts it. In the
// meantime the instance is stopped or deploying, so that nothing starts it with only some of the files.
func (a *Agent) upgradeStopped(i int32) {
	inst := &a.instances[i]

	r := a.currentRequest(i)
	if r == nil {
		return
	}

	from, need := inst.neededUpgrade(r)
	outdated := inst.previousValues != nil
	a.applyCurrentModel(i)

	if need == message.UpToDate {
		if !r.Version.IsZero() {
			inst.version = r.Version
			inst.nextVersion = message.InstanceVersion{}
		}

		if outdated {
			a.reportStatus(i, message.Why{Kind: message.WhyModel})
		}

		a.start(i, onRequest)
		return
	}

	inst.version = from.Interrupted(need)
	inst.halfUpgraded = true

	// After a failed stop, the previous program may still be running, so the failure is kept. An interrupted stop has
	// already been repeated.
	if !inst.failedIn(lifecycle.Stop.String()) || inst.problem.Kind == lifecycle.Interrupted {
		inst.problem = nil
	}

	if need == message.Redeploy {
		a.setState(i, lifecycle.Deploying, onRequest)
		a.launchRecipe(i, Run{Op: lifecycle.Initialize, Replace: true})
	} else {
		a.setState(i, lifecycle.DeployedStopped, onRequest)
		a.launchRecipe(i, Run{Op: lifecycle.Deploy, Replace: true, CopyOnly: true})
	}

	a.running.upgrade = need
}

// handleUpgradeEnded continues an upgrade after one of its recipes.
func (a *Agent) handleUpgradeEnded(r runningRecipe, e Ended) {
	i := r.inst
	inst := &a.instances[r.inst]
	request := a.currentRequest(i)
	switch {
	case e.Failed() && r.op == lifecycle.Update:
		a.reportStatus(i, recipeReason(r.op, e))

	case e.Failed(), request == nil:
		inst.state = lifecycle.DeployedStopped
		a.reportStatus(i, recipeReason(r.op, e))
		a.finishSuspend(i)

	case r.op == lifecycle.Initialize:
		a.runRecipe(i, lifecycle.Deploy, nil)
		a.running.upgrade = r.upgrade

	default:
		inst.version = request.Version
		inst.nextVersion = message.InstanceVersion{}
		inst.halfUpgraded = false
		reason := message.Why{Kind: message.WhyUpgrade, Detail: r.upgrade.String()}

		if r.op == lifecycle.Update {
			a.reportStatus(i, reason)
			a.pushSteps(step{kind: stepPendingUpdate, inst: i})
			return
		}

		a.setState(i, lifecycle.DeployedStopped, reason)
		a.start(i, onRequest)

		if inst.state == lifecycle.DeployedStopped { // The parent is stopped.
			a.finishSuspend(i)
		}
	}
}

// recordWrittenFiles records the version of files that were written without an upgrade. The parts that a program reads
// when it starts only count from the next start.
func (a *Agent) recordWrittenFiles(i int32, m *message.ProbesSet) {
	inst := &a.instances[i]
	if !m.Version.IsZero() && !inst.version.IsZero() && !inst.halfUpgraded {
		before := inst.version
		inst.version.Files = m.Version.Files
		inst.version.Imports = m.Version.Imports
		inst.nextVersion = m.Version
		a.dirty = true

		if inst.version != before {
			a.reportStatus(i, message.Why{Kind: message.WhyUpgrade, Detail: message.Copy.String()})
		}
	}

	if changesRecipe(m.Files, nil) {
		a.resetTries(i)
		a.pushSteps(step{kind: stepPendingUpdate, inst: i})
	}
}

// applyNextVersion applies the parts of a version that recordWrittenFiles has deferred until the next start.
func (inst *instance) applyNextVersion() {
	if !inst.nextVersion.IsZero() {
		inst.version.Start = inst.nextVersion.Start
		inst.version.Config = inst.nextVersion.Config
		inst.nextVersion = message.InstanceVersion{}
	}
}

// forgetVersion clears the version, the process state and the drain of an instance that is no longer deployed, and
// applies the current model to it.
func (a *Agent) forgetVersion(i int32) {
	inst := &a.instances[i]
	inst.version = message.InstanceVersion{}
	inst.nextVersion = message.InstanceVersion{}
	inst.halfUpgraded = false
	inst.service = service{}
	inst.drained = false
	a.applyCurrentModel(i)
}
