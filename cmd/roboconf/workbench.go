package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/clipboard"
	"github.com/roboconf/workbench/cmd/roboconf/internal/doctor"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/editor/scaffold"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/tui"
)

// openWorkbench opens the terminal on a folder, or on the welcome screen. traced is a trace file to show; "" for
// none.
func openWorkbench(ctx context.Context, s streams, args []string, traced, domain string, plain bool) error {
	cfg := tui.Config{LoadCourse: ownCourse}
	go cell.Prepare()
	if traced != "" {
		if len(args) == 0 {
			return fmt.Errorf("show %s: also give the folder of its application", traced)
		}
		record, err := tui.ReadRecord(traced)
		if err != nil {
			return err
		}
		cfg.Record = &record
	}
	if dir := folderOf(args); traced == "" && lacksModel(dir) != "" && !hasApplications(dir) {
		cfg.Projects = projects(s, dir)
		return show(ctx, s, cfg, domain, plain)
	}
	if model := currentFolder(); len(args) == 0 && workspace.RootOf(model) != "" {
		args = []string{model}
	}
	if len(args) == 0 && hasProcfile(".") && !isApplication(".") {
		args = []string{"."} // the list of applications would not have it
	}
	if len(args) > 0 {
		if err := isFolder(args[0]); err != nil {
			return err
		}
		if err := openAll(&cfg, args[0]); err != nil {
			return err
		}
	}
	return show(ctx, s, cfg, domain, plain)
}

// show opens the terminal, or the plain mode with --plain or a dumb terminal.
func show(ctx context.Context, s streams, cfg tui.Config, domain string, plain bool) error {
	root, _ := deployment.Root(os.Getenv) // without one, no session is kept
	own, open := userconfig.New(os.Getenv, root), &labs{domain: domain}
	cfg.Samples, cfg.Version, cfg.Language = offered(), version, language(s)
	cfg.Seed, cfg.Getenv, cfg.Now = 1, os.Getenv, time.Now
	cfg.Copy, cfg.ReadLimits = clipboard.Copy, readLimits
	cfg.CreateEmpty = func(dir string) error { return translate(s, dir, scaffold.Empty(dir)) }
	cfg.Create = func(dir string) error {
		if hasProcfile(dir) {
			return cfg.CreateEmpty(dir)
		}
		return translate(s, dir, scaffold.WithParents(dir))
	}
	cfg.Projects, cfg.Remember = cmp.Or(cfg.Projects, projects(s, "")), own.Remember
	cfg.Recent = func() []tui.Recent { return recent(ctx, own, root) }
	cfg.PrepareLab, cfg.Environment, cfg.Deployments = open.prepare, open.environment, open.deployments
	cfg.Labs, cfg.Preflight, cfg.Browse = open.offer(), preflight, browse
	cfg.Setup = func(dir string) setup.Application { return setupOf(dir, cfg.Language) }
	cfg.Settings, cfg.SavePreference = own.Settings(), own.Set
	cfg.Health = func(ctx context.Context) []api.Requirement { return doctor.Check(ctx, doctor.Local(s.out, agentWord)) }
	cfg.LoadSession, cfg.SaveSession, cfg.Autosave = own.LoadSession, own.SaveSession, own.Autosave()
	terminal := isTerminal(s.in) && isTerminal(s.out)
	if plain || terminal && os.Getenv("TERM") == "dumb" {
		err := tui.Speak(ctx, cfg, s.in, s.out, isTerminal(s.in))
		return errors.Join(err, open.leave(context.WithoutCancel(ctx)))
	}
	if !terminal {
		return errors.New("open the workbench: this is not a terminal; use --plain, or see roboconf help")
	}
	cfg.WaitForSettings, cfg.Tour = own.Watch(ctx), own.Tour()
	err := tui.Show(ctx, cfg, s.in, s.out)
	return errors.Join(err, open.leave(context.WithoutCancel(ctx)))
}

// openAll opens an application, or all applications in a folder that only contains applications.
func openAll(cfg *tui.Config, dir string) error {
	dirs, err := workspace.Discover(dir)
	if err != nil || len(dirs) == 0 {
		dirs = []string{dir} // an empty folder can become an application
	}
	if cfg.Group, err = workspace.OpenGroup(dirs...); err != nil {
		return fmt.Errorf("open %s: %w", dir, err)
	}
	cfg.Workspace = cfg.Group.Workspaces()[0]
	return nil
}

// hasApplications reports whether there are applications below a folder.
func hasApplications(dir string) bool {
	found, _ := workspace.Discover(dir) // a folder that cannot be read has none
	return len(found) > 0
}

// offered returns the samples for the welcome screen.
func offered() []tui.Sample {
	var list []tui.Sample
	for _, s := range samples.All() {
		list = append(list, tui.Sample{
			Name: s.Name, Title: s.Title,
			Open: func() (string, error) { return userconfig.Sample(s, os.Getenv) },
		})
	}
	return list
}

// addPlain adds the flag --plain.
func addPlain(cmd *cobra.Command, plain *bool) {
	cmd.Flags().BoolVar(plain, "plain", false, "read commands and print plain lines: no colours, no borders, no animation")
}
