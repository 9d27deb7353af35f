// Package sequence checks that a successful command leaves a lab with the values of its files.
//
// It generates random sequences of edits, deployments, rollbacks and kills for a small Compose project, and plays them
// on a Lab. The test of this package has a lab in virtual time, and e2e/projects has one with real containers.
package sequence

import (
	"fmt"
	"math/rand/v2"
)

// Action is what a step does.
type Action string

// The actions.
const (
	SetVariable   Action = "set variable" // give the variable Subject a value that it never had
	UndoEdit      Action = "undo edit"    // restore the variables from before the last SetVariable
	AddMigration  Action = "add migration"
	BreakJob      Action = "break job" // let the job fail from now on, without a change of the files
	RepairJob     Action = "repair job"
	Up            Action = "up"
	InterruptedUp Action = "interrupted up"
	Back          Action = "back"
	KillContainer Action = "kill container" // kill the container of the service Subject
	KillManager   Action = "kill manager"
	Down          Action = "down"
)

// MaxDelay is the largest Step.Delay.
const MaxDelay = 12

// Step is one step of a sequence.
type Step struct {
	Action  Action
	Subject string
	// Delay is how far an InterruptedUp gets, or how slow an Up is to begin. Each Lab has its own unit for it.
	Delay int
}

func (s Step) String() string {
	if s.Action == Up || s.Action == InterruptedUp {
		return fmt.Sprintf("%s (delay %d)", s.Action, s.Delay)
	}

	return fmt.Sprintf("%s %s", s.Action, s.Subject)
}

// Generate returns the steps of a seed. An episode is a few steps that belong together, such as an edit and its up.
func Generate(seed uint64, episodes int) []Step {
	g := generator{rand.New(rand.NewPCG(seed, 0))}

	var steps []Step
	for range episodes {
		steps = append(steps, g.episode()...)
	}

	return steps
}

type generator struct{ *rand.Rand }

// episode returns a random short sequence of related steps, such as an edit, an interrupted deployment, another edit
// and a complete deployment.
func (g generator) episode() []Step {
	switch g.IntN(10) {
	case 0:
		return []Step{g.editStep(), g.deployStep(Up)}
	case 1, 2:
		return []Step{g.editStep(), g.deployStep(InterruptedUp), g.editStep(), g.deployStep(Up)}
	case 3:
		return []Step{{Action: BreakJob}, g.editStep(), g.anyDeployStep(), {Action: RepairJob}, g.deployStep(Up)}
	case 4:
		return []Step{g.editStep(), g.anyDeployStep(), {Action: Back}}
	case 5:
		return []Step{g.editStep(), g.deployStep(InterruptedUp), g.killStep(), g.anyDeployStep()}
	case 6:
		return []Step{{Action: Down}, g.deployStep(InterruptedUp), g.editStep(), g.deployStep(Up)}
	case 7:
		return []Step{{Action: BreakJob}, g.editStep(), g.anyDeployStep()}
	case 8:
		return []Step{{Action: RepairJob}, g.killStep()}
	default:
		return []Step{g.editStep(), g.deployStep(InterruptedUp)}
	}
}

func (g generator) editStep() Step {
	switch g.IntN(6) {
	case 0:
		return Step{Action: AddMigration}
	case 1:
		return Step{Action: UndoEdit}
	default:
		return Step{Action: SetVariable, Subject: g.oneOf(sharedVariable, sharedVariable, webVariable, jobVariable)}
	}
}

func (g generator) deployStep(action Action) Step {
	return Step{Action: action, Delay: g.IntN(MaxDelay + 1)}
}

func (g generator) anyDeployStep() Step {
	if g.IntN(3) == 0 {
		return g.deployStep(InterruptedUp)
	}

	return g.deployStep(Up)
}

func (g generator) killStep() Step {
	if g.IntN(2) == 0 {
		return Step{Action: KillManager}
	}

	return Step{Action: KillContainer, Subject: g.oneOf(Job, Job, Web, Worker)}
}

func (g generator) oneOf(choices ...string) string { return choices[g.IntN(len(choices))] }
