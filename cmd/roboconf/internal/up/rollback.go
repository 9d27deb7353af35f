package up

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
)

// RollbackCommand returns roboconf rollback.
func RollbackCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := newOptions(h)
	o.request.Back = true
	o.request.Restart = true
	yes := false

	cmd := &cobra.Command{
		Use:   "rollback [DIR] [RELEASE]",
		Short: "Roll back to the previous successful release",
		Long: "Rolls back to the previous successful release, or to any release that roboconf releases lists. " +
			"It shows the plan and asks first. The rollback becomes a new release.\n" +
			"\n" +
			"Your files do not change, so the next roboconf up or deploy applies them again. " +
			"Data and database migrations are not rolled back.\n" +
			"\n" +
			"Under its older name, roboconf back, --yes only approves a plan that stops nothing.\n" +
			"\n" +
			"Exit code: 0 everything is running; 1 it is not; " +
			"2 there is no release to roll back to, or the command could not run.",
		Example: "  roboconf rollback\n  roboconf rollback 3 -e prod",
		Args:    cli.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.chooseRelease(cmd, args[min(1, len(args)):]); err != nil {
				return err
			}

			f, err := h.FindDeployed(cmd.Context(), folderOf(args))
			if err != nil {
				return err
			}

			o.environment = f.Environment
			o.isOlderCommand = cmd.CalledAs() == "back"
			o.consent.ask = !yes && !o.request.Upgrade && o.request.Digest == ""
			o.flagsOfPlan = flagsOfPlan(cmd)

			if yes && !o.isOlderCommand && o.environment != "" && o.request.Digest == "" {
				o.request.Upgrade = true
			}

			return o.run(cmd.Context(), s, f.Source)
		},
	}

	cmd.Flags().BoolVarP(&yes, "yes", "y", false, upgradeHelp)
	cmd.Flags().IntVar(&o.request.Release, "release", 0, "same as the argument RELEASE")
	cmd.Flags().BoolVar(&o.request.Upgrade, "upgrade", false, "same as -y")
	o.addPlanFlags(cmd)
	o.addOutputFlags(cmd)

	reach.AddEnvironmentFlag(s, cmd)
	h.PrependApplication(cmd, func(args []string) bool {
		_, isRelease := parseRelease(args[0])
		return len(args) > 1 || !isRelease || appdir.IsApplication(args[0])
	})

	return cmd
}

// parseRelease returns the number in an argument such as 3 or v3.
func parseRelease(word string) (int, bool) {
	number, err := strconv.Atoi(strings.TrimPrefix(word, "v"))
	return number, err == nil
}

// chooseRelease takes the release from the arguments after the application, and checks it.
func (o *options) chooseRelease(cmd *cobra.Command, args []string) error {
	isNamed := cmd.Flags().Changed("release")
	if len(args) > 0 && isNamed {
		return i18n.Errorf("the release is named twice, as %s and by --release; leave one out", args[0])
	}

	if len(args) > 0 {
		o.request.Release, _ = parseRelease(args[0]) // anything else becomes 0
		isNamed = true
	}

	if isNamed && o.request.Release < 1 {
		return i18n.Errorf("a release is a number from 1 on, such as 3 or v3; roboconf releases lists them")
	}

	return nil
}
