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
}

const (
	timerCheck = "check"
	timerFlush = "flush"
	// timerOrderedStop fires when a wave of instances has exceeded its time to stop.
	timerDescent = "descent"
	// timerReact fires when a rule or a command that waits for a time may continue.
	timerReact = "react"
	// timerDrain fires when a stop has waited long enough for importers.
	timerDrain = "drain"
	// timerStall is followed by the name of an application. It fires when the rollout of the application has waited
	// long enough.
	timerStall = "stall "
	// timerGate is followed by the name of an application. It fires when a gate of the rollout has watched long enough.
	timerGate = "gate "
)

// maxSeenIDs is the number of message ids that seenIDs and olderIDs each hold (MS-60).
const remembered = 10_000

// Manager is the state machine of the manager. One goroutine owns it.
type Manager struct {
	memory
	cfg  Config
	ids  message.IDs // for messages that need not be recognized after a restart
	seqs map[message.Target]uint64

	noRollout bool      // true if it is known that no rollout is open
	drains    int       // number of machines with a drain
	drainWake time.Time // when timerDrain fires; zero while the timer is not set

	cutOff  bool // no machine was heard at the last check; see areAllSilent
	behind  bool // messages arrived late since the last check
	blocked bool // the broker accepts no messages, so no heartbeats arrive either

	// The following fields are valid during one Step only. The next Step reuses the memory of effects.
	now         time.Time
	out         []fsm.Effect
	dirty       bool              // the step has changed state that must be saved
	corr        string            // correlation id: the id of the Do that caused this step
	cause       *message.Envelope // the message that is being handled
	onlyImports bool              // the message reports nothing but changed imports
	answered    bool              // the message answers a question of the barrier

	rewake bool      // the timer for rules and commands may have to change
	woken  time.Time // when timerReact fires; zero while the timer is not set
}

// persistentState is the state that the journal stores. It only changes in steps that return a Save effect, so
// replaying these steps gives the same state.
type memory struct {
	settings settings
	apps     map[string]*app
	online   bool
	since    time.Time // time at which online last changed

	seen, past map[string]struct{} // ids of the most recent messages (MS-60)
	// requestIDs generates the ids of the messages that need an answer. The sequence continues across processes, so
	// that no id is used twice.
	asking askIDs
	queued uint64 // number of messages that were queued so far, which defines their order

	barrier barrier.Barrier

	templates    map[TemplateID]*template
	targets      map[string]*Target
	associations map[targetScope]string // the values are target ids
	hints        map[string][]owner
	strays       []stray
	gens         map[string]int // highest machine generation of each deleted application
	withdrawals  []withdrawal
	damaged      []damage
	limits       SetLimits
}

// New returns a manager without applications.
func New(c Config) *Manager { return Restore(c, nil) }

// withDefaults returns the configuration with a default value for each field that is not set.
func (c Config) filled() Config {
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
	c.memory = m.memory.clone()
	c.seqs = maps.Clone(m.seqs)
	c.out = nil
	c.cause = nil

	return &c
}

func (m *memory) clone() memory {
	c := *m
	c.apps = make(map[string]*app, len(m.apps))
	for name, a := range m.apps {
		c.apps[name] = a.clone()
	}

	c.barrier = m.barrier.Clone()
	c.seen = maps.Clone(m.seen)
	c.past = maps.Clone(m.past)

	// The values are replaced, never modified, so shallow copies are enough.
	c.templates = maps.Clone(m.templates)
	c.targets = maps.Clone(m.targets)
	c.associations = maps.Clone(m.associations)
	c.hints = maps.Clone(m.hints)
	c.gens = maps.Clone(m.gens)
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
	m.corr = ""
	m.cause = nil
	m.onlyImports = false
	m.answered = false
	clear(m.out)
	m.out = append(m.out[:0], fsm.Save{})
	m.take(ev)

	if m.dirty {
		m.continueWaits()
	}

	m.react()

	if m.dirty && m.settings.since(formatBarriers) && !m.onlyImports {
		m.continueJobs() // steps and rules may have changed them
		m.askAfterRules()
	}

	if m.dirty && m.settings.since(formatCalm) {
		m.expirePushes()
	}

	m.cause = nil

	if !m.dirty {
		return m.out[1:]
	}

	return m.out
}

// handleEvent passes an event to its handler.
func (m *Manager) take(ev fsm.Event) {
	switch ev := ev.(type) {
	case fsm.Delivered:
		m.delivered(ev.Msg)
	case Do:
		m.execute(ev)
	case fsm.Woken:
		m.timerFired(ev.Timer)
	case fsm.Connected:
		m.connected()
	case fsm.Lost:
		m.setOnline(false)
	case fsm.Blocked:
		m.block(ev.Reason != "")
	case fsm.Returned:
		m.returned(ev)
	case Chunk:
		m.chunk(ev)
	case HeartbeatTimeout:
		m.heartbeatsMissed(ev)
	case Restored:
		m.restored(ev)
	case OutsideDone:
		m.dirty = true
		if a := m.apps[ev.App]; a != nil {
			m.engine(a).OutsideDone(ev)
		}
	default:
		m.takeMachine(ev)
	}
}

