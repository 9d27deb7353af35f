package manager

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/rollout"
)

// RolloutChanged is an effect: the state of a rollout has changed. ID is the id of the Do that began the rollout.
type RolloutChanged struct {
	App, ID string
	Rollout RolloutStatus
}

// Words describes the change for users.
func (e RolloutChanged) Words() i18n.Text { return e.Rollout.Headline() }

// Rollout returns the last rollout of an application.
func (m *Manager) Rollout(name string) RolloutStatus {
	if a := m.apps[name]; a != nil {
		return a.rollout.Status()
	}
	return RolloutStatus{}
}

// RolloutBegun returns the field Begun of the result of Manager.Rollout. It takes constant time, for callers that ask
// after every event.
func (m *Manager) RolloutBegun(name string) int {
	if a := m.apps[name]; a != nil {
		return a.rollout.Begun()
	}
	return 0
}

// rolloutRun connects the rollout of an application to the manager. The result is valid for the current event.
func (m *Manager) rolling(a *app) *rollout.Run {
	w := &rolloutWorld{m, a}
	r := &rollout.Run{State: &a.rollout, World: rollout.World{
		App:      a.name,
		Now:      m.now,
		Online:   m.online,
		Tree:     w,
		Activity: w,
		Barrier:  w,
		Agents:   w,
		Observer: w,
	}}

	if m.cause != nil {
		r.Sender = &m.cause.From.Scope
	}
	if !m.settings.since(formatBarriers) {
		r.DryRuns = w
	}

	return r
}

// beginRollout starts a rollout, which replaces the current rollout of the application.
func (m *Manager) beginRollout(a *app, op Rollout) error {
	if err := rollout.CheckSteps(op.Steps); err != nil {
		return i18n.Errorf("begin a rollout of %s: %w", a.name, err)
	}

	a.inPlace = op.InPlace
	a.confirms = true
	m.noRollout = false

	r := m.rolling(a)
	r.Replace(op, m.corr, rollout.Previous{Graph: a.graph, Recipes: a.recipes})
	for k := range int32(len(a.hosts)) {
		if r.Ordered() && a.reachable(k) {
			m.askIfLast(a, k)
		}
	}

	a.noteDirection(r.Returning())
	r.Start()
	return nil
}

// controlRollout pauses, continues or aborts the rollout.
func (m *Manager) steerRollout(a *app, op Op) error {
	switch op.(type) {
	case PauseRollout:
		return m.rolling(a).Pause()
	case AbortRollout:
		return m.rolling(a).Abort()
	}

	defer func(corr string) { m.corr = corr }(m.corr)

	m.corr = a.rollout.Correlation()
	return m.rolling(a).Continue()
}

// advanceRollouts continues the open rollouts, after a step that changed something.
func (m *Manager) rollAll() {
	if m.noRollout {
		return
	}

	m.noRollout = true
	corr := m.corr
	for _, name := range m.names() {
		if a := m.apps[name]; a.rollout.Open() {
			m.corr = a.rollout.Correlation()
			m.noRollout = false
			m.rolling(a).Advance()
		}
	}

	m.corr = corr
}

// isDrainingForRollout reports whether a stop of the open rollout is waiting for the drain of a machine.
func (a *app) drainsForRollout(k int32) bool {
	h := &a.hosts[k]
	drainsForStop := h.drain != nil && a.nodes[h.node].state != lifecycle.Undeploying
	return drainsForStop && a.rollout.Open() && h.waiting[0].corr == a.rollout.Correlation()
}

// revokeStop takes back the requests that are waiting for the drain of a machine, and cancels the drain.
func (m *Manager) revokeStop(a *app, k int32) {
	h := &a.hosts[k]
	corr := h.waiting[0].corr
	top := h.drain.path
	h.waiting = slices.DeleteFunc(slices.Clone(h.waiting), func(w waiting) bool {
		return w.corr == corr && w.asks() && model.Within(w.about(), top)
	})
	m.undoDrain(a, k)
}

// holdStop pauses the rollout if the rollout wants to stop an instance that importers may still use. It reports whether
// it has paused the rollout.
func (m *Manager) holdStop(a *app, k int32, problem i18n.Text) bool {
	if !a.drainsForRollout(k) {
		return false
	}

	return m.rolling(a).HoldStop(a.hosts[k].drain.path, problem, func() { m.revokeStop(a, k) })
}

// verifySoleReplica sends a dry run to the agent of a machine if one of its instances will be the only replica in
// service. Heartbeats reveal a lost machine only later, and a machine that has come back has yet to publish its
// exports.
func (m *Manager) askIfLast(a *app, k int32) {
	if !a.rollout.Ordered() {
		return
	}

	for _, i := range a.scope(k) {
		if n := &a.nodes[i]; n.state == lifecycle.DeployedStarted && a.rollout.ServesAlone(n.decl.Component) {
			m.askAhead(a, k, dryRun(n.path), "", waiter{})
			return
		}
	}
}
