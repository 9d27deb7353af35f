package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/trace"
)

// powerState is the state of a simulated machine.
type powerState uint8

const (
	powerCreating powerState = iota // The target is creating the machine.
	powerBooting                    // The machine is starting.
	powerOn
	powerOff  // The machine has crashed, but its disk still exists.
	powerGone // The machine was terminated, destroyed or never created.
)

// simMachine is a simulated machine. If an instance gets a new machine, it gets a new simMachine.
type simMachine struct {
	gen           int
	id, address   string
	power         powerState
	component     string
	since         time.Duration  // when it was created
	lifeGen       uint64         // incremented at each start or stop, to invalidate a scheduled boot
	journal       *agent.Journal // contents of its disk
	epoch         string         // epoch of the last agent process on that disk
	evicted       bool           // whether it is wiped once its agent has exited
	starts, boots int
	touched       []*instance // instances that changed since the properties were checked
	services      []*service
	lastSerial    uint64 // last serial number given to a service
	// takenFrom is the temporary replica whose container this machine has taken over, or nil. See handover.go.
	takenFrom  *simMachine
	handedOver bool     // whether another machine has taken over its container
	continued  []string // the instances that have continued a process of takenFrom
}

// targetRule returns the profile's rule for the duration and the failures of a target operation on a machine.
func (w *World) targetRule(c *client, act profile.Act) profile.Rule {
	var kinds []string
	if i := w.lookupInstance(c.path); i != nil {
		kinds = w.typeNamesOf(i.Declared.Component)
	}
	return w.options.Profile.Machine(c.path, kinds, act)
}

// failedArg is set in the argument of an event if the target operation has failed.
const failedArg = 1

// simulateTargetOperation schedules the event that completes a target operation. The event says whether the operation
// succeeded.
func (w *World) simulateTargetOperation(c *client, act profile.Act, k eventKind, arg uint64) {
	t := &runCounter{}
	if i := w.lookupInstance(c.path); i != nil {
		t = &i.targetOps[act]
	}

	took, fails := w.drawOutcome(t, c.path, act.String(), w.targetRule(c, act))
	if c.machine.skipsForHandover(act) {
		took, fails = 0, false
	}
	if fails {
		arg |= failedArg
	}

	w.scheduleEvent(c, k, took, arg)
}

// failureMessage returns the message of a profile's rule, or the fallback if it has none.
func failureMessage(r profile.Rule, fallback i18n.Text) i18n.Text {
	if r.Message != "" {
		return i18n.Raw(r.Message)
	}
	return fallback
}

// createMachine simulates the creation of a machine. A target that is asked again for the same machine returns the
// existing one (TG-110).
func (w *World) createMachine(e manager.CreateMachine) {
	if old := w.agents[e.Path]; old != nil && old.machine.power != powerGone {
		switch {
		case old.machine.gen != e.Gen:
			w.reportViolation(i18n.Raw("LC-135"), e.Path, "gets a second machine")
		case old.machine.power != powerCreating:
			w.scheduleEvent(old, onAlreadyCreated, 0, 0)
			w.simulateTargetOperation(old, profile.Configure, onConfigured, 0)
			return
		default:
			return
		}
	}

	c := w.newClient(e.Path, nil)
	c.machine = &simMachine{gen: e.Gen}
	w.agents[e.Path] = c
	w.beginHandover(c, e.Successor)
	w.simulateTargetOperation(c, profile.Create, onCreated, 0)
}

// terminateMachine simulates the termination of a machine. The machine is found by its key, because its path may have
// changed.
func (w *World) terminateMachine(e manager.TerminateMachine) {
	c := w.agents[e.Path]
	for _, other := range w.clients[1:] {
		isFound := c != nil && c.machine.gen == e.Gen
		if !isFound && other.path == e.Path && other.machine.gen == e.Gen {
			c = other
		}
	}

	isFound := c != nil && c.machine.gen == e.Gen
	hasOtherID := isFound && e.MachineID != "" && c.machine.id != e.MachineID
	if !isFound || hasOtherID {
		w.reportViolation("no machine without an owner", e.Path, "is asked to be terminated with another machine id")
		return
	}

	w.simulateTargetOperation(c, profile.Terminate, onTerminated, 0)
}

func (w *World) queryMachine(e manager.QueryMachine) {
	if c := w.agents[e.Path]; c != nil {
		w.simulateTargetOperation(c, profile.Query, onMachineQueried, 0)
	}
}

