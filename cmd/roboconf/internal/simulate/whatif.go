package simulate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/help"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/simulator/whatif"
)

// WhatIfCommand returns roboconf what-if.
func WhatIfCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o weakOptions
	cmd := &cobra.Command{
		Use:   "what-if [--seed N] [--format text|json] [DIR|NAME] CHANGE...|--all|--fix NAME|--rate N",
		Short: "Simulate a change, or find all weak points",
		Long: "Simulates an operation or a fault, and shows its effect on each service. The simulation starts from\n" +
			"the current state of the deployment, or with everything running if there is no deployment.\n" +
			"Nothing real is changed. CHANGE is a line of a scenario, as for roboconf sim; in place of a path,\n" +
			"you can name a service.\n" +
			"\n" +
			"With --all, it simulates the loss of each process, container and server. It reports what users\n" +
			"notice, which data is lost, the peak load, the cost, and which fixes help.\n" +
			"\n" +
			"With --rate, it predicts whether your files can serve that many requests a second: the first\n" +
			"bottleneck, the replicas needed, and the rate after a lost machine. Run roboconf load-test first.\n" +
			"\n" +
			"Exit code: 0 if the change was simulated, 1 if it would be rejected, 2 on any other error.",
		Example: "  roboconf new lamp --from lamp\n  roboconf what-if lamp stop mysql\n" +
			"  roboconf what-if lamp load haproxy sessions 500 shared by Tomcat\n  roboconf what-if Lamp crash /app1",
		ValidArgsFunction: names.CompletePhrase(h, changeVerbs()),
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case o.backup != "" && o.fix == "":
				return i18n.Errorf("--fix backup and --backup PLACE need each other")
			case cmd.Flags().Changed("cores") && o.capacity.cores == 0:
				return errCores
			case !o.wantsWeakPoints() && !o.capacity.isSet():
				return cli.MinimumNArgs(1)(cmd, args)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case o.wantsWeakPoints() && len(args) > 1:
				return i18n.Errorf("--all and --fix take no change; leave out %s", strings.Join(args[1:], " "))
			case o.wantsWeakPoints():
				return o.run(cmd.Context(), s, h, args[0])
			case o.capacity.isSet() && len(args) > 1:
				return i18n.Errorf("--rate and --cores take no change; leave out %s", strings.Join(args[1:], " "))
			case o.capacity.isSet():
				return o.capacity.run(cmd.Context(), s, args[0], o.format)
			case len(args) == 1:
				usage := help.In(s.Language()).Usage(cmd)
				return i18n.Errorf("name a change, such as stop web; usage: %s", usage)
			}

			outcome, started, err := simulateChange(cmd.Context(), s, h, args[0], o.seed, args[1:])
			if err != nil {
				return err
			}

			if o.format == "json" {
				err = cli.WriteJSON(s.Out, whatif.JSON(outcome), "")
			} else {
				_, err = fmt.Fprintln(s.Cleaned().Out, s.Text(i18n.Join("\n", whatif.Lines(outcome, started)...)))
			}

			if err == nil && outcome.Refused != "" {
				return cli.ErrProblems
			}

			return err
		},
	}

	o.addFlags(cmd)
	return cmd
}

func (o *weakOptions) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.Uint64Var(&o.seed, "seed", 1, "seed of the random numbers")
	flags.BoolVar(&o.all, "all", false, "list the weak points, with their fixes")
	flags.StringVar(&o.fix, "fix", "", "write one of these fixes into the files, such as copy:web")
	flags.StringVar(&o.backup, "backup", "", "with --fix backup: where the backups go")
	flags.BoolVar(&o.deployed, "deployed", false, "with --all: ask the environment for its rules and its last backup")
	flags.StringVar(&o.capacity.rate, "rate", "", "predict the capacity for this number of requests per second")
	flags.Float64Var(&o.capacity.cores, "cores", 0, "with --rate: the cores of the host, or of each machine of unknown size")
	cli.FormatFlag(cmd, &o.format, "text or json", "text", "json")
}

// BeginsWithApplication reports whether the arguments of what-if name an application before the change.
func BeginsWithApplication(args []string) bool {
	rest := strings.Join(args[1:], " ")
	all := strings.Join(args, " ")
	isVerb := slices.Contains(changeVerbs(), args[0])

	return isChange(rest) || (!isChange(all) && (!isVerb || appdir.IsApplication(args[0])))
}

