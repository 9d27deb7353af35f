package services

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
)

// Follows reports whether requests travel from a component to the exporters of an imported prefix. Requests go neither
// to the peers of the component nor to monitoring endpoints.
func Follows(g *model.Graph, component, prefix string) bool {
	return prefix != "metrics" && !Exports(g, component, prefix)
}

// Exports reports whether a component has exports with a prefix.
func Exports(g *model.Graph, component, prefix string) bool {
	c := g.Component(component)
	return c != nil && slices.ContainsFunc(g.Exports(c), func(v model.Variable) bool {
		own, _ := model.SplitName(v.Name)
		return own == prefix
	})
}

// Callable reports whether an instance is a program that requests may reach.
func Callable(g *model.Graph, i *model.Instance) bool {
	c := g.Component(i.Component)
	return c != nil && !g.IsMachine(c) && !g.Policy(c.Name).Job && !model.IsStandIn(i)
}

// Entries returns the paths of the entry points, which are the instances behind the published ports. If there is none,
// it returns the instances that export a port and that no other such instance calls. The instances deployed on an entry
// point are entry points too.
func Entries(app *model.Application) (paths []string) {
	roots := instancesBehindPublishedPorts(app)
	if len(roots) == 0 {
		roots = uncalledListeners(app)
	}

	for path, i := range model.Walk(app.Instances) {
		if (roots[path] || roots[model.Parent(path)]) && Callable(app.Graph, i) {
			roots[path] = true
			paths = append(paths, path)
		}
	}

	return paths
}

var portNamePattern = regexp.MustCompile(`[._-](port|PORT)([^a-z.][^.]*)?$|Port$`)

// IsWebPort reports whether a port is one on which web servers usually listen.
func IsWebPort(port int) bool { return port == 80 || port == 3000 || port == 5000 || port/1000 == 8 }

func isPort(v model.Variable) bool { return v.RandomPort() || portNamePattern.MatchString(v.Name) }

// instancesBehindPublishedPorts returns the paths of the programs that listen on a published port, or get requests
// from a proxy outside of the application.
func instancesBehindPublishedPorts(app *model.Application) map[string]bool {
	found := map[string]bool{}
	for path, i := range model.Walk(app.Instances) {
		ports, own := model.WithDockerNames(i.Data)[model.DockerPorts]
		if !own {
			ports = app.Traits[i.Component].Ports
		}

		if (ports != "" || isBehindOutsideProxy(app, i.Component)) && Callable(app.Graph, i) { // an image
			found[path] = true
			continue
		}

		for item := range strings.SplitSeq(ports, ",") {
			if p, err := model.ParsePublishedPort(strings.TrimSpace(item)); err == nil {
				for _, listener := range listeners(app.Graph, path, i, p.Machine) {
					found[listener] = true
				}
			}
		}
	}

	return found
}

// listeners returns the programs of a machine that export the given port, or all its programs if none does.
func listeners(g *model.Graph, path string, machine *model.Instance, port uint16) (paths []string) {
	var all []string
	matches := func(v model.Variable) bool { return v.Value.Text == strconv.Itoa(int(port)) }
	for below, i := range model.Walk(machine.Children) {
		if !Callable(g, i) {
			continue
		}

		all = append(all, path+below)

		if slices.ContainsFunc(model.EffectiveExports(g, path+below, i, ""), matches) {
			paths = append(paths, path+below)
		}
	}

	if paths == nil {
		return all
	}

	return paths
}

// uncalledListeners returns the paths of the programs that export a port, or run on a program that does, and that no
// other such program calls.
func uncalledListeners(app *model.Application) map[string]bool {
	g := app.Graph
	found := map[string]bool{}
	called := map[string]bool{}
	for path, i := range model.Walk(app.Instances) {
		c := g.Component(i.Component)
		if !Callable(g, i) || (!found[model.Parent(path)] && !slices.ContainsFunc(g.Exports(c), isPort)) {
			continue
		}

		found[path] = true

		for _, imp := range g.Imports(c) {
			called[imp.Prefix] = called[imp.Prefix] || Follows(g, c.Name, imp.Prefix)
		}
	}

	isCalled := func(v model.Variable) bool {
		prefix, _ := model.SplitName(v.Name)
		return called[prefix]
	}

	behind := map[string]bool{}
	for path, i := range model.Walk(app.Instances) {
		if !found[path] ||
			(!behind[model.Parent(path)] && !slices.ContainsFunc(g.Exports(g.Component(i.Component)), isCalled)) {
			continue
		}

		for behind[path] = true; path != ""; path = model.Parent(path) {
			delete(found, path)
		}
	}

	return found
}
