package simulator

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/bus/memory"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/trace"
)

// client is a process that is connected to the broker: the manager, or the agent of a machine.
type client struct {
	index          int32
	path           string           // path of the machine, or "" for the manager
	stateMachine   fsm.StateMachine // nil if the process is not running
	agent          *agent.Agent
	timers         []timer
	link           link
	queue          memory.Queue
	machine        *simMachine      // nil for the manager
	run            runningRecipe    // the recipe that an agent is running
	cache          []cachedInstance // the first instances that an agent has referred to
	paused         bool             // whether its machine is paused
	deferredEvents []event          // events that became due while it was paused
	repeats        repeats

	// After a fault.Split, the two agents of a machine refer to each other.
	previous, successor *client
	// displaced means that the previous agent has taken the queue.
	displaced bool
}

// timer is a Wait effect of a state machine. Its generation invalidates the events of replaced timers.
type timer struct {
	name  string
	gen   uint32
	woken fsm.Event // allocated once, because most events of an idle fleet are timers
}

// isPeriodicTimer reports whether a timer repeats forever at rest, so that it must not keep a world from settling. It
// returns false for unknown names.
func isPeriodicTimer(timer string) bool {
	switch timer {
	case heartbeatTimer, checkTimer, "flush", "retry-endless", "descent", "react", "drain":
		return true
	}
	// Manager.Undecided reports whether these timers still matter.
	return strings.HasPrefix(timer, "stall ") || strings.HasPrefix(timer, "gate ")
}

func (w *World) newClient(path string, m fsm.StateMachine) *client {
	c := &client{index: int32(len(w.clients)), path: path, stateMachine: m}
	c.link.rng = newRNG(w.options.Seed, "link", path)
	w.clients = append(w.clients, c)
	return c
}

// declareQueue creates the queue of a client.
func (w *World) declareQueue(c *client) memory.Queue {
	q := w.broker.Declare()
	for len(w.queueOwners) < int(q) {
		w.queueOwners = append(w.queueOwners, 0)
	}

	w.queueOwners[q-1] = c.index
	return q
}

// scheduleEvent adds an event for a client, which happens after the given delay.
func (w *World) scheduleEvent(c *client, k eventKind, delay time.Duration, arg uint64) {
	w.queue.push(event{
		at:     w.now + max(delay, 0),
		client: c.index,
		kind:   k,
		arg:    arg,
		idle:   k == onBrokerArrival || k == onClientArrival,
	})
}

// stepClient passes an event to the state machine of a client, then executes its effects.
func (w *World) stepClient(c *client, ev fsm.Event) {
	w.steps++
	effects := c.stateMachine.Step(w.clock(), ev)
	if c.agent != nil && w.options.Strict {
		c.saveJournal(effects)
	}

	w.applyEffects(c, effects)

	if c.machine == nil || c.run.id != 0 {
		return
	}

	if c.agent == nil || c.agent.Idle() {
		w.checkHierarchy(c)
	}
}

// saveJournal copies the agent's journal as a disk would, which is only when the state machine returns a Save.
func (c *client) saveJournal(effects []fsm.Effect) {
	for _, e := range effects {
		if _, ok := e.(fsm.Save); ok {
			c.machine.journal = c.agent.Journal()
			return
		}
	}
}

// applyEffects executes the effects of a state machine, in order.
func (w *World) applyEffects(c *client, effects []fsm.Effect) {
	if c.successor != nil {
		w.applyPreviousEffects(c, effects)
		return
	}

	// The answer is applied last, because a step reuses the array behind effects.
	var answer fsm.Event
	for _, e := range effects {
		switch e := e.(type) {
		case fsm.Publish:
			w.publishMessage(c, e)
		case fsm.Bind:
			w.sendToBroker(c, outgoing{kind: binding, to: e.To})
		case fsm.Unbind:
			w.sendToBroker(c, outgoing{kind: unbinding, to: e.To})
		case fsm.Wait:
			w.setTimer(c, e)
		case agent.Run:
			w.lastActivity = w.now
			w.beginRecipe(c, e)
		case agent.Cancel:
			w.cancelRecipe(c, e)
		case agent.Respawn:
			w.lastActivity = w.now
			w.respawnService(c, e)
		case agent.Adopt:
			w.adoptService(c, e)
		case agent.ReadProbes:
			answer = w.readProbes(e)
		case agent.Exit:
			w.handleExit(c)
		case fsm.Save, manager.Probed:
		// Neither counts as activity. A probe repeats its event as long as the condition holds.
		case manager.RuleRan, manager.CommandBegan, manager.CommandEnded:
			// These do not count as activity, because a rule can run forever without any effect.
			w.applyAutomationEffect(e)
		case manager.Outside, manager.Requested, manager.Finished, manager.Alarm, manager.Notify:
			// These do not count as activity, because a job can also run forever without any effect.
			w.applyAutomationEffect(e)
		default:
			w.lastActivity = w.now
			w.applyManagerEffect(e)
		}
	}

	if answer != nil && c.stateMachine != nil {
		w.stepClient(c, answer)
	}
}

