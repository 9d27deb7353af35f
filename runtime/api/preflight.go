package api

import "time"

// AnswerTimeout is how long hosts and managers may take to answer for an overview.
const AnswerTimeout = 3 * time.Second

// Requirement is a prerequisite and whether it is met.
type Requirement struct {
	Name    string `json:"name"`
	Found   string `json:"found,omitempty"` // what was found
	Problem string `json:"lacks,omitempty"` // what is missing; "" if it is met
	Fix     string `json:"cure,omitempty"`  // how to fix it
}

// Fine reports whether it is met.
func (n Requirement) Fine() bool { return n.Problem == "" }

// NotChecked is the Problem of a target whose secrets are only read once the user has named its environment.
const NotChecked = "not checked, because its secrets are not read here"

// Failed reports whether it was checked, and is not met.
func (n Requirement) Failed() bool { return !n.Fine() && n.Problem != NotChecked }

// PreflightQuery says how the place of the machines is checked.
type PreflightQuery struct {
	Machines MachineKind `json:"machines,omitempty"` // the kind of the machines, without an environment
	// Named is set if the user named the environment. Only then its secrets are read, because the files may be those of
	// others. Quotas and warnings count then too.
	Named bool `json:"named,omitempty"`
}

// Preflight says whether the machines of an application can be created.
type Preflight struct {
	Where   string        `json:"where"` // where the machines would be
	Needs   []Requirement `json:"needs"`
	Targets []Requirement `json:"targets,omitempty"` // without an environment: one for each target of the model
}
