package operate

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

const giveUpHelp = `Ends the machine of an SSH host that does not answer. HOST is named as in the target, or by the
path of its machine. The next push gives the machine another host, and asks first if it has volumes.
If the host comes back, the manager ends what still runs there, and keeps its volumes.
`

// GiveUpCommand returns roboconf give-up.
func GiveUpCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	named := ""
	cmd := &cobra.Command{
		Use:     "give-up HOST -e ENVIRONMENT",
		Short:   "Give up a host that is dead",
		Long:    strings.TrimSpace(giveUpHelp + reach.ConfirmHelp),
		Example: "  roboconf give-up 10.0.0.7 -e prod\n  roboconf give-up /postgresql -e prod",
		Args:    cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := h.Choose(cmd.Context(), named)
			if err != nil {
				return err
			}

			reach.EnableConfirmation(cmd, s, d.Client)

			lost, err := client.Get(cmd.Context(), d.Client, api.PostLostHost, api.LostHostRequest{Host: args[0]})
			if err != nil {
				return err
			}

			s.Notify("the host %s is given up, and its machine %s has ended", lost.Host, lost.Path)

			if lost.Folders != nil {
				s.Notify("its data stay on that host: %s", strings.Join(lost.Folders, ", "))
			}

			s.Notify("to give it another host: %s", d.Selector().Command("push"))
			return nil
		},
	}

	cmd.Flags().StringVar(&named, "site", "", appdir.SiteUsage)
	reach.AddConfirm(cmd)
	return cmd
}
