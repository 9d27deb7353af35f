package operate

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

// DoCommand returns roboconf do.
func DoCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "do OPERATION [PATH]",
		Short: "Start, stop, add or remove instances by hand",
		Long: "Sends an operation to the manager of a deployment. If that is not running, roboconf up or push starts it.\n" +
			"To run a script of the folder commands/, use roboconf run.\n" +
			"\n" +
			operation.Table().Help() +
			"\n" +
			"Abort rollout returns to the last good release. Without an open rollout, or after its point of no\n" +
			"return, it is refused with the reason: exit code 2.\n" +
			"Stop, restart, undeploy, and continue, promote and abort rollout may interrupt the application.\n" +
			reach.ConfirmHelp +
			"The command ends when the manager has accepted the operation; roboconf status shows the progress.",
		Example: "  roboconf do stop /back/mysql\n  roboconf do --site Lamp deploy all",
		Args:    cli.MinimumNArgs(1),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return operation.Table().Verbs(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			op, err := operation.Read(strings.Join(args, " "))
			if err != nil {
				return err
			}

			d, err := h.ChooseToChange(cmd, s)
			if err != nil {
				return err
			}

			if err := d.Operate(cmd.Context(), op); err != nil {
				return err
			}

			switch op.(type) {
			case manager.PauseRollout:
				s.Notify("the rollout is paused; steps that have begun go on")
			case manager.ContinueRollout, manager.PromoteRollout:
				s.Notify("the rollout goes on; status shows what it waits for")
			case manager.AbortRollout:
				s.Notify("the rollout is aborted; status shows the way back")
			}

			if raise, ok := op.(manager.Raise); ok {
				if v, err := d.View(cmd.Context()); err == nil { // the operation was accepted either way
					appfiles.WarnOfEvent(s, v.App.Automation.Scripts, raise.Event)
				}
			}

			return nil
		},
	}

	cmd.Flags().String("site", "", appdir.SiteUsage)
	reach.AddConfirm(cmd)
	return cmd
}
