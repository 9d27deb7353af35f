package names

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
)

// ancestry is what a type inherits: the exports of its nearest ancestors, and the types that declare them.
type ancestry struct {
	ancestors []ancestor
	// prefixOrder lists prefixes by priority. If several variables have the same local name, the variable with the
	// first prefix is exported again (MOD-75).
	prefixOrder []string
	// isFacet is true if the inheriting type is a facet, which does not override by local name (MOD-71).
	isFacet bool
}

// ancestor is a type whose variables are inherited. exports is sorted by full name, and declarers returns the types
// that declare one of them.
type ancestor struct {
	exports   []model.Variable
	declarers func(full string) []string
}

// has reports whether a full name is inherited.
func (a ancestry) has(full string) bool {
	return slices.ContainsFunc(a.ancestors, func(s ancestor) bool { return containsVariable(s.exports, full) })
}

func containsVariable(sorted []model.Variable, full string) bool {
	_, found := slices.BinarySearchFunc(sorted, full, func(v model.Variable, want string) int {
		return strings.Compare(v.Name, want)
	})
	return found
}

// declarers returns the types that declare an inherited variable. Types from the super component come before types from
// facets.
func (a ancestry) declarers(full string) []string {
	for _, s := range a.ancestors {
		if containsVariable(s.exports, full) {
			return s.declarers(full)
		}
	}
	return nil
}

// redeclaredOwners returns the types whose variables a declaration overrides, sorted. These are the types that declare
// the full name, or else all types that declare the local name (MOD-72). It returns none for a new variable.
func (a ancestry) redeclaredOwners(written string) []string {
	if len(a.ancestors) == 0 {
		return nil
	}

	if roots := a.declarers(written); len(roots) > 0 || a.isFacet {
		return roots
	}

	var all []string
	for _, full := range a.fullNamesOf(written) {
		all = append(all, a.declarers(full)...)
	}

	slices.Sort(all)
	return slices.Compact(all)
}

// fullNamesOf returns the inherited full names that have a local name, in order of priority (MOD-75).
func (a ancestry) fullNamesOf(local string) (found []string) {
	for _, s := range a.ancestors {
		for _, v := range s.exports {
			if n := len(v.Name) - len(local); n > 0 && v.Name[n-1] == '.' &&
				v.Name[n:] == local && strings.IndexByte(v.Name, '.') == n-1 {
				found = append(found, v.Name)
			}
		}
	}

	rank := func(full string) int {
		prefix, _ := model.SplitName(full)
		if i := slices.Index(a.prefixOrder, prefix); i >= 0 {
			return i
		}
		return len(a.prefixOrder)
	}

	slices.SortFunc(found, func(x, y string) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), strings.Compare(x, y))
	})

	return slices.Compact(found)
}

// ancestryOfComponent returns what a component inherits from.
func (col *collector) ancestryOfComponent(c *model.Component) ancestry {
	if c.Extends.Name == "" && len(c.Facets) == 0 {
		return ancestry{}
	}

	chain := []*model.Component{c}
	if known := col.types.Component(c.Name); known != nil && known.Base == c.Base && known.File == c.File {
		chain = col.types.Supers(known)
	} else if super := col.types.Component(c.Extends.Name); super != nil {
		chain = append(chain, col.types.Supers(super)...)
	}

	return col.ancestryOfChain(chain)
}

// ancestryOfChain computes what a chain of components inherits, in which each component extends the next. The chain is
// finite, even if there are cycles (MOD-60).
func (col *collector) ancestryOfChain(chain []*model.Component) (a ancestry) {
	above := chain[1:]
	if len(above) > 0 {
		a.ancestors = append(a.ancestors, ancestor{
			col.types.Exports(above[0]),
			func(full string) []string { return col.declarersInChain(above, full) },
		})
	}

	for _, c := range above {
		a.prefixOrder = append(a.prefixOrder, c.Name)
	}

	for _, r := range chain[0].Facets {
		if f := col.types.Facet(r.Name); f != nil {
			a.ancestors = append(a.ancestors, col.facetAsAncestor(f))
			a.prefixOrder = append(a.prefixOrder, f.Name)
		}
	}

	return a
}

func (col *collector) facetAsAncestor(f *model.Facet) ancestor {
	return ancestor{col.types.FacetExports(f), func(full string) []string { return col.declarersInFacet(f, full) }}
}

// ancestryOfFacet returns what a facet inherits from.
func (col *collector) ancestryOfFacet(f *model.Facet) ancestry {
	a := ancestry{isFacet: true}
	for _, r := range f.Extends {
		if up := col.types.Facet(r.Name); up != nil && up.Name != f.Name {
			a.ancestors = append(a.ancestors, col.facetAsAncestor(up))
		}
	}
	return a
}

