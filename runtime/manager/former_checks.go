package manager

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Before the barrier existed, importers confirmed an update by answering a dry run. This file is only needed to replay
// steps of format 12 or older, which must use the same ids for the same messages.

// confirmByDryRuns executes a Confirm operation. It does nothing in the formats that have the barrier.
func (m *Manager) confirmByDryRuns(a *app, op Confirm) {
	if m.settings.atLeast(formatBarriers) {
		return
	}

	list := m.appendImporters(nil, a, func(string, model.Import) bool { return true }, "")
	if list != nil && !op.Importers {
		list = a.startedSoftware(a.withDescendants(a.roots), "")
	}

	m.sendDryRuns(list, drainWaiter{})
	a.version++
}

// sendDryRuns sends one dry run to each agent of the given instances. It returns a check for each instance.
func (m *Manager) sendDryRuns(list []appNode, waiter drainWaiter) (checks []check) {
	sent := map[drainWaiter]string{}
	for _, imp := range list {
		n := &imp.app.nodes[imp.node]
		agent := drainWaiter{imp.app.name, n.host}
		if sent[agent] == "" {
			sent[agent] = m.sendInternal(imp.app, n.host, newDryRun(n.path), "", waiter).ID
		}
		checks = append(checks, check{App: imp.app.name, ID: sent[agent], Path: n.path})
	}

	return checks
}

// startedSoftware returns the software instances in a list that are started and reachable. It leaves out the instances
// on the machine at path except.
func (a *app) startedSoftware(slots []int32, except string) (list []appNode) {
	for _, i := range slots {
		n := &a.nodes[i]
		isStarted := !n.isMachine && n.state == lifecycle.DeployedStarted
		if isStarted && a.isReachable(n.host) && a.nodes[a.hostOf(i).node].path != except {
			list = append(list, appNode{a, i})
		}
	}

	return list
}

// AskExporters sends a dry run to the agents of the started instances in a subtree. It leaves out the agent that has
// just answered, and asks no agent if the subtree has no importers.
func (w *rolloutWorld) AskExporters(top int32) []check {
	m := w.m
	a := w.a
	if m.importersOf(a, top) == nil {
		return nil
	}

	answered := ""
	if m.cause != nil && m.cause.From.App == a.name {
		if _, ok := m.cause.Body.(*message.RequestResult); ok {
			answered = m.cause.From.Scope
		}
	}

	return m.sendDryRuns(a.startedSoftware(a.subtreeOf(top), answered), drainWaiter{})
}

// AskImporters sends a dry run to the agents of the importers of the given subtrees.
func (w *rolloutWorld) AskImporters(tops []int32) []check {
	return w.m.sendDryRuns(w.importersOf(tops), drainWaiter{})
}
