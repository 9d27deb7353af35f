package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker/report"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/heap"
	"github.com/roboconf/workbench/internal/readahead"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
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

func simCommand(s streams) *cobra.Command {
	o := simOptions{}
	cmd := &cobra.Command{
		Use:   "sim [--seed N] [--scenario FILE] [--until D] [--trace FILE] [--from OLD] [--format text|json] [DIR]",
		Short: "Simulate a deployment",
		Long: "Runs the application in virtual time: the manager and the agents are real, machines and recipes are simulated.\n" +
			"Without a scenario, everything is deployed and started. Prints the events, then each instance that did not reach its requested state,\n" +
			"with the reason. The same application, scenario and seed give the same trace, byte for byte.\n" +
			"Exit code: 0 everything is in its requested state, 1 something is not or a property is violated,\n" +
			"2 the simulation could not run.\n" +
			"\n" +
			"With --from OLD, it starts the application of that folder, then rolls DIR out, also with faults. It prints\n" +
			"the plan and its time line. The exit code is 1 if there is no plan, a step breaks an invariant, or not\n" +
			"everything is started at the end.",
		Example: "  roboconf sim samples/lamp\n  roboconf sim --flapping samples/lamp\n" +
			"  roboconf sim --seed 7 --scenario late.story --trace run.jsonl samples/lamp\n" +
			"  roboconf sim --from ../released --to prod .",
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.check(cmd); err != nil {
				return err
			}
			if o.from != "" {
				return o.runRollout(cmd.Context(), s, folderOf(args))
			}
			return o.run(cmd.Context(), s, folderOf(args))
		},
	}
	cmd.Flags().Uint64Var(&o.seed, "seed", 1, "seed of the random numbers")
	cmd.Flags().StringVar(&o.scenario, "scenario", "", "scenario file to play, instead of deploying and starting everything")
	durationFlag(cmd, &o.until, "until", 0, "stop at this virtual time, such as 90s or 2h")
	cmd.Flags().StringVar(&o.trace, "trace", "", "also save the trace to this file, one JSON object per line")
	cmd.Flags().BoolVar(&o.flapping, "flapping", false, "search for a load under which rules undo each other's work, and for what ends it")
	cmd.Flags().StringVar(&o.save, "save", "", "with --flapping: save what is found as this scenario")
	cmd.Flags().StringVar(&o.prices, "prices", "", "also tell what the machines of the run would cost in this environment, see roboconf push")
	completeEnvironments(cmd, "prices")
	o.flags(cmd)
	formatFlag(cmd, &o.format, "text or json", "text", "json")
	return cmd
}

func (o simOptions) run(ctx context.Context, s streams, dir string) error {
	write := map[string]func(streams, *simulator.Report) error{"text": reportRun, "json": reportRunJSON}[o.format]
	app, settings, err := runnable(s, dir)
	if err != nil {
		return err
	}
	settings.Seed, settings.Until = o.seed, o.until
	if o.scenario != "" {
		if settings.Scenario, err = parseStory(ctx, s, o.scenario); err != nil {
			return err
		}
		warnOfEvents(s, app.Scripts, settings.Scenario)
	}
	if o.flapping {
		return o.findFlapping(ctx, s, app, settings, dir)
	}
	heap.Expect(simulator.Memory(app))
	report, err := interruptible(ctx, func() *simulator.Report { return simulator.Run(app, settings) })
	if err != nil {
		return err
	}
	for i, f := range report.Failed {
		report.Failed[i] = o.scenario + ": " + f
	}
	if o.trace != "" {
		if err := saveTrace(o.trace, report.Trace); err != nil {
			return err
		}
	}
	if err := write(s, report); err != nil {
		return err
	}
	if o.prices != "" {
		text, err := costOf(report, workspace.ProjectOf(dir), o.prices)
		if err != nil {
			return err
		}
		s.say("%s", text)
	}
	if !report.OK() {
		return errProblems
	}
	return nil
}

