package build

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// facetVariables maps an imported facet to the variables that a program gets for it (environment.sh of the package
// base).
var facetVariables = map[string][]string{
	"sql": {"DATABASE_URL"}, "postgres": {"DATABASE_URL"}, "mysql": {"DATABASE_URL"},
	"cache": {"CACHE_URL", "REDIS_URL"}, "redis": {"CACHE_URL", "REDIS_URL"}, "memcached": {"CACHE_URL"},
	"amqp": {"AMQP_URL"}, "mqtt": {"MQTT_URL"}, "ldap": {"LDAP_URL", "LDAP_USER", "LDAP_PASSWORD"},
}

// readSourceComponents reads the variables of the components that have a source folder in place of an image. As for an
// image, the model takes precedence over env files, so that a DATABASE_URL in .env does not lead away from the database
// of the lab.
func (p *project) readSourceComponents() {
	for _, name := range slices.Sorted(maps.Keys(p.Template.Sources)) {
		if isAbstract(p.Template.App, name) {
			continue
		}

		s := p.Template.Sources[name]
		c := p.newComponent(name, &image.Spec{File: s.Recipe, Values: map[string]string{image.KeyEnvFiles: s.EnvFiles}})
		c.sourceDir = filepath.Join(p.Source, s.Dir)
		c.isSetByModel = modelVariables(p.Template.App.Graph, name)
		c.readEnv()

		if s.EnvFiles != "" {
			c.readAppJSON()
		}

		maps.DeleteFunc(c.env, func(name, _ string) bool {
			return c.isSetByModel[name] ||
				!config.IsVariableName(name)
		})
		p.sourceComponents = append(p.sourceComponents, c)
	}
}

// isAbstract reports whether a component has no instance, and only exists so that other components can extend it.
func isAbstract(app *model.Application, component string) bool {
	for _, i := range model.Walk(app.Instances) {
		if i.Component == component {
			return false
		}
	}
	return len(app.Graph.Subs(app.Graph.Component(component))) > 0
}

// modelVariables returns the names of the variables that a component's program gets from its exports and imports.
func modelVariables(g *model.Graph, component string) map[string]bool {
	c := g.Component(component)
	names := map[string]bool{}
	for _, v := range g.Exports(c) {
		_, local := model.SplitName(v.Name)
		names[local] = true
	}

	names["PORT"] = names["PORT"] || names["port"]
	for _, i := range g.Imports(c) {
		for _, name := range append([]string{i.Name}, facetVariables[i.Prefix]...) {
			names[name] = true
		}
	}

	return names
}

func (c *component) appJSONPath() string { return filepath.Join(c.sourceDir, "app.json") }

// readAppJSON adds the default variables of an app.json (Heroku, "app.json Schema"). Other tools use that file name
// too, so it ignores a file or an entry with another structure.
func (c *component) readAppJSON() {
	file := c.appJSONPath()
	text, _ := readText(file)

	var app struct{ Env map[string]any }
	_ = json.Unmarshal([]byte(text), &app)
	for name, entry := range app.Env {
		if described, ok := entry.(map[string]any); ok {
			entry = described["value"]
		}

		if value, ok := entry.(string); ok && c.envOrigins[name] == "" {
			c.env[name] = value
			c.envOrigins[name] = c.displayPath(file)
		}
	}
}

// sealSourceVariables returns the value of template.Lock.Variables: the variables of the source components, encrypted
// unless they come from app.json.
func (p *project) sealSourceVariables() (all map[string]model.Env) {
	for _, c := range p.sourceComponents {
		values := map[string]string{}
		for name, value := range c.env {
			if c.settings[name].Passed {
				continue
			}

			// The source contains app.json in clear text anyway.
			public := c.envOrigins[name] == c.displayPath(c.appJSONPath())
			if public || !secret.IsLikely(name, value) || len(value) < minSecretLength {
				value = base64.StdEncoding.EncodeToString([]byte(name + "=" + value))
				name = model.EnvEncoded + name
			}

			if !public {
				value = c.sealValue(image.KeyEnvFiles, value)
			}

			values[name] = value
		}

		if len(values) == 0 {
			continue
		}

		if all == nil {
			all = map[string]model.Env{}
		}

		all[c.name] = model.NewEnv(values)
	}

	return all
}
