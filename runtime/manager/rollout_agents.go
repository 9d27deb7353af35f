package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// This file gives agents the previous model and the weights that a rollout asks for.

// weightsProtocol is the first message.Protocol with weights and queries of probes.
const weightsProtocol = 3

// endPreviousModel sends the current model to an agent that has the previous model.
func (m *Manager) endPreviousModel(a *app, hostIdx int32) {
	if h := &a.hosts[hostIdx]; h.hasPreviousModel {
		h.hasPreviousModel = false
		if h.modelEpoch != "" {
			m.sendModel(a, hostIdx, true)
		}
	}
}

// nextAge returns the age that an instance has after its next start.
func (a *app) nextAge(i int32) spec.Age {
	return a.rollout.Age(a.nodes[i].decl.Component, a.nodes[i].pinned)
}

// currentAge returns the age of the version that an instance runs now.
func (a *app) currentAge(i int32) spec.Age {
	age := a.nextAge(i)
	n := &a.nodes[i]
	hasNotStopped := n.state == lifecycle.DeployedStarted || n.state == lifecycle.Stopping
	if age == spec.New && n.restarting && hasNotStopped {
		if _, need := a.upgradeOf(i); need != message.UpToDate {
			return spec.Old
		}
	}

	return age
}

// findPreviousDecl returns the declaration of the instance at path, with the values of the previous model. It returns
// nil if there is no such instance.
func (a *app) findPreviousDecl(path string) *model.Instance {
	decl := a.findDecl(path)
	previous := a.rollout.Previous().Decls[path]
	if decl == nil || previous == nil {
		return decl
	}

	merged := *decl
	merged.Overrides = previous.Overrides
	merged.Data = previous.Data

	return &merged
}

// previousTree returns a copy of a tree for an agent, with the values of the previous model.
func (a *app) previousTree(path string, current *model.Instance) *model.Instance {
	previous := a.findPreviousDecl(path)
	merged := *current
	merged.Overrides = previous.Overrides
	merged.Data = previous.Data

	merged.Children = nil
	for _, child := range current.Children {
		merged.Children = append(merged.Children, a.previousTree(path+"/"+child.Name, child))
	}

	return &merged
}

// addPreviousFiles puts the previous files and version of a pinned instance into a request. An instance that is already
// deployed ignores the files.
func (a *app) addPreviousFiles(i int32, full *message.InstanceRequest) {
	n := &a.nodes[i]
	previous := a.rollout.Previous()
	if c := previous.Graph.Component(n.decl.Component); c != nil && !a.rollout.IsRollback() {
		full.Files = inheritedFiles(previous.Graph, previous.Recipes, c)
		full.Version = (&Versions{graph: previous.Graph, recipes: previous.Recipes}).Of(n.path, a.findPreviousDecl)
	}
}

// prepareStart sends an agent what it must have before a request that may deploy or start an instance: the weight of
// the instance, and the previous model if the instance is pinned. An agent has only one model, so it gets the previous
// model only if its machine has no new instances.
func (m *Manager) prepareStart(a *app, hostIdx int32, request *message.InstanceRequest, corrID string) {
	i, ok := a.byPath[request.Path]
	if !ok || request.Status != lifecycle.DeployedStarted || request.DryRun {
		return
	}

	n := &a.nodes[i]
	h := &a.hosts[hostIdx]
	r := &a.rollout
	hasWeight := n.weight != nil || a.wantedWeight(i) != nil
	if hasWeight && h.protocol >= weightsProtocol {
		m.sendInternal(a, hostIdx, a.applyWantedWeight(i), "", drainWaiter{})
	}

	previous := r.Previous()
	isModelUnchanged := previous.Graph == a.graph && len(previous.Decls) == 0
	rolloutDecides := corrID == r.Correlation() || r.IsRollback()
	needsPreviousModel := n.pinned && !rolloutDecides && !isModelUnchanged
	if !needsPreviousModel || h.hasPreviousModel {
		return
	}

	isNew := func(d int32) bool {
		return a.nextAge(d) == spec.New || previous.Graph.Component(a.nodes[d].decl.Component) == nil
	}
	if !slices.ContainsFunc(a.agentScope(hostIdx), isNew) {
		h.hasPreviousModel = true
		m.sendModel(a, hostIdx, true)
	}
}

// wantedWeight returns the weight that an instance should publish, or nil if it should publish its own weight.
func (a *app) wantedWeight(i int32) *int {
	n := &a.nodes[i]
	return a.rollout.Weight(a.graph, n.decl.Component, n.pinned, n.weight)
}

// applyWantedWeight records the wanted weight of an instance, and returns the message for its agent.
func (a *app) applyWantedWeight(i int32) *message.InstanceWeight {
	n := &a.nodes[i]
	n.weight = a.wantedWeight(i)
	if n.weight == nil {
		return &message.InstanceWeight{Path: n.path, Reset: true}
	}

	return &message.InstanceWeight{Path: n.path, Weight: *n.weight}
}
