// Package manager implements the deterministic state machine of the manager, which owns the model of every
// application.
package manager

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
)

// Config holds the settings of a manager.
type Config struct {
	Domain     string        // "default" when empty
	Epoch      string        // random id of this process, chosen by the caller at each start
	CheckEvery time.Duration // interval between heartbeat checks; 60 s when zero
	Tolerated  int           // number of missed checks that are tolerated; 2 when zero
	// Grace is how long a machine may be in PROBLEM before its exports are withdrawn. When zero, it is as long as the
	// machine took to get into PROBLEM.
	Grace time.Duration
	// RulesSkipBarrier lets the rules of a simulation act again without asking every agent to confirm its imports. It
	// only applies with Pretend.
	RulesSkipBarrier bool
	// Boot is how long a new machine may take until its agent sends the first heartbeat. It is 15 minutes when zero.
	Boot time.Duration
	// Adopt accepts heartbeats of agents whose machine was not requested: the machine becomes DEPLOYED_STARTED
	// (D-22).
	Adopt bool
	// ForbiddenPorts are never drawn as random ports (MOD-121). When it is nil, model.ForbiddenPorts is used.
	ForbiddenPorts []int
	// Pretend allows machines without any target. Simulations and tests use it.
	Pretend bool
	// FlushEvery is the delay before messages that the broker returned are sent again (MG-61); 6 s when zero.
	FlushEvery time.Duration
	// Takeover is the last takeover of the deployment, or the zero value if there was none.
	Takeover Takeover
	// Restarts means that an engine places and restarts the machines. A silent machine is then never replaced.
	Restarts bool
	// Heals means that the machines are containers, which are created again when they have disappeared.
	Heals bool
}

const (
	timerCheck = "check"
	timerFlush = "flush"
	// timerOrderedStop fires when a wave of instances has exceeded its time to stop.
	timerOrderedStop = "descent"
	// timerReact fires when a rule or a command that waits for a time may continue.
	timerReact = "react"
	// timerDrain fires when a stop has waited long enough for importers.
	timerDrain = "drain"
	// timerHeal fires when a lost container is to be created again.
	timerHeal = "heal"
	// timerStall is followed by the name of an application. It fires when the rollout of the application has waited
	// long enough.
	timerStall = "stall "
	// timerGate is followed by the name of an application. It fires when a gate of the rollout has watched long enough.
	timerGate = "gate "
)

// maxSeenIDs is the number of message ids that seenIDs and olderIDs each hold (MS-60).
const maxSeenIDs = 10_000

// Manager is the state machine of the manager. One goroutine owns it.
type Manager struct {
	persistentState
	cfg  Config
	ids  message.IDs // for messages that need not be recognized after a restart
	seqs map[message.Target]uint64

	noOpenRollout bool      // true if it is known that no rollout is open
	drainCount    int       // number of machines with a drain
	drainTimerAt  time.Time // when timerDrain fires; zero while the timer is not set

	cutOff        bool // no machine was heard at the last check; see areAllSilent
	messagesLate  bool // messages arrived late since the last check
	brokerBlocked bool // the broker accepts no messages, so no heartbeats arrive either

	// The following fields are valid during one Step only. The next Step reuses the memory of effects.
	now              time.Time
	effects          []fsm.Effect
	dirty            bool              // the step has changed state that must be saved
	corrID           string            // correlation id: the id of the Do that caused this step
	cause            *message.Envelope // the message that is being handled
	onlyImports      bool              // the message reports nothing but changed imports
	questionAnswered bool              // the message answers a question of the barrier

	reactTimerStale bool      // the timer for rules and commands may have to change
	reactTimerAt    time.Time // when timerReact fires; zero while the timer is not set
}

