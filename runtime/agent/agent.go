// Package agent implements the state machine of the process that manages one machine.
package agent

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Config contains the identity and the settings of an agent.
type Config struct {
	// Domain is the namespace of the agent's manager. The default is "default".
	Domain string
	// App is the name of the application that the agent belongs to.
	App string
	// Scope is the path of the agent's scoped instance.
	Scope string
	// Address is the address of the agent's machine. Heartbeats announce it.
	Address string
	// Epoch is chosen at random each time the process starts.
	Epoch string
	// BootID changes when the machine reboots.
	BootID string
	// Version is the version of the agent program. Heartbeats announce it.
	Version string
	// Heartbeat is the interval between two heartbeats. The default is 60 s.
	Heartbeat time.Duration
	// ResyncGrace is how long the imports received by a previous process may stay unconfirmed (LC-104). The default is
	// two heartbeat intervals.
	ResyncGrace time.Duration
	// AnswerEvery is the time between two answers to a burst of requests for one prefix. An answer reaches all
	// importers (MS-22), so requests within this time share one answer. The first request is answered immediately. The
	// default is 1 s, and a negative value disables the limit.
	AnswerEvery time.Duration
	Cascade     Cascade
	OnReboot    OnReboot
	// Installers lists the installers that have a plugin, in any letter case (LC-12). If it is empty, every installer
	// has one.
	Installers []string
	// Transfer means that the effect handler can transfer files: it executes CheckFiles, StoreChunk, WriteProbes and
	// RunScripts. It is false where recipes are only simulated, and the agent then assumes that all files exist.
	Transfer bool
	// Probes means that the effect handler runs probes: it executes Monitor.
	Probes bool
	// MaxRecipeBytes limits the total size of the files of one request (MS-65). The default is message.MaxRequestSize.
	MaxRecipeBytes int64
	// ScriptsOnRestart runs the scripts of the target again when the agent process restarts.
	ScriptsOnRestart bool
	// EndsWithMachine means that a container engine stops the machine together with the agent, and may run a second
	// instance of that machine.
	EndsWithMachine bool `json:",omitempty"`
}

// Cascade selects whose recipes run when a parent stops (LC-45).
type Cascade uint8

// The values of Cascade.
const (
	ParentOnly Cascade = iota
	DeepestFirst
)

// OnReboot selects what happens to started instances after a reboot of the machine (LC-104).
type OnReboot uint8

// The values of OnReboot.
const (
	Restart OnReboot = iota // Stop the instances, then start them again in hierarchical order.
	Trust                   // Assume that the instances are still started.
)

// The names of the timers.
const (
	timerHeartbeat = "heartbeat"
	timerResync    = "resync"
	timerAnswer    = "answer"
	timerFiles     = "files"
	timerOffline   = "offline"
	timerSupersede = "supersede"
	timerTeardown  = "ending"
	timerRetry     = "retry"
	timerEndless   = "retry-endless" // replaces timerRetry when all pending retries are unlimited
)

// Agent is the state machine of an agent. It is not safe for concurrent use: one goroutine owns it.
type Agent struct {
	cfg Config
	persistentState

	ids        message.IDs
	managerSeq uint64                    // sequence number of the last message to the manager
	targetSeqs map[message.Target]uint64 // last sequence number for each other target
	bindCounts map[message.Target]int    // reference count of each binding (MS-11)
	online     bool
	// shuttingDown is set once a shutdown is requested. The agent then starts no new work.
	shuttingDown bool
	// exited is set once the agent has sent its goodbye message.
	exited bool
	// resetting is set during a reset. The agent then sends no heartbeats (LC-90).
	resetting bool
	teardown  teardownPhase
	// protocol0 is set while the log of an agent of protocol 0 is replayed. Such an agent never cancelled a recipe on
	// its own initiative.
	protocol0 bool

	// work is the stack of the remaining steps of the current message. The last element is performed next.
	work    []step
	running runningRecipe
	// recipeFailed is set if a recipe has failed since the current undeployment began.
	recipeFailed bool
	// runCount is the number of recipes that this process has started.
	runCount uint64
	// pause describes what the current message waits for.
	pause pause
	// pauseCount is the number of pauses so far.
	pauseCount uint64
	// hasFiles is set once all files of the current message have arrived.
	hasFiles      bool
	lastHeartbeat *message.AgentHeartbeat
	pendingSync   *pendingSync

	// offlineEvents contains the probe events raised since the connection was lost, keyed by path, handler and event.
	offlineEvents map[[3]string]bool
	// answeredAt holds the time of the last answer for each prefix. Entries older than AnswerEvery may be deleted.
	answeredAt map[string]time.Time
	// unanswered lists the prefixes to answer when timerAnswer fires.
	unanswered []string

	// The remaining fields are valid within one Step. The next Step reuses the array behind effects.
	now           time.Time
	effects       []fsm.Effect
	dirty         bool // whether the journal has changed
	managerTarget message.Target
}

