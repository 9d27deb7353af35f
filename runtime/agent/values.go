package agent

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// modelValues returns the values that the current model gives to an instance that is no machine.
func (a *Agent) modelValues(i int32) *message.Values {
	in := &a.insts[i]
	v := message.ValuesOf(a.model.Graph, in.path, in.decl, a.insts[in.parent].decl)
	return &message.Values{Own: bare(v.Own), Machine: bare(v.Machine)}
}

// startValues returns the values that each started instance was started with, by slot.
func (a *Agent) startValues() []*message.Values {
	list := make([]*message.Values, len(a.insts))
	for _, i := range a.order[1:] {
		switch in := &a.insts[i]; {
		case in.former != nil:
			list[i] = in.former
		case in.state == lifecycle.DeployedStarted:
			list[i] = a.modelValues(i)
		}
	}
	return list
}

// keepValues lets started instances keep their values after a new model, until they are stopped (LC-63). It notifies
// the manager of those that become outdated, or up to date again.
func (a *Agent) keepValues(started []*message.Values) {
	for slot, values := range started {
		if values == nil {
			continue
		}
		i := int32(slot)
		if !a.model.KeepValues || values.Digest() == a.modelValues(i).Digest() {
			values = nil
		}
		if in := &a.insts[i]; in.former != values {
			in.former = values
			a.notify(i, message.Why{Kind: message.WhyModel})
		}
	}
}

// outdatedDigest returns the digest of the former values of an instance; "" if it has those of the model. An instance
// that has stopped gets those of the model, unless its stop recipe failed: its program may still run.
func (a *Agent) outdatedDigest(i int32) string {
	in := &a.insts[i]
	switch {
	case in.former == nil:
		return ""
	case in.state == lifecycle.DeployedStarted, in.state == lifecycle.Stopping,
		in.state != lifecycle.NotDeployed && in.problem != nil && in.problem.Operation == lifecycle.Stop.String():
		return in.former.Digest()
	}
	in.former, in.known = nil, false
	for _, d := range a.below(i) {
		a.insts[d].above = nil
	}
	return ""
}

// useFormerValues replaces the exports of the model by those that an instance was started with. Prefixes that left the
// model are left out, because the manager could not withdraw them if the machine died.
func (a *Agent) useFormerValues(in *instance) {
	current := in.groups
	in.vars = model.WithAddress(in.former.Own, a.address())
	in.groups = slices.DeleteFunc(a.groupsOf(in.vars), func(g group) bool {
		return !slices.ContainsFunc(current, func(c group) bool { return c.prefix == g.prefix && c.external == g.external })
	})
}

// parentValues returns the values of the parent of an instance, for recipes of that instance and of those below it.
func (a *Agent) parentValues(i int32) []model.Variable {
	in := &a.insts[i]
	if in.former != nil && a.insts[in.parent].kind.machine {
		return model.WithAddress(in.former.Machine, a.address())
	}
	return a.final(in.parent)
}
