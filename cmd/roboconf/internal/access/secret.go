package access

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// SecretCommand returns roboconf secret.
func SecretCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secret",
		Short: "Store passwords and keys outside of your files",
		Long: "Stores secrets, encrypted, for your user only. Use ${secret:NAME} in the values of variables, in the properties of\n" +
			"targets, in the data of instances that are machines, and in ROBOCONF_BROKER_PASSWORD. Except in variables, you can\n" +
			"also use ${env:NAME}, ${file:PATH} and ${exec:COMMAND}.",
		Args: cobra.NoArgs,
	}
	cmd.AddCommand(&cobra.Command{
		Use: "set NAME", Short: "Store a secret, typed in or read from the standard input", Args: cli.ExactArgs(1),
		Example: "  roboconf secret set aws\n  pass show aws | roboconf secret set aws",
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := h.ConnectHost(cmd, s)
			if err != nil {
				return err
			}
			return reach.StoreSecret(cmd.Context(), s, c, args[0])
		},
	}, &cobra.Command{
		Use: "list", Short: "List the names of secrets, without their values", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := h.ConnectHost(cmd, s)
			if err != nil {
				return err
			}
			names, err := client.Get(cmd.Context(), c, api.GetSecrets, api.None{})
			for _, name := range names {
				fmt.Fprintln(s.Out, name)
			}
			return err
		},
	}, &cobra.Command{
		Use: "remove NAME...", Short: "Delete secrets", Args: cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := h.ConnectHost(cmd, s)
			if err != nil {
				return err
			}
			return client.Post(cmd.Context(), c, api.PostSecretRemoval, api.NamesRequest{Names: args})
		},
	})
	for _, sub := range cmd.Commands() {
		reach.AddHostFlags(sub, "use the secrets of the host on which the manager of this environment runs")
	}
	cmd.AddCommand(showSecretCommand(s, h))
	return cmd
}
