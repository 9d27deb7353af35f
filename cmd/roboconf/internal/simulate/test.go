package simulate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/workbench"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/parallel"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/explore"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui"
)

// The scenarios of an application are the files with this extension in this folder.
const (
	scenarioDir = "scenarios"
	scenarioExt = ".story"
)

// smallSimulationBytes is the memory of a simulation up to which each core can afford to use five times as much, so
// that garbage is collected less often.
const smallSimulationBytes = 8 << 20

type testOptions struct {
	searchTime, overtime time.Duration
	stories              int
	seed                 uint64
	stateful             []string
	save, junit, format  string
	open, plain          bool
}

// TestCommand returns roboconf test.
func TestCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := testOptions{}
	cmd := &cobra.Command{
		Use:   "test [--time D] [--stories N] [--junit FILE] [--json] [DIR]",
		Short: "Test the model in simulation, or your code in the lab",
		Long: "Runs the scenarios in scenarios/*.story, then generates more of them from loads, faults, schedules " +
			"and updates. Everything is simulated, using all CPU cores, so no servers or containers are needed.\n\n" +
			"It looks for damage: flapping, unlimited growth, broken invariants, data loss and failure to recover. " +
			"It also looks for automation that does not do its job: commands that fail or have no effect, wrong " +
			"scaling, wrong triggers, and releases that cannot be deployed. A scenario that fails is minimized and " +
			"saved, so that you can replay it.\n\n" +
			"Exit code: 0 no problems; 1 a scenario has failed, or a problem was found; 2 the test could not run.",
		Example: "  roboconf test\n  roboconf test --time 2m --open\n" +
			"  roboconf test --stories 500 --junit report.xml",
		Args: cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch given := cmd.Flags().Changed; {
			case given("stories") && o.stories < 1:
				return i18n.Errorf("--stories must be 1 or more")
			case o.searchTime <= 0:
				return i18n.Errorf("--time must be more than 0")
			case o.open && o.format == "json":
				return i18n.Errorf("--open and --json cannot be used together")
			case given("stories") && !given("time"):
				o.searchTime = 0
			case !given("time"):
				o.overtime = 10 * time.Minute
			}

			return o.run(cmd.Context(), s, h, appdir.Of(args), !cmd.Flags().Changed("open"))
		},
	}

	f := cmd.Flags()
	cli.DurationFlag(cmd, &o.searchTime, "time", 20*time.Second,
		"how long to search; without this flag, an incomplete search continues for up to 10m")
	f.IntVar(&o.stories, "stories", 0,
		"generate this many scenarios instead of searching for a fixed time, which gives the same result on every "+
			"computer")
	f.Uint64Var(&o.seed, "seed", 1, "seed for the random number generator")
	f.StringSliceVar(&o.stateful, "stateful", nil, "components that store data (default: guessed from the files)")
	f.StringVar(&o.save, "save", "",
		"folder to save failing scenarios in (default: the application's scenarios folder)")
	f.StringVar(&o.junit, "junit", "", "also write a JUnit report to this file")
	f.BoolVar(&o.open, "open", false, "open the first failure in the timeline (default: ask in a terminal)")
	workbench.AddPlain(cmd, &o.plain)
	cli.FormatFlag(cmd, &o.format, "text or json", "text", "json")

	return cmd
}

// run plays the scenarios, searches for harmful stories, saves the findings and prints the result. If mayAsk is set, it
// may offer to open the first failure in the timeline.
func (o testOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, dir string, mayAsk bool) error {
	app, settings, err := appfiles.LoadRunnableWithWarnings(s, dir, func(p diag.Problem) bool {
		return p.Level() != diag.Hint
	})
	if err != nil {
		return err
	}

	for _, name := range o.stateful {
		if app.Graph.Component(name) == nil {
			return i18n.Errorf("--stateful: %s has no component %q", dir, name)
		}
	}

	if err := prepareReport(o.junit); err != nil {
		return i18n.Errorf("--junit: %w", err)
	}

	folder := filepath.Join(workspace.ProjectOf(dir), scenarioDir)
	begun := time.Now()
	settings.Seed = o.seed
	o.save = cmp.Or(o.save, folder)

	result := explore.Result{Application: app.Descriptor.Name, Files: map[explore.Kind]string{}}
	var first *tui.Record
	result.Scenarios, first, err = playScenarios(ctx, s, app, settings, folder)
	if err != nil {
		return err
	}

	result.Report, err = o.search(ctx, s, app, settings)
	if err != nil {
		return err
	}

	result.Seconds = float64(time.Since(begun).Milliseconds()) / 1000

	for _, f := range result.Findings {
		result.Files[f.Kind], err = saveFinding(o.save, f)
		if err != nil {
			s.Notify("the scenario for the finding %q was not saved: %v; choose a folder with --save", f.Kind, err)
		}
		first = cmp.Or(first, &tui.Record{Name: string(f.Kind), Trace: f.Trace})
	}

	if err := o.writeResult(s, result, dir); err != nil || result.OK() {
		return err
	}

	if o.open || (mayAsk && o.format == "text" && o.junit == "" && askOpenTimeline(ctx, s)) {
		return cmp.Or(workbench.OpenRecord(ctx, s, h, dir, first, o.plain), cli.ErrProblems)
	}

	return cli.ErrProblems
}

