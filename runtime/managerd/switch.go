package managerd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// NewBroker describes the broker to switch to; see Manager.Switch.
type NewBroker struct {
	Bus      bus.Opener
	Broker   bus.Settings // what agents get in their settings
	Accounts bus.Accounts // as in Config
	// Within limits how long agents may take to connect to the new broker; 30 s when zero.
	Within time.Duration
	// Patient keeps the old broker until the last agent uses the new one. Agents that missed the deadline are
	// informed again. Machines may be created or terminated meanwhile.
	Patient bool
	// Proved is called once the new broker is known to work, before any agent is informed. An error cancels the switch.
	// It may be nil.
	Proved func() error
}

// brokerAccess describes how agents connect to the broker.
type brokerAccess struct {
	settings bus.Settings
	accounts bus.Accounts // if nil, all agents share the credentials in settings
}

func (w *machineWorkers) brokerAccess() brokerAccess {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.broker
}

func (w *machineWorkers) setBrokerAccess(to brokerAccess) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.broker = to
}

// agentRef identifies a machine whose agent must switch to the new broker.
type agentRef struct {
	app, path string
	key       target.Key
}

// brokerSwitch is the state of a broker switch in progress. It is guarded by the manager's mu.
type brokerSwitch struct {
	settings    map[message.Target]map[string]string // the new settings of each agent, including secrets
	results     map[string]manager.Finished          // the agents' answers, by operation id
	resultAdded chan struct{}                        // signals a new result; has a buffer of one
}

// oldBrokerTimeout limits how long the old broker may take to deliver its remaining messages.
const oldBrokerTimeout = 10 * time.Second

// openBus connects to the broker. The connection is replaceable if Config.Switchable is set (MS-40).
func (m *Manager) openBus() (err error) {
	id := bus.Identity{Domain: m.cfg.Domain}

	if !m.cfg.Switchable {
		m.bus, err = m.cfg.Bus(id, busListener{m})
		return err
	}

	m.switchableBus, err = bus.NewSwitch(m.cfg.Bus, id, busListener{m})
	if err == nil {
		m.bus = m.switchableBus
	}

	return err
}

// Switch moves the deployment to another broker while everything keeps running (MS-90, MG-63). It tests the new broker
// with a message to itself, and creates the agents' accounts there. It then informs the agents over the old broker,
// waits for them on both brokers, and closes the old connection.
//
// After an error nothing has changed, unless the manager was closed meanwhile. Once agents have been informed,
// cancelling ctx no longer stops the switch.
//
// lost lists the machines whose agents did not connect in time, as "application /path". They are in PROBLEM, with the
// reason "messaging", until a heartbeat arrives. A patient switch loses no machine.
//
// If the settings are the same as before, Switch does nothing (MS-41). Unless it is patient, a switch is refused while
// a machine is being created or terminated.
func (m *Manager) Switch(ctx context.Context, to NewBroker) (lost []string, err error) {
	if m.switchableBus == nil {
		return nil, i18n.Errorf("switch the broker: Config.Switchable is not set")
	}

	before := m.machines.brokerAccess()
	next := brokerAccess{to.Broker, to.Accounts}
	if before.settings.Equal(next.settings) {
		return nil, nil
	}

	if to.Within <= 0 {
		to.Within = 30 * time.Second
	}

	list, err := m.runningAgents(to.Patient)
	if err != nil {
		return nil, i18n.Errorf("switch the broker: %w", err)
	}

	if err := m.beginSwitch(ctx, next, list); err != nil {
		return nil, i18n.Errorf("switch the broker: %w", err)
	}

	defer m.endSwitch()

	if err := m.testNewBroker(ctx, to); err != nil {
		return nil, err
	}

	ctx = context.WithoutCancel(ctx) // informed agents change the broker even if the caller gives up
	m.reportProgress("the new broker works; the agents are being informed")
	m.machines.setBrokerAccess(next)

	missed, informed := m.switchAgents(ctx, list, to.Within)
	if !informed && !to.Patient { // return to the old broker
		m.machines.setBrokerAccess(before)
		return nil, errors.Join(i18n.Errorf("switch the broker: no agent could be informed; "+
			"nothing has changed"), m.switchableBus.Back(), m.closeUnusedConnection(ctx))
	}

	if to.Patient {
		m.switchRemainingAgents(ctx, to, list, missed)
		missed = nil
	}

	if m.isStopped() { // Close closes both connections
		return nil, m.stoppedError()
	}

	if err := m.closeUnusedConnection(ctx); err != nil {
		m.log.Warn("leave the old broker", "error", err)
	}

	return m.markAgentsLost(ctx, missed), nil
}

