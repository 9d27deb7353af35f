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
	defer w.updateVisitor()
	defer w.truth.markAllClusters() // a fault of a link changes no instance

	w.recordDeed(Deed{Fault: f})
	w.addTrace(trace.Entry{Kind: trace.Fault, Words: fault.Words(f)})
	w.lastActivity = w.now

	switch f := f.(type) {
	case fault.Stop:
		if c := w.agents[f.Machine]; c != nil && c.paused {
			return i18n.Errorf("%s: it stands still; heal it first", f.Fault())
		}
		return w.onProcess(f, f.Machine, func(c *client) { w.stepClient(c, agent.Stopping{Reason: message.Shutdown}) })

	case fault.Kill:
		return w.onProcess(f, f.Machine, w.killAgent)

	case fault.Crash:
		if i := w.lookupInstance(f.Machine); i != nil && !i.Machine {
			return w.crashService(f, i)
		}
		return w.onMachine(f, f.Machine, func(c *client) { w.withNestedMachines(c, w.crashMachine) })

	case fault.Destroy:
		return w.onMachine(f, f.Machine, func(c *client) { w.withNestedMachines(c, w.destroyMachine) })

	case fault.Evict:
		return w.onMachine(f, f.Machine, w.evictMachine)

	case fault.Wipe:
		return w.onMachine(f, f.Machine, w.wipeMachine)

	case fault.Split:
		return w.onProcess(f, f.Machine, w.splitMachine)

	case fault.Pause:
		return w.onMachine(f, f.Machine, func(c *client) { w.withNestedMachines(c, w.pauseMachine) })

	case fault.Heal:
		return w.healFaults(f)

	case fault.Fail:
		return w.onInstance(f, f.Path, func(i *instance) { i.recipes[f.Op].failNext += int32(f.Times) })

	case fault.Slow:
		if i := w.lookupInstance(f.Path); i != nil && i.Machine { // For a machine, the fault slows down the CPU.
			return w.onMachine(f, f.Path, func(*client) { i.slowdown = f.Factor })
		}
		return w.onInstance(f, f.Path, func(i *instance) { i.slowdown = f.Factor })

	case fault.StopBroker, fault.StartBroker, fault.RestartBroker:
		return w.injectBrokerFault(f)
	}

	return w.injectLinkFault(f)
}

// injectLinkFault injects a fault of one link or of all links.
func (w *World) injectLinkFault(f fault.Fault) error {
	switch f := f.(type) {
	case fault.Drop:
		return w.onMachine(f, f.Machine, func(c *client) { c.link.drop = f.Rate })

	case fault.Delay:
		return w.onMachine(f, f.Machine, func(c *client) {
			c.link.delay = max(f.By, 0).Round(timeResolution)
			c.link.jitter = max(f.Most-f.By, 0).Round(timeResolution)
		})

	case fault.Limit:
		return w.onMachine(f, f.Machine, func(c *client) { c.link.rate = f.Rate })

	case fault.Duplicate:
		return w.onMachine(f, f.Machine, func(c *client) { c.link.dup = f.Rate })

	case fault.Partition:
		if f.Machine == "" {
			w.brokerUnreachable = true
			w.forEachClient(w.partitionLink)
			return nil
		}

		return w.onMachine(f, f.Machine, func(c *client) {
			c.link.cut = true
			w.partitionLink(c)
		})

	case fault.Reset:
		if f.Machine == "" {
			w.forEachClient(w.resetConnection)
			return nil
		}
		return w.onMachine(f, f.Machine, w.resetConnection)
	}

	return i18n.Errorf("break %T: unknown fault", f)
}

// clearLinkFaults removes all faults of a client's link.
func (w *World) clearLinkFaults(c *client) {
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
	w.restoreLink(c)
}

// pauseMachine freezes a machine: its events wait, and its link transfers nothing.
func (w *World) pauseMachine(c *client) {
	if !c.paused {
		c.paused = true
		w.truth.markSubtree(c.path)
		w.partitionLink(c)
	}
}

