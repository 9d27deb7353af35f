package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// logins are those of the user.
var logins = remote.Logins(os.Getenv)

func loginCommand(s streams) *cobra.Command {
	var l client.Login
	cmd := &cobra.Command{
		Use:   "login ADDRESS --at ENVIRONMENT",
		Short: "Use the manager of an environment by its address and a token",
		Long: "Asks for a token, or reads it from the standard input, tries it, and stores it encrypted for your user.\n" +
			"From then on, commands and the workbench reach the environment of this folder there, without SSH.\n" +
			"Outside of the folder of an application, the login is for commands that name applications by name.\n" +
			"A CI job can set ROBOCONF_MANAGER, ROBOCONF_TOKEN and ROBOCONF_FINGERPRINT instead.",
		Example: "  roboconf login https://ops.example.org:8443 --at staging",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := namedByFlags(cmd)
			if err != nil {
				return err
			}
			address, err := client.ParseAddress(args[0])
			if err != nil {
				return err
			}
			l.Address, l.Fingerprint = address.String(), cmp.Or(l.Fingerprint, os.Getenv(api.FingerprintVariable))
			if l.Token, err = readSecret(cmd.Context(), s, "token"); err != nil {
				return err
			}
			return logIn(cmd, s, n, l)
		},
	}
	cmd.Flags().StringVar(&l.Fingerprint, "fingerprint", "",
		"accept only the certificate with this fingerprint, which roboconf token add prints")
	addHostFlags(cmd, "the environment of that manager")
	return cmd
}

// logIn stores a login if the manager accepts it.
func logIn(cmd *cobra.Command, s streams, n remote.Named, l client.Login) error {
	m, err := remote.OpenManager(l, n)
	if err != nil {
		return err
	}
	defer m.Close()
	g, _, err := m.Verify(cmd.Context())
	if err == nil {
		err = logins.Set(n, l)
	}
	if err != nil {
		return err
	}
	s.say("logged in to %s at %s as %s, with the role %s, until %s",
		n.Environment, l.Address, g.Name, g.Role, g.Expires.Local().Format(time.DateTime))
	if os.Getenv(api.ManagerVariable) != "" {
		s.say("warning: commands do not use this login while %s is set", api.ManagerVariable)
	}
	if err := client.Post(cmd.Context(), m.Client(), api.GetPing, api.None{}); err != nil && n.Dir != "" {
		s.say("warning: %v", err)
	}
	return nil
}

func logoutCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "logout --at ENVIRONMENT",
		Short:   "Delete the token that roboconf login has stored",
		Long:    "Deletes the login from this host. The token stays valid until it expires or is removed.",
		Example: "  roboconf logout --at staging",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			n, err := namedByFlags(cmd)
			if err == nil {
				err = logins.Remove(n)
			}
			if errors.Is(err, secret.ErrNone) {
				return fmt.Errorf("there is no login for %s here; run this where you logged in", n.Environment)
			} else if err == nil {
				s.say("logged out of %s", n.Environment)
			}
			return err
		},
	}
	addHostFlags(cmd, "the environment")
	return cmd
}

// namedByFlags returns what a login is for.
func namedByFlags(cmd *cobra.Command) (remote.Named, error) {
	n := namedBy(cmp.Or(siteFlag(cmd).Value.String(), currentFolder()))
	if n.Environment = cmd.Flags().Lookup("at").Value.String(); n.Environment == "" {
		return n, errors.New("name the environment with --at")
	} else if n.Name != "" {
		return n, fmt.Errorf("%s is not the folder of an application", n.Name)
	}
	return n, nil
}

// namedBy returns the application of a reference: by its folder if it is one, otherwise by its name.
func namedBy(reference string) (n remote.Named) {
	what, environment := deployment.SplitReference(reference)
	if n.Environment = environment; isApplication(what) || isApplication(what+"/src/main/model") {
		n.Dir = workspace.ProjectOf(what)
	} else if what != "." {
		n.Name = what
	}
	return n
}

// usesLogin reports whether a reference is reached with a token. connect reports a login that cannot be read.
func usesLogin(reference string) bool {
	l, err := logins.Find(namedBy(reference))
	return err != nil || l.Address != ""
}

// connectLogin is connect for a reference that uses a login.
func connectLogin(reference string, allow remote.Consent) (d deployed, disconnect func() error, err error) {
	n := namedBy(reference)
	n.Lock = lockOf(deployment.In(n.Dir, n.Environment))
	l, err := logins.Find(n)
	if err == nil {
		d.manager, err = remote.OpenManager(l, n)
	}
	if err != nil {
		return d, nil, err
	}
	if d.manager.Allow = allow; allow == nil {
		d.manager.Allow = buildStep{dir: n.Dir}.allow
	}
	d.Client, d.Source, d.Environment = d.manager.Client(), cmp.Or(n.Dir, n.Name, "."), n.Environment
	return d, d.manager.Close, nil
}

// chosenByLogin is chosen for a reference that uses a login.
func chosenByLogin(ctx context.Context, reference string) ([]deployed, error) {
	d, err := connectCommand(ctx, reference)
	if err != nil {
		return nil, err
	}
	found, err := d.manager.Find(ctx)
	if err != nil {
		return nil, err
	}
	d.Name, d.Source = found.Name, cmp.Or(found.Dir, found.Name)
	return []deployed{d}, nil
}

// namesByLogin reports whether an argument that is no path of an instance is left to the manager of a login.
func namesByLogin(cmd *cobra.Command, arg string) bool {
	at, _ := cmd.Flags().GetString("at") // a command without the flag names no environment
	return !strings.Contains(arg, "/") && usesLogin(deployment.In(arg, at))
}
