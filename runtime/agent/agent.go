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
	// AnswerEvery is the shortest time between two answers to requests for the same prefix. An answer reaches all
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
	timerEnding    = "ending"
	timerRetry     = "retry"
	timerEndless   = "retry-endless" // replaces timerRetry when all pending retries are unlimited
)

// Agent is the state machine of an agent. It is not safe for concurrent use: one goroutine owns it.
type Agent struct {
	cfg Config
	memory

	ids       message.IDs
	toManager uint64                    // sequence number of the last message to the manager
	seqs      map[message.Target]uint64 // last sequence number for each other target
	binds     map[message.Target]int    // reference count of each binding (MS-11)
	online    bool
	// shuttingDown is set once a shutdown is requested. The agent then starts no new work.
	leaving bool
	// exited is set once the agent has sent its goodbye message.
	gone bool
	// resetting is set during a reset. The agent then sends no heartbeats (LC-90).
	resetting bool
	ending    ending
	// protocol0 is set while the log of an agent of protocol 0 is replayed. Such an agent never cancelled a recipe on
	// its own initiative.
	firstRules bool

	// work is the stack of the remaining steps of the current message. The last element is performed next.
	work    []step
	running running
	// recipeFailed is set if a recipe has failed since the current undeployment began.
	failed bool
	// runCount is the number of recipes that this process has started.
	runs uint64
	// pause describes what the current message waits for.
	pause pause
	// pauseCount is the number of pauses so far.
	pauses uint64
	// hasFiles is set once all files of the current message have arrived.
	have bool
	beat *message.AgentHeartbeat
	sync *pendingSync

	// offlineEvents contains the probe events raised since the connection was lost, keyed by path, handler and event.
	offline map[[3]string]bool
	// answeredAt holds the time of the last answer for each prefix. Entries older than AnswerEvery may be deleted.
	answered map[string]time.Time
	// unanswered lists the prefixes to answer when timerAnswer fires.
	unanswered []string

	// The remaining fields are valid within one Step. The next Step reuses the array behind effects.
	now     time.Time
	out     []fsm.Effect
	dirty   bool // whether the journal has changed
	unicast message.Target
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
		cfg:     c,
		ids:     message.NewIDs(c.Epoch, 0),
		unicast: message.Manager(c.App),
		seqs:    map[message.Target]uint64{},
		binds:   map[message.Target]int{},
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
		effects = append(effects, fsm.Wait{Timer: timerEnding})
	} else if a.worksOffline() {
		effects = append(effects, fsm.Wait{Timer: timerOffline, After: brokerWait})
	}

	for _, i := range a.order {
		if a.insts[i].process != noProcess && a.policy(i).Service() {
			effects = append(effects, Adopt{View: a.view(i)})
		}
	}

	return effects
}

// Step applies one event and returns the effects to execute. Messages are handled one at a time, each to completion,
// in order of arrival (LC-130). If the event changed state that must survive a crash, the first effect is a Save.
func (a *Agent) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	if a.gone {
		return nil
	}

	clear(a.out)
	a.now = now
	a.dirty = false
	a.out = append(a.out[:0], fsm.Save{})
	runs := a.runs

	if a.ends() {
		a.takeEnding(ev)
	} else {
		a.take(ev)
	}

	if a.ends() {
		a.proceedEnding()
	} else {
		a.proceed()

		if a.runs != runs {
			a.supersedeByQueue()
		}

		if !a.restored && !a.gone {
			a.respawn()
			a.answerAwaited()
		}
	}

	if !a.dirty {
		return a.out[1:]
	}

	return a.out
}

// handleEvent passes an event to its handler.
func (a *Agent) take(ev fsm.Event) {
	switch ev := ev.(type) {
	case fsm.Delivered:
		a.delivered(ev.Msg)
	case Ended:
		a.ended(ev)
	case fsm.Woken:
		a.woken(ev.Timer)
	case fsm.Connected:
		a.connected()
	case fsm.Lost:
		a.lost()
	case Stopping:
		a.stopFor(ev.Reason)
	case Output:
		a.printed(ev)
	default:
		a.takeRare(ev)
	}
}

// handleRareEvent passes the less frequent events to their handlers.
func (a *Agent) takeRare(ev fsm.Event) {
	switch ev := ev.(type) {
	case FilesChecked:
		a.filesChecked(ev)
	case ChunkStored:
		a.chunkStored(ev)
	case Written:
		a.written(ev)
	case LogPart:
		a.reply(ev.For, &ev.Part)
	case Switched:
		a.switched(ev)
	case Probed:
		a.probed(ev)
	case ProbesRead:
		a.probesRead(ev)
	case Checked:
		a.checked(ev)
	case ProbeNote:
		a.noted(ev)
	case ServiceChanged:
		if ev.State == ServicePatched {
			a.servicePatched(ev.Path)
		} else {
			a.serviceChanged(ev)
		}
	case ServiceOutput:
		a.servicePrinted(ev)
	}
}

// beginShutdown makes the process exit after the current recipe (LC-105). A message that is waiting for its files goes
// back to the queue for the next process, because no work has been done for it.
func (a *Agent) stopping() {
	a.leaving = true
	if a.isWaitingForFiles() {
		a.endPause()
		a.queue = append([]item{{msg: a.current}}, a.queue...)
		a.current = nil
	}
}

// handleConnectionLost marks the agent as offline. It stops the timeout for missing files, because they cannot arrive
// without a connection (MS-65).
func (a *Agent) lost() {
	a.online = false
	a.timeSuspects(-1)
	if a.isWaitingForFiles() {
		a.do(fsm.Wait{Timer: timerFiles, After: -1})
	}
}

