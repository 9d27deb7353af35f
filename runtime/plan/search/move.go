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
	byLine bool
}

// followedBy returns the path that consists of p and then next.
func (p path) then(next path) path {
	return path{next.state, append(p.moves, next.moves...), p.byLine || next.byLine}
}

// batchFunc changes n units of group g. It reports whether the change keeps the invariants.
type batchFunc func(from state, g, n int) (path, bool)

// stopUnits is the batchFunc that stops n old units, and the members that depend on them.
func (r *run) down(from state, g, n int) (path, bool) {
	s := r.copy(from)

	group := &r.Groups[g]
	move := Move{Group: g, Span: Span{group.Size - s.old[g], group.Size - s.old[g] + n}, Down: true}
	s.old[g] -= n

	var own []Action
	for _, m := range group.Before {
		if s.up[m] {
			own = append(own, Action{m, move.Span})
			s.up[m] = s.old[g] > 0
		}
	}

	var byLine, ok bool
	if s.old[g] == 0 || group.Change == Reload {
		move.Stops, byLine = r.lower(from, s)
	}

	move.Below = r.below(from, s, g)
	if r.keepsFloors && move.Below != nil {
		return path{}, false
	}

	move.Stops, ok = r.dependentsFirst(from, append(own, move.Stops...))
	return path{s, []Move{move}, byLine}, ok && r.allows(from, s, move)
}

// startUnits is the batchFunc that starts n units that are down, and the members that can run again then.
func (r *run) up(from state, g, n int) (path, bool) {
	s := r.copy(from)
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

	move.Starts = append(move.Starts, r.raise(s, group.After)...)
	return path{state: s, moves: []Move{move}}, r.allows(from, s, move)
}

// replaceUnits is the batchFunc that stops n old units and starts them with the new version. This takes a single move
// if the units need not wait for each other in between.
func (r *run) replace(from state, g, n int) (path, bool) {
	first, ok := r.down(from, g, n)
	if !ok {
		return first, false
	}

	second, ok := r.up(first.state, g, n)
	if !ok {
		return first.then(second), false
	}
	if n > 1 && r.overlaps(from, second.state, g) {
		return first.then(second), true
	}

	first.moves[0].Up = true
	first.moves[0].Starts = second.moves[0].Starts
	first.state = second.state

	return first, true
}

// reloadUnits is the batchFunc that changes n units while they serve. Each of these units has one member.
func (r *run) reload(from state, g, n int) (path, bool) {
	s := r.copy(from)
	before := r.Groups[g].Before[0]
	after := r.Groups[g].After[0]
	move := Move{Group: g, Span: Span{s.new[g], s.new[g] + n}, Down: true, Up: true, Whole: true}
	move.OwnStops = []Action{{before, move.Span}}
	move.OwnStarts = []Action{{after, move.Span}}
	s.old[g] -= n
	s.new[g] += n
	s.up[before] = s.old[g] > 0
	s.up[after] = true

	stops, byLine := r.lower(from, s)
	stops, ok := r.dependentsFirst(from, stops)
	if !ok || !from.up[before] {
		return path{}, false
	}

	cannotRunYet := r.goal.up[after] && !r.mayRun(s, after)
	if cannotRunYet || !r.allows(from, s, move) {
		return path{}, false
	}

	s.up[after] = r.resolved(s, after)
	move.Stops = stops
	move.Starts = r.raise(s, nil)

	ok = r.allows(from, s, move)
	if ok && n != 1 {
		ok = !r.overlaps(from, s, g)
	}

	return path{s, []Move{move}, byLine}, ok
}

// forbidsMixedBatch reports whether a line is broken while one unit of a batch is already new and another unit is still
// old.
func (r *run) overlaps(from, to state, g int) bool {
	both := to.clone()
	both.old[g] = from.old[g]
	for _, m := range r.Groups[g].Before {
		both.up[m] = from.up[m]
	}

	return slices.ContainsFunc(r.invariants, func(l invariant) bool {
		return l.Kind == rollout.NeverWith && r.excess(both, l) > 0
	})
}

// allowsMove reports whether a move makes no invariant worse. It also records in r.obstacles the smallest move that
// each line has forbidden.
func (r *run) allows(from, to state, move Move) bool {
	l := r.worse(from, to)
	if l == nil {
		return true
	}

	if o := r.obstacles[l.index]; o.Move == nil || move.len() < o.Move.len() {
		forbidden := move
		r.obstacles[l.index] = Obstacle{Move: &forbidden, Count: r.count(to, l.subject)}
	}

	return false
}

// changeInBatches applies change to at most remaining units of group g, in the largest batches that batchSize, the
// invariants and the stages allow.
func (r *run) repeat(change batchFunc, from state, g, left, batch int) path {
	all := path{state: from}
	for left > 0 {
		n := min(left, batch, r.untilStage(all.state, g))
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
			batch = n
		}

		all = all.then(next)
		left -= n
	}

	return all
}

// unitsUntilStage returns how many more units of a group must become new to reach the next stage.
func (x *space) untilStage(s state, g int) int {
	n := x.Groups[g].Size
	for k, members := range x.stages {
		each := 0
		for _, m := range members {
			if x.group[m] == g {
				each++
			}
		}

		if missing := x.Stages[k].Count - x.count(s, members).Running; missing > 0 && each > 0 {
			n = min(n, (missing+each-1)/each)
		}
	}

	return n
}

// sortDependentsFirst sorts stops so that no member outlasts what it needs, which is the reverse of an order in which
// the members could start. It returns false if they need each other.
func (x *space) dependentsFirst(from state, stops []Action) (sorted []Action, ok bool) {
	if len(stops) < 2 {
		return stops, true
	}

	s := from.clone()
	for _, a := range stops {
		s.up[a.Member] = s.up[a.Member] && a.To < x.span(from, a.Member).To
	}

	for len(stops) > 0 {
		at := slices.IndexFunc(stops, func(a Action) bool { return x.mayRun(s, a.Member) || !x.mayRun(from, a.Member) })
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
func (x *space) asWhole(move Move) Move {
	group := &x.Groups[move.Group]
	own := func(m int) bool { return x.group[m] == move.Group }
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
		if !own(a.Member) || a.Span != move.Span || slices.ContainsFunc(slices.Concat(x.guards[a.Member]...), own) {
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
