// Package access has the commands about access: logins, tokens, secrets, trust, the port of a manager.
package access

import (
	"cmp"
	"errors"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// LoginCommand returns roboconf login.
func LoginCommand(s cli.Streams) *cobra.Command {
	var l client.Login
	cmd := &cobra.Command{
		Use:   "login ADDRESS -e ENVIRONMENT",
		Short: "Log in to an environment with a token",
		Long: "Asks for a token, or reads it from the standard input, tries it, and stores it encrypted for your user.\n" +
			"From then on, commands and the workbench reach the environment of this folder there, without SSH.\n" +
			"Outside of the folder of an application, the login is for commands that name applications by name.\n" +
			"A CI job can set ROBOCONF_MANAGER, ROBOCONF_TOKEN and ROBOCONF_FINGERPRINT instead.",
		Example: "  roboconf login https://ops.example.org:8443 -e staging",
		Args:    cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := loginTargetFromFlags(cmd)
			if err != nil {
				return err
			}

			address, err := client.ParseAddress(args[0])
			if err != nil {
				return err
			}

			l.Address = address.String()
			l.Fingerprint = cmp.Or(l.Fingerprint, os.Getenv(api.FingerprintVariable))

			l.Token, err = cli.ReadSecret(cmd.Context(), s, "token")
			if err != nil {
				return err
			}

			return logIn(cmd, s, n, l)
		},
	}

	cmd.Flags().StringVar(&l.Fingerprint, "fingerprint", "",
		"accept only the certificate with this fingerprint, which roboconf token add prints")
	reach.AddHostFlags(cmd, "the environment of that manager")

	return cmd
}

// logIn verifies a login with the manager, and stores it if the manager accepts it.
func logIn(cmd *cobra.Command, s cli.Streams, n remote.Named, l client.Login) error {
	m, err := remote.OpenManager(l, n)
	if err != nil {
		return err
	}
	defer m.Close()

	g, _, err := m.Verify(cmd.Context())
	if err == nil {
		err = reach.Logins.Set(n, l)
	}

	if err != nil {
		return err
	}

	s.Notify("logged in to %s at %s as %s, with the role %s, until %s",
		n.Environment, l.Address, g.Name, g.Role, g.Expires.Local().Format(time.DateTime))

	if os.Getenv(api.ManagerVariable) != "" {
		s.Notify("warning: commands do not use this login while %s is set", api.ManagerVariable)
	}

	if err := client.Post(cmd.Context(), m.Client(), api.GetPing, api.None{}); err != nil && n.Dir != "" {
		s.Notify("warning: %v", err)
	}

	return nil
}

// LogoutCommand returns roboconf logout.
func LogoutCommand(s cli.Streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "logout -e ENVIRONMENT",
		Short:   "Delete the token that roboconf login has stored",
		Long:    "Deletes the login from this host. The token stays valid until it expires or is removed.",
		Example: "  roboconf logout -e staging",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, err := loginTargetFromFlags(cmd)
			if err == nil {
				err = reach.Logins.Remove(n)
			}

			if errors.Is(err, secret.ErrNone) {
				return i18n.Errorf("there is no login for %s here; run this where you logged in", n.Environment)
			} else if err == nil {
				s.Notify("logged out of %s", n.Environment)
			}

			return err
		},
	}

	reach.AddHostFlags(cmd, "the environment")
	return cmd
}

// loginTargetFromFlags returns the application and the environment that --site and --at name for a login.
func loginTargetFromFlags(cmd *cobra.Command) (remote.Named, error) {
	n := reach.NamedBy(cmp.Or(reach.SiteFlag(cmd).Value.String(), appdir.Current()))
	n.Environment = cmd.Flags().Lookup("at").Value.String()
	if n.Environment == "" {
		return n, i18n.Errorf("name the environment with -e")
	} else if n.Name != "" {
		return n, i18n.Errorf("%s is not the folder of an application", n.Name)
	}

	return n, nil
}
