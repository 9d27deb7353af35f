package tui

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// whyCannotCheckHost returns the reason why this host cannot be checked, or "" if it can.
func (jr *jobRunner) whyCannotCheckHost() i18n.Text {
	if jr.cfg.Health == nil {
		return "this terminal knows nothing of its host"
	}
	return jr.whyBusy()
}

// checkHost checks in the background whether this host meets the requirements of the workbench, and shows the results
// with solutions.
func (jr *jobRunner) checkHost() {
	var needs []api.Requirement
	jr.start("looking at this host", func(ctx context.Context, _ func(i18n.Text)) error {
		needs = jr.cfg.Health(ctx)
		return ctx.Err()
	}, func(error) {
		jr.recordCommand("looked at this host", "doctor")
		jr.pushOverlay(overlay.NewPage("This host", jr.requirementLines(needs)))
	})
}

// requirementLines returns a line for each requirement, followed by its solution if it has one.
func (jr *jobRunner) requirementLines(needs []api.Requirement) []overlay.Line {
	g := jr.theme.Glyphs()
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
			Text: pane.FirstReason(n.Problem, n.Found),
		})

		if n.Fix != "" {
			lines = append(lines, overlay.Line{Text: n.Fix, Off: true})
		}
	}

	return lines
}
