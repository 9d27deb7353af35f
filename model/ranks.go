package model

import (
	"slices"
	"strings"
)

// rankTable maps the names of types to their ranks, which are their indexes in alphabetical order. If few names have
// changed, it reuses the map of a previous graph, because building a map costs more than the rest of an update.
type ranks struct {
	base map[string]int32
	// currentRanks holds the current rank for each rank in base, or noRank for a removed name. It is nil if the ranks
	// have not changed.
	moved []int32
	// extra holds the names that are not in base.
	extra map[string]int32
}

// maxExtra is the number of names outside the table above which a new table is built.
const maxExtra = 64

// get returns the rank of a name, or noRank if the name is unknown.
func (x *ranks) get(name string) int32 {
	if r, known := x.base[name]; known {
		if x.moved != nil {
			r = x.moved[r]
		}

		if r != none {
			return r
		}
	}

	if r, known := x.extra[name]; known {
		return r
	}

	return none
}

// rankedTypes holds components or facets together with their ranks.
type ranked[T any] struct {
	// declared lists the types in declaration order, with each name once. sorted lists them by rank.
	kept, sorted []T
	ranks        ranks
	// rankAt holds the rank of each element of declared.
	at []int32
}

// rankByName keeps the first declaration of each name and orders names alphabetically.
func rankByName[T any](all []T, name func(T) string) ranked[T] {
	x := ranked[T]{kept: make([]T, 0, len(all)), ranks: ranks{base: make(map[string]int32, len(all))}}
	names := make([]string, 0, len(all))
	for _, t := range all {
		n := name(t)
		x.ranks.base[n] = int32(len(names))
		if len(x.ranks.base) > len(names) {
			x.kept = append(x.kept, t)
			names = append(names, n)
		}
	}

	order := make([]int32, len(names))
	for i := range order {
		order[i] = int32(i)
	}

	slices.SortFunc(order, func(a, b int32) int { return strings.Compare(names[a], names[b]) })
	x.arrange(order)

	for i, n := range names {
		x.ranks.base[n] = x.at[i]
	}

	return x
}

// arrange assigns ranks to the declared types in the given order.
func (x *ranked[T]) arrange(order []int32) {
	x.sorted = make([]T, len(order))
	x.at = make([]int32, len(order))
	for r, i := range order {
		x.sorted[r] = x.kept[i]
		x.at[i] = int32(r)
	}
}

// rerank is like rankByName for an update, in which the types that had a rank keep their relative order. oldRanks holds
// the previous rank for each new rank, or noRank for a new name.
func (x ranked[T]) again(all []T, name func(T) string) (y ranked[T], was []int32) {
	y.kept = make([]T, 0, len(all))
	had := make([]int32, 0, len(all))

	slots := make([]int32, len(x.sorted)) // For each previous rank, this holds the position among the declared types.
	for r := range slots {
		slots[r] = none
	}

	fresh := make(map[string]int32)
	for i, t := range all {
		w := x.rankOf(i, len(all), name(t), name)
		switch _, again := fresh[name(t)]; {
		case w == none && again, w != none && slots[w] != none:
			continue // declared twice
		case w == none:
			fresh[name(t)] = int32(len(had))
		default:
			slots[w] = int32(len(had))
		}

		y.kept = append(y.kept, t)
		had = append(had, w)
	}

	if len(fresh)+len(x.ranks.extra) > maxExtra {
		y = rankByName(all, name)
		was = make([]int32, len(y.sorted))
		for r, t := range y.sorted {
			was[r] = x.ranks.get(name(t))
		}
		return y, was
	}

	y.arrange(between(slots, fresh, func(i int32) string { return name(y.kept[i]) }))
	was = make([]int32, len(had))
	for i, w := range had {
		was[y.at[i]] = w
	}

	y.ranks = x.ranks.move(was, len(x.sorted), fresh, y.at)
	return y, was
}

// rankOf returns the rank of the i-th of n declarations. It first tries the same position in the previous graph,
// counted from the start or from the end.
func (x *ranked[T]) rankOf(i, n int, wanted string, name func(T) string) int32 {
	if i < len(x.kept) && name(x.kept[i]) == wanted {
		return x.at[i]
	}

	if k := i + len(x.kept) - n; k >= 0 && k < len(x.kept) && name(x.kept[k]) == wanted {
		return x.at[k]
	}

	return x.ranks.get(wanted)
}

// insertNewNames returns the alphabetical order of all types, by inserting the new names among the names that keep
// their order.
func between(slots []int32, fresh map[string]int32, name func(int32) string) (order []int32) {
	var added []int32
	for _, i := range fresh { // the order does not matter, because the list is sorted below
		added = append(added, i)
	}

	slices.SortFunc(added, func(a, b int32) int { return strings.Compare(name(a), name(b)) })
	order = make([]int32, 0, len(slots)+len(added))
	for _, i := range slots {
		if i == none {
			continue
		}

		for len(added) > 0 && name(added[0]) < name(i) {
			order = append(order, added[0])
			added = added[1:]
		}

		order = append(order, i)
	}

	return append(order, added...)
}

// remap returns a table that maps names to their current ranks.
func (x *ranks) move(was []int32, before int, fresh map[string]int32, at []int32) ranks {
	now := make([]int32, before)
	for w := range now {
		now[w] = none
	}

	for r, w := range was {
		if w != none {
			now[w] = int32(r)
		}
	}

	y := ranks{base: x.base, moved: make([]int32, len(x.base)), extra: make(map[string]int32, len(x.extra)+len(fresh))}
	for b := range y.moved {
		w := int32(b)
		if x.moved != nil {
			w = x.moved[b]
		}

		y.moved[b] = none
		if w != none {
			y.moved[b] = now[w]
		}
	}

	for n, w := range x.extra {
		if now[w] != none {
			y.extra[n] = now[w]
		}
	}

	for n, i := range fresh {
		y.extra[n] = at[i]
	}

	return y
}
