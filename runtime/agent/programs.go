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
		in := &a.insts[i]
		isDeployed := in.state != lifecycle.NotDeployed && in.state != lifecycle.Deploying
		if in.parent < 0 || !isDeployed {
			continue
		}

		if a.policy(i).Service() || a.policy(i).Job {
			list = append(list, Program{a.view(i), a.phase(i, now), in.problem})
		}
	}

	return list
}

func (a *Agent) phase(i int32, now time.Time) ProgramPhase {
	switch in := &a.insts[i]; {
	case a.leaving || a.ends():
		return ProgramIdle
	case a.runsRecipe(i, lifecycle.Start):
		return ProgramStarting
	case in.active() && !a.policy(i).Job:
		return ProgramStarted
	case a.restored || a.missing(i) != "" || a.insts[in.parent].state != lifecycle.DeployedStarted:
		return ProgramIdle
	case !in.retry.IsZero() && !now.Before(in.retry):
		return ProgramStarting
	case a.mayRepeat(i):
		return ProgramDone
	case in.failedToRun():
		return ProgramFailed
	}

	return ProgramIdle
}

// handleServicePatched runs a job again, or starts a failed service, after its files were changed. A service that had
// finished already has a new process, and becomes ready.
func (a *Agent) servicePatched(path string) {
	i, known := a.paths[path]
	if !known {
		return
	}

	if in := &a.insts[i]; a.done(i) && in.failedIn(lifecycle.Finished) {
		in.process = processReady
		in.problem = nil
		in.since = a.now
		a.notify(i, onRequest)
	} else if a.mayRepeat(i) {
		in.retry = a.now
		a.setRetryTimer()
	}

	a.resetTries(i)
}

// canRerunJob reports whether an instance is a job that has succeeded and has no children.
func (a *Agent) mayRepeat(i int32) bool {
	return a.done(i) && a.policy(i).Job && len(a.insts[i].children) == 0
}

// prepareDueStart returns the step that starts an instance whose retry is due. A job that runs again keeps its exports
// (LC-174). The manager sees the job as starting, so that no plan interrupts it (LC-178).
func (a *Agent) dueStart(i int32) step {
	if !a.mayRepeat(i) {
		return step{what: stepStart, inst: i, reason: message.Why{Kind: message.WhyRetry}}
	}

	a.keepExports(i, true)

	if !a.insts[i].keepsExports {
		a.unlisten(i)
	}

	a.insts[i].state = lifecycle.DeployedStopped
	return step{what: stepStart, inst: i, reason: onRequest}
}
