// Package fsmtest connects a manager with its agents in one goroutine, for tests of both.
//
// Messages go through one queue for each pair of sender and receiver, first in, first out. The test can choose which
// queue delivers next. The package contains no rule of the life cycle and no realistic timing; the simulator is for
// that.
package fsmtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// App is the name of the application that New creates.
const App = "app"

// Harness is a manager with the agents of the machines that it created.
type Harness struct {
	Manager *manager.Manager
	Agents  map[string]*agent.Agent // keyed by Key
	Now     time.Time
	// Next chooses which of the n queues delivers next. If it is nil, the first queue does.
	Next func(n int) int
	// Slow is the key of an agent whose connection is slow: each of its messages reaches the broker only when all
	// queues are empty.
	Slow string
	// Recipe returns the result of a recipe. If it is nil, all recipes succeed.
	Recipe func(r agent.Run) agent.Ended
	// Ready reports whether a service is ready as soon as it is started. If it is nil, all services are. The test can
	// Inject a ServiceChanged later.
	Ready func(path string) bool
	// Probes is the result that the checks of all instances measure. If it is nil, they measure a value that raises no
	// event.
	Probes *agent.ProbesRead
	// Hold keeps recipes running until the test calls End.
	Hold bool
	// Create, Setup and Terminate return the reason why a machine cannot be created, set up or terminated, or "" for
	// success. A nil function always succeeds.
	Create, Setup, Terminate func(path string) string
	// Configure changes the configuration of an agent before it starts.
	Configure func(c *agent.Config)
	// Answers, Finished and Changes collect the manager's notifications for users, in order.
	Answers  []manager.Answer
	Finished []manager.Finished
	Changes  []manager.Changed
	// Runs are the executed recipes, as "op path".
	Runs []string
	// Sent are the published messages.
	Sent []*message.Envelope
	// Effects are the requests for machines: "create path", "terminate path", "query path".
	Effects []string
	// Duplicate is the number of extra times that each message is delivered.
	Duplicate int
	// Query answers the manager's question whether a machine is running. If it is nil, the manager gets no answer.
	Query func(path string) manager.Running
	// Took is called after each step of the manager, and returns the effects to execute. If it is nil, all effects are
	// executed.
	Took func(ev fsm.Event, effects []fsm.Effect) []fsm.Effect
	// Wrong lists violations found by the harness, such as a second machine for one instance.
	Wrong []string

	// queues holds the undelivered events for each pair of sender and receiver.
	queues        map[string][]queuedEvent
	subscribers   map[message.Target]map[string]bool // the set of subscribers of each target
	timers        map[string]time.Time               // by receiver and timer, separated by a line break
	heldRecipeIDs map[string]uint64                  // ID of the running recipe, by agent
	heldRecipes   map[string]agent.Run
	epochs        map[string]string         // by agent
	journalEpochs map[*agent.Journal]string // the epoch of the agent that wrote each journal
	boots         int
	asked         int
	// machines contains the generation of each existing machine, by application and path.
	machines  map[string]int
	published []fsm.Publish // the messages of Sent, with their targets
	delayed   []fsm.Publish // the messages of the Slow agent that have not reached the broker yet
}

type queuedEvent struct {
	to string // "manager", or the key of an agent
	ev fsm.Event
}

const toManager = "manager"

// Key returns the key of an agent in Agents.
func Key(app, path string) string { return app + " " + path }

// New returns a harness with one application, nothing deployed.
func New(t *model.Application) *Harness {
	b := &Harness{
		Manager:       manager.New(manager.Config{Epoch: "manager", CheckEvery: 5 * time.Second, Pretend: true}),
		Agents:        map[string]*agent.Agent{},
		Now:           time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC),
		queues:        map[string][]queuedEvent{},
		subscribers:   map[message.Target]map[string]bool{},
		timers:        map[string]time.Time{},
		heldRecipeIDs: map[string]uint64{},
		heldRecipes:   map[string]agent.Run{},
		machines:      map[string]int{},
		epochs:        map[string]string{},
		journalEpochs: map[*agent.Journal]string{},
	}

	b.applyEffects(toManager, b.Manager.Start(b.Now))
	b.stepManager(fsm.Connected{})

	if t != nil {
		b.DoIn(App, manager.Create{Template: t})
	}

	return b
}

// Do sends an operation for the application App to the manager, and returns the errors in its answer.
func (b *Harness) Do(op manager.Op) []error { return b.DoIn(App, op) }

