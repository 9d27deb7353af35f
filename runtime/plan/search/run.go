package search

import (
	"iter"
	"slices"

	"github.com/roboconf/workbench/model/rollout"
)

// run is one depth-first search. It tries the moves that disturb least first, so it rarely has to go back.
type run struct {
	*space
	goal      state
	work      int    // what is left of its budget
	rolling   []bool // by group: its units must not stay down while others move
	seen      map[string]bool
	obstacles map[int]Obstacle // by line
	moves     []Move
	last      state // after the moves, once they reach the goal

	keepsFloors bool // during advanceAboveFloors
}

// copy returns a state to change, and counts the work for it.
func (r *run) copy(s state) state {
	r.work -= r.size
	return s.clone()
}

func (r *run) search() Outcome {
	at := path{state: r.start()}
	for g, group := range r.Groups {
		if group.First && !r.ignored[g] {
			next, ok := r.down(at.state, g, group.Size)
			if !ok {
				return None
			}
			at = at.then(next)
		}
	}

	switch {
	case r.visit(at):
		return Found
	case r.work <= 0:
		return GaveUp
	}

	return None
}

// visit reports whether the goal can be reached after some more moves.
func (r *run) visit(p path) bool {
	key := p.key()
	if r.seen[key] {
		return false
	}

	r.seen[key] = true
	r.moves = append(r.moves, p.moves...)
	r.last = p.state

	if r.reached(p.state) {
		return true
	}

	for next := range r.successors(p.state) {
		if r.work <= 0 {
			break
		}
		if r.visit(next) {
			return true
		}
	}

	r.moves = r.moves[:len(r.moves)-len(p.moves)]
	return false
}

func (r *run) changed(s state, g int) bool {
	group := &r.Groups[g]
	return r.ignored[g] || group.Change == Keep || (s.old[g] == 0 && (group.Change == Remove || s.new[g] == group.Size))
}

func (r *run) reached(s state) bool {
	for m, g := range r.group {
		if !r.changed(s, g) || (r.goal.up[m] && !s.up[m] && !r.ignored[g]) {
			return false
		}
	}
	return true
}

// tactic returns moves of one group; none if it does not apply.
type tactic func(s state, g int) path

// successors returns what can follow a state, the best first.
func (r *run) successors(s state) iter.Seq[path] {
	tactics := []tactic{
		r.harmless(r.advance), r.harmless(r.recreate), r.harmless(r.remove), r.advanceFully, r.stopAll,
		r.advance, r.remove, r.rollOne, r.startOne, r.stopOne,
	}

	if r.Floors != nil {
		tactics = slices.Insert(tactics, 0, r.harmless(r.advanceAboveFloors))
	}
	if r.AtOnce {
		tactics = slices.Insert(tactics, 0, r.harmless(r.add), r.stopAll)
	}

	return func(yield func(path) bool) {
		unchanged := func(g int) bool { return !r.changed(s, g) }
		for _, try := range tactics {
			for g := range r.Groups {
				if r.changed(s, g) || slices.ContainsFunc(r.Groups[g].Follows, unchanged) {
					continue
				}

				next := try(s, g)
				useful := len(next.moves) > 0 && !(r.rolling[g] && r.leavesWaiting(next, g))
				if r.work <= 0 || (useful && !yield(next)) {
					return
				}
			}
		}
	}
}

// harmless limits a tactic to moves that leave no further member stopped, and stop none because of a line.
func (r *run) harmless(try tactic) tactic {
	return func(s state, g int) path {
		p := try(s, g)
		if len(p.moves) == 0 || p.byLine {
			return path{}
		}

		for m, up := range p.up {
			if !up && r.span(p.state, m).len() > 0 && (s.up[m] || r.group[m] == g) {
				return path{}
			}
		}

		return p
	}
}

// stopped returns the number of units that can be started.
func (r *run) stopped(s state, g int) int {
	if r.Groups[g].Change == Remove {
		return 0
	}
	return r.Groups[g].Size - s.old[g] - s.new[g]
}

// advance brings as many units as possible to the new version.
func (r *run) advance(s state, g int) path {
	switch n := r.stopped(s, g); {
	case r.Groups[g].Early && slices.Max(s.new) == 0:
		return r.remove(s, g)
	case n > 0:
		return r.repeat(r.up, s, g, n, n)
	}
	return r.roll(s, g, s.old[g])
}

// advanceFully is advance, unless that stops units that cannot start again yet.
func (r *run) advanceFully(s state, g int) path {
	if p := r.advance(s, g); !r.leavesWaiting(p, g) {
		return p
	}
	return path{}
}

func (r *run) leavesWaiting(p path, g int) bool {
	waits := func(m int) bool { return r.goal.up[m] && !p.up[m] }
	return len(p.moves) > 0 && p.moves[0].Down && slices.ContainsFunc(r.Groups[g].After, waits)
}

func (r *run) roll(s state, g, n int) path {
	switch group := &r.Groups[g]; {
	case group.Change == Remove || r.stopped(s, g) > 0:
		return path{}
	case group.Change == Replace:
		return r.repeat(r.replace, s, g, n, group.Batch)
	default:
		return r.repeat(r.reload, s, g, n, group.Batch)
	}
}

func (r *run) add(s state, g int) path {
	if r.Groups[g].Change != Add {
		return path{}
	}
	return r.advance(s, g)
}

func (r *run) remove(s state, g int) path {
	if r.Groups[g].Change != Remove {
		return path{}
	}
	return r.repeat(r.down, s, g, s.old[g], r.Groups[g].Batch)
}

func (r *run) stopAll(s state, g int) path {
	if c := r.Groups[g].Change; c == Remove || c == Rerun || r.rolling[g] {
		return path{}
	}
	return r.repeat(r.down, s, g, s.old[g], s.old[g])
}

// recreate stops all old units, then starts all.
func (r *run) recreate(s state, g int) path {
	p := r.stopAll(s, g)
	if len(p.moves) == 0 || p.old[g] > 0 {
		return path{}
	}

	p = p.then(r.advance(p.state, g))
	if !r.changed(p.state, g) {
		return path{}
	}

	return p
}

// The first new unit and the last old one decide about imports and "never". The numbers between them only matter to
// "at least" and "at most".

func (r *run) rollOne(s state, g int) path {
	if s.new[g] == 0 || r.shares(g) {
		return r.roll(s, g, 1)
	}
	return r.roll(s, g, s.old[g]-1)
}

func (r *run) startOne(s state, g int) path {
	if s.new[g] > 0 && !r.shares(g) {
		return path{}
	}
	return r.repeat(r.up, s, g, min(1, r.stopped(s, g)), 1)
}

func (r *run) stopOne(s state, g int) path {
	if r.Groups[g].Change == Rerun || r.rolling[g] || !r.shares(g) {
		return path{}
	}
	return r.repeat(r.down, s, g, min(1, s.old[g]), 1)
}

// shares reports whether "at least" or "at most" counts a group together with another one that changes.
func (r *run) shares(g int) bool {
	own := func(m int) bool { return r.group[m] == g }
	other := func(m int) bool { return !own(m) && !r.ignored[r.group[m]] && r.Groups[r.group[m]].Change != Keep }
	return slices.ContainsFunc(r.invariants, func(l invariant) bool {
		return l.Kind <= rollout.AtMost && slices.ContainsFunc(l.subject, own) && slices.ContainsFunc(l.subject, other)
	})
}