// persistentState is the state that the journal stores. It only changes in steps that return a Save effect, so
// replaying these steps gives the same state.
type persistentState struct {
	settings        settings
	apps            map[string]*app
	online          bool
	onlineChangedAt time.Time // time at which online last changed

	seenIDs, olderIDs map[string]struct{} // ids of the most recent messages (MS-60)
	// requestIDs generates the ids of the messages that need an answer. The sequence continues across processes, so
	// that no id is used twice.
	requestIDs idSequence
	lastOrder  uint64 // number of messages that were queued so far, which defines their order

	barrier barrier.Barrier

	templates      map[TemplateID]*template
	targets        map[string]*Target
	associations   map[targetScope]string // the values are target ids
	hints          map[string][]owner
	strays         []strayMachine
	deletedAppGens map[string]int // highest machine generation of each deleted application
	withdrawals    []withdrawal
	damaged        []damagedApp
	limits         SetLimits
}

// New returns a manager without applications.
func New(c Config) *Manager { return Restore(c, nil) }

// withDefaults returns the configuration with a default value for each field that is not set.
func (c Config) withDefaults() Config {
	if c.Domain == "" {
		c.Domain = "default"
	}
	if c.CheckEvery <= 0 {
		c.CheckEvery = time.Minute
	}
	if c.FlushEvery <= 0 {
		c.FlushEvery = 6 * time.Second
	}
	if c.Tolerated <= 0 {
		c.Tolerated = 2
	}

	if c.Grace <= 0 {
		c.Grace = time.Duration(c.Tolerated+1) * c.CheckEvery
	}
	if c.Boot <= 0 {
		c.Boot = 15 * time.Minute
	}
	if c.ForbiddenPorts == nil {
		c.ForbiddenPorts = model.ForbiddenPorts
	}

	return c
}

// Clone returns an independent copy of the state machine.
func (m *Manager) Clone() *Manager {
	c := *m
	c.persistentState = m.persistentState.clone()
	c.seqs = maps.Clone(m.seqs)
	c.effects = nil
	c.cause = nil

	return &c
}

// clone returns a copy of the state with its own applications, barrier and maps. Values that are replaced rather than
// modified, such as templates and targets, stay shared.
func (m *persistentState) clone() persistentState {
	c := *m
	c.apps = make(map[string]*app, len(m.apps))
	for name, a := range m.apps {
		c.apps[name] = a.clone()
	}

	c.barrier = m.barrier.Clone()
	c.seenIDs = maps.Clone(m.seenIDs)
	c.olderIDs = maps.Clone(m.olderIDs)

	// The values are replaced, never modified, so shallow copies are enough.
	c.templates = maps.Clone(m.templates)
	c.targets = maps.Clone(m.targets)
	c.associations = maps.Clone(m.associations)
	c.hints = maps.Clone(m.hints)
	c.deletedAppGens = maps.Clone(m.deletedAppGens)
	c.strays = slices.Clone(m.strays)
	c.withdrawals = slices.Clip(m.withdrawals)
	c.damaged = slices.Clip(m.damaged)

	return c
}

// Start returns the first effects.
func (m *Manager) Start(now time.Time) []fsm.Effect {
	return []fsm.Effect{fsm.Wait{Timer: timerCheck, After: m.cfg.CheckEvery}}
}

// Step applies one event and returns the effects to execute. If the step changed what must survive a crash, the first
// effect is Save.
func (m *Manager) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	m.now = now
	m.dirty = false
	m.corrID = ""
	m.cause = nil
	m.onlyImports = false
	m.questionAnswered = false
	clear(m.effects)
	m.effects = append(m.effects[:0], fsm.Save{})
	m.handleEvent(ev)

	if m.dirty {
		m.continueWaits()
	}

	m.notifyAutomation()

	if m.dirty && m.settings.atLeast(formatBarriers) && !m.onlyImports {
		m.continueJobs() // steps and rules may have changed them
		m.askAllForConfirmation()
	}

	if m.dirty && m.settings.atLeast(formatCalm) {
		m.expirePushes()
	}

	m.cause = nil

	if !m.dirty {
		return m.effects[1:]
	}

	return m.effects
}

