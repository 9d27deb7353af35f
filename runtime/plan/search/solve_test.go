package search_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// component describes the replicas of a component and how they change.
type component struct {
	name     string
	change   search.Change
	replicas int
}

// newProblem returns a problem with one group for each component, in which each unit is a single instance. Only the
// lines keep a group from changing all at once.
func newProblem(components []component, lines []rollout.Line) *search.Problem {
	p := &search.Problem{Lines: lines}
	addMember := func(name string, age rollout.Age) []int {
		subjects := []rollout.Subject{{Type: name}, {Age: age, Type: name}}
		p.Members = append(p.Members, search.Member{Subjects: subjects})
		return []int{len(p.Members) - 1}
	}

	for _, c := range components {
		group := search.Group{Change: c.change, Size: c.replicas, Batch: c.replicas}
		if c.change != search.Add {
			group.Before = addMember(c.name, rollout.Old)
		}
		if c.change != search.Remove {
			group.After = addMember(c.name, rollout.New)
		}
		p.Groups = append(p.Groups, group)
	}

	return p
}

func atLeast(n int, name string) rollout.Line {
	return rollout.Line{Kind: rollout.AtLeast, Amount: rollout.Amount{N: n}, Subject: rollout.Subject{Type: name}}
}

func atMost(n int, name string) rollout.Line {
	return rollout.Line{Kind: rollout.AtMost, Amount: rollout.Amount{N: n}, Subject: rollout.Subject{Type: name}}
}

func neverWith(a, b rollout.Subject) rollout.Line {
	return rollout.Line{Kind: rollout.NeverWith, Subject: a, Other: b}
}

func neverWithout(a, b rollout.Subject) rollout.Line {
	return rollout.Line{Kind: rollout.NeverWithout, Subject: a, Other: b}
}

func TestSolve(t *testing.T) {
	oldWeb := rollout.Subject{Age: rollout.Old, Type: "Web"}
	newWeb := rollout.Subject{Age: rollout.New, Type: "Web"}
	newAPI := rollout.Subject{Age: rollout.New, Type: "API"}

	tests := []struct {
		name       string
		components []component
		lines      []rollout.Line
		// wantConflict has the indexes of the lines that no order keeps together. It is nil if there is an order.
		wantConflict []int
	}{
		{
			name:       "a minimum splits an upgrade into batches",
			components: []component{{"Web", search.Replace, 5}},
			lines:      []rollout.Line{atLeast(3, "Web")},
		},
		{
			name:       "all old replicas stop before a new replica starts",
			components: []component{{"Web", search.Replace, 3}},
			lines:      []rollout.Line{neverWith(oldWeb, newWeb)},
		},
		{
			name:       "a dependency overrides the preferred order",
			components: []component{{"Web", search.Replace, 2}, {"API", search.Replace, 2}},
			lines:      []rollout.Line{atLeast(1, "Web"), neverWithout(newWeb, newAPI)},
		},
		{
			name:       "additions and removals alternate between two limits",
			components: []component{{"Web", search.Remove, 3}, {"Web", search.Add, 3}},
			lines:      []rollout.Line{atLeast(3, "Web"), atMost(4, "Web")},
		},
		{
			name:         "the only replica cannot be upgraded while it must serve",
			components:   []component{{"Web", search.Replace, 1}},
			lines:        []rollout.Line{atLeast(1, "Web")},
			wantConflict: []int{0},
		},
		{
			name:         "the state after the change breaks a line",
			components:   []component{{"Web", search.Add, 3}},
			lines:        []rollout.Line{atMost(2, "Web")},
			wantConflict: []int{0},
		},
		{
			name:         "a conflict leaves out the lines that have no part in it",
			components:   []component{{"Web", search.Replace, 3}, {"API", search.Replace, 2}},
			lines:        []rollout.Line{atLeast(1, "Web"), atLeast(1, "API"), neverWith(oldWeb, newWeb)},
			wantConflict: []int{0, 2},
		},
	}

	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			problem := newProblem(tt.components, tt.lines)
			result := search.Solve(problem)

			wantOutcome := search.Found
			if tt.wantConflict != nil {
				wantOutcome = search.None
			}
			if result.Outcome != wantOutcome {
				t.Fatalf("outcome: got %d, want %d", result.Outcome, wantOutcome)
			}

			var conflict []int
			for _, obstacle := range result.Conflict {
				conflict = append(conflict, obstacle.Line)
			}
			if !slices.Equal(conflict, tt.wantConflict) {
				t.Errorf("conflicting lines: got %v, want %v", conflict, tt.wantConflict)
			}

			if result.Outcome == search.Found {
				checkMoves(t, problem, result.Moves)
			}

			if again := search.Solve(problem); !reflect.DeepEqual(again, result) {
				t.Errorf("second search: got %+v, want %+v", again, result)
			}
		})
	}
}

// checkMoves replays moves on counts of its own. It checks that every line holds after each stop and each start, and
// that in the end all old instances are stopped and all new instances run.
func checkMoves(t *testing.T, p *search.Problem, moves []search.Move) {
	t.Helper()

	running := make([]int, len(p.Members))
	wantRunning := make([]int, len(p.Members))
	for _, group := range p.Groups {
		for _, member := range group.Before {
			running[member] = group.Size
		}
		for _, member := range group.After {
			wantRunning[member] = group.Size
		}
	}

	count := func(subject rollout.Subject) (c rollout.Count) {
		for k, member := range p.Members {
			if slices.Contains(member.Subjects, subject) {
				c.Running += running[k]
				c.Serving += running[k]
			}
		}
		return c
	}

	apply := func(move int, actions []search.Action, sign int) {
		for _, action := range actions {
			running[action.Member] += sign * (action.To - action.From)
			for _, line := range p.Lines {
				if excess := line.Excess(count(line.Subject), count(line.Other)); excess != 0 {
					t.Errorf("move %d, excess over %q: got %d, want 0", move, line, excess)
				}
			}
		}
	}

	for k, move := range moves {
		apply(k, slices.Concat(move.Stops, move.OwnStops), -1)
		apply(k, slices.Concat(move.OwnStarts, move.Starts), 1)
	}

	if !slices.Equal(running, wantRunning) {
		t.Errorf("running instances of each member at the end: got %v, want %v", running, wantRunning)
	}
}
