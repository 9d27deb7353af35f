package scene

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/services"
)

// Users is the ID of the node from which requests come. No service has such a name. Scripts may read it in the
// formats DOT and Mermaid.
const Users = "(visitors)"

// MaxStates is the greatest number of states that the box of a service shows.
const MaxStates = 5

// Folded is an application with one node for each service. The ID of such a node is the name of the service. Empty
// machines share one node for each component, whose ID is the path of the first machine.
type Folded struct {
	Graph    diagram.Graph // the input for package overview
	Services *services.Map
	Copies   map[string][]services.Copy // the replicas of each node, by ID
	// NodeOf maps each instance path to the ID of its node. A machine belongs to the node of its first service.
	NodeOf map[string]string

	app *model.Application
}

// Shows reports whether f is still valid for app, which has the same structure as the folded application but may have
// different values.
func (f *Folded) Shows(app *model.Application) bool {
	if app == f.app {
		return true
	}

	oldGraph := f.app.Graph
	newGraph := app.Graph
	looksSame := func(a, b model.Variable) bool {
		_, local := model.SplitName(a.Name)
		return a.Value == b.Value || (local != "port" && local != model.LoadBalancing)
	}

	for _, s := range f.Services.Services {
		a := oldGraph.Component(s.Component)
		b := newGraph.Component(s.Component)
		if s.Job != newGraph.Policy(s.Component).Job ||
			(a != nil && b != nil && !slices.EqualFunc(oldGraph.Exports(a), newGraph.Exports(b), looksSame)) {
			return false
		}
	}

	return maps.Equal(f.app.Traits, app.Traits)
}

// Fold groups the declared and the running instances into services, and returns their graph.
func (k Key) Fold(translate translator) *Folded {
	app := *k.App
	if len(k.Present) > 0 {
		app.Instances = Merge(k.Present, app.Instances)
	}

	f := &Folded{Services: services.Of(&app), Copies: map[string][]services.Copy{}, NodeOf: map[string]string{}}
	f.app = k.App
	find := model.FinderOf(app.Instances)
	for k, role := range f.Services.Roles(&app) {
		s := f.Services.Services[k]
		f.addService(app.Graph, s, cardOf(&app, find, s, role, translate), translate)
	}

	f.addEmptyMachines(find, translate)
	f.addEdges(app.Graph, find, translate)
	f.addUsers(translate)

	return f
}

// addService adds one node for all replicas of a service. Badges mark a job, an external service, a cluster and missing
// imports.
func (f *Folded) addService(g *model.Graph, s services.Service, card diagram.Card, translate translator) {
	n := diagram.Node{ID: s.Name, Name: s.Name, Kind: s.Component, Card: card}
	count := len(s.Copies)
	switch {
	case s.Job:
		n.Badges = []diagram.Badge{{Kind: diagram.Detail, Text: translate("(job)")}}
		n.Shape = diagram.Unboxed
	case s.External:
		count = 1
		n.Badges = []diagram.Badge{{Kind: diagram.Detail, Text: translate("(external)")}}
	case count > 1 && importsItself(g, s.Component):
		n.Badges = []diagram.Badge{{Kind: diagram.Detail, Text: translate("(cluster)")}}
	}

	if len(s.Missing) > 0 {
		n.Badges = append(n.Badges, diagram.Badge{Kind: diagram.Alert, Text: "?" + strings.Join(s.Missing, ",")})
	}

	f.addNode(n, count, s.Copies)
}

func importsItself(g *model.Graph, component string) bool {
	c := g.Component(component)
	return c != nil &&
		slices.ContainsFunc(bind.Needs(g, c), func(n bind.Need) bool { return bind.Publishes(g, c, n.Prefix) })
}

// addEmptyMachines adds one node for each component that has machines without services.
func (f *Folded) addEmptyMachines(find model.Finder, translate translator) {
	var order []string
	machines := map[string][]services.Copy{}
	for _, at := range f.Services.Idle {
		component := ""
		if i := find(at); i != nil {
			component = i.Component
		}

		if machines[component] == nil {
			order = append(order, component)
		}

		machines[component] = append(machines[component], services.Copy{Path: at, Machine: at})
	}

	for _, component := range order {
		all := machines[component]
		f.addNode(diagram.Node{
			ID:      all[0].Path,
			Name:    path.Base(all[0].Path),
			Kind:    component,
			Machine: true,
			Shape:   diagram.Unboxed,
			Badges:  []diagram.Badge{{Kind: diagram.Detail, Text: translate("(empty machine)")}},
		}, len(all), all)
	}
}

// addNode adds a node and maps the paths of its replicas to it. A count above 1 is shown as a badge.
func (f *Folded) addNode(n diagram.Node, count int, copies []services.Copy) {
	if count > 1 {
		n.Badges = slices.Insert(n.Badges, 0, diagram.Badge{Kind: diagram.Kind, Text: fmt.Sprintf("×%d", count)})
	}

	f.Graph.Nodes = append(f.Graph.Nodes, n)
	f.Copies[n.ID] = copies

	for _, c := range copies {
		f.NodeOf[c.Path] = n.ID
		for _, part := range c.Parts {
			f.NodeOf[part] = n.ID
		}

		for up := model.Parent(c.Path); up != "" && f.NodeOf[up] == ""; up = model.Parent(up) {
			f.NodeOf[up] = n.ID
		}
	}
}

