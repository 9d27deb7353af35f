package release

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/runtime/target"
)

// MaySeeValues reports whether the client of a request may see the values that plans hide. Authors may, because they
// can read the files anyway.
func MaySeeValues(ctx context.Context) bool { return api.Require(ctx, api.Author) == nil }

// Redactor hides the values of an application that plans hide, and the exports that were made from them. It never
// changes its arguments. Only one goroutine may use it.
type Redactor struct {
	graph   *model.Graph
	find    model.Finder
	secrets map[string][]string // cache of secretsOf
}

// NewRedactor returns the Redactor for a model. The graph is nil before the first plan is applied.
func NewRedactor(g *model.Graph, instances []*model.Instance) *Redactor {
	return &Redactor{graph: g, find: model.FinderOf(instances), secrets: map[string][]string{}}
}

// Hides reports whether an export of an instance is a secret, or contains a secret that a reference may have put there.
// siblings are the other exports of that instance, which is all that is known about an instance of another application.
func (r *Redactor) Hides(path string, v model.Variable, siblings []model.Variable) bool {
	if IsSecret(v) {
		return true
	}

	if model.IsAddress(v.Name) {
		return false
	}

	isPart := func(secret string) bool { return strings.Contains(v.Value.Text, secret) }

	return slices.ContainsFunc(r.secretsOf(path), isPart) || slices.ContainsFunc(secretValues(siblings), isPart)
}

// secretsOf returns the secret values to which an instance can refer: its own, and those of its ancestors. It caches
// the result.
func (r *Redactor) secretsOf(path string) []string {
	if secrets, known := r.secrets[path]; known || path == "" || r.graph == nil {
		return secrets
	}

	secrets := r.secretsOf(model.Parent(path))
	if i := r.find(path); i != nil && r.graph.Component(i.Component) != nil {
		exports := model.ResolvedExports(r.graph, path, i, "", r.find)
		secrets = slices.Concat(secrets, secretValues(exports))
	}

	r.secrets[path] = secrets

	return secrets
}

func secretValues(variables []model.Variable) (values []string) {
	for _, v := range variables {
		if v.Value.Text != "" && IsSecret(v) {
			values = append(values, v.Value.Text)
		}
	}

	return values
}

// Exports returns the exports of an instance, with the values masked for which Hides is true.
func (r *Redactor) Exports(path string, exports []model.Variable) []model.Variable {
	secrets := slices.DeleteFunc(slices.Clone(exports), func(v model.Variable) bool { return !IsSecret(v) })

	return mapList(exports, func(v model.Variable) model.Variable {
		if r.Hides(path, v, secrets) {
			v.Value.Text = mask(v.Value.Text)
		}
		return v
	})
}

// StateChange returns a change from a stream with the hidden values masked. It must be called for every change of that
// stream, in order, because the Redactor updates its model from them.
func (r *Redactor) StateChange(c api.StateChange) *api.StateChange {
	if c.Model != nil {
		app := api.View{}.With(api.StateChange{Model: c.Model}).App
		*r = *NewRedactor(app.Graph, app.Instances)
		c.Model = redactModel(*c.Model)
	}

	c.Statuses = mapList(c.Statuses, func(s status.Status) status.Status {
		s.Imports = mapList(s.Imports, func(i message.Import) message.Import {
			i.Vars = r.Exports(i.Path, i.Vars)
			return i
		})
		return s
	})

	return &c
}

// redactModel returns a copy of m in which the instances, the defaults of exports and the variables of policies are
// redacted. It does not modify the original model.
func redactModel(m api.Model) *api.Model {
	m.Instances = mapList(m.Instances, redactInstance)
	if m.Graph == nil {
		return &m
	}

	g := *m.Graph
	g.Components = mapList(g.Components, func(c *model.Component) *model.Component {
		redacted := *c
		redacted.Exports = mapList(c.Exports, redactDefault)
		return &redacted
	})
	g.Facets = mapList(g.Facets, func(f *model.Facet) *model.Facet {
		redacted := *f
		redacted.Exports = mapList(f.Exports, redactDefault)
		return &redacted
	})

	g.Policies = maps.Clone(g.Policies)
	for component, p := range g.Policies { // Any order works, because each policy has its own key.
		p.Variables = model.NewEnv(RedactValues(p.Variables.Values()))
		g.Policies[component] = p
	}

	m.Graph = &g

	return &m
}

func redactInstance(i *model.Instance) *model.Instance {
	redacted := *i
	redacted.Data = RedactValues(i.Data)
	redacted.Children = mapList(i.Children, redactInstance)
	redacted.Overrides = mapList(i.Overrides, func(o model.Override) model.Override {
		o.Value = redactValue(o.Name, o.Value)
		return o
	})

	return &redacted
}

func redactDefault(v model.Variable) model.Variable {
	v.Value.Text = redactValue(v.Name, v.Value.Text)
	return v
}

// RedactValues returns a copy of a map of values by name, in which the values that plans hide are masked.
func RedactValues(values map[string]string) map[string]string {
	redacted := maps.Clone(values)
	for name, text := range values { // Any order works, because each value has its own key.
		redacted[name] = redactValue(name, text)
	}

	return redacted
}

func redactValue(name, text string) string {
	if (variableValue{text: text}).isSecret(name) {
		return mask(text)
	}

	return text
}

// mask returns the placeholder for a hidden value. An empty value and a bare reference to a secret are returned
// unchanged, because they reveal nothing.
func mask(text string) string {
	if model.ReplaceSecretRefs(text, func(model.SecretRef) string { return "" }) == "" {
		return text
	}

	return target.Masked
}

// mapList returns a new list with the result of f for each item. It returns nil for nil.
func mapList[T any](list []T, f func(T) T) []T {
	mapped := slices.Clone(list)
	for i, item := range list {
		mapped[i] = f(item)
	}

	return mapped
}
