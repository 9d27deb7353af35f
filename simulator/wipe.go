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
	n := w.created
	w.created++
	return fmt.Sprintf("10.%d.%d.%d", n/62500%250, n/250%250, n%250+1)
}

// evictMachine asks an agent to stop together with its machine. If the agent is not running, the machine is wiped
// immediately.
func (w *World) evict(c *client) {
	if c.agent == nil || c.paused {
		w.wipe(c)
		return
	}

	c.box.evicted = true
	c.box.touched = nil
	w.step(c, agent.Stopping{Reason: message.Ended})
}

// wipeMachine restarts a machine with an empty disk and another address. The machines nested in it are lost.
func (w *World) wipe(c *client) {
	b := c.box
	l := &c.link

	w.withInner(c, func(inner *client) {
		if inner != c {
			w.raze(inner)
		}
	})

	w.crash(c)

	if !b.evicted || !l.open {
		l.out = nil
		l.head = 0
		w.reopen(c)
	}

	b.journal = nil
	b.epoch = ""
	b.evicted = false
	b.touched = nil

	b.address = w.nextAddress()
	b.boots++
	w.note(trace.Entry{
		Kind:  trace.Machine,
		Path:  c.path,
		Words: i18n.Textf("starts with an empty disk, %s", b.address),
	})

	if i := w.known(c.path); i != nil {
		i.Address = b.address
		resetWeights(&i.Instance)
		w.bury(&i.Instance, "its disk is lost")
	}

	w.switchOn(c)
}

// splitMachine wipes a machine, and sets its agent aside with the messages that the agent has not sent yet.
func (w *World) split(c *client) {
	canSplit := c.previous == nil && !c.box.evicted && w.registered(c)
	if canSplit && !c.agent.Journal().Empty() {
		f := w.client(c.path, nil)
		f.successor = c
		f.agent = c.agent
		f.queue = c.queue
		f.box = &box{power: gone}
		f.run.id = c.run.id
		f.link.out = c.link.out
		f.link.head = c.link.head
		f.link.survive()
		c.previous = f
	}

	w.wipe(c)
}

// isRegistered reports whether the manager has heard from the current incarnation of a machine.
func (w *World) registered(c *client) bool { return w.Status(c.path).Address == c.box.address }

// restorePreviousAgent brings back the previous agent of a machine in the worst way: it gets the queue, and its
// successor has to wait. If the manager does not know the successor yet, the engine terminates the previous agent
// first.
func (w *World) rejoin(c *client) {
	f := c.previous
	if f == nil || c.displaced {
		return
	}

	if !w.registered(c) {
		w.dropPrevious(c)
		return
	}

	w.note(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "the replaced agent is back"})
	c.displaced = true

	if c.mind != nil && c.link.connected {
		w.lost(c, "another agent has the queue")
	}

	f.mind = f.agent
	w.owners[c.queue-1] = f.index
	w.apply(f, f.agent.Start(w.clock()))

	if f.run.id != 0 {
		f.run.began = w.now
		w.endIn(f, 0)
	}

	w.join(f)
}

// dropPreviousAgent terminates the previous agent of a machine, and gives the queue back to the current agent.
func (w *World) dropPrevious(c *client) {
	if f := c.previous; f != nil {
		f.end()
		c.previous = nil
		c.displaced = false
		w.owners[c.queue-1] = c.index
		w.heal(c)
	}
}

// applyPreviousEffects replaces applyEffects for an agent that was replaced. Its instances no longer belong to the
// application.
func (w *World) applyPrevious(f *client, effects []fsm.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case fsm.Publish:
			w.send(f, posted{what: publication, to: e.To, msg: e.Msg})
		case fsm.Wait:
			w.wait(f, e)
		case agent.Run:
			if f.agent.IsReplaced() && e.Op != lifecycle.Stop {
				w.fail("a replaced agent only stops", e.View.Path, i18n.Textf("[[instance]]runs %s", e.Op.String()))
			}
			text := i18n.Textf("the replaced agent runs %s of %s", e.Op, e.View.Path)
			w.note(trace.Entry{Kind: trace.Machine, Path: f.path, Words: text})
			f.run = running{id: e.ID, began: w.now}
			w.endIn(f, 0)
		case agent.Exit:
			w.note(trace.Entry{Kind: trace.Machine, Path: f.path, Words: "the replaced agent ended"})
			f.end()
			w.at(f, onTerminated, 0, 0)
		}
	}
}