// handleEvent passes an event to its handler.
func (m *Manager) handleEvent(ev fsm.Event) {
	switch ev := ev.(type) {
	case fsm.Delivered:
		m.handleMessage(ev.Msg)
	case Do:
		m.handleDo(ev)
	case fsm.Woken:
		m.handleTimer(ev.Timer)
	case fsm.Connected:
		m.handleConnected()
	case fsm.Lost:
		m.setOnline(false)
	case fsm.Blocked:
		m.setBrokerBlocked(ev.Reason != "")
	case fsm.Returned:
		m.handleReturned(ev)
	case Chunk:
		m.sendChunk(ev)
	case HeartbeatTimeout:
		m.handleHeartbeatTimeout(ev)
	case Restored:
		m.handleRestored(ev)
	case OutsideDone:
		m.dirty = true
		if a := m.apps[ev.App]; a != nil {
			m.automationEngine(a).OutsideDone(ev)
		}
	case IncidentsChanged:
		if a := m.apps[ev.App]; a != nil {
			m.automationEngine(a).ChangeIncidents(ev.Changes)
		}
	default:
		m.handleMachineEvent(ev)
	}
}

// handleMachineEvent applies an event of a target. Events about an earlier machine at the same path are ignored.
func (m *Manager) handleMachineEvent(ev fsm.Event) {
	switch ev := ev.(type) {
	case MachineCreated:
		if !m.handleStrayCreated(ev) {
			m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, hostIdx int32) { m.handleMachineCreated(a, hostIdx, ev) })
		}
	case MachineConfigured:
		m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, hostIdx int32) {
			m.handleMachineConfigured(a, hostIdx, ev.Error)
		})
	case MachineTerminated:
		if !m.handleStrayTerminated(ev) {
			m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, hostIdx int32) {
				m.handleMachineTerminated(a, hostIdx, ev.Error)
			})
		}
	case MachineDelayed:
		m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, hostIdx int32) {
			m.handleMachineDelayed(a, hostIdx, ev.Error)
		})
	case MachineSeen:
		m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, hostIdx int32) { m.handleMachineSeen(a, hostIdx, ev.Running) })
	}
}

// handleTimer does the work of the timer with the given name: it checks the heartbeats, flushes the queues, continues
// ordered stops, rules, drains, healing or rollouts, or tells a rollout that it has stalled. It sets the heartbeat timer
// again, and ignores unknown timers.
func (m *Manager) handleTimer(timer string) {
	switch timer {
	case timerCheck:
		m.checkHeartbeats()
		if m.appsWith((*app).hasTimedWait) != nil {
			// This needs a step of its own, because the heartbeat counts of this step are not stored.
			m.emit(fsm.Wait{Timer: timerGate})
		}
		m.emit(fsm.Wait{Timer: timerCheck, After: m.cfg.CheckEvery})
	case timerFlush:
		m.flushAll()
	case timerOrderedStop:
		for _, name := range m.appNames() {
			m.continueOrderedStops(m.apps[name])
		}
	case timerReact:
		m.handleReactTimer()
	case timerDrain:
		m.handleDrainTimer()
	case timerHeal:
		m.handleHealTimer()
	default:
		if name, ok := strings.CutPrefix(timer, timerStall); ok && m.apps[name] != nil {
			m.rolloutRun(m.apps[name]).Stall()
		} else if strings.HasPrefix(timer, timerGate) {
			m.dirty = true // Step then continues the rollouts
		}
	}
}

// withHost calls f with the machine at path, if that machine exists and has generation gen.
func (m *Manager) withHost(name, path string, gen int, f func(a *app, hostIdx int32)) {
	a := m.apps[name]
	if a == nil {
		return
	}

	i, ok := a.byPath[path]
	if ok && a.nodes[i].isMachine && a.hosts[a.nodes[i].host].machineGen == gen {
		f(a, a.nodes[i].host)
	}
}

// setOnline records whether the bus is connected. It resets brokerBlocked, because the broker reports that condition
// again on a new connection.
func (m *Manager) setOnline(online bool) {
	m.brokerBlocked = false

	if m.online != online {
		m.online = online
		m.onlineChangedAt = m.now
		m.dirty = true

		if online {
			m.allowReconnect()
			m.barrier = barrier.Barrier{} // open questions may have been lost
		}

		for _, a := range m.apps { // the order does not matter
			if slices.ContainsFunc(a.hosts, func(h host) bool { return h.modelEpoch != "" }) {
				a.version++ // see Manager.Barrier
			}
		}
	}
}