// DoIn is like Do, but for the given application.
func (b *Harness) DoIn(app string, op manager.Op) []error {
	b.asked++
	id := fmt.Sprintf("do-%d", b.asked)
	b.stepManager(manager.Do{ID: id, App: app, Op: op})
	for _, a := range b.Answers {
		if a.ID == id {
			return a.Errors
		}
	}

	return nil // the manager was killed before it answered
}

// stepManager applies an event to the manager, and executes the resulting effects.
func (b *Harness) stepManager(ev fsm.Event) {
	effects := b.Manager.Step(b.Now, ev)
	if b.Took != nil {
		effects = b.Took(ev, effects)
	}
	b.applyEffects(toManager, effects)
}

// KillManager replaces the manager with next. Pending target events and timers of the old manager are lost. If lose is
// true, its undelivered messages are lost too. The caller creates next and applies its recovery events.
func (b *Harness) KillManager(next *manager.Manager, lose bool) {
	b.Manager = next
	delete(b.queues, "target -> "+toManager)
	delete(b.timers, toManager+"\nflush")
	for _, key := range slices.Sorted(maps.Keys(b.queues)) {
		if lose && strings.HasPrefix(key, toManager+" -> ") {
			delete(b.queues, key)
		}
	}
}

// Machines returns the existing machines, sorted, as "app path".
func (b *Harness) Machines() []string { return slices.Sorted(maps.Keys(b.machines)) }

// Settle delivers messages until all queues are empty. Timers do not fire.
func (b *Harness) Settle() {
	for n := 0; b.Move(); n++ {
		if n > 1_000_000 {
			panic("the harness does not settle")
		}
	}
}

// Move delivers one message. It returns false if there is none.
func (b *Harness) Move() bool {
	keys := slices.Sorted(maps.Keys(b.queues))
	if len(keys) == 0 && len(b.delayed) > 0 {
		b.route(b.Slow, b.delayed[0])
		b.delayed = b.delayed[1:]
		return true
	}

	if len(keys) == 0 {
		return false
	}

	at := 0
	if b.Next != nil {
		at = b.Next(len(keys))
	}

	key := keys[at]
	e := b.queues[key][0]

	b.queues[key] = b.queues[key][1:]
	if len(b.queues[key]) == 0 {
		delete(b.queues, key)
	}

	b.deliver(e)
	return true
}

func (b *Harness) deliver(e queuedEvent) {
	if e.to == toManager {
		b.stepManager(e.ev)
	} else if a := b.Agents[e.to]; a != nil {
		b.applyEffects(e.to, a.Step(b.Now, e.ev))
	}
}

// Advance moves the clock forward and fires the timers that are due, in order.
func (b *Harness) Advance(d time.Duration) {
	end := b.Now.Add(d)
	for b.Settle(); b.Tick(end.Sub(b.Now)); {
		b.Settle()
	}
}

// Tick advances the clock until the next timer has fired, but at most by d. It returns true if a timer has fired.
func (b *Harness) Tick(d time.Duration) bool {
	key := b.nextDueTimer(b.Now.Add(d))
	if key == "" {
		b.Now = b.Now.Add(d)
		return false
	}

	b.Now = b.timers[key]
	delete(b.timers, key)
	listener, timer, _ := strings.Cut(key, "\n")
	b.deliver(queuedEvent{listener, fsm.Woken{Timer: timer}})

	return true
}

// nextDueTimer returns the key of the earliest timer that expires at or before end, or "" if there is none.
func (b *Harness) nextDueTimer(end time.Time) string {
	best := ""
	for _, key := range slices.Sorted(maps.Keys(b.timers)) {
		if at := b.timers[key]; !at.After(end) && (best == "" || at.Before(b.timers[best])) {
			best = key
		}
	}
	return best
}

// End completes the held recipe of a machine with the result e. It returns false if no recipe was running.
func (b *Harness) End(path string, e agent.Ended) bool {
	key := Key(App, path)
	id, ok := b.heldRecipeIDs[key]
	if !ok {
		return false
	}

	delete(b.heldRecipeIDs, key)
	e.ID = id

	if r := b.heldRecipes[key]; r.Op == lifecycle.Start && !e.Failed() {
		b.notifyIfReady(key, r.View)
	}

	b.deliver(queuedEvent{key, e})
	return true
}

// Running returns the recipe that is running on a machine as "op path", or "" if there is none.
func (b *Harness) Running(path string) string {
	if r, ok := b.heldRecipes[Key(App, path)]; ok && b.heldRecipeIDs[Key(App, path)] == r.ID {
		return r.Op.String() + " " + r.View.Path
	}
	return ""
}

