package manager

import (
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager/automation"
)

// Effects and events of package automation.
type (
	Alarm        = automation.Alarm
	CommandBegan = automation.CommandBegan
	CommandEnded = automation.CommandEnded
	Notify       = automation.Notify
	Outside      = automation.Outside
	OutsideDone  = automation.OutsideDone
	Requested    = automation.Requested
	RuleRan      = automation.RuleRan
)

// Constants of package automation.
const (
	ByRule    = automation.ByRule
	CheckFile = automation.CheckFile
)

// automationEngine returns an engine that connects the automation of an application to the manager. It is valid for one
// call.
func (m *Manager) engine(a *app) *automation.Engine {
	w := &world{m, a}
	s := &m.settings
	return &automation.Engine{
		State:       &a.auto,
		Tree:        instanceTree{a},
		Host:        w,
		Rollout:     w,
		App:         a.name,
		Graph:       a.graph,
		Now:         m.now,
		Limits:      m.limits,
		Online:      m.online,
		OnlineSince: m.since,
		Restarts:    s.restarts,
		Has: automation.Features{
			Guards:   s.since(formatGuards),
			Brakes:   s.since(formatBrakes),
			Barriers: s.since(formatBarriers),
			Calm:     s.since(formatCalm),
		},
	}
}

// Automation returns the rules and commands of an application.
func (m *Manager) Automation(name string) Automation {
	a := m.apps[name]
	if a == nil {
		return Automation{}
	}
	return m.engine(a).View()
}

// applyAutomationOp executes an operation on rules, commands or jobs.
func (m *Manager) automate(a *app, op Op) (err error) {
	x := m.engine(a)
	switch op := op.(type) {
	case RunCommand:
		return x.RunCommand(m.corr, op)
	case Raise:
		if _, ok := a.paths[op.Path]; !ok {
			return noInstance(op.Path, "raise %s at %s: %s has no such instance", op.Event, op.Path, a.name)
		}
		x.Raise(op)
		return nil
	case SetScripts:
		err = x.ChangeScripts(op.Scripts)
	case SetJob:
		err = x.SetJob(op)
	case SetRule:
		err = x.SetRule(op)
	}

	if err != nil {
		return err
	}

	m.do(AppChanged{App: a.name, Kind: Edited, ID: m.corr})
	return nil
}

// notifyAutomation lets rules and commands react to the effects of this step. Each rule runs at most once in a step.
func (m *Manager) react() {
	for i := 1; i < len(m.out); i++ { // the reactions append further effects
		switch e := m.out[i].(type) {
		case Changed:
			if a := m.apps[e.App]; a != nil && len(a.auto.Scripts()) > 0 {
				m.engine(a).Changed(automation.Change{
					Path:    e.Path,
					From:    e.From,
					To:      e.To,
					Created: e.Created,
					Failed:  e.Failure != nil,
					Died:    e.died,
				})
			}

		case Alarm:
			if a := m.apps[e.App]; a != nil {
				m.engine(a).Alarmed(e)
			}

		case CommandEnded:
			if a := m.apps[e.App]; a != nil {
				m.engine(a).CommandEnded(e)
			}

		case AppChanged:
			if a := m.apps[e.App]; a != nil {
				m.engine(a).Reconsider("")
			}
			m.rewake = m.rewake || e.Kind == Born // scheduled jobs run even if nothing is deployed

		case Probed:
			if a := m.apps[e.App]; a != nil {
				m.engine(a).Probed(e.Machine, e.ProbeEvent)
			}
		}
	}

	if m.rewake {
		m.rewake = false
		m.wake()
	}
}

// expirePushes forgets the finished pushes that no longer hold any rule. It runs at the end of each stored step.
// Waiting for the next event of a rule would be too late, because that event may be a failure.
func (m *Manager) expirePushes() {
	for _, a := range m.appsWith(func(a *app) bool { return a.auto.PushEnded() }) {
		m.engine(a).ExpirePush()
	}
}

// handleReactTimer continues the rules and commands that were waiting for a point in time.
func (m *Manager) reactTimer() {
	m.woken = time.Time{}
	for _, name := range m.names() {
		m.engine(m.apps[name]).Wake()
	}
}

// restoreCommands continues the commands that were interrupted when the previous process exited.
func (m *Manager) restoreCommands() {
	m.woken = time.Time{}
	m.rewake = true

	for _, name := range m.names() {
		a := m.apps[name]
		if !a.rollout.Active() && a.auto.EndPush(m.now) { // no rollout would release the rules
			m.touch(a)
		}
		m.engine(a).Resume()
	}
}

// setLimits sets the limits and marks every application as changed, because the limits are part of its view.
func (m *Manager) setLimits(limits SetLimits) {
	if m.limits == limits {
		return
	}

	m.limits = limits

	for _, name := range m.names() {
		m.touch(m.apps[name])
	}
}

// setReactTimer sets the timer to the earliest time that the rules and commands of any application are waiting for.
func (m *Manager) wake() {
	var next time.Time
	for _, a := range m.apps { // the order does not matter
		at := m.engine(a).NextWake()
		isEarliest := next.IsZero() || at.Before(next)
		if !at.IsZero() && isEarliest {
			next = at
		}
	}

	if next.IsZero() || next.Equal(m.woken) {
		return
	}

	m.woken = next
	m.do(fsm.Wait{Timer: timerReact, After: max(next.Sub(m.now), 0)})
}