// testNewBroker connects to the new broker, sends a test message through it, and then calls to.Proved. If Proved fails,
// it returns to the old broker.
func (m *Manager) testNewBroker(ctx context.Context, to NewBroker) error {
	proof, cancel := context.WithTimeout(ctx, to.Within)
	defer cancel()
	if err := m.switchableBus.To(proof, to.Bus); err != nil {
		return err
	}

	if to.Proved == nil {
		return nil
	}

	if err := to.Proved(); err != nil {
		return errors.Join(i18n.Errorf("switch the broker: %w", err),
			m.switchableBus.Back(), m.closeUnusedConnection(ctx))
	}

	return nil
}

func (m *Manager) reportProgress(text i18n.Text) {
	m.log.Info(text.String())
	m.feed.Publish(feed.Event{What: feed.Said, Text: text})
}

// runningAgents returns the machines that have a running agent. Unless patient is set, it fails if a machine is being
// created or terminated.
func (m *Manager) runningAgents(patient bool) (list []agentRef, err error) {
	for _, a := range m.Apps() {
		for _, s := range a.Statuses {
			switch {
			case !s.Machine:
			case s.State == lifecycle.DeployedStarted:
				list = append(list, m.agentRefOf(a, s))
			case !patient && (s.State == lifecycle.Deploying || s.State == lifecycle.Undeploying):
				return nil, i18n.Errorf("%s of %s is %s; wait until that is over", s.Path, a.Name, s.State.String())
			}
		}
	}

	return list, nil
}

func (m *Manager) agentRefOf(a App, s manager.Status) agentRef {
	return agentRef{a.Name, s.Path, target.Key{Domain: m.cfg.Domain, App: a.Name, Scope: s.Path, Gen: s.Gen}}
}

// beginSwitch marks a switch as in progress, creates the agents' accounts on the new broker, and stores the settings
// that each agent will get. It fails if another switch is in progress.
func (m *Manager) beginSwitch(ctx context.Context, to brokerAccess, list []agentRef) error {
	mv := &brokerSwitch{
		settings:    map[message.Target]map[string]string{},
		results:     map[string]manager.Finished{},
		resultAdded: make(chan struct{}, 1),
	}

	m.mu.Lock()
	busy := m.activeSwitch != nil
	if !busy {
		m.activeSwitch = mv
	}
	m.mu.Unlock()

	if busy {
		return bus.ErrBusy
	}

	for _, x := range list {
		if err := m.prepareAgent(ctx, to, x); err != nil {
			m.endSwitch()
			return err
		}
	}

	return nil
}

// prepareAgent creates the account of an agent on the new broker, and stores the settings that the agent will get.
func (m *Manager) prepareAgent(ctx context.Context, to brokerAccess, x agentRef) error {
	if err := m.machines.ensureAccount(ctx, to, x.key); err != nil {
		return err
	}

	told, err := m.machines.connectionData(to, x.key)
	if err != nil {
		return err
	}

	keys, err := userdata.Keys(userdata.Format(told))
	if err != nil {
		return err
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	m.activeSwitch.settings[message.Agent(x.app, x.path)] = keys
	return nil
}

// endSwitch marks the broker switch as finished.
func (m *Manager) endSwitch() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.activeSwitch = nil
}

// switchAgents informs agents of the new broker, and then waits until they connect. It returns the agents that did not
// connect. informed is false if there were agents but none could be informed.
func (m *Manager) switchAgents(
	ctx context.Context, list []agentRef, within time.Duration,
) (missed []agentRef, informed bool) {
	deadline := time.Now().Add(within)
	waits, missed := m.announceSwitch(ctx, list, deadline)
	informed = len(waits) > 0 || len(list) == 0
	if !informed {
		return missed, false
	}

	return append(missed, m.awaitSwitchedAgents(ctx, waits, deadline)...), true
}

