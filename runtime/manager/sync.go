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
func (a *app) barrierAgent(hostIdx int32) barrier.Agent {
	return barrier.Agent{App: a.name, Machine: a.nodes[a.hosts[hostIdx].node].path}
}

// isAgentReachable reports whether an agent that the barrier knows is reachable. See app.isReachable.
func (m *Manager) isAgentReachable(agent barrier.Agent) bool {
	if a := m.apps[agent.App]; a != nil {
		i, ok := a.byPath[agent.Machine]
		return ok && a.isReachable(a.nodes[i].host)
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
	if awaited := m.lastUnansweredPath(open); awaited != "" || !m.settings.atLeast(formatBarriers) {
		return open, awaited
	}

	list := importers()
	var checks []check
	awaited := ""
	for _, i := range exporters {
		if n := &a.nodes[i]; len(list) > 0 && a.isReachable(n.host) && !m.barrier.HasAnswered(a.barrierAgent(n.host)) {
			checks = append(checks, check{App: a.name, ID: m.ensureQuestion(a, n.host), Path: n.path})
			awaited = n.path
		}
	}

	if awaited != "" {
		return checks, awaited
	}

	for _, imp := range list {
		n := &imp.app.nodes[imp.node]
		c := check{App: imp.app.name, Path: n.path}
		if !m.barrier.IsUpToDate(imp.app.barrierAgent(n.host)) {
			c.ID = m.ensureQuestion(imp.app, n.host)
			awaited = n.path
		} else if n.turn != nil {
			awaited = n.path
		}
		checks = append(checks, c)
	}

	return checks, awaited
}

// awaitSubtree calls awaitImporters for an instance and its descendants.
func (m *Manager) awaitSubtree(a *app, top int32, open []check) ([]check, string) {
	return m.awaitImporters(a, a.subtreeOf(top), func() []appNode { return m.importersOf(a, top) }, open)
}

// lastUnansweredPath returns the path of the last unanswered check, or "" if all checks are answered. It searches from
// the end, because the last check is usually answered last.
func (m *Manager) lastUnansweredPath(checks []check) string {
	for _, c := range slices.Backward(checks) {
		if m.isUnanswered(c) {
			return c.Path
		}
	}
	return ""
}

// isUnanswered reports whether the message of a check has not been answered yet.
func (m *Manager) isUnanswered(c check) bool {
	_, open := m.barrier.OpenQuestion(c.ID)
	a := m.apps[c.App]
	return open || (a != nil && a.unanswered[c.ID].internal)
}

// ensureQuestion returns the id of the open question to an agent, and asks a new question if there is none. An agent of
// an earlier release gets a dry run instead. That is enough, because such an agent handles one message at a time, and
// the broker first delivers what exporters have published before.
func (m *Manager) ensureQuestion(a *app, hostIdx int32) string {
	agent := a.barrierAgent(hostIdx)
	id := m.barrier.Question(agent)
	if id != "" {
		return id
	}

	topics := a.importedTopics(hostIdx)
	if a.hosts[hostIdx].protocol < message.SyncProtocol {
		scope := a.agentScope(hostIdx)
		id = m.sendInternal(a, hostIdx, newDryRun(a.nodes[scope[len(scope)-1]].path), "", drainWaiter{}).ID
	} else {
		id = m.requestIDs.next()
		m.publishAs(id, a.agentTarget(hostIdx), &message.ImportsSync{
			Versions: m.barrier.Versions(topics, m.isAgentReachable),
		}, "")
	}

	m.barrier.Ask(agent, id, topics)
	m.dirty = true
	return id
}

// newDryRun returns a request that an agent answers without executing it.
func newDryRun(path string) message.Body {
	return &message.InstanceRequest{Path: path, Status: lifecycle.DeployedStarted, DryRun: true}
}

// importedTopics returns the topics that the instances of a machine import, in the current graph or in the previous
// graph of a rollout.
func (a *app) importedTopics(hostIdx int32) (topics []barrier.Topic) {
	for _, i := range a.agentScope(hostIdx) {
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
func (m *Manager) handleImportsSynced(a *app, b *message.ImportsSynced) {
	if agent, open := m.barrier.OpenQuestion(b.Request); open {
		a.confirmRegainedImports(agent.Machine)
		m.barrier.Answer(b)
		m.questionAnswered = true
		m.markChanged(a)
		m.markImportingAppsChanged(a.name)
	}
}

// handleDryRunAnswer records the answer of an agent that reports no versions. After any change, all exports of such an
// agent count as new.
func (m *Manager) handleDryRunAnswer(a *app, hostIdx int32, id string) {
	if !m.barrier.HasAnswered(a.barrierAgent(hostIdx)) {
		for _, i := range a.agentScope(hostIdx) {
			prefixes, outside := a.exportedPrefixes(i)
			for _, p := range prefixes {
				m.barrier.Advance(barrier.Topic{App: a.name, Prefix: p})
			}

			if outside {
				m.barrier.Advance(barrier.Topic{App: a.name, Prefix: a.descriptor.ExportsPrefix, External: true})
			}
		}
	}

	m.handleImportsSynced(a, &message.ImportsSynced{Request: id})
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
