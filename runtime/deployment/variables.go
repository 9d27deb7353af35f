package deployment

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// The keys with which a target sets an environment variable of its machine, which recipes inherit: in a container, in a
// process.
const (
	containerVariable = "docker.option.env."
	processVariable   = "env."
)

// machineVariables returns the environment variables that a target sets for its machine. Simulated recipes need no
// secrets.
func machineVariables(own map[string]string, recipes string) map[string]string {
	variables := map[string]string{}
	for key, value := range own {
		name, found := strings.CutPrefix(key, containerVariable)
		if found && (recipes == Run || len(secret.References(value)) == 0) {
			variables[name] = value
		}
	}
	return variables
}

// secrets returns the names of the secrets that the machines of an application need, sorted.
func (f *Record) secrets(where infrastructure, t *template.Template) []string {
	names := map[string]bool{}
	for path, i := range model.Walk(t.App.Instances) {
		if !t.App.Graph.IsMachine(t.App.Graph.Component(i.Component)) {
			continue
		}
		m := manager.Machine{Path: path, Component: i.Component, Properties: containerProperties(t.Targets, i.Component)}
		for _, value := range where.properties([]string{""}, f.Recipes, m) {
			for _, r := range secret.References(value) {
				if r.Kind == secret.Kept {
					names[r.Name] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}
