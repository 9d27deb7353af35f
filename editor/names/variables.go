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
	from []ancestor
	// prefixOrder lists prefixes by priority. If several variables have the same local name, the variable with the
	// first prefix is exported again (MOD-75).
	order []string
	// facet is true if the inheriting type is a facet, which does not override by local name (MOD-71).
	facet bool
}

// ancestor is a type whose variables are inherited. exports is sorted by full name, and declarers returns the types
// that declare one of them.
type ancestor struct {
	exports []model.Variable
	roots   func(full string) []string
}

// has reports whether a full name is inherited.
func (a ancestry) has(full string) bool {
	return slices.ContainsFunc(a.from, func(s ancestor) bool { return exported(s.exports, full) })
}

func exported(sorted []model.Variable, full string) bool {
	_, found := slices.BinarySearchFunc(sorted, full, func(v model.Variable, want string) int {
		return strings.Compare(v.Name, want)
	})
	return found
}

// declarers returns the types that declare an inherited variable. Types from the super component come before types from
// facets.
func (a ancestry) roots(full string) []string {
	for _, s := range a.from {
		if exported(s.exports, full) {
			return s.roots(full)
		}
	}
	return nil
}

// redeclaredOwners returns the types whose variables a declaration overrides, sorted. These are the types that declare
// the full name, or else all types that declare the local name (MOD-72). It returns none for a new variable.
func (a ancestry) redeclared(written string) []string {
	if len(a.from) == 0 {
		return nil
	}

	if roots := a.roots(written); len(roots) > 0 || a.facet {
		return roots
	}

	var all []string
	for _, full := range a.called(written) {
		all = append(all, a.roots(full)...)
	}

	slices.Sort(all)
	return slices.Compact(all)
}

// fullNamesOf returns the inherited full names that have a local name, in order of priority (MOD-75).
func (a ancestry) called(local string) (found []string) {
	for _, s := range a.from {
		for _, v := range s.exports {
			if n := len(v.Name) - len(local); n > 0 && v.Name[n-1] == '.' &&
				v.Name[n:] == local && strings.IndexByte(v.Name, '.') == n-1 {
				found = append(found, v.Name)
			}
		}
	}

	rank := func(full string) int {
		prefix, _ := model.SplitName(full)
		if i := slices.Index(a.order, prefix); i >= 0 {
			return i
		}
		return len(a.order)
	}

	slices.SortFunc(found, func(x, y string) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), strings.Compare(x, y))
	})

	return slices.Compact(found)
}

// inheritedBy returns what a component inherits from.
func (b *book) inheritedBy(c *model.Component) ancestry {
	if c.Extends.Name == "" && len(c.Facets) == 0 {
		return ancestry{}
	}

	chain := []*model.Component{c}
	if known := b.types.Component(c.Name); known != nil && known.Base == c.Base && known.File == c.File {
		chain = b.types.Supers(known)
	} else if super := b.types.Component(c.Extends.Name); super != nil {
		chain = append(chain, b.types.Supers(super)...)
	}

	return b.inheritedIn(chain)
}

// ancestryOfChain computes what a chain of components inherits, in which each component extends the next. The chain is
// finite, even if there are cycles (MOD-60).
func (b *book) inheritedIn(chain []*model.Component) (a ancestry) {
	above := chain[1:]
	if len(above) > 0 {
		a.from = append(a.from, ancestor{
			b.types.Exports(above[0]),
			func(full string) []string { return b.rootsIn(above, full) },
		})
	}

	for _, c := range above {
		a.order = append(a.order, c.Name)
	}

	for _, r := range chain[0].Facets {
		if f := b.types.Facet(r.Name); f != nil {
			a.from = append(a.from, b.ancestorOf(f))
			a.order = append(a.order, f.Name)
		}
	}

	return a
}

func (b *book) ancestorOf(f *model.Facet) ancestor {
	return ancestor{b.types.FacetExports(f), func(full string) []string { return b.rootsOfFacet(f, full) }}
}

// inheritedByFacet returns what a facet inherits from.
func (b *book) inheritedByFacet(f *model.Facet) ancestry {
	a := ancestry{facet: true}
	for _, r := range f.Extends {
		if up := b.types.Facet(r.Name); up != nil && up.Name != f.Name {
			a.from = append(a.from, b.ancestorOf(up))
		}
	}
	return a
}

