package main

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/deployment"
)

func planCommand(s streams) *cobra.Command {
	return planning(s, upOptions{}, &cobra.Command{
		Use:   "plan [DIR] --to ENVIRONMENT",
		Short: "Show what a push would do",
		Long: "Shows the plan for an environment, its simulation and its digest, and changes nothing. It is roboconf push --plan.\n" +
			"roboconf push --apply DIGEST then applies exactly this plan.\n" +
			"Exit code: 0 the plan can be applied, 1 it is refused, 2 the command could not run.",
		Example: "  roboconf plan samples/lamp --to staging",
	})
}

func diffCommand(s streams) *cobra.Command {
	return planning(s, upOptions{diff: true}, &cobra.Command{
		Use:   "diff [DIR] --to ENVIRONMENT",
		Short: "Show what differs between the files and an environment",
		Long: "Shows the steps that would bring an environment to the state of the files, and the instances that run\n" +
			"older files. It changes nothing.\n" +
			"Exit code: 0 nothing differs, 1 something does or the present state is not known, 2 the command could not run.",
		Example: "  roboconf diff samples/lamp --to staging",
	})
}

// planning completes a command that shows the plan of a push.
func planning(s streams, o upOptions, cmd *cobra.Command) *cobra.Command {
	o.plan, o.beat, o.grace = true, time.Second, deployment.Grace
	to := ""
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return o.push(cmd, s, folderOf(args), to, false) }
	o.environmentFlags(cmd, &to)
	if !o.diff {
		cmd.Flags().BoolVar(&o.restart, "restart", false, "show the plan of push --restart")
		cmd.Flags().BoolVar(&o.atOnce, "at-once", false, "show the plan of push --at-once")
		cmd.Flags().BoolVar(&o.faults, "faults", false, faultsHelp)
	}
	return cmd
}

func destroyCommand(s streams) *cobra.Command {
	var volumes bool
	cmd := &cobra.Command{
		Use:   "destroy [DIR|NAME] --at ENVIRONMENT",
		Short: "Remove an application from an environment",
		Long: "Undeploys the application in an environment, and removes its machines. It is roboconf down, but the environment must be named.\n" +
			confirmHelp +
			"Exit code: 0 everything is removed, 1 another deployment may be meant, or a recipe failed, 2 the command failed.",
		Example: "  roboconf destroy samples/lamp --at staging",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, environment := deployment.SplitReference(folderOf(args)); environment == "" {
				return errors.New("name an environment with --at; roboconf down removes what runs on this host")
			}
			return takeDown(cmd, s, args, volumes)
		},
	}
	cmd.Flags().BoolVar(&volumes, "volumes", false, "also remove the volumes of its machines (machine.volumes)")
	addConfirm(cmd)
	addLost(cmd)
	return cmd
}