// New creates an agent. journal is the state saved by a previous process, or nil at the first start.
func New(c Config, journal *Journal) *Agent {
	if c.Domain == "" {
		c.Domain = "default"
	}
	if c.Heartbeat <= 0 {
		c.Heartbeat = time.Minute
	}
	if c.ResyncGrace <= 0 {
		c.ResyncGrace = 2 * c.Heartbeat
	}

	a := &Agent{
		cfg:           c,
		ids:           message.NewIDs(c.Epoch, 0),
		managerTarget: message.Manager(c.App),
		targetSeqs:    map[message.Target]uint64{},
		bindCounts:    map[message.Target]int{},
	}

	if c.AnswerEvery == 0 {
		a.cfg.AnswerEvery = time.Second
	}
	if journal != nil {
		a.restore(journal)
	}

	return a
}

// Start returns the initial effects: timers, and an Adopt for each service of a previous process. The bus reports the
// connection later, with fsm.Connected.
func (a *Agent) Start(now time.Time) []fsm.Effect {
	effects := []fsm.Effect{fsm.Wait{Timer: timerHeartbeat, After: a.cfg.Heartbeat}}
	if a.replaced {
		effects = append(effects, fsm.Wait{Timer: timerTeardown})
	} else if a.hasOfflineWork() {
		effects = append(effects, fsm.Wait{Timer: timerOffline, After: brokerWait})
	}

	for _, i := range a.order {
		if a.instances[i].process != noProcess && a.policyOf(i).Service() {
			effects = append(effects, Adopt{View: a.buildView(i)})
		}
	}

	return effects
}

// Step applies one event and returns the effects to execute. Messages are handled one at a time, each to completion,
// in order of arrival (LC-130). If the event changed state that must survive a crash, the first effect is a Save.
func (a *Agent) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	if a.exited {
		return nil
	}

	clear(a.effects)
	a.now = now
	a.dirty = false
	a.effects = append(a.effects[:0], fsm.Save{})
	runs := a.runCount

	if a.isTearingDown() {
		a.handleTeardownEvent(ev)
	} else {
		a.handleEvent(ev)
	}

	if a.isTearingDown() {
		a.continueTeardown()
	} else {
		a.processWork()

		if a.runCount != runs {
			a.supersedeByQueue()
		}

		if !a.restored && !a.exited {
			a.respawnDueServices()
			a.answerPostponed()
		}
	}

	if !a.dirty {
		return a.effects[1:]
	}

	return a.effects
}

// handleEvent passes an event to its handler.
func (a *Agent) handleEvent(ev fsm.Event) {
	switch ev := ev.(type) {
	case fsm.Delivered:
		a.handleDelivered(ev.Msg)
	case Ended:
		a.handleEnded(ev)
	case fsm.Woken:
		a.handleTimer(ev.Timer)
	case fsm.Connected:
		a.handleConnected()
	case fsm.Lost:
		a.handleConnectionLost()
	case Stopping:
		a.handleStopping(ev.Reason)
	case Output:
		a.forwardRecipeOutput(ev)
	default:
		a.handleRareEvent(ev)
	}
}

