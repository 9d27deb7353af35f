package operation

import (
	"github.com/roboconf/workbench/model"
)

// What users ask of commands and rules.
type (
	// SetScripts replaces the commands, rules, jobs and probes of an application.
	SetScripts struct{ Scripts []model.Script }
	// RunCommand runs a command of the application. CommandEnded follows.
	RunCommand struct {
		Command string
		By      string            // the user
		Given   map[string]string // its parameters
	}
	// Raise reports an event as a probe would, so that users can try their rules.
	Raise struct{ Event, Path, Value string }
	// SetRule controls a rule, or all rules when Name is "". Freeze, Thaw, Hold and Release concern all rules.
	SetRule struct {
		Name string
		Do   RuleControl
	}
)

// SetLimits limits the machines that rules create, of all applications together (AU-30).
type SetLimits struct {
	Limited  bool `json:"limited,omitempty"`
	Machines int  `json:"machines"`
	// Lenient lets a run of a rule finish that began below the limit.
	Lenient bool `json:"lenient,omitempty"`
}

// RuleControl is what a user does to a rule.
type RuleControl uint8

// The ways to control rules.
const (
	Accept   RuleControl = iota // it runs its commands
	Observe                     // it only reports that it would run them; that is so for a new rule
	Freeze                      // no rule runs
	Thaw                        // they run again
	Continue                    // the answer to a rule that asks whether it may continue
	Hold                        // a push begins: no rule adds, removes or repairs instances
	Release                     // it has ended
)

var controlNames = [...]string{"accept", "observe", "freeze", "thaw", "continue", "hold", "release"}

// String returns the word of operations for a control.
func (c RuleControl) String() string { return controlNames[c] }

// SetJob suspends or resumes a job, or all jobs when Name is "". Runs that it misses meanwhile are not caught up.
type SetJob struct {
	Name    string // of the job, or of its file
	Suspend bool
}

// Verb returns the word of operations for it.
func (op SetJob) Verb() string {
	if op.Suspend {
		return "suspend"
	}
	return "resume"
}

// TestAlarm is a command without a file, and the kind of its Outside. It sends a message wherever alarms go.
const TestAlarm = "@test-alarm"

func (SetLimits) op()  {}
func (SetJob) op()     {}
func (SetScripts) op() {}
func (RunCommand) op() {}
func (Raise) op()      {}
func (SetRule) op()    {}