func parseStory(ctx context.Context, s streams, file string) (*scenario.Story, error) {
	text, _, err := readText(ctx, s, file)
	if err != nil {
		return nil, err
	}
	return scenario.Parse(file, text)
}

// runnable loads an application without severe problems (DIA-1), its profile and the limits of its rules.
func runnable(s streams, dir string) (*model.Application, simulator.Options, error) {
	return runnableWarning(s, dir, func(p diag.Problem) bool { return p.Code == diag.XProfileName })
}

// runnableWarning is runnable with a choice of the problems that it prints.
func runnableWarning(
	s streams, dir string, shown func(diag.Problem) bool,
) (*model.Application, simulator.Options, error) {
	if err := isFolder(dir); err != nil {
		return nil, simulator.Options{}, err
	}
	project := workspace.ProjectOf(dir)
	files := readahead.Open(project)
	defer files.Close()
	result, problems := check.Dir(files, load.Options{})
	if check.Blocked(problems) || !result.HasGraph {
		return nil, simulator.Options{}, cmp.Or(onlyProcfile(dir), fmt.Errorf(
			"run %s: it has %s; fix them first, see roboconf check %s", dir, report.Count(problems, diag.English), shellword.File(dir)))
	}
	warnOf(s, project, problems, shown)
	p, err := readProfile(project)
	if p == nil && err == nil {
		p, err = readProfile(dir) // a model may have its own
	}
	if err != nil {
		return nil, simulator.Options{}, err
	}
	limits, err := readLimits(project)
	return result.App, simulator.Options{Profile: p, Limits: limits, Targets: defaultTargets(files, result.App)}, err
}

// defaultTargets returns the properties of the default target of each component.
func defaultTargets(files fs.FS, app *model.Application) map[string]map[string]string {
	all := map[string]map[string]string{}
	targets, _ := template.Targets(files, app.Graph) // a simulation needs none, and check reports invalid ones
	for _, t := range targets {
		if t.Default {
			all[t.Component] = t.Properties()
		}
	}
	return all
}

// readLimits returns the limits of rules that the preferences of an application set.
func readLimits(dir string) (manager.SetLimits, error) {
	p, err := preferences.Read(dir)
	if err != nil {
		return manager.SetLimits{}, err
	}
	limits, _, err := p.Limits()
	return limits, err
}

// interruptible calls run, but returns early if ctx ends. run then continues in the background, so it must not hold
// resources.
func interruptible[T any](ctx context.Context, run func() T) (result T, err error) {
	done := make(chan T, 1)
	go func() { done <- run() }()
	select {
	case result = <-done:
		return result, nil
	case <-ctx.Done():
		return result, ctx.Err()
	}
}

// reportRun prints the trace, the instances that are not in their requested state, and the summary.
func reportRun(s streams, r *simulator.Report) error {
	if err := r.Trace.WriteText(s.out); err != nil {
		return err
	}
	b := &bytes.Buffer{}
	for _, text := range r.Problems() {
		fmt.Fprintln(b, text)
	}
	fmt.Fprintln(b, r.Summary())
	_, err := b.WriteTo(s.out)
	return err
}

// The run as JSON.
type (
	jsonRun struct {
		Seed    uint64        `json:"seed"`
		Events  int           `json:"events"`
		Virtual string        `json:"virtual"`
		Trace   string        `json:"trace"` // its SHA-256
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

func reportRunJSON(s streams, r *simulator.Report) error {
	out := jsonRun{
		Seed: r.Seed, Events: r.Events, Virtual: r.Virtual.String(), Trace: r.Hash, Settled: r.Settled,
		Unmet: []jsonUnmet{}, Broken: []string{}, Failed: append([]string{}, r.Failed...), Entries: []trace.Entry{},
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
	return writeJSON(s.out, out, "")
}

func saveTrace(file string, t *trace.Trace) error {
	var b strings.Builder
	if err := t.WriteJSON(&b); err != nil {
		return err
	}
	return workspace.ReplaceFile(file, b.String())
}
