package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// This file sends agents the questions of the barrier. Drains, rollout steps, restarts and whole applications wait for
// the answers.

type check = barrier.Check

// barrierAgent returns the key under which the barrier knows the agent of a machine.
func (a *app) member(k int32) barrier.Agent {
	return barrier.Agent{App: a.name, Machine: a.nodes[a.hosts[k].node].path}
}

// isAgentReachable reports whether an agent that the barrier knows is reachable. See app.isReachable.
func (m *Manager) reachable(agent barrier.Agent) bool {
	if a := m.apps[agent.App]; a != nil {
		i, ok := a.paths[agent.Machine]
		return ok && a.reachable(a.nodes[i].host)
	}
	return false
}

// awaitImporters advances the wait until the importers of the given exporters have applied their exports. The caller
// passes the checks that the last call returned as open.
//
// It returns the new checks, and the path of an instance that is still awaited. When the wait is over, the path is ""
// and the checks list all importers.
func (m *Manager) awaitImporters(
	a *app, exporters []int32, importers func() []appNode, open []check,
) ([]check, string) {
	if waits := m.lastUnanswered(open); waits != "" || !m.settings.since(formatBarriers) {
		return open, waits
	}

	list := importers()
	var checks []check
	waits := ""
	for _, i := range exporters {
		if n := &a.nodes[i]; len(list) > 0 && a.reachable(n.host) && !m.barrier.Heard(a.member(n.host)) {
			checks = append(checks, check{App: a.name, ID: m.question(a, n.host), Path: n.path})
			waits = n.path
		}
	}

	if waits != "" {
		return checks, waits
	}

	for _, imp := range list {
		n := &imp.app.nodes[imp.node]
		c := check{App: imp.app.name, Path: n.path}
		if !m.barrier.Current(imp.app.member(n.host)) {
			c.ID = m.question(imp.app, n.host)
			waits = n.path
		} else if n.turn != nil {
			waits = n.path
		}
		checks = append(checks, c)
	}

	return checks, waits
}

// awaitSubtree calls awaitImporters for an instance and its descendants.
func (m *Manager) awaitSubtree(a *app, top int32, open []check) ([]check, string) {
	return m.awaitImporters(a, a.below(top), func() []appNode { return m.importers(a, top) }, open)
}

// lastUnansweredPath returns the path of the last unanswered check, or "" if all checks are answered. It searches from
// the end, because the last check is usually answered last.
func (m *Manager) lastUnanswered(checks []check) string {
	for _, c := range slices.Backward(checks) {
		if m.unanswered(c) {
			return c.Path
		}
	}
	return ""
}

// isUnanswered reports whether the message of a check has not been answered yet.
func (m *Manager) unanswered(c check) bool {
	_, open := m.barrier.Open(c.ID)
	a := m.apps[c.App]
	return open || (a != nil && a.asked[c.ID].own)
}

// ensureQuestion returns the id of the open question to an agent, and asks a new question if there is none. An agent of
// an earlier release gets a dry run instead. That is enough, because such an agent handles one message at a time, and
// the broker first delivers what exporters have published before.
func (m *Manager) question(a *app, k int32) string {
	agent := a.member(k)
	id := m.barrier.Question(agent)
	if id != "" {
		return id
	}

	topics := a.importedTopics(k)
	if a.hosts[k].protocol < message.SyncProtocol {
		scope := a.scope(k)
		id = m.askAhead(a, k, dryRun(a.nodes[scope[len(scope)-1]].path), "", waiter{}).ID
	} else {
		id = m.asking.next()
		m.publishAs(id, a.agent(k), &message.ImportsSync{Versions: m.barrier.Versions(topics, m.reachable)}, "")
	}

	m.barrier.Ask(agent, id, topics)
	m.dirty = true
	return id
}

// newDryRun returns a request that an agent answers without executing it.
func dryRun(path string) message.Body {
	return &message.InstanceRequest{Path: path, Status: lifecycle.DeployedStarted, DryRun: true}
}

// importedTopics returns the topics that the instances of a machine import, in the current graph or in the previous
// graph of a rollout.
func (a *app) importedTopics(k int32) (topics []barrier.Topic) {
	for _, i := range a.scope(k) {
		for _, g := range []*model.Graph{a.graph, a.rollout.Previous().Graph} {
			if g == nil || g.Component(a.nodes[i].decl.Component) == nil {
				continue
			}

			for _, imp := range g.Imports(g.Component(a.nodes[i].decl.Component)) {
				from := []string{a.name}
				if imp.External {
					from = a.bindings[imp.Prefix]
				}

				for _, name := range from {
					t := barrier.Topic{App: name, Prefix: imp.Prefix, External: imp.External}
					if !slices.Contains(topics, t) {
						topics = append(topics, t)
					}
				}
			}
		}
	}

	return topics
}

// handleImportsSynced records the answer of an agent to a question of the barrier.
func (m *Manager) synced(a *app, b *message.ImportsSynced) {
	if agent, open := m.barrier.Open(b.Request); open {
		a.confirmRegained(agent.Machine)
		m.barrier.Answer(b)
		m.answered = true
		m.touch(a)
		m.touchUsers(a.name)
	}
}

// handleDryRunAnswer records the answer of an agent that reports no versions. After any change, all exports of such an
// agent count as new.
func (m *Manager) dryRunAnswered(a *app, k int32, id string) {
	if !m.barrier.Heard(a.member(k)) {
		for _, i := range a.scope(k) {
			prefixes, outside := a.prefixes(i)
			for _, p := range prefixes {
				m.barrier.Advance(barrier.Topic{App: a.name, Prefix: p})
			}

			if outside {
				m.barrier.Advance(barrier.Topic{App: a.name, Prefix: a.descriptor.ExportsPrefix, External: true})
			}
		}
	}

	m.synced(a, &message.ImportsSynced{Request: id})
}

// notePublished tells the barrier about a message that changes exports or imports, and that gets no result.
func (m *Manager) notePublished(to message.Target, body message.Body) {
	switch b := body.(type) {
	case *message.ModelSet, *message.InstanceAdd, *message.BindingChange, *message.ExportsResync, *message.ProbesSet,
		*message.JobsDone:
		m.barrier.Reset(barrier.Agent{App: to.App, Machine: to.Path})
	case *message.ImportRemove:
		m.barrier.Advance(barrier.Topic{App: b.App, Prefix: b.Prefix, External: to.External})
	}
}
