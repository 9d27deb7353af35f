package up

import (
	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
)

// PlanCommand returns roboconf plan.
func PlanCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := newOptions(h)
	cmd := &cobra.Command{
		Use:   "plan [ENVIRONMENT]",
		Short: "Show what deploy or up would do",
		Long: "Shows which services would change, and whether users would notice. It builds the images, but does not " +
			"change the deployment. Without an environment, the plan is for this computer.\n" +
			"\n" +
			"The plan has an ID. roboconf deploy --apply ID applies exactly this plan, and refuses if the files or the " +
			"deployment have changed in the meantime. --events lists every step, with a simulated timeline.\n" +
			"\n" +
			"Exit code: 0 the plan can be applied; 1 it is refused; 2 the command could not run.",
		Example: "  roboconf plan\n  roboconf plan prod --events",
	}

	cmd.Flags().BoolVar(&o.request.Restart, "restart", false, "show the plan of deploy --restart")
	cmd.Flags().BoolVar(&o.request.AtOnce, "at-once", false, "show the plan of deploy --at-once")
	cmd.Flags().BoolVar(&o.request.FreePorts, "free-ports", false, freePortsHelp)
	cmd.Flags().BoolVar(&o.output.showFaults, "faults", false, faultsHelp)

	return o.setUpDryRun(s, cmd)
}

// DiffCommand returns roboconf diff.
func DiffCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := newOptions(h)
	o.diff = true

	return o.setUpDryRun(s, &cobra.Command{
		Use:   "diff [ENVIRONMENT]",
		Short: "Show how the files differ from what is deployed",
		Long: "Shows which services differ from the files, followed by the values and lines that differ from the " +
			"current release. Without an environment, it compares with this computer. It does not change the deployment.\n" +
			"\n" +
			"Exit code: 0 nothing differs; 1 something does, or the current state is unknown; 2 the command could not run.",
		Example: "  roboconf diff prod",
	})
}

// setUpDryRun adds the arguments, flags and RunE of a command that only shows a plan, and returns the command.
func (o *options) setUpDryRun(s cli.Streams, cmd *cobra.Command) *cobra.Command {
	o.dryRun = true
	o.addEnvironmentFlags(cmd)

	cmd.Args = cli.MaximumNArgs(2)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		dir, err := o.chooseEnvironment(args)
		if err != nil {
			return err
		}

		o.flagsOfPlan = flagsOfPlan(cmd)
		if o.environment == "" {
			return o.run(cmd.Context(), s, dir)
		}

		return o.deploy(cmd.Context(), s, dir)
	}

	o.host.PrependApplication(cmd, beginsWithApplication)
	return cmd
}
