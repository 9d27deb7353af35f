package services

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// Spread says which replicas of a service get the calls of another one.
type Spread uint8

// These are the spreads.
const (
	// UnknownSpread is for a single replica, for a cluster with a primary, and for a caller that may choose by itself.
	UnknownSpread Spread = iota
	// ToAll means that the caller imports load_balancing.
	ToAll
	// ToFirst means that the caller only gets the address of one replica.
	ToFirst
)

// findSpreads sets the Spread of each dependency.
func (m *Map) findSpreads(app *model.Application) {
	replicated := map[string]*Service{}
	for k := range m.Services {
		if s := &m.Services[k]; len(s.Copies) > 1 && !s.Job {
			replicated[s.Name] = s
		}
	}

	if len(replicated) == 0 {
		return
	}

	components := map[string]string{}
	for _, s := range m.Services {
		components[s.Name] = s.Component
	}

	for k, d := range m.Dependencies {
		if to := replicated[d.To]; to != nil {
			m.Dependencies[k].Spread = spreadOf(app, app.Graph.Component(components[d.From]), to, d.Prefixes)
		}
	}
}

// spreadOf returns which replicas of a service get the calls of a component that imports some of its prefixes.
func spreadOf(app *model.Application, caller *model.Component, to *Service, prefixes []string) Spread {
	g := app.Graph
	callee := g.Component(to.Component)
	if caller == nil || callee == nil || caller == callee {
		return UnknownSpread
	}

	for _, prefix := range prefixes {
		imports := func(name string) bool { return ImportsVariable(g, caller, prefix, name) }
		switch {
		case !model.MayBalance(prefix), ExportedValue(g, callee, prefix, model.PrimaryCheck) != "":
		case BalancingOf(g, callee, prefix).IsValid() && imports(model.LoadBalancing) && imports("ip") && imports("port"):
			return ToAll
		case prefix == to.Component && usesFirstImport(app, caller, prefix):
			return ToFirst
		}
	}

	return UnknownSpread
}

// usesFirstImport reports whether the command or the variables of a component only take the address of the first
// instance that it imports under a prefix. It does not look at scripts.
func usesFirstImport(app *model.Application, caller *model.Component, prefix string) bool {
	traits := app.Traits[caller.Name]
	text := app.Graph.Policy(caller.Name).Run + " " + traits.Variables
	stem := strings.ReplaceAll(prefix, "-", "_")
	if traits.Templates || strings.Contains(text, stem+"_size") || strings.Contains(text, stem+"_1_") {
		return false
	}

	return strings.Contains(text, stem+"_0_ip") || ImportsAddressVariable(app.Graph, caller, prefix)
}

// ImportsAddressVariable reports whether a component of the package app imports a variable such as USERS_URL, which its
// program gets from the first exporter.
func ImportsAddressVariable(g *model.Graph, caller *model.Component, prefix string) bool {
	isApp := slices.ContainsFunc(g.Supers(caller), func(c *model.Component) bool { return c.Name == "App" })

	return isApp && slices.ContainsFunc(g.Imports(caller), func(i model.Import) bool {
		return i.Prefix == prefix && i.Name == strings.ToUpper(i.Name) &&
			strings.Contains(ExportedValue(g, g.Component(prefix), prefix, i.Name), "$(ip):$(port)")
	})
}

// ImportsVariable reports whether a component imports a variable of its own application, by name or with a wildcard.
func ImportsVariable(g *model.Graph, c *model.Component, prefix, name string) bool {
	return slices.ContainsFunc(g.Imports(c), func(i model.Import) bool {
		return !i.External && i.Prefix == prefix && (i.Name == name || i.Name == "*")
	})
}

// ExportedValue returns the default of a variable that a component exports, or "" if it has none. c may be nil.
func ExportedValue(g *model.Graph, c *model.Component, prefix, name string) string {
	if c == nil {
		return ""
	}

	for _, v := range g.Exports(c) {
		if v.Name == prefix+"."+name {
			return v.Value.Text
		}
	}

	return ""
}

// BalancingOf returns the value of load_balancing that a component exports under a prefix.
func BalancingOf(g *model.Graph, c *model.Component, prefix string) model.Balancing {
	return model.Balancing(ExportedValue(g, c, prefix, model.LoadBalancing))
}

// MayStartBalancing reports whether a component can begin to export load_balancing without a change for any importer.
// One that imports all its variables would get the new one too.
func MayStartBalancing(g *model.Graph, c, except *model.Component) bool {
	return !slices.ContainsFunc(g.Components(), func(other *model.Component) bool {
		return other != c && other != except && ImportsVariable(g, other, c.Name, "*")
	})
}
