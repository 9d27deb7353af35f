package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Services that need a restart for changed imports are restarted in turn. Each service is drained, restarted, and taken
// back by its importers. These messages bypass the queue of the machine, because a drain in that queue may be waiting
// for this very restart.

// turn is the state of the restart of one service for changed imports. It is immutable.
type turn struct {
	phase turnPhase
	importerWait
}

// turnPhase is the step that a turn has reached.
type turnPhase uint8

const (
	turnReported         turnPhase = iota // the agent has reported the need, and has not got an answer yet
	turnQueued                            // the instance waits for other replicas of its component
	turnConfirmingOthers                  // the importers confirm that they have the other replicas
	turnLeaving                           // the importers drop the instance
	turnReplacing                         // the process is replaced
	turnRejoining                         // the importers take the instance back
	turnUndrained                         // the process is replaced without a drain
)

// turnShare limits how many replicas of a component restart together: one in four, but at least one.
const turnShare = 4

// hasBegunTurn reports whether an instance has a turn that is no longer waiting to begin.
func (n *node) hasBegunTurn() bool { return n.turn != nil && n.turn.phase > turnQueued }

// recordRestartNeed records whether an instance needs a restart, and gives it a turn if it does.
func (a *app) recordRestartNeed(i int32, needed bool) {
	n := &a.nodes[i]
	n.needsRestart = needed
	if needed && n.turn == nil {
		n.turn = &turn{}
		a.hasTurns = true
	}
}

// anyHasTurn reports whether any reachable instance that the checks refer to has a turn.
func (m *Manager) anyHasTurn(checks []check) bool {
	return slices.ContainsFunc(checks, func(c check) bool {
		a := m.apps[c.App]
		if a == nil {
			return false
		}

		i, ok := a.byPath[c.Path]
		return ok && a.nodes[i].turn != nil && a.isReachable(a.nodes[i].host)
	})
}

// continueTurns advances the restarts that have begun, and begins the restarts that may begin now.
func (m *Manager) continueTurns() {
	apps := m.appsWith(func(a *app) bool { return a.hasTurns })
	for ended := true; ended; { // the turn of an exporter waits for the turns of its importers
		ended = false
		for _, a := range apps {
			for i := range a.nodes {
				if a.nodes[i].turn != nil {
					m.continueTurn(a, int32(i))
					ended = ended || a.nodes[i].turn == nil
				}
			}
		}
	}

	for _, a := range apps {
		m.beginTurns(a)
	}
}

// continueTurn moves the turn of an instance to its next phase once the current phase is over. It removes the turn
// after the last phase.
func (m *Manager) continueTurn(a *app, i int32) {
	n := &a.nodes[i]
	t := *n.turn
	awaited := ""
	switch {
	case t.phase <= turnQueued && n.needsRestart:
		return

	case t.phase <= turnQueued, !a.isReachable(n.host):
		// The restart is no longer needed, or the agent is unreachable.

	case t.phase == turnConfirmingOthers:
		importers := func() []appNode { return m.importersOf(a, i) }
		t.checks, awaited = m.awaitImporters(a, a.othersInService(i), importers, t.checks)
		n.turn = &t
		if awaited == "" || m.hasTimedOut(t.importerWait) {
			m.sendRestartStep(a, i, turnLeaving, message.RestartWithdraw)
		}
		return

	case t.phase == turnLeaving, t.phase == turnRejoining:
		t.checks, awaited = m.awaitSubtree(a, i, t.checks)
		if awaited != "" && !m.hasTimedOut(t.importerWait) {
			n.turn = &t
			return
		}

		if t.phase == turnLeaving {
			m.sendRestartStep(a, i, turnReplacing, message.RestartNow)
			return
		}

	case slices.ContainsFunc(t.checks, m.isUnanswered):
		return

	case t.phase == turnReplacing:
		n.turn = &turn{turnRejoining, importerWait{deadline: m.now.Add(a.drainTimeout(i))}}
		m.continueTurn(a, i)
		return
	}

	n.turn = nil
	a.recordRestartNeed(i, n.needsRestart)
	m.markChanged(a)
}

// sendRestartStep asks the agent of an instance for the next step of its restart, and moves the turn to the given
// phase.
func (m *Manager) sendRestartStep(a *app, i int32, phase turnPhase, step message.RestartStep) {
	n := &a.nodes[i]
	asked := m.sendInternal(a, n.host, &message.InstanceRestart{Path: n.path, Step: step}, "", drainWaiter{})
	n.turn = &turn{phase, importerWait{[]check{asked}, m.now.Add(a.drainTimeout(i))}}
	m.markChanged(a)
}

// replicaCounts counts the reachable instances of a component.
type replicaCounts struct {
	all, serving int
	turns        int // replicas whose turn has begun
	returning    int // replicas that are temporarily out of service for another reason
	minServing   int // number of replicas that must stay in service
}

