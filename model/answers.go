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
		return compareFullName(v.Name, prefix, name)
	})

	if i.Name != "*" {
		return found
	}

	return at < len(exports) && hasPrefix(exports[at].Name, i.Prefix)
}

// compareFullName compares full with prefix + "." + name, without allocating that string.
func compareFullName(full, prefix, name string) int {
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
	if r := g.componentRank.get(i.Prefix); r != noRank && Answered(g.exports[r], i) {
		return true
	}
	f := g.facetRank.get(i.Prefix)
	return f != noRank && slices.ContainsFunc(g.members[f], func(m int32) bool { return Answered(g.exports[m], i) })
}

// faultyImport is an import that a check must report, because no component exports it or because its own component
// does.
type faultyImport struct {
	// owner is the rank of the importing component.
	owner int32
	// index is the position of the import among the imports of the component.
	index int
	// isSelfImport is true if the import is mandatory and its own component exports it (MOD-142). Otherwise no
	// component exports it.
	isSelfImport bool
}

func (g *Graph) findFaultyImports() (list []faultyImport) {
	for r := range g.sorted {
		list = g.appendFaultyImports(list, int32(r))
	}
	return list
}

// appendFaultyImports appends the faulty imports of the component with rank r to list.
func (g *Graph) appendFaultyImports(list []faultyImport, r int32) []faultyImport {
	for k, i := range g.imports[r] {
		if i.External {
			continue
		}

		if !i.Optional && Answered(g.exports[r], i) {
			list = append(list, faultyImport{r, k, true})
		} else if !g.Exported(i) {
			list = append(list, faultyImport{r, k, false})
		}
	}

	return list
}

// updateFaultyImports is like findFaultyImports for an updated graph, but searches only the touched components again.
// newRanks holds the new rank of each previous component, or is nil if the ranks have not changed.
func (g *Graph) updateFaultyImports(before []faultyImport, newRanks []int32) (list []faultyImport) {
	for _, o := range before {
		if newRanks != nil {
			o.owner = newRanks[o.owner]
		}
		if o.owner != noRank && !g.touched[o.owner] {
			list = append(list, o)
		}
	}

	for r, is := range g.touched {
		if is {
			list = g.appendFaultyImports(list, int32(r))
		}
	}

	slices.SortFunc(list, func(a, b faultyImport) int {
		return cmp.Or(cmp.Compare(a.owner, b.owner), cmp.Compare(a.index, b.index))
	})
	return list
}

// Asking is a component and one of its imports, which may be inherited.
type Asking struct {
	Component *Component
	Import    Import
}

// Unresolved returns the internal imports that no component exports, sorted by component (MOD-140).
func (g *Graph) Unresolved() []Asking { return g.listFaultyImports(false) }

// SelfImports returns the mandatory imports that the component itself exports, sorted by component (MOD-142).
func (g *Graph) SelfImports() []Asking { return g.listFaultyImports(true) }

// listFaultyImports returns the self-imports if self is true, and the unresolved imports otherwise.
func (g *Graph) listFaultyImports(self bool) (out []Asking) {
	for _, o := range g.faultyImports.get() {
		if o.isSelfImport == self {
			out = append(out, Asking{g.sorted[o.owner], g.imports[o.owner][o.index]})
		}
	}
	return out
}
