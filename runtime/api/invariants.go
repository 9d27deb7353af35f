package api

import (
	"github.com/roboconf/workbench/internal/i18n"
)

// Conflict explains why no rollout can keep the invariants of a change.
type Conflict struct {
	Headline i18n.Text   `json:"headline"`          // names the lines of the rollout file
	Reasons  []i18n.Text `json:"reasons,omitempty"` // why the invariants cannot be kept
	Cures    []Cure      `json:"cures,omitempty"`   // the fixes whose simulation succeeded, best first
}

// Cure is an alternative way to apply a change that has a conflict.
type Cure struct {
	Kind CureKind  `json:"kind,omitempty"` // edit, pushAtOnce or backAtOnce
	Text i18n.Text `json:"text"`           // what the user has to do
	Gaps []Gap     `json:"gaps,omitempty"` // the types that have no serving instance for a while
}

// CureKind is what a user has to do to apply a Cure.
type CureKind string

// The kinds of cures.
const (
	CureEdit       CureKind = "edit"       // change the rollout file
	CurePushAtOnce CureKind = "pushAtOnce" // apply the files with PlanQuery.AtOnce
	CureBackAtOnce CureKind = "backAtOnce" // roll back to the release with PlanQuery.AtOnce
)

// Gap is the time during which a type has no serving instance.
type Gap struct {
	Type  string `json:"type"`  // a component or a facet
	Lasts Span   `json:"lasts"` // the total duration of all such periods
}

// Violation is a step that breaks an invariant in a simulation, or makes a broken one worse.
type Violation struct {
	Invariant i18n.Text `json:"invariant"`      // the line in the rollout file, with its position
	Number    int       `json:"number"`         // the number of the phase
	Path      string    `json:"path"`           // the instance whose change broke the invariant
	Trial     Trial     `json:"trial,omitzero"` // the fault that was injected before, if any
}

// Trial is a simulated fault during the first step of a given kind.
type Trial struct {
	Kind   string     `json:"kind"`   // the kind of the step, such as restart
	Number int        `json:"number"` // the number of the step's phase
	Fault  TrialFault `json:"fault"`
}
