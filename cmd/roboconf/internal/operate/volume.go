package operate

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

// VolumeCommand returns roboconf volume.
func VolumeCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "volume",
		Short: "Manage the volumes of machines",
		Long: "A volume keeps a folder of a machine after the machine is removed. Declare it in the target or in the " +
			"data of an instance:\n" +
			"machine.volumes = data:/var/lib/mysql. roboconf down keeps volumes, " +
			"and the next machine at the same path of the same application\n" +
			"uses them again. In a cloud, in a cluster and on hosts, list and remove see the volumes " +
			"of this application and environment that no machine uses.",
		Args: cobra.NoArgs,
	}

	list := volumeListCommand(s, h)
	remove := volumeRemoveCommand(s, h)
	cmd.AddCommand(list, remove)

	for _, sub := range cmd.Commands() {
		reach.AddHostFlags(sub, "use the engine and the clouds of this environment, see roboconf push")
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
		Short:   "List the volumes of machines",
		Args:    cobra.NoArgs,
		Long:    "Lists your volumes: name, application, machine, folder on the machine, user, deployment.",
		Example: "  roboconf volume list --format json\n  roboconf volume list --at staging",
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

			var rows [][]string
			for _, v := range shown {
				row := []string{v.Name, v.App, v.Path, cmp.Or(v.Folder, "-")}
				if !v.Cloud && v.Host == "" { // the other volumes all belong to the environment
					row = append(row, s.Clean(cmp.Or(v.User, "?")), s.Clean(deploymentOf(v)))
				}
				rows = append(rows, row)
			}

			err = s.Styles().Table(s.Out, nil, rows, nil)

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
