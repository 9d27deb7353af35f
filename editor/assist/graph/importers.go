package graph

import (
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
)

// importIncludes reports whether an import includes a variable of a prefix. An empty local name stands for any variable
// of the prefix.
func importIncludes(i model.Import, prefix, local string) bool {
	return !i.External && i.Prefix == prefix && (local == "" || i.Name == local || i.Name == "*")
}

// importers returns the components that import a variable, sorted by name. An empty local name stands for any variable
// of the prefix.
func (d *document) importers(prefix, local string) []string {
	var out []string
	for _, c := range d.types.Components() {
		if slices.ContainsFunc(c.Imports, func(i model.Import) bool { return importIncludes(i, prefix, local) }) {
			out = append(out, c.Name)
		}
	}

	slices.Sort(out)
	return out
}

// importerCountsByPrefix returns the number of importing components for each prefix.
func (d *document) importerCountsByPrefix() map[string]int {
	out := make(map[string]int, len(d.types.Components()))
	for _, c := range d.types.Components() {
		for k, i := range c.Imports {
			again := slices.ContainsFunc(c.Imports[:k], func(o model.Import) bool { return o.Prefix == i.Prefix })
			if !i.External && !again {
				out[i.Prefix]++
			}
		}
	}

	return out
}

// exporters returns the components that satisfy an import, sorted by name (MOD-140).
func (d *document) exporters(i model.Import) []*model.Component {
	return slices.DeleteFunc(bind.Providers(d.types, i.Prefix), func(c *model.Component) bool {
		return !model.Answered(d.types.Exports(c), i)
	})
}

func typeNames(list []*model.Component) []string {
	out := make([]string, len(list))
	for i, c := range list {
		out[i] = c.Name
	}
	return out
}

func facetNames(list []*model.Facet) []string {
	out := make([]string, len(list))
	for i, f := range list {
		out[i] = f.Name
	}
	return out
}

func refNames(list []model.Ref) []string {
	out := make([]string, len(list))
	for i, r := range list {
		out[i] = r.Name
	}
	return out
}

// instancesOf returns the first limit paths of the wanted instances, in the order of the files, and their total number.
func (d *document) instancesOf(wanted func(*model.Instance) bool, limit int) (paths []string, all int) {
	var names []string
	var walk func(list []*model.Instance)
	walk = func(list []*model.Instance) {
		for _, i := range list {
			names = append(names, i.Name)
			if wanted(i) {
				all++
				if len(paths) < limit {
					paths = append(paths, "/"+strings.Join(names, "/"))
				}
			}

			walk(i.Children)
			names = names[:len(names)-1]
		}
	}

	walk(d.Result.App.Instances)
	return paths, all
}

// providerFilter returns a function that reports whether an instance belongs to one of the listed components, and
// exports for one of the consumers (MOD-117).
func (d *document) providerFilter(list []*model.Component, consumers ...*model.Component) func(*model.Instance) bool {
	set := make(map[string]bool, len(list))
	for _, c := range list {
		set[c.Name] = true
	}

	return func(i *model.Instance) bool {
		return set[i.Component] &&
			slices.ContainsFunc(consumers, func(c *model.Component) bool { return model.MayImport(d.types, c.Name, i) })
	}
}

// pathList formats the paths of instances, and says how many more there are.
func (d *document) pathList(paths []string, all int) string {
	text := d.formatNames(paths)
	if all > len(paths) {
		text += " " + d.translate("and %d more", all-len(paths))
	}
	return text
}

// ownExports returns the variables that a type exports under its own name.
func (d *document) ownExports(name string) []model.Variable {
	if f := d.types.Facet(name); f != nil {
		return exportsWithPrefix(d.types.FacetExports(f), name)
	}
	return exportsWithPrefix(d.types.Exports(d.types.Component(name)), name)
}

// exportsWithPrefix returns the part of sorted exports with a prefix.
func exportsWithPrefix(exports []model.Variable, prefix string) []model.Variable {
	n := len(exports)
	if n == 0 || (hasPrefix(exports[0].Name, prefix) && hasPrefix(exports[n-1].Name, prefix)) {
		return exports
	}

	start, _ := slices.BinarySearchFunc(exports, prefix+".", func(v model.Variable, want string) int {
		return strings.Compare(v.Name, want)
	})
	end := start
	for end < n && hasPrefix(exports[end].Name, prefix) {
		end++
	}

	return exports[start:end]
}

// hasPrefix reports whether the full name of a variable has a prefix.
func hasPrefix(full, prefix string) bool {
	return len(full) > len(prefix) && full[len(prefix)] == '.' && full[:len(prefix)] == prefix
}

// typeDoc returns the comment above a type (DSL-80).
func (d *document) typeDoc(name string) string {
	if c := d.types.Component(name); c != nil {
		if c.Doc == "" {
			return c.Label
		}
		return c.Doc
	}

	if f := d.types.Facet(name); f != nil {
		return f.Doc
	}

	return ""
}

// valueText describes the value of a variable.
func (d *document) valueText(v model.Variable) string {
	switch {
	case v.RandomSecret() && !v.Value.Set:
		return d.translate("a generated password")
	case v.Random && !v.Value.Set:
		return d.translate("a random port")
	case model.IsNetworkName(v.Name):
		return d.translate("set by the platform")
	case v.Value.Set && v.Value.Text == "":
		return `""`
	case v.Value.Set:
		return v.Value.Text
	}

	return d.translate("no value yet")
}

// hasFixedValue reports whether the graph sets the final value of the variable (MOD-77).
func hasFixedValue(v model.Variable) bool { return v.Value.Set && !model.IsNetworkName(v.Name) }

// everyInstance yields the instances below roots, parents first, without their paths.
func everyInstance(roots []*model.Instance) iter.Seq[*model.Instance] {
	return func(yield func(*model.Instance) bool) { walkInstances(roots, yield) }
}

func walkInstances(list []*model.Instance, yield func(*model.Instance) bool) bool {
	for _, i := range list {
		if !yield(i) || !walkInstances(i.Children, yield) {
			return false
		}
	}
	return true
}
