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
	canWaitForTurn := a.coordinated() && a.online
	return canWaitForTurn && a.insts[i].process == processReady && !a.usesLostImport(i)
}

// recordRestartNeed records whether the process of an instance still uses its previous imports after an update. It
// reports whether the manager must be notified.
func (a *Agent) noteRestart(i int32, needed bool) (changed bool) {
	in := &a.insts[i]
	before := in.restart
	if before == nil && !needed {
		return false
	}

	next := pendingRestart{until: a.now.Add(managerTimeout)}
	if before != nil {
		next = pendingRestart{withdrawn: before.withdrawn, until: before.until}
	}

	if needed {
		next.change = in.owed
	}

	in.restart = &next
	a.restarts = true
	a.dirty = true

	if !needed && !next.withdrawn {
		in.restart = nil
	}

	return before == nil || in.restart == nil
}

// handleInstanceRestart performs the step of a pending restart that the manager requests. It restarts the process, or
// extends the wait for the turn and possibly withdraws the exports.
func (a *Agent) restartStep(m *message.InstanceRestart) {
	i, known := a.paths[m.Path]
	switch {
	case !known || a.insts[i].restart == nil:
		a.settle(message.Noop, i18n.Textf("%s needs no restart", m.Path))

	case m.Step == message.RestartNow:
		a.restartProcess(i)

	default:
		next := *a.insts[i].restart
		next.until = a.now.Add(turnTimeout)

		if m.Step == message.RestartWithdraw {
			next.withdrawn = true
			for _, d := range a.deepestFirst(i) {
				a.withdraw(d)
			}
		}

		a.insts[i].restart = &next
	}
}

// restartProcess runs the update that replaces the process. While an import is missing, the process keeps running,
// because the return of that import causes another update.
func (a *Agent) restartProcess(i int32) {
	in := &a.insts[i]
	a.push(step{what: stepRestarted, inst: i})
	if in.restart.change == nil || !in.active() || a.missing(i) != "" {
		return
	}

	in.owed = in.restart.change
	r := Run{Op: lifecycle.Update, Change: in.owed, Drained: in.restart.withdrawn}
	a.notify(i, message.Why{Kind: message.WhyRestarting})
	a.launch(i, r)
}

// finishRestart clears the pending restart of an instance, notifies the manager and publishes the withdrawn exports
// again.
func (a *Agent) restarted(i int32) {
	if in := &a.insts[i]; in.restart != nil {
		in.restart = nil
		a.notify(i, message.Why{Kind: message.WhyRestarted})
		a.publishBelow(i)
	}
}

// overdueRestart returns an instance that has waited too long for its turn.
func (a *Agent) overdueRestart() (i int32, found bool) {
	if !a.restarts {
		return 0, false
	}

	some := false
	for _, i := range a.order {
		if in := &a.insts[i]; in.needsRestart() {
			some = true
			if !a.now.Before(in.restart.until) {
				return i, true
			}
		}
	}

	a.restarts = some
	a.dirty = a.dirty || !some
	return 0, false
}

func (in *instance) needsRestart() bool { return in.restart != nil && in.active() }

func (in *instance) withdrawnForRestart() bool { return in.needsRestart() && in.restart.withdrawn }

// respawnDueServices starts the crashed services whose retry is due while the agent is busy with another instance. A
// service with children has to wait, because the children need recipes.
func (a *Agent) respawn() {
	isRetryDue := !a.nextRetry.IsZero() && !a.now.Before(a.nextRetry)
	isStopping := a.leaving || a.resetting
	if !a.coordinated() || isStopping || !isRetryDue {
		return
	}

	inHand := a.current
	a.current = nil

	for _, i := range a.order {
		if in := &a.insts[i]; !in.retry.IsZero() && !a.now.Before(in.retry) && a.mayRespawn(i) {
			in.followUp = false
			a.beginStart(i, message.Why{Kind: message.WhyRetry})
			a.do(Respawn{View: a.view(i)})
		}
	}

	a.current = inHand
}

// mayRespawn reports whether a crashed service can start while the agent is busy with work that does not affect it.
func (a *Agent) mayRespawn(i int32) bool {
	in := &a.insts[i]
	isDown := in.state == lifecycle.Unresolved && in.process == noProcess
	if !isDown || len(in.children) > 0 || !a.policy(i).Service() {
		return false
	}

	if a.insts[in.parent].state != lifecycle.DeployedStarted || a.missing(i) != "" {
		return false
	}

	if a.running.id != 0 && model.Within(in.path, a.insts[a.running.inst].path) {
		return false
	}

	for _, s := range a.work {
		if s.inst == i {
			return false
		}
	}

	isPausedForOther := a.pause.id != 0 && a.result.Path != in.path
	return a.running.id != 0 || isPausedForOther
}
