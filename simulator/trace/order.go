package trace

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Move is a change of state of an instance. A list of moves describes a run without its times.
type Move struct {
	Path string
	To   string // a lifecycle state; "" when the instance is gone
}

// Moves returns the changes of state of a trace, in order. Other entries, such as new imports, are left out.
func (t *Trace) Moves() []Move {
	var list []Move
	for e := range t.Since(0) {
		if e.Kind == State && e.From != e.To {
			list = append(list, Move{Path: e.Path, To: e.To})
		}
	}
	return list
}

// Order is the partial order of moves that several runs of one scenario have in common. Runs in other environments,
// with other times, can be compared with it.
type Order struct {
	runs      int
	paths     []string                   // sorted
	sequences map[string]map[string]bool // for each path, the sequences of states that occurred, as text
	common    []occurrence               // moves of every run, in the order of the first run
	before    [][]bool                   // before[i][j]: in every run, common[i] comes before common[j]
}

// occurrence identifies the n-th time that an instance reaches a state, counting from 1.
type occurrence struct {
	Move
	n int
}

func (o occurrence) String() string {
	if o.n == 1 {
		return o.Path + " " + o.To
	}
	return fmt.Sprintf("%s %s for time %d", o.Path, o.To, o.n)
}

// Agree returns the partial order that all runs share. A move is before another one if that is the case in every run.
// The more the runs differ in their timing, the fewer accidental orders remain.
func Agree(runs ...[]Move) *Order {
	o := &Order{runs: len(runs), sequences: map[string]map[string]bool{}}
	var positions []map[occurrence]int
	for _, run := range runs {
		positions = append(positions, positionsOf(run))
		for path, life := range stateSequences(run) {
			if o.sequences[path] == nil {
				o.sequences[path] = map[string]bool{}
			}
			o.sequences[path][life] = true
		}
	}

	o.paths = slices.Sorted(maps.Keys(o.sequences))

	if len(runs) == 0 {
		return o
	}

	o.computeCommonOrder(runs[0], positions)
	return o
}

// computeCommonOrder fills o.common with the moves of the first run that occur in every run, and o.before with their
// order.
func (o *Order) computeCommonOrder(first []Move, positions []map[occurrence]int) {
	seen := map[Move]int{}
	for _, m := range first {
		seen[m]++
		at := occurrence{m, seen[m]}
		everywhere := !slices.ContainsFunc(positions, func(p map[occurrence]int) bool {
			_, ok := p[at]
			return !ok
		})

		if everywhere {
			o.common = append(o.common, at)
		}
	}

	o.before = make([][]bool, len(o.common))
	for i, a := range o.common {
		o.before[i] = make([]bool, len(o.common))
		for j, b := range o.common {
			o.before[i][j] = i != j &&
				!slices.ContainsFunc(positions, func(p map[occurrence]int) bool { return p[a] >= p[b] })
		}
	}
}

// positionsOf returns the position of each move in a run.
func positionsOf(run []Move) map[occurrence]int {
	positions := make(map[occurrence]int, len(run))
	seen := map[Move]int{}
	for i, m := range run {
		seen[m]++
		positions[occurrence{m, seen[m]}] = i
	}

	return positions
}

// stateSequences returns the sequence of states that each instance goes through, as text.
func stateSequences(run []Move) map[string]string {
	lives := map[string][]string{}
	for _, m := range run {
		to := m.To
		if to == "" {
			to = "gone"
		}
		lives[m.Path] = append(lives[m.Path], to)
	}

	texts := make(map[string]string, len(lives))
	for path, states := range lives { // the order does not matter, because another map is filled
		texts[path] = strings.Join(states, " -> ")
	}

	return texts
}

// Pairs returns the number of ordered pairs of moves. A comparison with few pairs proves little.
func (o *Order) Pairs() int {
	n := 0
	for _, row := range o.before {
		for _, b := range row {
			if b {
				n++
			}
		}
	}

	return n
}

// Differs describes how a run differs from the runs of o: an instance has a sequence of states that no run had, or
// moves occur in an order that no run had. It returns nil if only the timing differs.
func (o *Order) Differs(run []Move) []string {
	var list []string
	lives := stateSequences(run)
	for _, path := range slices.Sorted(maps.Keys(lives)) {
		switch known := o.sequences[path]; {
		case known == nil:
			list = append(list, fmt.Sprintf("%s moves in no other run: %s", path, lives[path]))
		case !known[lives[path]]:
			list = append(list, fmt.Sprintf("%s goes %s; in %d runs it went %s",
				path, lives[path], o.runs, strings.Join(slices.Sorted(maps.Keys(known)), ", or ")))
		}
	}

	for _, path := range o.paths {
		if _, ok := lives[path]; !ok {
			list = append(list, path+" does not move")
		}
	}

	return append(list, o.orderViolations(positionsOf(run))...)
}

// orderViolations describes each pair of moves whose positions contradict the order.
func (o *Order) orderViolations(positions map[occurrence]int) []string {
	var list []string
	for i, a := range o.common {
		for j, b := range o.common {
			at, there := positions[a]
			then, too := positions[b]
			if o.before[i][j] && there && too && at > then {
				list = append(list, fmt.Sprintf("%s comes after %s; in %d runs it came before", a, b, o.runs))
			}
		}
	}

	return list
}
