package simulate

import (
	"context"
	"fmt"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/explore"
)

// findFlapping searches for a load under which rules undo each other's work, and prints the result. With --save, it
// saves the first finding as a scenario.
func (o simOptions) findFlapping(
	ctx context.Context, s cli.Streams, app *model.Application, settings simulator.Options, dir string,
) error {
	report, err := cli.Interruptible(ctx, func() explore.Report {
		return explore.Search(app, explore.Options{Simulation: settings, Kinds: []explore.Kind{explore.Flapping}})
	})
	if err != nil {
		return err
	}

	if o.format == "json" {
		err = cli.WriteJSON(s.Out, report.FlappingJSON(), "")
	} else {
		_, err = fmt.Fprint(s.Cleaned().Out, report.FlappingText(func(t i18n.Text) string { return s.Text(t) }, dir))
	}

	if err != nil || report.Findings == nil {
		return err
	}

	if o.save != "" {
		if err := workspace.ReplaceFile(o.save, report.Findings[0].Story.String()); err != nil {
			return err
		}
		s.Notify("saved as %s; after a change, try it with roboconf sim --scenario %s %s", o.save,
			shellword.File(o.save), shellword.File(dir))
	}

	return cli.ErrProblems
}
