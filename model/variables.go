package model

import (
	"slices"
	"strings"
)

// computeEffectiveProperties computes the installers, exports and imports of all types, including inherited ones.
func (g *Graph) computeEffectiveProperties() {
	n := len(g.sorted)
	m := len(g.sortedFacets)
	g.installer = make([]string, n)
	g.imports = make([][]Import, n)
	g.exports = make([][]Variable, n)
	g.facetExports = make([][]Variable, m)
	g.computeMissingProperties(make([]bool, n), make([]bool, m))
}

// computeMissingProperties computes the installers, exports and imports of the types that are not marked as done.
func (g *Graph) computeMissingProperties(done, doneFacets []bool) {
	for i := range g.sortedFacets {
		g.computeFacetExports(int32(i), doneFacets)
	}

	for i := range g.sorted {
		if done[i] {
			continue
		}
		g.installer[i] = g.installerOf(i)
		g.imports[i] = g.importsOf(i)
	}

	for i := range g.sorted {
		if !done[i] {
			g.computeComponentExports(int32(i), done)
		}
	}
}

// installerOf returns the first installer set along the super components, then, for old files, that of the facets.
func (g *Graph) installerOf(i int) string {
	for _, s := range g.supers[i] {
		if name := g.sorted[s].Installer.Name; name != "" {
			return name
		}
	}

	for _, s := range g.supers[i] {
		for _, f := range g.ownFacets[s] {
			if name := g.sortedFacets[f].Installer.Name; name != "" {
				return name
			}
		}
	}

	return ""
}

// importsOf returns the imports of a component, including inherited ones. It shares the declared list if there is
// nothing to merge.
func (g *Graph) importsOf(i int) []Import {
	if own := g.sorted[i].Imports; len(g.supers[i]) == 1 && areImportsDistinct(own) {
		return own
	}

	var out []Import
	at := make(map[[2]string]int)
	for _, s := range slices.Backward(g.supers[i]) {
		for _, imp := range g.sorted[s].Imports {
			key := [2]string{imp.Prefix, imp.Name}
			if k, again := at[key]; again {
				out[k] = imp
				continue
			}
			at[key] = len(out)
			out = append(out, imp)
		}
	}

	return out
}

func areImportsDistinct(list []Import) bool {
	for i := range list {
		for k := range i {
			if list[k].Prefix == list[i].Prefix && list[k].Name == list[i].Name {
				return false
			}
		}
	}

	return true
}

// computeFacetExports computes the exports of a facet, after the exports of the facets that it extends (MOD-71). A
// facet in a cycle exports nothing (MOD-60).
func (g *Graph) computeFacetExports(i int32, done []bool) {
	if done[i] {
		return
	}

	done[i] = true

	if slices.Contains(g.superFacets[i], i) {
		return
	}

	f := g.sortedFacets[i]

	if len(g.extendedFacets[i]) == 0 {
		g.facetExports[i] = ownExports(f.Name, f.Exports)
		return
	}

	var t variableTable
	for _, up := range g.extendedFacets[i] {
		g.computeFacetExports(up, done)
		t.addMissing(g.facetExports[up])
	}

	inherited := len(t.vars)
	for _, v := range f.Exports {
		if k := t.find(v.Name); k >= 0 && k < inherited {
			t.vars[k].assign(v)
		} else {
			t.put(FullName(f.Name, v.Name), v)
		}
	}

	g.facetExports[i] = t.sorted()
}

// computeComponentExports computes the exports of a component, after the exports of its super component (MOD-72).
func (g *Graph) computeComponentExports(i int32, done []bool) {
	// The chain is followed from its far end, without recursion: it may be long.
	for _, s := range slices.Backward(g.supers[i]) {
		if !done[s] {
			done[s] = true
			g.exports[s] = g.exportsOf(s)
		}
	}
}

