package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
)

// When the architecture changes in place, additions come first, then importers move, and removals come last.

// competesWith reports whether a new instance may need the host or one of the ports of a removed instance.
func (m *planner) competes(n added, g gone) bool {
	now := m.want.App.Graph

	if m.isMachine(g.old) {
		return m.want.FixedHosts && now.IsMachine(now.Component(n.decl.Component))
	}
	if m.machineOf(n.parent) != m.machineOf(g.path) {
		return false
	}

	used := ports(m.have.Graph, g.old)
	needed := ports(now, n.decl)
	return used == nil || needed == nil ||
		slices.ContainsFunc(used, func(port string) bool { return slices.Contains(needed, port) })
}

// takesPort reports whether a new instance asks for a port of a removed instance. The manager would draw another port
// as long as the removed instance is in the model (MOD-122).
func (m *planner) takesPort(n added, g gone) bool {
	isTaken := func(port string) bool { return slices.Contains(m.chosenPorts(g.old), port) }
	return m.machineOf(n.parent) == m.machineOf(g.path) && slices.ContainsFunc(m.chosenPorts(n.decl), isTaken)
}

// chosenPorts returns the values that a tree of instances gives to random ports.
func (m *planner) chosenPorts(top *model.Instance) (list []string) {
	for _, i := range model.Walk([]*model.Instance{top}) {
		for _, o := range i.Overrides {
			if slices.Contains(m.randoms(i), o.Name) {
				list = append(list, o.Value)
			}
		}
	}

	return list
}

// exportedPorts returns the values of the variables named port in a tree of instances.
func ports(g *model.Graph, top *model.Instance) (list []string) {
	for path, i := range model.Walk([]*model.Instance{top}) {
		for _, v := range model.ResolvedExports(g, path, i, "", model.FinderOf([]*model.Instance{top})) {
			if local(v.Name) == "port" {
				list = append(list, v.Value.Text)
			}
		}
	}

	return list
}

// widenGraph returns g, extended if necessary so that it also allows an instance that is going to be removed. It
// returns nil if no such graph exists.
func (m *planner) widened(g *model.Graph, leaves gone) *model.Graph {
	above := func(g *model.Graph) *model.Component {
		if leaves.parent == nil {
			return nil
		}
		return g.Component(leaves.parent.Name)
	}
	if m.allFitIn(g, above(g), leaves.old) {
		return g
	}

	old := m.have.Graph
	components := slices.Clone(g.Components())
	facets := slices.Clone(g.Facets())

	policies := map[string]model.Policy{}
	maps.Copy(policies, g.Policies())
	for _, c := range old.Components() {
		if g.Component(c.Name) == nil {
			components = append(components, c)
			if policy, ok := old.Policies()[c.Name]; ok {
				policies[c.Name] = policy
			}
		}
	}

	for _, f := range old.Facets() {
		if g.Facet(f.Name) == nil {
			facets = append(facets, f)
		}
	}

	for k, c := range components {
		if was := old.Component(c.Name); was != nil && was != c { // It may still have its previous children.
			both := *c
			both.Children = slices.Clone(c.Children)
			for _, child := range was.Children {
				if !slices.ContainsFunc(c.Children, func(r model.Ref) bool { return r.Name == child.Name }) {
					both.Children = append(both.Children, child)
				}
			}
			components[k] = &both
		}
	}

	wider := model.NewGraph(components, facets).WithPolicies(policies)
	misplacedRoot := func(i *model.Instance) bool { return len(wider.Ancestors(wider.Component(i.Component))) > 0 }
	if !m.allFitIn(wider, above(wider), leaves.old) || slices.ContainsFunc(m.want.App.Instances, misplacedRoot) {
		return nil
	}

	return wider
}
