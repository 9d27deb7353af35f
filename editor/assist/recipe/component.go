// Package recipe answers editor queries about the scripts, templates, manifests of recipes.
package recipe

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/recipe"
)

// document is the recipe file of a query, with the component that it belongs to.
type page struct {
	langquery.Snapshot
	file, text string
	lang       recipe.Language
	graph      *model.Graph
	component  *model.Component // nil if the folder belongs to no component
	names      recipe.Names
	// action is the action that the file implements, or "" if its name does not show it.
	action string
	// instancePaths caches the instances that run the recipe, and exportersByPrefix the instances that export each
	// prefix. Both are nil until first use.
	own       []string
	answering map[string][]string
}

func open(g langquery.Snapshot, file string) (*page, bool) {
	text, ok := g.Text(file)
	if !ok {
		return nil, false
	}

	p := &page{
		Snapshot: g,
		file:     file,
		text:     text,
		lang:     recipe.LanguageOf(path.Base(file), text),
		graph:    g.Result.App.Graph,
	}

	if folder, _ := g.Result.SplitRecipePath(file); folder != "" {
		p.component = p.servedBy(path.Base(folder))
	}

	if recipe.IsConfig(p.relative()) {
		p.lang = recipe.Config
	}
	if p.component != nil {
		p.names = check.RecipeNames(p.graph, p.component, p.aliases)
	}

	for _, action := range recipe.Actions {
		if strings.HasPrefix(path.Base(file), action) {
			p.action = action
		}
	}

	return p, true
}

// componentOfFolder returns the component that uses a recipe folder. This is the component with that name, or else the
// first component that inherits the recipe (MOD-55) or has a facet with that name (MOD-58).
func (p *page) servedBy(folder string) *model.Component {
	if c := p.graph.Component(folder); c != nil {
		return c
	}

	for _, c := range p.graph.Components() {
		for _, super := range p.graph.Supers(c) {
			if super.Name == folder {
				return c
			}
		}
	}

	if f := p.graph.Facet(folder); f != nil && p.Result.PackageOf(p.file) != nil {
		if members := p.graph.Members(f); len(members) > 0 {
			return members[0]
		}
	}

	return nil
}

// aliases returns the names that other applications export under a prefix.
func (p *page) aliases(prefix string) (list []string) {
	for _, other := range p.Beside {
		if other.Result == nil || other.Result.App.Descriptor.ExportsPrefix != prefix {
			continue
		}

		for _, x := range other.Result.App.Descriptor.Exports {
			list = append(list, x.Alias)
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// importedPrefixes returns the prefixes of the imports, sorted.
func (p *page) prefixes() (list []string) {
	for prefix := range p.names.Imports {
		list = append(list, prefix)
	}
	slices.Sort(list)
	return list
}

// above returns the components on which the instances may run, sorted.
func (p *page) above() (list []string) {
	for name := range p.names.Ancestors {
		list = append(list, name)
	}
	slices.Sort(list)
	return list
}

// exporters returns the paths of the instances that export a prefix.
func (p *page) answers(prefix string) (paths []string) {
	if paths, known := p.answering[prefix]; known {
		return paths
	}

	publishes := map[string]bool{}
	for at, i := range model.Walk(p.Result.App.Instances) {
		yes, known := publishes[i.Component]
		if c := p.graph.Component(i.Component); !known && c != nil {
			yes = bind.Publishes(p.graph, c, prefix)
			publishes[i.Component] = yes
		}

		if yes {
			paths = append(paths, at)
		}
	}

	if p.answering == nil {
		p.answering = map[string][]string{}
	}

	p.answering[prefix] = paths
	return paths
}

// instances returns the paths of the instances that use the recipe.
func (p *page) instances() []string {
	if p.component == nil || p.own != nil {
		return p.own
	}

	p.own = []string{}
	for at, i := range model.Walk(p.Result.App.Instances) {
		if i.Component == p.component.Name {
			p.own = append(p.own, at)
		}
	}

	return p.own
}

// staticValue returns the value of a variable for the instance at a path, or false if it is only known at run time.
// prefix may be "".
func (p *page) worth(at, prefix, local string) (string, bool) {
	i := model.Find(p.Result.App.Instances, at)
	if i == nil {
		return "", false
	}

	found := ""
	for _, v := range model.ResolvedExports(p.graph, at, i, "", model.FinderOf(p.Result.App.Instances)) {
		owner, name := model.SplitName(v.Name)
		if name != local || !v.Value.Set {
			continue
		}
		if owner == prefix || (prefix == "" && owner == i.Component) {
			return v.Value.Text, true
		}

		if found == "" {
			found = v.Value.Text
		}
	}

	return found, found != ""
}

// sample returns an example value for a name.
func (p *page) sample(m recipe.Meaning) string {
	switch m.Role {
	case recipe.Own:
		for _, at := range p.instances() {
			return p.of(at, "", m.Local)
		}
	case recipe.Ancestor:
		for _, at := range p.instances() {
			for up := at; up != ""; up = model.Parent(up) {
				if i := model.Find(p.Result.App.Instances, up); i != nil && i.Component == m.Prefix {
					return p.of(up, "", m.Local)
				}
			}
		}
	case recipe.Imported:
		for _, at := range p.answers(m.Prefix) {
			return p.of(at, m.Prefix, m.Local)
		}
	case recipe.Path:
		for _, at := range p.answers(m.Prefix) {
			return at
		}
	case recipe.Constant:
		return p.constant(m.Local)
	}

	return ""
}

// exampleAddress stands for addresses, which are only known at run time.
const address = "192.0.2.10"

// valueOrExample returns the value of a variable of an instance. For a value that is only known at run time, it returns
// exampleAddress if it is an address, and "" otherwise.
func (p *page) of(at, prefix, local string) string {
	if value, ok := p.worth(at, prefix, local); ok {
		return value
	}

	if model.IsNetworkName(local) {
		return address
	}

	return ""
}

// constant returns an example for a variable that every recipe gets.
func (p *page) constant(name string) string {
	switch name {
	case "ROBOCONF_ACTION":
		return p.action
	case "ROBOCONF_APPLICATION_NAME":
		return p.Result.App.Descriptor.Name
	case "ROBOCONF_UPDATE_STATUS":
		return "DEPLOYED_STARTED"
	}

	for _, at := range p.instances() {
		segments := strings.Split(strings.TrimPrefix(at, "/"), "/")
		switch name {
		case "ROBOCONF_INSTANCE_NAME":
			return segments[len(segments)-1]
		case "ROBOCONF_INSTANCE_PATH":
			return at
		case "ROBOCONF_COMPONENT_NAME":
			return p.component.Name
		case "ROBOCONF_CLEAN_INSTANCE_PATH":
			return clean(segments)
		case "ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH":
			slices.Reverse(segments)
			return clean(segments)
		case "ROBOCONF_SCOPED_INSTANCE_PATH":
			return model.Scoped(p.graph, p.Result.App.Instances, at)
		}
	}

	return ""
}

// sanitizePath joins the segments of a path into a text that is safe in file names (PL-37).
func clean(segments []string) string {
	return strings.Map(func(c rune) rune {
		if c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') {
			return c
		}
		return '_'
	}, strings.Join(segments, "_"))
}