// publishMessage observes and traces a message of a client, then puts it on the link to the broker.
func (w *World) publishMessage(c *client, p fsm.Publish) {
	if !isPeriodicMessage(p.Msg) {
		if !w.isRoutineMessage(p.Msg) {
			w.lastActivity = w.now
		}
		w.observeMessage(c, p.Msg)
	}

	if w.options.Messages {
		w.addTrace(trace.Entry{
			Kind:  trace.Message,
			Path:  c.path,
			Words: i18n.Textf("sends %s to %s", p.Msg.Type, describeTarget(p.To)),
		})
	}

	msg := p.Msg
	if b, ok := msg.Body.(*message.AgentHeartbeat); ok && w.options.EarlierAgents {
		envelope := *msg
		body := *b
		body.Protocol = message.SyncProtocol - 1
		msg = &envelope
		envelope.Body = &body
	}

	if w.options.Wire {
		msg = w.encodeAndDecode(msg)
	}

	w.sendToBroker(c, outgoing{kind: publication, to: p.To, msg: msg})
}

// encodeAndDecode returns the message as its receivers would decode it (MS-80).
func (w *World) encodeAndDecode(m *message.Envelope) *message.Envelope {
	data, err := message.Encode(m)
	if err == nil {
		var decoded *message.Envelope
		if decoded, err = message.Decode(data); err == nil {
			return decoded
		}
	}

	w.reportViolation(i18n.Raw("MS-80"), m.From.Scope,
		i18n.Textf("a message of type %s does not travel: %s", m.Type, err))
	return m
}

// describeTarget describes a target in words.
func describeTarget(to message.Target) i18n.Text {
	switch to.Kind {
	case message.ToManager:
		return "the manager"
	case message.ToAgent:
		return i18n.Raw(to.Path)
	case message.ToImporters:
		return i18n.Textf("those that import %s", to.Prefix)
	}

	return i18n.Textf("those that export %s", to.Prefix)
}

// setTimer executes a Wait effect: it replaces or cancels the client's timer of that name.
func (w *World) setTimer(c *client, e fsm.Wait) {
	slot := -1
	for i := range c.timers {
		if c.timers[i].name == e.Timer {
			slot = i
		}
	}

	if slot < 0 {
		slot = len(c.timers)
		c.timers = append(c.timers, timer{name: e.Timer, woken: fsm.Woken{Timer: e.Timer}})
	}

	c.timers[slot].gen++

	if e.After < 0 {
		return
	}

	// Round up, because a timer that fired early would be set again for the remainder, which is no virtual time at all.
	w.queue.push(event{
		at:     w.now + (e.After + timeResolution - 1).Truncate(timeResolution),
		client: c.index,
		kind:   onTimer,
		arg:    uint64(slot)<<32 | uint64(c.timers[slot].gen),
		idle:   isPeriodicTimer(e.Timer),
	})
}

// fireTimer wakes the state machine of a client, unless the timer has been replaced or the process has exited.
func (w *World) fireTimer(c *client, e event) {
	slot := &c.timers[e.arg>>32]
	if c.stateMachine == nil || slot.gen != uint32(e.arg) || (slot.name == heartbeatTimer && w.skipHeartbeats(c)) {
		return
	}

	if slot.name == checkTimer {
		w.lastCheck = w.now
	}

	w.stepClient(c, slot.woken)
}

// cancelTimers invalidates every timer of a process that has exited.
func (c *client) cancelTimers() {
	for i := range c.timers {
		c.timers[i].gen++
	}
}

// applyManagerEffect executes an effect that only the manager can return.
func (w *World) applyManagerEffect(e fsm.Effect) {
	switch e := e.(type) {
	case manager.Answer:
		w.recordAnswer(e)
	case manager.Changed:
		w.observeManagerChange(e)
	case manager.AppChanged:
		w.truth.stale = true
	case manager.Ponged:
		w.addTrace(trace.Entry{Kind: trace.Machine, Path: e.Machine, Words: "agent answered"})
	case manager.CreateMachine:
		w.createMachine(e)
	case manager.TerminateMachine:
		w.terminateMachine(e)
	case manager.QueryMachine:
		w.queryMachine(e)
	default:
		w.applyAutomationEffect(e)
	}
}

func (w *World) recordAnswer(a manager.Answer) {
	w.answers[a.ID] = a.Errors
	for _, err := range a.Errors {
		w.recordRefusal("", i18n.FromError(err))
	}
}

// recordRefusal records that a request was refused.
func (w *World) recordRefusal(path string, words i18n.Text) {
	w.refusedCount++
	w.addTrace(trace.Entry{Kind: trace.Operation, Path: path, Words: i18n.Textf("refused: %s", words), Problem: true})
}
