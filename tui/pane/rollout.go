package pane

import (
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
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

// RolloutStage returns the progress of an open rollout, and its stage if it is at a gate.
func RolloutStage(t *theme.Theme, r manager.RolloutStatus) string {
	if r.Stage == "" {
		return RolloutProgress(t, r)
	}
	return RolloutProgress(t, r) + t.Colon() + t.Say(sanitize.Plain(r.Stage))
}

// RolloutWait returns what the open rollout waits for and for how long, and its colour.
func RolloutWait(t *theme.Theme, v *live.View) (string, theme.Role) {
	r := v.Rollout
	text := t.Say(sanitize.Plain(strings.TrimPrefix(r.Reason, r.Stage+": ")))
	switch {
	case r.Failed:
		return text, theme.Severe
	case r.State != manager.RolloutRunning:
		return text, theme.Warning
	case strings.HasSuffix(r.Reason, "waits for promote"): // that word alone is the name of a lens
		text = t.Say("waits until you promote it to the next stage")
	case r.Until.After(v.Time) && !v.Time.IsZero():
		left := rollout.Duration(r.Until.Sub(v.Time).Round(time.Second))
		text += " (" + t.Say(i18n.Textf("%s to go", left)) + ")"
	}
	return text, theme.StateMoving
}

// RolloutLine returns the stage of the open rollout with what it waits for, and its colour.
func RolloutLine(t *theme.Theme, v *live.View) (string, theme.Role) {
	text, role := RolloutWait(t, v)
	if text != "" {
		text = t.Colon() + text
	}
	return RolloutStage(t, v.Rollout) + text, role
}

// RolloutTag returns the part of an instance in a rollout, such as "new w13" or "surge", and its colour; "" for none.
func RolloutTag(t *theme.Theme, s manager.Status) (string, theme.Role) {
	var words []string
	role := theme.Link
	if s.Surge {
		words = append(words, t.Say("surge"))
	}
	switch s.Age {
	case rollout.Old:
		words, role = append(words, t.Say("old")), theme.Warning
	case rollout.New:
		words, role = append(words, t.Say("new")), theme.Good
	}
	if s.Weight != nil {
		words = append(words, t.Say(i18n.Textf("w%d", *s.Weight)))
	}
	return strings.Join(words, " "), role
}

// ServingTable returns the time line of a plan in the language of a theme, after an empty line and a heading; nil for
// a plan without phases.
func ServingTable(t *theme.Theme, r api.Rehearsal, width int) []string {
	const longerLabels = 5 // in French
	rows := present.Timeline(r, width-longerLabels, i18n.Text.String)
	if rows == nil {
		return nil
	}
	margin := strings.IndexAny(rows[0], "0123456789")
	labels, widest := make([]string, len(rows)), 0
	for i, row := range rows {
		runes := []rune(sanitize.Plain(row))
		cut := min(margin, len(runes))
		labels[i], rows[i] = strings.TrimRight(string(runes[:cut]), " "), string(runes[cut:])
		if i < 2 || strings.HasPrefix(row, " ") { // the others are names of types
			labels[i] = t.Say(labels[i])
		}
		widest = max(widest, cell.Width(labels[i]))
	}
	lines := []string{""}
	if len(rows) > 2 { // those of the times and of the steps
		lines = append(lines, t.Say("Instances that serve:"))
	}
	for i, row := range rows {
		lines = append(lines, labels[i]+strings.Repeat(" ", widest+2-cell.Width(labels[i]))+row)
	}
	return lines
}
