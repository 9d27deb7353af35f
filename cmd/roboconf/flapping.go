package main

import (
	"context"
	"fmt"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/flapping"
)

// findFlapping searches for a load under which rules undo each other's work, and saves it as a scenario.
func (o simOptions) findFlapping(ctx context.Context, s streams, app *model.Application, settings simulator.Options, dir string) error {
	var report flapping.Report
	report, err := interruptible(ctx, func() flapping.Report {
		return flapping.Search(app, settings, func() bool { return ctx.Err() != nil })
	})
	if err != nil {
		return err
	}
	if o.format == "json" {
		err = writeJSON(s.out, flapping.JSON(report), "")
	} else {
		_, err = fmt.Fprint(s.out, flapping.Text(report, dir))
	}
	if err != nil || report.Found == nil {
		return err
	}
	if o.save != "" {
		if err := workspace.ReplaceFile(o.save, report.Found.Story().String()); err != nil {
			return err
		}
		s.say("saved as %s; after a change, try it with roboconf sim --scenario %s %s", o.save,
			shellword.File(o.save), shellword.File(dir))
	}
	return errProblems
}
