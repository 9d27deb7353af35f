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
func asks(i model.Import, prefix, local string) bool {
	return !i.External && i.Prefix == prefix && (local == "" || i.Name == local || i.Name == "*")
}

// importers returns the components that import a variable, sorted by name. An empty local name stands for any variable
// of the prefix.
func (p *page) importers(prefix, local string) []string {
	var out []string
	for _, c := range p.types.Components() {
		if slices.ContainsFunc(c.Imports, func(i model.Import) bool { return asks(i, prefix, local) }) {
			out = append(out, c.Name)
		}
	}

	slices.Sort(out)
	return out
}

// demand returns the number of importing components for each prefix.
func (p *page) demand() map[string]int {
	out := make(map[string]int, len(p.types.Components()))
	for _, c := range p.types.Components() {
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
func (p *page) exporters(i model.Import) []*model.Component {
	return slices.DeleteFunc(bind.Providers(p.types, i.Prefix), func(c *model.Component) bool {
		return !model.Answered(p.types.Exports(c), i)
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
func (p *page) instancesOf(wanted func(*model.Instance) bool, limit int) (paths []string, all int) {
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

	walk(p.Result.App.Instances)
	return paths, all
}

// providerFilter returns a function that reports whether an instance belongs to one of the listed components, and
// exports for one of the consumers (MOD-117).
func (p *page) serving(list []*model.Component, consumers ...*model.Component) func(*model.Instance) bool {
	set := make(map[string]bool, len(list))
	for _, c := range list {
		set[c.Name] = true
	}

	return func(i *model.Instance) bool {
		return set[i.Component] &&
			slices.ContainsFunc(consumers, func(c *model.Component) bool { return model.MayImport(p.types, c.Name, i) })
	}
}

// pathList formats the paths of instances, and says how many more there are.
func (p *page) pathList(paths []string, all int) string {
	text := p.names(paths)
	if all > len(paths) {
		text += " " + p.translate("and %d more", all-len(paths))
	}
	return text
}

// variables returns the variables that a type exports under its own name.
func (p *page) variables(name string) []model.Variable {
	if f := p.types.Facet(name); f != nil {
		return under(p.types.FacetExports(f), name)
	}
	return under(p.types.Exports(p.types.Component(name)), name)
}

// under returns the part of sorted exports with a prefix.
func under(exports []model.Variable, prefix string) []model.Variable {
	n := len(exports)
	if n == 0 || (bears(exports[0].Name, prefix) && bears(exports[n-1].Name, prefix)) {
		return exports
	}

	start, _ := slices.BinarySearchFunc(exports, prefix+".", func(v model.Variable, want string) int {
		return strings.Compare(v.Name, want)
	})
	end := start
	for end < n && bears(exports[end].Name, prefix) {
		end++
	}

	return exports[start:end]
}

// bears reports whether the full name of a variable has a prefix.
func bears(full, prefix string) bool {
	return len(full) > len(prefix) && full[len(prefix)] == '.' && full[:len(prefix)] == prefix
}

// doc returns the comment above a type (DSL-80).
func (p *page) doc(name string) string {
	if c := p.types.Component(name); c != nil {
		if c.Doc == "" {
			return c.Label
		}
		return c.Doc
	}

	if f := p.types.Facet(name); f != nil {
		return f.Doc
	}

	return ""
}

// valueText describes the value of a variable.
func (p *page) valueText(v model.Variable) string {
	switch {
	case v.RandomSecret() && !v.Value.Set:
		return p.translate("a generated password")
	case v.Random && !v.Value.Set:
		return p.translate("a random port")
	case model.IsNetworkName(v.Name):
		return p.translate("set by the platform")
	case v.Value.Set && v.Value.Text == "":
		return `""`
	case v.Value.Set:
		return v.Value.Text
	}

	return p.translate("no value yet")
}

// hasFixedValue reports whether the graph sets the final value of the variable (MOD-77).
func fixed(v model.Variable) bool { return v.Value.Set && !model.IsNetworkName(v.Name) }

// everyInstance yields the instances below roots, parents first, without their paths.
func everyInstance(roots []*model.Instance) iter.Seq[*model.Instance] {
	return func(yield func(*model.Instance) bool) { descend(roots, yield) }
}

func descend(list []*model.Instance, yield func(*model.Instance) bool) bool {
	for _, i := range list {
		if !yield(i) || !descend(i.Children, yield) {
			return false
		}
	}
	return true
}