// exportsOf computes the sorted exports of the component with the rank i from its facets, its super component and its
// own declarations. The exports of the super component and of the facets must already be computed.
func (g *Graph) exportsOf(i int32) []Variable {
	c := g.sorted[i]
	super := g.super[i]
	if g.extendsItself(i) {
		super = noRank // otherwise the inherited variables would depend on the order of evaluation
	}

	if super == noRank && len(g.ownFacets[i]) == 0 {
		return ownExports(c.Name, c.Exports)
	}

	t := variableTable{vars: make([]Variable, 0, g.maxExportCount(i))}
	for _, f := range g.ownFacets[i] {
		t.addMissing(g.facetExports[f])
	}

	if super != noRank {
		t.putAll(g.exports[super])
	}

	inherited := len(t.vars)
	overridden := make([]bool, inherited)
	for _, v := range c.Exports {
		t.declare(c.Name, v, inherited, overridden)
	}

	g.exportUnderOwnName(i, &t, inherited, overridden)
	t.spreadPrimaryCheck(c.Name, inherited)

	return t.sorted()
}

// spreadPrimaryCheck applies step 5 of MOD-72. A component that names its primary also does so under each inherited
// prefix with an address, because no importer could use a standby.
func (t *variableTable) spreadPrimaryCheck(owner string, inherited int) {
	if t.find(owner+"."+PrimaryCheck) < 0 {
		return
	}

	for k := range inherited {
		prefix, local := SplitName(t.vars[k].Name)
		if local != "ip" || !MayBalance(prefix) {
			continue
		}

		for _, name := range []string{LoadBalancing, PrimaryCheck} {
			if own := t.find(owner + "." + name); own >= 0 && t.find(prefix+"."+name) < 0 {
				t.put(prefix+"."+name, t.vars[own])
			}
		}
	}
}

// maxExportCount returns the maximum number of variables that a component exports: the inherited variables, each of
// them again under the component's name, and its own variables.
func (g *Graph) maxExportCount(i int32) int {
	inherited := 0
	for _, f := range g.ownFacets[i] {
		inherited += len(g.facetExports[f])
	}

	if super := g.super[i]; super != noRank && !g.extendsItself(i) {
		inherited += len(g.exports[super])
	}

	return 2*inherited + len(g.sorted[i].Exports)
}

// ownExports returns the variables of a type that inherits nothing, under their full names. If a name is repeated, the
// last declaration wins (DSL-43).
func ownExports(owner string, list []Variable) []Variable {
	if len(list) == 0 {
		return nil
	}

	out := make([]Variable, 0, len(list))
	for _, v := range list {
		v.Name = FullName(owner, v.Name)
		if k := slices.IndexFunc(out, func(o Variable) bool { return o.Name == v.Name }); k >= 0 {
			out[k] = v
			continue
		}
		out = append(out, v)
	}

	sortVariables(out)
	return out
}

func sortVariables(list []Variable) {
	slices.SortFunc(list, func(a, b Variable) int { return strings.Compare(a.Name, b.Name) })
}

// assign takes over the value of a redeclaration. A random variable stays random; its value is then a fixed port.
func (v *Variable) assign(from Variable) {
	v.Value = from.Value
	if from.Random {
		v.Random = true
		v.Kind = from.Kind
	}
}

// variableTable collects variables by full name.
type variableTable struct {
	vars []Variable
	// indexByName is nil while the table has few variables.
	indexByName map[string]int
}

const maxUnindexedVariables = 12

// find returns the index of the variable with a full name, or -1 if there is none.
func (t *variableTable) find(full string) int {
	if t.indexByName != nil {
		if i, ok := t.indexByName[full]; ok {
			return i
		}
		return -1
	}

	for i := range t.vars {
		if t.vars[i].Name == full {
			return i
		}
	}

	return -1
}

// put adds a variable under a full name, or replaces the existing one.
func (t *variableTable) put(full string, v Variable) {
	v.Name = full

	if i := t.find(full); i >= 0 {
		t.vars[i] = v
		return
	}

	t.vars = append(t.vars, v)
	switch {
	case t.indexByName != nil:
		t.indexByName[full] = len(t.vars) - 1
	case len(t.vars) > maxUnindexedVariables:
		t.indexByName = make(map[string]int, 2*len(t.vars))
		for i := range t.vars {
			t.indexByName[t.vars[i].Name] = i
		}
	}
}

