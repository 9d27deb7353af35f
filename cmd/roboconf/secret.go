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
)

func secretCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secret",
		Short: "Store passwords and keys outside of your files",
		Long: "Stores secrets, encrypted, for your user only. Use ${secret:NAME} in the properties of targets, in the data of instances that are\n" +
			"machines, and in ROBOCONF_BROKER_PASSWORD. There you can also use ${env:NAME}, ${file:PATH} and ${exec:COMMAND}.",
		Args: cobra.NoArgs,
	}
	cmd.AddCommand(&cobra.Command{
		Use: "set NAME", Short: "Store a secret, typed in or read from the standard input", Args: cobra.ExactArgs(1),
		Example: "  roboconf secret set aws\n  pass show aws | roboconf secret set aws",
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := secret.Own(os.Getenv)
			if err != nil {
				return err
			}
			value, err := readSecret(cmd.Context(), s, args[0])
			if err != nil {
				return err
			}
			return store.Set(args[0], value)
		},
	}, &cobra.Command{
		Use: "list", Short: "List the names of secrets, without their values", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			store, err := secret.Own(os.Getenv)
			if err != nil {
				return err
			}
			names, err := store.Names()
			for _, name := range names {
				fmt.Fprintln(s.out, name)
			}
			return err
		},
	}, &cobra.Command{
		Use: "remove NAME...", Short: "Delete secrets", Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			store, err := secret.Own(os.Getenv)
			for _, name := range args {
				if err == nil {
					err = store.Remove(name)
				}
			}
			return err
		},
	})
	for _, sub := range cmd.Commands() {
		onManagerHost(s, sub)
	}
	return cmd
}

// onManagerHost adds --at to a command for secrets, because a manager reads those of its own host.
func onManagerHost(s streams, cmd *cobra.Command) {
	at := cmd.Flags().String("at", "", "use the secrets of the host on which the manager of this environment runs")
	dir, run := cmd.Flags().String("site", "", "with --at, the folder of the application (default: this folder)"), cmd.RunE
	completeEnvironments(cmd, "at")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *at == "" {
			return run(cmd, args)
		}
		r, err := remoteIn(cmp.Or(*dir, currentFolder()), *at)
		switch {
		case err != nil:
			return err
		case r == nil:
			return run(cmd, args)
		}
		defer r.Close()
		return r.run(cmd.Context(), s, "secret", append([]string{cmd.Name(), "--"}, args...)...)
	}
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
