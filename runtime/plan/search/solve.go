package search

import (
	"iter"
	"slices"
)

// Budgets count members that are looked at, not time, so that every host gives the same answer.
const (
	stateCost   = 40 // of a state without members
	smallBudget = 1_000_000
	largeBudget = 20_000_000
	// statesPerUnit is enough for a search that never goes back. It is added to the budget of the first one.
	statesPerUnit = 8
)

// solver runs several searches for one problem.
type solver struct {
	*Problem
	goal state
	work int // what is left for the present task
}

// Solve returns moves that make no invariant worse than it is, or the fewest lines that allow none.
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

// try runs a search at the expense of the present task.
func (v *solver) try(r *run) Outcome {
	const setup = 10 // as much as so many states
	outcome := r.search()
	v.work -= smallBudget - r.work + setup*r.size
	return outcome
}

func (x *space) lines() (lines []int) {
	for _, l := range x.invariants {
		lines = append(lines, l.index)
	}
	return lines
}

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

// withFewerStops searches again for each group that stays down for a while, because the first order that is found may
// stop a group that only had to wait.
func (v *solver) withFewerStops(best *run) *run {
	v.work = largeBudget
	for g, group := range v.Groups {
		stays := func(m Move) bool { return m.Group == g && !m.Up }
		if v.AtOnce || v.work <= 0 || group.Change == Remove || !slices.ContainsFunc(best.moves, stays) {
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

// unsolvablePart returns a search that fails although it ignores most groups; nil if it finds none. Then the whole
// problem has no order either. It tries each group alone, then with more and more of those that share a line with it.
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

// beyond marks the groups that more than some lines separate from one group.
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

// conflict reduces the lines of a failed search. It drops one after the other, then looks for a smaller set among all.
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

// subsets returns the subsets of a list that have a size.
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