// handleConnected subscribes to the messages of every application, then sends the queued messages.
func (m *Manager) handleConnected() {
	m.setOnline(true)
	for _, name := range m.appNames() {
		m.emit(fsm.Bind{To: message.Manager(name)})
	}
	m.flushAll()
}

// flushAll sends the queued messages of all machines that are ready.
func (m *Manager) flushAll() {
	for _, name := range m.appNames() {
		a := m.apps[name]
		for h := range a.hosts {
			m.flushQueue(a, int32(h))
		}
	}
}

// Apps returns the names of the applications, sorted.
func (m *Manager) Apps() []string { return m.appNames() }

func (m *Manager) appNames() []string { return slices.Sorted(maps.Keys(m.apps)) }

// emit appends an effect to the result of the current step.
func (m *Manager) emit(e fsm.Effect) { m.effects = append(m.effects, e) }

// newEnvelope wraps a message body for sending, and links it to the message that is being handled.
func (m *Manager) newEnvelope(id string, body message.Body, corrID string, seq uint64) *message.Envelope {
	e := &message.Envelope{
		ID:     id,
		Type:   body.Type(),
		Time:   m.now,
		Domain: m.settings.domain,
		Corr:   corrID,
		Body:   body,
		From:   message.From{Kind: message.FromManager, Epoch: m.cfg.Epoch, Seq: seq},
	}

	if m.cause != nil {
		e.Cause = m.cause.ID
		e.Trace = m.cause.Trace
	}

	return e
}

// publish sends a message with a new id.
func (m *Manager) publish(to message.Target, body message.Body, corrID string) {
	m.publishAs(m.ids.Next(), to, body, corrID)
}

// publishAs sends a message with the given id. A message that is sent again keeps its id.
func (m *Manager) publishAs(id string, to message.Target, body message.Body, corrID string) {
	seq := m.seqs[to] + 1
	m.seqs[to] = seq
	e := m.newEnvelope(id, body, corrID, seq)
	e.Disk = m.diskFor(to, body)
	m.notePublished(to, body)
	m.emit(fsm.Publish{To: to, Msg: e})
}

// checkAndRecordID records a message id and reports whether the id was already known (MS-60).
func (m *Manager) checkAndRecordID(id string) bool {
	if _, ok := m.seenIDs[id]; ok {
		return true
	}

	if _, ok := m.olderIDs[id]; ok {
		return true
	}

	if m.seenIDs == nil {
		m.seenIDs = make(map[string]struct{}, len(m.olderIDs)) // it will grow to the same size
	}

	m.seenIDs[id] = struct{}{}
	if len(m.seenIDs) >= maxSeenIDs {
		m.olderIDs = m.seenIDs
		m.seenIDs = nil
	}

	return false
}

// handleDo executes an operation that a user requested, then emits the Answer.
func (m *Manager) handleDo(d Do) {
	m.corrID = d.ID
	m.dirty = true
	errs := m.operate(d)
	m.emit(Answer{ID: d.ID, Errors: errs})
}

