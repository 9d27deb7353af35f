// Package resolved lists a model with everything that its parts inherit, for roboconf inspect.
package resolved

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/model"
)

// These types are the JSON form of the resolved model.
type (
	Model struct {
		Components map[string]Component `json:"components"`
		Facets     []string             `json:"facets"`
		Instances  map[string]Instance  `json:"instances"`
	}
	Component struct {
		Installer string             `json:"installer"`
		Exports   map[string]*string `json:"exports"` // null for a variable without a value
		Imports   []Import           `json:"imports"`
		Children  []string           `json:"children"`
		Facets    []string           `json:"facets"`
	}
	Import struct {
		Name     string `json:"name"`
		Optional bool   `json:"optional"`
		External bool   `json:"external"`
	}
	Instance struct {
		Component string             `json:"component"`
		Exports   map[string]*string `json:"exports"`
	}
)

// Of returns the resolved model of an application.
func Of(app *model.Application) Model {
	v := Model{Components: map[string]Component{}, Facets: []string{}, Instances: map[string]Instance{}}
	for _, c := range app.Graph.Components() {
		v.Components[c.Name] = resolveComponent(app.Graph, app.Graph.Component(c.Name))
	}

	for _, f := range app.Graph.Facets() {
		v.Facets = append(v.Facets, f.Name)
	}

	slices.Sort(v.Facets)
	v.Facets = slices.Compact(v.Facets)

	for path, i := range model.Walk(app.Instances) {
		exports := model.ResolvedExports(app.Graph, path, i, "", model.FinderOf(app.Instances))
		v.Instances[path] = Instance{i.Component, valuesByName(exports)}
	}

	return v
}

// resolveComponent returns a component with everything that it inherits in the graph.
func resolveComponent(g *model.Graph, c *model.Component) Component {
	v := Component{
		Installer: g.Installer(c),
		Exports:   valuesByName(g.Exports(c)),
		Imports:   []Import{},
		Children:  []string{},
		Facets:    []string{},
	}

	for _, i := range g.Imports(c) {
		v.Imports = append(v.Imports, Import{i.Full(), i.Optional, i.External})
	}

	slices.SortStableFunc(v.Imports, func(a, b Import) int { return cmp.Compare(a.Name, b.Name) })

	for _, child := range g.Children(c) {
		v.Children = append(v.Children, child.Name)
	}

	for _, f := range g.FacetsOf(c) {
		v.Facets = append(v.Facets, f.Name)
	}

	return v
}

// valuesByName maps the names of variables to their values. A variable without a value maps to nil.
func valuesByName(vars []model.Variable) map[string]*string {
	out := make(map[string]*string, len(vars))
	for _, v := range vars {
		out[v.Name] = nil
		if v.Value.Set {
			out[v.Name] = &v.Value.Text
		}
	}

	return out
}
