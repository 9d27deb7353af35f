// Package workbench opens the terminal, with the services of this host that it needs.
package workbench

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/clipboard"
	"github.com/roboconf/workbench/cmd/roboconf/internal/doctor"
	"github.com/roboconf/workbench/cmd/roboconf/internal/envs"
	"github.com/roboconf/workbench/cmd/roboconf/internal/moves"
	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/workflow/move"
)

// Open opens the terminal on a folder, or on the welcome screen. traceFile is a trace to show, or "" for none.
func Open(
	ctx context.Context, s cli.Streams, h *reach.Host, args []string, traceFile, domain string, plain bool,
) error {
	cfg := tui.Config{LoadCourse: builtInCourseLoader(s.Language())}
	go cell.Prepare()

	if traceFile != "" {
		if len(args) == 0 {
			return i18n.Errorf("show %s: also give the folder of its application", traceFile)
		}

		record, err := tui.ReadRecord(traceFile)
		if err != nil {
			return err
		}

		cfg.Record = &record
	}

	if dir := appdir.Of(args); traceFile == "" && projects.FindModelSource(dir) != "" && !hasApplications(dir) {
		cfg.Projects = projects.ForTerminal(s, dir)
		return runTerminal(ctx, s, h, cfg, domain, plain)
	}

	if model := appdir.Current(); len(args) == 0 && workspace.RootOf(model) != "" {
		args = []string{model}
	}

	if len(args) == 0 && appdir.HasProcfile(".") && !appdir.IsApplication(".") {
		args = []string{"."} // the list of applications would not have it
	}

	if len(args) > 0 {
		if err := appdir.CheckFolder(args[0]); err != nil {
			return err
		}

		if err := openWorkspaces(&cfg, args[0]); err != nil {
			return err
		}
	}

	return runTerminal(ctx, s, h, cfg, domain, plain)
}

// OpenRecord opens the terminal on a folder, with a trace in its timeline.
func OpenRecord(ctx context.Context, s cli.Streams, h *reach.Host, dir string, record *tui.Record, plain bool) error {
	cfg := tui.Config{LoadCourse: builtInCourseLoader(s.Language()), Record: record}
	if err := openWorkspaces(&cfg, dir); err != nil {
		return err
	}
	return runTerminal(ctx, s, h, cfg, "", plain)
}

