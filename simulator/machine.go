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

// power is the state of a simulated machine.
type power uint8

const (
	asked   power = iota // The target is creating the machine.
	booting              // The machine is starting.
	on
	off  // The machine has crashed, but its disk still exists.
	gone // The machine was terminated, destroyed or never created.
)

// simMachine is a simulated machine. If an instance gets a new machine, it gets a new simMachine.
type box struct {
	gen           int
	id, address   string
	power         power
	component     string
	since         time.Duration  // when it was created
	life          uint64         // incremented at each start or stop, to invalidate a scheduled boot
	journal       *agent.Journal // contents of its disk
	epoch         string         // epoch of the last agent process on that disk
	evicted       bool           // whether it is wiped once its agent has exited
	starts, boots int
	touched       []*instance // instances that changed since the properties were checked
	services      []*service
	spawned       uint64 // last serial number given to a service
}

// targetRule returns the profile's rule for the duration and the failures of a target operation on a machine.
func (w *World) rule(c *client, act profile.Act) profile.Rule {
	var kinds []string
	if i := w.known(c.path); i != nil {
		kinds = w.kindsOf(i.Declared.Component)
	}
	return w.options.Profile.Machine(c.path, kinds, act)
}

// failedArg is set in the argument of an event if the target operation has failed.
const failure = 1

// simulateTargetOperation schedules the event that completes a target operation. The event says whether the operation
// succeeded.
func (w *World) target(c *client, act profile.Act, k kind, arg uint64) {
	t := &tally{}
	if i := w.known(c.path); i != nil {
		t = &i.acts[act]
	}

	took, fails := w.draw(t, c.path, act.String(), w.rule(c, act))
	if fails {
		arg |= failure
	}

	w.at(c, k, took, arg)
}

// failureMessage returns the message of a profile's rule, or the fallback if it has none.
func words(r profile.Rule, otherwise i18n.Text) i18n.Text {
	if r.Message != "" {
		return i18n.Raw(r.Message)
	}
	return otherwise
}

// createMachine simulates the creation of a machine. A target that is asked again for the same machine returns the
// existing one (TG-110).
func (w *World) create(e manager.CreateMachine) {
	if old := w.agents[e.Path]; old != nil && old.box.power != gone {
		switch {
		case old.box.gen != e.Gen:
			w.fail(i18n.Raw("LC-135"), e.Path, "gets a second machine")
		case old.box.power != asked:
			w.at(old, onKnown, 0, 0)
			w.target(old, profile.Configure, onConfigured, 0)
			return
		default:
			return
		}
	}

	c := w.client(e.Path, nil)
	c.box = &box{gen: e.Gen}
	w.agents[e.Path] = c
	w.target(c, profile.Create, onCreated, 0)
}

// terminateMachine simulates the termination of a machine. The machine is found by its key, because its path may have
// changed.
func (w *World) terminate(e manager.TerminateMachine) {
	c := w.agents[e.Path]
	for _, other := range w.clients[1:] {
		isFound := c != nil && c.box.gen == e.Gen
		if !isFound && other.path == e.Path && other.box.gen == e.Gen {
			c = other
		}
	}

	isFound := c != nil && c.box.gen == e.Gen
	hasOtherID := isFound && e.MachineID != "" && c.box.id != e.MachineID
	if !isFound || hasOtherID {
		w.fail("no machine without an owner", e.Path, "is asked to be terminated with another machine id")
		return
	}

	w.target(c, profile.Terminate, onTerminated, 0)
}

func (w *World) query(e manager.QueryMachine) {
	if c := w.agents[e.Path]; c != nil {
		w.target(c, profile.Query, onSeen, 0)
	}
}

// handleMachineEvent passes an event of a machine to its handler.
func (w *World) machine(c *client, e event) {
	if c.successor != nil { // The client is a replaced agent that has exited.
		w.dropPrevious(c.successor)
		return
	}

	switch e.kind {
	case onCreated:
		w.made(c, e.arg == failure)
	case onConfigured:
		w.configured(c, e.arg == failure)
	case onBoot:
		w.boot(c, e.arg>>1, e.arg&failure != 0)
	case onTerminated:
		w.terminated(c, e.arg == failure)
	case onSeen:
		w.seen(c)
	case onKnown:
		w.step(w.clients[0], manager.MachineCreated{App: w.app, Path: c.path, Gen: c.box.gen, MachineID: c.box.id})
	}
}

func (w *World) made(c *client, fails bool) {
	if fails || w.baseless(c) {
		c.box.power = gone
		text := words(w.rule(c, profile.Create), "the target could not create the machine")
		w.note(trace.Entry{
			Kind:    trace.Machine,
			Path:    c.path,
			Words:   i18n.Textf("not created: %s", text),
			Problem: true,
		})

		w.step(w.clients[0], manager.MachineCreated{App: w.app, Path: c.path, Gen: c.box.gen, Error: text})
		return
	}

	c.box.address = w.nextAddress()
	c.box.power = booting
	c.box.boots = 1
	c.box.id = fmt.Sprintf("machine-%d", w.created)
	c.box.since = w.now

	if i := w.known(c.path); i != nil {
		c.box.component = i.Declared.Component
	}

	address := i18n.Raw(c.box.address)
	w.note(trace.Entry{Kind: trace.Machine, Path: c.path, Words: i18n.Textf("created, %s", address), Detail: address})
	w.target(c, profile.Configure, onConfigured, 0)
	w.switchOn(c)
	w.step(w.clients[0], manager.MachineCreated{App: w.app, Path: c.path, Gen: c.box.gen, MachineID: c.box.id})
}

