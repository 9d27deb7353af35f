package checker

import (
	"slices"

	"github.com/roboconf/workbench/model/diag"
)

// Filter selects the findings to show.
type Filter struct {
	Level diag.Level  // the least serious level that is shown
	Codes []diag.Code // empty for all
	Max   int         // 0 for no limit
}

// Apply returns the results with their findings split into shown and hidden ones.
func (o Filter) Apply(all []Result) []Result {
	out := slices.Clone(all)
	for i := range out {
		out[i].Shown, out[i].Hidden = partition(out[i].Problems, o.matches)
	}

	if o.Max > 0 {
		keepMostSerious(out, o.Max)
	}

	return out
}

// partition partitions a list by a predicate.
func partition(list []diag.Problem, matches func(diag.Problem) bool) (yes, no []diag.Problem) {
	for _, p := range list {
		if matches(p) {
			yes = append(yes, p)
		} else {
			no = append(no, p)
		}
	}

	return yes, no
}

// matches reports whether a finding passes --level and --code.
func (o Filter) matches(p diag.Problem) bool {
	return p.Level() <= o.Level && (len(o.Codes) == 0 || slices.Contains(o.Codes, p.Code))
}

// keepMostSerious keeps the n most serious findings in Shown, in their order, and moves the others to OverLimit. It
// modifies the results in place.
func keepMostSerious(all []Result, n int) {
	room := [3]int{}
	for level := range room {
		room[level] = n
		for _, c := range all {
			n -= min(n, countLevel(c.Shown, diag.Level(level)))
		}
	}

	for i := range all {
		all[i].Shown, all[i].OverLimit = partition(all[i].Shown, func(p diag.Problem) bool {
			room[p.Level()]--
			return room[p.Level()] >= 0
		})
	}
}

// countLevel counts the findings of a level.
func countLevel(list []diag.Problem, level diag.Level) (n int) {
	for _, p := range list {
		if p.Level() == level {
			n++
		}
	}
	return n
}
