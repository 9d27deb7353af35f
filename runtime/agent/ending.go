package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// An agent whose machine ends, or was replaced, runs the stop recipes and nothing else: an undeploy recipe could delete
// data on a volume that the next machine uses. It changes no state, so the manager still knows what ran.

// Replaced is the reason of a Stopping after which the agent never works again, because another one has its machine.
const Replaced = "replaced"

// Disconnect is an effect: send the last messages, then leave the queue to the agent that has replaced this one.
type Disconnect struct{}

const (
	// dropTime is how long importers get to drop the instances of a machine that ends.
	dropTime = 3 * time.Second
	// allStopped replaces the boot id after the last stop recipe. If the machine stays after all, the next process
	// starts the instances as after a reboot.
	allStopped = "stopped"
)

// ending is how far the agent has come with the end of its machine.
type ending uint8

const (
	notEnding ending = iota
	dropping         // the importers drop its exports
	halting          // work has the stop recipes
)

// IsReplaced reports whether another agent has the machine of this one. It then needs no connection.
func (a *Agent) IsReplaced() bool { return a.replaced }

func (a *Agent) ends() bool { return a.replaced || a.ending != notEnding }

// stopFor handles a Stopping.
func (a *Agent) stopFor(reason string) {
	switch {
	case reason == message.Ended:
		a.beginEnding()
	case reason != Replaced:
		a.stopping()
	case a.model != nil: // otherwise this is the successor, which waits for its turn
		a.replace()
	}
}

// replace ends an agent for good. Its withdrawals are of its own generation, so those of its successor stay.
func (a *Agent) replace() {
	if !a.replaced {
		a.replaced = true
		a.online = false
		a.dirty = true
		a.beginEnding()
		a.do(Disconnect{})
	}
}

// beginEnding gives up all work, and withdraws the exports.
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
		if in := &a.insts[i]; in.live && (a.replaced || !a.policy(i).Job) { // what a job has done stays valid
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

// pushStops plans the stop of all that may run: children before parents, importers before exporters.
func (a *Agent) pushStops() {
	list := slices.DeleteFunc(slices.Clone(a.order), func(i int32) bool {
		in := &a.insts[i]
		return in.parent < 0 || (!in.active() && in.process == noProcess &&
			in.state != lifecycle.Starting && in.state != lifecycle.Stopping)
	})

	for _, i := range a.exportersFirst(list) { // the last one is performed first
		stops := a.running.id != 0 && a.running.inst == i && a.running.op == lifecycle.Stop
		if !stops && (a.stopsAlone(i) || !slices.Contains(list, a.insts[i].parent)) {
			a.push(step{what: stepRun, inst: i, op: lifecycle.Stop})
		}
	}
}

// takeEnding is take for an agent that ends. Probes and services are not heard, so that no stop counts as a failure.
func (a *Agent) takeEnding(ev fsm.Event) {
	switch ev := ev.(type) {
	case Ended:
		if ev.ID == a.running.id {
			a.running = running{}
		}
	case fsm.Woken:
		switch ev.Timer {
		case timerEnding:
			a.beginEnding() // in a later process of a replaced agent
			a.ending = halting
		case timerHeartbeat:
			a.woken(ev.Timer)
		}
	case fsm.Connected: // the manager must know that this agent has the queue
		a.online = !a.replaced
		a.heartbeat()
	case fsm.Delivered, fsm.Lost, Output, ServiceOutput:
		if !a.replaced {
			a.take(ev)
		}
	}
}

// proceedEnding runs the next stop recipe, or ends the process.
func (a *Agent) proceedEnding() {
	switch last := len(a.work) - 1; {
	case a.ending != halting || a.running.id != 0:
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

// confirmImports drops the imports whose withdrawal went to an agent that this one has replaced.
func (a *Agent) confirmImports() {
	a.distrustImports()
	a.requestAll(a.order)
	a.timeSuspects(a.cfg.ResyncGrace + othersReconnect)
}