// changeVerbs returns the words with which a change usually begins.
func changeVerbs() []string {
	verbs := slices.Concat(operation.Table().Verbs(), fault.Table().Verbs(), []string{"load"})
	slices.Sort(verbs)

	return slices.Compact(verbs)
}

// isChange reports whether a line is a step of a scenario.
func isChange(line string) bool {
	story, err := scenario.Parse("", line)
	return err == nil && len(story.Acts) > 0
}

// parseChange parses the lines of a change.
func parseChange(lines ...string) (*scenario.Story, error) {
	change, err := scenario.Parse("", strings.Join(lines, "\n"))
	if invalid, ok := errors.AsType[*scenario.Error](err); ok {
		return nil, i18n.Errorf("%s: %s", lines[0], invalid.Reason())
	}

	return change, err
}

// parseNamedChange parses a change that names a service of the deployment, or of the files if view is nil.
func parseNamedChange(phrase names.Phrase, app *model.Application, view *api.View) (*scenario.Story, error) {
	if view != nil && view.App.Graph != nil {
		app = &model.Application{Descriptor: app.Descriptor, Graph: view.App.Graph, Instances: view.App.Instances}
	}

	lines, err := phrase.Lines(names.FromModel(app))
	if err != nil {
		return nil, err
	}

	return parseChange(lines...)
}

// simulateChange simulates a change, starting from the state of the deployment or, if there is none, with everything
// started. started is the number of started instances before the change.
func simulateChange(
	ctx context.Context, s cli.Streams, h *reach.Host, named string, seed uint64, words []string,
) (o whatif.Outcome, started int, err error) {
	phrase, hasName := names.FindPhrase(words, isChange)

	change, err := parseChange(strings.Join(words, " "))
	if err != nil && !hasName {
		return o, 0, err
	}

	view, dir, err := currentView(ctx, h, named)
	if err != nil {
		return o, 0, err
	}

	app, settings, err := appfiles.LoadRunnable(s, dir)
	if err != nil {
		return o, 0, err
	}

	if hasName {
		if change, err = parseNamedChange(phrase, app, view); err != nil {
			return o, 0, err
		}
	}

	appfiles.WarnOfEvents(s, app.Scripts, change)
	steps := make([]scenario.Step, 0, len(change.Acts))
	for _, a := range change.Acts {
		steps = append(steps, a.Step)
	}

	settings.Seed = seed

	if view != nil { // the deployment has its own limits
		settings.Limits = view.App.Automation.Limits
		settings.Heals = view.App.Automation.Heals
		if slices.ContainsFunc(view.App.Statuses, func(st manager.Status) bool { return st.Unknown }) {
			s.Notify("the present state is not known; the simulation begins with the last known one")
		}
	}

	world := func() *simulator.World {
		w := simulator.New(app, settings)

		if view == nil {
			w.Do(manager.DeployAndStart{})
			w.Settle(maxVirtualTime)
			w.Do(manager.SetRule{Do: manager.Accept})
			return w
		}

		var faults []string
		for _, f := range view.Faults {
			faults = append(faults, f.Fault)
		}

		whatif.AddMissingInstances(w, view.App.Instances)
		whatif.Reproduce(w, view.App.Statuses, faults)
		whatif.CopyAutomation(w, view.App.Automation)

		return w
	}

	o, err = cli.Interruptible(ctx, func() whatif.Outcome {
		with := world()
		for _, st := range with.Statuses() {
			if st.State == lifecycle.DeployedStarted {
				started++
			}
		}

		files := os.DirFS(workspace.ProjectOf(dir))
		return whatif.Try(world(), with, steps, weak.Guide(files, load.Dir(files, load.Options{}, nil)))
	})

	return o, started, err
}

// currentView returns the current state of a deployment, which is found by folder or name, or nil if there is no
// deployment. dir is the folder of its application.
func currentView(ctx context.Context, h *reach.Host, named string) (view *api.View, dir string, err error) {
	what, err := h.ChooseReference(named)
	if err != nil {
		return nil, "", err
	}

	d, there, err := h.MaybeDeployed(ctx, what)
	if !there {
		return nil, what, err
	}
	v, err := d.View(ctx)
	return &v, d.Source, err
}