// handleMachineEvent passes an event of a machine to its handler.
func (w *World) handleMachineEvent(c *client, e event) {
	if c.successor != nil { // The client is a replaced agent that has exited.
		w.dropPreviousAgent(c.successor)
		return
	}

	switch e.kind {
	case onCreated:
		w.handleCreated(c, e.arg == failedArg)
	case onConfigured:
		w.handleConfigured(c, e.arg == failedArg)
	case onBoot:
		w.bootAgent(c, e.arg>>1, e.arg&failedArg != 0)
	case onTerminated:
		w.handleTerminated(c, e.arg == failedArg)
	case onMachineQueried:
		w.reportMachineState(c)
	case onAlreadyCreated:
		w.stepClient(w.clients[0], manager.MachineCreated{
			App:       w.app,
			Path:      c.path,
			Gen:       c.machine.gen,
			MachineID: c.machine.id,
		})
	}
}

// handleCreated completes the simulated creation of a machine, traces it, and tells the manager the result. The
// creation fails if fails is set or the host is down. Otherwise the machine gets an address and an ID, and begins to
// boot and to be configured.
func (w *World) handleCreated(c *client, fails bool) {
	if fails || w.isHostDown(c) {
		c.machine.power = powerGone
		text := failureMessage(w.targetRule(c, profile.Create), "the target could not create the machine")
		w.addTrace(trace.Entry{
			Kind:    trace.Machine,
			Path:    c.path,
			Words:   i18n.Textf("not created: %s", text),
			Problem: true,
		})

		w.stepClient(w.clients[0], manager.MachineCreated{App: w.app, Path: c.path, Gen: c.machine.gen, Error: text})
		return
	}

	c.machine.address = w.nextAddress()
	if successor := c.machine.takenFrom; successor != nil {
		c.machine.address = successor.address
	}
	c.machine.power = powerBooting
	c.machine.boots = 1
	c.machine.id = fmt.Sprintf("machine-%d", w.machineCount)
	c.machine.since = w.now

	if i := w.lookupInstance(c.path); i != nil {
		c.machine.component = i.Declared.Component
	}

	address := i18n.Raw(c.machine.address)
	w.addTrace(trace.Entry{
		Kind:   trace.Machine,
		Path:   c.path,
		Words:  i18n.Textf("created, %s", address),
		Detail: address,
	})
	w.simulateTargetOperation(c, profile.Configure, onConfigured, 0)
	w.powerUp(c)
	w.stepClient(w.clients[0], manager.MachineCreated{
		App:       w.app,
		Path:      c.path,
		Gen:       c.machine.gen,
		MachineID: c.machine.id,
	})
}

// isHostDown reports whether the machine that hosts a nested machine is gone or powered off.
func (w *World) isHostDown(c *client) bool {
	for path := c.path; path != ""; {
		path = model.Parent(path)
		if outer := w.agents[path]; outer != nil {
			return outer.machine.power == powerGone || outer.machine.power == powerOff
		}
	}
	return false
}

// powerUp starts a machine, and schedules the start of its agent.
func (w *World) powerUp(c *client) {
	c.machine.power = powerBooting
	c.machine.lifeGen++
	w.simulateTargetOperation(c, profile.Boot, onBoot, c.machine.lifeGen<<1)
}

// handleConfigured tells the manager that the simulated configuration of a machine has succeeded or failed, and traces
// a failure. It does nothing if the machine is gone.
func (w *World) handleConfigured(c *client, fails bool) {
	if c.machine.power == powerGone {
		return
	}

	var text i18n.Text
	if fails {
		text = failureMessage(w.targetRule(c, profile.Configure), "the target could not configure the machine")
		w.addTrace(trace.Entry{
			Kind:    trace.Machine,
			Path:    c.path,
			Words:   i18n.Textf("not configured: %s", text),
			Problem: true,
		})
	}

	w.stepClient(w.clients[0], manager.MachineConfigured{App: w.app, Path: c.path, Gen: c.machine.gen, Error: text})
}

// bootAgent starts the agent of a machine. A machine that fails to boot sends nothing, so the manager keeps waiting for
// a heartbeat.
func (w *World) bootAgent(c *client, life uint64, fails bool) {
	m := c.machine
	isPowered := m.power == powerBooting || m.power == powerOn
	if m.lifeGen != life || !isPowered || c.stateMachine != nil {
		return
	}

	if fails {
		m.power = powerOff
		w.addTrace(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "does not boot", Problem: true})
		return
	}

	if m.evicted { // The agent was killed before it could exit.
		w.wipeMachine(c)
		return
	}

	m.power = powerOn
	w.truth.markSubtree(c.path)

	m.starts++
	m.epoch = message.NextEpoch(m.epoch, fmt.Sprintf("%d#%d.%d", w.options.Seed, c.index, m.starts))
	c.agent = agent.New(agent.Config{
		App:       w.app,
		Scope:     c.path,
		Address:   m.address,
		Heartbeat: w.options.Heartbeat,
		Epoch:     m.epoch,
		BootID:    fmt.Sprintf("%s#%d.%d", c.path, c.index, m.boots),
	}, m.journal)

	c.stateMachine = c.agent
	c.link.connected = false
	w.addTrace(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "agent started"})
	w.applyEffects(c, c.agent.Start(w.clock()))
	w.refreshLink(c)
	w.scheduleConnect(c)
}

