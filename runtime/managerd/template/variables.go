package template

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
)

// VariablesKey is the property of an image's machine that holds the digest of its model.Env. Changing the variables
// therefore replaces the machine, so that the new machine can start before the old one stops.
const VariablesKey = "docker.option.env.ROBOCONF_ENV_DIGEST"

// Source is the source folder of a recipe.
type Source struct {
	Dir      string // relative to the application
	Recipe   string // the file with the recipe's settings
	EnvFiles string // the value of image.KeyEnvFiles, with paths relative to Dir
}

func sourcesOf(loaded *load.Result) map[string]Source {
	all := map[string]Source{}
	for name, o := range loaded.Overlays {
		if o.Source != "" && loaded.Images[name] == nil {
			all[name] = Source{path.Join(loaded.Base, o.Source), o.SourceRecipe, o.EnvFiles}
		}
	}
	return all
}

// HasEnvFiles reports whether any of the Sources names env files, whose variables are then in the Lock.
func (t *Template) HasEnvFiles() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(t.Sources)), func(s Source) bool { return s.EnvFiles != "" })
}

// IsProgram reports whether a component is part of the user's own program. That is the case if it has a source folder,
// is built, uses the image of a component that is built, or gets the variables of .env in the lab.
func (t *Template) IsProgram(component string) bool {
	s := t.Images[component]
	if s == nil {
		return t.Sources[component] != Source{}
	}

	name := func(s *image.Spec) string { return strings.TrimSuffix(s.Values[image.KeyImage], ":latest") }
	builds := func(other *image.Spec) bool { return other.Values[image.KeyBuild] != "" && name(other) == name(s) }
	return image.LabFiles(s.Values[image.KeyEnvFiles]) != nil ||
		slices.ContainsFunc(slices.Collect(maps.Values(t.Images)), builds)
}

// Setting is the value of a variable for a component.
type Setting struct {
	Value string
	// Passed means that the component's processes get the variable. Otherwise the value is only used for ${NAME} in the
	// component's recipe.
	Passed bool
}

// SettingsOf returns the variables that apply to a component, by name. The component's own variables override the
// variables of the components that it extends, which in turn override the variables of the program.
func (t *Template) SettingsOf(component string, all config.Variables) map[string]Setting {
	g := t.App.Graph
	settings := map[string]Setting{}

	owners := []string{""}
	for _, super := range slices.Backward(g.Supers(g.Component(component))) {
		owners = append(owners, super.Name)
	}

	for _, owner := range owners {
		for v, value := range all {
			if v.Component == owner {
				settings[v.Name] = Setting{value, owner != "" || t.IsProgram(component)}
			}
		}
	}

	return settings
}

// WithVariables returns a template whose components have the given variables of an environment or of the lab.
func (t *Template) WithVariables(all config.Variables) *Template {
	if len(all) == 0 {
		return t
	}

	with := t.withEnv(func(component string) map[string]string {
		values := map[string]string{}
		spec := t.Images[component]
		for name, s := range t.SettingsOf(component, all) {
			if s.Passed {
				values[name] = s.Value
			}
			if spec != nil && model.HasSecretRef(s.Value) && spec.Interpolates(name) {
				values[model.EnvInterpolated+name] = s.Value
			}
		}

		return values
	})

	var unused []string
	for v := range all { // any order: they are sorted below
		if v.Component == "" && t.UsersOf(v) == nil {
			unused = append(unused, v.Name)
		}
	}

	slices.Sort(unused)
	with.UnusedVariables = unused
	return with
}

// UsersOf returns the components that get a variable, or that use it in their image settings.
func (t *Template) UsersOf(v config.Variable) (components []string) {
	for _, c := range t.App.Graph.Components() {
		s, ok := t.SettingsOf(c.Name, config.Variables{v: ""})[v.Name]
		if s.Passed || (ok && t.Images[c.Name] != nil && t.Images[c.Name].Interpolates(v.Name)) {
			components = append(components, c.Name)
		}
	}
	return components
}

// withEnvFiles returns a template whose components with Sources also have the variables of their env files.
func (t *Template) withEnvFiles(l Lock) *Template {
	if len(l.Variables) == 0 {
		return t
	}

	return t.withEnv(func(component string) map[string]string {
		if t.Sources[component].EnvFiles == "" { // the lock may be older than the recipe
			return nil
		}
		return l.Variables[component].Values()
	})
}

// withEnv returns a copy of the template in which each component also has the variables that valuesOf returns.
// Variables that a component already has take precedence. withEnv modifies the maps that valuesOf returns.
func (t *Template) withEnv(valuesOf func(component string) map[string]string) *Template {
	g := t.App.Graph
	policies := map[string]model.Policy{}
	maps.Copy(policies, g.Policies())
	for _, c := range g.Components() {
		if values := valuesOf(c.Name); len(values) > 0 && !g.IsMachine(c) {
			p := g.Policy(c.Name)
			maps.Copy(values, p.Variables.Values())
			p.Variables = model.NewEnv(values)
			policies[c.Name] = p
		}
	}

	with := *t
	app := *t.App
	with.App = &app
	app.Graph = g.WithPolicies(policies)

	return &with
}

// imageMachineProperties returns the properties of the machine that runs an image.
func (t *Template) imageMachineProperties(l Lock, component string) map[string]string {
	properties := maps.Clone(l.Components[component].Properties)
	if env := t.App.Graph.Policy(component).Variables; env != "" && properties != nil {
		properties[VariablesKey] = fmt.Sprintf("%.8x", sha256.Sum256([]byte(env)))
	}
	return properties
}
