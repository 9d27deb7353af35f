package access

import (
	"errors"
	"os"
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
		Long: "An application can ask for access to this computer: to run commands, to read files, variables or " +
			"secrets, to mount a folder or to run a privileged container. roboconf up lists these requests and " +
			"asks you once for each project. It asks again when they change.",
		Args: cobra.NoArgs,
	}

	cmd.AddCommand(trustAddCommand(s, h), trustListCommand(s), trustRemoveCommand(s, h))
	return cmd
}

// trustedFolder is an element of the JSON of "trust list".
type trustedFolder struct {
	Folder string    `json:"folder"`
	Time   time.Time `json:"time"`
}

func trustListCommand(s cli.Streams) *cobra.Command {
	asJSON := false
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List trusted folders",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			store, err := reach.TrustStore()
			if err != nil {
				return err
			}

			records, unreadable := store.List()

			list := []trustedFolder{}
			var rows [][]string
			for _, r := range records {
				list = append(list, trustedFolder{r.Folder, r.Time})
				rows = append(rows, []string{r.Time.Local().Format(time.DateOnly), r.Folder})
			}

			if asJSON {
				return errors.Join(cli.WriteJSON(s.Out, list, ""), unreadable)
			}

			return errors.Join(s.List(rows, "SINCE", "FOLDER"), unreadable)
		},
	}

	cli.JSONFlag(cmd, &asJSON)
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
		Example: "  roboconf trust remove shop\n  roboconf trust remove shop -e staging",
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
		"revoke the permissions on the host that manages this environment")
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
		Example: "  roboconf trust add shop\n  roboconf trust add shop -e staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := workspace.ProjectOf(appdir.Of(args))

			if at != "" {
				return trustEnvironment(cmd, s, h, dir, at)
			}

			folder, uses, err := hostUses(h, dir)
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

	cmd.Flags().StringVar(&at, "at", "", "grant the permissions on the host that manages this environment")
	appdir.CompleteEnvironments(cmd, "at")
	h.AcceptSite(cmd)

	return cmd
}

// hostUses returns how the application in a folder uses its host, with the images that were last built for it.
func hostUses(h *reach.Host, dir string, environments ...string) (folder string, uses []trust.Use, err error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return "", nil, err
	}

	return h.At(root).Uses(dir, environments...)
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
	folder, lines, err := hostUses(h, dir, name)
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
	_, lines, _ := hostUses(h, dir, name)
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
