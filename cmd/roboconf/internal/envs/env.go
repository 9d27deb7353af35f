// Package envs sets up environments, for roboconf env or the terminal.
package envs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
)

// Command returns roboconf env.
func Command(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "env",
		Short: "Add, list and remove environments",
		Long: "An environment, such as staging or prod, is a place to deploy your application: a server with " +
			"SSH, a cloud, a cluster or a container engine. Its settings are two plain files in the .roboconf " +
			"folder, which you can commit.\n" +
			"For environment variables, see roboconf config.",
		Example: "  roboconf env add staging --on ec2\n  roboconf deploy -e staging",
	}

	cmd.AddCommand(envAddCommand(s, h), envListCommand(s, h), envPricesCommand(s, h), envRoleCommand(s, h),
		envMoveCommand(s, h), envRemoveCommand(s, h))

	for _, sub := range cmd.Commands() {
		sub.Flags().String("site", "", appdir.FolderUsage)
	}

	return cmd
}

// envApplication returns the application on which a subcommand of env acts. args holds its folder, or is empty.
func envApplication(cmd *cobra.Command, s cli.Streams, h *reach.Host, args []string) (setup.Application, error) {
	named := reach.SiteFlag(cmd).Value.String()
	if named != "" && len(args) > 0 {
		return setup.Application{}, appdir.NamedTwiceError(args[0])
	}

	dir := workspace.ProjectOf(cmp.Or(named, appdir.Of(args)))
	if err := appdir.CheckFolder(dir); err != nil {
		return setup.Application{}, err
	}

	if !appdir.IsApplication(dir) && !appdir.IsApplication(dir+"/src/main/model") {
		const text i18n.Text = "%s is not an application: it has no folder descriptor or graph; " +
			"roboconf new creates one"
		return setup.Application{}, i18n.Errorf(text, dir)
	}

	return SetupOf(h, dir, s.Language()), nil
}

// listedEnvironment is a row of env list.
type listedEnvironment struct {
	Name     string   `json:"name"`
	On       string   `json:"on"` // the value of --on
	Files    []string `json:"files"`
	Manager  string   `json:"manager"`
	Expires  string   `json:"expires,omitempty"`
	Deployed *bool    `json:"deployed"` // nil if that is not known
	Problem  string   `json:"problem,omitempty"`
	// Server is set if the machines are containers on one server.
	Server *setup.Server `json:"server,omitempty"`
	// NoFile is set for an environment that is deployed, although the project has no file for it.
	NoFile bool `json:"noFile,omitempty"`
}

// envListCommand returns the command "env list", which prints the environments of an application. It queries the hosts
// of their managers in parallel.
func envListCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:     "list [DIR]",
		Short:   "List the environments of an application",
		Args:    cli.MaximumNArgs(1),
		Example: "  roboconf env list --json",
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, h, args)
			if err != nil {
				return err
			}

			names := environment.List(a.Dir)
			list := make([]listedEnvironment, len(names))
			var work sync.WaitGroup
			for i, name := range names { // hosts of managers may take long to answer
				work.Go(func() { list[i] = describeEnvironment(cmd.Context(), a, name) })
			}

			withoutFiles, searchErr := describeWithoutFiles(cmd.Context(), h, a.Dir)
			work.Wait()

			if searchErr != nil && !hasProblems(list) { // Otherwise a row already names the server that is down.
				s.Notify("The list may be incomplete: %s", searchErr)
			}

			list = append(list, withoutFiles...)

			if format == "json" {
				return cli.WriteJSON(s.Out, list, "  ")
			}

			return writeEnvironments(s, a.Dir, list)
		},
	}

	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

// describeEnvironment returns the row for an environment. It may contact the manager to find out whether the
// application is deployed.
func describeEnvironment(ctx context.Context, a setup.Application, name string) listedEnvironment {
	e, invalid := environment.Read(a.Dir, name)
	provider := setup.ProviderOf(e)
	k, _ := setup.FindKind(provider["handler"])
	l := listedEnvironment{
		Name:    name,
		On:      cmp.Or(k.Name, provider["handler"]),
		Files:   a.Files(name),
		Expires: provider[target.Expires],
		Manager: cmp.Or(reach.ManagerHost(a.Dir, name), config.LocalManager),
		Server:  a.ServerOf(e),
	}

	deployed, err := a.Deployed(ctx, name)
	if err == nil {
		l.Deployed = &deployed
	}

	if err = cmp.Or(invalid, err); err != nil {
		l.Problem = properties.Message(err, a.Language)
	}

	return l
}

