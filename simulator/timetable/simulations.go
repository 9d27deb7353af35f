package timetable

import (
	"slices"

	"github.com/roboconf/workbench/model/job"
)

// maxSimulations limits the work for schedules that lead to very many different states.
const maxSimulations = 200

// state is a situation in which a job can find the application.
type state struct {
	stopped []string
	down    bool
	history []job.Job // the first series of runs that has led to it
	after   map[*Schedule]transition
}

// transition is what a run does in one state. next is nil if that is not known.
type transition struct {
	Outcome
	next *state
}

// simulations remembers the outcome of each job in each state.
type simulations struct {
	play   func([]job.Job) (Outcome, bool)
	states []*state // the first is the application after its deployment
	count  int
}

func newSimulations(play func([]job.Job) (Outcome, bool)) *simulations {
	return &simulations{play: play, states: []*state{{after: map[*Schedule]transition{}}}}
}

func (sim *simulations) deployed() *state { return sim.states[0] }

// run returns what a job does in a state. It only simulates that the first time.
func (sim *simulations) run(from *state, s *Schedule) transition {
	t, known := from.after[s]
	if known || sim.count == maxSimulations {
		return t
	}

	sim.count++
	history := append(slices.Clone(from.history), s.job)
	if outcome, ok := sim.play(history); ok {
		t = transition{outcome, sim.stateAfter(outcome, history)}
	}

	from.after[s] = t
	return t
}

// stateAfter returns the state that an outcome leaves, and adds it if it is new.
func (sim *simulations) stateAfter(o Outcome, history []job.Job) *state {
	for _, st := range sim.states {
		if st.down == o.Down && slices.Equal(st.stopped, o.Stopped) {
			return st
		}
	}

	st := &state{stopped: o.Stopped, down: o.Down, history: history, after: map[*Schedule]transition{}}
	sim.states = append(sim.states, st)

	return st
}
