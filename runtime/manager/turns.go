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
	wait
}

// turnPhase is the step that a turn has reached.
type turnPhase uint8

const (
	reported  turnPhase = iota // the agent has reported the need, and has not got an answer yet
	queued                     // the instance waits for other replicas of its component
	covering                   // the importers confirm that they have the other replicas
	leaving                    // the importers drop the instance
	replacing                  // the process is replaced
	rejoining                  // the importers take the instance back
	undrained                  // the process is replaced without a drain
)

// turnShare limits how many replicas of a component restart together: one in four, but at least one.
const turnShare = 4

// hasBegunTurn reports whether an instance has a turn that is no longer waiting to begin.
func (n *node) hasBegunTurn() bool { return n.turn != nil && n.turn.phase > queued }

// recordRestartNeed records whether an instance needs a restart, and gives it a turn if it does.
func (a *app) reportRestart(i int32, needed bool) {
	n := &a.nodes[i]
	n.needsRestart = needed
	if needed && n.turn == nil {
		n.turn = &turn{}
		a.turns = true
	}
}

// anyHasTurn reports whether any reachable instance that the checks refer to has a turn.
func (m *Manager) restarts(checks []check) bool {
	return slices.ContainsFunc(checks, func(c check) bool {
		a := m.apps[c.App]
		if a == nil {
			return false
		}

		i, ok := a.paths[c.Path]
		return ok && a.nodes[i].turn != nil && a.reachable(a.nodes[i].host)
	})
}

// continueTurns advances the restarts that have begun, and begins the restarts that may begin now.
func (m *Manager) continueTurns() {
	apps := m.appsWith(func(a *app) bool { return a.turns })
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
	waits := ""
	switch {
	case t.phase <= queued && n.needsRestart:
		return

	case t.phase <= queued, !a.reachable(n.host):
		// The restart is no longer needed, or the agent is unreachable.

	case t.phase == covering:
		importers := func() []appNode { return m.importers(a, i) }
		t.checks, waits = m.awaitImporters(a, a.othersInService(i), importers, t.checks)
		n.turn = &t
		if waits == "" || m.timedOut(t.wait) {
			m.askRestart(a, i, leaving, message.RestartWithdraw)
		}
		return

	case t.phase == leaving, t.phase == rejoining:
		t.checks, waits = m.awaitSubtree(a, i, t.checks)
		if waits != "" && !m.timedOut(t.wait) {
			n.turn = &t
			return
		}

		if t.phase == leaving {
			m.askRestart(a, i, replacing, message.RestartNow)
			return
		}

	case slices.ContainsFunc(t.checks, m.unanswered):
		return

	case t.phase == replacing:
		n.turn = &turn{rejoining, wait{until: m.now.Add(a.drainLimit(i))}}
		m.continueTurn(a, i)
		return
	}

	n.turn = nil
	a.reportRestart(i, n.needsRestart)
	m.touch(a)
}

// sendRestartStep asks the agent of an instance for the next step of its restart, and moves the turn to the given
// phase.
func (m *Manager) askRestart(a *app, i int32, phase turnPhase, step message.RestartStep) {
	n := &a.nodes[i]
	asked := m.askAhead(a, n.host, &message.InstanceRestart{Path: n.path, Step: step}, "", waiter{})
	n.turn = &turn{phase, wait{[]check{asked}, m.now.Add(a.drainLimit(i))}}
	m.touch(a)
}

// replicaCounts counts the reachable instances of a component.
type replicas struct {
	all, serving int
	turns        int // replicas whose turn has begun
	returning    int // replicas that are temporarily out of service for another reason
	minServing   int // number of replicas that must stay in service
}

// beginTurns begins the restarts that leave enough replicas in service. If there is nothing to wait for, one restart
// begins anyway, because the previous imports of the instance may be gone. The last replica in service is not drained,
// because that would stop its importers.
func (m *Manager) beginTurns(a *app) {
	counts := map[string]*replicas{}
	a.turns = false
	for i := range int32(len(a.nodes)) {
		n := &a.nodes[i]
		a.turns = a.turns || n.turn != nil
		if n.turn == nil || n.turn.phase > queued || !m.ready(a, n.host) {
			continue
		}

		if counts[n.decl.Component] == nil {
			counts[n.decl.Component] = m.replicasOf(a, i)
		}

		c := counts[n.decl.Component]
		serves := a.inService(i)
		hasSlot := c.turns < max(1, c.all/turnShare)
		room := hasSlot && (c.serving > c.minServing || (!serves && !a.isDrained(i)))
		isLastServing := serves && c.serving <= 1

		switch {
		case n.state == lifecycle.DeployedStarted && !room && c.turns+c.returning > 0:
			if n.turn.phase == reported {
				m.askRestart(a, i, queued, message.RestartWait)
			}
			continue
		case !isLastServing && len(m.importers(a, i)) > 0 && !a.importsItself(i):
			m.askRestart(a, i, covering, message.RestartWait)
		default:
			m.askRestart(a, i, undrained, message.RestartNow)
		}

		c.turns++

		if serves {
			c.serving--
		}
	}
}

// isInService reports whether importers can use an instance, and the instance is not being stopped.
func (a *app) inService(i int32) bool {
	n := &a.nodes[i]
	isUp := n.state == lifecycle.DeployedStarted && a.reachable(n.host)
	return isUp && !a.isDrained(i) && n.getsTraffic() && !n.hasBegunTurn()
}

// othersInService returns the replicas that serve in place of the instance whose turn it is.
func (a *app) othersInService(leaving int32) (list []int32) {
	for i := range int32(len(a.nodes)) {
		if n := &a.nodes[i]; n.used && n.decl.Component == a.nodes[leaving].decl.Component && a.inService(i) {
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

	return slices.ContainsFunc(a.askedOf(n.host), func(id string) bool {
		r, ok := a.asked[id].body.(*message.InstanceRequest)
		return ok && r.Status != lifecycle.DeployedStarted && model.Within(n.path, r.Path)
	})
}

// countReplicas counts the replicas of the component of an instance that is waiting for its turn.
func (m *Manager) replicasOf(a *app, waiting int32) *replicas {
	component := a.nodes[waiting].decl.Component
	c := &replicas{minServing: 1}
	for i := range int32(len(a.nodes)) {
		n := &a.nodes[i]
		if !n.used || n.decl.Component != component || !a.reachable(n.host) {
			continue
		}

		c.all++

		isChanging := (n.state.Transitive() || n.restarting) && n.failure == nil
		isStopped := n.state == lifecycle.DeployedStopped && n.failure == nil

		switch d := a.hostOf(i).drain; {
		case n.hasBegunTurn():
			c.turns++
		case a.inService(i):
			c.serving++
		case d != nil && m.restarts(d.checks): // the drain may be waiting for this very restart
		case a.isDrained(i), a.aboutToStart(i), isChanging:
			c.returning++
		case m.settings.since(formatLookahead) && isStopped && a.mayExport(i):
			c.returning++ // the replica is between its deployment and its start
		}
	}

	for _, l := range a.auto.RolloutLines() {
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
	own := a.graph.Component(a.nodes[top].decl.Component)
	withdrawn := []*model.Component{own}
	for k := 0; k < len(withdrawn); k++ {
		prefixes := bind.Prefixes(g, withdrawn[k])
		for _, c := range g.Components() {
			imports := slices.ContainsFunc(bind.Needs(g, c), func(n bind.Need) bool {
				return slices.Contains(prefixes, n.Prefix)
			})
			if imports && c == own {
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