// declarersInChain returns the types that declare a variable that the first component of a chain exports, sorted. It
// returns none if the component does not export the variable.
func (b *book) rootsIn(chain []*model.Component, full string) []string {
	c, a := chain[0], b.inheritedIn(chain)
	for _, v := range c.Exports {
		if isFull(full, c.Name, v.Name) {
			if roots := a.redeclared(v.Name); len(roots) > 0 {
				return roots
			}
			return []string{c.Name}
		}
	}

	if roots := a.roots(full); len(roots) > 0 {
		return roots
	}

	if prefix, local := model.SplitName(full); prefix == c.Name {
		if same := a.called(local); len(same) > 0 {
			return a.roots(same[0])
		}
	}

	return nil
}

// meansFullName reports whether a name, as written in the exports of the type owner, stands for the full name (MOD-70).
func isFull(full, owner, written string) bool {
	if n := len(full) - len(written); n > 0 {
		return n == len(owner)+1 && full[n-1] == '.' && full[:n-1] == owner &&
			full[n:] == written && model.FullName(owner, written) == full
	}
	return written == full && model.FullName(owner, written) == full
}

// declarersInFacet returns the types that declare a variable that a facet exports. It terminates, because a facet in a
// cycle exports nothing (MOD-60).
func (b *book) rootsOfFacet(f *model.Facet, full string) []string {
	if !exported(b.types.FacetExports(f), full) {
		return nil
	}

	if roots := b.inheritedByFacet(f).roots(full); len(roots) > 0 {
		return roots
	}

	return []string{f.Name}
}

// roots returns the types that declare a variable of an exporting type.
func (b *book) roots(owner, full string) []string {
	if c := b.types.Component(owner); c != nil {
		return b.rootsIn(b.types.Supers(c), full)
	}

	if f := b.types.Facet(owner); f != nil {
		return b.rootsOfFacet(f, full)
	}

	return nil
}

// variable returns the name of a variable that a type exports. If no type declares it, its owner is the prefix.
func (b *book) variable(owner, full string) Name {
	prefix, local := model.SplitName(full)
	if roots := b.roots(owner, full); len(roots) > 0 {
		return b.canonical(Name{Kind: Variable, Owner: roots[0], Text: local})
	}
	return Name{Kind: Variable, Owner: prefix, Text: local}
}

// canonicalVariable returns one name for all variables that a redeclaration joins. If a component overrides the
// variable a of two facets at once, both are the same variable from then on.
func (b *book) canonical(n Name) Name {
	if b.only {
		if n.Text == b.name.Text && slices.Contains(b.owners, n.Owner) {
			return b.name
		}
		return n
	}

	key := [2]string{n.Owner, n.Text}
	first, known := b.families[key]
	if !known {
		owners, _ := b.family(n.Owner, n.Text)
		first = owners[0]
		b.families[key] = first
	}

	n.Owner = first
	return n
}

// joinedOwners returns the types whose variables a redeclaration joins with the variable of owner, sorted and including
// owner. heirs holds all types that export one of these variables.
func (b *book) family(owner, local string) (owners []string, heirs map[string]bool) {
	heirs = map[string]bool{owner: true}
	owners = []string{owner}
	for k := 0; k < len(owners); k++ {
		for _, c := range b.heirsOf(owners[k], heirs) {
			for _, v := range c.Exports {
				if v.Name != local {
					continue
				}

				for _, root := range b.inheritedBy(c).redeclared(local) {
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
func (b *book) heirsOf(owner string, to map[string]bool) (heirs []*model.Component) {
	to[owner] = true
	if c := b.types.Component(owner); c != nil {
		heirs = b.types.Subs(c)
	} else if f := b.types.Facet(owner); f != nil {
		heirs = b.types.Members(f)
		for _, other := range b.types.Facets() {
			if len(other.Extends) > 0 && b.types.FacetExtends(other, f) {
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
func Owners(g langquery.Snapshot, n Name) []string {
	owners, _ := newBook(g).family(n.Owner, n.Text)
	return owners
}

// VariableOf returns the name of a variable that a type exports, inherited or not. If no type declares it, its owner is
// the prefix.
func VariableOf(g langquery.Snapshot, owner, full string) Name {
	return newBook(g).variable(owner, full)
}
