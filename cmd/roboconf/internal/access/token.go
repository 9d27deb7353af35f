package access

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

const rolesHelp = "A reader can view everything. An operator can also start, stop and promote. An author can " +
	"also deploy. An admin can also destroy, open shells and create tokens."

// TokenCommand returns roboconf token.
func TokenCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Let colleagues and CI jobs use a manager",
		Long:  "A token lets a browser, a command or a script use a manager over TCP.\n" + rolesHelp,
	}
	cmd.AddCommand(tokenAddCommand(s, h), tokenListCommand(s, h), tokenRemoveCommand(s, h))
	return cmd
}

func addRoleFlag(cmd *cobra.Command, to *string, value api.Role, usage string) {
	cmd.Flags().StringVar(to, "role", string(value), usage)
	cli.CompleteWords(cmd, "role", toStrings(api.Roles())...)
}

// parseRole returns the role that the user has typed. It does not validate the role, because the manager refuses
// unknown roles.
func parseRole(typed string) api.Role {
	typed = strings.ToLower(typed)
	if typed == "administrator" {
		return api.Admin
	}
	return api.Role(typed)
}

// tokenAddCommand returns the command "token add", which asks the manager for a new access token, and prints its
// secret.
func tokenAddCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var q api.TokenRequest
	var role, format string
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Create a token and print it once",
		Long: "Creates a token and prints it. Only its hash is stored. Unless manager.listen is set, the manager " +
			"starts to listen on the loopback interface.\n" + rolesHelp,
		Example: "  roboconf token add ci --role author --expires 90d -e staging",
		Args:    cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := h.ChooseToChange(cmd, s)
			if err != nil {
				return err
			}

			q.Name = args[0]
			q.Role = parseRole(role)

			c, err := client.Get(cmd.Context(), d.Client, api.PostToken, q)
			if err != nil {
				return err
			}

			if format == "json" {
				return cli.WriteJSON(s.Out, c, "")
			}

			s.Notify("the token %s has the role %s at %s until %s; it is not shown again",
				c.Name, c.Role, c.Address, c.Expires.Local().Format(time.DateTime))

			if strings.HasPrefix(c.Address, "http:") {
				s.Notify("only the host of the manager reaches that address; see roboconf manage listen --help")
			}

			printFingerprint(s, c.Fingerprint)
			_, err = fmt.Fprintln(s.Out, c.Secret)
			return err
		},
	}

	appdir.AddSite(cmd, new(string))
	addRoleFlag(cmd, &role, api.Reader, "reader, operator, author or admin")
	cmd.Flags().StringVar(&q.Expires, "expires", "30d", "how long the token is valid")
	cmd.Flags().BoolVar(&q.Only, "only", false, "for a reader: show no other application of this manager")
	cli.FormatFlag(cmd, &format, "text or json", "text", "json")

	return cmd
}

// tokenListCommand returns the command "token list", which prints the access tokens and login links of a manager.
func tokenListCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var site, format string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the tokens, and the users who logged in by a link",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			d, err := h.Choose(cmd.Context(), site)
			if err != nil {
				return err
			}

			list, err := client.Get(cmd.Context(), d.Client, api.GetTokens, api.None{})
			switch {
			case err != nil:
				return err
			case format == "json":
				return cli.WriteJSON(s.Out, list, "")
			case len(list) == 0:
				s.Notify("there is no token")
				return nil
			}

			return writeTokens(s, list)
		},
	}

	appdir.AddSite(cmd, &site)
	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

// writeTokens prints a table of tokens and login links to the standard output, and marks the entries that have expired.
func writeTokens(s cli.Streams, list []api.Token) error {
	table := tabwriter.NewWriter(s.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, strings.Join(s.Texts("NAME", "KIND", "ROLE", "APPLICATION", "SESSIONS", "EXPIRES"), "\t"))
	for _, t := range list {
		kind := s.Text("token")
		expires := t.Expires.Local().Format(time.DateTime)

		if t.Link {
			kind = s.Text("[[token]]link")
		}
		if time.Now().After(t.Expires) {
			expires = s.Text("%s (expired)", expires)
		}

		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%d\t%s\n",
			s.Clean(t.Name), kind, s.Clean(string(t.Role)), s.Clean(cmp.Or(t.Application,
				s.Text("[[applications]]all"))), t.Sessions, expires)
	}

	return table.Flush()
}

// tokenRemoveCommand returns the command "token remove", which asks the manager to revoke the named tokens.
func tokenRemoveCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove NAME...",
		Short: "Remove tokens, and log their browsers out at once",
		Args:  cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := h.ChooseToChange(cmd, s)
			if err == nil {
				err = client.Post(cmd.Context(), d.Client, api.PostTokenRemoval, api.NamesRequest{Names: args})
			}
			if err == nil {
				s.Notify("no more access for %s", strings.Join(args, ", "))
			}

			return err
		},
	}

	appdir.AddSite(cmd, new(string))
	return cmd
}
