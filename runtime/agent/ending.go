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
	dropTime = 3 * time.Second
	// bootIDAllStopped replaces the boot ID after the last stop recipe. If the machine survives after all, the next
	// process starts the instances as it would after a reboot.
	allStopped = "stopped"
)

// teardownPhase says how far the agent has progressed in tearing down its machine.
type ending uint8

const (
	notEnding ending = iota
	dropping         // The importers are dropping the agent's exports.
	halting          // The agent is running the stop recipes on its work stack.
)

// IsReplaced reports whether another agent has taken over this agent's machine. A replaced agent needs no connection.
func (a *Agent) IsReplaced() bool { return a.replaced }

func (a *Agent) ends() bool { return a.replaced || a.ending != notEnding }

// handleStopping begins a teardown or a plain shutdown, depending on the reason in a Stopping event.
func (a *Agent) stopFor(reason string) {
	switch {
	case reason == message.Ended:
		a.beginEnding()
	case reason != Replaced:
		a.stopping()
	case a.model != nil: // An agent without a model is the successor, which is waiting for its turn.
		a.replace()
	}
}

// markReplaced retires the agent permanently. Its withdrawals carry its own generation, so the exports of its successor
// stay published.
func (a *Agent) replace() {
	if !a.replaced {
		a.replaced = true
		a.online = false
		a.dirty = true
		a.beginEnding()
		a.do(Disconnect{})
	}
}

// beginTeardown abandons all work, withdraws the exports and schedules the stop recipes.
func (a *Agent) beginEnding() {
	if a.ending != notEnding {
		return
	}

	a.stopping()
	a.ending = halting
	a.work = nil
	a.pause = pause{}
	a.dirty = true

	if r := &a.running; r.id != 0 && r.op != lifecycle.Stop && !r.cancelled {
		a.cancelRecipe(byStop)
	}

	if a.replaced && a.bootID == allStopped {
		return
	}

	for _, i := range a.order {
		in := &a.insts[i]
		if !in.live {
			continue
		}

		// The exports of a job stay valid unless the agent was replaced.
		if a.replaced || !a.policy(i).Job {
			a.withdraw(i)
			if a.online {
				a.ending = dropping
			}
		}
	}

	if a.ending == dropping {
		a.do(fsm.Wait{Timer: timerEnding, After: dropTime})
	}

	a.pushStops()
}

// pushStops schedules the stop recipes of all instances that may be running. Children stop before their parents, and
// importers before their exporters.
func (a *Agent) pushStops() {
	list := slices.DeleteFunc(slices.Clone(a.order), func(i int32) bool {
		in := &a.insts[i]
		mayRun := in.active() || in.process != noProcess ||
			in.state == lifecycle.Starting || in.state == lifecycle.Stopping
		return in.parent < 0 || !mayRun
	})

	// The step that is pushed last is performed first.
	for _, i := range a.exportersFirst(list) {
		if a.runsRecipe(i, lifecycle.Stop) {
			continue
		}

		if a.stopsAlone(i) || !slices.Contains(list, a.insts[i].parent) {
			a.push(step{what: stepRun, inst: i, op: lifecycle.Stop})
		}
	}
}

// handleTeardownEvent replaces handleEvent during a teardown. It ignores the events of probes and the state changes of
// services, so that no stop counts as a failure.
func (a *Agent) takeEnding(ev fsm.Event) {
	switch ev := ev.(type) {
	case Ended:
		if ev.ID == a.running.id {
			a.running = running{}
		}
	case fsm.Woken:
		switch ev.Timer {
		case timerEnding:
			a.beginEnding() // This is needed when a replaced agent has restarted.
			a.ending = halting
		case timerHeartbeat:
			a.woken(ev.Timer)
		}
	case fsm.Connected: // The manager must know that this agent is consuming the queue.
		a.online = !a.replaced
		a.heartbeat()
	case fsm.Delivered, fsm.Lost, Output, ServiceOutput:
		if !a.replaced {
			a.take(ev)
		}
	}
}

// continueTeardown runs the next stop recipe, or exits if there is none left.
func (a *Agent) proceedEnding() {
	switch last := len(a.work) - 1; {
	case a.ending != halting || a.running.id != 0:
		// Wait for the importers, or for the running recipe.
	case last >= 0:
		next := a.work[last]
		a.work = a.work[:last]
		a.perform(next)
	default:
		a.bootID = allStopped
		a.dirty = true
		a.leave(message.Ended)
	}
}

// reconfirmImports requests all imports again, and drops those that are not confirmed in time. Their withdrawal may
// have gone to the agent that this one has replaced.
func (a *Agent) confirmImports() {
	a.distrustImports()
	a.requestAll(a.order)
	a.timeSuspects(a.cfg.ResyncGrace + othersReconnect)
}
