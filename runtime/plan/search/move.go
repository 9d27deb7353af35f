package search

import (
	"slices"
	"sort"

	"github.com/roboconf/workbench/model/rollout"
)

// path is a sequence of moves with the state that it leads to.
type path struct {
	state
	moves []Move
	// stopsForLine is true if the moves stop a member only because of a line.
	stopsForLine bool
}

// followedBy returns the path that consists of p and then next.
func (p path) followedBy(next path) path {
	return path{next.state, append(p.moves, next.moves...), p.stopsForLine || next.stopsForLine}
}

// batchFunc changes n units of group g. It reports whether the change keeps the invariants.
type batchFunc func(from state, g, n int) (path, bool)

// stopUnits is the batchFunc that stops n old units, and the members that depend on them.
func (r *searchRun) stopUnits(from state, g, n int) (path, bool) {
	s := r.cloneState(from)

	group := &r.Groups[g]
	move := Move{Group: g, Span: Span{group.Size - s.old[g], group.Size - s.old[g] + n}, Down: true}
	s.old[g] -= n

	var ownStops []Action
	for _, m := range group.Before {
		if s.up[m] {
			ownStops = append(ownStops, Action{m, move.Span})
			s.up[m] = s.old[g] > 0
		}
	}

	var byLine, ok bool
	if s.old[g] == 0 || group.Change == Reload {
		move.Stops, byLine = r.stopUnrunnable(from, s)
	}

	move.Below = r.brokenFloors(from, s, g)
	if r.keepsFloors && move.Below != nil {
		return path{}, false
	}

	move.Stops, ok = r.sortDependentsFirst(from, append(ownStops, move.Stops...))
	return path{s, []Move{move}, byLine}, ok && r.allowsMove(from, s, move)
}

// startUnits is the batchFunc that starts n units that are down, and the members that can run again then.
func (r *searchRun) startUnits(from state, g, n int) (path, bool) {
	s := r.cloneState(from)
	group := &r.Groups[g]

	move := Move{Group: g, Span: Span{s.new[g], s.new[g] + n}, Up: true}
	s.new[g] += n
	for _, m := range group.After {
		if s.up[m] {
			if !r.mayRun(s, m) { // The member is a job that has lost an import.
				return path{}, false
			}
			move.Starts = append(move.Starts, Action{m, move.Span})
		}
	}

	move.Starts = append(move.Starts, r.startRunnable(s, group.After)...)
	return path{state: s, moves: []Move{move}}, r.allowsMove(from, s, move)
}

// replaceUnits is the batchFunc that stops n old units and starts them with the new version. This takes a single move
// if the units need not wait for each other in between.
func (r *searchRun) replaceUnits(from state, g, n int) (path, bool) {
	first, ok := r.stopUnits(from, g, n)
	if !ok {
		return first, false
	}

	second, ok := r.startUnits(first.state, g, n)
	if !ok {
		return first.followedBy(second), false
	}
	if n > 1 && r.forbidsMixedBatch(from, second.state, g) {
		return first.followedBy(second), true
	}

	first.moves[0].Up = true
	first.moves[0].Starts = second.moves[0].Starts
	first.state = second.state

	return first, true
}

// reloadUnits is the batchFunc that changes n units while they serve. Each of these units has one member.
func (r *searchRun) reloadUnits(from state, g, n int) (path, bool) {
	s := r.cloneState(from)
	before := r.Groups[g].Before[0]
	after := r.Groups[g].After[0]
	move := Move{Group: g, Span: Span{s.new[g], s.new[g] + n}, Down: true, Up: true, Whole: true}
	move.OwnStops = []Action{{before, move.Span}}
	move.OwnStarts = []Action{{after, move.Span}}
	s.old[g] -= n
	s.new[g] += n
	s.up[before] = s.old[g] > 0
	s.up[after] = true

	stops, byLine := r.stopUnrunnable(from, s)
	stops, ok := r.sortDependentsFirst(from, stops)
	if !ok || !from.up[before] {
		return path{}, false
	}

	cannotRunYet := r.goal.up[after] && !r.mayRun(s, after)
	if cannotRunYet || !r.allowsMove(from, s, move) {
		return path{}, false
	}

	s.up[after] = r.isResolved(s, after)
	move.Stops = stops
	move.Starts = r.startRunnable(s, nil)

	ok = r.allowsMove(from, s, move)
	if ok && n != 1 {
		ok = !r.forbidsMixedBatch(from, s, g)
	}

	return path{s, []Move{move}, byLine}, ok
}

