package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

type rulesOptions struct {
	format  string
	history int
	page    int
}

// RulesCommand returns roboconf rules.
func RulesCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := rulesOptions{}
	cmd := &cobra.Command{
		Use:   "rules [DIR|NAME]",
		Short: "Show the rules of a deployment and when they run",
		Long: "Shows the alarms, then for each rule and schedule its last result, and when it can run next or why not.\n" +
			"Then what each probe measures, with a chart, and the commands that run or wait for their turn.\n" +
			"A new rule only observes: it reports when it would run, until you accept it.\n" +
			"Exit code: 0 the manager runs, 1 it does not, 2 the deployment cannot be read.",
		Example: "  roboconf rules\n  roboconf do accept rules tomcats\n  roboconf do freeze rules",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, h, args)
		},
	}

	cmd.Flags().StringVar(&o.format, "format", "text", "text or json")
	cmd.Flags().IntVar(&o.history, "history", 0, "also show this number of past runs, with their instructions")
	cmd.Flags().IntVar(&o.page, "page", 1, "with --history: 2 shows the runs before those, and so on")
	cli.CompleteWords(cmd, "format", "text", "json")

	return cmd
}

// run prints the automation of a deployment and, with --history, its past runs. It returns cli.ErrProblems if the
// manager is not running.
func (o rulesOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, args []string) error {
	if o.format != "text" && o.format != "json" {
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	}
	if o.page < 1 || (o.page > 1 && o.history < 1) {
		return i18n.Errorf("--page counts from 1, and needs --history with the number of runs on a page")
	}

	d, err := h.Choose(ctx, appdir.Named(args))
	if err != nil {
		return err
	}

	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	var stopped error
	if !st.Running {
		stopped = cli.ErrProblems
	}

	v, err := d.View(ctx)
	a := v.App.Automation
	if err != nil {
		return err
	}

	var past []api.Record
	if o.history > 0 {
		if past, err = d.PastCommands(ctx, d.Name, o.history, o.page); err != nil {
			return err
		}
	}

	if o.format == "json" {
		return cmp.Or(cli.WriteJSON(s.Out, rulesJSON{Automation: a, Running: st.Running, History: past}, ""), stopped)
	}

	s = s.Cleaned()
	if err := display.Rules(s, d.Selector(), a, st.Running, time.Now()); err != nil {
		return err
	}

	for _, r := range past {
		indent := map[bool]string{true: "    "}[r.Kind == "instruction"]
		s.Print("%s %s%s", r.At.Local().Format("2006-01-02 15:04:05"), indent, r.Text)
	}

	return stopped
}

// rulesJSON is the JSON output of roboconf rules. The scripts are left out, because the user has them as files.
type rulesJSON struct {
	manager.Automation
	Scripts struct{}     `json:"scripts,omitzero"`
	Running bool         `json:"running"` // whether the manager is running
	History []api.Record `json:"history,omitempty"`
}

type runOptions struct {
	plan bool
	wait time.Duration
}