// handleExit ends an agent process at its own request. Its last messages are still sent.
func (w *World) handleExit(c *client) {
	w.resumeHeartbeats(c)

	c.machine.journal = c.agent.Journal()
	if c.machine.journal.Empty() {
		c.machine.journal = nil
	}

	w.addTrace(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "agent ended"})
	c.clearProcess()

	if c.machine.evicted {
		w.wipeMachine(c)
	}
}

// clearProcess removes the process of a client.
func (c *client) clearProcess() {
	c.deferredEvents = nil
	c.stateMachine = nil
	c.agent = nil
	c.run = runningRecipe{}
	c.machine.lifeGen++

	for _, s := range c.machine.services {
		s.watched = false
	}

	c.cancelTimers()
}

// killAgent terminates an agent process immediately. Its disk remains.
func (w *World) killAgent(c *client) {
	w.truth.markSubtree(c.path) // The machine may stop too.

	if c.agent == nil {
		return
	}

	if !w.options.Strict {
		c.machine.journal = c.agent.Journal()
	}

	c.clearProcess()
	c.link.keepDurableMessages()
	c.link.connected = false
	w.refreshLink(c)
}

// destroyMachine removes a machine and everything on it.
func (w *World) destroyMachine(c *client) {
	w.killAgent(c)
	w.dropPreviousAgent(c)

	if c.machine.power != powerGone && c.machine.id != "" {
		w.pastUsages = append(w.pastUsages, w.usageOf(c))
	}

	c.paused = false
	c.deferredEvents = nil
	c.machine.power = powerGone
	c.machine.journal = nil
	c.machine.services = nil
	c.machine.lifeGen++

	if i := w.truth.byPath[c.path]; i != nil {
		i.slowdown = 0
		resetWeights(&i.Instance)
	}

	c.link.out = nil
	c.link.head = 0
	c.link.connected = false
	w.refreshLink(c)
}

// Usage records how long a machine has existed.
type Usage struct {
	Path, Component string
	For             time.Duration
}

func (w *World) usageOf(c *client) Usage {
	return Usage{c.path, c.machine.component, w.now - c.machine.since}
}

// Usages returns how long each machine has existed so far. Machines that are gone come first.
func (w *World) Usages() []Usage {
	all := slices.Clone(w.pastUsages)
	for _, c := range w.clients[1:] {
		if c.machine.power != powerGone && c.machine.id != "" {
			all = append(all, w.usageOf(c))
		}
	}
	return all
}

// handleTerminated destroys a simulated machine and its queue, traces that, and tells the manager. If fails is set and
// the machine still exists, the machine stays, and the manager gets an error.
func (w *World) handleTerminated(c *client, fails bool) {
	if fails && c.machine.power != powerGone {
		text := failureMessage(w.targetRule(c, profile.Terminate), "the target could not terminate the machine")
		w.addTrace(trace.Entry{
			Kind:    trace.Machine,
			Path:    c.path,
			Words:   i18n.Textf("not terminated: %s", text),
			Problem: true,
		})

		w.stepClient(w.clients[0], manager.MachineTerminated{App: w.app, Path: c.path, Gen: c.machine.gen, Error: text})
		return
	}

	w.destroyMachine(c)
	w.broker.Delete(c.queue)
	w.addTrace(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "terminated"})
	w.stepClient(w.clients[0], manager.MachineTerminated{App: w.app, Path: c.path, Gen: c.machine.gen})
}

// reportMachineState tells the manager whether a machine is running. If the machine no longer exists, its queue is
// deleted.
func (w *World) reportMachineState(c *client) {
	answer := manager.IsRunning
	switch c.machine.power {
	case powerOff:
		answer = manager.CannotTell
	case powerGone:
		answer = manager.NotRunning
		for _, other := range w.clients[1:] {
			isGoneNested := strings.HasPrefix(other.path, c.path+"/") && other.machine.power == powerGone
			if other == c || isGoneNested {
				w.broker.Delete(other.queue)
			}
		}
	}

	w.stepClient(w.clients[0], manager.MachineSeen{App: w.app, Path: c.path, Gen: c.machine.gen, Running: answer})
}
