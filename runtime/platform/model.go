package platform

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// A model describes its machines with the target that creates them as containers. Every platform takes from it what it
// can provide.
const (
	// EndpointKey is the property with the address of a container engine. Only the target of an environment can set it.
	EndpointKey = "docker.endpoint"
	// VariablePrefix begins the keys that set an environment variable of a machine, which recipes inherit.
	VariablePrefix = "docker.option.env."
	// ShortVariablePrefix is an alias of VariablePrefix, which the target of a process uses.
	ShortVariablePrefix = "env."
)

// ModelKeys returns the properties that a model may set: image, packages, ports, options and time limits. Keys that
// have two names are returned under their docker name.
func ModelKeys(properties map[string]string) map[string]string {
	reserved := []string{EndpointKey, "docker.network", "docker.agent", "docker.agent.args", "docker.recipes"}
	own := map[string]string{}
	if packages, ok := properties[imageKey]; ok {
		own[model.DockerPackages] = packages
	}

	for key, value := range model.WithDockerNames(properties) {
		if (strings.HasPrefix(key, "docker.") && !slices.Contains(reserved, key)) || strings.HasPrefix(key, "wait.") {
			own[key] = value
		}
	}

	return own
}

// Variables returns the environment variables that a model sets for a machine. For simulated recipes, it omits
// variables with references, because they need no secrets.
func Variables(own map[string]string, recipes string) map[string]string {
	variables := map[string]string{}
	for key, value := range own {
		name, found := strings.CutPrefix(key, VariablePrefix)
		if found && (recipes == Run || len(secret.References(value)) == 0) {
			variables[name] = value
		}
	}

	return variables
}

// ModelProperties returns the properties of a component's template.InheritedTarget. It adds the packages of all recipes
// that such a machine may get to the packages of its image, so that machines which rules add have them too.
func ModelProperties(g *model.Graph, targets []template.Target, component string) map[string]string {
	properties := model.WithDockerNames(template.InheritedTarget(g, targets, component).Properties())
	properties[declaredKey] = properties[model.DockerPackages]

	var packages []string
	for _, c := range g.Software(g.Component(component)) {
		packages = append(packages, strings.Fields(g.Policy(c.Name).Packages)...)
	}

	if len(packages) == 0 {
		return properties
	}

	packages = append(packages, strings.Fields(strings.ReplaceAll(properties[declaredKey], ",", " "))...)
	properties[model.DockerPackages] = strings.Join(slices.Compact(slices.Sorted(slices.Values(packages))), ", ")
	return properties
}

// Machines yields the instances of an application that are machines, with their data as properties.
func Machines(app *model.Application) iter.Seq[manager.Machine] {
	return func(yield func(manager.Machine) bool) {
		for path, i := range model.Walk(app.Instances) {
			c := app.Graph.Component(i.Component)
			m := manager.Machine{Path: path, Component: i.Component, Properties: i.Data}
			if c != nil && app.Graph.IsMachine(c) && !yield(m) {
				return
			}
		}
	}
}

// ModelMachines is like Machines, but for clouds and hosts. Each machine also has the packages, ports and volumes of
// its component's target, as the manager passes them to Provider.Properties for a new machine.
func ModelMachines(t *template.Template) iter.Seq[manager.Machine] {
	return func(yield func(manager.Machine) bool) {
		shared := map[string]map[string]string{} // by component
		for m := range Machines(t.App) {
			if shared[m.Component] == nil {
				shared[m.Component] = map[string]string{}
				ShareDescription(shared[m.Component], ModelProperties(t.App.Graph, t.Targets, m.Component))
			}

			data := m.Properties
			m.Properties = maps.Clone(shared[m.Component])
			maps.Copy(m.Properties, data)

			if !yield(m) {
				return
			}
		}
	}
}

// Described returns the properties with which a model describes one of its Machines, and a function that returns the
// file or the instance that defines a key.
func Described(
	g *model.Graph, m manager.Machine, targets []template.Target,
) (properties map[string]string, where func(string) string) {
	t := template.InheritedTarget(g, targets, m.Component)
	properties = ModelKeys(ModelProperties(g, targets, m.Component))
	maps.Copy(properties, ModelKeys(m.Properties))
	return properties, func(key string) string {
		if _, own := model.WithDockerNames(m.Properties)[key]; own {
			return m.Path
		}
		return t.File
	}
}

// UseFinder returns the ways in which a machine with the given model properties uses this host. where returns the file
// or the instance that defines a key.
type UseFinder func(properties map[string]string, where func(key string) string) []trust.Use

// Uses returns the ways in which the machines of an application use this host, each once, sorted.
func Uses(app *model.Application, targets []template.Target, find UseFinder) []trust.Use {
	var list []trust.Use
	for m := range Machines(app) {
		properties, where := Described(app.Graph, m, targets)
		for key, value := range properties {
			// Only values from a target are expanded, not the data of instances.
			if where(key) != m.Path {
				properties[key] = manager.ExpandIP(value, "")
			}
		}
		list = append(list, find(properties, where)...)
	}

	slices.SortFunc(list, func(x, y trust.Use) int { return strings.Compare(x.String(), y.String()) })
	return slices.Compact(list)
}

// DescribeUse returns how a reference uses this host, for a plan.
func DescribeUse(r secret.Reference) i18n.Text {
	return i18n.Textf(map[string]i18n.Text{
		secret.Command: "run on this host: %s", secret.File: "read the file of this host %s",
		secret.Variable: "read the variable %s", secret.Kept: "read your secret %s",
	}[r.Kind], r.Name)
}
