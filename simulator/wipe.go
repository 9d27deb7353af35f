package simulator

import (
	"fmt"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/trace"
)

// nextAddress returns an address that no machine has had yet.
func (w *World) nextAddress() string {
	n := w.machineCount
	w.machineCount++
	return fmt.Sprintf("10.%d.%d.%d", n/62500%250, n/250%250, n%250+1)
}

// evictMachine asks an agent to stop together with its machine. If the agent is not running, the machine is wiped
// immediately.
func (w *World) evictMachine(c *client) {
	if c.agent == nil || c.paused {
		w.wipeMachine(c)
		return
	}

	c.machine.evicted = true
	c.machine.touched = nil
	w.stepClient(c, agent.Stopping{Reason: message.Ended})
}

// wipeMachine restarts a machine with an empty disk and another address. The machines nested in it are lost.
func (w *World) wipeMachine(c *client) {
	m := c.machine
	l := &c.link

	w.withNestedMachines(c, func(inner *client) {
		if inner != c {
			w.destroyMachine(inner)
		}
	})

	w.crashMachine(c)

	if !m.evicted || !l.open {
		l.out = nil
		l.head = 0
		w.refreshLink(c)
	}

	m.journal = nil
	m.epoch = ""
	m.evicted = false
	m.touched = nil

	m.address = w.nextAddress()
	m.boots++
	w.addTrace(trace.Entry{
		Kind:  trace.Machine,
		Path:  c.path,
		Words: i18n.Textf("starts with an empty disk, %s", m.address),
	})

	if i := w.lookupInstance(c.path); i != nil {
		i.Address = m.address
		resetWeights(&i.Instance)
		w.markUndeployed(&i.Instance, "its disk is lost")
	}

	w.powerUp(c)
}

// splitMachine wipes a machine, and sets its agent aside with the messages that the agent has not sent yet.
func (w *World) splitMachine(c *client) {
	canSplit := c.previous == nil && !c.machine.evicted && w.isRegistered(c)
	if canSplit && !c.agent.Journal().Empty() {
		previous := w.newClient(c.path, nil)
		previous.successor = c
		previous.agent = c.agent
		previous.queue = c.queue
		previous.machine = &simMachine{power: powerGone}
		previous.run.id = c.run.id
		previous.link.out = c.link.out
		previous.link.head = c.link.head
		previous.link.keepDurableMessages()
		c.previous = previous
	}

	w.wipeMachine(c)
}

// isRegistered reports whether the manager has heard from the current incarnation of a machine.
func (w *World) isRegistered(c *client) bool { return w.Status(c.path).Address == c.machine.address }

// restorePreviousAgent brings back the previous agent of a machine in the worst way: it gets the queue, and its
// successor has to wait. If the manager does not know the successor yet, the engine terminates the previous agent
// first.
func (w *World) restorePreviousAgent(c *client) {
	previous := c.previous
	if previous == nil || c.displaced {
		return
	}

	if !w.isRegistered(c) {
		w.dropPreviousAgent(c)
		return
	}

	w.addTrace(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "the replaced agent is back"})
	c.displaced = true

	if c.stateMachine != nil && c.link.connected {
		w.dropSession(c, "another agent has the queue")
	}

	previous.stateMachine = previous.agent
	w.queueOwners[c.queue-1] = previous.index
	w.applyEffects(previous, previous.agent.Start(w.clock()))

	if previous.run.id != 0 {
		previous.run.began = w.now
		w.scheduleRecipeEnd(previous, 0)
	}

	w.scheduleConnect(previous)
}

// dropPreviousAgent terminates the previous agent of a machine, and gives the queue back to the current agent.
func (w *World) dropPreviousAgent(c *client) {
	if previous := c.previous; previous != nil {
		previous.clearProcess()
		c.previous = nil
		c.displaced = false
		w.queueOwners[c.queue-1] = c.index
		w.restoreLink(c)
	}
}

// applyPreviousEffects replaces applyEffects for an agent that was replaced. Its instances no longer belong to the
// application.
func (w *World) applyPreviousEffects(previous *client, effects []fsm.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case fsm.Publish:
			w.sendToBroker(previous, outgoing{kind: publication, to: e.To, msg: e.Msg})
		case fsm.Wait:
			w.setTimer(previous, e)
		case agent.Run:
			if previous.agent.IsReplaced() && e.Op != lifecycle.Stop {
				w.reportViolation("a replaced agent only stops", e.View.Path,
					i18n.Textf("[[instance]]runs %s", e.Op.String()))
			}
			text := i18n.Textf("the replaced agent runs %s of %s", e.Op, e.View.Path)
			w.addTrace(trace.Entry{Kind: trace.Machine, Path: previous.path, Words: text})
			previous.run = runningRecipe{id: e.ID, began: w.now}
			w.scheduleRecipeEnd(previous, 0)
		case agent.Exit:
			w.addTrace(trace.Entry{Kind: trace.Machine, Path: previous.path, Words: "the replaced agent ended"})
			previous.clearProcess()
			w.scheduleEvent(previous, onTerminated, 0, 0)
		}
	}
}
