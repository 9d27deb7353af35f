package operate

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

const giveUpHelp = "Gives up on an SSH host that no longer responds, and removes the machine that was on it. HOST is " +
	"the name that the target uses for the host. You can also name a service or a replica that runs on it.\n\n" +
	"The next deploy moves the machine to another host, and asks first if the machine has volumes. If the old host " +
	"comes back, the manager stops whatever is still running there, and keeps its volumes.\n\n"

// GiveUpCommand returns roboconf give-up.
func GiveUpCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	named := ""
	cmd := &cobra.Command{
		Use:               "give-up HOST|SERVICE -e ENVIRONMENT",
		Short:             "Give up on a host that no longer responds",
		Long:              strings.TrimSpace(giveUpHelp + reach.ConfirmHelp),
		Example:           "  roboconf give-up 10.0.0.7 -e prod\n  roboconf give-up postgresql -e prod",
		Args:              cli.ExactArgs(1),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := h.Choose(cmd.Context(), named)
			if err != nil {
				return err
			}

			st, err := d.Status(cmd.Context())
			if err != nil {
				return err
			}

			host, err := hostToGiveUp(st, args[0])
			if err != nil {
				return err
			}

			reach.EnableConfirmation(cmd, s, d.Client)

			lost, err := client.Get(cmd.Context(), d.Client, api.PostLostHost, api.LostHostRequest{Host: host})
			if err != nil {
				return err
			}

			s.Notify("gave up on the host %s, and removed its machine %s", lost.Host, lost.Path)

			if lost.Folders != nil {
				s.Notify("its data remains on that host: %s", strings.Join(lost.Folders, ", "))
			}

			s.Notify("to move it to another host: %s", d.Selector().Apply())
			return nil
		},
	}

	cmd.Flags().StringVar(&named, "site", "", appdir.SiteUsage)
	reach.AddConfirm(cmd)
	return cmd
}

// hostToGiveUp returns the path of the machine of the service or the replica that a word names. The name of a host
// takes precedence. It is returned unchanged, like any unknown word, for which the manager lists the hosts.
func hostToGiveUp(st api.Status, word string) (string, error) {
	if host, err := targetkeys.ParseHost(word); err == nil {
		if slices.ContainsFunc(st.Instances, func(i api.Instance) bool { return i.MachineID == host.ID() }) {
			return word, nil
		}
	}

	if _, err := names.Instances(st, word); err != nil || isPath(word) {
		return word, nil
	}

	return names.OnlyMachine(st, word)
}
