// Package simulator runs a whole deployment in virtual time.
//
// The manager and the agents are the state machines that also run on real machines. Machines, networks, recipes and the
// broker are simulated.
package simulator

import (
	"fmt"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/bus/memory"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// Options configure a world. The same model, options and calls produce the same trace, byte for byte.
type Options struct {
	Seed    uint64
	Profile *profile.Profile // nil for default durations
	// Wire encodes and decodes every message as JSON. Otherwise the immutable values are passed directly.
	Wire bool
	// Heartbeat is the interval of heartbeats and checks. The default is 5 s.
	Heartbeat time.Duration
	// EarlierAgents makes agents announce the protocol before message.SyncProtocol, so their services restart
	// immediately.
	EarlierAgents bool
	// Messages records every message in the trace, not only its consequences.
	Messages bool
	// Strict copies the journal of an agent at each Save, as a disk would. Otherwise the journal is read at the moment
	// of a crash. This is faster, and gives the same result if the state machines save all their changes.
	Strict bool
	// Limits are the initial limits of rules, as the preferences of the application set them.
	Limits manager.SetLimits
	// Recipes are the files of the application. They only determine what an upgrade does, and are never run.
	Recipes []manager.Recipe
	// Targets are the properties of the default targets, by component. They only say which machines have volumes.
	Targets map[string]map[string]string
	// Persistent lists the components whose images keep their data in volumes, regardless of the storage of their
	// machines.
	Persistent []string
	// Heals makes the manager create destroyed machines again, as it does in an environment on a container engine.
	Heals bool
	// SkipsRepeats leaves out the messages that tell nothing new: the heartbeats of healthy agents, exports that an
	// importer already has, and the confirmations that rules await from all agents. The cost of a fault then depends on
	// what it affects, and not on the size of the application. Only the times of events differ, by a few seconds.
	SkipsRepeats bool
	// Abandon is called periodically. Once it returns true, the world has no more events. It may be nil.
	Abandon func() bool

	// Scenario is the scenario that Run executes. The default is scenario.Default. New ignores it.
	Scenario *scenario.Story
	// Until stops Run at this virtual time, even if steps of the scenario remain. Zero means no limit. New ignores it.
	Until time.Duration
}

// Epoch is the wall-clock time at virtual time zero. It never appears in a trace.
var Epoch = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

// World is a simulation: machines, agents, a broker and a manager, all in memory. Only one goroutine may use it.
type World struct {
	options   Options
	app       string
	files     *model.Application
	traits    map[string]model.Traits // see Release
	now       time.Duration
	queue     eventQueue
	steps     int // number of events handled by state machines
	handled   int // number of events taken from the queue
	deeds     []Deed
	abandoned bool // see Options.Abandon

	hasClusterKeys bool // whether any of the traits describes a cluster

	broker            memory.Broker
	clients           []*client // clients[0] is the manager
	queueOwners       []int32   // index of the client that owns each queue, at memory.Queue-1
	agents            map[string]*client
	manager           *manager.Manager
	graph             *model.Graph
	machineCount      int // number of created machines, used for their addresses
	operationCount    int // number of operations, used for their IDs
	wanted            map[string]lifecycle.State
	typeNames         map[string][]string
	brokerUnreachable bool // whether the broker is unreachable for all clients
	brokerStopped     bool // whether the broker is stopped
	// outageGen is incremented when the broker stops, so that a start scheduled for an earlier stop is ignored.
	outageGen uint64
	// reconnectDeadline is the time until which the manager waits for agents to reconnect.
	reconnectDeadline time.Duration
	lastCheck         time.Duration // when the manager last counted the missed heartbeats

	truth           groundTruth
	audit           audit
	trace           trace.Trace
	broken          []property.Broken
	answers         map[string][]error
	externalActions []manager.Outside // the messages and files that commands have asked for
	pastUsages      []Usage           // usage of the machines that are gone
	loads           []*simulatedLoad
	polls           []*polledCheck
	refusedCount    int           // number of operations that the manager or an agent refused
	lastActivity    time.Duration // time of the last event that was not a heartbeat
}

// New returns a world that contains the application with nothing deployed, at virtual time 0.
func New(app *model.Application, o Options) *World {
	if o.Heartbeat <= 0 {
		o.Heartbeat = 5 * time.Second
	}

	w := &World{
		options:   o,
		app:       app.Descriptor.Name,
		files:     app,
		graph:     app.Graph,
		traits:    app.Traits,
		agents:    map[string]*client{},
		wanted:    map[string]lifecycle.State{},
		typeNames: map[string][]string{},
		answers:   map[string][]error{},
	}

	w.hasClusterKeys = services.HasClusterKeys(app.Traits)
	w.truth.byPath = map[string]*instance{}
	w.truth.hasStarted = map[string]bool{}
	w.audit.runs = map[string]*action{}
	w.audit.lastChange = map[string]change{}
	w.audit.loadScripts(app.Scripts)
	w.manager = manager.New(o.managerConfig(fmt.Sprintf("manager/%d", o.Seed)))

	c := w.newClient("", w.manager)
	w.applyEffects(c, w.manager.Start(w.clock()))
	c.link.connected = true
	c.link.open = true
	c.queue = w.declareQueue(c)
	w.stepClient(c, fsm.Connected{})
	w.submitOperation(manager.Create{Template: app, Recipes: o.Recipes})

	if o.Limits.Limited {
		w.submitOperation(o.Limits)
	}

	w.truth.stale = true
	return w
}

// managerConfig returns the settings of a manager process.
func (o Options) managerConfig(epoch string) manager.Config {
	return manager.Config{
		Epoch:            epoch,
		CheckEvery:       o.Heartbeat,
		Pretend:          true,
		Heals:            o.Heals,
		RulesSkipBarrier: o.SkipsRepeats,
	}
}

// RestartManager replaces the manager with a new process, which only has the state that the previous process stored
// (LC-110).
func (w *World) RestartManager() {
	w.forEachClient(w.resumeHeartbeats)

	c := w.clients[0]
	c.cancelTimers()
	cfg := w.options.managerConfig(fmt.Sprintf("manager/%d@%d", w.options.Seed, w.steps))
	w.manager = manager.Restore(cfg, w.manager.Journal())
	c.stateMachine = w.manager
	w.lastActivity = w.now
	w.applyEffects(c, w.manager.Start(w.clock()))
	w.stepClient(c, w.manager.Restored())

	if c.link.connected {
		w.stepClient(c, fsm.Connected{})
	}
}

// Now returns the current virtual time.
func (w *World) Now() time.Duration { return w.now }

// clock returns the wall-clock time that the state machines get.
func (w *World) clock() time.Time { return Epoch.Add(w.now) }

// Events returns the number of events that the state machines have handled so far.
func (w *World) Events() int { return w.steps }

// Do sends an operation to the manager at the current virtual time and returns its id. The trace shows the result.
func (w *World) Do(op manager.Op) string {
	w.recordDeed(Deed{Op: op})
	w.addTrace(trace.Entry{Kind: trace.Operation, Words: operation.Text(op)})

	id := w.submitOperation(op)
	if len(w.answers[id]) > 0 {
		return id
	}

	w.trackOperation(op)
	return id
}

// trackOperation updates the requested states, the audit and the checks after the manager has accepted an operation.
func (w *World) trackOperation(op manager.Op) {
	w.recordWanted(op)
	if _, changed := op.(manager.SetScripts); changed {
		w.audit.loadScripts(w.Automation().Scripts)
		for _, load := range w.loads {
			w.updatePolls(load)
		}
	}
}

// submitOperation passes an operation to the manager and returns its ID.
func (w *World) submitOperation(op manager.Op) string {
	w.operationCount++
	id := fmt.Sprintf("operation-%d", w.operationCount)
	w.lastActivity = w.now
	w.stepClient(w.clients[0], manager.Do{ID: id, App: w.app, Op: op})
	return id
}

// Refused returns the errors of a refused operation, or none if the operation was accepted.
func (w *World) Refused(id string) []error { return w.answers[id] }

// Step handles the next event. It returns false if there is none.
func (w *World) Step() bool {
	shouldAsk := w.options.Abandon != nil && w.handled%64 == 63
	if w.abandoned || (shouldAsk && w.options.Abandon()) {
		w.abandoned = true
		w.queue = eventQueue{}
		return false
	}

	busy := w.queue.busy

	e, ok := w.queue.pop()
	if !ok {
		return false
	}

	w.handled++
	w.now = max(w.now, e.at)
	// A long operation has finished, which counts as activity because a new agent sends messages soon.
	if w.queue.busy < busy {
		w.lastActivity = w.now
	}

	w.handleEvent(e)
	w.updateVisitor()

	if w.audit.checker != nil {
		w.checkInvariants()
	}

	return true
}

// Abandoned reports whether Options.Abandon has stopped the world. Its state is then meaningless.
func (w *World) Abandoned() bool { return w.abandoned }

// Next returns the virtual time of the next event, or false if there is none.
func (w *World) Next() (at time.Duration, ok bool) { return w.queue.nextTime() }

// Run handles all events up to a virtual time, and sets the clock to it.
func (w *World) Run(until time.Duration) {
	for {
		at, ok := w.queue.nextTime()
		if !ok || at > until {
			break
		}
		w.Step()
	}

	w.now = max(w.now, until)
}

// Settle runs until only heartbeats and checks are left, or until the limit in virtual time. It reports whether the
// world settled. A world at rest is observed for a while, because the manager notices a dead machine only by missing
// heartbeats.
func (w *World) Settle(limit time.Duration) bool {
	w.lastActivity = w.now
	for {
		if quiet := w.quietTime(); w.queue.busy == 0 && quiet >= 5*w.options.Heartbeat && quiet >= w.quietPeriod() {
			if !w.hasMessagesInTransit() && !w.manager.HasScheduledWork() {
				return true
			}

			if !w.audit.jobHasRun { // A job may be working at the end of each quiet period.
				w.lastActivity = w.now
			}
		}

		at, ok := w.queue.nextTime()
		if !ok {
			return true
		}

		if at > limit {
			w.now = max(w.now, limit)
			return false
		}

		w.Step()
	}
}

// AtRest reports whether only heartbeats and checks have happened for so long that nothing else will happen.
func (w *World) AtRest() bool {
	isQuiet := w.queue.busy == 0 && w.quietTime() >= w.quietPeriod()
	return isQuiet && !w.hasMessagesInTransit() && !w.manager.HasScheduledWork()
}

// quietTime returns how long nothing has happened and the manager has not been waiting for an agent.
func (w *World) quietTime() time.Duration { return w.now - max(w.lastActivity, w.reconnectDeadline) }

// steadyPeriod is how long nothing must change under a load before the rules count as having found the right number of
// instances.
const steadyPeriod = 20 * time.Minute

// quietPeriod returns how long nothing must happen in a settled world. It is long enough for the manager to miss
// heartbeats, and for the slowest link to deliver.
func (w *World) quietPeriod() time.Duration {
	slowest := time.Duration(0)
	for _, c := range w.clients {
		slowest = max(slowest, c.link.delay+c.link.jitter)
	}

	period := 5*w.options.Heartbeat + 4*slowest
	if len(w.polls) > 0 {
		period = max(period, steadyPeriod)
	}

	return period
}

// hasMessagesInTransit reports whether a message other than a heartbeat is on its way to a client that will receive it.
func (w *World) hasMessagesInTransit() bool {
	for _, c := range w.clients {
		if !c.link.open || c.link.drop >= 1 {
			continue
		}
		if c.link.hasPendingTraffic() {
			return true
		}

		for m := range w.broker.Waiting(c.queue) {
			if c.stateMachine != nil && !isPeriodicMessage(m) {
				return true
			}
		}
	}

	return false
}

// Trace returns the trace so far. Entries are only appended.
func (w *World) Trace() *trace.Trace { return &w.trace }

// Statuses returns the state of the instances as the manager knows it.
func (w *World) Statuses() []manager.Status { return w.manager.Statuses(w.app) }

// NotRunning returns the sorted paths of the instances that the manager does not know to be running.
func (w *World) NotRunning() []string { return w.manager.NotRunning(w.app) }

// Reshapes returns how often an instance has been added or removed since the creation of the application.
func (w *World) Reshapes() int { return w.truth.reshapes }

// Graph returns the graph of the manager.
func (w *World) Graph() *model.Graph { return w.manager.Graph(w.app) }

// Automation returns the commands and rules of the manager.
func (w *World) Automation() manager.Automation { return w.manager.Automation(w.app) }

// Recovering returns the result of manager.Manager.Recovering for the application.
func (w *World) Recovering() bool { return w.manager.Recovering(w.app) }

// Barrier returns whether the application has settled.
func (w *World) Barrier() barrier.Result { return w.manager.Barrier(w.app) }

// Rollout returns the last rollout of the application.
func (w *World) Rollout() manager.RolloutStatus { return w.manager.Rollout(w.app) }

// RolloutBegun returns the number of steps that the last rollout has begun.
func (w *World) RolloutBegun() int { return w.manager.RolloutBegun(w.app) }

// Status returns the status of the instance at path as the manager knows it, or the zero value if there is none.
func (w *World) Status(path string) manager.Status {
	st, _ := w.manager.Status(w.app, path)
	return st
}

// Instances returns the root instances of the manager.
func (w *World) Instances() []*model.Instance { return w.manager.Instances(w.app) }

// Broken returns the properties that have been violated so far, without duplicates.
func (w *World) Broken() []property.Broken { return w.broken }

// handleEvent passes an event to the handler for its kind.
func (w *World) handleEvent(e event) {
	c := w.clients[e.client]
	if c.paused && e.kind.happensOnMachine() {
		c.deferredEvents = append(c.deferredEvents, e)
		return
	}

	switch e.kind {
	case onTimer:
		w.fireTimer(c, e)
	case onBrokerArrival:
		w.deliverToBroker(c, e.arg)
	case onClientArrival:
		w.deliverToClient(c, e.arg)
	case onRecipeEnded:
		w.finishRecipe(c, e.arg)
	case onService:
		w.handleServiceEvent(c, e.arg)
	case onConnect:
		w.connectClient(c, e.arg)
	case onLost:
		w.reportUnreachable(c, e.arg)
	case onBrokerStart:
		if w.brokerStopped && w.outageGen == e.arg {
			w.startBroker()
		}
	case onExternalAction:
		w.runExternalAction(e.arg)
	case onPoll:
		w.runPoll(int(e.arg))
	case onPromotionDue:
		w.truth.markAllClusters()
	default:
		w.handleMachineEvent(c, e)
	}
}

func (w *World) noteProblem(path string, text i18n.Text) {
	w.addTrace(trace.Entry{Kind: trace.Note, Path: path, Words: text, Problem: true})
}

// addTrace adds an entry to the trace at the current time.
func (w *World) addTrace(e trace.Entry) {
	e.At = w.now
	w.trace.Add(e)
}
