package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// This file asks the questions of the barrier, for the waits of drains, steps, restarts and applications.

type check = barrier.Check

// member identifies the agent of a machine in the barrier.
func (a *app) member(k int32) barrier.Agent {
	return barrier.Agent{App: a.name, Machine: a.nodes[a.hosts[k].node].path}
}

// reachable is app.reachable for a member of the barrier.
func (m *Manager) reachable(agent barrier.Agent) bool {
	if a := m.apps[agent.App]; a != nil {
		i, ok := a.paths[agent.Machine]
		return ok && a.reachable(a.nodes[i].host)
	}
	return false
}

// awaitImporters continues the wait until the importers of some instances have applied their exports. It returns an
// instance that is waited for; "" at the end. The result of the last call is passed as open. At the end it has all
// importers.
func (m *Manager) awaitImporters(
	a *app, exporters []int32, importers func() []appNode, open []check,
) ([]check, string) {
	if waits := m.lastUnanswered(open); waits != "" || !m.settings.since(formatBarriers) {
		return open, waits
	}

	list := importers()
	checks := []check(nil)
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

// awaitSubtree is awaitImporters for an instance and those below it.
func (m *Manager) awaitSubtree(a *app, top int32, open []check) ([]check, string) {
	return m.awaitImporters(a, a.below(top), func() []appNode { return m.importers(a, top) }, open)
}

// lastUnanswered returns the path of the last open check, which is usually answered last; "" for none.
func (m *Manager) lastUnanswered(checks []check) string {
	for _, c := range slices.Backward(checks) {
		if m.unanswered(c) {
			return c.Path
		}
	}
	return ""
}

// unanswered reports whether the message of a check is open.
func (m *Manager) unanswered(c check) bool {
	_, open := m.barrier.Open(c.ID)
	a := m.apps[c.App]
	return open || (a != nil && a.asked[c.ID].own)
}

// question returns the id of the open question to an agent, which it asks if there is none. An agent of an earlier
// release gets a dry run. It handles one message at a time, and the broker delivers what exporters have published
// before.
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

func dryRun(path string) message.Body {
	return &message.InstanceRequest{Path: path, Status: lifecycle.DeployedStarted, DryRun: true}
}

// importedTopics returns what the instances of a machine import, also with the former graph of a rollout.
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
					if t := (barrier.Topic{
						App:      name,
						Prefix:   imp.Prefix,
						External: imp.External,
					}); !slices.Contains(topics, t) {
						topics = append(topics, t)
					}
				}
			}
		}
	}

	return topics
}

// synced records the answer of an agent.
func (m *Manager) synced(a *app, b *message.ImportsSynced) {
	if agent, open := m.barrier.Open(b.Request); open {
		a.confirmRegained(agent.Machine)
		m.barrier.Answer(b)
		m.answered = true
		m.touch(a)
		m.touchUsers(a.name)
	}
}

// dryRunAnswered is synced for an agent that tells no versions. After any change, all its exports count as new.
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

// notePublished tells the barrier of the messages that change exports or imports, and that get no result.
func (m *Manager) notePublished(to message.Target, body message.Body) {
	switch b := body.(type) {
	case *message.ModelSet, *message.InstanceAdd, *message.BindingChange, *message.ExportsResync, *message.ProbesSet,
		*message.JobsDone:
		m.barrier.Reset(barrier.Agent{App: to.App, Machine: to.Path})
	case *message.ImportRemove:
		m.barrier.Advance(barrier.Topic{App: b.App, Prefix: b.Prefix, External: to.External})
	}
}
