package search

import (
	"slices"
	"sort"

	"github.com/roboconf/workbench/model/rollout"
)

// path is a sequence of moves with the state that it leads to.
type path struct {
	state
	moves  []Move
	byLine bool // it stops a member only because of a line
}

// then returns a path that continues with another one.
func (p path) then(next path) path {
	return path{next.state, append(p.moves, next.moves...), p.byLine || next.byLine}
}

// batchFunc changes n units of a group. It reports whether that keeps the invariants.
type batchFunc func(from state, g, n int) (path, bool)

// down stops old units.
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

// up starts units that are down.
func (r *run) up(from state, g, n int) (path, bool) {
	s := r.copy(from)
	group := &r.Groups[g]

	move := Move{Group: g, Span: Span{s.new[g], s.new[g] + n}, Up: true}
	s.new[g] += n
	for _, m := range group.After {
		if s.up[m] {
			if !r.mayRun(s, m) { // a job that has lost an import
				return path{}, false
			}
			move.Starts = append(move.Starts, Action{m, move.Span})
		}
	}

	move.Starts = append(move.Starts, r.raise(s, group.After)...)
	return path{state: s, moves: []Move{move}}, r.allows(from, s, move)
}

// replace stops old units and starts them again. That is one move if they need not wait for each other in between.
func (r *run) replace(from state, g, n int) (path, bool) {
	first, ok := r.down(from, g, n)
	if !ok {
		return first, false
	}

	second, ok := r.up(first.state, g, n)
	if !ok || (n > 1 && r.overlaps(from, second.state, g)) {
		return first.then(second), ok
	}

	first.moves[0].Up = true
	first.moves[0].Starts = second.moves[0].Starts
	first.state = second.state

	return first, true
}

// reload changes units while they serve. Each has one member.
func (r *run) reload(from state, g, n int) (path, bool) {
	s := r.copy(from)
	before := r.Groups[g].Before[0]
	after := r.Groups[g].After[0]
	move := Move{Group: g, Span: Span{s.new[g], s.new[g] + n}, Down: true, Up: true, Whole: true}
	move.OwnStops = []Action{{before, move.Span}}
	move.OwnStarts = []Action{{after, move.Span}}
	s.old[g], s.new[g] = s.old[g]-n, s.new[g]+n
	s.up[before] = s.old[g] > 0
	s.up[after] = true

	stops, byLine := r.lower(from, s)
	stops, ok := r.dependentsFirst(from, stops)
	if !ok || !from.up[before] || (r.goal.up[after] && !r.mayRun(s, after)) || !r.allows(from, s, move) {
		return path{}, false
	}

	s.up[after] = r.resolved(s, after)
	move.Stops = stops
	move.Starts = r.raise(s, nil)

	return path{s, []Move{move}, byLine}, r.allows(from, s, move) && (n == 1 || !r.overlaps(from, s, g))
}

// overlaps reports whether a line is broken if one unit of a batch is new while another one is still old.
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

// allows reports whether a move makes no invariant worse. It records the smallest move that each line forbids.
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

// repeat changes up to left units, in the largest batches that the invariants and the stages allow.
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

// untilStage returns how many more units of a group reach the next stage.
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

// dependentsFirst sorts stops, so that no member outlasts what it needs: in the reverse of an order in which they could
// start. It reports false if they need each other.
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

// asWhole sets Move.Whole if all members of the batch stop last and start first, and no line orders them.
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
