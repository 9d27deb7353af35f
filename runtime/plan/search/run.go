package search

import (
	"iter"
	"slices"

	"github.com/roboconf/workbench/model/rollout"
)

// searchRun is one depth-first search. It tries the least disruptive moves first, so it rarely has to backtrack.
type searchRun struct {
	*stateSpace
	goal state
	// budget is the amount of work that the search may still do.
	budget int
	// mustRoll is true for each group whose units must not stay down while other groups move.
	mustRoll []bool
	seen     map[string]bool
	// obstacles has the smallest move that each line has forbidden, by the index of the line.
	obstacles map[int]Obstacle
	moves     []Move
	// lastState is the state after moves, once they reach the goal.
	lastState state

	// keepsFloors is true while advanceAboveFloors runs.
	keepsFloors bool
}

// cloneState returns a copy of a state that the caller may change, and charges the work to the budget.
func (r *searchRun) cloneState(s state) state {
	r.budget -= r.costPerState
	return s.clone()
}

// search stops the groups that are marked First, and then searches for moves that reach the goal.
func (r *searchRun) search() Outcome {
	current := path{state: r.initialState()}
	for g, group := range r.Groups {
		if group.First && !r.ignored[g] {
			next, ok := r.stopUnits(current.state, g, group.Size)
			if !ok {
				return None
			}
			current = current.followedBy(next)
		}
	}

	switch {
	case r.visit(current):
		return Found
	case r.budget <= 0:
		return GaveUp
	}

	return None
}

// visit appends the moves of p to r.moves, and reports whether the goal can be reached from there. If it cannot, the
// moves are removed again.
func (r *searchRun) visit(p path) bool {
	key := p.key()
	if r.seen[key] {
		return false
	}

	r.seen[key] = true
	r.moves = append(r.moves, p.moves...)
	r.lastState = p.state

	if r.isGoalReached(p.state) {
		return true
	}

	for next := range r.successors(p.state) {
		if r.budget <= 0 {
			break
		}
		if r.visit(next) {
			return true
		}
	}

	r.moves = r.moves[:len(r.moves)-len(p.moves)]
	return false
}

// isGroupDone reports whether group g has nothing left to change in a state.
func (r *searchRun) isGroupDone(s state, g int) bool {
	group := &r.Groups[g]
	if r.ignored[g] || group.Change == Keep {
		return true
	}

	allStarted := group.Change == Remove || s.new[g] == group.Size
	return s.old[g] == 0 && allStarted
}

// isGoalReached reports whether all groups are done, and all members that can run at the end are started.
func (r *searchRun) isGoalReached(s state) bool {
	for m, g := range r.groupOf {
		stillDown := r.goal.up[m] && !s.up[m] && !r.ignored[g]
		if !r.isGroupDone(s, g) || stillDown {
			return false
		}
	}
	return true
}

// tactic proposes moves for group g in a state. It returns no moves if it does not apply.
type tactic func(s state, g int) path

// successors yields the paths that can follow a state, the best first.
func (r *searchRun) successors(s state) iter.Seq[path] {
	tactics := []tactic{
		r.onlyIfHarmless(r.advance), r.onlyIfHarmless(r.recreate),
		r.onlyIfHarmless(r.removeGroup), r.advanceFully, r.stopAll,
		r.advance, r.removeGroup, r.rollOne, r.startOne, r.stopOne,
	}

	if r.Floors != nil {
		tactics = slices.Insert(tactics, 0, r.onlyIfHarmless(r.advanceAboveFloors))
	}
	if r.AtOnce {
		tactics = slices.Insert(tactics, 0, r.onlyIfHarmless(r.addGroup), r.stopAll)
	}

	return func(yield func(path) bool) {
		unchanged := func(g int) bool { return !r.isGroupDone(s, g) }
		for _, propose := range tactics {
			for g := range r.Groups {
				if r.isGroupDone(s, g) || slices.ContainsFunc(r.Groups[g].Follows, unchanged) {
					continue
				}

				next := propose(s, g)
				if r.budget <= 0 {
					return
				}

				staysDown := r.mustRoll[g] && r.leavesWaiting(next, g)
				if len(next.moves) == 0 || staysDown {
					continue
				}

				if !yield(next) {
					return
				}
			}
		}
	}
}

// onlyIfHarmless limits a tactic to moves that leave no additional member stopped, and that stop no member because of a
// line.
func (r *searchRun) onlyIfHarmless(original tactic) tactic {
	return func(s state, g int) path {
		p := original(s, g)
		if len(p.moves) == 0 || p.stopsForLine {
			return path{}
		}

		for m, up := range p.up {
			isDown := !up && r.unitsWith(p.state, m).len() > 0
			causedByMoves := s.up[m] || r.groupOf[m] == g
			if isDown && causedByMoves {
				return path{}
			}
		}

		return p
	}
}

