package search

import (
	"iter"
	"slices"
)

// Budgets count the members that the search looks at instead of time, so that every host gives the same answer.
const (
	// stateCost is the cost of a state without members.
	stateCost   = 40
	smallBudget = 1_000_000
	largeBudget = 20_000_000
	// statesPerUnit is enough for a search that never backtracks. It is added to the budget of the first search.
	statesPerUnit = 8
)

// solver runs several searches for one problem.
type solver struct {
	*Problem
	goal state
	// budget is the amount of work that is left for the current task, which may run several searches.
	work int
}

// Solve returns moves that make no invariant worse than it already is. If there are no such moves, it returns the
// smallest set of lines that prevents them.
func Solve(p *Problem) Result {
	v := &solver{Problem: p, goal: end(p)}
	lines := make([]int, len(p.Lines))
	for k := range lines {
		lines[k] = k
	}

	r := v.newRun(lines, nil)
	if l := r.worse(r.start(), v.goal); l != nil {
		o := Obstacle{Line: l.index, AtEnd: true, Count: r.count(v.goal, l.subject)}
		return Result{Outcome: None, Conflict: []Obstacle{o}}
	}

	for _, g := range p.Groups {
		if g.Change != Keep {
			r.work += statesPerUnit * g.Size * r.size
		}
	}

	budget := r.work
	outcome := r.search()
	if outcome == GaveUp {
		if part := v.unsolvablePart(r.space); part != nil {
			return v.conflict(part)
		}
		r = v.newRun(lines, nil)
		r.work = budget + largeBudget
		outcome = r.search()
	}

	switch outcome {
	case None:
		return v.conflict(r)
	case GaveUp:
		return Result{Outcome: GaveUp}
	}

	return v.withFewerStops(r).result()
}

// newRun returns a search that keeps the lines with the given indexes, and does not move the ignored groups.
func (v *solver) newRun(lines []int, ignored []bool) *run {
	r := &run{
		space:     newSpace(v.Problem, lines),
		goal:      v.goal,
		work:      smallBudget,
		rolling:   make([]bool, len(v.Groups)),
		seen:      map[string]bool{},
		obstacles: map[int]Obstacle{},
	}

	copy(r.ignored, ignored)
	return r
}

// runSearch runs a search, and charges its work to the budget of the current task.
func (v *solver) try(r *run) Outcome {
	const setup = 10 // Setting up a search costs as much as this number of states.
	outcome := r.search()
	v.work -= smallBudget - r.work + setup*r.size
	return outcome
}

// lineIndexes returns the indexes in Problem.Lines of the invariants of the space.
func (x *space) lines() (lines []int) {
	for _, l := range x.invariants {
		lines = append(lines, l.index)
	}
	return lines
}

// buildResult returns the Result of a successful search.
func (r *run) result() (result Result) {
	for _, move := range r.moves {
		result.Moves = append(result.Moves, r.asWhole(move))
	}

	for m, up := range r.last.up {
		if !up && r.span(r.last, m).len() > 0 {
			result.Unresolved = append(result.Unresolved, m)
		}
	}

	return result
}

// withFewerStops improves a successful search by searching again for each group that stays down for a while. The first
// order that is found may stop a group that only had to wait.
func (v *solver) withFewerStops(best *run) *run {
	v.work = largeBudget
	for g, group := range v.Groups {
		if v.AtOnce || v.work <= 0 {
			continue
		}

		stays := func(m Move) bool { return m.Group == g && !m.Up }
		if group.Change == Remove || !slices.ContainsFunc(best.moves, stays) {
			continue
		}

		r := v.newRun(best.lines(), nil)
		copy(r.rolling, best.rolling)
		r.rolling[g] = true

		if v.try(r) == Found {
			best = r
		}
	}

	return best
}

// findUnsolvablePart returns a search that fails although it ignores most groups, which proves that the whole problem
// has no order either. It returns nil if it finds no such search. It tries each group alone, and then with more and
// more of the groups that share a line with it.
func (v *solver) unsolvablePart(whole *space) *run {
	const widest = 4
	v.work = largeBudget

	start := whole.start()
	holding := slices.DeleteFunc(whole.lines(), func(k int) bool {
		return whole.excess(start, whole.invariants[k]) > 0
	})
	for distance := range widest {
		for g, group := range v.Groups {
			if group.Change == Keep || v.work <= 0 {
				continue
			}

			if r := v.newRun(holding, whole.beyond(g, distance)); v.try(r) == None {
				return r
			}
		}
	}

	return nil
}

// groupsBeyond returns, for each group, whether more than distance lines separate it from group g.
func (x *space) beyond(g, distance int) []bool {
	far := slices.Repeat([]bool{true}, len(x.Groups))
	far[g] = false
	for range distance {
		before := slices.Clone(far)
		for _, l := range x.invariants {
			members := slices.Concat(l.subject, l.other)
			if slices.ContainsFunc(members, func(m int) bool { return !before[x.group[m]] }) {
				for _, m := range members {
					far[x.group[m]] = false
				}
			}
		}
	}

	return far
}

// minimizeConflict reduces the lines of a failed search to a smallest set that still fails. It first drops one line
// after the other, and then looks for a smaller set among all subsets.
func (v *solver) conflict(failed *run) Result {
	v.work = largeBudget
	all := failed.lines()
	fails := func(lines []int) bool {
		r := v.newRun(lines, failed.ignored)
		if v.work <= 0 || v.try(r) != None {
			return false
		}

		failed = r
		return true
	}

	for _, drop := range slices.Backward(all) {
		fails(slices.DeleteFunc(failed.lines(), func(k int) bool { return k == drop }))
	}

	for size := 1; size < len(failed.invariants); size++ {
		for lines := range subsets(all, size) {
			if v.work <= 0 || fails(lines) {
				break
			}
		}
	}

	result := Result{Outcome: None}
	for _, k := range failed.lines() {
		o := failed.obstacles[k]
		o.Line = k
		result.Conflict = append(result.Conflict, o)
	}

	return result
}

// subsetsOfSize yields the subsets of list that have size elements.
func subsets(list []int, size int) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		if size == 0 {
			yield(nil)
			return
		}

		for k := size - 1; k < len(list); k++ {
			for rest := range subsets(list[:k], size-1) {
				if !yield(append(rest, list[k])) {
					return
				}
			}
		}
	}
}
