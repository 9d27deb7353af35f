package operation

import (
	"github.com/roboconf/workbench/model"
)

// These operations control commands and rules.
type (
	// SetScripts replaces the commands, rules, jobs and probes of an application.
	SetScripts struct{ Scripts []model.Script }
	// RunCommand runs a command of the application. CommandEnded follows.
	RunCommand struct {
		Command string
		By      string            // the user
		Given   map[string]string // the values of the command's parameters
	}
	// Raise reports an event as a probe would, so that users can try their rules.
	Raise struct{ Event, Path, Value string }
	// SetRule controls a rule, or all rules if Name is empty. Freeze, Thaw, Hold and Release always apply to all rules.
	SetRule struct {
		Name string
		Do   RuleControl
	}
)

// SetLimits limits the number of machines that rules create, across all applications (AU-30).
type SetLimits struct {
	Limited  bool `json:"limited,omitempty"`
	Machines int  `json:"machines"`
	// Lenient lets a run of a rule finish if it began below the limit.
	Lenient bool `json:"lenient,omitempty"`
}

// RuleControl is what a user does to a rule.
type RuleControl uint8

// The ways to control rules.
const (
	Accept   RuleControl = iota // the rule runs its commands
	Observe                     // the rule only reports that it would run them; the default for a new rule
	Freeze                      // no rule runs
	Thaw                        // rules run again after Freeze
	Continue                    // the answer to a rule that asks whether it may continue
	Hold                        // a push begins: no rule adds, removes or repairs instances
	Release                     // the push has finished, which cancels Hold
)

var controlNames = [...]string{"accept", "observe", "freeze", "thaw", "continue", "hold", "release"}

// String returns the word that stands for the control in the text of an operation.
func (c RuleControl) String() string { return controlNames[c] }

// SetJob suspends or resumes a job, or all jobs if Name is empty. Runs that are missed in the meantime are not made up.
type SetJob struct {
	Name    string // the name of the job, or of its file
	Suspend bool
}

// Verb returns "suspend" or "resume", as in the text of the operation.
func (op SetJob) Verb() string {
	if op.Suspend {
		return "suspend"
	}
	return "resume"
}

// TestAlarm is the name of a built-in command that sends a test message to every destination of alerts. It is also the
// kind of the Outside effect that the command produces.
const TestAlarm = "@test-alarm"

func (SetLimits) op()  {}
func (SetJob) op()     {}
func (SetScripts) op() {}
func (RunCommand) op() {}
func (Raise) op()      {}
func (SetRule) op()    {}
