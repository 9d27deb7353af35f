package operate

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// VolumeCommand returns roboconf volume.
func VolumeCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "volume",
		Short: "Manage the volumes of machines",
		Long: "A volume keeps a folder of a machine after the machine is removed. Declare it in the target or in the data of an instance:\n" +
			"machine.volumes = data:/var/lib/mysql. roboconf down keeps volumes, " +
			"and the next machine at the same path of the same application\n" +
			"uses them again. In a cloud or cluster, the commands see the volumes " +
			"of this application and environment that no machine uses.",
		Args: cobra.NoArgs,
	}
	var format string
	list := &cobra.Command{
		Use: "list", Short: "List the volumes of machines", Args: cobra.NoArgs, Example: "  roboconf volume list --format json\n  roboconf volume list --at staging",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := h.ConnectHost(cmd, s)
			if err != nil {
				return err
			}
			all, err := client.Get(cmd.Context(), c, api.GetVolumes, api.None{})
			if err != nil {
				return err
			}
			if format == "json" {
				return cli.WriteJSON(s.Out, all, "  ")
			}
			var rows [][]string
			for _, v := range all {
				rows = append(rows, []string{v.Name, v.App, v.Path, cmp.Or(v.Folder, "-")})
			}
			return s.Styles().Table(s.Out, nil, rows, nil)
		},
	}
	cli.FormatFlag(list, &format, "text or json", "text", "json")
	cmd.AddCommand(list, &cobra.Command{
		Use: "remove NAME...", Short: "Remove volumes and their content", Args: cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := h.ConnectHost(cmd, s)
			if err != nil {
				return err
			}
			return removeVolumes(cmd, s, c, args)
		},
	})
	for _, sub := range cmd.Commands() {
		reach.AddHostFlags(sub, "use the engine and the clouds of this environment, see roboconf push")
		if sub != list {
			reach.AddConfirm(sub)
		}
	}
	return cmd
}

// removeVolumes removes volumes by name. An environment may ask for its name first.
func removeVolumes(cmd *cobra.Command, s cli.Streams, c *client.Client, names []string) error {
	reach.AnswerQuestions(cmd, s, c)
	removed := func(name string) error { s.Say("removed %s", name); return nil }
	return client.Stream(cmd.Context(), c, api.PostVolumeRemoval, api.NamesRequest{Names: names}, removed)
}
