package operate

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/theme"
)

// BindCommand returns roboconf bind.
func BindCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var none bool
	var format string
	cmd := &cobra.Command{
		Use:   "bind [APPLICATION [PREFIX [OTHER...]]]",
		Short: "Connect an application to other applications",
		Long: "Binds an application to others, so that it can import the variables that they export. The importing " +
			"application declares \"external PREFIX.variable\" in its graph, and the exporting one sets " +
			"exports-prefix = PREFIX in its descriptor. Both must run in the same shared deployment; see roboconf up " +
			"--domain.\n\n" +
			"You can leave out OTHER if only one application exports the prefix. Without PREFIX, the command lists " +
			"the imports.",
		Example: "  roboconf new lamp --from lamp\n" +
			"  roboconf up -d --domain demo lamp\n" +
			"  roboconf up -d --domain demo shop\n" +
			"  roboconf bind shop Lamp",
		ValidArgsFunction: func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			return completeBindArguments(cmd.Context(), h, args), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				if none {
					return i18n.Errorf("unbind: name the application and the prefix")
				}
				return listBindings(cmd.Context(), s, h, args, format)
			}

			d, err := h.Choose(cmd.Context(), args[0])
			if err != nil {
				return err
			}

			to := args[2:]
			if len(to) == 0 && !none {
				if to, err = findOnlyExporter(cmd.Context(), d, args[1]); err != nil {
					return err
				}
			}

			if err := d.Operate(cmd.Context(), manager.Bind{Prefix: args[1], Apps: to}); err != nil {
				return err
			}

			if none {
				s.Notify("%s no longer gets %s from any application", d.Name, args[1])
			} else {
				s.Notify("%s gets %s from %s", d.Name, args[1], strings.Join(to, ", "))
			}

			return nil
		},
	}

	cmd.Flags().BoolVar(&none, "none", false, "remove the binding")
	cmd.Flags().StringVar(&format, "format", "text", "of the list: text or json")
	return cmd
}

// findOnlyExporter returns a list with the only application that exports a prefix that d imports. It returns an error
// if there is no such application, or more than one.
func findOnlyExporter(ctx context.Context, d reach.Deployed, prefix string) ([]string, error) {
	all, err := client.Get(ctx, d.Client, api.GetExternals, api.None{})
	if err != nil {
		return nil, err
	}

	var imported []string
	for _, e := range all {
		switch found := append(e.Bound, e.Others...); {
		case e.Prefix != prefix:
			imported = append(imported, e.Prefix)
		case len(found) == 1:
			return found, nil
		case len(found) > 1:
			return nil, i18n.Errorf("bind %s of %s: several applications export it, name one: %s", prefix, d.Name,
				strings.Join(found, ", "))
		default:
			st, err := d.Status(ctx)
			return nil, cmp.Or(err, i18n.Errorf("bind %s of %s: no application of the deployment exports it; "+
				"add one with roboconf up --domain %s DIR", prefix, d.Name, st.Domain))
		}
	}

	if imported == nil {
		return nil, i18n.Errorf("bind %s of %s: it imports nothing from other applications", prefix, d.Name)
	}

	return nil, i18n.Errorf("bind %s of %s: it does not import that prefix; it imports %s", prefix, d.Name,
		strings.Join(imported, ", "))
}

// binding is a row of the list that roboconf bind prints.
type binding struct {
	Application string `json:"application"`
	api.External
}

// listBindings prints the external prefixes that the chosen applications import, and the applications that export them.
func listBindings(ctx context.Context, s cli.Streams, h *reach.Host, args []string, format string) error {
	deployments, err := h.ChooseAll(ctx, appdir.Named(args))
	if err != nil && len(deployments) == 0 {
		return err
	} else if err != nil {
		s.Notify("skipped: %v", err)
	}

	all := []binding{}
	for _, d := range deployments {
		list, err := client.Get(ctx, d.Client, api.GetExternals, api.None{})
		if err != nil {
			return err
		}

		for _, e := range list {
			all = append(all, binding{d.Name, e})
		}
	}

	if format == "json" {
		return cli.WriteJSON(s.Out, all, "")
	}

	if len(all) == 0 {
		s.Notify("no application here imports variables from another one")
		return nil
	}

	var rows [][]string
	for _, b := range all {
		rows = append(rows, []string{b.Application, b.Prefix, joinOrDash(b.Bound), joinOrDash(b.Others)})
	}

	return s.Styles().Table(s.Out, s.Texts("APPLICATION", "PREFIX", "FROM", "NOT BOUND"), rows,
		func(int, int) theme.Role { return theme.Text })
}

func joinOrDash(names []string) string {
	if len(names) == 0 {
		return "-"
	}
	return strings.Join(names, ", ")
}

// completeBindArguments returns the shell completions for the next argument: an application, then a prefix that it
// imports, then the applications that export this prefix.
func completeBindArguments(ctx context.Context, h *reach.Host, args []string) (words []string) {
	if len(args) == 0 {
		all, _ := h.AllDeployed(ctx) // damaged deployments are not offered
		for _, d := range all {
			words = append(words, d.Name)
		}
		return words
	}

	d, err := h.FindDeployed(ctx, args[0])
	if err != nil {
		return nil
	}

	list, _ := client.Get(ctx, d.Client, api.GetExternals, api.None{})
	for _, e := range list {
		if len(args) == 1 {
			words = append(words, e.Prefix)
		} else if e.Prefix == args[1] {
			words = append(words, append(e.Others, e.Bound...)...)
		}
	}
	return words
}
