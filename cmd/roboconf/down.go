package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

func downCommand(s streams) *cobra.Command {
	var volumes bool
	cmd := &cobra.Command{
		Use:   "down [DIR|NAME]",
		Short: "Undeploy an application and remove its machines",
		Long: "Undeploys the application, then removes its machines, and with the last application of a deployment its broker and its state.\n" +
			"Without a manager, it starts one for the recipes on the hosts of an environment; other machines are found by their labels\n" +
			"and ended without recipes. It works from any folder, and you can run it again.\n" +
			"Without an argument: the application of this folder or, if the folder has no application, the only deployment of\n" +
			"this host. That can be one in an environment; then the command names it first.\n" +
			confirmHelp +
			"Exit code: 0 everything is removed, 1 another deployment may be meant, or a recipe of an environment failed,\n" +
			"2 the command failed.",
		Example: "  roboconf down samples/lamp\n  roboconf down Lamp",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return takeDown(cmd, s, args, volumes)
		},
	}
	cmd.Flags().BoolVar(&volumes, "volumes", false, "also remove the volumes of its machines (docker.volumes)")
	addConfirm(cmd)
	addLost(cmd)
	return cmd
}

func takeDown(cmd *cobra.Command, s streams, args []string, volumes bool) error {
	ctx := cmd.Context()
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}
	what := deployedAs(root, folderOf(args))
	if len(args) == 0 {
		if what, err = meant(s, root); err != nil {
			return err
		}
	}
	unclean := false
	progress := func(text string) {
		unclean = unclean || strings.HasPrefix(text, deployment.Unclean)
		s.say("%s", text)
	}
	if f, err := hostAt(root).Identify(what); err == nil {
		nameImplied(s, what, f)
		if err := confirmHere(cmd, s, args, f); err != nil {
			return err
		}
		if len(lostHosts(cmd)) == 0 {
			manageForRecipes(ctx, root, f, progress)
		}
	}
	f, err := hostAt(root).Down(ctx, what, slog.New(slog.DiscardHandler), progress, lostHosts(cmd)...)
	err = adviseLost(f, err)
	if errors.Is(err, deployment.ErrShared) {
		_, leave, _, wrong := managing{Root: root, Source: f.Source, Environment: f.Environment, Known: true}.start(ctx, true, progress)
		if err = wrong; err == nil {
			f, err = hostAt(root).Down(ctx, f.Reference(), slog.New(slog.DiscardHandler), progress)
			err = errors.Join(err, leave())
		}
	}
	if errors.Is(err, deployment.ErrMistaken) {
		s.say("%v", err)
		return errProblems
	}
	if errors.Is(err, deployment.ErrNone) {
		s.say("nothing to undeploy: %v", err)
		return nil
	}
	if err != nil {
		return err
	}
	return reportDown(ctx, s, f, volumes, unclean)
}

// reportDown says that an application is removed. unclean is true if one of its recipes failed or was killed.
func reportDown(ctx context.Context, s streams, f deployment.Record, volumes, unclean bool) error {
	format := "%s is undeployed and its machines are removed\n"
	if unclean {
		format = "the machines of %s are removed, but not every recipe succeeded\n"
	}
	if _, err := fmt.Fprintf(s.out, format, f.Name); err != nil {
		return err
	}
	err := leaveVolumes(ctx, s, f, volumes)
	if err == nil && unclean && f.Environment != "" {
		return errProblems
	}
	return err
}

// manageForRecipes starts the manager of an environment whose hosts stay, because only with a manager do their stop and
// undeploy recipes run. If that fails, deployment.Down says that they are skipped.
func manageForRecipes(ctx context.Context, root string, f deployment.Record, progress func(string)) {
	if f.Environment == "" || f.Machines != deployment.Hosts && f.Machines != deployment.Processes {
		return
	}
	m := managing{Root: root, Source: f.Source, Environment: f.Environment, Known: true}
	if _, _, err := hostAt(root).FindManager(ctx, "", m.reference()); !errors.Is(err, api.ErrNoManager) {
		return
	}
	progress("starting its manager, so that the stop and undeploy recipes run")
	f, _, _, err := m.start(ctx, false, progress)
	if err == nil {
		err = deployment.AwaitAgents(ctx, f, progress)
	}
	if err != nil {
		progress(err.Error())
	}
}

// meant returns the deployment to remove if the user names none: that of the current folder, or the only one. If the
// current folder contains an application that is not deployed, no other deployment is chosen.
func meant(s streams, root string) (string, error) {
	here := deployedAs(root, currentFolder())
	all, err := hostAt(root).List()
	if _, wrong := hostAt(root).Find(here); !errors.Is(wrong, deployment.ErrNone) {
		return here, nil
	}
	if err != nil || len(all) == 0 {
		return here, err
	}
	if len(all) == 1 && !isApplication(currentFolder()) {
		return all[0].Domain, nil
	}
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the folder: %w", err)
	}
	for _, f := range all {
		s.say("%s is not deployed on this host, but %s (%s) is; to remove that one, run %s", dir, f.Name, f.Reference(),
			selectorOf(f.Source, f.Environment).command("down"))
	}
	return "", errProblems
}
