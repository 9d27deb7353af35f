package simulate

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/rehearsal"
)

// rolloutOptions are the options of sim --from.
type rolloutOptions struct {
	from, to string
	atOnce   bool
	budget   time.Duration
}

// budgetOvertime is how long a simulation may continue after its budget is used up, for example to finish a rollback.
const budgetOvertime = time.Second

func (o *rolloutOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.from, "from", "", "simulate an update from the version in this folder to the one in DIR")
	cmd.Flags().StringVar(&o.to, "to", "", "with --from, use the rollout file and the values of this environment")
	cmd.Flags().BoolVar(&o.atOnce, "at-once", false, "with --from: "+cli.AtOnceHelp)
	cli.DurationFlag(cmd, &o.budget, "budget", 0,
		"with --from, stop after about this much real time (default: test all faults)")
	appdir.CompleteEnvironments(cmd, "to")
}

// checkFlags returns an error for flags that the chosen kind of simulation would ignore.
func (o rolloutOptions) checkFlags(cmd *cobra.Command) error {
	names := []string{"from", "to", "at-once", "budget"}
	format := i18n.Text("--%s needs the previous version: add --from DIR")
	if o.from != "" {
		names = []string{"scenario", "until", "trace", "flapping", "save", "prices"}
		format = "--%s and --from cannot be used together"
	}

	if at := slices.IndexFunc(names, cmd.Flags().Changed); at >= 0 {
		return i18n.Errorf(format, names[at])
	}

	return nil
}

// readTemplate returns the application in a folder as it runs in the environment of --to. It ignores the environment if
// the folder does not have it, as the previous files may not.
func (o rolloutOptions) readTemplate(s cli.Streams, dir string) (*template.Template, error) {
	if err := appdir.CheckFolder(dir); err != nil {
		return nil, err
	}

	if _, err := appfiles.Template(s, dir, ""); err != nil {
		return nil, err
	}

	project := workspace.ProjectOf(dir)
	if !slices.Contains(environment.List(project), o.to) {
		o.to = ""
	}

	return deployment.ReadTemplate(project, o.to)
}

// runRollout simulates the rollout from the application of --from to the application in dir, and prints the result.
func (o simOptions) runRollout(ctx context.Context, s cli.Streams, dir string) error {
	old, err := o.readTemplate(s, o.from)
	if err != nil {
		return err
	}

	next, err := o.readTemplate(s, dir)
	if err != nil {
		return err
	}

	if project := workspace.ProjectOf(dir); o.to != "" && !slices.Contains(environment.List(project), o.to) {
		return i18n.Errorf("%s has no environment %s; %s", dir, o.to, appdir.EnvironmentsOf(project))
	}

	_, settings, err := appfiles.LoadRunnable(s, dir)
	if err != nil {
		return err
	}

	settings.Seed = o.seed
	settings.Recipes = managerd.RecipesOf(old)
	want := plan.Want{App: next.App, Recipes: managerd.RecipesOf(next), Start: true, Resume: true, AtOnce: o.atOnce}

	begun := time.Now()
	settings.Abandon = func() bool { return o.budget > 0 && time.Since(begun) > o.budget+budgetOvertime }
	result, err := cli.Interruptible(ctx, func() simulatedRollout {
		scene := rehearsal.Between(old.App, settings, want)
		scene.Enough = func() bool { return o.budget > 0 && time.Since(begun) > o.budget }
		return simulateRollout(scene)
	})
	if err != nil {
		return err
	}

	if o.format == "json" {
		err = cli.WriteJSON(s.Out, result, "")
	} else {
		result.print(s.Cleaned())
	}

	if err == nil && !result.OK {
		return cli.ErrProblems
	}

	return err
}

// simulateRollout rehearses the plan of a scene. The result is OK if there is nothing to do, or if the rollout breaks
// no invariant and starts everything.
func simulateRollout(scene rehearsal.Scene) simulatedRollout {
	if scene.Abandoned {
		return simulatedRollout{Lines: []string{}, Rehearsal: &api.Rehearsal{Abandoned: true}}
	}

	p := scene.Plan
	result := simulatedRollout{OK: p.Empty(), plan: append(p.Notes(), p.Lines()...)}
	result.Lines = append([]string{}, planline.Strings(result.plan)...)

	if p.Conflict != nil {
		result.Conflict = rehearsal.Refusal(scene)
	} else if len(p.Steps) > 0 {
		r := rehearsal.Rehearse(scene)
		result.Rehearsal = &r
		result.OK = len(p.Refused)+len(r.Violations) == 0 && r.Unfinished == "" && r.Started == r.Of && !r.Abandoned
	}

	return result
}

// simulatedRollout is the result of sim --from.
type simulatedRollout struct {
	OK        bool           `json:"ok"`
	Lines     []string       `json:"lines"` // the lines of the plan
	Conflict  *api.Conflict  `json:"conflict,omitempty"`
	Rehearsal *api.Rehearsal `json:"rehearsal,omitempty"`

	plan []planline.Line
}

func (r simulatedRollout) print(s cli.Streams) {
	if r.Rehearsal != nil {
		display.PlanLines(s, present.Visitor(r.Rehearsal.Visitor))
	}

	display.PlanLines(s, r.plan)

	switch {
	case r.Conflict != nil:
		display.Conflict(s, *r.Conflict)
	case r.Rehearsal != nil:
		display.Rehearsal(s, *r.Rehearsal, true)
	case r.OK:
		s.Print("nothing to do: both folders describe the same deployment")
	}
}
