package access

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// TrustCommand returns roboconf trust.
func TrustCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "trust",
		Short: "Manage which applications may use this host",
		Long: "The targets of an application can use commands, files, variables and secrets of this host, or give a machine access to it with a mounted\n" +
			"folder or a privileged container. roboconf up and the workbench list each such use in their plan and ask you once per folder. They ask\n" +
			"again when one of these uses changes.",
		Args: cobra.NoArgs,
	}
	cmd.AddCommand(trustAddCommand(s, h), &cobra.Command{
		Use: "list", Short: "List trusted folders", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			store, err := reach.TrustStore()
			if err != nil {
				return err
			}
			list, err := store.List()
			for _, r := range list {
				fmt.Fprintf(s.Out, "%s  %s\n", r.Time.Local().Format(time.DateOnly), r.Folder)
			}
			return err
		},
	}, trustRemoveCommand(s, h))
	return cmd
}

func trustRemoveCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	at := ""
	cmd := &cobra.Command{
		Use: "remove [DIR...]", Short: "Stop trusting folders", Args: cobra.ArbitraryArgs,
		Example: "  roboconf trust remove shop\n  roboconf trust remove shop --at staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := reach.TrustStore()
			for _, dir := range appdir.OrCurrent(args) {
				switch {
				case err != nil:
				case at == "":
					err = store.Remove(trust.Folder(dir))
				default:
					err = trustAt(cmd, s, h, workspace.ProjectOf(dir), at, func(c *client.Client) error {
						return client.Post(cmd.Context(), c, api.PostTrustRemoval, api.None{})
					})
				}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&at, "at", "", "take back what trust add --at allowed on the host of the manager of this environment")
	appdir.CompleteEnvironments(cmd, "at")
	h.AcceptSite(cmd)
	return cmd
}

func trustAddCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	at := ""
	cmd := &cobra.Command{
		Use: "add [DIR]", Short: "Trust a folder: show how its application uses this host, and allow it", Args: cli.MaximumNArgs(1),
		Example: "  roboconf trust add shop\n  roboconf trust add shop --at staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := workspace.ProjectOf(appdir.Of(args))
			if at != "" {
				return trustAt(cmd, s, h, dir, at, func(c *client.Client) error {
					p, err := client.Get(cmd.Context(), c, api.PostTrust, api.None{})
					if err == nil {
						writeUses(s, p.Folder, p.Uses)
					}
					return err
				})
			}
			folder, uses, err := deployment.Host{Platforms: h.Platforms()}.Uses(dir)
			if err != nil {
				return err
			}
			uses = append(uses, imaging.BuildUses(h, dir)...)
			writeUses(s, folder, uses)
			store, err := reach.TrustStore()
			if err != nil || len(uses) == 0 {
				return err
			}
			return store.Allow(folder, uses, time.Now())
		},
	}
	cmd.Flags().StringVar(&at, "at", "", "allow the targets of this environment to run commands and read files on the host of its manager")
	appdir.CompleteEnvironments(cmd, "at")
	h.AcceptSite(cmd)
	return cmd
}

// writeUses prints how the application in a folder uses a host.
func writeUses(s cli.Streams, folder string, uses []trust.Use) {
	if len(uses) == 0 {
		s.Say("%s does not use this host: it needs no permission", folder)
	}
	for _, u := range uses {
		s.Print("! %s", u)
	}
}

// trustAt changes what the targets of an environment may use of the host of its manager, which stores the permission.
func trustAt(
	cmd *cobra.Command, s cli.Streams, h *reach.Host, dir, name string, change func(*client.Client) error,
) error {
	e, err := environment.Read(dir, name)
	if err != nil {
		return err
	}
	if own := deployment.KubeconfigUses(e.Target); len(own) > 0 &&
		(e.Manager.IsPod() || reach.ManagerHost(dir, name) == "") {
		err := h.AskGateway(cmd.Context(), dir, name, change) // this host reads them
		if err != nil || !e.Manager.IsPod() || len(own) == len(deployment.TargetUses(e.Target)) {
			return err
		}
	}
	if reach.ManagerHost(dir, name) == "" && !h.Platforms().ForTarget(e.Target).SharesHost { // there, authors need one
		s.Say("the manager of %s runs on this host: its targets need no permission", name)
		return nil
	}
	d, err := h.ConnectFiles(cmd, s, dir, name)
	if err != nil {
		return err
	}
	return change(d.Client)
}
