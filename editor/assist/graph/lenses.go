package graph

import (
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/syntax"
)

// The commands of lenses.
const (
	commandShowReferences = "roboconf.showReferences"
	commandSimulate       = "roboconf.simulate"
)

// Lenses shows the numbers of importers and instances above types, and offers a simulation above root instances.
func (Language) Lenses(snap langquery.Snapshot, file string) []langquery.Lens {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}
	if d.isInstances {
		return d.simulationLenses()
	}

	return d.countLenses()
}

// countLenses returns the lenses with the numbers of importers and instances of each type.
func (d *document) countLenses() []langquery.Lens {
	importers := d.importerCountsByPrefix()
	instances := map[string]int{}
	for i := range everyInstance(d.Result.App.Instances) {
		instances[i.Component]++
	}

	var out []langquery.Lens
	for start, c := range d.tree.Chunks() {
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
				lens.Command = commandShowReferences
			}

			out = append(out, lens)
		}

		if k := importers[name]; k > 0 || hasProperty(n, "exports") {
			add(k, d.pluralize(k, "%d importer", "%d importers"))
		}

		if k := instances[name]; n.Kind() == syntax.Component {
			add(k, d.pluralize(k, "%d instance", "%d instances"))
			continue
		}

		k := len(d.types.Members(d.types.Facet(name)))
		add(k, d.pluralize(k, "%d component", "%d components"))
	}

	return out
}

// simulationLenses returns lenses that simulate the whole application, above the first instance, and each root instance
// separately.
func (d *document) simulationLenses() []langquery.Lens {
	roots := map[string]bool{}
	for _, i := range d.Result.App.Instances {
		roots["/"+i.Name] = true
	}

	var out []langquery.Lens
	for start, c := range d.tree.Chunks() {
		n := c.Item()
		if n.Kind() != syntax.Instance {
			continue
		}

		lens := langquery.Lens{Span: n.Head().Shift(start), At: n.Name().Start + start, Command: commandSimulate}
		if len(out) == 0 {
			lens.Title = d.translate("Simulate the application")
			out = append(out, lens)
		}

		if path := pathRangeOf([]syntax.Node{n}).first; roots[path] {
			lens.Title = d.translate("Simulate from here")
			lens.Arg = path
			out = append(out, lens)
		}
	}

	return out
}
