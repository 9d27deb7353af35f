package manager

import (
	"fmt"
)

// RolloutChanged is an effect: a rollout got another state. ID is that of the Do that began it.
type RolloutChanged struct {
	App, ID string
	Rollout RolloutStatus
}

// Words describes the change for users.
func (e RolloutChanged) Words() string {
	text := fmt.Sprintf("rollout %d is %s", e.Rollout.ID, e.Rollout.State)
	if e.Rollout.Reason != "" {
		text += ": " + e.Rollout.Reason
	}
	return text
}