// Kill terminates an agent without a graceful shutdown. It returns the journal with which a new agent can be booted.
func (b *Harness) Kill(path string) *agent.Journal {
	key := Key(App, path)
	j := b.Agents[key].Journal()
	b.journalEpochs[j] = b.epochs[key]
	b.removeAgent(key)
	return j
}

// removeAgent removes an agent together with its held recipe and its timers.
func (b *Harness) removeAgent(key string) {
	delete(b.Agents, key)
	delete(b.heldRecipeIDs, key)
	for _, k := range slices.Sorted(maps.Keys(b.timers)) {
		if strings.HasPrefix(k, key+"\n") {
			delete(b.timers, k)
		}
	}
}

// Boot starts an agent.
func (b *Harness) Boot(app, path string, boot string, j *agent.Journal) {
	b.boots++
	c := agent.Config{
		App:         app,
		Scope:       path,
		Address:     fakeAddress(path),
		Epoch:       fmt.Sprintf("epoch-%d", b.boots),
		BootID:      boot,
		Heartbeat:   5 * time.Second,
		AnswerEvery: -1, // no time passes during Settle
	}

	key := Key(app, path)
	c.Epoch = message.NextEpoch(b.journalEpochs[j], c.Epoch)

	if b.Configure != nil {
		b.Configure(&c)
	}

	b.epochs[key] = c.Epoch
	a := agent.New(c, j)
	b.Agents[key] = a
	b.applyEffects(key, a.Start(b.Now))
	b.applyEffects(key, a.Step(b.Now, fsm.Connected{}))
}

func fakeAddress(path string) string {
	return "10.0.0." + fmt.Sprint(len(path)) + strings.ReplaceAll(path, "/", ".")
}

// Inject delivers an event to an agent.
func (b *Harness) Inject(path string, ev fsm.Event) { b.deliver(queuedEvent{Key(App, path), ev}) }

// InjectManager applies an event to the manager.
func (b *Harness) InjectManager(ev fsm.Event) { b.stepManager(ev) }

// State returns the state of an instance as known to the manager.
func (b *Harness) State(path string) lifecycle.State {
	s, _ := b.Manager.Status(App, path)
	return s.State
}

// States returns all states known to the manager, as "path STATE" lines.
func (b *Harness) States() string {
	var lines []string
	for _, s := range b.Manager.Statuses(App) {
		lines = append(lines, s.Path+" "+s.State.String())
	}
	return strings.Join(lines, "\n")
}

// applyEffects executes the effects of the manager or of the agent with the key from.
func (b *Harness) applyEffects(from string, effects []fsm.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case fsm.Publish:
			if from == b.Slow {
				b.delayed = append(b.delayed, e)
			} else {
				b.route(from, e)
			}

		case fsm.Bind:
			if b.subscribers[e.To] == nil {
				b.subscribers[e.To] = map[string]bool{}
			}
			b.subscribers[e.To][from] = true

		case fsm.Unbind:
			delete(b.subscribers[e.To], from)

		case fsm.Wait:
			b.setTimer(from, e)

		case agent.Run:
			b.runRecipe(from, e)

		case agent.Cancel:
			delete(b.heldRecipeIDs, from)
			b.enqueue(from, from, agent.Ended{ID: e.ID, ExitCode: -1, Error: "killed"})

		case agent.ReadProbes:
			read := agent.ProbesRead{Measured: true}
			if b.Probes != nil {
				read = *b.Probes
			}
			read.ID = e.ID
			b.enqueue(from, from, read)

		case agent.Adopt:
			b.notifyIfReady(from, e.View)

		case agent.Respawn:
			b.notifyIfReady(from, e.View)

		case agent.Exit:
			b.removeAgent(from)

		default:
			b.applyManagerEffect(e)
		}
	}
}

// applyManagerEffect executes an effect that only the manager produces: a notification, or a request to a target.
func (b *Harness) applyManagerEffect(e fsm.Effect) {
	switch e := e.(type) {
	case manager.Answer:
		b.Answers = append(b.Answers, e)

	case manager.Finished:
		b.Finished = append(b.Finished, e)

	case manager.Changed:
		b.Changes = append(b.Changes, e)

	case manager.CreateMachine:
		b.createMachine(e)

	case manager.TerminateMachine:
		b.terminateMachine(e)

	case manager.QueryMachine:
		b.Effects = append(b.Effects, "query "+e.Path)

		if b.Query != nil {
			b.enqueue("target", toManager, manager.MachineSeen{
				App:     e.App,
				Path:    e.Path,
				Gen:     e.Gen,
				Running: b.Query(e.Path),
			})
		}
	}
}