// countStartable returns the number of units of a group that are down and can be started.
func (r *searchRun) countStartable(s state, g int) int {
	if r.Groups[g].Change == Remove {
		return 0
	}
	return r.Groups[g].Size - s.old[g] - s.new[g]
}

// advance is the tactic that brings as many units as possible to the new version.
func (r *searchRun) advance(s state, g int) path {
	switch n := r.countStartable(s, g); {
	case r.Groups[g].Early && slices.Max(s.new) == 0:
		return r.removeGroup(s, g)
	case n > 0:
		return r.changeInBatches(r.startUnits, s, g, n, n)
	}
	return r.rollUnits(s, g, s.old[g])
}

// advanceFully is like advance, but returns no moves if advance would stop units that cannot start again yet.
func (r *searchRun) advanceFully(s state, g int) path {
	if p := r.advance(s, g); !r.leavesWaiting(p, g) {
		return p
	}
	return path{}
}

// leavesWaiting reports whether a path stops units of group g and leaves one of their members unable to start.
func (r *searchRun) leavesWaiting(p path, g int) bool {
	waits := func(m int) bool { return r.goal.up[m] && !p.up[m] }
	return len(p.moves) > 0 && p.moves[0].Down && slices.ContainsFunc(r.Groups[g].After, waits)
}

// rollUnits replaces or reloads up to n units of a group, batch by batch. It returns no moves for a removal, or while
// units of the group are down.
func (r *searchRun) rollUnits(s state, g, n int) path {
	switch group := &r.Groups[g]; {
	case group.Change == Remove || r.countStartable(s, g) > 0:
		return path{}
	case group.Change == Replace:
		return r.changeInBatches(r.replaceUnits, s, g, n, group.Batch)
	default:
		return r.changeInBatches(r.reloadUnits, s, g, n, group.Batch)
	}
}

// addGroup is the tactic that starts the units of a group that is added.
func (r *searchRun) addGroup(s state, g int) path {
	if r.Groups[g].Change != Add {
		return path{}
	}
	return r.advance(s, g)
}

// removeGroup is the tactic that stops the units of a group that is removed, batch by batch.
func (r *searchRun) removeGroup(s state, g int) path {
	if r.Groups[g].Change != Remove {
		return path{}
	}
	return r.changeInBatches(r.stopUnits, s, g, s.old[g], r.Groups[g].Batch)
}

// stopAll is the tactic that stops as many old units of a group as possible, without starting any.
func (r *searchRun) stopAll(s state, g int) path {
	if c := r.Groups[g].Change; c == Remove || c == Rerun || r.mustRoll[g] {
		return path{}
	}
	return r.changeInBatches(r.stopUnits, s, g, s.old[g], s.old[g])
}

// recreate is the tactic that stops all old units of a group, and then starts all of them with the new version.
func (r *searchRun) recreate(s state, g int) path {
	p := r.stopAll(s, g)
	if len(p.moves) == 0 || p.old[g] > 0 {
		return path{}
	}

	p = p.followedBy(r.advance(p.state, g))
	if !r.isGroupDone(p.state, g) {
		return path{}
	}

	return p
}

// Only the first new unit and the last old unit of a group matter for imports and for "never". The numbers in between
// matter only for "at least" and "at most". The following tactics therefore go unit by unit only where such a line
// counts several changing groups.

// rollOne is the tactic that changes the next unit of a group or, where the numbers do not matter, all old units but
// the last.
func (r *searchRun) rollOne(s state, g int) path {
	if s.new[g] == 0 || r.sharesLimit(g) {
		return r.rollUnits(s, g, 1)
	}
	return r.rollUnits(s, g, s.old[g]-1)
}

// startOne is the tactic that starts one unit of a group that is down.
func (r *searchRun) startOne(s state, g int) path {
	if s.new[g] > 0 && !r.sharesLimit(g) {
		return path{}
	}
	return r.changeInBatches(r.startUnits, s, g, min(1, r.countStartable(s, g)), 1)
}

// stopOne is the tactic that stops one old unit of a group.
func (r *searchRun) stopOne(s state, g int) path {
	if r.Groups[g].Change == Rerun || r.mustRoll[g] || !r.sharesLimit(g) {
		return path{}
	}
	return r.changeInBatches(r.stopUnits, s, g, min(1, s.old[g]), 1)
}

// sharesLimit reports whether an "at least" or "at most" line counts group g together with another group that changes.
func (r *searchRun) sharesLimit(g int) bool {
	isOwn := func(m int) bool { return r.groupOf[m] == g }
	isOtherChanging := func(m int) bool {
		return !isOwn(m) &&
			!r.ignored[r.groupOf[m]] && r.Groups[r.groupOf[m]].Change != Keep
	}
	return slices.ContainsFunc(r.invariants, func(l invariant) bool {
		return l.Kind <= rollout.AtMost && slices.ContainsFunc(l.subject, isOwn) &&
			slices.ContainsFunc(l.subject, isOtherChanging)
	})
}
