package whatif

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/simulator/trace"
)

// These types are the JSON form of an Outcome.
type (
	OutcomeJSON struct {
		Refused i18n.Text            `json:"refused,omitempty"`
		Started int                  `json:"started"`
		Of      int                  `json:"of"`
		Lasts   string               `json:"lasts"`
		Effects []effectJSON         `json:"effects"`
		Visitor *visit.Result        `json:"visitor,omitempty"`
		Alarms  []i18n.Text          `json:"alarms,omitempty"`
		Scales  []status.ScaleStatus `json:"scales,omitempty"`
	}
	effectJSON struct {
		Path   string    `json:"path"`
		State  string    `json:"state"`
		Effect i18n.Text `json:"effect"`
	}
)

// JSON returns the JSON form of an outcome.
func JSON(o Outcome) OutcomeJSON {
	v := OutcomeJSON{
		Refused: o.Refused,
		Started: o.Started,
		Of:      o.Of,
		Lasts:   formatVirtualTime(o.Lasts),
		Effects: []effectJSON{},
	}
	v.Visitor = o.Visitor
	v.Alarms = o.Alarms
	v.Scales = o.Scales

	for _, e := range o.Effects {
		v.Effects = append(v.Effects, effectJSON{Path: e.Path, State: e.To.String(), Effect: e.Text(formatVirtualTime)})
	}

	return v
}

// formatVirtualTime formats a duration of virtual time.
func formatVirtualTime(d time.Duration) string { return strings.TrimSpace(trace.Seconds(d)) }

// Lines describes an outcome. started is the number of started instances before the change.
func Lines(o Outcome, started int) []i18n.Text {
	lines := []i18n.Text{headline(o, started)}
	for _, e := range o.Effects {
		lines = append(lines, i18n.Textf("  %s %s", e.Path, e.Text(formatVirtualTime)))
	}

	if o.Visitor != nil && (len(o.Effects) > 0 || o.interruptsUsers()) {
		lines = append(lines, i18n.Textf("For users: %s.", o.Visitor))
	}

	return append(lines, o.Endings()...)
}

// interruptsUsers reports whether the change makes requests fail that succeed without it.
func (o Outcome) interruptsUsers() bool {
	return o.Visitor != nil && o.Visitor.Interrupted && o.Visitor.Reason != visit.Down
}

// Endings describes the final values of the scale rules, and the alerts.
func (o Outcome) Endings() (lines []i18n.Text) {
	for _, s := range o.Scales {
		lines = append(lines, i18n.Textf("At the end: %s; %s.", s.ReadingWords(), s.SizeWords()))
	}

	for _, alarm := range o.Alarms {
		lines = append(lines, i18n.Textf("alert: %s", alarm))
	}

	return lines
}

// headline returns the first line of the description of an outcome.
func headline(o Outcome, started int) i18n.Text {
	switch {
	case o.Refused != "":
		return i18n.Textf("It would be rejected: %s", o.Refused)
	case len(o.Effects) == 0 && (o.Alarms != nil || o.interruptsUsers()):
		return "No instance changes."
	case len(o.Effects) == 0:
		return "It makes no difference."
	}

	after := i18n.Textf("%d", o.Started)
	if o.Of != o.OfBefore {
		after = i18n.Textf("%d of %d", o.Started, o.Of)
	}

	return i18n.Textf("Before, %d of %d are started; afterwards, %s. It takes %s.",
		started, o.OfBefore, after, formatVirtualTime(o.Lasts))
}
