package agent

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// A service that cannot reload applies changed imports by restarting. All its instances learn of a change at the same
// time, so each keeps its process until the manager says that it is its turn.

// These timeouts limit how long a service waits for its turn. It then restarts at the next event, such as a heartbeat.
const (
	managerTimeout = 30 * time.Second // applies until the manager has responded
	turnTimeout    = 10 * time.Minute
)

// pendingRestart is a restart that a service needs. It is immutable.
type pendingRestart struct {
	change    *Change // the last change, or nil if later changes have undone it
	withdrawn bool    // whether the exports stay withdrawn until the restart has finished
	until     time.Time
}

// defersRestart reports whether an update of an instance must not restart its process.
func (a *Agent) defersRestart(i int32) bool {
	canWaitForTurn := a.isCoordinated() && a.online
	return canWaitForTurn && a.instances[i].process == processReady && !a.usesLostImport(i)
}

// recordRestartNeed records whether the process of an instance still uses its previous imports after an update. It
// reports whether the manager must be notified.
func (a *Agent) recordRestartNeed(i int32, needed bool) (changed bool) {
	inst := &a.instances[i]
	before := inst.restart
	if before == nil && !needed {
		return false
	}

	next := pendingRestart{until: a.now.Add(managerTimeout)}
	if before != nil {
		next = pendingRestart{withdrawn: before.withdrawn, until: before.until}
	}

	if needed {
		next.change = inst.pendingUpdate
	}

	inst.restart = &next
	a.mayNeedRestart = true
	a.dirty = true

	if !needed && !next.withdrawn {
		inst.restart = nil
	}

	return before == nil || inst.restart == nil
}

// handleInstanceRestart performs the step of a pending restart that the manager requests. It restarts the process, or
// extends the wait for the turn and possibly withdraws the exports.
func (a *Agent) handleInstanceRestart(m *message.InstanceRestart) {
	i, known := a.slotByPath[m.Path]
	switch {
	case !known || a.instances[i].restart == nil:
		a.setOutcome(message.Noop, i18n.Textf("%s needs no restart", m.Path))

	case m.Step == message.RestartNow:
		a.restartProcess(i)

	default:
		next := *a.instances[i].restart
		next.until = a.now.Add(turnTimeout)

		if m.Step == message.RestartWithdraw {
			next.withdrawn = true
			for _, d := range a.subtreeDeepestFirst(i) {
				a.withdrawExports(d)
			}
		}

		a.instances[i].restart = &next
	}
}

// restartProcess runs the update that replaces the process. While an import is missing, the process keeps running,
// because the return of that import causes another update.
func (a *Agent) restartProcess(i int32) {
	inst := &a.instances[i]
	a.pushSteps(step{kind: stepFinishRestart, inst: i})
	if inst.restart.change == nil || !inst.isActive() || a.missingPrefixes(i) != "" {
		return
	}

	inst.pendingUpdate = inst.restart.change
	r := Run{Op: lifecycle.Update, Change: inst.pendingUpdate, Drained: inst.restart.withdrawn}
	a.reportStatus(i, message.Why{Kind: message.WhyRestarting})
	a.launchRecipe(i, r)
}

// finishRestart clears the pending restart of an instance, notifies the manager and publishes the withdrawn exports
// again.
func (a *Agent) finishRestart(i int32) {
	if inst := &a.instances[i]; inst.restart != nil {
		inst.restart = nil
		a.reportStatus(i, message.Why{Kind: message.WhyRestarted})
		a.publishSubtree(i)
	}
}

// findOverdueRestart returns an instance that has waited too long for its turn.
func (a *Agent) findOverdueRestart() (i int32, found bool) {
	if !a.mayNeedRestart {
		return 0, false
	}

	anyPending := false
	for _, i := range a.order {
		if inst := &a.instances[i]; inst.needsRestart() {
			anyPending = true
			if !a.now.Before(inst.restart.until) {
				return i, true
			}
		}
	}

	a.mayNeedRestart = anyPending
	a.dirty = a.dirty || !anyPending
	return 0, false
}

func (inst *instance) needsRestart() bool { return inst.restart != nil && inst.isActive() }

func (inst *instance) isWithdrawnForRestart() bool {
	return inst.needsRestart() && inst.restart.withdrawn
}

// respawnDueServices starts the crashed services whose retry is due while the agent is busy with another instance. A
// service with children has to wait, because the children need recipes.
func (a *Agent) respawnDueServices() {
	isRetryDue := !a.nextRetry.IsZero() && !a.now.Before(a.nextRetry)
	isStopping := a.shuttingDown || a.resetting
	if !a.isCoordinated() || isStopping || !isRetryDue {
		return
	}

	previous := a.current
	a.current = nil

	for _, i := range a.order {
		if inst := &a.instances[i]; !inst.retryAt.IsZero() && !a.now.Before(inst.retryAt) && a.mayRespawn(i) {
			inst.needsFollowUp = false
			a.beginStart(i, message.Why{Kind: message.WhyRetry})
			a.emit(Respawn{View: a.buildView(i)})
		}
	}

	a.current = previous
}

// mayRespawn reports whether a crashed service can start while the agent is busy with work that does not affect it.
func (a *Agent) mayRespawn(i int32) bool {
	inst := &a.instances[i]
	isDown := inst.state == lifecycle.Unresolved && inst.process == noProcess
	if !isDown || len(inst.children) > 0 || !a.policyOf(i).Service() {
		return false
	}

	if a.instances[inst.parent].state != lifecycle.DeployedStarted || a.missingPrefixes(i) != "" {
		return false
	}

	if a.running.id != 0 && model.Within(inst.path, a.instances[a.running.inst].path) {
		return false
	}

	for _, s := range a.work {
		if s.inst == i {
			return false
		}
	}

	isPausedForOther := a.pause.id != 0 && a.result.Path != inst.path
	return a.running.id != 0 || isPausedForOther
}
