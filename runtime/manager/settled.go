package manager

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Barrier returns whether an application has settled; the zero value if it does not exist.
func (m *Manager) Barrier(name string) barrier.Result {
	a := m.apps[name]
	if a == nil {
		return barrier.Result{}
	}
	result := m.judge(a)
	if a.rollout.status.State == RolloutRunning && !result.Progresses() {
		return barrier.Because(barrier.Working, "")
	}
	return result
}

// confirms reports whether the manager asks the agents of an application after each change. A simulation sees their
// imports itself, so it only pays for that when a rollout or a rule needs the result.
func (m *Manager) confirms(a *app) bool {
	return m.settings.since(formatBarriers) && (!m.settings.pretend || a.confirms)
}

// judge returns the result of the barrier for the instances of an application.
func (m *Manager) judge(a *app) barrier.Result {
	if len(a.descents) > 0 {
		return barrier.Because(barrier.Working, "")
	}
	var last time.Time
	lastStart := func() time.Time {
		for i, known := 0, !last.IsZero(); !known && i < len(a.nodes); i++ {
			if n := &a.nodes[i]; n.used && n.state == lifecycle.DeployedStarted && n.crashes == 0 && n.since.After(last) {
				last = n.since
			}
		}
		return last
	}
	earlier := slices.ContainsFunc(a.hosts, func(h host) bool { return h.model != "" && h.protocol < message.SyncProtocol })
	return barrier.Judge(func(yield func(barrier.Instance) bool) {
		for i := range a.nodes {
			if a.nodes[i].used && !yield(m.facts(a, int32(i), earlier)) {
				return
			}
		}
	}, lastStart)
}

// facts describes an instance for the barrier. earlier means that an agent tells no versions, so exports may still arrive.
func (m *Manager) facts(a *app, i int32, earlier bool) barrier.Instance {
	n, h := &a.nodes[i], a.hostOf(i)
	f := barrier.Instance{
		Path: n.path, State: n.state, Failure: realFailure(n.failure), Outdated: n.outdated != "", Updating: n.turn != nil,
	}
	switch machine := &a.nodes[h.node]; {
	case machine.state == lifecycle.Problem:
		if !h.setupFailed() && (machine.failure == nil || machine.failure.Operation != StartMachine) {
			f.Link = barrier.Unreachable
		}
	case !a.reachable(n.host):
	case !m.online || a.unheard(n.host):
		f.Link = barrier.Unheard
	case n.machine:
		agent := a.member(n.host)
		f.Requested = len(h.waiting) > 0 && !h.replays.held ||
			slices.ContainsFunc(a.askedOf(n.host), func(id string) bool { return id != m.barrier.Question(agent) })
		f.Expected = h.replays.held
		f.Updating, f.Lacks = m.confirms(a) && !m.barrier.Current(agent), m.barrier.Lacks(agent)
	case n.state != lifecycle.DeployedStarted:
		f.Image = n.failure != nil && a.graph.Policy(n.decl.Component).Image
		f.Expected = earlier && a.aboutToStart(i) || slices.ContainsFunc(a.auto.runs, a.awaited)
	}
	return f
}

// askAll asks the agents of an application that has nothing else to do: first for their exports, then for their imports.
func (m *Manager) askAll(a *app) barrier.Result {
	if last, open := m.barrier.LastOpen(); open && last.App == a.name && m.online && m.reachable(last) {
		return barrier.Because(barrier.Updating, last.Machine)
	}
	result := m.judge(a)
	if result.Cause != barrier.Updating {
		return result
	}
	for _, confirmed := range []func(barrier.Agent) bool{m.barrier.Heard, m.barrier.Current} {
		asked := false
		for k := range int32(len(a.hosts)) {
			if m.ready(a, k) && !confirmed(a.member(k)) {
				m.question(a, k)
				asked = true
			}
		}
		if asked {
			break
		}
	}
	return result
}

// continueWaits continues all that waits for agents, after a step that changed something.
func (m *Manager) continueWaits() {
	if !m.settings.since(formatBarriers) {
		m.rollAll()
		return
	}
	if m.onlyImports {
		return
	}
	m.continueJobs()
	m.continueTurns()
	m.eachDrain(m.continueDrain)
	m.rollAll()
	if m.answered {
		if a := m.apps[m.cause.From.App]; a != nil && len(a.auto.scripts) > 0 && !m.askAll(a).Progresses() {
			m.reconsider(a, "")
		}
	}
}

// askAfterRules is askAll for each application, at the end of a step.
func (m *Manager) askAfterRules() {
	for _, a := range m.appsWith(m.confirms) {
		m.askAll(a)
	}
}

