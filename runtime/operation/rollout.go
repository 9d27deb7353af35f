package operation

import (
	"cmp"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
)

// Operations on rollouts.
type (
	// Rollout executes the steps of a plan, and replaces any unfinished rollout. It is stored, so it continues without
	// its client and after a restart of the manager.
	Rollout struct {
		Release int // the number of the release that it deploys; 0 for none
		Steps   []RolloutStep
		Targets map[string]string // the target id of each machine component, including components that a step adds
		// InPlace makes all instances keep their files, values and imports until their Restart, as services always do.
		InPlace bool
		OrBack  bool   // roll back after a failure or a stall; see RolloutStatus.Back
		Order   *Order // nil unless a search has ordered the steps
	}
	// PauseRollout stops the rollout from beginning further steps.
	PauseRollout struct{}
	// ContinueRollout continues a paused rollout, and repeats the step that failed.
	ContinueRollout struct{}
	// PromoteRollout lets the rollout pass the gate at which it is waiting.
	PromoteRollout struct{}
	// AbortRollout drops the remaining steps, and requests a rollback to the previous release.
	AbortRollout struct{}
)

// Order holds what a rollout needs in order to maintain invariants. Rules continue to run during such a rollout. An
// Order is immutable.
type Order struct {
	Invariants []rollout.Line // without percentages
	Changing   []string       // the components whose instances are old or new, sorted
	Old        []string       // the paths of the instances that are upgraded or removed
	Back       bool           // the rollout is a rollback, so nothing is deployed with the version that it replaces
}

// These operations only occur as steps of a rollout that has an Order.
type (
	// StartAlone deploys and starts an instance without its descendants. The instance keeps its version unless Upgrade
	// is set.
	StartAlone struct {
		Path    string
		Upgrade bool
	}
	// Weigh overrides the exported weight of the old or the new instances of a type, including instances that are added
	// later. Reset restores their own weights. The step is complete when their importers have applied the weight.
	Weigh struct {
		Subject rollout.Subject
		Weight  int
		Reset   bool
	}
	// Watch is a gate at which a rollout waits. While it waits, any of the Events, or a failure of a new instance of
	// Type, aborts the rollout.
	Watch struct {
		Type, Stage string        // see RolloutStatus.Stage
		For         time.Duration // 0 waits for PromoteRollout, and never aborts
		Events      []string
		StageText   i18n.Text // the translatable form of Stage; may be empty
	}
)

// RolloutStep is a step of a rollout. Steps begin in their order.
type RolloutStep struct {
	Op    Op    // nil for none
	After []int // the numbers of the earlier steps that must be complete, starting at 1
	// Gate makes a DeployAndStart step complete only when everything is started and the importers have applied the
	// exports. A stop is complete when it is done.
	Gate bool
	// MayFail means that the rollout continues if the instance of the step does not become ready.
	MayFail bool
	// NoReturn becomes RolloutStatus.NoReturn when the step begins.
	NoReturn     string
	NoReturnText i18n.Text // the translatable form of NoReturn; may be empty
}

func (Rollout) op()         {}
func (PauseRollout) op()    {}
func (ContinueRollout) op() {}
func (PromoteRollout) op()  {}
func (AbortRollout) op()    {}
func (StartAlone) op()      {}
func (Weigh) op()           {}
func (Watch) op()           {}

// StageWords returns the stage of the gate for users.
func (w Watch) StageWords() i18n.Text { return cmp.Or(w.StageText, i18n.Raw(w.Stage)) }