// beginTurns begins the restarts that leave enough replicas in service. If there is nothing to wait for, one restart
// begins anyway, because the previous imports of the instance may be gone. The last replica in service is not drained,
// because that would stop its importers.
func (m *Manager) beginTurns(a *app) {
	counts := map[string]*replicaCounts{}
	a.hasTurns = false
	for i := range int32(len(a.nodes)) {
		n := &a.nodes[i]
		a.hasTurns = a.hasTurns || n.turn != nil
		if n.turn == nil || n.turn.phase > turnQueued || !m.isReady(a, n.host) {
			continue
		}

		if counts[n.decl.Component] == nil {
			counts[n.decl.Component] = m.countReplicas(a, i)
		}

		c := counts[n.decl.Component]
		serves := a.isInService(i)
		hasSlot := c.turns < max(1, c.all/turnShare)
		hasRoom := hasSlot && (c.serving > c.minServing || (!serves && !a.isDrained(i)))
		isLastServing := serves && c.serving <= 1

		switch {
		case n.state == lifecycle.DeployedStarted && !hasRoom && c.turns+c.returning > 0:
			if n.turn.phase == turnReported {
				m.sendRestartStep(a, i, turnQueued, message.RestartWait)
			}
			continue
		case !isLastServing && len(m.importersOf(a, i)) > 0 && !a.importsItself(i):
			m.sendRestartStep(a, i, turnConfirmingOthers, message.RestartWait)
		default:
			m.sendRestartStep(a, i, turnUndrained, message.RestartNow)
		}

		c.turns++

		if serves {
			c.serving--
		}
	}
}

// isInService reports whether importers can use an instance, and the instance is not being stopped.
func (a *app) isInService(i int32) bool {
	n := &a.nodes[i]
	isUp := n.state == lifecycle.DeployedStarted && a.isReachable(n.host)
	return isUp && !a.isDrained(i) && n.getsTraffic() && !n.hasBegunTurn()
}

// othersInService returns the replicas that serve in place of the instance whose turn it is.
func (a *app) othersInService(leaving int32) (list []int32) {
	for i := range int32(len(a.nodes)) {
		if n := &a.nodes[i]; n.inUse && n.decl.Component == a.nodes[leaving].decl.Component && a.isInService(i) {
			list = append(list, i)
		}
	}
	return list
}

// isDrained reports whether an instance is being drained, or the request to stop it was sent.
func (a *app) isDrained(i int32) bool {
	n := &a.nodes[i]
	if d := a.hostOf(i).drain; d != nil && model.Within(n.path, d.path) {
		return true
	}

	return slices.ContainsFunc(a.unansweredIDs(n.host), func(id string) bool {
		r, ok := a.unanswered[id].body.(*message.InstanceRequest)
		return ok && r.Status != lifecycle.DeployedStarted && model.Within(n.path, r.Path)
	})
}

// countReplicas counts the replicas of the component of an instance that is waiting for its turn.
func (m *Manager) countReplicas(a *app, waiting int32) *replicaCounts {
	component := a.nodes[waiting].decl.Component
	c := &replicaCounts{minServing: 1}
	for i := range int32(len(a.nodes)) {
		n := &a.nodes[i]
		if !n.inUse || n.decl.Component != component || !a.isReachable(n.host) {
			continue
		}

		c.all++

		isChanging := (n.state.Transitive() || n.restarting) && n.failure == nil
		isStopped := n.state == lifecycle.DeployedStopped && n.failure == nil

		switch d := a.hostOf(i).drain; {
		case n.hasBegunTurn():
			c.turns++
		case a.isInService(i):
			c.serving++
		case d != nil && m.anyHasTurn(d.checks): // the drain may be waiting for this very restart
		case a.isDrained(i), a.isAboutToStart(i), isChanging:
			c.returning++
		case m.settings.atLeast(formatLookahead) && isStopped && a.mayExport(i):
			c.returning++ // the replica is between its deployment and its start
		}
	}

	for _, l := range a.automation.RolloutLines() {
		if l.Kind == rollout.AtLeast && rollout.Is(a.graph, component, l.Subject.Type) {
			c.minServing = max(c.minServing, l.Resolved(c.all).Amount.N)
		}
	}

	return c
}

// importsItself reports whether the exports of a subtree lead back to its top instance, through components without a
// reload. A drain would then cause endless restarts.
func (a *app) importsItself(top int32) bool {
	g := a.graph
	topComponent := a.graph.Component(a.nodes[top].decl.Component)
	withdrawn := []*model.Component{topComponent}
	for k := 0; k < len(withdrawn); k++ {
		prefixes := bind.Prefixes(g, withdrawn[k])
		for _, c := range g.Components() {
			imports := slices.ContainsFunc(bind.Needs(g, c), func(n bind.Need) bool {
				return slices.Contains(prefixes, n.Prefix)
			})
			if imports && c == topComponent {
				return true
			}

			p := g.Policy(c.Name)
			needsRestart := imports && p.Service() && p.Reload == ""
			follows := needsRestart || slices.Contains(g.Ancestors(c), withdrawn[k])
			if follows && !slices.Contains(withdrawn, c) {
				withdrawn = append(withdrawn, c)
			}
		}
	}

	return false
}