// resumeMachine resumes a paused machine. Its overdue events happen now, in their original order.
func (w *World) resumeMachine(c *client) {
	if !c.paused {
		return
	}

	c.paused = false
	w.truth.markSubtree(c.path)

	for _, e := range c.deferredEvents {
		e.at = w.now
		w.queue.push(e)
	}

	c.deferredEvents = nil

	if w.isPartitioned(c) {
		w.partitionLink(c)
		return
	}

	w.restoreLink(c)
}

// crashMachine powers a machine off. Its agent and its services are killed, but its disk remains.
func (w *World) crashMachine(c *client) {
	w.killAgent(c)
	c.paused = false
	c.deferredEvents = nil
	c.machine.power = powerOff
	c.machine.services = nil
	c.machine.lifeGen++
}

// withNestedMachines calls fn for a machine and for the machines that run on it, innermost first.
func (w *World) withNestedMachines(c *client, fn func(*client)) {
	inside := c.path + "/"
	for _, other := range slices.Backward(w.clients[1:]) {
		m := other.machine
		if strings.HasPrefix(other.path, inside) && m.power != powerGone && m.power != powerCreating {
			fn(other)
		}
	}
	fn(c)
}

func (w *World) forEachClient(fn func(*client)) {
	for _, c := range w.clients {
		fn(c)
	}
}

// onMachine calls fn for the machine at path. It returns an error that names the fault if there is no such machine.
func (w *World) onMachine(f fault.Fault, path string, fn func(*client)) error {
	c := w.agents[path]
	if c == nil || c.machine.power == powerGone || c.machine.power == powerCreating {
		return i18n.Errorf("%s: there is no machine at %s now", f.Fault(), path)
	}

	w.resumeHeartbeats(c)
	fn(c)
	return nil
}

// onInstance calls fn for the instance at path. It returns an error that names the fault if there is no such instance.
func (w *World) onInstance(f fault.Fault, path string, fn func(*instance)) error {
	i := w.lookupInstance(path)
	if i == nil {
		return i18n.Errorf("%s: there is no instance %s", f.Fault(), path)
	}

	fn(i)
	return nil
}

// onProcess calls fn for the agent at path. It returns an error that names the fault if no agent is running there.
func (w *World) onProcess(f fault.Fault, path string, fn func(*client)) error {
	c := w.agents[path]
	if c == nil || c.stateMachine == nil {
		return i18n.Errorf("%s: no agent runs at %s now", f.Fault(), path)
	}

	fn(c)
	return nil
}

// healFaults removes the faults of a machine and of the machines that run on it, or all faults if no machine is given.
// Machines without faults are not changed.
func (w *World) healFaults(f fault.Heal) error {
	if f.Machine != "" {
		return w.onMachine(f, f.Machine, func(c *client) { w.withNestedMachines(c, w.reviveClient) })
	}

	w.brokerUnreachable = false

	if w.brokerStopped {
		w.startBroker()
	}

	for _, i := range w.truth.byPath {
		i.slowdown = 0
		for op := range i.recipes {
			i.recipes[op].failNext = 0
		}
	}

	w.forEachClient(w.reviveClient)
	return nil
}

// reviveClient removes the faults of a client's link, resumes its machine, and restarts whatever was stopped, killed or
// crashed.
func (w *World) reviveClient(c *client) {
	w.clearLinkFaults(c)

	if c.machine == nil || c.machine.power == powerGone || c.machine.power == powerCreating {
		return
	}

	w.resumeMachine(c)
	w.restorePreviousAgent(c)

	if i := w.lookupInstance(c.path); i != nil {
		i.slowdown = 0
	}

	switch {
	case c.stateMachine != nil || c.machine.power == powerBooting:
		// The process is running, or about to start.
	case c.machine.power == powerOff:
		c.machine.boots++
		w.powerUp(c)
	default:
		c.machine.lifeGen++
		w.scheduleEvent(c, onBoot,
			c.link.rng.durationBetween(timeResolution*100, timeResolution*300), c.machine.lifeGen<<1)
	}
}
