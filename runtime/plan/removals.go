package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// When the architecture changes in place, additions come first, then importers move, and removals come last.

// lastRemovals takes the instances out of the list of removals that have to serve until their importers have moved.
// bridge is the graph until then: the new one, with the components that only these instances need.
func (m *maker) lastRemovals() (last []gone, bridge *model.Graph) {
	bridge = m.want.App.Graph
	if len(m.new)+len(m.restarts) == 0 {
		return nil, bridge
	}
	var imported map[string]bool
	m.gone = slices.DeleteFunc(m.gone, func(g gone) bool {
		if m.state[g.path] != lifecycle.DeployedStarted || m.taken(g.path) || m.inTheWay(g) || m.rebound(g) {
			return false
		}
		if imported == nil {
			imported = m.importedInPlace()
		}
		if !m.exportsOneOf(g.old, imported) {
			return false
		}
		wider := m.widened(bridge, g)
		if wider != nil {
			last, bridge = append(last, g), wider
		}
		return wider != nil
	})
	return last, bridge
}

// importedInPlace returns the prefixes that started instances import now, if they stay and are upgraded in place.
func (m *maker) importedInPlace() map[string]bool {
	g, imported, seen := m.have.Graph, map[string]bool{}, map[string]bool{}
	for path, i := range model.Walk(m.have.Instances) {
		if !seen[i.Component] && m.state[path] == lifecycle.DeployedStarted && m.inPlace(i.Component) && !m.goes(path) {
			seen[i.Component] = true
			for _, imp := range g.Imports(g.Component(i.Component)) {
				imported[imp.Prefix] = imported[imp.Prefix] || !imp.External
			}
		}
	}
	return imported
}

// exportsOneOf reports whether an existing instance, or one below it, exports one of some prefixes.
func (m *maker) exportsOneOf(top *model.Instance, prefixes map[string]bool) bool {
	for _, i := range model.Walk([]*model.Instance{top}) {
		for _, v := range m.have.Graph.Exports(m.have.Graph.Component(i.Component)) {
			if prefix, _ := model.SplitName(v.Name); prefixes[prefix] {
				return true
			}
		}
	}
	return false
}

// inTheWay reports whether a new instance may need the host of an instance that is removed, or one of its ports.
func (m *maker) inTheWay(g gone) bool {
	return slices.ContainsFunc(m.new, func(n added) bool { return m.competes(n, g) })
}

// competes is inTheWay for one new instance.
func (m *maker) competes(n added, g gone) bool {
	now := m.want.App.Graph
	if m.isMachine(g.old) {
		return m.want.FixedHosts && now.IsMachine(now.Component(n.decl.Component))
	}
	if m.machineOf(n.parent) != m.machineOf(g.path) {
		return false
	}
	used, needed := ports(m.have.Graph, g.old), ports(now, n.decl)
	return used == nil || needed == nil || slices.ContainsFunc(used, func(p string) bool { return slices.Contains(needed, p) })
}

// ports returns the values of the variables named port in a tree of instances.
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

// widened returns a graph that also allows an instance that is removed; nil if there is none.
func (m *maker) widened(g *model.Graph, leaves gone) *model.Graph {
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
	components, facets, policies := slices.Clone(g.Components()), slices.Clone(g.Facets()), map[string]model.Policy{}
	maps.Copy(policies, g.Policies())
	for _, c := range old.Components() {
		if g.Component(c.Name) == nil {
			components = append(components, c)
			if p, own := old.Policies()[c.Name]; own {
				policies[c.Name] = p
			}
		}
	}
	for _, f := range old.Facets() {
		if g.Facet(f.Name) == nil {
			facets = append(facets, f)
		}
	}
	for k, c := range components {
		if was := old.Component(c.Name); was != nil && was != c { // it may contain what it did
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

// removeLast removes instances after all other steps, then what only they needed in the graph.
func (m *maker) removeLast(last []gone, bridge *model.Graph) {
	var removals []int
	for _, g := range last {
		m.remove(g, m.before...)
		removals = append(removals, m.removed[g.path])
	}
	if reason := changes(bridge, m.want.App.Graph); reason != "" {
		m.step(Step{Kind: Graph, Reason: reason, Op: manager.SetGraph{Graph: m.want.App.Graph}}, removals...)
	}
}
