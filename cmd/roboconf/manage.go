package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/simulator/player"
)

// manageWord starts this program as the manager of a deployment, in the background.
const manageWord = "__manage"

// manageCommand manages a deployment until that is removed; users do not call it.
func manageCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: manageWord, Hidden: true, Short: "Manage a deployment in the background", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			p, err := program("") // the gateway names the root
			if err != nil {
				return err
			}
			return p.RunManager(cmd.Context(), s.in, s.out)
		},
	}
}

// program returns what this program gives to the deployments below a root.
func program(root string) (server.Program, error) {
	self, err := os.Executable()
	if err != nil {
		return server.Program{}, fmt.Errorf("find the agent program: %w", err)
	}
	copies := ""
	if home, err := os.UserHomeDir(); err == nil {
		copies = remote.Copies(home)
	}
	return server.Program{
		Version: version, Manage: []string{self, manageWord}, Copies: copies,
		Options: deployment.Options{
			Root: root, Platforms: platforms(), Brokers: drivers.All(self, brokerWord), Agent: []string{self, agentWord},
			Durations: player.Durations, Secret: ownSecret,
		},
	}, nil
}

// serveWord starts this program as the gateway for a client on another host, on its input and output.
const serveWord = "__serve"

func serveCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: serveWord + " APPLICATION", Hidden: true, Short: "Answer a client on another host", Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			g, err := localGateway(args[0])
			if err != nil {
				return err
			}
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a manager in this process must end in order
			near, far := net.Pipe()
			go func() { _, _ = io.Copy(near, s.in); _ = near.Close() }()
			go func() { _, _ = io.Copy(s.out, near); _ = near.Close() }()
			return g.Serve(far)
		},
	}
}