// isHostDown reports whether the machine that hosts a nested machine is gone or powered off.
func (w *World) baseless(c *client) bool {
	for path := c.path; path != ""; {
		path = model.Parent(path)
		if outer := w.agents[path]; outer != nil {
			return outer.box.power == gone || outer.box.power == off
		}
	}
	return false
}

// powerUp starts a machine, and schedules the start of its agent.
func (w *World) switchOn(c *client) {
	c.box.power = booting
	c.box.life++
	w.target(c, profile.Boot, onBoot, c.box.life<<1)
}

func (w *World) configured(c *client, fails bool) {
	if c.box.power == gone {
		return
	}

	var text i18n.Text
	if fails {
		text = words(w.rule(c, profile.Configure), "the target could not configure the machine")
		w.note(trace.Entry{
			Kind:    trace.Machine,
			Path:    c.path,
			Words:   i18n.Textf("not configured: %s", text),
			Problem: true,
		})
	}

	w.step(w.clients[0], manager.MachineConfigured{App: w.app, Path: c.path, Gen: c.box.gen, Error: text})
}

// bootAgent starts the agent of a machine. A machine that fails to boot sends nothing, so the manager keeps waiting for
// a heartbeat.
func (w *World) boot(c *client, life uint64, fails bool) {
	b := c.box
	isPowered := b.power == booting || b.power == on
	if b.life != life || !isPowered || c.mind != nil {
		return
	}

	if fails {
		b.power = off
		w.note(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "does not boot", Problem: true})
		return
	}

	if b.evicted { // The agent was killed before it could exit.
		w.wipe(c)
		return
	}

	b.power = on
	w.truth.markBelow(c.path)

	b.starts++
	b.epoch = message.NextEpoch(b.epoch, fmt.Sprintf("%d#%d.%d", w.options.Seed, c.index, b.starts))
	c.agent = agent.New(agent.Config{
		App:       w.app,
		Scope:     c.path,
		Address:   b.address,
		Heartbeat: w.options.Heartbeat,
		Epoch:     b.epoch,
		BootID:    fmt.Sprintf("%s#%d.%d", c.path, c.index, b.boots),
	}, b.journal)

	c.mind = c.agent
	c.link.connected = false
	w.note(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "agent started"})
	w.apply(c, c.agent.Start(w.clock()))
	w.reopen(c)
	w.join(c)
}

// handleExit ends an agent process at its own request. Its last messages are still sent.
func (w *World) exit(c *client) {
	c.box.journal = c.agent.Journal()
	if c.box.journal.Empty() {
		c.box.journal = nil
	}

	w.note(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "agent ended"})
	c.end()

	if c.box.evicted {
		w.wipe(c)
	}
}

// clearProcess removes the process of a client.
func (c *client) end() {
	c.frozen = nil
	c.mind = nil
	c.agent = nil
	c.run = running{}
	c.box.life++

	for _, s := range c.box.services {
		s.watched = false
	}

	c.silence()
}

// killAgent terminates an agent process immediately. Its disk remains.
func (w *World) kill(c *client) {
	w.truth.markBelow(c.path) // The machine may stop too.

	if c.agent == nil {
		return
	}

	if !w.options.Strict {
		c.box.journal = c.agent.Journal()
	}

	c.end()
	c.link.survive()
	c.link.connected = false
	w.reopen(c)
}

// destroyMachine removes a machine and everything on it.
func (w *World) raze(c *client) {
	w.kill(c)
	w.dropPrevious(c)

	if c.box.power != gone && c.box.id != "" {
		w.used = append(w.used, w.usage(c))
	}

	c.paused = false
	c.frozen = nil
	c.box.power = gone
	c.box.journal = nil
	c.box.services = nil
	c.box.life++

	if i := w.truth.known[c.path]; i != nil {
		i.slow = 0
		resetWeights(&i.Instance)
	}

	c.link.out = nil
	c.link.head = 0
	c.link.connected = false
	w.reopen(c)
}

// Usage records how long a machine has existed.
type Usage struct {
	Path, Component string
	For             time.Duration
}

func (w *World) usage(c *client) Usage { return Usage{c.path, c.box.component, w.now - c.box.since} }

// Usages returns how long each machine has existed so far. Machines that are gone come first.
func (w *World) Usages() []Usage {
	all := slices.Clone(w.used)
	for _, c := range w.clients[1:] {
		if c.box.power != gone && c.box.id != "" {
			all = append(all, w.usage(c))
		}
	}
	return all
}

func (w *World) terminated(c *client, fails bool) {
	if fails && c.box.power != gone {
		text := words(w.rule(c, profile.Terminate), "the target could not terminate the machine")
		w.note(trace.Entry{
			Kind:    trace.Machine,
			Path:    c.path,
			Words:   i18n.Textf("not terminated: %s", text),
			Problem: true,
		})

		w.step(w.clients[0], manager.MachineTerminated{App: w.app, Path: c.path, Gen: c.box.gen, Error: text})
		return
	}

	w.raze(c)
	w.broker.Delete(c.queue)
	w.note(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "terminated"})
	w.step(w.clients[0], manager.MachineTerminated{App: w.app, Path: c.path, Gen: c.box.gen})
}

// reportMachineState tells the manager whether a machine is running. If the machine no longer exists, its queue is
// deleted.
func (w *World) seen(c *client) {
	answer := manager.IsRunning
	switch c.box.power {
	case off:
		answer = manager.CannotTell
	case gone:
		answer = manager.NotRunning
		for _, other := range w.clients[1:] {
			isGoneNested := strings.HasPrefix(other.path, c.path+"/") && other.box.power == gone
			if other == c || isGoneNested {
				w.broker.Delete(other.queue)
			}
		}
	}

	w.step(w.clients[0], manager.MachineSeen{App: w.app, Path: c.path, Gen: c.box.gen, Running: answer})
}
