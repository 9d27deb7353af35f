package check

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// checkSimilarTypes reports types whose names differ only in letter case.
func checkSimilarTypes(s *checker) (found []diag.Problem) {
	components := s.graph.Components()
	facets := s.graph.Facets()
	f := newCaseFoldSet(len(components) + len(facets))
	origin := func(k int) (string, *model.Origin) {
		if k < len(components) {
			return components[k].Name, &components[k].Origin
		}
		g := facets[k-len(components)]
		return g.Name, &g.Origin
	}

	for k := range len(components) + len(facets) {
		name, o := origin(k)
		j := f.add(name, k, func(k int) string {
			other, _ := origin(k)
			return other
		})
		if j < 0 {
			continue
		}

		other, first := origin(j)
		if isDeclaredInOrder(first, o) {
			found = append(found, similarNameProblem(name, o.Place(o.Name), other, first.Place(first.Name)))
		} else {
			found = append(found, similarNameProblem(other, first.Place(first.Name), name, o.Place(o.Name)))
		}
	}

	return found
}

// isDeclaredInOrder reports whether b is declared after a. For different files, the order of reading counts.
func isDeclaredInOrder(a, b *model.Origin) bool { return a.File != b.File || a.Base <= b.Base }

// similarNameProblem returns the finding for two names that differ only in letter case. It is placed on the second
// name.
func similarNameProblem(name string, at source.Place, other string, first source.Place) diag.Problem {
	p := problemOnWord(diag.XSimilarNames, name, at, detail(diag.KindName, name), detail(diag.KindConflicting, other))
	p.Related = relatedPlace(first, diag.Say("%s is declared here", other))
	return p
}

// checkSimilarVariables reports variables of one type whose names differ only in letter case.
func checkSimilarVariables(s *checker, owner string, o *model.Origin, list []model.Variable) (found []diag.Problem) {
	const few = 16
	if len(list) > few {
		f := newCaseFoldSet(len(list))
		for k, v := range list {
			if j := f.add(v.Name, k, func(k int) string { return list[k].Name }); j >= 0 {
				found = append(found, similarVariablesProblem(owner, o, list[j], v))
			}
		}
		return found
	}

	for k := range list {
		for j := range k {
			a := list[j].Name
			b := list[k].Name
			if len(a) == len(b) && a != b && strings.EqualFold(a, b) {
				found = append(found, similarVariablesProblem(owner, o, list[j], list[k]))
				break
			}
		}
	}

	return found
}

func similarVariablesProblem(owner string, o *model.Origin, first, second model.Variable) diag.Problem {
	p := similarNameProblem(second.Name, o.Place(second.Span), first.Name, o.Place(first.Span))
	p.On = owner
	return p
}

// checkSimilarSiblings reports instances with the same parent whose names differ only in letter case.
func checkSimilarSiblings(s *checker) (found []diag.Problem) {
	const few = 8
	byParent := make([][]int, len(s.instances)+1)
	for k := range s.instances {
		byParent[s.instances[k].parent+1] = append(byParent[s.instances[k].parent+1], k)
	}

	for _, level := range byParent {
		if len(level) <= few {
			for n, k := range level {
				for _, j := range level[:n] {
					a := s.instances[j].Name
					b := s.instances[k].Name
					if len(a) == len(b) &&
						a != b && strings.EqualFold(a, b) {
						found = append(found, s.similarInstancesProblem(j, k))
						break
					}
				}
			}

			continue
		}

		f := newCaseFoldSet(len(level))
		for n, k := range level {
			if j := f.add(s.instances[k].Name, n, func(n int) string { return s.instances[level[n]].Name }); j >= 0 {
				found = append(found, s.similarInstancesProblem(level[j], k))
			}
		}
	}

	return found
}

func (s *checker) similarInstancesProblem(first, second int) diag.Problem {
	a := s.instances[first]
	b := s.instances[second]
	p := similarNameProblem(b.Name, b.Place(b.NameSpan), a.Name, a.Place(a.NameSpan))
	p.On = s.instancePath(second)
	return p
}

// caseFoldSet is a hash set that finds names which differ only in letter case, without allocating converted strings.
type caseFoldSet struct {
	// slots holds the index of a name plus one, or 0 for a free slot.
	slots []int32
}

func newCaseFoldSet(n int) *caseFoldSet {
	size := 16
	for size < 2*n {
		size *= 2
	}
	return &caseFoldSet{slots: make([]int32, size)}
}

// add adds the name at a position. It returns the position of an earlier name that differs only in letter case, or -1.
func (f *caseFoldSet) add(name string, at int, nameAt func(int) string) int {
	mask := uint32(len(f.slots) - 1)
	for h := foldedHash(name) & mask; ; h = (h + 1) & mask {
		k := int(f.slots[h]) - 1
		if k < 0 {
			f.slots[h] = int32(at) + 1
			return -1
		}

		if other := nameAt(k); len(other) == len(name) && strings.EqualFold(other, name) {
			if other == name {
				return -1 // An exact duplicate is reported elsewhere.
			}
			return k
		}
	}
}

// foldedHash returns the same value for names that differ only in letter case (FNV-1a). Names are ASCII.
func foldedHash(s string) uint32 {
	h := uint32(2166136261)
	for i := range len(s) {
		h = (h ^ uint32(s[i]|0x20)) * 16777619
	}
	return h
}
