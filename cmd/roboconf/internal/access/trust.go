package access

import (
	"errors"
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
		Long: "The targets of an application can use commands, files, variables and secrets of this host, " +
			"or give a machine access to it with a mounted\n" +
			"folder or a privileged container. roboconf up and the workbench list each such use in their plan and " +
			"ask you once per folder. They ask\n" +
			"again when one of these uses changes.",
		Args: cobra.NoArgs,
	}

	cmd.AddCommand(trustAddCommand(s, h), &cobra.Command{
		Use:   "list",
		Short: "List trusted folders",
		Args:  cobra.NoArgs,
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

// trustRemoveCommand returns the command "trust remove", which removes folders from the trust store of this host, or
// with --at from the host of an environment's manager. It stops at the first error.
func trustRemoveCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	at := ""
	cmd := &cobra.Command{
		Use:     "remove [DIR...]",
		Short:   "Stop trusting folders",
		Args:    cobra.ArbitraryArgs,
		Example: "  roboconf trust remove shop\n  roboconf trust remove shop --at staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := reach.TrustStore()
			for _, dir := range appdir.OrCurrent(args) {
				switch {
				case err != nil:
				case at == "":
					err = store.Remove(trust.Folder(dir))
				default:
					err = distrustEnvironment(cmd, s, h, workspace.ProjectOf(dir), at)
				}
			}

			return err
		},
	}

	cmd.Flags().StringVar(&at, "at", "",
		"take back what trust add --at allowed on the host of the manager of this environment")
	appdir.CompleteEnvironments(cmd, "at")
	h.AcceptSite(cmd)

	return cmd
}

// trustAddCommand returns the command "trust add", which prints how an application uses this host, and records these
// uses as allowed in the trust store. With --at, it allows them on the host of an environment's manager instead.
func trustAddCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	at := ""
	cmd := &cobra.Command{
		Use:     "add [DIR]",
		Short:   "Trust a folder: show how its application uses this host, and allow it",
		Args:    cli.MaximumNArgs(1),
		Example: "  roboconf trust add shop\n  roboconf trust add shop --at staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := workspace.ProjectOf(appdir.Of(args))

			if at != "" {
				return trustEnvironment(cmd, s, h, dir, at)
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

	cmd.Flags().StringVar(&at, "at", "", "allow it, and the targets of this environment, on the host of its manager")
	appdir.CompleteEnvironments(cmd, "at")
	h.AcceptSite(cmd)

	return cmd
}

// writeUses prints how the application in a folder uses a host.
func writeUses(s cli.Streams, folder string, uses []trust.Use) {
	if len(uses) == 0 {
		s.Notify("%s does not use this host: it needs no permission", folder)
	}

	for _, u := range uses {
		s.Print("! %s", u)
	}
}

// trustEnvironment allows the files and the targets of an environment to use the host of its manager.
func trustEnvironment(cmd *cobra.Command, s cli.Streams, h *reach.Host, dir, name string) error {
	folder, lines, err := deployment.Host{Platforms: h.Platforms()}.Uses(dir, name)
	if err != nil {
		return err
	}

	var uses []trust.Use
	err = changeTrust(cmd, s, h, dir, name, len(lines) > 0, func(c *client.Client) error {
		p, err := client.Get(cmd.Context(), c, api.PostTrust, api.None{})
		uses = p.Uses
		return err
	}, func(c *client.Client) error {
		return client.Post(cmd.Context(), c, api.PostAllowed, api.AllowRequest{Uses: lines})
	})

	if err == nil {
		writeUses(s, deployment.In(folder, name), append(uses, lines...))
	}

	return err
}

// distrustEnvironment revokes the permissions that trustEnvironment has granted.
func distrustEnvironment(cmd *cobra.Command, s cli.Streams, h *reach.Host, dir, name string) error {
	e, _ := environment.Open(dir, name) // changeTrust reports errors

	// A request may install the pod of a manager, so a pod is only contacted if the files have lines that need a
	// permission.
	_, lines, _ := deployment.Host{Platforms: h.Platforms()}.Uses(dir, name)
	var hadLines bool
	var targetsErr error
	err := changeTrust(cmd, s, h, dir, name, len(lines) > 0 || !e.Manager.IsPod(), func(c *client.Client) error {
		targetsErr = client.Post(cmd.Context(), c, api.PostTrustRemoval, api.None{})
		return nil
	}, func(c *client.Client) (err error) {
		hadLines, err = client.Get(cmd.Context(), c, api.PostAllowedRemoval, api.None{})
		return err
	})
	if err != nil || (hadLines && errors.Is(targetsErr, api.ErrUntrusted)) {
		return err
	}

	return targetsErr
}

// changeTrust calls forTargets for each host that stores permissions for the targets of an environment. If hasLines is
// set, it also calls forLines for the host of the manager, which stores the permissions for lines of the application's
// files.
func changeTrust(
	cmd *cobra.Command, s cli.Streams, h *reach.Host, dir, name string, hasLines bool,
	forTargets, forLines func(*client.Client) error,
) error {
	targets := !hasLines // with a token, the manager then answers that it cannot change them
	if !reach.UsesLogin(deployment.In(dir, name)) {
		e, err := environment.Read(dir, name)
		if err != nil {
			return err
		}

		here := reach.ManagerHost(dir, name) == ""
		targets = !here || h.Platforms().ForTarget(e.Target).SharesHost // authors need a permission there
		if own := deployment.KubeconfigUses(e.Target); len(own) > 0 && (e.Manager.IsPod() || here) {
			// this host reads the kubeconfigs
			if err := h.AskGateway(cmd.Context(), dir, name, forTargets); err != nil {
				return err
			}
			targets = e.Manager.IsPod() && len(own) < len(deployment.TargetUses(e.Target))
		}
	} else if hasLines {
		s.Notify("a token leaves the permissions of the targets as they are")
	}

	if !targets && !hasLines {
		return nil
	}

	d, err := h.ConnectFiles(cmd, s, dir, name)
	if err == nil && targets {
		err = forTargets(d.Client)
	}
	if err == nil && hasLines {
		err = forLines(d.Client)
	}

	return err
}
