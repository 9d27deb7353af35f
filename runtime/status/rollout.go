package status

import (
	"time"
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
	// Reason is what it waits for, or why it is paused, such as "/web1/worker: start: exit code 1".
	Reason string `json:"reason,omitempty"`
	Failed bool   `json:"failed,omitempty"` // it was paused by a failure
	// Refused means that the failure is the refusal of an operation, not that of a recipe or a machine.
	Refused bool `json:"refused,omitempty"`
	// Back means that the former release is wanted: it was aborted, or has OrBack and failed or stalled. The manager
	// keeps no former files, so its owner has to begin that rollout.
	Back bool `json:"back,omitempty"`
	// Waiting are the instances whose upgrade has not begun.
	Waiting []string `json:"waiting,omitempty"`
	// Stage describes the gate that it waits at, such as "Web at 5%, stage 1 of 2"; "" for none. PromoteRollout passes it.
	Stage string `json:"stage,omitempty"`
	// Stages describes all gates of an open rollout in their order, and Passed counts those that are behind it.
	Stages []string `json:"stages,omitempty"`
	Passed int      `json:"passed,omitempty"`
	// Until is when that gate opens by itself; zero if it waits for PromoteRollout.
	Until time.Time `json:"until,omitzero"`
	// Returning is set while a rollout with an Order returns to an earlier release. That cannot be aborted.
	Returning bool `json:"returning,omitempty"`
	// NoReturn says why it can no longer be aborted; "" if it can.
	NoReturn string `json:"noReturn,omitempty"`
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
