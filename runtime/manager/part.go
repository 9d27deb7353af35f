package manager

import (
	"maps"

	"github.com/roboconf/workbench/model"
)

// subgraphFor returns the part of the graph that the agent of a machine needs: the components that can be deployed on
// the machine, at any depth. The result is cached, so machines of the same component share it.
func (a *app) subgraphFor(component string) *model.Graph {
	if g := a.subgraphs[component]; g != nil {
		return g
	}

	g := extractSubgraph(a.graph, component)
	parts := maps.Clone(a.subgraphs) // a clone of the manager may share the old map
	if parts == nil {
		parts = map[string]*model.Graph{}
	}

	parts[component] = g
	a.subgraphs = parts
	return g
}

// extractSubgraph returns the part of g that contains a component, the components that it extends and its children,
// recursively, with their facets and policies. It returns g itself if all components are needed.
func extractSubgraph(g *model.Graph, component string) *model.Graph {
	needed := map[string]bool{}
	var visit func(c *model.Component)
	visit = func(c *model.Component) {
		if needed[c.Name] {
			return
		}

		needed[c.Name] = true

		for _, s := range g.Supers(c) {
			visit(s)
		}

		for _, child := range g.Children(c) {
			visit(child)
		}
	}

	visit(g.Component(component))

	facets := map[string]bool{}
	var components []*model.Component
	for _, c := range g.Components() {
		if needed[c.Name] {
			components = append(components, c)
			for _, f := range g.FacetsOf(c) {
				facets[f.Name] = true
			}
		}
	}

	if len(components) == len(g.Components()) {
		return g
	}

	var kept []*model.Facet
	for _, f := range g.Facets() {
		if facets[f.Name] {
			kept = append(kept, f)
		}
	}

	return model.NewGraph(components, kept).WithPolicies(policiesOf(g, needed))
}

// policiesOf returns the policies of the needed components.
func policiesOf(g *model.Graph, needed map[string]bool) map[string]model.Policy {
	kept := maps.Clone(g.Policies())
	maps.DeleteFunc(kept, func(component string, _ model.Policy) bool { return !needed[component] })
	return kept
}
