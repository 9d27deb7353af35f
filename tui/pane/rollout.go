package pane

import (
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/theme"
)

// RolloutProgress returns the state and the progress of an open rollout, in the language of a theme.
func RolloutProgress(t *theme.Theme, r manager.RolloutStatus) string {
	return t.Translate(present.RolloutProgress(r))
}

// RolloutStage returns the progress of an open rollout, and its stage if it is at a gate.
func RolloutStage(t *theme.Theme, r manager.RolloutStatus) string {
	return t.TranslatePlain(present.RolloutStage(r))
}

// RolloutWait returns a text that says what the open rollout waits for and for how long, and the colour of that text.
func RolloutWait(t *theme.Theme, v *live.View) (string, theme.Role) {
	r := v.Rollout
	text := t.TranslatePlain(present.RolloutWait(r, v.Time))
	switch {
	case r.Failed:
		return text, theme.Severe
	case r.State != manager.RolloutRunning:
		return text, theme.Warning
	}

	return text, theme.StateMoving
}

// RolloutLine returns a line with the stage of the open rollout and what it waits for, and the colour of that line.
func RolloutLine(t *theme.Theme, v *live.View) (string, theme.Role) {
	text, role := RolloutWait(t, v)
	if text != "" {
		text = t.Colon() + text
	}
	return RolloutStage(t, v.Rollout) + text, role
}

// RolloutTag returns a tag for the role of an instance in a rollout, such as "new w13" or "surge", and its colour. The
// tag is empty if the instance has no such role.
func RolloutTag(t *theme.Theme, s manager.Status) (string, theme.Role) {
	tag := t.Translate(present.RolloutTag(s))
	switch s.Age {
	case rollout.Old:
		return tag, theme.Warning
	case rollout.New:
		return tag, theme.Good
	}

	return tag, theme.Link
}

// ServingTable returns the timeline of a plan in the language of a theme, preceded by an empty line and a heading. It
// returns nil for a plan without phases.
func ServingTable(t *theme.Theme, r api.Rehearsal, width int) []string {
	const longerLabels = 5 // French labels need this many more columns
	rows := present.Timeline(r, width-longerLabels, t.TranslatePlain)
	if rows == nil {
		return nil
	}

	return append([]string{"", t.Translate("Instances in service:")}, rows...)
}
