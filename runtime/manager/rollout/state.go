package rollout

import (
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// State is the last rollout of an application. The zero value means that there was none.
//
// It has these invariants, of which Validate checks the first three:
//   - 0 <= acceptedSteps <= nextStep <= len(steps), and a step waits only for earlier steps.
//   - The open steps have begun, and are sorted by number.
//   - An order comes with a previous graph.
//   - A rollout that has ended has no steps. After an abort, the order, the previous model and the weights are kept
//     until the rollback begins.
//   - Only openSteps and the previous declarations are changed in place, so a clone shares the rest.
type State struct {
	// status lacks the fields that the method Status derives.
	status      status.RolloutStatus
	correlation string
	steps       []operation.RolloutStep
	targets     map[string]string
	// rollBackOnFailure is true if a failure asks for the previous release.
	rollBackOnFailure bool
	// nextStep is the index of the next step, which is also the number of steps that have begun.
	nextStep int
	// openSteps are the steps that have begun but have not had their effect.
	openSteps []openStep
	// acceptedSteps is the number of steps whose crashes do not pause the rollout again.
	acceptedSteps int
	// refusals are the errors of starts that were refused. The other steps are still executed.
	refusals []i18n.Text
	// stallTime is when the rollout stalls unless something happens. The zero time means never.
	stallTime time.Time
	// peerWait is the state of awaitPeers.
	peerWait importerWait

	order    *operation.Order
	previous Previous
	// weights are the Weigh operations that have begun, in the order of their steps.
	weights []operation.Weigh
}

// importerWait is a wait for importers with a time limit.
type importerWait struct {
	checks []barrier.Check
	until  time.Time
}

// Clone returns a state that can be changed independently.
func (s *State) Clone() State {
	c := *s
	c.openSteps = slices.Clone(s.openSteps)
	c.previous.Decls = maps.Clone(s.previous.Decls)
	return c
}

// Open reports whether the rollout has not ended.
func (s *State) Open() bool { return s.Active() || s.status.State == status.RolloutPaused }

// Active reports whether the rollout begins its next step as soon as it can.
func (s *State) Active() bool { return s.Running() || s.status.State == status.RolloutStalled }

// Running reports whether the rollout is active and has not stalled.
func (s *State) Running() bool { return s.status.State == status.RolloutRunning }

// Correlation returns the id of the operation that began the rollout. The requests of the rollout have that id.
func (s *State) Correlation() string { return s.correlation }

// Begun returns the number of the steps that were requested.
func (s *State) Begun() int { return s.status.Begun }

// HasTimer reports whether the rollout is going to stall or to leave a gate without any further event.
func (s *State) HasTimer(now time.Time) bool {
	return !s.stallTime.IsZero() || now.Before(s.status.Until)
}

// HasLimitedWait reports whether the rollout has a limited wait without a timer. A later call of Advance notices the
// end of that wait.
func (s *State) HasLimitedWait() bool { return s.Active() && !s.peerWait.until.IsZero() }

// Status describes the rollout for clients.
func (s *State) Status() status.RolloutStatus {
	out := s.status
	out.Returning = s.IsRollback()
	for _, step := range s.steps[s.nextStep:] {
		if path := upgradedPath(step.Op); path != "" {
			out.Waiting = append(out.Waiting, path)
		}
	}

	for k, step := range s.steps {
		if gate, ok := step.Op.(operation.Watch); ok {
			out.Stages = append(out.Stages, gate.Stage)
			out.StageTexts = append(out.StageTexts, gate.StageWords())
			if k < s.nextStep && !s.isStepOpen(k+1) {
				out.Passed++
			}
		}
	}

	return out
}

func (s *State) isStepOpen(number int) bool {
	_, open := slices.BinarySearchFunc(s.openSteps, number, func(o openStep, n int) int { return o.number - n })
	return open
}

func (s *State) opOf(o *openStep) operation.Op { return s.steps[o.number-1].Op }

// PendingRemovals returns the paths of the instances whose removal has not begun.
func (s *State) PendingRemovals() (paths []string) {
	for _, step := range s.steps[s.nextStep:] {
		if op, ok := step.Op.(operation.Remove); ok {
			paths = append(paths, op.Path)
		}
	}
	return paths
}

// Recipes returns the recipes of the steps and of the previous model.
func (s *State) Recipes() (recipes []operation.Recipe) {
	for _, step := range s.steps {
		if op, ok := step.Op.(operation.SetRecipes); ok {
			recipes = append(recipes, op.Recipes...)
		}
	}

	for _, c := range slices.Sorted(maps.Keys(s.previous.Recipes)) {
		recipes = append(recipes, operation.Recipe{Component: c, Files: s.previous.Recipes[c]})
	}

	return recipes
}

// upgradedPath returns the path of the instance that an operation upgrades, or "" if it upgrades none.
func upgradedPath(op operation.Op) string {
	switch op := op.(type) {
	case operation.Restart:
		return op.Path
	case operation.Reload:
		return op.Path
	case operation.StartAlone:
		if op.Upgrade {
			return op.Path
		}
	}

	return ""
}

// CheckSteps returns an error for steps that cannot come from a plan.
func CheckSteps(steps []operation.RolloutStep) error {
	for k, step := range steps {
		switch step.Op.(type) {
		case nil, operation.Describe, operation.Request, operation.Remove, operation.Rename, operation.SetValues,
			operation.SetGraph, operation.SetRecipes, operation.SetScripts, operation.Upgrade, operation.Add,
			operation.DeployAndStart, operation.Restart, operation.Reload, operation.StartAlone, operation.Weigh,
			operation.Watch:
			// These are the operations that a plan can have.
		default:
			return i18n.Errorf("step %d: %s cannot be part of a rollout", k+1, operation.Name(step.Op))
		}

		if slices.ContainsFunc(step.After, func(n int) bool { return n < 1 || n > k }) {
			return i18n.Errorf("step %d: it can only wait for earlier steps", k+1)
		}
	}

	return nil
}
