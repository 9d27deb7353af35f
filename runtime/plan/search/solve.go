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
	budget int
}

// Solve returns moves that make no invariant worse than it already is. If there are no such moves, it returns the
// smallest set of lines that prevents them.
func Solve(p *Problem) Result {
	s := &solver{Problem: p, goal: finalState(p)}
	lines := make([]int, len(p.Lines))
	for k := range lines {
		lines[k] = k
	}

	r := s.newRun(lines, nil)
	if l := r.findWorsened(r.initialState(), s.goal); l != nil {
		o := Obstacle{Line: l.index, AtEnd: true, Count: r.countInstances(s.goal, l.subject)}
		return Result{Outcome: None, Conflict: []Obstacle{o}}
	}

	for _, g := range p.Groups {
		if g.Change != Keep {
			r.budget += statesPerUnit * g.Size * r.costPerState
		}
	}

	budget := r.budget
	outcome := r.search()
	if outcome == GaveUp {
		if part := s.findUnsolvablePart(r.stateSpace); part != nil {
			return s.minimizeConflict(part)
		}
		r = s.newRun(lines, nil)
		r.budget = budget + largeBudget
		outcome = r.search()
	}

	switch outcome {
	case None:
		return s.minimizeConflict(r)
	case GaveUp:
		return Result{Outcome: GaveUp}
	}

	return s.withFewerStops(r).buildResult()
}

// newRun returns a search that keeps the lines with the given indexes, and does not move the ignored groups.
func (s *solver) newRun(lines []int, ignored []bool) *searchRun {
	r := &searchRun{
		stateSpace: newStateSpace(s.Problem, lines),
		goal:       s.goal,
		budget:     smallBudget,
		mustRoll:   make([]bool, len(s.Groups)),
		seen:       map[string]bool{},
		obstacles:  map[int]Obstacle{},
	}

	copy(r.ignored, ignored)
	return r
}

// runSearch runs a search, and charges its work to the budget of the current task.
func (s *solver) runSearch(r *searchRun) Outcome {
	const setupCost = 10 // Setting up a search costs as much as this number of states.
	outcome := r.search()
	s.budget -= smallBudget - r.budget + setupCost*r.costPerState
	return outcome
}

// lineIndexes returns the indexes in Problem.Lines of the invariants of the space.
func (sp *stateSpace) lineIndexes() (lines []int) {
	for _, l := range sp.invariants {
		lines = append(lines, l.index)
	}
	return lines
}

// buildResult returns the Result of a successful search.
func (r *searchRun) buildResult() (result Result) {
	for _, move := range r.moves {
		result.Moves = append(result.Moves, r.markWhole(move))
	}

	for m, up := range r.lastState.up {
		if !up && r.unitsWith(r.lastState, m).len() > 0 {
			result.Unresolved = append(result.Unresolved, m)
		}
	}

	return result
}

// withFewerStops improves a successful search by searching again for each group that stays down for a while. The first
// order that is found may stop a group that only had to wait.
func (s *solver) withFewerStops(best *searchRun) *searchRun {
	s.budget = largeBudget
	for g, group := range s.Groups {
		if s.AtOnce || s.budget <= 0 {
			continue
		}

		stays := func(m Move) bool { return m.Group == g && !m.Up }
		if group.Change == Remove || !slices.ContainsFunc(best.moves, stays) {
			continue
		}

		r := s.newRun(best.lineIndexes(), nil)
		copy(r.mustRoll, best.mustRoll)
		r.mustRoll[g] = true

		if s.runSearch(r) == Found {
			best = r
		}
	}

	return best
}

// findUnsolvablePart returns a search that fails although it ignores most groups, which proves that the whole problem
// has no order either. It returns nil if it finds no such search. It tries each group alone, and then with more and
// more of the groups that share a line with it.
func (s *solver) findUnsolvablePart(whole *stateSpace) *searchRun {
	const maxDistance = 4
	s.budget = largeBudget

	start := whole.initialState()
	holding := slices.DeleteFunc(whole.lineIndexes(), func(k int) bool {
		return whole.excess(start, whole.invariants[k]) > 0
	})
	for distance := range maxDistance {
		for g, group := range s.Groups {
			if group.Change == Keep || s.budget <= 0 {
				continue
			}

			if r := s.newRun(holding, whole.groupsBeyond(g, distance)); s.runSearch(r) == None {
				return r
			}
		}
	}

	return nil
}

// groupsBeyond returns, for each group, whether more than distance lines separate it from group g.
func (sp *stateSpace) groupsBeyond(g, distance int) []bool {
	far := slices.Repeat([]bool{true}, len(sp.Groups))
	far[g] = false
	for range distance {
		before := slices.Clone(far)
		for _, l := range sp.invariants {
			members := slices.Concat(l.subject, l.other)
			if slices.ContainsFunc(members, func(m int) bool { return !before[sp.groupOf[m]] }) {
				for _, m := range members {
					far[sp.groupOf[m]] = false
				}
			}
		}
	}

	return far
}

// minimizeConflict reduces the lines of a failed search to a smallest set that still fails. It first drops one line
// after the other, and then looks for a smaller set among all subsets.
func (s *solver) minimizeConflict(failed *searchRun) Result {
	s.budget = largeBudget
	all := failed.lineIndexes()
	fails := func(lines []int) bool {
		r := s.newRun(lines, failed.ignored)
		if s.budget <= 0 || s.runSearch(r) != None {
			return false
		}

		failed = r
		return true
	}

	for _, drop := range slices.Backward(all) {
		fails(slices.DeleteFunc(failed.lineIndexes(), func(k int) bool { return k == drop }))
	}

	for size := 1; size < len(failed.invariants); size++ {
		for lines := range subsetsOfSize(all, size) {
			if s.budget <= 0 || fails(lines) {
				break
			}
		}
	}

	result := Result{Outcome: None}
	for _, k := range failed.lineIndexes() {
		o := failed.obstacles[k]
		o.Line = k
		result.Conflict = append(result.Conflict, o)
	}

	return result
}

// subsetsOfSize yields the subsets of list that have size elements.
func subsetsOfSize(list []int, size int) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		if size == 0 {
			yield(nil)
			return
		}

		for k := size - 1; k < len(list); k++ {
			for rest := range subsetsOfSize(list[:k], size-1) {
				if !yield(append(rest, list[k])) {
					return
				}
			}
		}
	}
}
