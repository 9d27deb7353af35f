// Package scene converts an application to the graph that is drawn.
package scene

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
)

// Instances returns the graph of the instances, nested as they are deployed and connected by their imports. IDs are
// paths.
func Instances(app *model.Application) diagram.Graph {
	return instancesOf(app, false, i18n.Text.String)
}

// instancesOf builds the graph for Instances. If bare is true, the nodes do not list their imports and exports.
func instancesOf(app *model.Application, bare bool, translate translator) diagram.Graph {
	var g diagram.Graph
	for path, i := range model.Walk(app.Instances) {
		n := diagram.Node{ID: path, Parent: model.Parent(path), Name: i.Name, Kind: i.Component, Mark: true}
		n.Summary = translate(summaryOf(i.Children))

		if c := app.Graph.Component(i.Component); c != nil {
			n.Machine = app.Graph.IsMachine(c)
		}

		if c := app.Graph.Component(i.Component); c != nil && !bare {
			exports := model.ResolvedExports(app.Graph, path, i, "", model.FinderOf(app.Instances))
			n.Lines = append(importLines(app.Graph, c, translate), exportLines(c.Name, exports, translate)...)
			if consumers := model.Consumers(app.Graph, i); consumers != nil {
				n.Lines = slices.Insert(n.Lines, 0, translate(i18n.Textf("only for %s", strings.Join(consumers, ", "))))
			}
		}

		g.Nodes = append(g.Nodes, n)
	}

	for _, l := range bind.Links(app) {
		g.Edges = append(g.Edges, diagram.Edge{From: l.From, To: l.To, Label: l.Prefix, Optional: l.Optional})
	}

	return g
}

// summaryOf returns the summary of a container, which tells the number of instances in it at any depth.
func summaryOf(list []*model.Instance) i18n.Text {
	n := 0
	for range model.Walk(list) {
		n++
	}
	return insideCountText(n)
}

func insideCountText(n int) i18n.Text { return i18n.Textf("%d inside", n) }

// Types returns the graph of the components, nested as they can be deployed and connected by their imports. IDs are
// names. A component that can be deployed on several others is drawn in one of them, and lists the others.
func Types(types *model.Graph) diagram.Graph { return typesOf(types, i18n.Text.String) }

// typesOf returns the diagram of the components of a graph. Each component is a node inside its container, and each
// dependency between components is an edge.
func typesOf(types *model.Graph, translate translator) diagram.Graph {
	var g diagram.Graph

	parents := containersOf(types)
	below := map[string]int{}
	for _, c := range types.Components() {
		for up := parents[c.Name]; up != ""; up = parents[up] {
			below[up]++
		}
	}

	for _, c := range types.Components() {
		n := diagram.Node{
			ID:      c.Name,
			Parent:  parents[c.Name],
			Name:    c.Name,
			Kind:    types.Installer(c),
			Machine: types.IsMachine(c),
		}

		n.Summary = translate(insideCountText(below[c.Name]))
		n.Lines = slices.Concat(hierarchyLines(types, c, n.Parent, translate),
			importLines(types, c, translate), exportLines(c.Name, types.Exports(c), translate))
		g.Nodes = append(g.Nodes, n)
	}

	for _, d := range bind.Dependencies(types) {
		g.Edges = append(g.Edges, diagram.Edge{From: d.From.Name, To: d.To.Name, Label: d.Prefix, Optional: d.Optional})
	}

	return g
}

// containersOf returns the name of the container in which each component is drawn.
func containersOf(types *model.Graph) map[string]string {
	home := map[string]string{}
	for _, c := range types.Components() {
		if h := chooseContainer(types, c, home); h != "" {
			home[c.Name] = h
		}
	}
	return home
}

// chooseContainer returns the first possible container of c that does not extend another possible container, or "" if c
// has none.
func chooseContainer(types *model.Graph, c *model.Component, home map[string]string) string {
	possible := slices.DeleteFunc(types.Ancestors(c), func(a *model.Component) bool {
		return isWithin(home, a.Name, c.Name)
	})
	for _, a := range possible {
		if !slices.ContainsFunc(possible, func(b *model.Component) bool { return a != b && types.Extends(a, b) }) {
			return a.Name
		}
	}

	if len(possible) > 0 {
		return possible[0].Name // they extend each other
	}

	return ""
}

// isWithin reports whether the component name is the component other or is drawn inside it.
func isWithin(home map[string]string, name, other string) bool {
	for ; name != ""; name = home[name] {
		if name == other {
			return true
		}
	}
	return false
}

// hierarchyLines returns the lines that say what a component extends and where else it can be deployed.
func hierarchyLines(types *model.Graph, c *model.Component, home string, translate translator) []string {
	var out, also []string
	if c.Extends.Name != "" {
		out = append(out, translate(i18n.Textf("extends %s", c.Extends.Name)))
	}

	for _, a := range types.Ancestors(c) {
		if a.Name != home && a.Name != c.Name {
			also = append(also, a.Name)
		}
	}

	if len(also) > 0 {
		out = append(out, translate(i18n.Textf("also in %s", strings.Join(also, ", "))))
	}

	return out
}

