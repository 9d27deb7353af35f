package status

import (
	"cmp"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// RolloutState is the state of a rollout.
type RolloutState string

// The states of a rollout.
const (
	RolloutRunning RolloutState = "running"
	RolloutStalled RolloutState = "stalled" // blocked; it continues automatically once Reason no longer applies
	RolloutPaused  RolloutState = "paused"  // on request, or after a failure
	RolloutDone    RolloutState = "done"
	RolloutAborted RolloutState = "aborted"
)

// RolloutStatus describes the last rollout of an application. The zero value means that there was none.
type RolloutStatus struct {
	ID      int          `json:"id"` // counted for each application, from 1
	Release int          `json:"release,omitempty"`
	State   RolloutState `json:"state"`
	Began   time.Time    `json:"began"`
	Ended   time.Time    `json:"ended,omitzero"`
	Begun   int          `json:"begun"` // number of the steps that were requested
	// Done is the number of completed Steps. Upgrades is the number of steps that are upgrades, and Upgraded is how
	// many of those are completed.
	Done     int `json:"done"`
	Steps    int `json:"steps"`
	Upgraded int `json:"upgraded"`
	Upgrades int `json:"upgrades"`
	// ReasonText says what the rollout is waiting for, or why it is paused, such as "/web1/worker: start: exit code 1".
	ReasonText i18n.Text `json:"reason,omitempty"`
	Failed     bool      `json:"failed,omitempty"` // it was paused by a failure
	// Refused means that the failure is a refused operation, rather than a failed recipe or machine.
	Refused bool `json:"refused,omitempty"`
	// Back means that a rollback to the previous release is wanted, because the rollout was aborted, or has OrBack and
	// has failed or stalled. The manager keeps no previous files, so its owner has to start the rollback.
	Back bool `json:"back,omitempty"`
	// Waiting are the instances whose upgrade has not begun.
	Waiting []string `json:"waiting,omitempty"`
	// StageText describes the gate at which the rollout is waiting, such as "Web at 5%, stage 1 of 2". It is empty if
	// there is none. PromoteRollout passes the gate.
	StageText i18n.Text `json:"stage,omitempty"`
	// StageTexts describes all gates of an open rollout in order, and Passed is the number of gates that it has passed.
	StageTexts []i18n.Text `json:"stages,omitempty"`
	Passed     int         `json:"passed,omitempty"`
	// Until is when the current gate opens automatically. It is zero if the gate waits for PromoteRollout.
	Until time.Time `json:"until,omitzero"`
	// Returning is set while a rollout with an Order rolls back to an earlier release. Such a rollback cannot be
	// aborted.
	Returning bool `json:"returning,omitempty"`
	// NoReturnText says why the rollout can no longer be aborted. It is empty if it still can.
	NoReturnText i18n.Text `json:"noReturn,omitempty"`
	// Cause is the reason in a form that programs can evaluate.
	Cause RolloutCause `json:"cause,omitzero"`

	// These fields hold the texts in English, for programs that use the simulator as a library.
	Reason, Stage, NoReturn string   `json:"-"`
	Stages                  []string `json:"-"`
}

// RolloutCause says why a rollout waits, is paused or was aborted.
type RolloutCause struct {
	Kind      CauseKind `json:"kind"`
	Path      string    `json:"path,omitempty"`      // the instance that failed or raised an event, if it is known
	Operation string    `json:"operation,omitempty"` // the operation that failed, such as "stop"
	// Detail is the reason without the name of the stage, if the reason concerns a gate.
	Detail i18n.Text `json:"detail,omitempty"`
}

// CauseKind is the kind of a RolloutCause.
type CauseKind string

// The kinds of causes.
const (
	CauseWait      CauseKind = "wait"      // it waits for instances, agents, an invariant or the end of a watch
	CausePromotion CauseKind = "promotion" // a gate waits for a user
	CauseNoData    CauseKind = "no-data"   // a gate cannot decide
	CauseEvent     CauseKind = "event"     // a gate saw an event that it watches
	CauseFailure   CauseKind = "failure"   // a recipe, a machine or a request failed
	CauseRefusal   CauseKind = "refusal"   // the operation of a step was refused
	CauseRequest   CauseKind = "request"   // a user paused or aborted the rollout
	// a stop of the application, a cancellation or a restored backup overrode it
	CauseOverridden CauseKind = "overridden"
	CauseUnknown    CauseKind = "unknown" // an older manager gave only a text
)

// Detail returns the reason without the stage, for a view that already shows the stage.
func (r RolloutStatus) Detail() i18n.Text {
	if r.StageText != "" && r.Cause.Detail != "" {
		return r.Cause.Detail
	}
	return r.ReasonText
}

// FailedIn reports whether the reason is that a recipe of an instance has failed.
func (r RolloutStatus) FailedIn(op lifecycle.Operation) bool {
	return r.Cause.Kind == CauseFailure && r.Cause.Operation == op.String()
}

// Headline returns the number, the state and the reason.
func (r RolloutStatus) Headline() i18n.Text {
	text := i18n.Textf(headlines[r.State], r.ID)
	if r.State == RolloutAborted && r.Release > 0 { // users know the numbers of releases
		text = i18n.Textf("the rollout of release %d is aborted", r.Release)
	}

	if r.ReasonText == "" {
		return text
	}

	return i18n.Textf("%s: %s", text, r.ReasonText)
}

var headlines = map[RolloutState]i18n.Text{
	RolloutRunning: "rollout %d is running",
	RolloutStalled: "rollout %d is stalled",
	RolloutPaused:  "rollout %d is paused",
	RolloutDone:    "rollout %d is done",
	RolloutAborted: "rollout %d is aborted",
}

// Open reports whether the rollout is still unfinished.
func (r RolloutStatus) Open() bool {
	return r.State == RolloutRunning || r.State == RolloutStalled || r.State == RolloutPaused
}

// Settling reports whether all steps are done, and the rollout waits for the barrier.
func (r RolloutStatus) Settling() bool { return r.State == RolloutRunning && r.Done == r.Steps }

// HasSteps reports whether the rollout is open and not yet Settling. From then on, the states of the instances show its
// progress better than the steps do.
func (r RolloutStatus) HasSteps() bool { return r.Open() && !r.Settling() }

// Progress returns the completed and the total number of upgrades, or of steps if there are no upgrades.
func (r RolloutStatus) Progress() (done, all int) {
	if r.Upgrades > 0 {
		return r.Upgraded, r.Upgrades
	}
	return r.Done, r.Steps
}

// Label returns the state for users.
func (s RolloutState) Label() i18n.Text {
	return cmp.Or(map[RolloutState]i18n.Text{
		RolloutRunning: "[[rollout]]running", RolloutPaused: "[[rollout]]paused",
		RolloutStalled: "[[rollout]]stalled", RolloutAborted: "[[rollout]]aborted",
		RolloutDone: "[[rollout]]done",
	}[s], i18n.Raw(string(s)))
}
