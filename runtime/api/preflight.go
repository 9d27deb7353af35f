package api

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// AnswerTimeout is how long an overview waits for hosts and managers to answer.
const AnswerTimeout = 3 * time.Second

// Requirement is a prerequisite, together with whether it is met.
type Requirement struct {
	Name    i18n.Text `json:"name"`
	Found   i18n.Text `json:"found,omitempty"` // what was found
	Problem i18n.Text `json:"lacks,omitempty"` // what is missing; "" if the requirement is met
	Fix     i18n.Text `json:"cure,omitempty"`  // how to fix the problem
	// Unchecked is set if the requirement was not checked, as for a target whose secrets are only read once the user
	// names it.
	Unchecked bool `json:"unchecked,omitempty"`
}

// Fine reports whether the requirement is met.
func (n Requirement) Fine() bool { return n.Problem == "" }

// Failed reports whether the requirement was checked and is not met.
func (n Requirement) Failed() bool { return !n.Fine() && !n.Unchecked }

// PreflightQuery says how to check the place where the machines would run.
type PreflightQuery struct {
	Machines MachineKind `json:"machines,omitempty"` // the kind of the machines, without an environment
	// Named is set if the user named the environment explicitly. Only then are its secrets read, because the files may
	// come from someone else. Quotas and warnings are then checked too.
	Named bool `json:"named,omitempty"`
}

// Preflight says whether the machines of an application can be created.
type Preflight struct {
	Where   i18n.Text     `json:"where"` // where the machines would be
	Needs   []Requirement `json:"needs"`
	Targets []Requirement `json:"targets,omitempty"` // without an environment: one for each target of the model
}