// operate executes an operation and returns the reasons why it, or a part of it, was refused.
func (m *Manager) operate(d Do) []error {
	if c, ok := d.Op.(Create); ok {
		return m.createApp(d.App, c)
	}

	if errs, handled := m.operateGlobal(d); handled {
		return errs
	}

	a := m.apps[d.App]
	if a == nil {
		if i := m.damagedIndex(d.App); i >= 0 {
			return errorList(m.operateDamaged(i, d.Op))
		}
		return []error{i18n.Errorf("%s: there is no application %q; create it first", operation.Name(d.Op), d.App)}
	}

	m.noteJobOperation(a, d)

	switch op := d.Op.(type) {
	case Request:
		return errorList(m.requestState(a, op.Path, op.State))
	case DeployAndStart:
		return m.deployAndStart(a, op.Path)
	case StopAll:
		return m.stopAll(a, op.Path)
	case UndeployAll:
		return m.undeployAll(a, op)
	case Add:
		return m.addInstance(a, op)
	case Remove:
		return errorList(m.removeInstance(a, op))
	case Rename:
		return errorList(m.renameInstance(a, op))
	case Replicate:
		return m.replicateRoot(a, op)
	case SetValues:
		return errorList(m.setValues(a, op))
	case Restart:
		return errorList(m.restartInstance(a, op.Path))
	case Reload:
		return errorList(m.reloadInstance(a, op.Path))
	case Rollout:
		return errorList(m.beginRollout(a, op))
	case PauseRollout, ContinueRollout, AbortRollout:
		return errorList(m.controlRollout(a, op))
	case PromoteRollout:
		return errorList(m.rolloutRun(a).Promote())
	case StartAlone, Weigh, Watch:
		return errorList(i18n.Errorf("%s: it can only be a step of a rollout", operation.Name(op)))
	}

	return m.operateRare(a, d.Op)
}

// operateRare executes the less common operations on an application.
func (m *Manager) operateRare(a *app, op Op) []error {
	switch op := op.(type) {
	case Delete:
		return errorList(m.deleteApp(a))
	case Resync:
		m.resyncExports(a)
	case Bind:
		return m.bindPrefix(a, op)
	case Cancel:
		return errorList(m.cancelOperation(a, op))
	case SetGraph:
		return m.setGraph(a, op.Graph)
	case SetRecipes:
		return errorList(m.setRecipes(a, op.Recipes))
	case SetScripts, RunCommand, Raise, SetJob, SetRule:
		return errorList(m.applyAutomationOp(a, op))
	case Describe:
		m.setDescription(a, op.Description)
	case Upgrade:
		return errorList(m.upgradeTemplate(a, op.Template))
	case Associate:
		return errorList(m.associateTarget(a, op))
	case Recheck:
		m.recheckMachines(a, op.Handler)
	case Confirm:
		m.confirmByDryRuns(a, op)
	case LoseVolumes:
		m.markVolumesLost(a, op.Path)
		return nil
	case ResetAgent:
		return errorList(m.resetAgent(a, op.Path))
	case MoveAgent:
		return errorList(m.moveAgent(a, op))
	case LoseAgent:
		return errorList(m.loseAgent(a, op))
	case Ping:
		return m.sendNow(a, op.Path, &message.Ping{Text: op.Text, Nonce: cmp.Or(op.Nonce, m.corrID)})
	case SetLogLevel:
		return m.sendNow(a, op.Path, &message.LogLevel{Level: op.Level, Logger: op.Logger})
	case GatherLogs:
		return m.sendNow(a, op.Path, &message.LogsGather{MaxBytes: op.MaxBytes, Since: op.Since})
	}

	return nil
}

// operateGlobal executes an operation that belongs to no application. handled is false for all other operations.
func (m *Manager) operateGlobal(d Do) (errs []error, handled bool) {
	switch op := d.Op.(type) {
	case LoadTemplate:
		return m.loadTemplate(op), true
	case DeleteTemplate:
		return errorList(m.deleteTemplate(op)), true
	case SetTarget:
		return errorList(m.setTarget(op)), true
	case RemoveTarget:
		return errorList(m.removeTarget(op)), true
	case Hint:
		return errorList(m.applyHint(op)), true
	case SetLimits:
		m.setLimits(op)
		return nil, true
	case Associate:
		if op.Template != (TemplateID{}) {
			return errorList(m.associateTemplate(op)), true
		}
	case Recheck:
		if d.App == "" {
			for _, name := range m.appNames() {
				m.recheckMachines(m.apps[name], op.Handler)
			}
			return nil, true
		}
	}

	return nil, false
}

// errorList returns a list that contains only err, or nil if err is nil.
func errorList(err error) []error {
	if err == nil {
		return nil
	}
	return []error{err}
}

var _ fsm.StateMachine = (*Manager)(nil)
