// Package simulate has the commands that run the simulator.
package simulate

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/trace"
)

type simOptions struct {
	seed     uint64
	scenario string
	until    time.Duration
	trace    string
	format   string
	flapping bool
	save     string
	prices   string
	rolloutOptions
}

// SimCommand returns roboconf sim.
func SimCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := simOptions{}
	cmd := &cobra.Command{
		Use:   "sim [--seed N] [--scenario FILE] [--until D] [--trace FILE] [--from OLD] [--json] [DIR]",
		Short: "Simulate a deployment",
		Long: "Runs the application in virtual time. The manager and the agents are real, while machines and recipes " +
			"are simulated. Without a scenario, everything is deployed and started.\n\n" +
			"The command prints the events, followed by each instance that did not reach its requested state and the " +
			"reason. The same application, scenario and seed always produce exactly the same trace.\n\n" +
			"With --from OLD, it simulates an update: it starts the version in the folder OLD, then rolls out DIR, " +
			"with and without faults. It prints the plan and its timeline.\n\n" +
			"Exit code: 0 everything is in its requested state; 1 something is not, or a property is violated; 2 the " +
			"simulation could not run. With --from, 1 means that there is no plan, that a step breaks an invariant, " +
			"or that something is not running at the end.",
		Example: "  roboconf sim\n" +
			"  roboconf sim --flapping\n" +
			"  roboconf sim --seed 7 --scenario late.story --trace run.jsonl\n" +
			"  roboconf sim --from ../released -e prod",
		Args: cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.checkFlags(cmd); err != nil {
				return err
			}

			if o.from != "" {
				return o.runRollout(cmd.Context(), s, appdir.Of(args))
			}

			return o.run(cmd.Context(), s, h, appdir.Of(args))
		},
	}

	cmd.Flags().Uint64Var(&o.seed, "seed", 1, "seed for the random number generator")
	cmd.Flags().StringVar(&o.scenario, "scenario",
		"", "scenario file to play, instead of deploying and starting everything")
	cli.DurationFlag(cmd, &o.until, "until", 0, "stop at this virtual time, such as 90s or 2h")
	cmd.Flags().StringVar(&o.trace, "trace", "", "also save the trace to this file, one JSON object per line")
	cmd.Flags().BoolVar(&o.flapping, "flapping", false,
		"search for a load that makes rules undo each other's work, and for a fix")
	cmd.Flags().StringVar(&o.save, "save", "", "with --flapping, save the result as a scenario in this file")
	cmd.Flags().StringVar(&o.prices, "prices",
		"", "also estimate what the simulated machines would cost in this environment")
	appdir.CompleteEnvironments(cmd, "prices")
	o.addFlags(cmd)
	cli.FormatFlag(cmd, &o.format, "text or json", "text", "json")

	return cmd
}

// run simulates the deployment or the scenario, and prints the report. It returns cli.ErrProblems if the report is not
// OK.
func (o simOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, dir string) error {
	write := map[string]func(cli.Streams, *simulator.Report) error{"text": reportRun, "json": reportRunJSON}[o.format]

	app, settings, err := appfiles.LoadRunnable(s, dir)
	if err != nil {
		return err
	}

	settings.Seed = o.seed
	settings.Until = o.until

	if o.scenario != "" {
		settings.Scenario, err = appfiles.ParseStory(ctx, s, o.scenario)
		if err != nil {
			return err
		}
		appfiles.WarnOfEvents(s, app.Scripts, settings.Scenario)
	}

	if o.flapping {
		return o.findFlapping(ctx, s, app, settings, dir)
	}

	report, err := cli.Interruptible(ctx, func() *simulator.Report { return simulator.Run(app, settings) })
	if err != nil {
		return err
	}

	for i, f := range report.Failed {
		report.Failed[i] = o.scenario + ": " + f
		report.Failures[i].Text = i18n.Textf("%s: %s", o.scenario, report.Failures[i].Text)
	}

	if o.trace != "" {
		if err := saveTrace(o.trace, report.Trace, s.Language()); err != nil {
			return err
		}
	}

	if err := write(s, report); err != nil {
		return err
	}

	if o.prices != "" {
		text, err := describeCost(h, report, workspace.ProjectOf(dir), o.prices)
		if err != nil {
			return err
		}
		s.Notify("%s", text)
	}

	if !report.OK() {
		return cli.ErrProblems
	}

	return nil
}

// reportRun prints the trace, the instances that are not in their requested state, and the summary.
func reportRun(s cli.Streams, r *simulator.Report) error {
	if err := writeTrace(s, r.Trace); err != nil {
		return err
	}

	b := &bytes.Buffer{}
	for _, text := range r.ProblemWords() {
		fmt.Fprintln(b, s.Text(text))
	}

	fmt.Fprintln(b, r.Summary())
	_, err := b.WriteTo(s.Out)
	return err
}

// These types are the JSON form of a simulated run.
type (
	jsonRun struct {
		Seed    uint64        `json:"seed"`
		Events  int           `json:"events"`
		Virtual string        `json:"virtual"`
		Trace   string        `json:"trace"` // the SHA-256 of the trace
		Settled bool          `json:"settled"`
		Unmet   []jsonUnmet   `json:"unmet"`
		Broken  []string      `json:"broken"`
		Failed  []string      `json:"failed"`
		Entries []trace.Entry `json:"entries"`
	}
	jsonUnmet struct {
		Path  string `json:"path"`
		Want  string `json:"want"`
		State string `json:"state"`
		Why   string `json:"why"`
	}
)

// reportRunJSON prints the report of a simulation, with its whole trace, as one line of JSON.
func reportRunJSON(s cli.Streams, r *simulator.Report) error {
	out := jsonRun{
		Seed:    r.Seed,
		Events:  r.Events,
		Virtual: r.Virtual.String(),
		Trace:   r.Hash,
		Settled: r.Settled,
		Unmet:   []jsonUnmet{},
		Broken:  []string{},
		Failed:  append([]string{}, r.Failed...),
		Entries: []trace.Entry{},
	}

	for _, u := range r.Unmet {
		out.Unmet = append(out.Unmet, jsonUnmet{u.Path, u.Want.String(), u.State.String(), u.Why})
	}

	for _, b := range r.Broken {
		out.Broken = append(out.Broken, b.String())
	}

	for e := range r.Trace.Since(0) {
		out.Entries = append(out.Entries, e)
	}

	return cli.WriteJSON(s.Out, out, "")
}

// saveTrace writes a trace in English. For another language, it adds what the terminal needs to translate it.
func saveTrace(file string, t *trace.Trace, lang diag.Language) error {
	write := t.WriteJSON
	if lang != diag.English {
		write = t.WriteTranslatable
	}

	var b strings.Builder
	if err := write(&b); err != nil {
		return err
	}

	return workspace.ReplaceFile(file, b.String())
}
