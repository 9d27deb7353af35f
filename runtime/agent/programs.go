package agent

import (
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// ProgramPhase says what a service or a job needs in order to use files that were changed on its machine.
type ProgramPhase uint8

// The phases of programs.
const (
	// ProgramIdle needs nothing, because the program was stopped on request or waits for other instances.
	ProgramIdle ProgramPhase = iota
	// ProgramStarting means that a start is due or in progress.
	ProgramStarting
	// ProgramStarted needs a new process, which the effect handler starts on its own.
	ProgramStarted
	// ProgramDone needs a ServicePatched event, which runs the job again.
	ProgramDone
	// ProgramFailed needs a ServicePatched event, which starts the program.
	ProgramFailed
)

// Program is a deployed instance with a service or a job.
type Program struct {
	View    View
	Phase   ProgramPhase
	Failure *lifecycle.Failure // the failure, if the phase is ProgramFailed
}

// Programs returns the services and jobs that are deployed on the machine. It changes no state.
func (a *Agent) Programs(now time.Time) (list []Program) {
	for _, i := range a.order {
		inst := &a.instances[i]
		isDeployed := inst.state != lifecycle.NotDeployed && inst.state != lifecycle.Deploying
		if inst.parent < 0 || !isDeployed {
			continue
		}

		if a.policyOf(i).Service() || a.policyOf(i).Job {
			list = append(list, Program{a.buildView(i), a.programPhase(i, now), inst.problem})
		}
	}

	return list
}

// programPhase returns the phase of the service or job in slot i, which says what it needs in order to use changed
// files. A retry that is due at now counts as starting. Every program is idle while the agent shuts down or tears down.
func (a *Agent) programPhase(i int32, now time.Time) ProgramPhase {
	switch inst := &a.instances[i]; {
	case a.shuttingDown || a.isTearingDown():
		return ProgramIdle
	case a.runsRecipe(i, lifecycle.Start):
		return ProgramStarting
	case inst.isActive() && !a.policyOf(i).Job:
		return ProgramStarted
	case a.restored || a.missingPrefixes(i) != "" || a.instances[inst.parent].state != lifecycle.DeployedStarted:
		return ProgramIdle
	case !inst.retryAt.IsZero() && !now.Before(inst.retryAt):
		return ProgramStarting
	case a.canRerunJob(i):
		return ProgramDone
	case inst.failedToRun():
		return ProgramFailed
	}

	return ProgramIdle
}

// handleServicePatched runs a job again, or starts a failed service, after its files were changed. A service that had
// finished already has a new process, and becomes ready.
func (a *Agent) handleServicePatched(path string) {
	i, known := a.slotByPath[path]
	if !known {
		return
	}

	if inst := &a.instances[i]; a.isDone(i) && inst.failedIn(lifecycle.Finished) {
		inst.process = processReady
		inst.problem = nil
		inst.since = a.now
		a.reportStatus(i, onRequest)
	} else if a.canRerunJob(i) {
		inst.retryAt = a.now
		a.setRetryTimer()
	}

	a.resetTries(i)
}

// canRerunJob reports whether an instance is a job that has succeeded and has no children.
func (a *Agent) canRerunJob(i int32) bool {
	return a.isDone(i) && a.policyOf(i).Job && len(a.instances[i].children) == 0
}

// prepareDueStart returns the step that starts an instance whose retry is due. A job that runs again keeps its exports
// (LC-174). The manager sees the job as starting, so that no plan interrupts it (LC-178).
func (a *Agent) prepareDueStart(i int32) step {
	if !a.canRerunJob(i) {
		return step{kind: stepStart, inst: i, reason: message.Why{Kind: message.WhyRetry}}
	}

	a.keepExports(i, true)

	if !a.instances[i].keepsExports {
		a.unbindExportRequests(i)
	}

	a.instances[i].state = lifecycle.DeployedStopped
	return step{kind: stepStart, inst: i, reason: onRequest}
}
