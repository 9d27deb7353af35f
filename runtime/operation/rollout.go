package operation

import (
	"cmp"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
)

// Operations on rollouts.
type (
	// Rollout executes the steps of a plan, and replaces a rollout that has not ended. It is stored, so it goes on
	// without its client and after a restart of the manager.
	Rollout struct {
		Release int // the number of the release that it brings; 0 for none
		Steps   []RolloutStep
		Targets map[string]string // the ids of the targets of machine components, also of those that a step adds
		// InPlace makes all instances keep their files, values and imports until their Restart, as services always do.
		InPlace bool
		OrBack  bool   // see RolloutStatus.Back
		Order   *Order // nil unless a search has ordered the steps
	}
	// PauseRollout lets the rollout begin no further step.
	PauseRollout struct{}
	// ContinueRollout continues a paused rollout, and repeats the step that failed.
	ContinueRollout struct{}
	// PromoteRollout passes the gate that the rollout waits at.
	PromoteRollout struct{}
	// AbortRollout drops the remaining steps, and asks for the former release.
	AbortRollout struct{}
)

// Order is what a rollout needs to keep invariants. Rules go on beside such a rollout. It is immutable.
type Order struct {
	Invariants []rollout.Line // without percentages
	Changing   []string       // the components whose instances are old or new, sorted
	Old        []string       // the paths of the instances that are upgraded or removed
	Back       bool           // the old version is the one to get rid of, so nothing is deployed with it
}

// Operations that are only steps of a rollout with an Order.
type (
	// StartAlone deploys and starts an instance without those below it. It keeps its version, unless Upgrade is set.
	StartAlone struct {
		Path    string
		Upgrade bool
	}
	// Weigh replaces the exported weight of the old or the new instances of a type, also of later ones. Reset gives
	// them their own. It has its effect when their importers have applied it.
	Weigh struct {
		Subject rollout.Subject
		Weight  int
		Reset   bool
	}
	// Watch is a gate. One of the events, or a failure of a new instance of the type, aborts the rollout meanwhile.
	Watch struct {
		Type, Stage string        // see RolloutStatus.Stage
		For         time.Duration // 0 to wait for PromoteRollout, and abort for nothing
		Events      []string
		StageText   i18n.Text // Stage for translation; may be missing
	}
)

// RolloutStep is a step of a rollout. Steps begin in their order.
type RolloutStep struct {
	Op    Op    // nil for none
	After []int // numbers of the earlier steps that must have had their effect, from 1
	// a DeployAndStart has its effect when everything is started and its importers have it; a stop, when done
	Gate bool
	// NoReturn becomes RolloutStatus.NoReturn when the step begins.
	NoReturn     string
	NoReturnText i18n.Text // NoReturn for translation; may be missing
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
