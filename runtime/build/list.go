package build

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// Variable is a variable that the processes of a component get.
type Variable struct {
	Component, Name string
	Value           string // "" for a secret
	Secret          bool
	// Origin is the file that defines the variable, relative to the project, or OriginModel or OriginShell.
	Origin string
	// Fixed means that the model sets the variable, whatever an env file says.
	Fixed bool
}

// These are the values of Variable.Origin that are not files.
const (
	OriginModel = "model"
	OriginShell = "shell"
)

// List returns the variables of all components in any order, except the variables that their images define. It builds
// nothing. The error contains the mistakes that a plan would report. Even with an error, List returns everything that
// is known.
func List(q Request) (list []Variable, err error) {
	q.Seal = func(string) (string, error) { return "", nil }

	p, err := loadProject(q)
	if p == nil {
		return nil, err
	}

	read := maps.Clone(p.components)
	for _, c := range p.sourceComponents {
		read[c.name] = c
	}

	g := q.Template.App.Graph
	for _, modelComponent := range g.Components() {
		if c := read[modelComponent.Name]; c != nil {
			list = append(list, c.listVariables()...)
		} else if !g.IsMachine(modelComponent) && !isAbstract(q.Template.App, modelComponent.Name) {
			list = append(list, p.newComponent(modelComponent.Name, &image.Spec{}).listVariables()...)
		}
	}

	return list, err
}

// listVariables returns the variables that the component gets from the model, its recipe, its env files and the
// environment. The values of secrets are left out.
func (c *component) listVariables() []Variable {
	all := map[string]Variable{}
	g := c.Template.App.Graph

	secrets := c.externalSecrets()
	interpolated := c.spec.InterpolatedNames()
	add := func(name, value, origin string, fixed bool) {
		v := Variable{Component: c.name, Name: name, Value: value, Origin: origin, Fixed: fixed || all[name].Fixed}
		if isSecret(name, value, secrets) {
			v.Value = ""
			v.Secret = true
		}
		all[name] = v
	}

	exports := g.Exports(g.Component(c.name))
	for name, set := range c.isSetByModel {
		if !set || name != strings.ToUpper(name) || !config.IsVariableName(name) {
			continue
		}

		value := "{{" + name + "}}" // Only the agent knows the value.
		if at := model.Referred(c.name, exports, name); at >= 0 && exports[at].Value.Set {
			value = exports[at].Value.Text
		}

		add(name, value, OriginModel, true)
	}

	for name, value := range c.env {
		add(name, value, c.envOrigins[name], c.hasKey(image.KeyEnv+name) && !interpolated[name])
	}

	for name, s := range c.settings {
		if s.Passed || (interpolated[name] && !all[name].Fixed) {
			add(name, s.Value, c.displayPath(filepath.Join(c.Source, config.VariablesFile(c.Environment))), false)
		}
	}

	return slices.Collect(maps.Values(all))
}

// externalSecrets returns the values from the shell and from env files that look like secrets, sorted.
func (c *component) externalSecrets() (secrets []string) {
	for name, value := range c.programExternalValues {
		if secret.IsLikely(name, value) {
			secrets = append(secrets, value)
		}
	}

	slices.Sort(secrets)

	return slices.Compact(secrets)
}

// isSecret reports whether a variable looks like a secret, refers to one, or contains one of the given secrets.
func isSecret(name, value string, secrets []string) bool {
	if secret.IsLikely(name, value) || model.HasSecretRef(value) || strings.Contains(value, model.EnvInterpolated) {
		return true
	}

	return slices.ContainsFunc(secrets, func(part string) bool { return strings.Contains(value, part) })
}

// originOf returns where a variable of the recipe gets its value: the shell, .env or the recipe file.
func (c *component) originOf(name string, isInterpolated bool) string {
	_, inShell := c.Shell(name)
	_, inDotenv := c.dotenv[name]
	switch {
	case isInterpolated && inShell:
		return OriginShell
	case isInterpolated && inDotenv:
		return dotenvFile
	}

	return c.displayPath(filepath.Join(c.Source, c.spec.File))
}
