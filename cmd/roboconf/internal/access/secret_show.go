package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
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
		Use:   "show [PATH [VARIABLE]]",
		Short: "Print a password that was generated for an instance",
		Long: "Prints the value of a variable that is declared with random[secret]. Without arguments, lists the instances and\n" +
			"variables that have one, without the values. It also works after down, as long as the data are kept.",
		Example: "  roboconf secret show\n  roboconf secret show /postgresql/server/shop -e staging",
		Args:    cli.MaximumNArgs(2),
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

			return showSecret(s, all, args)
		},
	}

	cmd.Flags().StringVar(&site, "site", "", appdir.SiteUsage)
	cmd.Flags().StringVar(&at, "at", "", "environment to use (default: $ROBOCONF_ENV)")
	appdir.CompleteEnvironments(cmd, "at")

	return cmd
}

// showSecret prints the value of the generated secret that the arguments select. Without arguments, it lists the paths
// and names that can be selected.
func showSecret(s cli.Streams, all []api.GeneratedSecret, args []string) error {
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

	found := slices.DeleteFunc(slices.Clone(all), func(g api.GeneratedSecret) bool {
		return g.Path != args[0] || (len(args) > 1 && g.Name != args[1])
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

func secretNames(list []api.GeneratedSecret) (lines []string) {
	for _, g := range list {
		lines = append(lines, shellword.Join(g.Path, g.Name))
	}
	return lines
}