// addEdges adds the edges between the services. The edges of jobs are not drawn, so a service also gets a direct edge
// to each service that it needs only through a job.
func (f *Folded) addEdges(g *model.Graph, find model.Finder, translate translator) {
	byName := map[string]services.Service{}
	needs := map[string][]services.Dependency{}

	known := map[[2]string]bool{}
	add := func(e diagram.Edge) {
		if pair := [2]string{e.From, e.To}; !known[pair] && e.From != e.To {
			known[pair] = true
			f.Graph.Edges = append(f.Graph.Edges, e)
		}
	}

	for _, s := range f.Services.Services {
		byName[s.Name] = s
		if s.Host != "" {
			add(diagram.Edge{From: s.Name, To: s.Host, Label: translate("runs on")})
		}
	}

	for _, d := range f.Services.Dependencies {
		needs[d.From] = append(needs[d.From], d)
		add(withSpread(edgeOf(g, find, d, byName[d.To], translate), d.Spread, translate))
	}

	for _, d := range f.Services.Guessed {
		e := edgeOf(g, find, d, byName[d.To], translate)
		e.Label += " " + diagram.GuessMark
		e.Guessed = true
		add(e)
	}

	for k := 0; k < len(f.Graph.Edges); k++ { // a job may need another one
		if e := f.Graph.Edges[k]; byName[e.To].Job && !byName[e.From].Job {
			via := translate(i18n.Textf("via %s", e.To))
			for _, d := range needs[e.To] {
				add(diagram.Edge{From: e.From, To: d.To, Label: via, Optional: e.Optional || d.Optional})
			}
		}
	}
}

// edgeOf returns the edge for a dependency. Its label normally lists the imported prefixes. A prefix that would repeat
// the name of the box is replaced by the port of the exporter, its kind, or its first variable. The variable "ip" is
// never shown, because it tells the user nothing.
func edgeOf(
	g *model.Graph, find model.Finder, d services.Dependency, to services.Service, translate translator,
) diagram.Edge {
	e := diagram.Edge{From: d.From, To: d.To, Optional: d.Optional}
	others := slices.DeleteFunc(slices.Clone(d.Prefixes), func(p string) bool { return p == to.Component })
	i := find(to.Copies[0].Path)
	if len(others) > 0 || i == nil {
		e.Label = strings.Join(others, ",")
		return e
	}

	first := ""
	for _, v := range model.EffectiveExports(g, to.Copies[0].Path, i, "") {
		prefix, name := model.SplitName(v.Name)
		if _, err := strconv.ParseUint(v.Value.Text, 10, 16); err == nil && prefix == to.Component && name == "port" {
			e.Label = ":" + v.Value.Text
			e.Obvious = true
			return e
		}

		if prefix == to.Component && (first == "" || name == "ip") {
			first = name
		}
	}

	e.Label = cmp.Or(first, to.Component)
	if first == "ip" || d.Prefixes == nil {
		e.Label = cmp.Or(string(to.Kind), translate("uses"))
		e.Obvious = true
	}

	return e
}

// withSpread returns an edge whose label also says which replicas get the calls, if that is known.
func withSpread(e diagram.Edge, spread services.Spread, translate translator) diagram.Edge {
	switch spread {
	case services.ToAll:
		e.Label = translate(i18n.Textf("%s, shared", e.Label))
		e.Obvious = false
	case services.ToFirst:
		e.Label = translate(i18n.Textf("%s, first only", e.Label))
		e.Obvious = false
	}

	return e
}

// addUsers adds the node of the users, with an edge to each entry service. It skips entries that are behind another
// entry, such as a backend with a published port. A guessed dependency does not hide an entry.
func (f *Folded) addUsers(translate translator) {
	needs := map[string][]string{}
	behind := map[string]bool{}
	for _, e := range f.Graph.Edges {
		if !e.Guessed {
			needs[e.From] = append(needs[e.From], e.To)
		}
	}

	var hide func(entry, from string)
	hide = func(entry, from string) {
		for _, to := range needs[from] {
			if !behind[to] && to != entry {
				behind[to] = true
				hide(entry, to)
			}
		}
	}

	for _, s := range f.Services.Services {
		if s.Entry && !behind[s.Name] {
			hide(s.Name, s.Name)
		}
	}

	before := len(f.Graph.Edges)

	for _, s := range f.Services.Services {
		if s.Entry && !behind[s.Name] {
			f.Graph.Edges = append(f.Graph.Edges, diagram.Edge{From: Users, To: s.Name})
		}
	}

	if len(f.Graph.Edges) == before {
		return
	}

	name := translate("users")
	if f.Services.Named(name) != nil { // the diagram would seem to have a cycle
		name = translate("clients")
	}

	f.Graph.Nodes = append(f.Graph.Nodes, diagram.Node{ID: Users, Name: name, Shape: diagram.Origin})
}

// WithStates returns a copy of the graph in which each node has room for the state glyphs of its replicas, after the
// replica count.
func (f *Folded) WithStates() diagram.Graph {
	g := diagram.Graph{Nodes: slices.Clone(f.Graph.Nodes), Edges: f.Graph.Edges}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		at := 0
		states := 1
		if len(n.Badges) > 0 && n.Badges[0].Kind == diagram.Kind {
			at = 1
			states = min(len(f.Copies[n.ID]), MaxStates)
		}

		if n.Shape != diagram.Origin {
			room := diagram.Badge{Kind: diagram.States, Text: strings.Repeat(" ", states)}
			n.Badges = slices.Insert(slices.Clone(n.Badges), at, room)
		}
	}

	return g
}
