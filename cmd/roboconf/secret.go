package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/charmbracelet/x/term"
	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

func secretCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secret",
		Short: "Store passwords and keys outside of your files",
		Long: "Stores secrets, encrypted, for your user only. Use ${secret:NAME} in the values of variables, in the properties of\n" +
			"targets, in the data of instances that are machines, and in ROBOCONF_BROKER_PASSWORD. Except in variables, you can\n" +
			"also use ${env:NAME}, ${file:PATH} and ${exec:COMMAND}.",
		Args: cobra.NoArgs,
	}
	cmd.AddCommand(&cobra.Command{
		Use: "set NAME", Short: "Store a secret, typed in or read from the standard input", Args: cobra.ExactArgs(1),
		Example: "  roboconf secret set aws\n  pass show aws | roboconf secret set aws",
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := connectHost(cmd, s)
			if err != nil {
				return err
			}
			return storeSecret(cmd.Context(), s, c, args[0])
		},
	}, &cobra.Command{
		Use: "list", Short: "List the names of secrets, without their values", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := connectHost(cmd, s)
			if err != nil {
				return err
			}
			names, err := client.Get(cmd.Context(), c, api.GetSecrets, api.None{})
			for _, name := range names {
				fmt.Fprintln(s.out, name)
			}
			return err
		},
	}, &cobra.Command{
		Use: "remove NAME...", Short: "Delete secrets", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := connectHost(cmd, s)
			if err != nil {
				return err
			}
			return client.Post(cmd.Context(), c, api.PostSecretRemoval, api.NamesRequest{Names: args})
		},
	})
	for _, sub := range cmd.Commands() {
		addHostFlags(sub, "use the secrets of the host on which the manager of this environment runs")
	}
	cmd.AddCommand(showSecretCommand(s))
	return cmd
}

// addHostFlags adds --at and --site to a command about the host of a manager, see connectHost.
func addHostFlags(cmd *cobra.Command, atUsage string) {
	cmd.Flags().String("at", "", atUsage)
	cmd.Flags().String("site", "", "with --at, the folder of the application (default: this folder)")
	completeEnvironments(cmd, "at")
}

// connectHost returns a client for the environment that the flags of a command name, otherwise for this host.
func connectHost(cmd *cobra.Command, s streams) (*client.Client, error) {
	at := cmd.Flags().Lookup("at").Value.String()
	if at == "" {
		return connectLocal(cmd.Context(), "")
	}
	dir := cmp.Or(siteFlag(cmd).Value.String(), currentFolder())
	if _, err := environment.Open(dir, at); err != nil && !usesLogin(deployment.In(dir, at)) {
		return nil, err
	}
	d, err := connectFiles(cmd, s, dir, at)
	return d.Client, err
}

// storeSecret reads a secret from the user, and stores it on the host of a gateway.
func storeSecret(ctx context.Context, s streams, c *client.Client, name string) error {
	value, err := readSecret(ctx, s, name)
	if err != nil {
		return err
	}
	body := api.Body{Content: strings.NewReader(value)}
	return client.Post(ctx, c, api.PostSecret, api.SecretRequest{Body: body, Name: name})
}

// ownSecret reads a secret of the user.
func ownSecret(name string) (string, error) {
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return "", err
	}
	return store.Value(name)
}

// readSecret reads a secret without echo, because a command line argument would be visible to other users. Ctrl-C cancels,
// and restores the echo.
func readSecret(ctx context.Context, s streams, name string) (string, error) {
	var text []byte
	read := func() (err error) { text, err = io.ReadAll(s.in); return err }
	if f, ok := s.in.(*os.File); ok && term.IsTerminal(f.Fd()) {
		before, err := term.GetState(f.Fd())
		if err != nil {
			return "", fmt.Errorf("read the secret %s: %w", name, err)
		}
		defer term.Restore(f.Fd(), before) //nolint:errcheck // there is nothing else to do
		fmt.Fprintf(s.err, "%s: ", name)
		read = func() (err error) { text, err = term.ReadPassword(f.Fd()); return err }
		defer s.say("")
	}
	failed, err := interruptible(ctx, read)
	if err != nil {
		return "", err // the pending read still uses text
	}
	err = failed
	value := strings.TrimRight(string(text), "\r\n")
	if err == nil && value == "" {
		err = errors.New("it is empty")
	}
	if err != nil {
		return "", fmt.Errorf("read the secret %s: %w", name, err)
	}
	return value, nil
}
