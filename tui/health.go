package tui

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// whyCannotCheckHost returns the reason why this host cannot be checked, or "" if it can.
func (jb *jobs) healthOff() i18n.Text {
	if jb.cfg.Health == nil {
		return "this terminal knows nothing of its host"
	}
	return jb.busy()
}

// checkHost checks in the background whether this host meets the requirements of the workbench, and shows the results
// with solutions.
func (jb *jobs) examine() {
	var needs []api.Requirement
	jb.work("looking at this host", func(ctx context.Context, _ func(i18n.Text)) error {
		needs = jb.cfg.Health(ctx)
		return ctx.Err()
	}, func(error) {
		jb.ran("looked at this host", "doctor")
		jb.push(overlay.NewPage("This host", jb.healthLines(needs)))
	})
}

// requirementLines returns a line for each requirement, followed by its solution if it has one.
func (jb *jobs) healthLines(needs []api.Requirement) []overlay.Line {
	g := jb.th.Glyphs()
	var lines []overlay.Line
	for _, n := range needs {
		sign := g.Started
		if !n.Fine() {
			sign = g.Problem
		} else if n.Unchecked {
			sign = "?"
		}

		lines = append(lines, overlay.Line{
			Key:  i18n.Textf("%s %s", sign, n.Name),
			Text: pane.First(n.Problem, n.Found),
		})

		if n.Fix != "" {
			lines = append(lines, overlay.Line{Text: n.Fix, Off: true})
		}
	}

	return lines
}
