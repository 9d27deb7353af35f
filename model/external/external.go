// Package external replaces bindings of an application by services that exist elsewhere (MOD-119).
//
// The result is an ordinary model. Each machine with a consumer gets a stand-in for the binding. A stand-in is an
// instance without a recipe that exports the values of a URL to its own machine only, so no machine depends on another
// machine for these values.
package external

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/services"
)

// Bindings returns the paths of the instances that a URL can replace.
func Bindings(app *model.Application) (paths []string) {
	for path, i := range model.Walk(app.Instances) {
		if isBinding(app, path, i) {
			paths = append(paths, path)
		}
	}
	return paths
}

// isBinding reports whether an instance has the property "for", exports a URL as url, and has no children.
func isBinding(app *model.Application, path string, i *model.Instance) bool {
	g := app.Graph
	if c := g.Component(i.Component); c == nil || g.IsMachine(c) ||
		len(i.Children) > 0 || model.Consumers(g, i) == nil {
		return false
	}

	exports := model.ResolvedExports(g, path, i, "", model.FinderOf(app.Instances))
	at := model.Referred(i.Component, exports, "url")
	return at >= 0 && strings.Contains(exports[at].Value.Text, "://")
}

// Check returns the reason why a URL cannot replace the binding at path, or the zero value if it can. path must be one
// of Bindings.
func Check(app *model.Application, path, url string) diag.Phrase {
	_, reason := parseURL(url, schemesOf(app, path, model.Find(app.Instances, path)))
	return reason
}

// Apply returns an application as it runs in an environment. It first applies the environment's variable values, then
// its URLs. The text of an error is worded to follow "the environment NAME".
func Apply(
	app *model.Application, values, urls map[string]string,
) (with *model.Application, notes []string, err error) {
	with, unknown := app.WithValues(withValuesOfTwins(app, values))
	if len(unknown) > 0 {
		const text = "sets %s, which no instance exports; roboconf check suggests names"
		return nil, nil, i18n.Errorf(text, strings.Join(unknown, ", "))
	}

	if with, notes, err = Bind(with, urls); err != nil {
		return nil, nil, i18n.Errorf("cannot %w", err)
	}

	return with, notes, nil
}

// Bind returns an application in which bindings are replaced by URLs, which are keyed by the path of the binding.
// Servers and machines that existed only for these bindings are left out, as are the scheduled jobs that name them. The
// notes describe these omissions for a plan. app is not changed.
func Bind(app *model.Application, urls map[string]string) (with *model.Application, notes []string, err error) {
	if len(urls) == 0 {
		return app, nil, nil
	}

	changed := *app
	clusters := services.Clusters(app)

	var paths []string // of the bindings that are removed
	for _, path := range slices.Sorted(maps.Keys(urls)) {
		if slices.Contains(paths, path) {
			return nil, nil, i18n.Errorf("bind %s: the same binding is already bound on another member of its cluster", path)
		}

		binding := model.Find(app.Instances, path)
		if binding == nil || !strings.HasPrefix(path, "/") || !isBinding(app, path, binding) {
			return nil, nil, i18n.Errorf("bind %s: there is no such binding; roboconf check suggests names", path)
		}

		values, reason := parseURL(urls[path], schemesOf(app, path, binding))
		if reason.Text != "" {
			return nil, nil, i18n.Errorf("bind %s: %s", path, diag.Translatable(reason.In))
		}

		addStandIns(&changed, path, binding, values)
		for _, removed := range append([]string{path}, existingTwins(app, clusters, path)...) {
			changed.Instances = withInstanceReplaced(changed.Instances, removed, nil)
			paths = append(paths, removed)
		}

		notes = append(notes, fmt.Sprintf("= %s is the external service at %s, port %s",
			path, values["ip"], values["port"]))
	}

	absent := slices.Clone(paths)
	for _, path := range paths {
		if top := highestUnusedAncestor(&changed, path); top != "" {
			changed.Instances = withInstanceReplaced(changed.Instances, top, nil)
			absent = append(absent, top)
			notes = append(notes, fmt.Sprintf("= %s is left out, because it has no other binding", top))
		}
	}

	for _, cluster := range clusters {
		for _, top := range unusedHelpers(&changed, cluster) {
			changed.Instances = withInstanceReplaced(changed.Instances, top, nil)
			absent = append(absent, top)
			notes = append(notes, fmt.Sprintf("= %s is left out, because it has no other binding", top))
		}
	}

	for _, file := range dropJobs(&changed, absent) {
		notes = append(notes,
			fmt.Sprintf("= %s is left out, because its command needs an instance that is left out", file))
	}

	for _, l := range dropRolloutLines(&changed, app) {
		notes = append(notes, fmt.Sprintf("= %s is skipped, because its instances are left out", l.Cite()))
	}

	return &changed, notes, nil
}

