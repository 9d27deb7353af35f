package manager

import (
	"cmp"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Before the barrier, importers confirmed by answering a dry run. This file only serves the replay of steps of format 12
// or older, which must use the same ids for the same messages.

func (m *Manager) confirm(a *app, op Confirm) {
	if m.settings.since(formatBarriers) {
		return
	}
	list := m.appendImporters(nil, a, func(string, model.Import) bool { return true }, "")
	if list != nil && !op.Importers {
		list = a.startedSoftware(a.breadth(a.roots), "")
	}
	m.askAgents(list, waiter{})
	a.version++
}

// askAgents sends a dry run to the agent of each instance. It returns a check for each instance.
func (m *Manager) askAgents(list []appNode, by waiter) (checks []check) {
	sent := map[waiter]string{}
	for _, imp := range list {
		n := &imp.app.nodes[imp.node]
		agent := waiter{imp.app.name, n.host}
		if sent[agent] == "" {
			sent[agent] = m.askAhead(imp.app, n.host, dryRun(n.path), "", by).id
		}
		checks = append(checks, check{imp.app.name, sent[agent], n.path})
	}
	return checks
}

// startedSoftware returns the reachable started instances of a list, except those of one machine.
func (a *app) startedSoftware(from []int32, except string) (list []appNode) {
	for _, i := range from {
		n := &a.nodes[i]
		if !n.machine && n.state == lifecycle.DeployedStarted && a.reachable(n.host) && a.nodes[a.hostOf(i).node].path != except {
			list = append(list, appNode{a, i})
		}
	}
	return list
}

// askByDryRuns asks the exporters of a step, then their importers.
func (m *Manager) askByDryRuns(a *app, o *openStep, top int32) progress {
	var importers []appNode
	if _, reloads := a.rollout.steps[o.number-1].Op.(Reload); !reloads {
		importers = m.importers(a, top)
	}
	if importers != nil && o.checks == nil {
		answered := ""
		if m.cause != nil && m.cause.From.App == a.name {
			if _, is := m.cause.Body.(*message.RequestResult); is {
				answered = m.cause.From.Scope
			}
		}
		o.checks = m.askAgents(a.startedSoftware(a.below(top), answered), waiter{})
	}
	if open := m.unansweredOf(o.checks); open != nil {
		return m.waitsFor(a, cmp.Or(a.paths[open[0]], top), "publishes its exports")
	}
	o.checks = m.askAgents(importers, waiter{})
	return progress{}
}

// progressOfAll returns how far all instances of an application are started.
func (m *Manager) progressOfAll(a *app) progress {
	all := openStep{}
	for _, i := range a.breadth(a.roots) {
		all.serving = append(all.serving, a.nodes[i].path)
	}
	return m.progressOfStart(a, &all)
}
