package rollout

import "github.com/roboconf/workbench/model"

// Members returns the components of a type, as defined by Is.
func Members(g *model.Graph, typ string) []*model.Component {
	if c := g.Component(typ); c != nil {
		return append([]*model.Component{c}, g.Subs(c)...)
	}

	if f := g.Facet(typ); f != nil {
		return g.Members(f)
	}

	return nil
}

// Census has the numbers of the instances that an application declares. External services do not count.
type Census struct {
	graph  *model.Graph
	counts map[string]int // by component
}

// CensusOf counts the instances of an application.
func CensusOf(app *model.Application) Census {
	c := Census{app.Graph, map[string]int{}}
	c.add(app.Instances)
	return c
}

func (c Census) add(instances []*model.Instance) {
	for _, i := range instances {
		if !model.IsStandIn(i) {
			c.counts[i.Component]++
		}
		c.add(i.Children)
	}
}

// Exactly returns the number of instances of a component, not counting the instances of components that extend it.
func (c Census) Exactly(component string) int { return c.counts[component] }

// Of returns the number of instances of a type.
func (c Census) Of(typ string) (n int) {
	for _, m := range Members(c.graph, typ) {
		n += c.counts[m.Name]
	}
	return n
}