// createMachine creates a machine. It does so only once for each generation, because targets are idempotent.
func (b *Harness) createMachine(e manager.CreateMachine) {
	b.Effects = append(b.Effects, "create "+e.Path)

	key := Key(e.App, e.Path)
	gen, there := b.machines[key]
	if there && gen != e.Gen {
		b.Wrong = append(b.Wrong, fmt.Sprintf("%s has two machines, of the generations %d and %d", key, gen, e.Gen))
	}

	reason := ""
	if b.Create != nil && !there {
		reason = b.Create(e.Path)
	}

	b.enqueue("target", toManager, manager.MachineCreated{
		App:       e.App,
		Path:      e.Path,
		Gen:       e.Gen,
		MachineID: fmt.Sprintf("m%d", e.Gen),
		Error:     i18n.Raw(reason),
	})

	if reason == "" {
		configured := manager.MachineConfigured{App: e.App, Path: e.Path, Gen: e.Gen}
		if b.Setup != nil {
			configured.Error = i18n.Raw(b.Setup(e.Path))
		}
		b.enqueue("target", toManager, configured)
	}

	if reason == "" && !there {
		if successor := Key(e.App, e.Successor); b.Agents[successor] != nil { // Its agent continues for this machine.
			b.deliver(queuedEvent{successor, agent.Stopping{Reason: message.Shutdown}})
		}

		b.machines[key] = e.Gen
		b.Boot(e.App, e.Path, fmt.Sprintf("boot-%d", e.Gen), nil)
	}
}

// terminateMachine removes a machine with its agent and its subscriptions, and queues the MachineTerminated event for
// the manager. The machine stays if it has another generation, or if the Terminate hook returns a reason, which becomes
// the error of the event.
func (b *Harness) terminateMachine(e manager.TerminateMachine) {
	b.Effects = append(b.Effects, "terminate "+e.Path)
	reason := ""
	if b.Terminate != nil {
		reason = b.Terminate(e.Path)
	}

	if key := Key(e.App, e.Path); reason == "" && b.machines[key] == e.Gen {
		delete(b.machines, key)
		b.removeAgent(key)
		for _, listeners := range b.subscribers {
			delete(listeners, key)
		}
	}

	b.enqueue("target", toManager, manager.MachineTerminated{
		App:   e.App,
		Path:  e.Path,
		Gen:   e.Gen,
		Error: i18n.Raw(reason),
	})
}

// route records a published message, and queues it for each of its receivers.
func (b *Harness) route(from string, p fsm.Publish) {
	b.Sent = append(b.Sent, p.Msg)
	b.published = append(b.published, p)

	listeners := b.subscribers[p.To]
	if p.To.Kind == message.ToAgent {
		listeners = map[string]bool{Key(p.To.App, p.To.Path): true}
	}

	for _, to := range slices.Sorted(maps.Keys(listeners)) {
		for range 1 + b.Duplicate {
			b.enqueue(from, to, fsm.Delivered{Msg: p.Msg})
		}
	}
}

// enqueue appends an event to the queue from one party to another.
func (b *Harness) enqueue(from, to string, ev fsm.Event) {
	key := from + " -> " + to
	b.queues[key] = append(b.queues[key], queuedEvent{to, ev})
}

// setTimer starts the timer of a party, or cancels it if the delay is negative.
func (b *Harness) setTimer(from string, w fsm.Wait) {
	key := from + "\n" + w.Timer
	if w.After < 0 {
		delete(b.timers, key)
		return
	}
	b.timers[key] = b.Now.Add(w.After)
}

// runRecipe records a recipe and queues its result. With Hold, the recipe keeps running until End is called.
func (b *Harness) runRecipe(from string, r agent.Run) {
	b.Runs = append(b.Runs, r.Op.String()+" "+r.View.Path)

	if b.Hold {
		b.heldRecipeIDs[from] = r.ID
		b.heldRecipes[from] = r
		return
	}

	ended := agent.Ended{}
	if b.Recipe != nil {
		ended = b.Recipe(r)
	}

	ended.ID = r.ID
	b.enqueue(from, from, ended)

	if r.Op == lifecycle.Start && !ended.Failed() {
		b.notifyIfReady(from, r.View)
	}
}

// notifyIfReady tells an agent that a service is ready, unless Ready says otherwise.
func (b *Harness) notifyIfReady(key string, v agent.View) {
	if v.Policy.Service() && (b.Ready == nil || b.Ready(v.Path)) {
		b.enqueue(key, key, agent.ServiceChanged{Path: v.Path, State: agent.ServiceReady})
	}
}
