package display

import (
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/theme"
)

// signRoles has the kinds of lines that begin with a sign.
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

// Conflict prints why there is no plan, and what gives one.
func Conflict(s cli.Streams, c api.Conflict) {
	for _, line := range present.Conflict(c) {
		s.Print(line.Text)
	}
}

// timelineWidth lets an indented time line fit into 80 columns.
const timelineWidth = 78

// Rehearsal prints what users will notice of a plan; with faults also what a fault would do.
func Rehearsal(s cli.Streams, r api.Rehearsal, faults bool) {
	for _, line := range present.Timeline(r, timelineWidth, func(t i18n.Text) string { return s.Text(t) }) {
		s.Print("  %s", line)
	}

	PlanLines(s, present.Rehearsal(r))

	if faults {
		PlanLines(s, present.Faults(r))
	}
}
