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
type document struct {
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
	instancePaths     []string
	exportersByPrefix map[string][]string
}

// openDocument returns a recipe file of the snapshot, with the language, component and action that follow from its path
// and text. It returns false if the snapshot has no text for the file.
func openDocument(snap langquery.Snapshot, file string) (*document, bool) {
	text, ok := snap.Text(file)
	if !ok {
		return nil, false
	}

	d := &document{
		Snapshot: snap,
		file:     file,
		text:     text,
		lang:     recipe.LanguageOf(path.Base(file), text),
		graph:    snap.Result.App.Graph,
	}

	if folder, _ := snap.Result.SplitRecipePath(file); folder != "" {
		d.component = d.componentOfFolder(path.Base(folder))
	}

	if recipe.IsConfig(d.pathInRecipe()) {
		d.lang = recipe.Config
	}
	if d.component != nil {
		d.names = check.RecipeNames(d.graph, d.component, d.aliases)
	}

	for _, action := range recipe.Actions {
		if strings.HasPrefix(path.Base(file), action) {
			d.action = action
		}
	}

	return d, true
}

// componentOfFolder returns the component that uses a recipe folder. This is the component with that name, or else the
// first component that inherits the recipe (MOD-55) or has a facet with that name (MOD-58).
func (d *document) componentOfFolder(folder string) *model.Component {
	if c := d.graph.Component(folder); c != nil {
		return c
	}

	for _, c := range d.graph.Components() {
		for _, super := range d.graph.Supers(c) {
			if super.Name == folder {
				return c
			}
		}
	}

	if f := d.graph.Facet(folder); f != nil && d.Result.PackageOf(d.file) != nil {
		if members := d.graph.Members(f); len(members) > 0 {
			return members[0]
		}
	}

	return nil
}

// aliases returns the names that other applications export under a prefix.
func (d *document) aliases(prefix string) (list []string) {
	for _, other := range d.Beside {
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
func (d *document) importedPrefixes() (list []string) {
	for prefix := range d.names.Imports {
		list = append(list, prefix)
	}
	slices.Sort(list)
	return list
}

// ancestorComponents returns the components on which the instances may run, sorted.
func (d *document) ancestorComponents() (list []string) {
	for name := range d.names.Ancestors {
		list = append(list, name)
	}
	slices.Sort(list)
	return list
}

// exporters returns the paths of the instances that export a prefix.
func (d *document) exporters(prefix string) (paths []string) {
	if paths, known := d.exportersByPrefix[prefix]; known {
		return paths
	}

	publishes := map[string]bool{}
	for at, i := range model.Walk(d.Result.App.Instances) {
		yes, known := publishes[i.Component]
		if c := d.graph.Component(i.Component); !known && c != nil {
			yes = bind.Publishes(d.graph, c, prefix)
			publishes[i.Component] = yes
		}

		if yes {
			paths = append(paths, at)
		}
	}

	if d.exportersByPrefix == nil {
		d.exportersByPrefix = map[string][]string{}
	}

	d.exportersByPrefix[prefix] = paths
	return paths
}

// instances returns the paths of the instances that use the recipe.
func (d *document) instances() []string {
	if d.component == nil || d.instancePaths != nil {
		return d.instancePaths
	}

	d.instancePaths = []string{}
	for at, i := range model.Walk(d.Result.App.Instances) {
		if i.Component == d.component.Name {
			d.instancePaths = append(d.instancePaths, at)
		}
	}

	return d.instancePaths
}

// staticValue returns the value of a variable for the instance at a path, or false if it is only known at run time.
// prefix may be "".
func (d *document) staticValue(at, prefix, local string) (string, bool) {
	i := model.Find(d.Result.App.Instances, at)
	if i == nil {
		return "", false
	}

	found := ""
	for _, v := range model.ResolvedExports(d.graph, at, i, "", model.FinderOf(d.Result.App.Instances)) {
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

// exampleValue returns an example value for a name.
func (d *document) exampleValue(m recipe.Meaning) string {
	switch m.Role {
	case recipe.Own:
		for _, at := range d.instances() {
			return d.valueOrExample(at, "", m.Local)
		}
	case recipe.Ancestor:
		for _, at := range d.instances() {
			for up := at; up != ""; up = model.Parent(up) {
				if i := model.Find(d.Result.App.Instances, up); i != nil && i.Component == m.Prefix {
					return d.valueOrExample(up, "", m.Local)
				}
			}
		}
	case recipe.Imported:
		for _, at := range d.exporters(m.Prefix) {
			return d.valueOrExample(at, m.Prefix, m.Local)
		}
	case recipe.Path:
		for _, at := range d.exporters(m.Prefix) {
			return at
		}
	case recipe.Constant:
		return d.exampleBuiltinValue(m.Local)
	}

	return ""
}

// exampleAddress stands for addresses, which are only known at run time.
const exampleAddress = "192.0.2.10"

// valueOrExample returns the value of a variable of an instance. For a value that is only known at run time, it returns
// exampleAddress if it is an address, and "" otherwise.
func (d *document) valueOrExample(at, prefix, local string) string {
	if value, ok := d.staticValue(at, prefix, local); ok {
		return value
	}

	if model.IsNetworkName(local) {
		return exampleAddress
	}

	return ""
}

// exampleBuiltinValue returns an example for a variable that every recipe gets.
func (d *document) exampleBuiltinValue(name string) string {
	switch name {
	case "ROBOCONF_ACTION":
		return d.action
	case "ROBOCONF_APPLICATION_NAME":
		return d.Result.App.Descriptor.Name
	case "ROBOCONF_UPDATE_STATUS":
		return "DEPLOYED_STARTED"
	}

	for _, at := range d.instances() {
		segments := strings.Split(strings.TrimPrefix(at, "/"), "/")
		switch name {
		case "ROBOCONF_INSTANCE_NAME":
			return segments[len(segments)-1]
		case "ROBOCONF_INSTANCE_PATH":
			return at
		case "ROBOCONF_COMPONENT_NAME":
			return d.component.Name
		case "ROBOCONF_CLEAN_INSTANCE_PATH":
			return sanitizePath(segments)
		case "ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH":
			slices.Reverse(segments)
			return sanitizePath(segments)
		case "ROBOCONF_SCOPED_INSTANCE_PATH":
			return model.Scoped(d.graph, d.Result.App.Instances, at)
		}
	}

	return ""
}

// sanitizePath joins the segments of a path into a text that is safe in file names (PL-37).
func sanitizePath(segments []string) string {
	return strings.Map(func(c rune) rune {
		if c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') {
			return c
		}
		return '_'
	}, strings.Join(segments, "_"))
}
