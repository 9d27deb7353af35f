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
	Domain    string        // "default" when empty
	App       string        // application of the agent
	Scope     string        // path of its scoped instance
	Address   string        // address of its machine, announced by heartbeats
	Epoch     string        // chosen at random for each start of the process
	BootID    string        // changes when the machine reboots
	Version   string        // of the program, announced by heartbeats
	Heartbeat time.Duration // period; 60 s when zero
	// ResyncGrace is how long imports of an earlier process may stay unconfirmed (LC-104); two heartbeats when zero.
	ResyncGrace time.Duration
	// AnswerEvery is the shortest time between two answers to requests for the same prefix. An answer reaches all
	// importers (MS-22), so requests within this time share one answer. The first request is answered immediately.
	// 1 s when zero, no limit when negative.
	AnswerEvery time.Duration
	Cascade     Cascade
	OnReboot    OnReboot
	// Installers lists the installers that have a plugin, in any letter case (LC-12). If it is empty, every installer
	// has one.
	Installers []string
	// Transfer means that the effect handler can transfer files: it executes CheckFiles, StoreChunk, WriteProbes and
	// RunScripts. Without it, where recipes are only simulated, the agent assumes that all files exist.
	Transfer bool
	// Probes means that the effect handler runs probes: it executes Monitor.
	Probes bool
	// MaxRecipeBytes limits the total size of the files of one request (MS-65); message.MaxRequestSize when zero.
	MaxRecipeBytes int64
	// ScriptsOnRestart runs the scripts of the target again when the agent process restarts.
	ScriptsOnRestart bool
	// EndsWithMachine means that an engine ends the machine with the agent, and may run a second copy of it.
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
	Restart OnReboot = iota // stop them, then start them again in hierarchical order
	Trust                   // assume that they are still started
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
	toManager uint64                    // last sequence number of messages to the manager
	seqs      map[message.Target]uint64 // last sequence number for each other target
	binds     map[message.Target]int    // reference counts (MS-11)
	online    bool
	leaving   bool // shutdown requested: no new work is started
	gone      bool // the goodbye message was sent
	resetting bool // no heartbeats during a reset (LC-90)
	ending    ending
	// firstRules is set while the log of an agent of protocol 0 is replayed. That agent ended no recipe by itself.
	firstRules bool

	work    []step // remaining steps of the current message; the next one is last
	running running
	failed  bool   // a recipe failed since the current undeployment began
	runs    uint64 // number of recipes started by this process
	pause   pause  // what the current message waits for
	pauses  uint64 // number of pauses so far
	have    bool   // the files of the current message are complete
	beat    *message.AgentHeartbeat
	sync    *pendingSync

	offline    map[[3]string]bool   // probe events raised since the connection was lost: path, handler, event
	answered   map[string]time.Time // time of the last answer for each prefix, if not older than AnswerEvery
	unanswered []string             // prefixes to answer when timerAnswer fires

	// The rest is valid within one Step. The next Step reuses the memory of out.
	now     time.Time
	out     []fsm.Effect
	dirty   bool // the journal changed
	unicast message.Target
}

// New creates an agent. journal is the state saved by an earlier process, nil at the first start.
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

// Start returns the initial effects: timers, and Adopt for the services of an earlier process. The bus reports the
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

// stopping ends the process after the current recipe (LC-105). A message that waits for its files goes back to the
// queue for the next process, because no work was done for it.
func (a *Agent) stopping() {
	a.leaving = true
	if a.pause.id != 0 && a.pause.what == forFiles {
		a.endPause()
		a.queue = append([]item{{msg: a.current}}, a.queue...)
		a.current = nil
	}
}

// lost stops the timeout for missing files, because they cannot arrive without a connection (MS-65).
func (a *Agent) lost() {
	a.online = false
	a.timeSuspects(-1)
	if a.pause.id != 0 && a.pause.what == forFiles {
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

// do adds an effect to the result of the current Step.
func (a *Agent) do(e fsm.Effect) { a.out = append(a.out, e) }

// fill sets the header fields of an envelope. The current message is recorded as its cause.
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

// heartbeat reports that the agent is alive (LC-90, LC-91). The body is reused as long as its content does not
// change.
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

func (a *Agent) busy() *message.Busy {
	if a.running.id == 0 {
		return nil
	}
	return &message.Busy{Path: a.insts[a.running.inst].path, Operation: a.running.op, Since: a.running.since}
}

// connected binds the queue, sends a heartbeat, then sends what others may have missed (MS-76, LC-104).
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
		a.announceRestored() // before the heartbeat, so that the manager first learns which instances no longer run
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

// leave says goodbye and asks for the end of the process (LC-105).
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

// settle sets the outcome of the current request, unless a failure was recorded before.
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
	p := &struct { // the most frequent message: a single allocation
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