// RunCommand returns roboconf run.
func RunCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := runOptions{}
	cmd := &cobra.Command{
		Use:   "run COMMAND [NAME=VALUE...]",
		Short: "Run a script of the folder commands/",
		Long: "Runs a file of commands/ in a deployment, and shows what became of each instruction. NAME=VALUE gives it a parameter.\n" +
			"With --plan, shows the instructions with the values of their variables, and changes nothing.\n" +
			"Ctrl-C ends the display, not the command: roboconf rules shows how to cancel it.\n" +
			"Instructions that start or stop instances only request that. The last line names those that are not there yet.\n" +
			"With --wait, the command also waits for them, and says why if one does not get there.\n" +
			"In a protected environment it needs the name of the environment, typed in or with --confirm.\n" +
			"Exit code: 0 every instruction was accepted, 1 an instruction failed, 2 it could not run.\n" +
			"With --wait, it is also 1 if an instance does not reach the requested state in time.",
		Example: "  roboconf run --plan backup\n  roboconf run --site shop backup\n" +
			"  roboconf run --wait 5m backup\n  roboconf run @test-alarm",
		Args: cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			given := map[string]string{}
			for _, a := range args[1:] {
				name, value, ok := strings.Cut(a, "=")
				if !ok && slices.Contains(operation.Table().Verbs(), args[0]) {
					return i18n.Errorf("%s is an operation; did you mean roboconf do %s?", args[0],
						shellword.Join(args...))
				}

				if !ok || name == "" {
					return i18n.Errorf("%q is not a parameter: write NAME=VALUE", a)
				}

				given[name] = value
			}

			d, err := h.ChooseToChange(cmd, s)
			if err != nil {
				return err
			}

			name := strings.TrimSuffix(args[0], ".commands")

			if o.plan {
				return previewCommand(cmd.Context(), s, d, name, given)
			}

			return o.run(cmd.Context(), s, d, manager.RunCommand{
				Command: name,
				Given:   given,
				By:      cmp.Or(os.Getenv("USER"), ""),
			})
		},
	}

	cmd.Flags().String("site", "", appdir.SiteUsage)
	cmd.Flags().BoolVar(&o.plan, "plan", false, "only show what would be done")
	cli.DurationFlag(cmd, &o.wait, "wait", 0, "wait at most this long until the instances have the requested states")
	reach.AddConfirm(cmd)

	return cmd
}

// previewCommand prints the instructions of a script with the values of their variables, without running them.
func previewCommand(ctx context.Context, s cli.Streams, d reach.Deployed, name string, given map[string]string) error {
	lines, err := d.PreviewCommand(ctx, name, given)
	if err != nil {
		return i18n.Errorf("run %s: %w", name, err)
	}

	for _, l := range lines {
		s.Cleaned().Print("%s", l)
	}

	return nil
}

// run runs a script of the folder commands, and prints its instructions when it has finished.
func (o runOptions) run(ctx context.Context, s cli.Streams, d reach.Deployed, op manager.RunCommand) error {
	s = s.Cleaned()
	run, err := d.RunCommand(ctx, op)
	for _, l := range run.Lines {
		s.Print("%s", l)
	}

	switch {
	case errors.Is(err, client.ErrCommandFailed):
		return cli.ErrProblems
	case err != nil:
		return err
	case o.wait > 0:
		return o.awaitStates(ctx, s, d, run.ID)
	case len(run.Open) > 0:
		s.Print("not yet in the requested state: %s; see %s, or run with --wait", formatFirstPaths(run.Open),
			d.Selector().Command("status"))
	}

	return nil
}

// awaitStates waits for the states that a run of a script has requested, and prints the result.
func (o runOptions) awaitStates(ctx context.Context, s cli.Streams, d reach.Deployed, id string) error {
	within, cancel := context.WithTimeout(ctx, o.wait)
	defer cancel()

	open, err := client.Get(within, d.Client, api.GetResult, api.ResultQuery{Operation: id})
	selector := d.Selector()
	switch {
	case err != nil && ctx.Err() == nil && within.Err() != nil:
		s.Print("the requested states are not reached after %s; see %s", o.wait, selector.Command("status"))
		return cli.ErrProblems
	case err != nil:
		return i18n.Errorf("wait for the requested states: %w", err)
	case len(open) == 0:
		s.Print("all requested states are reached")
		return nil
	}

	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	s.Print("not in the requested state: %s", formatFirstPaths(open))

	for _, i := range st.Instances {
		if slices.Contains(open, i.Path) {
			fmt.Fprint(s.Out, s.Text(display.NotStarted(selector, i)))
		}
	}

	return cli.ErrProblems
}

// formatFirstPaths joins the first five paths of a list, and says how many more there are.
func formatFirstPaths(paths []string) i18n.Text {
	const limit = 5
	if len(paths) > limit {
		return i18n.Textf("%s and %d more", strings.Join(paths[:limit], ", "), len(paths)-limit)
	}
	return i18n.Raw(strings.Join(paths, ", "))
}
