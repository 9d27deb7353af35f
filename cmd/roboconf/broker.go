package main

import (
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/broker/sidecar"
)

// brokerCommand returns the hidden command that runs a broker in a container next to the machines; users do not call
// it.
func brokerCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:                reach.BrokerSubcommand,
		Hidden:             true,
		Short:              "Run as a broker in a container",
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return sidecar.Run(cmd.Context(), args, s.In, s.Out, slog.New(slog.NewTextHandler(s.Err, nil)))
		},
	}
}
