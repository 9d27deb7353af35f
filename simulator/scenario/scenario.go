// Package scenario reads scenarios: operations, faults, expected results.
package scenario

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

// Story is a scenario: the steps of a run, in order.
type Story struct {
	Acts []Act
}

// Act is a step of a scenario together with its position in the file.
type Act struct {
	Line int // from 1; 0 if it is not from a file
	Step Step
	// Golden is the text of the block after the step ("----" up to an empty line), if HasGolden is set. Tests compare
	// it with the trace.
	Golden    string
	HasGolden bool
}

// Step is one step of a scenario. String returns its line.
type Step interface{ String() string }

// The steps.
type (
	// Do sends an operation to the manager.
	Do struct{ Op manager.Op }
	// Break injects a fault.
	Break struct{ Fault fault.Fault }
	// Load sets the value that probes measure, either on one instance or on all instances of a "@component".
	Load struct {
		Of, Name string
		Value    float64
		Over     time.Duration // the time until the value is reached; 0 for immediately
		Shared   string        // the component whose started instances share the value
		Text     string        // a text to measure instead of Value
		Fails    bool          // the checks fail, so there is no value
		Curable  bool          // the load disappears at the next start of its instance
	}
	// Push rolls out a release in which a component has a different recipe.
	Push struct{ Component string }
	// Run lets virtual time pass.
	Run struct{ For time.Duration }
	// Settle lets time pass until only heartbeats are left. It fails after Limit, or after one day if Limit is zero.
	Settle struct{ Limit time.Duration }
	// Expect checks the state of an instance.
	Expect struct {
		Path  string
		State lifecycle.State
	}
	// ExpectGone checks that an instance does not exist.
	ExpectGone struct{ Path string }
	// ExpectRuns checks the number of runs of a recipe since the last Do or Break.
	ExpectRuns struct {
		Op    lifecycle.Operation
		Path  string
		Times int
	}
	// ExpectImports checks the number of imports of an instance with a prefix.
	ExpectImports struct {
		Path, Prefix string
		Count        int
	}
	// ExpectQuiet checks that no recipe ran and no state changed since the last Do or Break.
	ExpectQuiet struct{}
	// ExpectSteady lets time pass and checks that rules do not undo each other's work.
	ExpectSteady struct{ For time.Duration }
	// ExpectBounded lets time pass and checks that automation does not add instances without a limit.
	ExpectBounded struct{ For time.Duration }
	// ExpectRecovered lets time pass, and checks that each instance that should be working is working or has been
	// replaced.
	ExpectRecovered struct{ For time.Duration }
	// ExpectInvariants checks that no rule or job has broken an invariant of the rollout file.
	ExpectInvariants struct{}
	// ExpectData checks that automation has not destroyed the data of a component. An empty Component means all
	// components that appear to keep data.
	ExpectData struct{ Component string }
	// ExpectAtLeast checks the number of started instances of a component.
	ExpectAtLeast struct {
		Count     int
		Component string
	}
	// ExpectAtMost checks the number of instances of a component, in any state.
	ExpectAtMost struct {
		Count     int
		Component string
	}
	// ExpectCommands checks that no command of a rule or a job has failed.
	ExpectCommands struct{}
	// ExpectEffects checks that the commands of rules and jobs have had their effect.
	ExpectEffects struct{}
	// ExpectRule checks that a rule has run.
	ExpectRule struct{ Name string }
	// ExpectNoRepair checks that no rule has restarted or replaced an instance.
	ExpectNoRepair struct{}
	// ExpectSchedules checks that each job has a next time, and does not run in bursts.
	ExpectSchedules struct{}
	// ExpectRollout lets time pass while a rollout is running, and checks that it is done or, with Aborted, that it is
	// aborted.
	ExpectRollout struct{ Aborted bool }
	// ExpectRefused checks that the last Do was refused, by the manager or by an agent.
	ExpectRefused struct{}
)

// Default returns the default scenario: everything is deployed and started.
func Default() *Story {
	return &Story{Acts: []Act{{Step: Do{manager.DeployAndStart{}}}, {Step: Settle{}}}}
}

// String returns the story as a text that Parse reads back.
func (s *Story) String() string {
	var b strings.Builder
	for _, a := range s.Acts {
		b.WriteString(a.Step.String())
		b.WriteByte('\n')
		if a.HasGolden {
			b.WriteString("----\n" + a.Golden + "\n")
		}
	}

	return b.String()
}

// String returns the scenario line of the step. The methods below do the same for the other steps.
func (s Do) String() string               { return Words(s.Op) }
func (s Break) String() string            { return s.Fault.Fault() }
func (s Load) String() string             { return formatStep(s) }
func (s Run) String() string              { return formatStep(s) }
func (s Settle) String() string           { return formatStep(s) }
func (s Expect) String() string           { return formatStep(s) }
func (s ExpectGone) String() string       { return formatStep(s) }
func (s ExpectRuns) String() string       { return formatStep(s) }
func (s ExpectImports) String() string    { return formatStep(s) }
func (s ExpectQuiet) String() string      { return formatStep(s) }
func (s ExpectSteady) String() string     { return formatStep(s) }
func (s ExpectRefused) String() string    { return formatStep(s) }
func (s Push) String() string             { return formatStep(s) }
func (s ExpectBounded) String() string    { return formatStep(s) }
func (s ExpectRecovered) String() string  { return formatStep(s) }
func (s ExpectInvariants) String() string { return formatStep(s) }
func (s ExpectData) String() string       { return formatStep(s) }
func (s ExpectAtLeast) String() string    { return formatStep(s) }
func (s ExpectAtMost) String() string     { return formatStep(s) }
func (s ExpectCommands) String() string   { return formatStep(s) }
func (s ExpectEffects) String() string    { return formatStep(s) }
func (s ExpectRule) String() string       { return formatStep(s) }
func (s ExpectNoRepair) String() string   { return formatStep(s) }
func (s ExpectSchedules) String() string  { return formatStep(s) }
func (s ExpectRollout) String() string    { return formatStep(s) }

// Words returns the line of a scenario for an operation.
func Words(op manager.Op) string { return operation.Words(op) }
