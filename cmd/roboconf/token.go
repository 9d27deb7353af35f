package main

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

const rolesHelp = "A reader looks. An operator also starts, stops and promotes. An author also applies files. An admin\n" +
	"also destroys, opens shells and makes tokens."

func tokenCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Let colleagues and CI jobs use a manager",
		Long:  "A token lets a browser, a command or a script use a manager over TCP.\n" + rolesHelp,
	}
	cmd.AddCommand(tokenAddCommand(s), tokenListCommand(s), tokenRemoveCommand(s))
	return cmd
}

func roleFlag(cmd *cobra.Command, to *string, value api.Role, usage string) {
	cmd.Flags().StringVar(to, "role", string(value), usage)
	completeWords(cmd, "role", wordsOf(api.Roles())...)
}

// roleOf returns the role that a user means. The manager refuses unknown ones.
func roleOf(typed string) api.Role {
	if typed = strings.ToLower(typed); typed == "administrator" {
		return api.Admin
	}
	return api.Role(typed)
}

func tokenAddCommand(s streams) *cobra.Command {
	var q api.TokenRequest
	var role, format string
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Make a token, and print it once",
		Long: "Prints a new token. The manager only keeps its hash. Without manager.listen, it begins to listen on\n" +
			"loopback.\n" + rolesHelp,
		Example: "  roboconf token add ci --role author --expires 90d --at staging",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := siteToChange(cmd, s)
			if err != nil {
				return err
			}
			q.Name, q.Role = args[0], roleOf(role)
			c, err := client.Get(cmd.Context(), d.Client, api.PostToken, q)
			if err != nil {
				return err
			}
			if format == "json" {
				return writeJSON(s.out, c, "")
			}
			s.tell("the token %s has the role %s at %s until %s; it is not shown again",
				c.Name, c.Role, c.Address, c.Expires.Local().Format(time.DateTime))
			if strings.HasPrefix(c.Address, "http:") {
				s.tell("only the host of the manager reaches that address; see roboconf manage listen --help")
			}
			sayFingerprint(s, c.Fingerprint)
			_, err = fmt.Fprintln(s.out, c.Secret)
			return err
		},
	}
	addSite(cmd, new(string))
	roleFlag(cmd, &role, api.Reader, "reader, operator, author or admin")
	cmd.Flags().StringVar(&q.Expires, "expires", "30d", "how long the token is valid")
	cmd.Flags().BoolVar(&q.Only, "only", false, "for a reader: show no other application of this manager")
	formatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

func tokenListCommand(s streams) *cobra.Command {
	var site, format string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the tokens, and the users who logged in by a link",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			d, err := theSite(cmd.Context(), site)
			if err != nil {
				return err
			}
			list, err := client.Get(cmd.Context(), d.Client, api.GetTokens, api.None{})
			switch {
			case err != nil:
				return err
			case format == "json":
				return writeJSON(s.out, list, "")
			case len(list) == 0:
				s.tell("there is no token")
				return nil
			}
			return writeTokens(s, list)
		},
	}
	addSite(cmd, &site)
	formatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

func writeTokens(s streams, list []api.Token) error {
	table := tabwriter.NewWriter(s.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NAME\tKIND\tROLE\tAPPLICATION\tSESSIONS\tEXPIRES")
	for _, t := range list {
		kind, expires := "token", t.Expires.Local().Format(time.DateTime)
		if t.Link {
			kind = "link"
		}
		if time.Now().After(t.Expires) {
			expires += " (expired)"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%d\t%s\n",
			s.clean(t.Name), kind, s.clean(string(t.Role)), s.clean(cmp.Or(t.Application, "all")), t.Sessions, expires)
	}
	return table.Flush()
}

func tokenRemoveCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove NAME...",
		Short: "Remove tokens, and log their browsers out at once",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := siteToChange(cmd, s)
			if err == nil {
				err = client.Post(cmd.Context(), d.Client, api.PostTokenRemoval, api.NamesRequest{Names: args})
			}
			if err == nil {
				s.tell("no more access for %s", strings.Join(args, ", "))
			}
			return err
		},
	}
	addSite(cmd, new(string))
	return cmd
}
