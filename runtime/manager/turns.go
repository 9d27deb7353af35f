package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Services that need a restart for changed imports get it in turn. Each is drained, restarted, and taken back by its
// importers. These messages pass the queue of the machine, because a drain there may wait for that very restart.

// turn is the state of such a restart. It is immutable.
type turn struct {
	phase turnPhase
	wait
}

type turnPhase uint8

const (
	reported  turnPhase = iota // its agent has not got an answer
	queued                     // it waits for others of its component
	covering                   // its importers confirm that they have the others
	leaving                    // its importers drop it
	replacing                  // its process is replaced
	rejoining                  // its importers take it back
	undrained                  // its process is replaced without a drain
)

// turnShare is the part of the instances of a component that restart together: one in four, at least one.
const turnShare = 4

// reportRestart records whether an instance needs a restart.
func (a *app) reportRestart(i int32, needed bool) {
	n := &a.nodes[i]
	n.needsRestart = needed
	if needed && n.turn == nil {
		n.turn = &turn{}
		a.turns = true
	}
}

// restarts reports whether one of the instances of some checks has a turn.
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

// continueTurns advances the restarts that have begun, and begins those that may.
func (m *Manager) continueTurns() {
	apps := m.appsWith(func(a *app) bool { return a.turns })
	for ended := true; ended; { // the turn of an exporter waits for those of its importers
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

func (m *Manager) continueTurn(a *app, i int32) {
	n := &a.nodes[i]
	t := *n.turn
	waits := ""
	switch {
	case t.phase <= queued && n.needsRestart:
		return

	case t.phase <= queued, !a.reachable(n.host):

	case t.phase == covering:
		t.checks, waits = m.awaitImporters(a, a.othersInService(i), func() []appNode {
			return m.importers(a, i)
		}, t.checks)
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

func (m *Manager) askRestart(a *app, i int32, phase turnPhase, step message.RestartStep) {
	n := &a.nodes[i]
	asked := m.askAhead(a, n.host, &message.InstanceRestart{Path: n.path, Step: step}, "", waiter{})
	n.turn = &turn{phase, wait{[]check{asked}, m.now.Add(a.drainLimit(i))}}
	m.touch(a)
}

// replicas counts the instances of a component.
type replicas struct {
	all, serving int
	turns        int // that have begun
	returning    int // do not serve for another reason that ends by itself
	minServing   int // must serve
}

// beginTurns begins the restarts that leave enough instances in service. If there is nothing to wait for, one begins
// all the same, because its former imports may be gone. The last one that serves is not drained: that would stop its
// importers.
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
		room := c.turns < max(1, c.all/turnShare) && (c.serving > c.minServing || (!serves && !a.isDrained(i)))
		switch {
		case n.state == lifecycle.DeployedStarted && !room && c.turns+c.returning > 0:
			if n.turn.phase == reported {
				m.askRestart(a, i, queued, message.RestartWait)
			}
			continue
		case (c.serving > 1 || !serves) && len(m.importers(a, i)) > 0 && !a.importsItself(i):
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

// inService reports whether importers can use an instance, and no stop of it is under way.
func (a *app) inService(i int32) bool {
	n := &a.nodes[i]
	return n.state == lifecycle.DeployedStarted && a.reachable(n.host) && !a.isDrained(i) &&
		(n.weight == nil || *n.weight > 0) && (n.turn == nil || n.turn.phase <= queued)
}

// othersInService returns the instances that serve in place of one that has its turn.
func (a *app) othersInService(leaving int32) (list []int32) {
	for i := range int32(len(a.nodes)) {
		if n := &a.nodes[i]; n.used && n.decl.Component == a.nodes[leaving].decl.Component && a.inService(i) {
			list = append(list, i)
		}
	}
	return list
}

// isDrained reports whether an instance is being drained, or its stop was sent.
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

// replicasOf counts the instances of the component of one that waits for its turn.
func (m *Manager) replicasOf(a *app, waiting int32) *replicas {
	component := a.nodes[waiting].decl.Component
	c := &replicas{minServing: 1}
	for i := range int32(len(a.nodes)) {
		n := &a.nodes[i]
		if !n.used || n.decl.Component != component || !a.reachable(n.host) {
			continue
		}

		c.all++

		switch d := a.hostOf(i).drain; {
		case n.turn != nil && n.turn.phase > queued:
			c.turns++
		case a.inService(i):
			c.serving++
		case d != nil && m.restarts(d.checks): // it may wait for this very restart
		case a.isDrained(i), a.aboutToStart(i), (n.state.Transitive() || n.restarting) && n.failure == nil:
			c.returning++
		case m.settings.since(formatLookahead) &&
			n.state == lifecycle.DeployedStopped && n.failure == nil && a.mayExport(i):
			c.returning++ // it is between its deployment and its start
		}
	}

	for _, l := range a.auto.RolloutLines() {
		if l.Kind == rollout.AtLeast && rollout.Is(a.graph, component, l.Subject.Type) {
			c.minServing = max(c.minServing, l.Resolved(c.all).Amount.N)
		}
	}

	return c
}

// importsItself reports whether the exports of a subtree lead back to its top, through components without a reload. A
// drain would then cause restarts without end.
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
			follows := (imports && p.Service() && p.Reload == "") || slices.Contains(g.Ancestors(c), withdrawn[k])
			if follows && !slices.Contains(withdrawn, c) {
				withdrawn = append(withdrawn, c)
			}
		}
	}

	return false
}
