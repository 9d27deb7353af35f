package simulator

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/trace"
)

// Break injects a fault at the current virtual time. It returns an error if the machine does not exist or is not in a
// suitable state.
func (w *World) Break(f fault.Fault) error {
	defer w.checkVisit()

	w.did(Deed{Fault: f})
	w.note(trace.Entry{Kind: trace.Fault, Words: fault.Words(f)})
	w.active = w.now

	switch f := f.(type) {
	case fault.Stop:
		if c := w.agents[f.Machine]; c != nil && c.paused {
			return i18n.Errorf("%s: it stands still; heal it first", f.Fault())
		}
		return w.onProcess(f, f.Machine, func(c *client) { w.step(c, agent.Stopping{Reason: message.Shutdown}) })

	case fault.Kill:
		return w.onProcess(f, f.Machine, w.kill)

	case fault.Crash:
		if i := w.known(f.Machine); i != nil && !i.Machine {
			return w.crashService(f, i)
		}
		return w.onMachine(f, f.Machine, func(c *client) { w.withInner(c, w.crash) })

	case fault.Destroy:
		return w.onMachine(f, f.Machine, func(c *client) { w.withInner(c, w.raze) })

	case fault.Evict:
		return w.onMachine(f, f.Machine, w.evict)

	case fault.Wipe:
		return w.onMachine(f, f.Machine, w.wipe)

	case fault.Split:
		return w.onProcess(f, f.Machine, w.split)

	case fault.Pause:
		return w.onMachine(f, f.Machine, func(c *client) { w.withInner(c, w.pause) })

	case fault.Heal:
		return w.endFaults(f)

	case fault.Fail:
		return w.onInstance(f, f.Path, func(i *instance) { i.recipes[f.Op].fail += int32(f.Times) })

	case fault.Slow:
		if i := w.known(f.Path); i != nil && i.Machine { // For a machine, the fault slows down the CPU.
			return w.onMachine(f, f.Path, func(*client) { i.slow = f.Factor })
		}
		return w.onInstance(f, f.Path, func(i *instance) { i.slow = f.Factor })

	case fault.StopBroker, fault.StartBroker, fault.RestartBroker:
		return w.breakBroker(f)
	}

	return w.breakLink(f)
}

// injectLinkFault injects a fault of one link or of all links.
func (w *World) breakLink(f fault.Fault) error {
	switch f := f.(type) {
	case fault.Drop:
		return w.onMachine(f, f.Machine, func(c *client) { c.link.drop = f.Rate })

	case fault.Delay:
		return w.onMachine(f, f.Machine, func(c *client) {
			c.link.delay = max(f.By, 0).Round(grain)
			c.link.jitter = max(f.Most-f.By, 0).Round(grain)
		})

	case fault.Limit:
		return w.onMachine(f, f.Machine, func(c *client) { c.link.rate = f.Rate })

	case fault.Duplicate:
		return w.onMachine(f, f.Machine, func(c *client) { c.link.dup = f.Rate })

	case fault.Partition:
		if f.Machine == "" {
			w.away = true
			w.everywhere(w.partition)
			return nil
		}

		return w.onMachine(f, f.Machine, func(c *client) {
			c.link.cut = true
			w.partition(c)
		})

	case fault.Reset:
		if f.Machine == "" {
			w.everywhere(w.reset)
			return nil
		}
		return w.onMachine(f, f.Machine, w.reset)
	}

	return i18n.Errorf("break %T: unknown fault", f)
}

// clearLinkFaults removes all faults of a client's link.
func (w *World) mend(c *client) {
	l := &c.link
	l.cut = false
	l.drop = 0
	l.dup = 0
	l.delay = 0
	l.jitter = 0
	l.rate = 0

	for i := range l.out { // Messages in transit arrive immediately.
		l.out[i].at = min(l.out[i].at, w.now)
	}

	l.lastAt = min(l.lastAt, w.now)
	w.heal(c)
}

// pauseMachine freezes a machine: its events wait, and its link transfers nothing.
func (w *World) pause(c *client) {
	if !c.paused {
		c.paused = true
		w.truth.markBelow(c.path)
		w.partition(c)
	}
}

// resumeMachine resumes a paused machine. Its overdue events happen now, in their original order.
func (w *World) thaw(c *client) {
	if !c.paused {
		return
	}

	c.paused = false
	w.truth.markBelow(c.path)

	for _, e := range c.frozen {
		e.at = w.now
		w.queue.push(e)
	}

	c.frozen = nil

	if w.severed(c) {
		w.partition(c)
		return
	}

	w.heal(c)
}

// crashMachine powers a machine off. Its agent and its services are killed, but its disk remains.
func (w *World) crash(c *client) {
	w.kill(c)
	c.paused = false
	c.frozen = nil
	c.box.power = off
	c.box.services = nil
	c.box.life++
}

// withNestedMachines calls fn for a machine and for the machines that run on it, innermost first.
func (w *World) withInner(c *client, do func(*client)) {
	for _, other := range slices.Backward(w.clients[1:]) {
		if b := other.box; strings.HasPrefix(other.path, c.path+"/") && b.power != gone && b.power != asked {
			do(other)
		}
	}
	do(c)
}

func (w *World) everywhere(do func(*client)) {
	for _, c := range w.clients {
		do(c)
	}
}

// onMachine calls fn for the machine at path. It returns an error that names the fault if there is no such machine.
func (w *World) onMachine(f fault.Fault, path string, do func(*client)) error {
	c := w.agents[path]
	if c == nil || c.box.power == gone || c.box.power == asked {
		return i18n.Errorf("%s: there is no machine at %s now", f.Fault(), path)
	}

	do(c)
	return nil
}

// onInstance calls fn for the instance at path. It returns an error that names the fault if there is no such instance.
func (w *World) onInstance(f fault.Fault, path string, do func(*instance)) error {
	i := w.known(path)
	if i == nil {
		return i18n.Errorf("%s: there is no instance %s", f.Fault(), path)
	}

	do(i)
	return nil
}

// onProcess calls fn for the agent at path. It returns an error that names the fault if no agent is running there.
func (w *World) onProcess(f fault.Fault, path string, do func(*client)) error {
	c := w.agents[path]
	if c == nil || c.mind == nil {
		return i18n.Errorf("%s: no agent runs at %s now", f.Fault(), path)
	}

	do(c)
	return nil
}

// healFaults removes the faults of a machine and of the machines that run on it, or all faults if no machine is given.
// Machines without faults are not changed.
func (w *World) endFaults(f fault.Heal) error {
	if f.Machine != "" {
		return w.onMachine(f, f.Machine, func(c *client) { w.withInner(c, w.revive) })
	}

	w.away = false

	if w.stopped {
		w.startBroker()
	}

	for _, i := range w.truth.known {
		i.slow = 0
		for op := range i.recipes {
			i.recipes[op].fail = 0
		}
	}

	w.everywhere(w.revive)
	return nil
}

// reviveClient removes the faults of a client's link, resumes its machine, and restarts whatever was stopped, killed or
// crashed.
func (w *World) revive(c *client) {
	w.mend(c)

	if c.box == nil || c.box.power == gone || c.box.power == asked {
		return
	}

	w.thaw(c)
	w.rejoin(c)

	if i := w.known(c.path); i != nil {
		i.slow = 0
	}

	switch {
	case c.mind != nil || c.box.power == booting:
		// The process is running, or about to start.
	case c.box.power == off:
		c.box.boots++
		w.switchOn(c)
	default:
		c.box.life++
		w.at(c, onBoot, c.link.luck.between(grain*100, grain*300), c.box.life<<1)
	}
}