// announceSwitch informs each agent over the old broker. It returns the informed agents by operation id, and the agents
// that could not be informed.
func (m *Manager) announceSwitch(
	ctx context.Context, list []agentRef, deadline time.Time,
) (waits map[string]agentRef, lost []agentRef) {
	waits = map[string]agentRef{}
	for _, x := range list {
		id, err := m.Do(ctx, x.app, manager.MoveAgent{Path: x.path, Kind: userdata.RabbitMQ, Deadline: deadline})
		if err != nil {
			m.log.Warn("inform an agent of the new broker", "app", x.app, "instance", x.path, "error", err)
			lost = append(lost, x)
			continue
		}
		waits[id] = x
	}

	return waits, lost
}

// awaitSwitchedAgents waits until every agent has answered over the new broker, or until the deadline. It returns the
// agents that did not answer or cannot use the new broker.
func (m *Manager) awaitSwitchedAgents(
	ctx context.Context, waits map[string]agentRef, deadline time.Time,
) (lost []agentRef) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()

	all := len(waits)

	for len(waits) > 0 {
		m.mu.Lock()
		news := m.activeSwitch.resultAdded

		for id, x := range waits {
			f, ended := m.activeSwitch.results[id]
			if !ended {
				continue
			}

			delete(waits, id)

			if f.Outcome != message.Done {
				m.log.Warn("an agent cannot use the new broker", "app", x.app, "instance", x.path, "reason", f.Reason)
				lost = append(lost, x)
			}
		}

		m.mu.Unlock()

		if len(waits) == 0 {
			break
		}

		select {
		case <-news:
		case <-m.ended:
			return lost
		case <-ctx.Done():
			for _, x := range waits {
				lost = append(lost, x)
			}
			waits = nil
		}
	}

	if all > 0 {
		m.reportProgress(i18n.Textf("%d of %d agents are connected to the new broker", all-len(lost), all))
	}

	return lost
}

// closeUnusedConnection closes the broker connection that is no longer used.
func (m *Manager) closeUnusedConnection(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), oldBrokerTimeout)
	defer cancel()
	return m.switchableBus.Settle(ctx)
}

// markAgentsLost tells the state machine about the agents that did not connect, and returns their sorted names.
func (m *Manager) markAgentsLost(ctx context.Context, list []agentRef) (lost []string) {
	for _, x := range list {
		lost = append(lost, x.app+" "+x.path)
		if _, err := m.Do(context.WithoutCancel(ctx), x.app, manager.LoseAgent{Path: x.path}); err != nil {
			m.log.Warn("an agent did not connect to the new broker", "app", x.app, "instance", x.path, "error", err)
		}
	}

	slices.Sort(lost)
	return lost
}

// recordSwitchResult records the result of an operation while a switch is in progress, because it may be an agent's
// answer. The event loop calls it.
func (m *Manager) recordSwitchResult(e manager.Finished) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.activeSwitch == nil {
		return
	}

	m.activeSwitch.results[e.ID] = e

	select {
	case m.activeSwitch.resultAdded <- struct{}{}:
	default:
	}
}

// publishOnBus publishes a message. It fills in the settings of a MessagingSwitch, and sends that message over both
// brokers.
func (m *Manager) publishOnBus(p fsm.Publish) error {
	announced, ok := p.Msg.Body.(*message.MessagingSwitch)
	if !ok || m.switchableBus == nil {
		return m.bus.Publish(p.To, p.Msg)
	}

	m.mu.Lock()
	var settings map[string]string
	if m.activeSwitch != nil {
		settings = m.activeSwitch.settings[p.To]
	}
	m.mu.Unlock()

	if settings == nil {
		return nil // the switch is over, so the agent must not use that broker any more
	}

	body := *announced
	msg := *p.Msg
	body.Settings = settings
	msg.Body = &body

	return m.switchableBus.PublishEverywhere(p.To, &msg)
}