// handleMachineEvent applies an event of a target. Events about an earlier machine at the same path are ignored.
func (m *Manager) takeMachine(ev fsm.Event) {
	switch ev := ev.(type) {
	case MachineCreated:
		if !m.strayCreated(ev) {
			m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, h int32) { m.created(a, h, ev) })
		}
	case MachineConfigured:
		m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, h int32) { m.configured(a, h, ev.Error) })
	case MachineTerminated:
		if !m.strayTerminated(ev) {
			m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, h int32) { m.terminated(a, h, ev.Error) })
		}
	case MachineDelayed:
		m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, h int32) { m.delayed(a, h, ev.Error) })
	case MachineSeen:
		m.withHost(ev.App, ev.Path, ev.Gen, func(a *app, h int32) { m.seenMachine(a, h, ev.Running) })
	}
}

func (m *Manager) timerFired(timer string) {
	switch timer {
	case timerCheck:
		m.check()
		if m.appsWith((*app).waitsLimited) != nil {
			// This needs a step of its own, because the heartbeat counts of this step are not stored.
			m.do(fsm.Wait{Timer: timerGate})
		}
		m.do(fsm.Wait{Timer: timerCheck, After: m.cfg.CheckEvery})
	case timerFlush:
		m.flushAll()
	case timerDescent:
		for _, name := range m.names() {
			m.continueDescents(m.apps[name])
		}
	case timerReact:
		m.reactTimer()
	case timerDrain:
		m.drainTimer()
	default:
		if name, ok := strings.CutPrefix(timer, timerStall); ok && m.apps[name] != nil {
			m.rolling(m.apps[name]).Stall()
		} else if strings.HasPrefix(timer, timerGate) {
			m.dirty = true // Step then continues the rollouts
		}
	}
}

// withHost calls f with the machine at path, if that machine exists and has generation gen.
func (m *Manager) withHost(name, path string, gen int, f func(a *app, h int32)) {
	a := m.apps[name]
	if a == nil {
		return
	}

	i, ok := a.paths[path]
	if ok && a.nodes[i].machine && a.hosts[a.nodes[i].host].made == gen {
		f(a, a.nodes[i].host)
	}
}

// setOnline records whether the bus is connected. It resets brokerBlocked, because the broker reports that condition
// again on a new connection.
func (m *Manager) setOnline(online bool) {
	m.blocked = false

	if m.online != online {
		m.online = online
		m.since = m.now
		m.dirty = true

		if online {
			m.allowReconnect()
			m.barrier = barrier.Barrier{} // open questions may have been lost
		}

		for _, a := range m.apps { // the order does not matter
			if slices.ContainsFunc(a.hosts, func(h host) bool { return h.model != "" }) {
				a.version++ // see Manager.Barrier
			}
		}
	}
}

// handleConnected subscribes to the messages of every application, then sends the queued messages.
func (m *Manager) connected() {
	m.setOnline(true)
	for _, name := range m.names() {
		m.do(fsm.Bind{To: message.Manager(name)})
	}
	m.flushAll()
}

// flushAll sends the queued messages of all machines that are ready.
func (m *Manager) flushAll() {
	for _, name := range m.names() {
		a := m.apps[name]
		for h := range a.hosts {
			m.flush(a, int32(h))
		}
	}
}

// Apps returns the names of the applications, sorted.
func (m *Manager) Apps() []string { return m.names() }

func (m *Manager) names() []string { return slices.Sorted(maps.Keys(m.apps)) }

// emit appends an effect to the result of the current step.
func (m *Manager) do(e fsm.Effect) { m.out = append(m.out, e) }