// declarersInChain returns the types that declare a variable that the first component of a chain exports, sorted. It
// returns none if the component does not export the variable.
func (col *collector) declarersInChain(chain []*model.Component, full string) []string {
	c, a := chain[0], col.ancestryOfChain(chain)
	for _, v := range c.Exports {
		if meansFullName(full, c.Name, v.Name) {
			if roots := a.redeclaredOwners(v.Name); len(roots) > 0 {
				return roots
			}
			return []string{c.Name}
		}
	}

	if roots := a.declarers(full); len(roots) > 0 {
		return roots
	}

	if prefix, local := model.SplitName(full); prefix == c.Name {
		if same := a.fullNamesOf(local); len(same) > 0 {
			return a.declarers(same[0])
		}
	}

	return nil
}

// meansFullName reports whether a name, as written in the exports of the type owner, stands for the full name (MOD-70).
func meansFullName(full, owner, written string) bool {
	if n := len(full) - len(written); n > 0 {
		return n == len(owner)+1 && full[n-1] == '.' && full[:n-1] == owner &&
			full[n:] == written && model.FullName(owner, written) == full
	}
	return written == full && model.FullName(owner, written) == full
}

// declarersInFacet returns the types that declare a variable that a facet exports. It terminates, because a facet in a
// cycle exports nothing (MOD-60).
func (col *collector) declarersInFacet(f *model.Facet, full string) []string {
	if !containsVariable(col.types.FacetExports(f), full) {
		return nil
	}

	if roots := col.ancestryOfFacet(f).declarers(full); len(roots) > 0 {
		return roots
	}

	return []string{f.Name}
}

// declarers returns the types that declare a variable of an exporting type.
func (col *collector) declarers(owner, full string) []string {
	if c := col.types.Component(owner); c != nil {
		return col.declarersInChain(col.types.Supers(c), full)
	}

	if f := col.types.Facet(owner); f != nil {
		return col.declarersInFacet(f, full)
	}

	return nil
}

// exportedVariable returns the name of a variable that a type exports. If no type declares it, its owner is the prefix.
func (col *collector) exportedVariable(owner, full string) Name {
	prefix, local := model.SplitName(full)
	if roots := col.declarers(owner, full); len(roots) > 0 {
		return col.canonicalVariable(Name{Kind: Variable, Owner: roots[0], Text: local})
	}
	return Name{Kind: Variable, Owner: prefix, Text: local}
}

// canonicalVariable returns one name for all variables that a redeclaration joins. If a component overrides the
// variable a of two facets at once, both are the same variable from then on.
func (col *collector) canonicalVariable(n Name) Name {
	if col.restricted {
		if n.Text == col.name.Text && slices.Contains(col.owners, n.Owner) {
			return col.name
		}
		return n
	}

	key := [2]string{n.Owner, n.Text}
	first, known := col.canonicalOwners[key]
	if !known {
		owners, _ := col.joinedOwners(n.Owner, n.Text)
		first = owners[0]
		col.canonicalOwners[key] = first
	}

	n.Owner = first
	return n
}

// joinedOwners returns the types whose variables a redeclaration joins with the variable of owner, sorted and including
// owner. heirs holds all types that export one of these variables.
func (col *collector) joinedOwners(owner, local string) (owners []string, heirs map[string]bool) {
	heirs = map[string]bool{owner: true}
	owners = []string{owner}
	for k := 0; k < len(owners); k++ {
		for _, c := range col.collectHeirs(owners[k], heirs) {
			for _, v := range c.Exports {
				if v.Name != local {
					continue
				}

				for _, root := range col.ancestryOfComponent(c).redeclaredOwners(local) {
					if !slices.Contains(owners, root) {
						owners = append(owners, root)
					}
				}
			}
		}
	}

	slices.Sort(owners)
	return owners, heirs
}

// collectHeirs adds the types that export the variables of a type to a set, and returns the components that inherit
// them.
func (col *collector) collectHeirs(owner string, to map[string]bool) (heirs []*model.Component) {
	to[owner] = true
	if c := col.types.Component(owner); c != nil {
		heirs = col.types.Subs(c)
	} else if f := col.types.Facet(owner); f != nil {
		heirs = col.types.Members(f)
		for _, other := range col.types.Facets() {
			if len(other.Extends) > 0 && col.types.FacetExtends(other, f) {
				to[other.Name] = true
			}
		}
	}

	for _, c := range heirs {
		to[c.Name] = true
	}

	return heirs
}

// Owners returns the types that declare a variable, sorted. There are several if a redeclaration joins them (MOD-72).
func Owners(snap langquery.Snapshot, n Name) []string {
	owners, _ := newCollector(snap).joinedOwners(n.Owner, n.Text)
	return owners
}

// VariableOf returns the name of a variable that a type exports, inherited or not. If no type declares it, its owner is
// the prefix.
func VariableOf(snap langquery.Snapshot, owner, full string) Name {
	return newCollector(snap).exportedVariable(owner, full)
}
