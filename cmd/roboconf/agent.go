package main

import (
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/agentd/launch"
)

// agentCommand returns the hidden command that runs an agent on the machines of this host; users do not call it. It is
// roboconf-agent with a short drain time, because roboconf down stops everything and does not wait for a long recipe.
func agentCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:                reach.AgentSubcommand,
		Hidden:             true,
		Short:              "Run as the agent of a machine",
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			again := make(chan os.Signal, 1)
			signal.Notify(again, syscall.SIGHUP)
			defer signal.Stop(again)

			p := &launch.Program{
				Args:    append([]string{"--drain=2s"}, args...),
				Environ: os.Environ(),
				Out:     s.Out,
				Err:     s.Err,
				Version: version,
				Again:   again,
			}
			if p.Run(cmd.Context()) != launch.Fine {
				return cli.ErrProblems
			}

			return nil
		},
	}
}
