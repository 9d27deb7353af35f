package api

import (
	"github.com/roboconf/workbench/internal/i18n"
)

// Conflict says why no rollout keeps the invariants of a change.
type Conflict struct {
	Headline i18n.Text   `json:"headline"`          // names the lines of the rollout file
	Reasons  []i18n.Text `json:"reasons,omitempty"` // why they cannot be kept
	Cures    []Cure      `json:"cures,omitempty"`   // only those whose simulation succeeded, the best first
}

// Cure is another way to apply a change that has a conflict.
type Cure struct {
	Kind CureKind  `json:"kind,omitempty"` // edit, pushAtOnce or backAtOnce
	Text i18n.Text `json:"text"`           // what the user has to do
	Gaps []Gap     `json:"gaps,omitempty"` // the types of which no instance serves meanwhile
}

// CureKind is what a user does for a Cure.
type CureKind string

// The kinds of cures.
const (
	CureEdit       CureKind = "edit"       // change the rollout file
	CurePushAtOnce CureKind = "pushAtOnce" // apply the files with PlanQuery.AtOnce
	CureBackAtOnce CureKind = "backAtOnce" // return to the release with PlanQuery.AtOnce
)

// Gap is how long no instance of a type serves.
type Gap struct {
	Type  string `json:"type"`  // a component or a facet
	Lasts Span   `json:"lasts"` // the sum of all such times
}

// Violation is a step that breaks an invariant in a simulation, or makes a broken one worse.
type Violation struct {
	Invariant i18n.Text `json:"invariant"`      // its line in the rollout file, with the place
	Number    int       `json:"number"`         // the number of the phase
	Path      string    `json:"path"`           // the instance whose change broke it
	Trial     Trial     `json:"trial,omitzero"` // the fault before it, if any
}

// Trial is a fault during the first step of a kind.
type Trial struct {
	Kind   string     `json:"kind"`   // the kind of the step, such as restart
	Number int        `json:"number"` // the number of its phase
	Fault  TrialFault `json:"fault"`
}
