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
	RolloutStalled RolloutState = "stalled" // nothing happens; it goes on by itself when Reason no longer holds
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
	// Done of the Steps have had their effect, and Upgraded of the Upgrades among them.
	Done     int `json:"done"`
	Steps    int `json:"steps"`
	Upgraded int `json:"upgraded"`
	Upgrades int `json:"upgrades"`
	// ReasonText is what it waits for, or why it is paused, such as "/web1/worker: start: exit code 1".
	ReasonText i18n.Text `json:"reason,omitempty"`
	Failed     bool      `json:"failed,omitempty"` // it was paused by a failure
	// Refused means that the failure is the refusal of an operation, not that of a recipe or a machine.
	Refused bool `json:"refused,omitempty"`
	// Back means that the former release is wanted: it was aborted, or has OrBack and failed or stalled. The manager
	// keeps no former files, so its owner has to begin that rollout.
	Back bool `json:"back,omitempty"`
	// Waiting are the instances whose upgrade has not begun.
	Waiting []string `json:"waiting,omitempty"`
	// StageText describes the gate that it waits at, such as "Web at 5%, stage 1 of 2"; "" for none. PromoteRollout
	// passes it.
	StageText i18n.Text `json:"stage,omitempty"`
	// StageTexts describes all gates of an open rollout in their order, and Passed counts those that are behind it.
	StageTexts []i18n.Text `json:"stages,omitempty"`
	Passed     int         `json:"passed,omitempty"`
	// Until is when that gate opens by itself; zero if it waits for PromoteRollout.
	Until time.Time `json:"until,omitzero"`
	// Returning is set while a rollout with an Order returns to an earlier release. That cannot be aborted.
	Returning bool `json:"returning,omitempty"`
	// NoReturnText says why it can no longer be aborted; "" if it can.
	NoReturnText i18n.Text `json:"noReturn,omitempty"`
	// Cause is the reason for programs.
	Cause RolloutCause `json:"cause,omitzero"`

	// The texts in English, for programs that use the simulator as a library.
	Reason, Stage, NoReturn string   `json:"-"`
	Stages                  []string `json:"-"`
}

// RolloutCause says why a rollout waits, is paused or was aborted.
type RolloutCause struct {
	Kind      CauseKind `json:"kind"`
	Path      string    `json:"path,omitempty"`      // of the instance that failed or raised an event, if it is known
	Operation string    `json:"operation,omitempty"` // that failed, such as "stop"
	// Detail is the reason without its stage, if it is about a gate.
	Detail i18n.Text `json:"detail,omitempty"`
}

// CauseKind is the kind of a RolloutCause.
type CauseKind string

// The kinds of causes.
const (
	CauseWait       CauseKind = "wait"       // for instances, agents, an invariant or the end of a watch
	CausePromotion  CauseKind = "promotion"  // a gate waits for a user
	CauseNoData     CauseKind = "no-data"    // a gate cannot decide
	CauseEvent      CauseKind = "event"      // a gate saw an event that it watches
	CauseFailure    CauseKind = "failure"    // of a recipe, a machine or a request
	CauseRefusal    CauseKind = "refusal"    // of the operation of a step
	CauseRequest    CauseKind = "request"    // a user paused or aborted the rollout
	CauseOverridden CauseKind = "overridden" // by a stop of the application, a cancellation or a restored backup
	CauseUnknown    CauseKind = "unknown"    // an older manager gave only words
)

// Detail returns the reason, for a place that shows the stage already.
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

// Open reports whether it has not ended.
func (r RolloutStatus) Open() bool {
	return r.State == RolloutRunning || r.State == RolloutStalled || r.State == RolloutPaused
}

// Settling reports whether all steps are done, and the rollout waits for the barrier.
func (r RolloutStatus) Settling() bool { return r.State == RolloutRunning && r.Done == r.Steps }

// HasSteps reports whether it is open, and not Settling. After that, the states of instances tell its progress better.
func (r RolloutStatus) HasSteps() bool { return r.Open() && !r.Settling() }

// Progress counts the upgrades, or the steps if there are none.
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
