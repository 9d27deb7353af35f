package operate

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

// VolumeCommand returns roboconf volume.
func VolumeCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "volume",
		Short: "List, copy and remove volumes",
		Long: "A volume keeps data when its container is removed. roboconf down keeps volumes, and the next up " +
			"uses them again. Volumes come from your Compose file, from packages, or from a line such as " +
			"machine.volumes = data:/var/lib/mysql in a target.\n" +
			"In a cloud, in a cluster and on SSH hosts, list and remove only see the unused volumes of this " +
			"application and environment.",
		Args: cobra.NoArgs,
	}

	list := volumeListCommand(s, h)
	remove := volumeRemoveCommand(s, h)
	cmd.AddCommand(list, remove)

	for _, sub := range cmd.Commands() {
		reach.AddHostFlags(sub, "environment to use (default: $ROBOCONF_ENV)")
	}

	reach.AddConfirm(remove)
	cmd.AddCommand(volumeCopyCommands(s, h)...)
	return cmd
}

// volumeListCommand returns the command "volume list", which prints the volumes of machines. It only counts the volumes
// of other users, unless --all is set.
func volumeListCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var format string
	var everybody bool
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List volumes",
		Args:    cobra.NoArgs,
		Long:    "Lists your volumes: name, application, machine, folder on the machine, user, deployment.",
		Example: "  roboconf volume list --json\n  roboconf volume list -e staging",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := h.ConnectHost(cmd, s)
			if err != nil {
				return err
			}

			all, err := client.Get(cmd.Context(), c, api.GetVolumes, api.None{})
			if err != nil {
				return err
			}

			shown := slices.DeleteFunc(all, func(v api.Volume) bool { return v.Foreign && !everybody })

			if format == "json" {
				return cli.WriteJSON(s.Out, shown, "  ")
			}

			header := []i18n.Text{"NAME", "APPLICATION", "MACHINE", "FOLDER"}
			var rows [][]string
			for _, v := range shown {
				row := []string{v.Name, v.App, v.Path, cmp.Or(v.Folder, "-")}
				if !v.Cloud && v.Host == "" { // the other volumes all belong to the environment
					row = append(row, s.Clean(cmp.Or(v.User, "?")), s.Clean(deploymentOf(v)))
					header = append(header[:4], "USER", "DEPLOYMENT")
				}
				rows = append(rows, row)
			}

			err = s.List(rows, header...)

			if hidden := len(all) - len(shown); hidden > 0 {
				s.Notify("volumes of other users: %d; --all lists them", hidden)
			}

			return err
		},
	}

	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	cmd.Flags().BoolVar(&everybody, "all", false, "also list the volumes of other users of the engine")
	return cmd
}

// deploymentOf returns the reference by which commands name the deployment of a volume.
func deploymentOf(v api.Volume) string {
	return cmp.Or(deployment.In(v.Source, v.Environment), v.Deployment)
}

// volumeRemoveCommand returns the command "volume remove", which deletes volumes with their data. It asks before it
// deletes the volumes of other users, unless --yes is set.
func volumeRemoveCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "remove NAME...",
		Short: "Remove volumes and their content",
		Args:  cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, names []string) error {
			c, err := h.ConnectHost(cmd, s)
			if err != nil {
				return err
			}

			q := api.VolumeRemovalRequest{Names: names, Foreign: yes}
			if !yes {
				q.Foreign, err = confirmOwners(cmd.Context(), s, c, names)
				if err != nil {
					return err
				}
			}

			return removeVolumes(cmd, s, c, q)
		},
	}

	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask before removing the volumes of other users")
	return cmd
}

// confirmOwners asks for a confirmation before volumes of other users are removed. In a terminal, it also asks for
// volumes whose user is unknown. foreign is true if one of the volumes belongs to another user.
func confirmOwners(ctx context.Context, s cli.Streams, c *client.Client, names []string) (foreign bool, err error) {
	// An error is ignored, because the removal reports it too, and refuses the volumes of other users.
	all, _ := client.Get(ctx, c, api.GetVolumes, api.None{})
	unknown := false
	for _, v := range all {
		switch {
		case !slices.Contains(names, v.Name):
		case v.Foreign:
			foreign = true
			s.Notify("the volume %s belongs to the user %s (%s)", v.Name, v.User, deploymentOf(v))
		case v.Owner == "" && !v.Cloud && !v.Own && cli.TerminalOf(s.In) != nil:
			unknown = true
			s.Notify("the volume %s does not name its user, and may not be yours", v.Name)
		}
	}

	if foreign || unknown {
		err = cli.Confirm(ctx, s, "Remove the data for good?")
	}

	return foreign, err
}

// removeVolumes removes volumes by name. In an environment, the user may first have to confirm its name.
func removeVolumes(cmd *cobra.Command, s cli.Streams, c *client.Client, q api.VolumeRemovalRequest) error {
	reach.EnableStrictConfirmation(cmd, s, c)
	removed := func(name string) error {
		s.Notify("removed %s", name)
		return nil
	}
	return client.Stream(cmd.Context(), c, api.PostVolumeRemoval, q, removed)
}
