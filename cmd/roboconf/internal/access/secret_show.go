package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

// showSecretCommand returns the command "secret show", which fetches the generated passwords of a deployment and prints
// one in clear text. Without arguments, it lists the instances and variables that have a password.
func showSecretCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var site, at string
	cmd := &cobra.Command{
		Use:   "show [SERVICE [VARIABLE]]",
		Short: "Print a password that was generated for a service",
		Long: "Prints a password that Roboconf has generated, such as that of a database. Without arguments, it lists " +
			"the generated passwords without their values. If a service has several, name one by its path in that " +
			"list. It also works after roboconf down, as long as the volumes are kept.",
		Example: "  roboconf secret show\n  roboconf secret show postgresql\n" +
			"  roboconf secret show /postgresql/server/shop -e staging",
		Args:              cli.MaximumNArgs(2),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			named := site
			if at != "" {
				named = deployment.In(cmp.Or(site, appdir.Current()), at)
			}

			what, err := h.ChooseReference(named)
			if err != nil {
				return err
			}

			d, err := h.ConnectCommand(what)
			if err != nil {
				return err
			}

			all, err := client.Get(cmd.Context(), d.Client, api.GetGenerated, api.None{})
			if err != nil {
				return err
			}

			var st api.Status
			if len(args) > 0 && !strings.HasPrefix(args[0], "/") {
				if st, err = d.Status(cmd.Context()); err != nil { // the passwords outlast the deployment
					st = names.FromFiles(d.Source)
				}
			}

			return showSecret(s, st, all, args)
		},
	}

	cmd.Flags().StringVar(&site, "site", "", appdir.SiteUsage)
	cmd.Flags().StringVar(&at, "at", "", "environment to use (default: $ROBOCONF_ENV)")
	appdir.CompleteEnvironments(cmd, "at")

	return cmd
}

// showSecret prints the value of the generated secret that the arguments select. Without arguments, it lists the paths
// and names that can be selected. st has the services that the first argument may name.
func showSecret(s cli.Streams, st api.Status, all []api.GeneratedSecret, args []string) error {
	const none i18n.Text = "no secret was generated; that happens at the first recipe that needs one"

	if len(args) == 0 {
		if len(all) == 0 {
			s.Notify(none)
		}

		for _, line := range secretNames(all) {
			fmt.Fprintln(s.Out, line)
		}

		return nil
	}

	paths := pathsOf(st, args[0])
	found := slices.DeleteFunc(slices.Clone(all), func(g api.GeneratedSecret) bool {
		return !slices.Contains(paths, g.Path) || (len(args) > 1 && g.Name != args[1])
	})
	switch what := shellword.Join(args...); {
	case len(all) == 0:
		return i18n.Errorf("find the secret of %s: %s", what, none)
	case len(found) == 0:
		return i18n.Errorf("%s has no generated secret; there are:\n  %s", what, strings.Join(secretNames(all), "\n  "))
	case len(found) > 1:
		return i18n.Errorf("%s has several secrets; name one:\n  %s", what, strings.Join(secretNames(found), "\n  "))
	}

	_, err := fmt.Fprintln(s.Out, found[0].Value)
	return err
}

// pathsOf returns the paths whose secrets a word selects. A service includes what runs on it, such as the databases of
// a server. A path only selects itself.
func pathsOf(st api.Status, word string) (paths []string) {
	if strings.HasPrefix(word, "/") {
		return []string{word}
	}

	instances, _ := names.Instances(st, word) // for an unknown word, the caller lists the secrets
	if service, found := names.Service(st, word); found {
		instances = nil
		for _, replica := range service.Replicas {
			instances = append(instances, replica.Instance)
			instances = append(instances, replica.Parts...)
		}
	}

	for _, i := range instances {
		paths = append(paths, i.Path)
	}

	return paths
}

func secretNames(list []api.GeneratedSecret) (lines []string) {
	for _, g := range list {
		lines = append(lines, shellword.Join(g.Path, g.Name))
	}
	return lines
}
