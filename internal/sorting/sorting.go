// Package sorting sorts like the package slices, with one copy of the algorithms in the program.
//
// slices.SortFunc adds about 20 kB for each type of element. It is faster, so it stays where benchmarks depend on it.
package sorting

import (
	"iter"
	"slices"
	"sort"
)

// SortFunc is [slices.SortFunc].
func SortFunc[E any](s []E, compare func(a, b E) int) {
	sort.Slice(s, func(i, j int) bool { return compare(s[i], s[j]) < 0 })
}

// SortStableFunc is [slices.SortStableFunc].
func SortStableFunc[E any](s []E, compare func(a, b E) int) {
	sort.SliceStable(s, func(i, j int) bool { return compare(s[i], s[j]) < 0 })
}

// SortedFunc is [slices.SortedFunc].
func SortedFunc[E any](all iter.Seq[E], compare func(a, b E) int) []E {
	s := slices.Collect(all)
	SortFunc(s, compare)
	return s
}
