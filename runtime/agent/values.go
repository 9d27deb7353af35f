package agent

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// modelValues returns the values that the current model gives to an instance, which must not be a machine.
func (a *Agent) modelValues(i int32) *message.Values {
	v := message.ValuesOf(a.model.Graph, a.insts[i].path, a.find)
	return &message.Values{Own: bare(v.Own), Machine: bare(v.Machine)}
}

// findDeclaration returns the declaration of the instance at path, or nil if it is not on this machine.
func (a *Agent) find(path string) *model.Instance {
	if i, ok := a.paths[path]; ok {
		return a.insts[i].decl
	}
	return nil
}

// modelPolicy returns the settings in recipe.properties that the current model has for an instance.
func (a *Agent) modelPolicy(i int32) model.Policy {
	return a.model.Graph.Policy(a.insts[i].decl.Component)
}

// policyOf returns the settings of the version that an instance currently has.
func (a *Agent) policy(i int32) model.Policy {
	if kept := a.insts[i].policy; kept != nil {
		return *kept
	}
	return a.modelPolicy(i)
}

// keepsVersion reports whether an instance keeps its values, imports and policy under model m until it is upgraded.
func (a *Agent) keeps(i int32, m *message.ModelSet) bool {
	in := &a.insts[i]
	if in.parent < 0 || in.state == lifecycle.NotDeployed {
		return false
	}

	return m.KeepVersions || a.policy(i).Service() || m.Graph.Policy(in.decl.Component).Service()
}

// pinVersions gives each instance that keeps its version a copy of its policy. It returns the current values of these
// instances and of all started instances, indexed by slot. It must be called before the new model m is stored.
func (a *Agent) keepVersions(m *message.ModelSet) []*message.Values {
	list := make([]*message.Values, len(a.insts))
	for _, i := range a.order[1:] {
		in := &a.insts[i]
		keeps := a.keeps(i, m)
		switch {
		case in.previous != nil:
			list[i] = in.previous
		case keeps, in.state == lifecycle.DeployedStarted:
			list[i] = a.modelValues(i)
		}

		if !keeps {
			in.policy = nil
		} else if in.policy == nil {
			p := a.modelPolicy(i)
			in.policy = &p
		}
	}

	return list
}

// applyCurrentModel gives an instance that is not running the values, imports and policy of the current model.
func (a *Agent) takeModel(i int32) {
	in := &a.insts[i]
	if in.previous != nil {
		a.dropValues(i)
	}

	in.policy = nil
	a.dirty = true

	k := a.kindOf(in.decl.Component)
	if k == nil || k == in.kind || a.firstRules {
		return
	}

	same := slices.EqualFunc(k.prefixes, in.kind.prefixes, prefix.equal)
	a.rekind(i, k)
	if same {
		return
	}

	for at := range k.prefixes {
		in.imports[at] = slices.Clone(in.imports[at])
		for n, held := range in.imports[at] {
			if h, ok := a.heard[source{held.App, held.Prefix, held.Path}]; ok && !h.gone {
				in.imports[at][n].Vars = k.prefixes[at].tailor(h.vars)
			}
		}
	}

	a.index()
	a.requestAll([]int32{i})
}

// keepValues lets instances keep their values after a new model, until they are stopped or upgraded (LC-63). It
// notifies the manager of those that become outdated, or up to date again.
func (a *Agent) keepValues(started []*message.Values) {
	for slot, values := range started {
		if values == nil {
			continue
		}

		i := int32(slot)
		in := &a.insts[i]
		usesModel := in.policy == nil && !a.model.KeepValues
		if usesModel || values.Digest() == a.modelValues(i).Digest() {
			values = nil
		}

		mustDrop := values != nil && !a.holdsValues(i)
		if in.previous != values || mustDrop {
			in.previous = values
			a.notify(i, message.Why{Kind: message.WhyModel})
		}
	}
}

// outdatedDigest returns the digest of the previous values of an instance, or "" if it has the values of the model. It
// drops previous values that are no longer needed.
func (a *Agent) outdatedDigest(i int32) string {
	in := &a.insts[i]
	switch {
	case in.previous == nil:
		return ""
	case a.holdsValues(i):
		return in.previous.Digest()
	}

	a.dropValues(i)
	return ""
}

// needsPreviousValues reports whether an instance still needs its previous values. A stopped instance gets the values
// of the model, unless it keeps its version, or its stop recipe failed and its program may still be running.
func (a *Agent) holdsValues(i int32) bool {
	in := &a.insts[i]
	switch in.state {
	case lifecycle.DeployedStarted, lifecycle.Stopping:
		return true
	case lifecycle.NotDeployed:
		return false
	}

	return in.failedIn(lifecycle.Stop.String()) || a.keeps(i, a.model)
}

func (a *Agent) dropValues(i int32) {
	a.insts[i].previous = nil
	a.insts[i].known = false
	for _, d := range a.below(i) {
		a.insts[d].above = nil
	}
}

// usePreviousValues replaces the exports of the model with the exports that the instance was started with. Prefixes
// that the model no longer has are omitted, because the manager could not withdraw them if the machine died.
func (a *Agent) usePreviousValues(in *instance) {
	current := in.groups
	in.vars = in.previous.Own
	if !model.IsStandIn(in.decl) {
		in.vars = model.WithAddress(in.previous.Own, a.address())
	}

	in.groups = slices.DeleteFunc(a.groupsOf(in, in.vars), func(g group) bool {
		isSame := func(c group) bool { return c.prefix == g.prefix && c.external == g.external }
		return !slices.ContainsFunc(current, isSame)
	})
}

// parentValues returns the values of an instance's parent, as the recipes of the instance and its descendants see them.
func (a *Agent) parentValues(i int32) []model.Variable {
	in := &a.insts[i]
	if in.previous != nil && a.insts[in.parent].kind.machine {
		return model.WithAddress(in.previous.Machine, a.address())
	}
	return a.final(in.parent)
}