// newEnvelope wraps a message body for sending, and links it to the message that is being handled.
func (m *Manager) envelope(id string, body message.Body, corr string, seq uint64) *message.Envelope {
	e := &message.Envelope{
		ID:     id,
		Type:   body.Type(),
		Time:   m.now,
		Domain: m.settings.domain,
		Corr:   corr,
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
func (m *Manager) publish(to message.Target, body message.Body, corr string) {
	m.publishAs(m.ids.Next(), to, body, corr)
}

// publishAs sends a message with the given id. A message that is sent again keeps its id.
func (m *Manager) publishAs(id string, to message.Target, body message.Body, corr string) {
	seq := m.seqs[to] + 1
	m.seqs[to] = seq
	e := m.envelope(id, body, corr, seq)
	e.Disk = m.diskFor(to, body)
	m.notePublished(to, body)
	m.do(fsm.Publish{To: to, Msg: e})
}

// checkAndRecordID records a message id and reports whether the id was already known (MS-60).
func (m *Manager) known(id string) bool {
	if _, ok := m.seen[id]; ok {
		return true
	}

	if _, ok := m.past[id]; ok {
		return true
	}

	if m.seen == nil {
		m.seen = make(map[string]struct{}, len(m.past)) // it will grow to the same size
	}

	m.seen[id] = struct{}{}
	if len(m.seen) >= remembered {
		m.past = m.seen
		m.seen = nil
	}

	return false
}

// handleDo executes an operation that a user requested, then emits the Answer.
func (m *Manager) execute(d Do) {
	m.corr = d.ID
	m.dirty = true
	errs := m.operate(d)
	m.do(Answer{ID: d.ID, Errors: errs})
}

// operate executes an operation and returns the reasons why it, or a part of it, was refused.
func (m *Manager) operate(d Do) []error {
	if c, ok := d.Op.(Create); ok {
		return m.create(d.App, c)
	}

	if errs, mine := m.operateGlobal(d); mine {
		return errs
	}

	a := m.apps[d.App]
	if a == nil {
		if i := m.damageOf(d.App); i >= 0 {
			return one(m.operateDamaged(i, d.Op))
		}
		return []error{i18n.Errorf("%s: there is no application %q; create it first", operation.Name(d.Op), d.App)}
	}

	m.noteOperation(a, d)

	switch op := d.Op.(type) {
	case Request:
		return one(m.request(a, op.Path, op.State))
	case DeployAndStart:
		return m.deployAndStart(a, op.Path)
	case StopAll:
		return m.stopAll(a, op.Path)
	case UndeployAll:
		return m.undeployAll(a, op)
	case Add:
		return m.add(a, op)
	case Remove:
		return one(m.remove(a, op))
	case Rename:
		return one(m.rename(a, op))
	case Replicate:
		return m.replicate(a, op)
	case SetValues:
		return one(m.setValues(a, op))
	case Restart:
		return one(m.restart(a, op.Path))
	case Reload:
		return one(m.reload(a, op.Path))
	case Rollout:
		return one(m.beginRollout(a, op))
	case PauseRollout, ContinueRollout, AbortRollout:
		return one(m.steerRollout(a, op))
	case PromoteRollout:
		return one(m.rolling(a).Promote())
	case StartAlone, Weigh, Watch:
		return one(i18n.Errorf("%s: it can only be a step of a rollout", operation.Name(op)))
	}

	return m.operateRare(a, d.Op)
}

// operateRare executes the less common operations on an application.
func (m *Manager) operateRare(a *app, op Op) []error {
	switch op := op.(type) {
	case Delete:
		return one(m.delete(a))
	case Resync:
		m.resync(a)
	case Bind:
		return m.bind(a, op)
	case Cancel:
		return one(m.cancel(a, op))
	case SetGraph:
		return m.setGraph(a, op.Graph)
	case SetRecipes:
		return one(m.setRecipes(a, op.Recipes))
	case SetScripts, RunCommand, Raise, SetJob, SetRule:
		return one(m.automate(a, op))
	case Describe:
		m.describe(a, op.Description)
	case Upgrade:
		return one(m.upgrade(a, op.Template))
	case Associate:
		return one(m.associate(a, op))
	case Recheck:
		m.recheck(a, op.Handler)
	case Confirm:
		m.confirm(a, op)
	case LoseVolumes:
		m.loseVolumes(a, op.Path)
		return nil
	case ResetAgent:
		return one(m.resetAgent(a, op.Path))
	case MoveAgent:
		return one(m.moveAgent(a, op))
	case LoseAgent:
		return one(m.loseAgent(a, op))
	case Ping:
		return m.sendNow(a, op.Path, &message.Ping{Text: op.Text, Nonce: cmp.Or(op.Nonce, m.corr)})
	case SetLogLevel:
		return m.sendNow(a, op.Path, &message.LogLevel{Level: op.Level, Logger: op.Logger})
	case GatherLogs:
		return m.sendNow(a, op.Path, &message.LogsGather{MaxBytes: op.MaxBytes, Since: op.Since})
	}

	return nil
}

// operateGlobal executes an operation that belongs to no application. handled is false for all other operations.
func (m *Manager) operateGlobal(d Do) (errs []error, mine bool) {
	switch op := d.Op.(type) {
	case LoadTemplate:
		return m.loadTemplate(op), true
	case DeleteTemplate:
		return one(m.deleteTemplate(op)), true
	case SetTarget:
		return one(m.setTarget(op)), true
	case RemoveTarget:
		return one(m.removeTarget(op)), true
	case Hint:
		return one(m.hint(op)), true
	case SetLimits:
		m.setLimits(op)
		return nil, true
	case Associate:
		if op.Template != (TemplateID{}) {
			return one(m.associateTemplate(op)), true
		}
	case Recheck:
		if d.App == "" {
			for _, name := range m.names() {
				m.recheck(m.apps[name], op.Handler)
			}
			return nil, true
		}
	}

	return nil, false
}

// errorList returns a list that contains only err, or nil if err is nil.
func one(err error) []error {
	if err == nil {
		return nil
	}
	return []error{err}
}

var _ fsm.StateMachine = (*Manager)(nil)
