// Package search finds an order of changes that keeps invariants.
//
// The search works on groups of equal units. A unit is a set of instances that change together, such as a server with
// the applications in it. A unit is first old, then down, then new. A member stands for the corresponding instance in
// each unit of a group. Members that lose their parent, an import, or the B of "never A without B" are stopped first,
// and started again as soon as possible.
package search

import "github.com/roboconf/workbench/model/rollout"

// Problem is a change with its invariants.
type Problem struct {
	// Groups are listed in the order in which they should preferably change.
	Groups  []Group
	Members []Member
	// Lines are the invariants. They must not have percentages.
	Lines  []rollout.Line
	Floors []Floor
	Stages []Stage
	// AtOnce prefers to stop all units before the first unit is started again.
	AtOnce bool
}

// Change is what happens to the units of a group.
type Change uint8

// The changes.
const (
	// Keep leaves the units unchanged. They only have members in Before.
	Keep Change = iota
	// Add creates the units. They only have members in After.
	Add
	// Remove stops the units for good. They only have members in Before.
	Remove
	// Replace stops the units, then starts them with the new version.
	Replace
	// Reload is like Replace, but the units can also change while they serve.
	Reload
	// Rerun is for jobs, which only change while they serve.
	Rerun
)

// Group is a number of equal units.
type Group struct {
	Change Change
	// Size is the number of units. Batch is the largest number that change together, unless the invariants need more.
	Size, Batch int
	// Before and After are the indexes of the members before and after the change, parents first.
	Before, After []int
	// Follows lists the groups that must have changed before this group begins.
	Follows []int
	// First means that all units are stopped before anything else happens.
	First bool
	// Early marks a removal that is made first, as far as that is possible.
	Early bool
	// Temporary marks an addition that the caller removes at the end.
	Temporary bool
}

// Member stands for one instance in each unit of a group.
type Member struct {
	// Subjects are the subjects of lines that count this member.
	Subjects []rollout.Subject
	// Parent lists the members that stand for the parent instance, before and after the parent changes.
	Parent []int
	// Needs lists, for each mandatory import, the members that export it.
	Needs [][]int
	// Job means that the member stays done when it loses an import.
	Job bool
	// Outlives means that the member needs its imports only to start.
	Outlives bool
	// Idle means that the member may run, but does not serve.
	Idle bool
	// Waiting means that the member is not started at the beginning, and starts as soon as it can.
	Waiting bool
}

// Stage ends a batch when Count instances of Subject run.
type Stage struct {
	Subject rollout.Subject
	Count   int
}

// Span is a range of units in a group. From is included, and To is excluded.
type Span struct{ From, To int }

// Action stops or starts a member in some units.
type Action struct {
	Member int
	Span
}

// Move changes a batch of units of a group. The units first go down and then come up, and a move may do only one of the
// two.
type Move struct {
	Group int
	Span
	Down, Up bool
	// Below lists the floors that the move does not keep.
	Below []int
	// Stops and Starts are listed in the order of their execution. They include the members that depend on the batch.
	Stops, Starts []Action
	// Whole means that each unit can be changed by a single request, after Stops and before Starts. Stops and Starts
	// then leave out the batch itself, whose actions are in OwnStops and OwnStarts.
	Whole               bool
	OwnStops, OwnStarts []Action
}

// Outcome is the kind of a result.
type Outcome uint8

// The outcomes.
const (
	Found  Outcome = iota // an order exists
	None                  // no order keeps the invariants
	GaveUp                // the search has used up its budget
)

// Result is the answer of Solve.
type Result struct {
	Outcome Outcome
	Moves   []Move
	// Unresolved are the members that lack an import at the end, in any order of moves. No move starts them.
	Unresolved []int
	// Conflict has an entry for each line of the smallest set of lines that no order can keep together.
	Conflict []Obstacle
}

// Obstacle is a move that a line forbids.
type Obstacle struct {
	// Line is an index into Problem.Lines.
	Line int
	// Move is nil if the line only keeps members from starting, or if AtEnd is set.
	Move *Move
	// AtEnd means that the state after the change breaks the line.
	AtEnd bool
	// Count is how many instances of the subject of the line would serve and run.
	Count rollout.Count
}
