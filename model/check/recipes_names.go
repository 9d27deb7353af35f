package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// RecipeNames returns the variables that the recipe of a component gets (PL-35). aliases returns the names that other
// applications export under a prefix.
func RecipeNames(g *model.Graph, c *model.Component, aliases func(prefix string) []string) recipe.Names {
	n := recipe.Names{
		Own:       localNames(g.Exports(c), ""),
		Imports:   map[string][]string{},
		Ancestors: map[string][]string{},
	}
	for _, v := range g.Exports(c) {
		if prefix, _ := model.SplitName(v.Name); !slices.Contains(n.Prefixes, prefix) {
			n.Prefixes = append(n.Prefixes, prefix)
		}
	}

	for _, i := range g.Imports(c) {
		var names []string
		switch {
		case i.Name != "*":
			names = []string{i.Name}
		case i.External:
			names = aliases(i.Prefix)
		case g.Component(i.Prefix) != nil:
			names = localNames(g.Exports(g.Component(i.Prefix)), i.Prefix)
		case g.Facet(i.Prefix) != nil:
			names = localNames(g.FacetExports(g.Facet(i.Prefix)), i.Prefix)
		}

		n.Imports[i.Prefix] = append(n.Imports[i.Prefix], names...)
	}

	for todo := slices.Clone(g.Ancestors(c)); len(todo) > 0; todo = todo[1:] {
		if _, known := n.Ancestors[todo[0].Name]; !known {
			n.Ancestors[todo[0].Name] = localNames(g.Exports(todo[0]), "")
			todo = append(todo, g.Ancestors(todo[0])...)
		}
	}

	return n
}

// localNames returns the local names of variables, sorted and without duplicates. If prefix is not empty, only the
// variables with that prefix count.
func localNames(exports []model.Variable, prefix string) (list []string) {
	for _, v := range exports {
		if p, local := model.SplitName(v.Name); prefix == "" || p == prefix {
			list = append(list, local)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// recipeVariables returns the names of the variables that the recipe of c gets. It returns false if the names in the
// recipe files cannot be checked, because the graph has errors or because other components extend c and may be the ones
// that run the recipe. It may set mustRecheck as a side effect.
func (r *recipeChecker) recipeVariables(c *model.Component) (recipe.Names, bool) {
	r.mustRecheck = true // the names depend on other components

	unresolved := func(i model.Import) bool { return !i.External && !r.graph.Exported(i) }
	if r.result.Holes || diag.Has(r.result.Problems, diag.Severe) || len(r.graph.Subs(c)) > 0 ||
		slices.ContainsFunc(r.graph.Imports(c), unresolved) {
		return recipe.Names{}, false
	}

	return RecipeNames(r.graph, c, func(string) []string { return nil }), true
}

// checkVariableName returns a finding if a name that a recipe uses gets no value. valid lists the names to suggest.
func (r *recipeChecker) checkVariableName(
	code diag.Code, c *model.Component, name string, m recipe.Meaning, valid []string, at source.Place,
) []diag.Problem {
	anyExternal := func(i model.Import) bool { return i.External && i.Name == "*" && i.Prefix == m.Prefix }
	if m.Known || slices.ContainsFunc(r.graph.Imports(c), anyExternal) {
		return nil
	}

	p := diag.Problem{Code: code, Place: at, On: c.Name, Set: diag.SetTo(diag.Warning)}
	p.Details = []diag.Detail{detail(diag.KindVariable, name)}

	if m.Role == recipe.Imported && slices.Contains(r.localNamesUnderPrefix(m.Prefix), m.Local) {
		p.Related, p.Fixes = addImportFix(c, m.Prefix, m.Local)
		return []diag.Problem{p}
	}

	if m.Role == recipe.Foreign && !strings.HasPrefix(name, "ROBOCONF_") {
		// The machine may have such a variable, as it has PATH or http_proxy.
		sameLetters := func(v string) bool { return strings.EqualFold(v, name) }
		switch upper := name == strings.ToUpper(name); {
		case upper && (slices.Contains(standardEnvVariables, name) || !slices.ContainsFunc(valid, sameLetters)):
			return nil
		case code == diag.XScriptUnknownVariable && len(near.Names(name, valid)) == 0:
			p.Set = 0
		}
	}

	load.Suggest(&p, name, near.Among(valid, nil), at)
	return []diag.Problem{p}
}

// standardEnvVariables are set for every process, but may also be the names of exports.
var standardEnvVariables = []string{"HOME", "HOSTNAME", "LANG", "PATH", "PWD", "SHELL", "UID", "USER"}
