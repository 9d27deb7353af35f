package model

import (
	"cmp"
	"slices"
	"strings"
)

// Answered reports whether one of the exports, sorted by full name, satisfies the import (MOD-140).
func Answered(exports []Variable, i Import) bool {
	if len(exports) == 0 {
		return false
	}

	name := i.Name
	if name == "*" {
		name = ""
	}

	at, found := slices.BinarySearchFunc(exports, i.Prefix, func(v Variable, prefix string) int {
		return compareFull(v.Name, prefix, name)
	})

	if i.Name != "*" {
		return found
	}

	return at < len(exports) && hasPrefix(exports[at].Name, i.Prefix)
}

// compareFull compares full with prefix + "." + name, without allocating that string.
func compareFull(full, prefix, name string) int {
	n := min(len(full), len(prefix))
	if c := strings.Compare(full[:n], prefix[:n]); c != 0 {
		return c
	}

	if len(full) <= len(prefix) {
		return -1
	}

	if c := cmp.Compare(full[len(prefix)], '.'); c != 0 {
		return c
	}

	return strings.Compare(full[len(prefix)+1:], name)
}

// hasPrefix reports whether the full name of a variable has the prefix.
func hasPrefix(full, prefix string) bool {
	return len(full) > len(prefix) && full[len(prefix)] == '.' && full[:len(prefix)] == prefix
}

// Exported reports whether a component exports the variables of an internal import (MOD-140). The prefix of a
// variable is the name of the type that declares it, so the exporter is that component or a member of that facet.
func (g *Graph) Exported(i Import) bool {
	if r := g.rank.get(i.Prefix); r != none && Answered(g.exports[r], i) {
		return true
	}
	f := g.facetRank.get(i.Prefix)
	return f != none && slices.ContainsFunc(g.members[f], func(m int32) bool { return Answered(g.exports[m], i) })
}

// faultyImport is an import that a check must report, because no component exports it or because its own component
// does.
type open struct {
	// owner is the rank of the importing component.
	owner int32
	// index is the position of the import among the imports of the component.
	at int
	// isSelfImport is true if the import is mandatory and its own component exports it (MOD-142). Otherwise no
	// component exports it.
	self bool
}

func (g *Graph) findOpen() (list []open) {
	for r := range g.sorted {
		list = g.addOpen(list, int32(r))
	}
	return list
}

// appendFaultyImports appends the faulty imports of the component with rank r to list.
func (g *Graph) addOpen(list []open, r int32) []open {
	for k, i := range g.imports[r] {
		if i.External {
			continue
		}

		if !i.Optional && Answered(g.exports[r], i) {
			list = append(list, open{r, k, true})
		} else if !g.Exported(i) {
			list = append(list, open{r, k, false})
		}
	}

	return list
}

// updateFaultyImports is like findFaultyImports for an updated graph, but searches only the touched components again.
// newRanks holds the new rank of each previous component, or is nil if the ranks have not changed.
func (g *Graph) reopen(before []open, now []int32) (list []open) {
	for _, o := range before {
		if now != nil {
			o.owner = now[o.owner]
		}
		if o.owner != none && !g.touched[o.owner] {
			list = append(list, o)
		}
	}

	for r, is := range g.touched {
		if is {
			list = g.addOpen(list, int32(r))
		}
	}

	slices.SortFunc(list, func(a, b open) int { return cmp.Or(cmp.Compare(a.owner, b.owner), cmp.Compare(a.at, b.at)) })
	return list
}

// Asking is a component and one of its imports, which may be inherited.
type Asking struct {
	Component *Component
	Import    Import
}

// Unresolved returns the internal imports that no component exports, sorted by component (MOD-140).
func (g *Graph) Unresolved() []Asking { return g.asking(false) }

// SelfImports returns the mandatory imports that the component itself exports, sorted by component (MOD-142).
func (g *Graph) SelfImports() []Asking { return g.asking(true) }

// listFaultyImports returns the self-imports if self is true, and the unresolved imports otherwise.
func (g *Graph) asking(self bool) (out []Asking) {
	for _, o := range g.open.get() {
		if o.self == self {
			out = append(out, Asking{g.sorted[o.owner], g.imports[o.owner][o.at]})
		}
	}
	return out
}
