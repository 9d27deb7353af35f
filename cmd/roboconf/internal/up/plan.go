package up

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/deployment/removal"
)

// PlanCommand returns roboconf plan.
func PlanCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return setUpPlanCommand(s, options{host: h}, &cobra.Command{
		Use:   "plan [DIR] --to ENVIRONMENT",
		Short: "Show what a push would do",
		Long: "Shows the plan for an environment, its simulation and its digest, and changes nothing. It is roboconf push --plan.\n" +
			"roboconf push --apply DIGEST then applies exactly this plan.\n" +
			"Exit code: 0 the plan can be applied, 1 it is refused, 2 the command could not run.",
		Example: "  roboconf plan --to staging",
	})
}

// DiffCommand returns roboconf diff.
func DiffCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return setUpPlanCommand(s, options{host: h, diff: true}, &cobra.Command{
		Use:   "diff [DIR] --to ENVIRONMENT",
		Short: "Show what differs between the files and an environment",
		Long: "Shows the steps that would bring an environment to the state of the files, and the instances that run\n" +
			"older files. Then the values and lines that differ from the current release. It changes nothing.\n" +
			"Exit code: 0 nothing differs, 1 something does or the present state is not known, 2 the command could not run.",
		Example: "  roboconf diff --to staging",
	})
}

// setUpPlanCommand adds the arguments, flags and RunE of a command that shows the plan of a push, and returns the
// command.
func setUpPlanCommand(s cli.Streams, o options, cmd *cobra.Command) *cobra.Command {
	o.planOnly = true
	o.heartbeat = time.Second
	o.grace = removal.Grace

	to := ""
	cmd.Args = cli.MaximumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return o.push(cmd, s, appdir.Of(args), to, false) }
	o.addEnvironmentFlags(cmd, &to)

	if !o.diff {
		cmd.Flags().BoolVar(&o.restart, "restart", false, "show the plan of push --restart")
		cmd.Flags().BoolVar(&o.atOnce, "at-once", false, "show the plan of push --at-once")
		cmd.Flags().BoolVar(&o.freePorts, "free-ports", false, freePortsHelp)
		cmd.Flags().BoolVar(&o.showFaults, "faults", false, faultsHelp)
	}

	return cmd
}
