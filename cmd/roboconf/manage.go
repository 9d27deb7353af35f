package main

import (
	"fmt"
	"os"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/spf13/cobra"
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
	return server.Program{
		Version: version, Manage: []string{self, manageWord},
		CommandLine: func(words, dir, environment string) string { return selectorOf(dir, environment).command(words) },
		Options: deployment.Options{
			Root: root, Platforms: platforms(), Brokers: drivers.All(self, brokerWord), Agent: []string{self, agentWord},
			Durations: player.Durations, Secret: ownSecret,
		},
	}, nil
}
