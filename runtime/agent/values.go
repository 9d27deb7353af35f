package agent

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// modelValues returns the values that the current model gives to an instance, which must not be a machine.
func (a *Agent) modelValues(i int32) *message.Values {
	v := message.ValuesOf(a.model.Graph, a.instances[i].path, a.findDeclaration)
	return &message.Values{Own: withoutPositions(v.Own), Machine: withoutPositions(v.Machine)}
}

// findDeclaration returns the declaration of the instance at path, or nil if it is not on this machine.
func (a *Agent) findDeclaration(path string) *model.Instance {
	if i, ok := a.slotByPath[path]; ok {
		return a.instances[i].decl
	}
	return nil
}

// modelPolicy returns the settings in recipe.properties that the current model has for an instance.
func (a *Agent) modelPolicy(i int32) model.Policy {
	return a.model.Graph.Policy(a.instances[i].decl.Component)
}

// policyOf returns the settings of the version that an instance currently has.
func (a *Agent) policyOf(i int32) model.Policy {
	if kept := a.instances[i].policy; kept != nil {
		return *kept
	}
	return a.modelPolicy(i)
}

// keepsVersion reports whether an instance keeps its values, imports and policy under model m until it is upgraded.
func (a *Agent) keepsVersion(i int32, m *message.ModelSet) bool {
	inst := &a.instances[i]
	if inst.parent < 0 || inst.state == lifecycle.NotDeployed {
		return false
	}

	return m.KeepVersions || a.policyOf(i).Service() || m.Graph.Policy(inst.decl.Component).Service()
}

// pinVersions gives each instance that keeps its version a copy of its policy. It returns the current values of these
// instances and of all started instances, indexed by slot. It must be called before the new model m is stored.
func (a *Agent) pinVersions(m *message.ModelSet) []*message.Values {
	list := make([]*message.Values, len(a.instances))
	for _, i := range a.order[1:] {
		inst := &a.instances[i]
		keeps := a.keepsVersion(i, m)
		switch {
		case inst.previousValues != nil:
			list[i] = inst.previousValues
		case keeps, inst.state == lifecycle.DeployedStarted:
			list[i] = a.modelValues(i)
		}

		if !keeps {
			inst.policy = nil
		} else if inst.policy == nil {
			p := a.modelPolicy(i)
			inst.policy = &p
		}
	}

	return list
}

// applyCurrentModel gives an instance that is not running the values, imports and policy of the current model.
func (a *Agent) applyCurrentModel(i int32) {
	inst := &a.instances[i]
	if inst.previousValues != nil {
		a.dropPreviousValues(i)
	}

	inst.policy = nil
	a.dirty = true

	info := a.lookupComponent(inst.decl.Component)
	if info == nil || info == inst.component || a.protocol0 {
		return
	}

	samePrefixes := slices.EqualFunc(info.prefixes, inst.component.prefixes, importedPrefix.equal)
	a.setComponent(i, info)
	if samePrefixes {
		return
	}

	for at := range info.prefixes {
		inst.imports[at] = slices.Clone(inst.imports[at])
		for n, held := range inst.imports[at] {
			if h, ok := a.received[source{held.App, held.Prefix, held.Path}]; ok && !h.withdrawn {
				inst.imports[at][n].Vars = info.prefixes[at].filterVariables(h.vars)
			}
		}
	}

	a.rebuildIndexes()
	a.requestImports([]int32{i})
}

// keepValues lets instances keep their values after a new model, until they are stopped or upgraded (LC-63). It
// notifies the manager of those that become outdated, or up to date again.
func (a *Agent) keepValues(valuesBySlot []*message.Values) {
	for slot, values := range valuesBySlot {
		if values == nil {
			continue
		}

		i := int32(slot)
		inst := &a.instances[i]
		usesModel := inst.policy == nil && !a.model.KeepValues
		if usesModel || values.Digest() == a.modelValues(i).Digest() {
			values = nil
		}

		mustDrop := values != nil && !a.needsPreviousValues(i)
		if inst.previousValues != values || mustDrop {
			inst.previousValues = values
			a.reportStatus(i, message.Why{Kind: message.WhyModel})
		}
	}
}

// outdatedDigest returns the digest of the previous values of an instance, or "" if it has the values of the model. It
// drops previous values that are no longer needed.
func (a *Agent) outdatedDigest(i int32) string {
	inst := &a.instances[i]
	switch {
	case inst.previousValues == nil:
		return ""
	case a.needsPreviousValues(i):
		return inst.previousValues.Digest()
	}

	a.dropPreviousValues(i)
	return ""
}

// needsPreviousValues reports whether an instance still needs its previous values. A stopped instance gets the values
// of the model, unless it keeps its version, or its stop recipe failed and its program may still be running.
func (a *Agent) needsPreviousValues(i int32) bool {
	inst := &a.instances[i]
	switch inst.state {
	case lifecycle.DeployedStarted, lifecycle.Stopping:
		return true
	case lifecycle.NotDeployed:
		return false
	}

	return inst.failedIn(lifecycle.Stop.String()) || a.keepsVersion(i, a.model)
}

func (a *Agent) dropPreviousValues(i int32) {
	a.instances[i].previousValues = nil
	a.instances[i].exportsValid = false
	for _, d := range a.subtreeOf(i) {
		a.instances[d].cachedAncestors = nil
	}
}

// usePreviousValues replaces the exports of the model with the exports that the instance was started with. Prefixes
// that the model no longer has are omitted, because the manager could not withdraw them if the machine died.
func (a *Agent) usePreviousValues(inst *instance) {
	current := inst.groups
	inst.exports = inst.previousValues.Own
	if !model.IsStandIn(inst.decl) {
		inst.exports = model.WithAddress(inst.previousValues.Own, a.machineAddress())
	}

	inst.groups = slices.DeleteFunc(a.groupExports(inst, inst.exports), func(g exportGroup) bool {
		isSame := func(c exportGroup) bool { return c.prefix == g.prefix && c.external == g.external }
		return !slices.ContainsFunc(current, isSame)
	})
}

// parentValues returns the values of an instance's parent, as the recipes of the instance and its descendants see them.
func (a *Agent) parentValues(i int32) []model.Variable {
	inst := &a.instances[i]
	if inst.previousValues != nil && a.instances[inst.parent].component.isMachine {
		return model.WithAddress(inst.previousValues.Machine, a.machineAddress())
	}
	return a.effectiveExports(inst.parent)
}
