package display

import (
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/theme"
)

// signRoles gives the style of the leading sign for the kinds of plan lines that begin with one.
var signRoles = map[planline.Kind]theme.Role{
	planline.Addition: theme.Good, planline.Preparation: theme.Warning, planline.Warning: theme.Severe,
}

// PlanLines prints lines of a plan, indented.
func PlanLines(s cli.Streams, lines []planline.Line) {
	for n, line := range planline.Format(lines, func(t i18n.Text) string { return s.Text(t) }) {
		if role, signed := signRoles[lines[n].Kind]; signed {
			line = s.Styles().Sign(role, line)
		}
		s.Print("  %s", line)
	}
}

// Conflict prints why no plan is possible, and what the user can do to get one.
func Conflict(s cli.Streams, c api.Conflict) {
	for _, line := range present.Conflict(c) {
		s.Print(line.Text)
	}
}

// timelineWidth is the width at which an indented timeline fits into 80 columns.
const timelineWidth = 78

// Rehearsal prints the effects of a plan that the users of the application will notice. If faults is set, it also
// prints what a fault would do.
func Rehearsal(s cli.Streams, r api.Rehearsal, faults bool) {
	for _, line := range present.Timeline(r, timelineWidth, func(t i18n.Text) string { return s.Text(t) }) {
		s.Print("  %s", line)
	}

	PlanLines(s, present.Rehearsal(r))

	if faults {
		PlanLines(s, present.Faults(r))
	}
}
