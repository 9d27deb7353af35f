package graph

import (
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/syntax"
)

// The commands of lenses.
const (
	showReferences = "roboconf.showReferences"
	simulate       = "roboconf.simulate"
)

// Lenses shows the numbers of importers and instances above types, and offers a simulation above root instances.
func (Language) Lenses(g langquery.Snapshot, file string) []langquery.Lens {
	p, ok := open(g, file)
	if !ok {
		return nil
	}
	if p.instances {
		return p.simulations()
	}

	return p.counts()
}

// countLenses returns the lenses with the numbers of importers and instances of each type.
func (p *page) counts() []langquery.Lens {
	importers := p.demand()
	instances := map[string]int{}
	for i := range everyInstance(p.Result.App.Instances) {
		instances[i.Component]++
	}

	var out []langquery.Lens
	for start, c := range p.tree.Chunks() {
		n := c.Item()
		if (n.Kind() != syntax.Component && n.Kind() != syntax.Facet) || n.Name().Len() == 0 {
			continue
		}

		name := nameOf(n)
		add := func(n int, title string) {
			lens := langquery.Lens{
				Span:  c.Item().Head().Shift(start),
				At:    c.Item().Name().Start + start,
				Title: title,
				Arg:   name,
			}

			if n > 0 {
				lens.Command = showReferences
			}

			out = append(out, lens)
		}

		if k := importers[name]; k > 0 || has(n, "exports") {
			add(k, p.count(k, "%d importer", "%d importers"))
		}

		if k := instances[name]; n.Kind() == syntax.Component {
			add(k, p.count(k, "%d instance", "%d instances"))
			continue
		}

		k := len(p.types.Members(p.types.Facet(name)))
		add(k, p.count(k, "%d component", "%d components"))
	}

	return out
}

// simulationLenses returns lenses that simulate the whole application, above the first instance, and each root instance
// separately.
func (p *page) simulations() []langquery.Lens {
	roots := map[string]bool{}
	for _, i := range p.Result.App.Instances {
		roots["/"+i.Name] = true
	}

	var out []langquery.Lens
	for start, c := range p.tree.Chunks() {
		n := c.Item()
		if n.Kind() != syntax.Instance {
			continue
		}

		lens := langquery.Lens{Span: n.Head().Shift(start), At: n.Name().Start + start, Command: simulate}
		if len(out) == 0 {
			lens.Title = p.translate("Simulate the application")
			out = append(out, lens)
		}

		if path := branchOf([]syntax.Node{n}).first; roots[path] {
			lens.Title = p.translate("Simulate from here")
			lens.Arg = path
			out = append(out, lens)
		}
	}

	return out
}