// addMissing adds the variables that have no value yet. If several facets give a value, the first facet in the order of
// the property wins.
func (t *variableTable) addMissing(list []Variable) {
	for _, v := range list {
		if t.find(v.Name) < 0 {
			t.put(v.Name, v)
		}
	}
}

func (t *variableTable) putAll(list []Variable) {
	for _, v := range list {
		t.put(v.Name, v)
	}
}

// declare applies step 3 of MOD-72 to one variable that the component declares. It compares the variable only with
// inherited variables.
func (t *variableTable) declare(owner string, v Variable, inherited int, overridden []bool) {
	if k := t.find(v.Name); k >= 0 && k < inherited {
		t.vars[k].assign(v)
		overridden[k] = true
	} else {
		t.put(FullName(owner, v.Name), v)
	}

	for k := range inherited {
		if _, local := SplitName(t.vars[k].Name); local == v.Name {
			t.vars[k].assign(v)
			overridden[k] = true
		}
	}
}

func (t *variableTable) sorted() []Variable {
	sortVariables(t.vars)
	return t.vars
}

// exportUnderOwnName applies step 4 of MOD-72, which also exports inherited variables under the component's own name.
func (g *Graph) exportUnderOwnName(i int32, t *variableTable, inherited int, overridden []bool) {
	name := g.sorted[i].Name
	order := make([]int, inherited)
	for k := range order {
		order[k] = k
	}

	rank := g.inheritancePriority(i, t, overridden)
	slices.SortFunc(order, func(a, b int) int {
		ra := rank(a)
		rb := rank(b)
		if ra != rb {
			return ra - rb
		}

		return strings.Compare(t.vars[a].Name, t.vars[b].Name)
	})

	for _, k := range order {
		prefix, local := SplitName(t.vars[k].Name)
		if prefix == name {
			continue
		}

		if full := name + "." + local; t.find(full) < 0 {
			t.put(full, t.vars[k])
		}
	}
}

// inheritancePriority returns a function that orders the variables which compete for one local name (MOD-75).
// Overridden variables come first, then the variables of the nearest super component, then the variables of the first
// facet. Ties are broken alphabetically.
func (g *Graph) inheritancePriority(i int32, t *variableTable, overridden []bool) func(int) int {
	prefixes := make([]string, 0, len(g.supers[i])+len(g.ownFacets[i]))
	for _, s := range g.supers[i][1:] {
		prefixes = append(prefixes, g.sorted[s].Name)
	}

	for _, f := range g.ownFacets[i] {
		prefixes = append(prefixes, g.sortedFacets[f].Name)
	}

	return func(k int) int {
		prefix, _ := SplitName(t.vars[k].Name)
		at := slices.Index(prefixes, prefix)
		if at < 0 {
			at = len(prefixes)
		}

		if overridden[k] {
			return at
		}

		return at + len(prefixes) + 1
	}
}

// OneVariable reports whether several exports, given by their indices, are one variable under the prefixes of the
// types that inherit it (MOD-72). Only the local name sets such a variable for all importers.
func (g *Graph) OneVariable(exports []Variable, indices []int) bool {
	inherits := func(heir, owner string) bool {
		c := g.Component(heir)
		super := g.Component(owner)

		f := g.Facet(owner)
		if sub := g.Facet(heir); sub != nil && f != nil && g.FacetExtends(sub, f) {
			return true
		}

		return heir == owner || (c != nil && ((super != nil && g.Extends(c, super)) || (f != nil && g.HasFacet(c, f))))
	}

	return slices.ContainsFunc(indices, func(first int) bool {
		owner, _ := SplitName(exports[first].Name)
		return !slices.ContainsFunc(indices, func(k int) bool {
			heir, _ := SplitName(exports[k].Name)
			return !inherits(heir, owner)
		})
	})
}
