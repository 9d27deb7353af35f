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
func (m *Manager) rolloutRun(a *app) *rollout.Run {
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

	r.CallersRecover = m.settings.atLeast(formatCallers)
	if m.cause != nil {
		r.Sender = &m.cause.From.Scope
	}
	if !m.settings.atLeast(formatBarriers) {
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
	a.needsBarrier = true
	m.noOpenRollout = false

	r := m.rolloutRun(a)
	r.Replace(op, m.corrID, rollout.Previous{Graph: a.graph, Recipes: a.recipes})
	for hostIdx := range int32(len(a.hosts)) {
		if r.Ordered() && a.isReachable(hostIdx) {
			m.verifySoleReplica(a, hostIdx)
		}
	}

	a.noteRollback(r.IsRollback())
	r.Start()
	return nil
}

// controlRollout pauses, continues or aborts the rollout.
func (m *Manager) controlRollout(a *app, op Op) error {
	switch op.(type) {
	case PauseRollout:
		return m.rolloutRun(a).Pause()
	case AbortRollout:
		return m.rolloutRun(a).Abort()
	}

	defer func(corrID string) { m.corrID = corrID }(m.corrID)

	m.corrID = a.rollout.Correlation()
	return m.rolloutRun(a).Continue()
}

// advanceRollouts continues the open rollouts, after a step that changed something.
func (m *Manager) advanceRollouts() {
	if m.noOpenRollout {
		return
	}

	m.noOpenRollout = true
	corrID := m.corrID
	for _, name := range m.appNames() {
		if a := m.apps[name]; a.rollout.Open() {
			m.corrID = a.rollout.Correlation()
			m.noOpenRollout = false
			m.rolloutRun(a).Advance()
		}
	}

	m.corrID = corrID
}

// isDrainingForRollout reports whether a stop of the open rollout is waiting for the drain of a machine.
func (a *app) isDrainingForRollout(hostIdx int32) bool {
	h := &a.hosts[hostIdx]
	drainsForStop := h.drain != nil && a.nodes[h.node].state != lifecycle.Undeploying
	return drainsForStop && a.rollout.Open() && h.queue[0].corrID == a.rollout.Correlation()
}

// revokeStop takes back the requests that are waiting for the drain of a machine, and cancels the drain.
func (m *Manager) revokeStop(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	corrID := h.queue[0].corrID
	top := h.drain.path
	h.queue = slices.DeleteFunc(slices.Clone(h.queue), func(entry queueEntry) bool {
		return entry.corrID == corrID && entry.requestsState() && model.Within(entry.instancePath(), top)
	})
	m.undoDrain(a, hostIdx)
}

// holdStop pauses the rollout if the rollout wants to stop an instance that importers may still use. It reports whether
// it has paused the rollout.
func (m *Manager) holdStop(a *app, hostIdx int32, problem i18n.Text) bool {
	if !a.isDrainingForRollout(hostIdx) {
		return false
	}

	return m.rolloutRun(a).HoldStop(a.hosts[hostIdx].drain.path, problem, func() { m.revokeStop(a, hostIdx) })
}

// verifySoleReplica sends a dry run to the agent of a machine if one of its instances will be the only replica in
// service. Heartbeats reveal a lost machine only later, and a machine that has come back has yet to publish its
// exports.
func (m *Manager) verifySoleReplica(a *app, hostIdx int32) {
	if !a.rollout.Ordered() {
		return
	}

	for _, i := range a.agentScope(hostIdx) {
		if n := &a.nodes[i]; n.state == lifecycle.DeployedStarted && a.rollout.ServesAlone(n.decl.Component) {
			m.sendInternal(a, hostIdx, newDryRun(n.path), "", drainWaiter{})
			return
		}
	}
}