// forbidsMixedBatch reports whether a line is broken while one unit of a batch is already new and another unit is still
// old.
func (r *searchRun) forbidsMixedBatch(from, to state, g int) bool {
	mixed := to.clone()
	mixed.old[g] = from.old[g]
	for _, m := range r.Groups[g].Before {
		mixed.up[m] = from.up[m]
	}

	return slices.ContainsFunc(r.invariants, func(l invariant) bool {
		return l.Kind == rollout.NeverWith && r.excess(mixed, l) > 0
	})
}

// allowsMove reports whether a move makes no invariant worse. It also records in r.obstacles the smallest move that
// each line has forbidden.
func (r *searchRun) allowsMove(from, to state, move Move) bool {
	l := r.findWorsened(from, to)
	if l == nil {
		return true
	}

	if o := r.obstacles[l.index]; o.Move == nil || move.len() < o.Move.len() {
		forbidden := move
		r.obstacles[l.index] = Obstacle{Move: &forbidden, Count: r.countInstances(to, l.subject)}
	}

	return false
}

// changeInBatches applies change to at most remaining units of group g, in the largest batches that batchSize, the
// invariants and the stages allow.
func (r *searchRun) changeInBatches(change batchFunc, from state, g, remaining, batchSize int) path {
	all := path{state: from}
	for remaining > 0 {
		n := min(remaining, batchSize, r.unitsUntilStage(all.state, g))
		next, ok := change(all.state, g, n)
		if !ok {
			n = sort.Search(n-1, func(k int) bool {
				_, ok := change(all.state, g, k+1)
				return !ok
			})
			if n == 0 {
				break
			}

			next, _ = change(all.state, g, n)
			batchSize = n
		}

		all = all.followedBy(next)
		remaining -= n
	}

	return all
}

// unitsUntilStage returns how many more units of a group must become new to reach the next stage.
func (sp *stateSpace) unitsUntilStage(s state, g int) int {
	n := sp.Groups[g].Size
	for k, members := range sp.stageMembers {
		each := 0
		for _, m := range members {
			if sp.groupOf[m] == g {
				each++
			}
		}

		if missing := sp.Stages[k].Count - sp.countInstances(s, members).Running; missing > 0 && each > 0 {
			n = min(n, (missing+each-1)/each)
		}
	}

	return n
}

// sortDependentsFirst sorts stops so that no member outlasts what it needs, which is the reverse of an order in which
// the members could start. It returns false if they need each other.
func (sp *stateSpace) sortDependentsFirst(from state, stops []Action) (sorted []Action, ok bool) {
	if len(stops) < 2 {
		return stops, true
	}

	s := from.clone()
	for _, a := range stops {
		s.up[a.Member] = s.up[a.Member] && a.To < sp.unitsWith(from, a.Member).To
	}

	for len(stops) > 0 {
		at := slices.IndexFunc(stops, func(a Action) bool {
			return sp.mayRun(s, a.Member) ||
				!sp.mayRun(from, a.Member)
		})
		if at < 0 {
			return nil, false
		}
		s.up[stops[at].Member] = true
		sorted = append(sorted, stops[at])
		stops = slices.Delete(stops, at, at+1)
	}

	slices.Reverse(sorted)
	return sorted, true
}

// markWhole returns the move with Whole set if the members of the batch itself stop last and start first, and no line
// orders them. Otherwise it returns the move unchanged.
func (sp *stateSpace) markWhole(move Move) Move {
	group := &sp.Groups[move.Group]
	isOwn := func(m int) bool { return sp.groupOf[m] == move.Group }
	stops := len(move.Stops)
	starts := 0

	if move.Down {
		stops -= len(group.Before)
	}
	if move.Up {
		starts = len(group.After)
	}

	if move.Whole || stops < 0 || starts > len(move.Starts) {
		return move
	}

	for _, a := range slices.Concat(move.Stops[stops:], move.Starts[:starts]) {
		if !isOwn(a.Member) || a.Span != move.Span ||
			slices.ContainsFunc(slices.Concat(sp.guards[a.Member]...), isOwn) {
			return move
		}
	}

	move.OwnStops = move.Stops[stops:]
	move.OwnStarts = move.Starts[:starts]
	move.Stops = move.Stops[:stops]
	move.Starts = move.Starts[starts:]
	move.Whole = true

	return move
}
