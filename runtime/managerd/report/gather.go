package report

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plugin/mustache"
)

// App is the application data from which documents are generated.
type App struct {
	Name, Description string
	Version           uint64 // changes with every change of the application
	Graph             *model.Graph
	Instances         []*model.Instance
	Statuses          []manager.Status // parents first
	Damaged           bool             // only its name is known; its documents stay unchanged
}

// descendantsKey is the key under which an instance's descendants are stored. No template can refer to this name.
const descendantsKey = "\x00below"

// templateValues returns the values that templates can use for an application.
func templateValues(app App) mustache.Tree {
	g := valueBuilder{
		app:    app,
		status: make(map[string]*manager.Status, len(app.Statuses)),
		byPath: map[string]mustache.Tree{},
		byType: mustache.Tree{},
	}

	var last time.Time
	for i := range app.Statuses {
		s := &app.Statuses[i]
		g.status[s.Path] = s
		if s.Since.After(last) {
			last = s.Since
		}
	}

	all := []mustache.Tree{}
	for _, root := range app.Instances {
		top := g.instanceValues("", "", nil, root)
		level := []mustache.Tree{top}
		for k := 0; k < len(level); k++ { // breadth first
			children, _ := level[k]["children"].([]mustache.Tree)
			level = append(level, children...)
		}
		all = append(all, level...)
	}

	for _, i := range all {
		g.addCrossReferences(i)
	}

	components := []mustache.Tree{}
	for _, c := range app.Graph.Components() {
		components = append(components, mustache.Tree{"name": c.Name, "installer": app.Graph.Installer(c)})
	}

	modified := ""
	if !last.IsZero() {
		modified = last.UTC().Format(time.RFC3339)
	}

	return mustache.Tree{
		"name":            app.Name,
		"description":     app.Description,
		"lastModified":    modified,
		"instances":       all,
		"components":      components,
		"instancesByType": g.byType,
	}
}

// valueBuilder builds the template values of an application's instances.
type valueBuilder struct {
	app    App
	status map[string]*manager.Status
	byPath map[string]mustache.Tree
	byType mustache.Tree
}

// instanceValues returns the values of an instance, including its descendants. address is the address of the machine
// that contains the instance.
func (g *valueBuilder) instanceValues(
	parentPath, address string, parent mustache.Tree, i *model.Instance,
) mustache.Tree {
	path := parentPath + "/" + i.Name
	s := g.status[path]
	if s == nil {
		s = &manager.Status{}
	}
	if s.Machine {
		address = s.Address
	}

	c := g.app.Graph.Component(i.Component)
	exports := model.ResolvedExports(g.app.Graph, path, i, address, model.FinderOf(g.app.Instances))
	t := mustache.Tree{
		"name":           i.Name,
		"path":           path,
		"status":         s.State.String(),
		"statusIsStable": !s.State.Transitive() && s.State != lifecycle.Problem,
		"component":      i.Component,
		"types":          g.typeNames(c),
		"ip":             address,
		"installer":      g.app.Graph.Installer(c),
		"exports":        variableValues(exports),
		"data":           sortedPairs(i.Data),
	}

	if parent != nil {
		t["parent"] = parent
	} else {
		t["parent"] = "" // otherwise the parent of the enclosing instance would be found
	}

	g.byPath[path] = t

	children := []mustache.Tree{}
	below := []mustache.Tree{}
	for _, child := range i.Children {
		made := g.instanceValues(path, address, t, child)
		children = append(children, made)
		deeper, _ := made[descendantsKey].([]mustache.Tree)
		below = append(append(below, made), deeper...) // depth first
	}

	t["children"] = children
	t[descendantsKey] = below
	return t
}

// addCrossReferences adds the values that depend on all instances: it sets the imports of the instance t, and lists t
// under each of its types.
func (g *valueBuilder) addCrossReferences(t mustache.Tree) {
	imports := []mustache.Tree{}
	if s := g.status[mustache.Show(t["path"])]; s != nil {
		for _, held := range s.Imports {
			i := mustache.Tree{"component": held.Prefix, "instance": "", "variables": variableValues(held.Vars)}
			if from := g.byPath[held.Path]; from != nil && held.App == g.app.Name {
				i["instance"] = from
			}
			imports = append(imports, i)
		}
	}

	t["imports"] = imports
	types, _ := t["types"].([]any)
	for _, name := range types {
		list, _ := g.byType[mustache.Show(name)].([]mustache.Tree)
		g.byType[mustache.Show(name)] = append(list, t)
	}
}

// typeNames returns the names of a component, of the components that it extends, of its facets, and of the facets that
// they extend.
func (g *valueBuilder) typeNames(c *model.Component) []any {
	var names []string
	for _, super := range g.app.Graph.Supers(c) {
		names = append(names, super.Name)
	}

	for _, f := range g.app.Graph.FacetsOf(c) {
		for _, super := range g.app.Graph.SuperFacets(f) {
			names = append(names, super.Name)
		}
		names = append(names, f.Name)
	}

	list := []any{}
	for k, name := range names {
		if !slices.Contains(names[:k], name) {
			list = append(list, name)
		}
	}

	return list
}

func variableValues(vars []model.Variable) []mustache.Tree {
	list := make([]mustache.Tree, len(vars))
	for k, v := range vars {
		list[k] = mustache.Tree{"name": v.Name, "value": v.Value.Text}
	}
	return list
}

// sortedPairs converts a map to a list of name and value pairs, sorted by name.
func sortedPairs(data map[string]string) []mustache.Tree {
	list := []mustache.Tree{}
	for name, value := range data {
		list = append(list, mustache.Tree{"name": name, "value": value})
	}

	slices.SortFunc(list, func(x, y mustache.Tree) int {
		return strings.Compare(mustache.Show(x["name"]), mustache.Show(y["name"]))
	})

	return list
}
