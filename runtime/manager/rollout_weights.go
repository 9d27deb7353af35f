package manager

import (
	"fmt"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// weightsProtocol is the first message.Protocol with weights and queries of probes.
const weightsProtocol = 3

// selects reports whether a subject with an age has an instance after its next start.
func (a *app) selects(s rollout.Subject, i int32) bool {
	return a.nodes[i].used && a.nextAge(i) == s.Age && rollout.Is(a.graph, a.nodes[i].decl.Component, s.Type)
}

func (a *app) selected(s rollout.Subject) (list []int32) {
	for i := range a.nodes {
		if a.selects(s, int32(i)) {
			list = append(list, int32(i))
		}
	}
	return list
}

// wantedWeight returns the weight that an instance should publish; nil for its own.
func (a *app) wantedWeight(i int32) *int {
	for _, w := range slices.Backward(a.rollout.weights) {
		switch {
		case !a.selects(w.Subject, i):
		case w.Reset:
			return nil
		default:
			return &w.Weight
		}
	}
	if a.nodes[i].pinned { // it keeps that of an earlier rollout
		return a.nodes[i].weight
	}
	return nil
}

// takeWeight records the wanted weight of an instance, and returns the message for its agent.
func (a *app) takeWeight(i int32) *message.InstanceWeight {
	n := &a.nodes[i]
	if n.weight = a.wantedWeight(i); n.weight == nil {
		return &message.InstanceWeight{Path: n.path, Reset: true}
	}
	return &message.InstanceWeight{Path: n.path, Weight: *n.weight}
}

// sendWeight gives an instance its wanted weight. An agent without a model gets it with the request to start.
func (m *Manager) sendWeight(a *app, i int32) {
	m.touch(a)
	if body, h := a.takeWeight(i), a.hostOf(i); h.model != "" && h.protocol >= weightsProtocol {
		m.send(a, a.nodes[i].host, body, "")
	}
}

// weigh begins a Weigh.
func (m *Manager) weigh(a *app, op Weigh) error {
	list := a.selected(op.Subject)
	for _, i := range list {
		if h := a.hostOf(i); h.model != "" && h.protocol < weightsProtocol {
			return fmt.Errorf("set the weight of %s: its agent is of an earlier release", a.nodes[i].path)
		}
	}
	a.rollout.weights = append(slices.Clip(a.rollout.weights), op)
	for _, i := range list {
		m.sendWeight(a, i)
	}
	return nil
}

// progressOfWeigh waits until the reachable instances have published their weights, and their importers applied them.
func (m *Manager) progressOfWeigh(a *app, o *openStep, op Weigh) progress {
	if !o.confirming && a.weightsOnTheirWay() {
		return progress{waits: op.Subject.String() + " gets its weight", patience: model.DefaultDrain}
	}
	exporters, waits := a.selected(op.Subject), ""
	importers := func() (list []appNode) {
		seen := map[string]bool{}
		for _, i := range exporters {
			if n := &a.nodes[i]; n.state == lifecycle.DeployedStarted && !seen[n.decl.Component] {
				seen[n.decl.Component], list = true, append(list, m.importers(a, i)...)
			}
		}
		return list
	}
	if !o.confirming && !m.settings.since(formatBarriers) {
		o.checks = m.askAgents(importers(), waiter{})
	}
	o.confirming = true
	if o.checks, waits = m.awaitImporters(a, exporters, importers, o.checks); waits != "" {
		return m.waitsForImporter(o, waits+" applies the weights of "+op.Subject.Type)
	}
	if problem := m.failedUpdate(o.checks); problem != "" && !o.forced {
		o.forced = true
		return progress{failure: problem}
	}
	return progress{}
}

// weightsOnTheirWay reports whether a reachable agent has yet to confirm a weight.
func (a *app) weightsOnTheirWay() bool {
	isWeight := func(w waiting) bool { _, is := w.body.(*message.InstanceWeight); return is }
	for _, r := range a.asked { // the result does not depend on the order
		if isWeight(waiting{body: r.body}) && a.reachable(r.host) {
			return true
		}
	}
	for k := range a.hosts {
		if slices.ContainsFunc(a.hosts[k].waiting, isWeight) && a.reachable(int32(k)) {
			return true
		}
	}
	return false
}