// runTerminal completes cfg with the services of this host, and runs the terminal until the user quits. It uses the
// plain mode if plain is set or the terminal is dumb.
func runTerminal(ctx context.Context, s cli.Streams, h *reach.Host, cfg tui.Config, domain string, plain bool) error {
	root, _ := deployment.Root(os.Getenv) // without a state folder, no session is stored
	userStore := userconfig.New(os.Getenv, root)
	openLabs := &labs{host: h, domain: domain}
	cfg.Samples, cfg.Version, cfg.Language = welcomeSamples(s.Language()), h.Version, s.Language()
	cfg.Seed = 1
	cfg.Getenv = os.Getenv
	cfg.Now = time.Now
	cfg.Copy = clipboard.Copy
	cfg.ReadLimits = appfiles.ReadLimits

	cfg.CreateEmpty = func(dir string) error { return projects.TranslateCreated(s, dir, scaffold.CreateEmpty(dir)) }
	cfg.Create = func(dir string) error {
		if appdir.HasProcfile(dir) {
			return cfg.CreateEmpty(dir)
		}
		return projects.TranslateCreated(s, dir, scaffold.CreateEmptyWithParents(dir))
	}

	cfg.Projects = cmp.Or(cfg.Projects, projects.ForTerminal(s, ""))
	cfg.Remember = userStore.Remember
	cfg.Recent = func() []tui.Recent { return recentApplications(ctx, h, userStore, root) }
	cfg.PrepareLab = openLabs.startStandbyManager
	cfg.Environment = openLabs.environmentLab
	cfg.Deployments = openLabs.findDeployments
	cfg.WeakPoints = !plain
	cfg.Prices = h.Prices
	cfg.PricesIn = h.PricesIn
	cfg.DeploymentsEvery = 3 * time.Second
	cfg.Labs = openLabs.availableLabs()
	cfg.Browse = cli.Browse
	cfg.Preflight = func(ctx context.Context, dir string) (live.Preflight, error) { return runPreflight(ctx, h, dir) }
	cfg.Setup = func(dir string) setup.Application { return envs.SetupOf(h, dir, cfg.Language) }
	cfg.Moves = tui.Moves{
		Begin: func(app setup.Application, name string, d setup.Draft) (move.Job, error) {
			return moves.Begin(h, app, name, d)
		},
		Continue: func(app setup.Application, name string) (move.Job, error) { return moves.Continue(h, app, name) },
	}
	cfg.Settings = userStore.Settings()
	cfg.SavePreference = userStore.Set
	cfg.Health = func(ctx context.Context) []api.Requirement {
		return doctor.Check(ctx, doctor.Local(s.Out, reach.Programs(nil)))
	}
	cfg.LoadSession = userStore.LoadSession
	cfg.SaveSession = userStore.SaveSession
	if h.Reopen != nil {
		restrictToLabs(&cfg, h.Reopen)
	}

	cfg.Autosave = userStore.Autosave()
	defer addEngine(ctx, h, &cfg)(s)
	defer attendClass(ctx, &cfg)()

	terminal := cli.IsTerminal(s.In) && cli.IsTerminal(s.Out)
	if plain || (terminal && os.Getenv("TERM") == "dumb") {
		err := tui.RunPlain(ctx, cfg, s.In, s.Out, cli.IsTerminal(s.In))
		return errors.Join(err, openLabs.closeAll(context.WithoutCancel(ctx)))
	}

	if !terminal {
		return i18n.Errorf("open the workbench: this is not a terminal; use --plain, or see roboconf help")
	}

	cfg.WaitForSettings, cfg.Tour = userStore.Watch(ctx), userStore.Tour(cfg.Language)
	err := tui.Show(ctx, cfg, s.In, s.Out)
	return errors.Join(err, openLabs.closeAll(context.WithoutCancel(ctx)))
}

// restrictToLabs hides the environments from a preview build, which may lack their clients.
func restrictToLabs(cfg *tui.Config, reopen func(dir string) error) {
	cfg.Reopen = reopen
	cfg.Preflight = nil
	cfg.Environment = nil

	all := cfg.Deployments
	cfg.Deployments = func(ctx context.Context, dir string) []tui.Deployment {
		return slices.DeleteFunc(all(ctx, dir), func(d tui.Deployment) bool { return d.Lab.Environment != "" })
	}
}

// openWorkspaces opens an application, or all applications in a folder that only contains applications, and stores them
// in cfg.
func openWorkspaces(cfg *tui.Config, dir string) error {
	dirs, err := workspace.Discover(dir)
	if err != nil || len(dirs) == 0 {
		dirs = []string{dir} // an empty folder can become an application
	}

	cfg.Group, err = workspace.OpenGroup(dirs...)
	if err != nil {
		return i18n.Errorf("open %s: %w", dir, err)
	}

	cfg.Workspace = cfg.Group.Workspaces()[0]
	return nil
}

// hasApplications reports whether there are applications below a folder.
func hasApplications(dir string) bool {
	found, _ := workspace.Discover(dir) // a folder that cannot be read has none
	return len(found) > 0
}

// welcomeSamples returns the samples for the welcome screen.
func welcomeSamples(lang diag.Language) []tui.Sample {
	var list []tui.Sample
	for _, s := range samples.All() {
		list = append(list, tui.Sample{
			Name:  s.Name,
			Title: s.Title,
			Open:  func() (string, error) { return userconfig.Sample(s, lang, os.Getenv) },
		})
	}

	return list
}

// AddPlain adds the flag --plain.
func AddPlain(cmd *cobra.Command, plain *bool) {
	cmd.Flags().BoolVar(plain, "plain", false,
		"use plain text input and output, without colours, borders or animation")
}