// addStandIns adds a stand-in for a binding to each root instance that has a consumer. It replaces the graph and the
// instances of app.
func addStandIns(app *model.Application, path string, binding *model.Instance, values map[string]string) {
	g := app.Graph
	c := standInType(g, path, g.Component(binding.Component), values)

	overrides := slices.DeleteFunc(slices.Clone(binding.Overrides), func(o model.Override) bool {
		_, local := model.SplitName(o.Name)
		_, given := values[local]
		return given || o.Name == model.ForProperty
	})

	consumers := append(model.Consumers(g, binding), model.StandInMark)
	overrides = append(overrides, model.Override{Name: model.ForProperty, Value: strings.Join(consumers, ", ")})

	hosts := map[string]bool{} // These are the components of those root instances.
	for _, root := range consumerRoots(app, binding) {
		name := unusedName(standInName(binding, values), func(name string) bool {
			return model.Find(root.Children, name) != nil
		})
		own := *root
		own.Children = append(slices.Clip(root.Children), &model.Instance{
			Name:      name,
			Component: c.Name,
			Overrides: overrides,
		})

		app.Instances = withInstanceReplaced(app.Instances, "/"+root.Name, &own)
		hosts[root.Component] = true
	}

	components := append(slices.Clone(g.Components()), c)
	for k, host := range components {
		if hosts[host.Name] {
			wider := *host
			wider.Children = append(slices.Clip(host.Children), model.Ref{Name: c.Name})
			components[k] = &wider
		}
	}

	app.Graph = model.NewGraph(components, g.Facets()).WithPolicies(g.Policies())
}

// standInType returns the component of the stand-ins for a binding. The values become its defaults, so that a plan
// restarts the instances when the values change.
func standInType(g *model.Graph, path string, binding *model.Component, values map[string]string) *model.Component {
	name := unusedName("External"+sanitizeName(path), func(name string) bool {
		return g.Component(name) != nil || g.Facet(name) != nil
	})
	c := &model.Component{Name: name, Extends: model.Ref{Name: binding.Name}, Installer: model.Ref{Name: "logger"}}
	for _, v := range g.Exports(binding) {
		_, local := model.SplitName(v.Name)
		if value, given := values[local]; given {
			c.Exports = append(c.Exports, model.Variable{Name: v.Name, Value: model.Text(value)})
		} else if local == model.LoadBalancing || local == model.PrimaryCheck { // the URL is the one address
			c.Exports = append(c.Exports, model.Variable{Name: v.Name, Value: model.Text("")})
		}
	}

	for _, imp := range g.Imports(binding) { // Only the recipes of the binding needed these imports.
		imp.Optional = true
		c.Imports = append(c.Imports, imp)
	}

	return c
}

// standInName returns a name such as shop-at-db-example-org. Another host or database gives another name, so that a
// plan runs the jobs of the consumers again.
func standInName(binding *model.Instance, values map[string]string) string {
	name := binding.Name + "-at-" + values["ip"]
	if database := values["database"]; database != "" && database != binding.Name && !model.HasSecretRef(database) {
		name += "-" + database
	}
	return sanitizeName(name)
}

// sanitizeName replaces all characters other than ASCII letters, digits and underscores by hyphens.
func sanitizeName(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || ('0' <= r && r <= '9') || ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z') {
			return r
		}
		return '-'
	}, text)
}

func unusedName(name string, taken func(string) bool) string {
	for taken(name) {
		name += "_"
	}
	return name
}

// consumerRoots returns the roots that have a consumer of a binding, or under which a command creates one.
func consumerRoots(app *model.Application, binding *model.Instance) []*model.Instance {
	g := app.Graph
	needed := map[string]bool{}
	mark := func(path, component string) {
		imports := func(imp model.Import) bool { return satisfiesImport(g, binding, imp) }
		if c := g.Component(component); c != nil && model.MayImport(g, component, binding) &&
			slices.ContainsFunc(g.Imports(c), imports) {
			root, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
			needed[root] = true
		}
	}

	for path, i := range model.Walk(app.Instances) {
		mark(path, i.Component)
	}

	for _, s := range app.Scripts {
		for _, in := range scriptInstructions(s) {
			if in.Kind == command.Create {
				mark(in.Under.Text, in.Component.Text)
			}
		}
	}

	return slices.DeleteFunc(slices.Clone(app.Instances), func(root *model.Instance) bool { return !needed[root.Name] })
}

// satisfiesImport reports whether an instance exports the prefix of an internal import.
func satisfiesImport(g *model.Graph, i *model.Instance, imp model.Import) bool {
	return !imp.External && slices.ContainsFunc(g.Exports(g.Component(i.Component)), func(v model.Variable) bool {
		return strings.HasPrefix(v.Name, imp.Prefix+".")
	})
}

// withInstanceReplaced returns the instances with the instance at path replaced by with, or removed if with is nil. The
// given instances are not changed.
func withInstanceReplaced(list []*model.Instance, path string, with *model.Instance) []*model.Instance {
	name, rest, deeper := strings.Cut(path[1:], "/")
	at := slices.IndexFunc(list, func(i *model.Instance) bool { return i.Name == name })
	list = slices.Clone(list)
	if deeper {
		parent := *list[at]
		parent.Children = withInstanceReplaced(parent.Children, "/"+rest, with)
		with = &parent
	}

	if with == nil {
		return slices.Delete(list, at, at+1)
	}

	list[at] = with
	return list
}
