package pane

import (
	"fmt"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/sanitize"
	"github.com/roboconf/workbench/tui/theme"
)

// RolloutProgress returns the state and the progress of an open rollout, in the language of a theme.
func RolloutProgress(t *theme.Theme, r manager.RolloutStatus) string {
	word := t.Say("rollout")
	switch r.State {
	case manager.RolloutPaused:
		word = t.Say("rollout paused")
	case manager.RolloutStalled:
		word = t.Say("rollout stalled")
	}
	done, all := r.Progress()
	return fmt.Sprintf("%s %d/%d", word, done, all)
}

// RolloutLine returns the progress of an open rollout with its reason, and its colour.
func RolloutLine(t *theme.Theme, r manager.RolloutStatus) (string, theme.Role) {
	text, role := RolloutProgress(t, r), theme.StateMoving
	if r.Reason != "" {
		text += t.Colon() + t.SayWhole(sanitize.Plain(r.Reason))
	}
	switch {
	case r.Failed:
		role = theme.Severe
	case r.State != manager.RolloutRunning:
		role = theme.Warning
	}
	return text, role
}