// prepareReport creates the folder of a report file in advance, so that a wrong path is noticed before the search.
func prepareReport(file string) error {
	if file == "" {
		return nil
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}

	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return i18n.Errorf("%s is a folder; name a file", file)
	}

	return nil
}

// search explores stories until the time or the number of stories of the options is reached.
func (o testOptions) search(
	ctx context.Context, s cli.Streams, app *model.Application, settings simulator.Options,
) (explore.Report, error) {
	switch {
	case !cli.IsTerminal(s.Err):
	case o.overtime > 0:
		s.Notify("searching for %s, or up to %s if the targeted scenarios need more time", o.searchTime, o.overtime)
	case o.searchTime > 0:
		s.Notify("searching for up to %s", o.searchTime)
	}

	if os.Getenv("GOGC") == "" && simulator.Memory(app) < smallSimulationBytes {
		defer debug.SetGCPercent(debug.SetGCPercent(400)) // stories leave much garbage; this saves a third of the time
	}

	begun := time.Now()
	report, err := cli.Interruptible(ctx, func() explore.Report {
		return explore.Search(app, explore.Options{
			Simulation: settings,
			Stories:    o.stories,
			Stateful:   o.stateful,
			Enough: func() bool {
				return ctx.Err() != nil ||
					(o.searchTime > 0 && time.Since(begun) > o.searchTime)
			},
			Overtime: func() bool { return ctx.Err() == nil && time.Since(begun) < o.overtime },
		})
	})

	return report, cmp.Or(err, ctx.Err())
}

// playScenarios simulates the scenarios of a folder. It also returns the trace of the first one that fails.
func playScenarios(
	ctx context.Context, s cli.Streams, app *model.Application, settings simulator.Options, folder string,
) (results []explore.Scenario, first *tui.Record, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, i18n.Errorf("read the scenarios: %w", err)
	}

	var names []string
	stories := map[string]*scenario.Story{}
	for _, e := range entries {
		name := e.Name()
		file := filepath.Join(folder, e.Name())
		switch {
		case strings.HasPrefix(name, "."), strings.HasSuffix(name, ".md"):
		case e.IsDir() || filepath.Ext(name) != scenarioExt:
			s.Notify("%s is skipped: the name of a scenario file must end in %s", file, scenarioExt)
		default:
			stories[name], err = appfiles.ParseStory(ctx, s, file)
			if err != nil {
				return nil, nil, err
			}
			appfiles.WarnOfEvents(s, app.Scripts, stories[name])
			names = append(names, name)
		}
	}

	play := func(name string) *simulator.Report {
		r, _ := cli.Interruptible(ctx, func() *simulator.Report {
			return simulator.New(app, settings).Tell(stories[name])
		})
		return r
	}

	for name, r := range parallel.Map(names, play) {
		if r == nil {
			return nil, nil, ctx.Err()
		}

		results = append(results, explore.ScenarioOf(scenarioDir+"/"+name, r))

		if !r.OK() {
			first = cmp.Or(first, &tui.Record{Name: name, Trace: r.Trace})
		}
	}

	return results, first, nil
}

// saveFinding writes the story of a finding into a folder, unless a file there already has it, and returns the path of
// the file. It never replaces a file.
func saveFinding(folder string, f *explore.Finding) (string, error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return "", err
	}

	file := filepath.Join(folder, string(f.Kind)+scenarioExt)
	for n := 2; ; n++ {
		text, err := os.ReadFile(file)
		if errors.Is(err, fs.ErrNotExist) {
			text = []byte(f.Story.String())
			err = workspace.ReplaceFile(file, f.Story.String())
		}

		if err != nil {
			return "", err
		}

		if saved, _ := scenario.Parse(file, string(text)); saved.String() == f.Story.String() { // users add comments
			return file, nil
		}

		file = filepath.Join(folder, fmt.Sprintf("%s-%d%s", f.Kind, n, scenarioExt))
	}
}

// writeResult prints the result of the test, and writes the JUnit report if one was requested.
func (o testOptions) writeResult(s cli.Streams, r explore.Result, dir string) (err error) {
	if o.format == "json" {
		err = cli.WriteJSON(s.Out, r.JSON(), "")
	} else {
		_, err = io.WriteString(s.Cleaned().Out, r.Text(func(t i18n.Text) string { return s.Text(t) }))
	}

	if k := slices.IndexFunc(r.Findings, func(f *explore.Finding) bool { return r.Files[f.Kind] != "" }); k >= 0 {
		s.Notify("replay it with roboconf sim --seed %d --scenario %s %s", o.seed,
			shellword.File(r.Files[r.Findings[k].Kind]), shellword.File(dir))
	}

	if err != nil || o.junit == "" {
		return err
	}

	return workspace.ReplaceFile(o.junit, r.JUnit())
}

// askOpenTimeline asks a user at a terminal whether to open the timeline. It does not ask in CI, because some CI
// services have a terminal but no user.
func askOpenTimeline(ctx context.Context, s cli.Streams) bool {
	return cli.TerminalOf(s.In) != nil && cli.TerminalWidth(s.Out) > 0 && os.Getenv("CI") == "" &&
		cli.Confirm(ctx, s, "Open the first failure in the timeline?") == nil
}
