package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
)

// When the architecture changes in place, additions come first, then importers move, and removals come last.

// competesWith reports whether a new instance may need the host or one of the ports of a removed instance.
func (p *planner) competesWith(add addition, rem removal) bool {
	newGraph := p.want.App.Graph

	if p.isMachine(rem.old) {
		return p.want.FixedHosts && newGraph.IsMachine(newGraph.Component(add.decl.Component))
	}
	if p.machineOf(add.parent) != p.machineOf(rem.path) {
		return false
	}

	used := exportedPorts(p.have.Graph, rem.old)
	needed := exportedPorts(newGraph, add.decl)
	return used == nil || needed == nil ||
		slices.ContainsFunc(used, func(port string) bool { return slices.Contains(needed, port) })
}

// takesPort reports whether a new instance asks for a port of a removed instance. The manager would draw another port
// as long as the removed instance is in the model (MOD-122).
func (p *planner) takesPort(add addition, rem removal) bool {
	isTaken := func(port string) bool { return slices.Contains(p.chosenPorts(rem.old), port) }
	return p.machineOf(add.parent) == p.machineOf(rem.path) && slices.ContainsFunc(p.chosenPorts(add.decl), isTaken)
}

// chosenPorts returns the values that a tree of instances gives to random ports.
func (p *planner) chosenPorts(top *model.Instance) (list []string) {
	for _, i := range model.Walk([]*model.Instance{top}) {
		for _, o := range i.Overrides {
			if slices.Contains(p.randomPortNames(i), o.Name) {
				list = append(list, o.Value)
			}
		}
	}

	return list
}

// exportedPorts returns the values of the variables named port in a tree of instances.
func exportedPorts(g *model.Graph, top *model.Instance) (list []string) {
	for path, i := range model.Walk([]*model.Instance{top}) {
		for _, v := range model.ResolvedExports(g, path, i, "", model.FinderOf([]*model.Instance{top})) {
			if localName(v.Name) == "port" {
				list = append(list, v.Value.Text)
			}
		}
	}

	return list
}

// widenGraph returns g, extended if necessary so that it also allows an instance that is going to be removed. It
// returns nil if no such graph exists.
func (p *planner) widenGraph(g *model.Graph, removed removal) *model.Graph {
	parentIn := func(g *model.Graph) *model.Component {
		if removed.parent == nil {
			return nil
		}
		return g.Component(removed.parent.Name)
	}
	if p.treeFitsGraph(g, parentIn(g), removed.old) {
		return g
	}

	oldGraph := p.have.Graph
	components := slices.Clone(g.Components())
	facets := slices.Clone(g.Facets())

	policies := map[string]model.Policy{}
	maps.Copy(policies, g.Policies())
	for _, c := range oldGraph.Components() {
		if g.Component(c.Name) == nil {
			components = append(components, c)
			if policy, ok := oldGraph.Policies()[c.Name]; ok {
				policies[c.Name] = policy
			}
		}
	}

	for _, f := range oldGraph.Facets() {
		if g.Facet(f.Name) == nil {
			facets = append(facets, f)
		}
	}

	for k, c := range components {
		// It may still have its previous children.
		if previous := oldGraph.Component(c.Name); previous != nil && previous != c {
			merged := *c
			merged.Children = slices.Clone(c.Children)
			for _, child := range previous.Children {
				if !slices.ContainsFunc(c.Children, func(r model.Ref) bool { return r.Name == child.Name }) {
					merged.Children = append(merged.Children, child)
				}
			}
			components[k] = &merged
		}
	}

	wider := model.NewGraph(components, facets).WithPolicies(policies)
	misplacedRoot := func(i *model.Instance) bool { return len(wider.Ancestors(wider.Component(i.Component))) > 0 }
	if !p.treeFitsGraph(wider, parentIn(wider), removed.old) ||
		slices.ContainsFunc(p.want.App.Instances, misplacedRoot) {
		return nil
	}

	return wider
}
