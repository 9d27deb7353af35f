package services

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
)

// Source is an instance with its place in the application.
type Source struct {
	*model.Instance
	Parent *Source // nil for a root

	// order is the position of the instance in declaration order.
	order int
}

// Path returns the path of the instance.
func (s *Source) Path() string {
	if s.Parent == nil {
		return "/" + s.Name
	}

	return s.Parent.Path() + "/" + s.Name
}

// Exporters finds the instances from which a component imports.
type Exporters struct {
	app         *model.Application
	byComponent map[string][]*Source
	byPrefix    map[string][]*Source // filled on demand
	consumers   []*model.Component
	count       int
}

// ExportersOf indexes the instances of an application.
func ExportersOf(app *model.Application) *Exporters {
	e := &Exporters{app: app, byComponent: map[string][]*Source{}, byPrefix: map[string][]*Source{}}
	e.add(nil, app.Instances)

	return e
}

// add indexes instances and their descendants. It skips stand-ins.
func (e *Exporters) add(parent *Source, instances []*model.Instance) {
	sources := make([]Source, len(instances))
	for k, i := range instances {
		if model.IsStandIn(i) {
			continue
		}

		known := e.byComponent[i.Component]
		if known == nil {
			if c := e.app.Graph.Component(i.Component); len(e.app.Graph.Imports(c)) > 0 {
				e.consumers = append(e.consumers, c)
			}
		}

		e.count++
		sources[k] = Source{Instance: i, Parent: parent, order: e.count}
		e.byComponent[i.Component] = append(known, &sources[k])
		e.add(&sources[k], i.Children)
	}
}

// Consumers returns the components that have instances and imports, in the order of their first instance.
func (e *Exporters) Consumers() []*model.Component { return e.consumers }

// Sources returns the instances of other components that export one of the prefixes to a component, in the order of
// their declaration.
func (e *Exporters) Sources(consumer *model.Component, prefixes ...string) []*Source {
	var sources []*Source
	for _, prefix := range prefixes {
		for _, s := range e.sourcesOfPrefix(prefix) {
			if s.Component != consumer.Name && model.MayImport(e.app.Graph, consumer.Name, s.Instance) {
				sources = append(sources, s)
			}
		}
	}

	slices.SortFunc(sources, func(a, b *Source) int { return a.order - b.order })
	return slices.Compact(sources)
}

// sourcesOfPrefix returns the instances that export a prefix. The result is cached.
func (e *Exporters) sourcesOfPrefix(prefix string) []*Source {
	sources, known := e.byPrefix[prefix]
	if known {
		return sources
	}

	for _, c := range bind.Providers(e.app.Graph, prefix) {
		sources = append(sources, e.byComponent[c.Name]...)
	}

	e.byPrefix[prefix] = sources
	return sources
}