// handleRareEvent passes the less frequent events to their handlers.
func (a *Agent) handleRareEvent(ev fsm.Event) {
	switch ev := ev.(type) {
	case FilesChecked:
		a.handleFilesChecked(ev)
	case ChunkStored:
		a.handleChunkStored(ev)
	case Written:
		a.handleWritten(ev)
	case LogPart:
		a.reply(ev.For, &ev.Part)
	case Switched:
		a.handleSwitched(ev)
	case Probed:
		a.handleProbed(ev)
	case ProbesRead:
		a.handleProbesRead(ev)
	case Checked:
		a.handleChecked(ev)
	case ProbeNote:
		a.handleProbeNote(ev)
	case ServiceChanged:
		if ev.State == ServicePatched {
			a.handleServicePatched(ev.Path)
		} else {
			a.handleServiceChanged(ev)
		}
	case ServiceOutput:
		a.forwardServiceOutput(ev)
	}
}

// beginShutdown makes the process exit after the current recipe (LC-105). A message that is waiting for its files goes
// back to the queue for the next process, because no work has been done for it.
func (a *Agent) beginShutdown() {
	a.shuttingDown = true
	if a.isWaitingForFiles() {
		a.endPause()
		a.queue = append([]queueItem{{msg: a.current}}, a.queue...)
		a.current = nil
	}
}

// handleConnectionLost marks the agent as offline. It stops the timeout for missing files, because they cannot arrive
// without a connection (MS-65).
func (a *Agent) handleConnectionLost() {
	a.online = false
	a.setResyncTimer(-1)
	if a.isWaitingForFiles() {
		a.emit(fsm.Wait{Timer: timerFiles, After: -1})
	}
}

func (a *Agent) handleTimer(timer string) {
	switch timer {
	case timerHeartbeat:
		a.sendHeartbeat()
		a.emit(fsm.Wait{Timer: timerHeartbeat, After: a.cfg.Heartbeat})
	case timerResync:
		a.queueUnconfirmedImports()
	case timerOffline:
		a.startOffline()
	case timerAnswer:
		a.answerDelayedRequests()
	case timerFiles:
		a.handleFileTimeout()
	case timerSupersede:
		a.supersedeByQueue()
	}
}

// emit adds an effect to the result of the current Step.
func (a *Agent) emit(e fsm.Effect) { a.effects = append(a.effects, e) }

// fillEnvelope sets the body and the header fields of an envelope. It records the current message as the cause.
func (a *Agent) fillEnvelope(e *message.Envelope, body message.Body, seq uint64) {
	*e = message.Envelope{
		ID:     a.ids.Next(),
		Type:   body.Type(),
		Time:   a.now,
		Domain: a.cfg.Domain,
		Body:   body,
		From:   message.From{Kind: message.FromAgent, App: a.cfg.App, Scope: a.cfg.Scope, Epoch: a.cfg.Epoch, Seq: seq},
	}

	if c := a.current; c != nil {
		e.Corr = c.Corr
		e.Cause = c.ID
		e.Trace = c.Trace
	}
}

// send sends a message to the manager.
func (a *Agent) send(body message.Body) {
	a.sendInEnvelope(new(message.Envelope), body)
}

// reply sends the manager an answer to a message that is not the current one (LC-131).
func (a *Agent) reply(to *message.Envelope, body message.Body) {
	previous := a.current
	a.current = to
	a.send(body)
	a.current = previous
}

// sendInEnvelope sends a message to the manager in an envelope that the caller allocated.
func (a *Agent) sendInEnvelope(e *message.Envelope, body message.Body) {
	a.managerSeq++
	a.fillEnvelope(e, body, a.managerSeq)
	a.emit(fsm.Publish{To: a.managerTarget, Msg: e})
}

// broadcast sends a message to other agents.
func (a *Agent) broadcast(to message.Target, body message.Body) {
	seq := a.targetSeqs[to] + 1
	a.targetSeqs[to] = seq
	e := new(message.Envelope)
	a.fillEnvelope(e, body, seq)
	a.emit(fsm.Publish{To: to, Msg: e})
}

