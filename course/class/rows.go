package class

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// StuckAfter is the time on one step after which a student counts as stuck.
const StuckAfter = 5 * time.Minute

// State says what a student is currently doing.
type State string

// The states.
const (
	Working  State = "working"
	Stuck    State = "stuck"
	Idle     State = "idle"     // no exercise is open, or the open one is solved or skipped
	Finished State = "finished" // all exercises are solved or skipped
	Away     State = "away"
)

// Row is the line of one student in the trainer's table, at a given moment.
type Row struct {
	ID, Name string
	State    State
	Results  []Result // one result for each exercise of the room
	Number   int      // the number of the open exercise, starting at 1, or 0 for none
	At       Position
	// For is the time spent on the current step. In the state Away, it is the time since the last report.
	For           time.Duration
	Solved, Hints int // totals over all exercises
}

// Busy reports whether the student is working on a step.
func (r Row) Busy() bool { return r.State == Working || r.State == Stuck }

// Order is a sort order for rows. Rows that compare equal are sorted by name.
type Order int

// These are the sort orders. Orders is the number of orders.
const (
	ByTime Order = iota // longest on one step first, absent students last
	ByName
	BySolved // fewest first
	Orders
)

func (o Order) sortKey(r Row) int64 {
	switch {
	case o == BySolved:
		return int64(r.Solved)
	case o == ByName:
		return 0
	case r.Busy():
		return -int64(r.For)
	case r.State == Away:
		return 2
	}

	return 1
}

// Rows returns the trainer's table at the time now, with one row per student, sorted in the order o.
func (r Room) Rows(now time.Time, o Order) (rows []Row) {
	for _, s := range r.Students {
		rows = append(rows, r.studentRow(now, s))
	}
	slices.SortFunc(rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(o.sortKey(a), o.sortKey(b)),
			cmp.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)))
	})
	return rows
}

// studentRow returns the row of a student in the trainer's table at the time now. The row has the results, the current
// exercise, and whether the student is away, finished, idle, stuck or working.
func (r Room) studentRow(now time.Time, s Student) Row {
	silence := now.Sub(s.Seen)
	row := Row{ID: s.ID, Name: sanitizeText(s.Label), For: time.Duration(s.Seconds)*time.Second + max(silence, 0)}
	finished := true
	busy := false
	for i, e := range r.Exercises {
		result := resultOf(s.Results, e)
		done := result.Solved || result.Skipped
		row.Results = append(row.Results, result)
		row.Hints += result.Hints
		finished = finished && done

		if result.Solved {
			row.Solved++
		}

		if e == s.At.Exercise {
			row.Number = i + 1
			row.At = s.At
			busy = !done
		}
	}

	switch {
	case silence.Abs() > AwayAfter: // it is negative if the clock was set back
		row.State = Away
		row.For = max(silence, 0)
	case finished:
		row.State = Finished
	case !busy:
		row.State = Idle
	case row.For >= StuckAfter:
		row.State = Stuck
	default:
		row.State = Working
	}

	return row
}