// importLines describes the imports of a component, with one line for each prefix.
func importLines(g *model.Graph, c *model.Component, translate translator) []string {
	type need struct {
		names     []string
		mandatory bool
	}

	byPrefix := map[string]*need{}
	var order []string
	for _, i := range g.Imports(c) {
		key := i.Prefix
		if i.External {
			key = "external " + key
		}

		n := byPrefix[key]
		if n == nil {
			n = &need{}
			byPrefix[key] = n
			order = append(order, key)
		}

		n.names = append(n.names, i.Name)
		n.mandatory = n.mandatory || !i.Optional
	}

	var out []string
	for _, key := range order {
		var format i18n.Text = "needs %s: %s"
		if !byPrefix[key].mandatory {
			format = "can use %s: %s"
		}
		out = append(out, translate(i18n.Textf(format, key, strings.Join(byPrefix[key].names, ", "))))
	}

	return out
}

// exportLines describes the exports of a component, with one line for each prefix. The prefix of the component itself
// is omitted.
func exportLines(ownPrefix string, exports []model.Variable, translate translator) []string {
	byPrefix := map[string][]string{}
	var order []string
	for _, v := range exports {
		prefix, name := model.SplitName(v.Name)
		if v.Value.Set && v.Value.Text != "" {
			name += " = " + v.Value.Text
		}
		if byPrefix[prefix] == nil {
			order = append(order, prefix)
		}
		byPrefix[prefix] = append(byPrefix[prefix], name)
	}

	var out []string
	for _, prefix := range order {
		names := strings.Join(byPrefix[prefix], ", ")
		line := i18n.Textf("gives %s", names)
		if prefix != "" && prefix != ownPrefix {
			line = i18n.Textf("gives %s: %s", prefix, names)
		}
		out = append(out, translate(line))
	}

	return out
}

// Present is an instance that exists in a running application.
type Present struct {
	Path, Component string
	For             string // the property "for" of the instance; it is used if the files do not declare the instance
	Tag             string // see diagram.Node
}

// Merge returns the tree of the running instances, followed by the instances that only the files declare. In present,
// parents must come before their children.
func Merge(present []Present, declared []*model.Instance) []*model.Instance {
	root := &model.Instance{}
	at := map[string]*model.Instance{"": root}
	put := func(path, component string, decl model.Instance) {
		cut := strings.LastIndexByte(path, '/')
		if cut < 0 || at[path] != nil || at[path[:cut]] == nil {
			return
		}

		i := &model.Instance{Name: path[cut+1:], Component: component, Overrides: decl.Overrides, Data: decl.Data}
		at[path] = i
		up := at[path[:cut]]
		up.Children = append(up.Children, i)
	}

	written := map[string]*model.Instance{}
	for path, i := range model.Walk(declared) {
		written[path] = cmp.Or(written[path], i)
	}

	for _, p := range present {
		var decl model.Instance
		if i := written[p.Path]; i != nil {
			decl = *i
		} else if p.For != "" {
			decl.Overrides = []model.Override{{Name: model.ForProperty, Value: p.For}}
		}
		put(p.Path, p.Component, decl)
	}

	for path, i := range model.Walk(declared) {
		put(path, i.Component, *i)
	}

	return root.Children
}

// Key contains everything that determines a graph: equal keys produce equal graphs.
type Key struct {
	App *model.Application
	// Types selects the graph of the components instead of the graph of the instances.
	Types   bool
	Bare    bool      // omits the imports and exports of instances, for a picture without details
	Present []Present // the running instances; nil to show the instances that the files declare
}

// Equal reports whether two keys produce the same graph.
func (k Key) Equal(o Key) bool {
	same := k.App == o.App || (k.Bare && !k.Types && k.App.Alike(o.App)) // only details show values
	return same && k.Types == o.Types && k.Bare == o.Bare && slices.Equal(k.Present, o.Present)
}

// translator renders a text in the language of the user.
type translator = func(i18n.Text) string

// Graph returns the graph in English.
func (k Key) Graph() diagram.Graph { return k.GraphIn(i18n.Text.String) }

// GraphIn returns the graph with translated texts.
func (k Key) GraphIn(translate translator) diagram.Graph {
	switch {
	case k.Types:
		return typesOf(k.App.Graph, translate)
	case len(k.Present) == 0:
		return instancesOf(k.App, k.Bare, translate)
	}

	app := *k.App
	app.Instances = Merge(k.Present, k.App.Instances)
	g := instancesOf(&app, k.Bare, translate)

	tags := map[string]string{}
	for _, p := range k.Present {
		if p.Tag != "" {
			tags[p.Path] = p.Tag
		}
	}

	for i := range g.Nodes {
		g.Nodes[i].Tag = tags[g.Nodes[i].ID]
	}

	return g
}