// sendHeartbeat tells the manager that the agent is alive (LC-90, LC-91). The body is reused as long as its content
// does not change.
func (a *Agent) sendHeartbeat() {
	if !a.online || a.resetting {
		return
	}

	b := message.AgentHeartbeat{
		Address:       a.cfg.Address,
		ModelRequired: a.model == nil,
		ModelRevision: a.revision,
		ModelDigest:   a.modelDigest(),
		BootID:        a.cfg.BootID,
		Version:       a.cfg.Version,
		Protocol:      message.Protocol,
		Queue:         len(a.queue),
		Busy:          a.busyStatus(),
	}

	if a.lastHeartbeat == nil || b.Busy != nil || *a.lastHeartbeat != b {
		changed := b
		a.lastHeartbeat = &changed
	}

	a.managerSeq++
	e := new(message.Envelope)
	a.fillEnvelope(e, a.lastHeartbeat, a.managerSeq)
	e.Corr = ""
	e.Cause = ""
	e.Trace = ""
	e.Expires = a.now.Add(2 * a.cfg.Heartbeat)
	a.emit(fsm.Publish{To: a.managerTarget, Msg: e})
	a.purgeTombstones()
}

// busyStatus describes the running recipe. It returns nil if no recipe is running.
func (a *Agent) busyStatus() *message.Busy {
	if a.running.id == 0 {
		return nil
	}
	return &message.Busy{Path: a.instances[a.running.inst].path, Operation: a.running.op, Since: a.running.since}
}

// handleConnected binds the agent's queue, sends a heartbeat, then sends what the manager and other agents may have
// missed (MS-76, LC-104).
func (a *Agent) handleConnected() {
	a.online = true
	a.offlineEvents = nil
	a.emit(fsm.Bind{To: message.Agent(a.cfg.App, a.cfg.Scope)})

	for _, to := range sortedTargets(a.bindCounts) {
		a.emit(fsm.Bind{To: to})
	}

	wasRestored := a.restored

	if a.awaitsBroker() {
		a.dropImports()
	}
	if wasRestored {
		// This precedes the heartbeat, so that the manager first learns which instances no longer run.
		a.announceRestored()
	}

	a.sendHeartbeat()

	if len(a.pause.missing) > 0 {
		a.requestMissingFiles()
		a.continueTransfer()
	}

	if a.model == nil || wasRestored {
		return
	}

	a.withdrawUnstarted()
	a.requestImports(a.order)
	a.publishStarted()
	a.setResyncTimer(a.cfg.ResyncGrace + exporterReconnectDelay)
}

// exitProcess says goodbye to the manager and tells the effect handler to exit (LC-105).
func (a *Agent) exitProcess(reason string) {
	if a.online {
		a.send(&message.AgentGoodbye{Reason: reason})
	}

	a.emit(fsm.Wait{Timer: timerHeartbeat, After: -1})
	a.emit(Exit{Released: reason == message.Released})
	a.exited = true
}

// rejectMessage rejects the current message with a reason (LC-13).
func (a *Agent) rejectMessage(reason i18n.Text) {
	a.result.Outcome = message.Rejected
	a.result.SetReason(reason)
}

// setOutcome sets the outcome of the current request, unless a failure has already been recorded.
func (a *Agent) setOutcome(o message.Outcome, reason i18n.Text) {
	if a.result.Outcome == message.Done {
		a.result.Outcome = o
		a.result.SetReason(reason)
	}
}

// setState changes the state of an instance and notifies the manager.
func (a *Agent) setState(i int32, to lifecycle.State, reason message.Why) {
	a.instances[i].state = to
	a.reportStatus(i, reason)
}

// reportStatus sends the complete status of an instance to the manager.
func (a *Agent) reportStatus(i int32, reason message.Why) {
	a.dirty = true

	inst := &a.instances[i]
	inst.stateSeq++
	// This is the most frequent message, so the envelope and the body share one allocation.
	p := &struct {
		e message.Envelope
		b message.InstanceChanged
	}{b: message.InstanceChanged{
		Path:         inst.path,
		Status:       inst.state,
		Imports:      inst.allImports(),
		Problem:      inst.problem,
		StateSeq:     inst.stateSeq,
		Why:          reason,
		Outdated:     a.outdatedDigest(i),
		Version:      inst.version,
		Crashes:      inst.crashes,
		NeedsRestart: inst.needsRestart(),
	}}

	a.sendInEnvelope(&p.e, &p.b)

	if a.cfg.Probes {
		a.emit(Monitor{Place: a.instanceDir(i), Component: inst.decl.Component, State: inst.state})
	}
}
