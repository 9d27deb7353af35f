package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/present/locale"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

func trustCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "trust",
		Short: "Manage which applications may use this host",
		Long: "The targets of an application can use commands, files, variables and secrets of this host, or give a machine access to it with a mounted\n" +
			"folder or a privileged container. roboconf up and the workbench list each such use in their plan and ask you once per folder. They ask\n" +
			"again when one of these uses changes.",
		Args: cobra.NoArgs,
	}
	cmd.AddCommand(trustAddCommand(s), &cobra.Command{
		Use: "list", Short: "List trusted folders", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			store, err := trusted()
			if err != nil {
				return err
			}
			list, err := store.List()
			for _, r := range list {
				fmt.Fprintf(s.out, "%s  %s\n", r.Time.Local().Format(time.DateOnly), r.Folder)
			}
			return err
		},
	}, trustRemoveCommand(s))
	return cmd
}

func trustRemoveCommand(s streams) *cobra.Command {
	at := ""
	cmd := &cobra.Command{
		Use: "remove [DIR...]", Short: "Stop trusting folders", Args: cobra.ArbitraryArgs,
		Example: "  roboconf trust remove shop\n  roboconf trust remove shop --at staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := trusted()
			for _, dir := range orCurrentFolder(args) {
				switch {
				case err != nil:
				case at == "":
					err = store.Remove(trust.Folder(dir))
				default:
					err = trustAt(cmd, s, workspace.ProjectOf(dir), at, func(c *client.Client) error {
						return client.Post(cmd.Context(), c, api.PostTrustRemoval, api.None{})
					})
				}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&at, "at", "", "take back what trust add --at allowed on the host of the manager of this environment")
	completeEnvironments(cmd, "at")
	acceptSite(cmd)
	return cmd
}

func trustAddCommand(s streams) *cobra.Command {
	at := ""
	cmd := &cobra.Command{
		Use: "add [DIR]", Short: "Trust a folder: show how its application uses this host, and allow it", Args: cobra.MaximumNArgs(1),
		Example: "  roboconf trust add shop\n  roboconf trust add shop --at staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := workspace.ProjectOf(folderOf(args))
			if at != "" {
				return trustAt(cmd, s, dir, at, func(c *client.Client) error {
					p, err := client.Get(cmd.Context(), c, api.PostTrust, api.None{})
					if err == nil {
						writeUses(s, p.Folder, p.Uses)
					}
					return err
				})
			}
			folder, uses, err := deployment.Host{Platforms: platforms()}.Uses(dir)
			if err != nil {
				return err
			}
			uses = append(uses, buildUses(dir)...)
			writeUses(s, folder, uses)
			store, err := trusted()
			if err != nil || len(uses) == 0 {
				return err
			}
			return store.Allow(folder, uses, time.Now())
		},
	}
	cmd.Flags().StringVar(&at, "at", "", "allow the targets of this environment to run commands and read files on the host of its manager")
	completeEnvironments(cmd, "at")
	acceptSite(cmd)
	return cmd
}

// writeUses prints how the application in a folder uses a host.
func writeUses(s streams, folder string, uses []trust.Use) {
	if len(uses) == 0 {
		s.tell("%s does not use this host: it needs no permission", folder)
	}
	for _, u := range uses {
		fmt.Fprintln(s.out, locale.Say(language(s), u.String()))
	}
}

// trustAt changes what the targets of an environment may use of the host of its manager, which stores the permission.
func trustAt(cmd *cobra.Command, s streams, dir, name string, change func(*client.Client) error) error {
	e, err := environment.Read(dir, name)
	if err != nil {
		return err
	}
	if own := deployment.KubeconfigUses(e.Target); len(own) > 0 && (e.Manager.IsPod() || managerHost(dir, name) == "") {
		err := askGateway(cmd.Context(), dir, name, change) // this host reads them
		if err != nil || !e.Manager.IsPod() || len(own) == len(deployment.TargetUses(e.Target)) {
			return err
		}
	}
	if managerHost(dir, name) == "" && !platforms().ForTarget(e.Target).SharesHost { // there, authors need one
		s.say("the manager of %s runs on this host: its targets need no permission", name)
		return nil
	}
	d, err := connectFiles(cmd, s, dir, name)
	if err != nil {
		return err
	}
	return change(d.Client)
}

// managerHost returns the other host on which a login or the files of an environment put its manager; "" for none.
func managerHost(dir, name string) string {
	if l, _ := logins.Find(namedBy(deployment.In(dir, name))); l.Address != "" { // connect reports errors
		return l.Address
	}
	if e, err := environment.Open(dir, name); err == nil && e.Manager != (environment.Host{}) {
		return e.Manager.String()
	}
	return ""
}

// trusted returns the store of the folders that the user trusts.
func trusted() (trust.Store, error) {
	root, err := deployment.Root(os.Getenv)
	return deployment.TrustIn(root), err
}

// askPermission returns the uses of the host of the manager that the user allows the application in a folder, by
// --trust or by an answer; nil if a plan needs no permission. down is closed when the deployment ends meanwhile.
func (o upOptions) askPermission(
	ctx context.Context, s streams, folder string, p api.Plan, down <-chan struct{},
) ([]trust.Use, error) {
	needed := &trust.Needed{Folder: folder, Uses: p.Untrusted}
	switch in := terminalOf(s.in); {
	case len(p.Untrusted) == 0:
		return nil, nil
	case o.trust:
	case in == nil:
		return nil, fmt.Errorf("%w; check the lines marked ! in the plan, then allow them with --trust or roboconf trust add", needed)
	default:
		fmt.Fprint(s.err, locale.In(language(s), "Allow %s to use this host as shown in the lines marked !? [y/N]", folder)+" ")
		if answer, err := readLine(ctx, in, down); err != nil || !isYes(answer) {
			return nil, cmp.Or(err, error(needed))
		}
	}
	return p.HostUses, nil
}

// isYes reports whether an answer means yes, in English or French.
func isYes(answer string) bool {
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes", "o", "oui":
		return true
	}
	return false
}

// readLine reads a line, until ctx ends or another terminal undeploys the application. The pending read continues until
// the program ends.
func readLine(ctx context.Context, in io.Reader, down <-chan struct{}) (string, error) {
	line := make(chan string, 1)
	go func() {
		var text []byte
		for one := make([]byte, 1); ; { // byte by byte, because the next line belongs to the next question
			n, err := in.Read(one)
			if n > 0 && one[0] != '\n' {
				text = append(text, one[0])
			}
			if err != nil || n > 0 && one[0] == '\n' {
				line <- string(text)
				return
			}
		}
	}()
	select {
	case text := <-line:
		return text, nil
	case <-down:
		return "", errors.New("another terminal is undeploying it")
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
