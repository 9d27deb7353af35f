package model

import (
	"slices"
	"strings"
)

// rankTable maps the names of types to their ranks, which are their indexes in alphabetical order. If few names have
// changed, it reuses the map of a previous graph, because building a map costs more than the rest of an update.
type rankTable struct {
	base map[string]int32
	// currentRanks holds the current rank for each rank in base, or noRank for a removed name. It is nil if the ranks
	// have not changed.
	currentRanks []int32
	// extra holds the names that are not in base.
	extra map[string]int32
}

// maxExtra is the number of names outside the table above which a new table is built.
const maxExtra = 64

// get returns the rank of a name, or noRank if the name is unknown.
func (x *rankTable) get(name string) int32 {
	if r, known := x.base[name]; known {
		if x.currentRanks != nil {
			r = x.currentRanks[r]
		}

		if r != noRank {
			return r
		}
	}

	if r, known := x.extra[name]; known {
		return r
	}

	return noRank
}

// rankedTypes holds components or facets together with their ranks.
type rankedTypes[T any] struct {
	// declared lists the types in declaration order, with each name once. sorted lists them by rank.
	declared, sorted []T
	ranks            rankTable
	// rankAt holds the rank of each element of declared.
	rankAt []int32
}

// rankByName keeps the first declaration of each name and orders names alphabetically.
func rankByName[T any](all []T, name func(T) string) rankedTypes[T] {
	x := rankedTypes[T]{declared: make([]T, 0, len(all)), ranks: rankTable{base: make(map[string]int32, len(all))}}
	names := make([]string, 0, len(all))
	for _, t := range all {
		n := name(t)
		x.ranks.base[n] = int32(len(names))
		if len(x.ranks.base) > len(names) {
			x.declared = append(x.declared, t)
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
		x.ranks.base[n] = x.rankAt[i]
	}

	return x
}

// arrange assigns ranks to the declared types in the given order.
func (x *rankedTypes[T]) arrange(order []int32) {
	x.sorted = make([]T, len(order))
	x.rankAt = make([]int32, len(order))
	for r, i := range order {
		x.sorted[r] = x.declared[i]
		x.rankAt[i] = int32(r)
	}
}

// rerank is like rankByName for an update, in which the types that had a rank keep their relative order. oldRanks holds
// the previous rank for each new rank, or noRank for a new name.
func (x rankedTypes[T]) rerank(all []T, name func(T) string) (y rankedTypes[T], oldRanks []int32) {
	y.declared = make([]T, 0, len(all))
	had := make([]int32, 0, len(all))

	slots := make([]int32, len(x.sorted)) // For each previous rank, this holds the position among the declared types.
	for r := range slots {
		slots[r] = noRank
	}

	fresh := make(map[string]int32)
	for i, t := range all {
		w := x.rankOf(i, len(all), name(t), name)
		switch _, again := fresh[name(t)]; {
		case w == noRank && again, w != noRank && slots[w] != noRank:
			continue // declared twice
		case w == noRank:
			fresh[name(t)] = int32(len(had))
		default:
			slots[w] = int32(len(had))
		}

		y.declared = append(y.declared, t)
		had = append(had, w)
	}

	if len(fresh)+len(x.ranks.extra) > maxExtra {
		y = rankByName(all, name)
		oldRanks = make([]int32, len(y.sorted))
		for r, t := range y.sorted {
			oldRanks[r] = x.ranks.get(name(t))
		}
		return y, oldRanks
	}

	y.arrange(insertNewNames(slots, fresh, func(i int32) string { return name(y.declared[i]) }))
	oldRanks = make([]int32, len(had))
	for i, w := range had {
		oldRanks[y.rankAt[i]] = w
	}

	y.ranks = x.ranks.remap(oldRanks, len(x.sorted), fresh, y.rankAt)
	return y, oldRanks
}

// rankOf returns the rank of the i-th of n declarations. It first tries the same position in the previous graph,
// counted from the start or from the end.
func (x *rankedTypes[T]) rankOf(i, n int, wanted string, name func(T) string) int32 {
	if i < len(x.declared) && name(x.declared[i]) == wanted {
		return x.rankAt[i]
	}

	if k := i + len(x.declared) - n; k >= 0 && k < len(x.declared) && name(x.declared[k]) == wanted {
		return x.rankAt[k]
	}

	return x.ranks.get(wanted)
}

// insertNewNames returns the alphabetical order of all types, by inserting the new names among the names that keep
// their order.
func insertNewNames(slots []int32, fresh map[string]int32, name func(int32) string) (order []int32) {
	var added []int32
	for _, i := range fresh { // the order does not matter, because the list is sorted below
		added = append(added, i)
	}

	slices.SortFunc(added, func(a, b int32) int { return strings.Compare(name(a), name(b)) })
	order = make([]int32, 0, len(slots)+len(added))
	for _, i := range slots {
		if i == noRank {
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
func (x *rankTable) remap(oldRanks []int32, before int, fresh map[string]int32, at []int32) rankTable {
	now := make([]int32, before)
	for w := range now {
		now[w] = noRank
	}

	for r, w := range oldRanks {
		if w != noRank {
			now[w] = int32(r)
		}
	}

	y := rankTable{
		base:         x.base,
		currentRanks: make([]int32, len(x.base)),
		extra:        make(map[string]int32, len(x.extra)+len(fresh)),
	}
	for b := range y.currentRanks {
		w := int32(b)
		if x.currentRanks != nil {
			w = x.currentRanks[b]
		}

		y.currentRanks[b] = noRank
		if w != noRank {
			y.currentRanks[b] = now[w]
		}
	}

	for n, w := range x.extra {
		if now[w] != noRank {
			y.extra[n] = now[w]
		}
	}

	for n, i := range fresh {
		y.extra[n] = at[i]
	}

	return y
}
