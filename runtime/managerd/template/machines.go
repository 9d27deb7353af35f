package template

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
)

// WithMachines returns a copy of the template in which some machine properties are overridden. A key of changes is
// either a component name, which changes the component's target, or the path of a root instance, which changes its
// data.
func (t *Template) WithMachines(changes map[string]map[string]string) *Template {
	with := *t
	app := *t.App
	with.App = &app
	with.Targets = slices.Clone(t.Targets)
	app.Instances = slices.Clone(app.Instances)

	changed := func(own, change map[string]string) map[string]string {
		all := mergeProperties(own, nil, nil)
		maps.Copy(all, change)
		return all
	}

	for _, c := range app.Graph.Components() {
		if change := changes[c.Name]; change != nil {
			with.editTarget(t.Targets, c.Name, func(own map[string]string) map[string]string {
				return changed(own, change)
			})
		}
	}

	for k, root := range app.Instances {
		if change := changes["/"+root.Name]; change != nil {
			machine := *root
			machine.Data = changed(root.Data, change)
			app.Instances[k] = &machine
		}
	}

	return &with
}

// PortsOf returns the ports that the target of a machine component publishes.
func (t *Template) PortsOf(component string) string {
	return model.WithDockerNames(InheritedTarget(t.App.Graph, t.Targets, component).Properties())[model.DockerPorts]
}