// appsWith returns the applications that have a property, sorted by name.
func (m *Manager) appsWith(has func(*app) bool) (apps []*app) {
	for _, a := range m.apps { // any order: they are sorted below
		if has(a) {
			apps = append(apps, a)
		}
	}
	slices.SortFunc(apps, func(x, y *app) int { return strings.Compare(x.name, y.name) })
	return apps
}

// progressOfEnd returns what a rollout waits for after its last step. Unless it has to return after a failure, it also
// ends when nothing more will happen. The result of the barrier then says what is wrong.
func (m *Manager) progressOfEnd(a *app) progress {
	r := &a.rollout
	if !m.settings.since(formatBarriers) {
		if r.orBack {
			return m.progressOfAll(a)
		}
		return progress{}
	}
	if a.auto.rules.Push.Running { // a repair may be what it waits for
		a.auto.rules.Push.End(m.now)
		m.rewake = true
	}
	result := m.askAll(a)
	i := a.paths[result.Path]
	switch {
	case result.Cause == barrier.Working:
		return progress{waits: "the last instances start"}
	case result.Cause == barrier.Updating:
		return progress{waits: "the instances apply their imports"}
	case result.Cause == barrier.Unheard, r.orBack && result.Cause == barrier.Unreachable:
		return m.waitsFor(a, i, "starts")
	case r.orBack && result.State != barrier.Settled && a.nodes[i].failure != nil:
		return progress{failure: result.Path + ": " + a.nodes[i].failure.String()}
	}
	return progress{}
}

// awaitOthers holds the first step of a batch that takes instances out of service, until their importers have the other
// instances of these components. A replaced rollout or a repair may have just started those.
func (m *Manager) awaitOthers(a *app, op Op) progress {
	r, path := &a.rollout, a.leavesService(op)
	top, there := a.paths[path]
	if !there || !m.settings.since(formatBarriers) || len(r.open) > 0 || a.nodes[top].state != lifecycle.DeployedStarted {
		return progress{}
	}
	if a.weightsOnTheirWay() { // to a machine that has come back
		return progress{waits: "the instances apply their imports"}
	}
	var others []int32
	var waits string
	below := a.subtree(path, true)
	if exporter := m.restartingExporter(a, below); exporter != "" {
		return progress{waits: exporter + " restarts with changed imports"}
	}
	for i := range a.nodes {
		n := &a.nodes[i]
		same := func(d int32) bool { return a.nodes[d].decl.Component == n.decl.Component }
		if !n.used || n.state != lifecycle.DeployedStarted || !a.reachable(n.host) || !slices.ContainsFunc(below, same) {
			continue
		}
		if n.turn != nil {
			return progress{waits: n.path + " restarts with changed imports"}
		}
		if !model.Within(n.path, path) {
			others = append(others, int32(i))
		}
	}
	if others != nil {
		r.others.checks, waits = m.awaitImporters(a, others, func() []appNode { return m.importers(a, top) }, r.others.checks)
	}
	if r.others.until.IsZero() {
		r.others.until = m.now.Add(model.DefaultDrain)
	}
	if waits == "" || m.timedOut(r.others) { // the drain then names the importer
		r.others = wait{}
		return progress{}
	}
	return progress{waits: "the instances apply their imports"}
}

// restartingExporter returns an instance whose turn will change the imports of some others; "" for none.
func (m *Manager) restartingExporter(a *app, list []int32) string {
	listed := func(imp appNode) bool { return imp.app == a && slices.Contains(list, imp.node) }
	for i := 0; m.settings.since(formatLookahead) && a.turns && i < len(a.nodes); i++ {
		if n := &a.nodes[i]; n.turn != nil && a.reachable(n.host) && slices.ContainsFunc(m.importers(a, int32(i)), listed) {
			return n.path
		}
	}
	return ""
}

// leavesService returns an instance that a step takes out of service; "" for none.
func (a *app) leavesService(op Op) string {
	switch op := op.(type) {
	case Restart:
		return op.Path
	case Request:
		return op.Path
	case Weigh:
		list := a.selected(op.Subject)
		if at := slices.IndexFunc(list, a.inService); at >= 0 && op.Weight == 0 && !op.Reset {
			return a.nodes[list[at]].path
		}
	}
	return ""
}

// wait is a limited wait for importers. The check of heartbeats notices its end.
type wait struct {
	checks []check // never changed
	until  time.Time
}

// timedOut reports whether a wait is over although an agent has not answered.
func (m *Manager) timedOut(w wait) bool {
	return m.online && !m.now.Before(w.until) && !m.restarts(w.checks)
}

// waitsLimited reports whether an application has a wait.
func (a *app) waitsLimited() bool {
	return a.rollout.active() && !a.rollout.others.until.IsZero() ||
		a.turns && slices.ContainsFunc(a.nodes, func(n node) bool { return n.turn != nil && n.turn.phase > queued })
}
