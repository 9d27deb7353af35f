package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// An agent tears down when its machine is stopping or has been replaced. It then runs the stop recipes and nothing
// else, because an undeploy recipe could delete data on a volume that the next machine uses. It changes no instance
// state, so the manager still knows what was running.

// Replaced is the reason in a Stopping event when another agent has taken over the machine. This agent then never works
// again.
const Replaced = "replaced"

// Disconnect is an effect: send the last messages, then leave the queue to the agent that has replaced this one.
type Disconnect struct{}

const (
	// importerDropTime is how long importers are given to drop the instances of a machine that is stopping.
	importerDropTime = 3 * time.Second
	// bootIDAllStopped replaces the boot ID after the last stop recipe. If the machine survives after all, the next
	// process starts the instances as it would after a reboot.
	bootIDAllStopped = "stopped"
)

// teardownPhase says how far the agent has progressed in tearing down its machine.
type teardownPhase uint8

const (
	noTeardown          teardownPhase = iota
	teardownWithdrawing               // The importers are dropping the agent's exports.
	teardownStopping                  // The agent is running the stop recipes on its work stack.
)

// IsReplaced reports whether another agent has taken over this agent's machine. A replaced agent needs no connection.
func (a *Agent) IsReplaced() bool { return a.replaced }

func (a *Agent) isTearingDown() bool { return a.replaced || a.teardown != noTeardown }

// handleStopping begins a teardown or a plain shutdown, depending on the reason in a Stopping event.
func (a *Agent) handleStopping(reason string) {
	switch {
	case reason == message.Ended:
		a.beginTeardown()
	case reason != Replaced:
		a.beginShutdown()
	case a.model != nil: // An agent without a model is the successor, which is waiting for its turn.
		a.markReplaced()
	}
}

// markReplaced retires the agent permanently. Its withdrawals carry its own generation, so the exports of its successor
// stay published.
func (a *Agent) markReplaced() {
	if !a.replaced {
		a.replaced = true
		a.online = false
		a.dirty = true
		a.beginTeardown()
		a.emit(Disconnect{})
	}
}

// beginTeardown abandons all work, withdraws the exports and schedules the stop recipes.
func (a *Agent) beginTeardown() {
	if a.teardown != noTeardown {
		return
	}

	a.beginShutdown()
	a.teardown = teardownStopping
	a.work = nil
	a.pause = pause{}
	a.dirty = true

	if r := &a.running; r.id != 0 && r.op != lifecycle.Stop && !r.cancelled {
		a.cancelRecipe(supersededByStop)
	}

	if a.replaced && a.bootID == bootIDAllStopped {
		return
	}

	for _, i := range a.order {
		inst := &a.instances[i]
		if !inst.published {
			continue
		}

		// The exports of a job stay valid unless the agent was replaced.
		if a.replaced || !a.policyOf(i).Job {
			a.withdrawExports(i)
			if a.online {
				a.teardown = teardownWithdrawing
			}
		}
	}

	if a.teardown == teardownWithdrawing {
		a.emit(fsm.Wait{Timer: timerTeardown, After: importerDropTime})
	}

	a.pushStops()
}

// pushStops schedules the stop recipes of all instances that may be running. Children stop before their parents, and
// importers before their exporters.
func (a *Agent) pushStops() {
	list := slices.DeleteFunc(slices.Clone(a.order), func(i int32) bool {
		inst := &a.instances[i]
		mayRun := inst.isActive() || inst.process != noProcess ||
			inst.state == lifecycle.Starting || inst.state == lifecycle.Stopping
		return inst.parent < 0 || !mayRun
	})

	// The step that is pushed last is performed first.
	for _, i := range a.sortExportersFirst(list) {
		if a.runsRecipe(i, lifecycle.Stop) {
			continue
		}

		if a.runsOwnStopRecipe(i) || !slices.Contains(list, a.instances[i].parent) {
			a.pushSteps(step{kind: stepRun, inst: i, op: lifecycle.Stop})
		}
	}
}

// handleTeardownEvent replaces handleEvent during a teardown. It ignores the events of probes and the state changes of
// services, so that no stop counts as a failure.
func (a *Agent) handleTeardownEvent(ev fsm.Event) {
	switch ev := ev.(type) {
	case Ended:
		if ev.ID == a.running.id {
			a.running = runningRecipe{}
		}
	case fsm.Woken:
		switch ev.Timer {
		case timerTeardown:
			a.beginTeardown() // This is needed when a replaced agent has restarted.
			a.teardown = teardownStopping
		case timerHeartbeat:
			a.handleTimer(ev.Timer)
		}
	case fsm.Connected: // The manager must know that this agent is consuming the queue.
		a.online = !a.replaced
		a.sendHeartbeat()
	case fsm.Delivered, fsm.Lost, Output, ServiceOutput:
		if !a.replaced {
			a.handleEvent(ev)
		}
	}
}

// continueTeardown runs the next stop recipe, or exits if there is none left.
func (a *Agent) continueTeardown() {
	switch last := len(a.work) - 1; {
	case a.teardown != teardownStopping || a.running.id != 0:
		// Wait for the importers, or for the running recipe.
	case last >= 0:
		next := a.work[last]
		a.work = a.work[:last]
		a.performStep(next)
	default:
		a.bootID = bootIDAllStopped
		a.dirty = true
		a.exitProcess(message.Ended)
	}
}

// reconfirmImports requests all imports again, and drops those that are not confirmed in time. Their withdrawal may
// have gone to the agent that this one has replaced.
func (a *Agent) reconfirmImports() {
	a.markImportsUnconfirmed()
	a.requestImports(a.order)
	a.setResyncTimer(a.cfg.ResyncGrace + exporterReconnectDelay)
}