// writeEnvironments prints a table of environments, followed by their problems. If the list is empty, it prints the
// command that adds an environment.
func writeEnvironments(s cli.Streams, dir string, list []listedEnvironment) error {
	if len(list) == 0 {
		s.Notify("There is no environment. To add one: %s", appdir.AddCommand(dir, "NAME"))
		return nil
	}

	lang := s.Language()
	var rows [][]string
	for _, l := range list {
		state := i18n.Text("not known")
		if l.Deployed != nil {
			state = map[bool]i18n.Text{true: "deployed", false: "not deployed"}[*l.Deployed]
		}

		end := locale.In(lang, "no end")
		if l.Expires != "" {
			end = locale.In(lang, "expires after %s", l.Expires)
		}

		where := i18n.Textf("manager: %s", l.Manager)
		if l.Server != nil {
			where = l.Server.Words()
		}

		if l.NoFile {
			state = "deployed, no file"
			end = "-"
		}

		rows = append(rows, []string{l.Name, cmp.Or(l.On, "-"), locale.In(lang, state), end, locale.In(lang, where)})
	}

	err := s.List(rows, "NAME", "PROVIDER", "STATE", "EXPIRY", "HOST")

	for _, l := range list {
		if l.Problem != "" {
			s.Notify("%s: %s", l.Name, l.Problem)
		}
		if l.NoFile {
			s.Notify("%s has no file here; it may belong to another branch. To remove it with its data: %s --volumes",
				l.Name, appdir.SelectorOf(dir, l.Name).Removal())
		}
	}

	return err
}

// envPricesCommand returns the command "env prices", which downloads the current prices for an environment and writes
// them into the application.
func envPricesCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:   "prices NAME [DIR]",
		Short: "Fetch the prices for an environment again",
		Args:  cli.RangeArgs(1, 2),
		Long: "Fetches today's prices from Amazon or Azure, for example after you changed a size, and writes them\n" +
			"into .roboconf/prices with their date. Comments and the prices that you added or changed are kept.",
		Example:           "  roboconf env prices staging",
		ValidArgsFunction: appdir.CompleteEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, h, args[1:])
			if err != nil {
				return err
			}

			c, err := a.FetchPrices(cmd.Context(), args[0])
			printChanges(s, "wrote %s", c)
			return err
		},
	}
}

// envRemoveCommand returns the command "env remove", which deletes the files of an environment. While the environment
// is deployed or has leftovers, it fails with an error that names the command to run first.
func envRemoveCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:   "remove NAME [DIR]",
		Short: "Delete the files of an environment",
		Args:  cli.RangeArgs(1, 2),
		Long: "Deletes the file of an environment, and its targets unless another environment uses them. Prices and\n" +
			"secrets are kept. It refuses while the application is deployed there, or has volumes in its cloud or cluster.",
		Example:           "  roboconf env remove staging",
		ValidArgsFunction: appdir.CompleteEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, h, args[1:])
			if err != nil {
				return err
			}

			e, _ := environment.Open(a.Dir, args[0]) // Remove reports errors
			c, err := a.Remove(cmd.Context(), args[0])
			printChanges(s, "deleted %s", c)
			switch at := appdir.SelectorOf(a.Dir, args[0]); {
			case errors.Is(err, setup.ErrDeployed):
				return i18n.Errorf("%w: %s", err, at.Command("destroy"))
			case errors.Is(err, setup.ErrLeftovers) && e.Manager.InCloud():
				return i18n.Errorf("%w: %s", err, at.Command("destroy")+" --volumes")
			case errors.Is(err, setup.ErrLeftovers):
				return i18n.Errorf("%w: %s --kept", err, at.Command("clean"))
			}

			return err
		},
	}
}

// printChanges prints a line for each changed file, using format, and then the notes.
func printChanges(s cli.Streams, format i18n.Text, c setup.Changes) {
	out := s.Cleaned().Out
	for _, file := range c.Files {
		fmt.Fprintln(out, s.Text(format, file))
	}

	for _, note := range c.Notes {
		fmt.Fprintln(out, note)
	}
}

// envRoleCommand returns the command "env role", which prints the Kubernetes account, Role and binding that the manager
// of an environment needs. It fails for an environment that does not use Kubernetes.
func envRoleCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:   "role NAME [DIR]",
		Short: "Print the permissions that an environment needs in Kubernetes",
		Long: "Prints the account of the manager, its Role and their binding as YAML, for an administrator of the cluster.\n" +
			"A user who may create Roles in the namespace does not need this: push creates them, and destroy removes them.",
		Example:           "  roboconf env role prod | kubectl apply -f -",
		Args:              cli.RangeArgs(1, 2),
		ValidArgsFunction: appdir.CompleteEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, h, args[1:])
			if err != nil {
				return err
			}

			e, err := environment.Read(a.Dir, args[0])
			if err != nil {
				return err
			}

			if handler := platform.HandlerOf(e.Target); handler != kubernetes.Name {
				return i18n.Errorf("the environment %s has the handler %s; only Kubernetes has Roles", e.Name, handler)
			}

			pod, err := reach.PodOf(a.Dir, e)
			if err != nil {
				return err
			}

			text, err := pod.Role()
			if err == nil {
				_, err = fmt.Fprint(s.Out, text)
			}

			return err
		},
	}
}