func (a *Agent) woken(timer string) {
	switch timer {
	case timerHeartbeat:
		a.heartbeat()
		a.do(fsm.Wait{Timer: timerHeartbeat, After: a.cfg.Heartbeat})
	case timerResync:
		a.forgetSuspects()
	case timerOffline:
		a.startOffline()
	case timerAnswer:
		a.answerAll()
	case timerFiles:
		a.filesTimedOut()
	case timerSupersede:
		a.supersedeByQueue()
	}
}

// emit adds an effect to the result of the current Step.
func (a *Agent) do(e fsm.Effect) { a.out = append(a.out, e) }

// fillEnvelope sets the body and the header fields of an envelope. It records the current message as the cause.
func (a *Agent) fill(e *message.Envelope, body message.Body, seq uint64) {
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
	a.post(new(message.Envelope), body)
}

// reply sends the manager an answer to a message that is not the current one (LC-131).
func (a *Agent) reply(to *message.Envelope, body message.Body) {
	inHand := a.current
	a.current = to
	a.send(body)
	a.current = inHand
}

// post sends a message to the manager in an envelope that the caller allocated.
func (a *Agent) post(e *message.Envelope, body message.Body) {
	a.toManager++
	a.fill(e, body, a.toManager)
	a.do(fsm.Publish{To: a.unicast, Msg: e})
}

// broadcast sends a message to other agents.
func (a *Agent) broadcast(to message.Target, body message.Body) {
	seq := a.seqs[to] + 1
	a.seqs[to] = seq
	e := new(message.Envelope)
	a.fill(e, body, seq)
	a.do(fsm.Publish{To: to, Msg: e})
}

// sendHeartbeat tells the manager that the agent is alive (LC-90, LC-91). The body is reused as long as its content
// does not change.
func (a *Agent) heartbeat() {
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
		Busy:          a.busy(),
	}

	if a.beat == nil || b.Busy != nil || *a.beat != b {
		changed := b
		a.beat = &changed
	}

	a.toManager++
	e := new(message.Envelope)
	a.fill(e, a.beat, a.toManager)
	e.Corr = ""
	e.Cause = ""
	e.Trace = ""
	e.Expires = a.now.Add(2 * a.cfg.Heartbeat)
	a.do(fsm.Publish{To: a.unicast, Msg: e})
	a.purge()
}

// busyStatus describes the running recipe. It returns nil if no recipe is running.
func (a *Agent) busy() *message.Busy {
	if a.running.id == 0 {
		return nil
	}
	return &message.Busy{Path: a.insts[a.running.inst].path, Operation: a.running.op, Since: a.running.since}
}

// handleConnected binds the agent's queue, sends a heartbeat, then sends what the manager and other agents may have
// missed (MS-76, LC-104).
func (a *Agent) connected() {
	a.online = true
	a.offline = nil
	a.do(fsm.Bind{To: message.Agent(a.cfg.App, a.cfg.Scope)})

	for _, to := range sortedTargets(a.binds) {
		a.do(fsm.Bind{To: to})
	}

	back := a.restored

	if a.awaitsBroker() {
		a.dropImports()
	}
	if back {
		// This precedes the heartbeat, so that the manager first learns which instances no longer run.
		a.announceRestored()
	}

	a.heartbeat()

	if len(a.pause.missing) > 0 {
		a.want()
		a.progress()
	}

	if a.model == nil || back {
		return
	}

	a.withdrawUnstarted()
	a.requestAll(a.order)
	a.publishStarted()
	a.timeSuspects(a.cfg.ResyncGrace + othersReconnect)
}

// exitProcess says goodbye to the manager and tells the effect handler to exit (LC-105).
func (a *Agent) leave(reason string) {
	if a.online {
		a.send(&message.AgentGoodbye{Reason: reason})
	}

	a.do(fsm.Wait{Timer: timerHeartbeat, After: -1})
	a.do(Exit{Released: reason == message.Released})
	a.gone = true
}

// refuse rejects the current message with a reason (LC-13).
func (a *Agent) refuse(reason i18n.Text) {
	a.result.Outcome = message.Rejected
	a.result.SetReason(reason)
}

// setOutcome sets the outcome of the current request, unless a failure has already been recorded.
func (a *Agent) settle(o message.Outcome, reason i18n.Text) {
	if a.result.Outcome == message.Done {
		a.result.Outcome = o
		a.result.SetReason(reason)
	}
}

// move changes the state of an instance and notifies the manager.
func (a *Agent) move(i int32, to lifecycle.State, reason message.Why) {
	a.insts[i].state = to
	a.notify(i, reason)
}

// notify sends the complete status of an instance to the manager.
func (a *Agent) notify(i int32, reason message.Why) {
	a.dirty = true

	in := &a.insts[i]
	in.stateSeq++
	// This is the most frequent message, so the envelope and the body share one allocation.
	p := &struct {
		e message.Envelope
		b message.InstanceChanged
	}{b: message.InstanceChanged{
		Path:         in.path,
		Status:       in.state,
		Imports:      in.flat(),
		Problem:      in.problem,
		StateSeq:     in.stateSeq,
		Why:          reason,
		Outdated:     a.outdatedDigest(i),
		Version:      in.version,
		Crashes:      in.crashes,
		NeedsRestart: in.needsRestart(),
	}}

	a.post(&p.e, &p.b)

	if a.cfg.Probes {
		a.do(Monitor{Place: a.place(i), Component: in.decl.Component, State: in.state})
	}
}
