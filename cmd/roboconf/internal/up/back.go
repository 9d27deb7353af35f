package up

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment/removal"
)

// BackCommand returns roboconf back.
func BackCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := options{
		host:      h,
		until:     "started",
		heartbeat: time.Second,
		grace:     removal.Grace,
		format:    "text",
		back:      true,
		restart:   true,
	}

	yes := false
	cmd := &cobra.Command{
		Use:   "back [DIR|NAME]",
		Short: "Return to the last good release of a deployment, or to another one",
		Long: "Brings a deployment back to the last other files that all instances ran, or with --release to those\n" +
			"of any release that roboconf history lists. That makes a new release. Shows the plan and asks first.\n" +
			"Your files stay as they are: the next roboconf up or push applies them again. Instances that run other\n" +
			"files are upgraded in place, one after another, the broken ones first.\n" +
			"In an environment the plan is simulated first; if it stops something that runs, it needs the name of the\n" +
			"environment, --upgrade or --apply.\n" +
			"Exit code: 0 everything is started, 1 it is not, 2 there is nothing to return to, or the command could not run.",
		Example: "  roboconf back\n  roboconf back --at staging\n  roboconf back --release 3",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.release < 1 && cmd.Flags().Changed("release") {
				return i18n.Errorf("--release needs a number from 1 on; roboconf history lists them")
			}

			if !yes && !o.upgrade && o.applyDigest == "" {
				o.cannotAsk = !cli.IsTerminal(s.In)
				o.question = "Return to the last good version?"
			}

			f, err := h.FindDeployed(cmd.Context(), appdir.Of(args))
			if err != nil {
				return err
			}

			o.environment = f.Environment
			return o.run(cmd.Context(), s, f.Source)
		},
	}

	cmd.Flags().BoolVarP(&yes, "yes", "y", false,
		"do not ask, unless the plan stops something that runs in an environment")
	cmd.Flags().BoolVar(&o.upgrade, "upgrade", false, upgradeHelp)
	cmd.Flags().StringVar(&o.applyDigest, "apply",
		"", "apply only the plan with this digest, which --yes prints when it refuses")
	cmd.Flags().IntVar(&o.release, "release", 0, "return to this release instead of the last good one")
	cmd.Flags().BoolVar(&o.trust, "trust", false, trustHelp)
	cmd.Flags().BoolVar(&o.atOnce, "at-once", false, cli.AtOnceHelp)
	cmd.Flags().BoolVar(&o.freePorts, "free-ports", false, freePortsHelp)

	return cmd
}
