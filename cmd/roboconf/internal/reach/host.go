// Package reach connects a command to a deployment: on this host, through a tunnel or with a login.
package reach

import (
	"os"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/simulator/player"
)

// Host is this host, with what package main gives to commands. It owns the connections of one command: ConnectCommand
// makes at most one for each reference, on the goroutine of the command, and each lasts until Close.
type Host struct {
	Version   string
	Labs      func() []LabKind
	Platforms func() platform.Registry
	// Brokers returns the drivers of brokers. command starts this program as a broker.
	Brokers func(command ...string) brokers.Drivers
	// NewHandler returns a handler by its name; nil if there is none.
	NewHandler func(name string) target.Proposer
	// Progress receives what takes time while a connection is made, and which deployment was chosen by default.
	Progress func(i18n.Text)
	// Reopen is only set in a preview build. See tui.Config.
	Reopen func(dir string) error

	known      map[string]Deployed // by reference
	closers    []func() error
	lastNotice i18n.Text // see notify
}

// Close ends the connections, the last one first.
func (h *Host) Close() {
	for _, closer := range slices.Backward(h.closers) {
		_ = closer() // requests have reported what matters
	}
}

// BrokerWord starts this program as the broker of a deployment whose machines cannot reach this host.
const BrokerWord = "__broker"

// AgentWord starts this program as an agent, so that machines without network need only one program.
const AgentWord = "__agent"

// ManageWord starts this program as the manager of a deployment, in the background.
const ManageWord = "__manage"

// Program returns what this program gives to the deployments below a root.
func (h *Host) Program(root string) (server.Program, error) {
	self, err := os.Executable()
	if err != nil {
		return server.Program{}, i18n.Errorf("find the agent program: %w", err)
	}

	copies := ""
	if home, err := os.UserHomeDir(); err == nil {
		copies = remote.Copies(home)
	}

	return server.Program{
		Version: h.Version,
		Manage:  []string{self, ManageWord},
		Copies:  copies,
		Options: deployment.Options{
			Root:      root,
			Platforms: h.Platforms(),
			Brokers:   h.Brokers(self, BrokerWord),
			Agent:     []string{self, AgentWord},
			Durations: player.Durations,
			Secret:    OwnSecret,
		},
	}, nil
}

// Programs returns the Linux programs of this installation. progress may be nil.
func Programs(progress func(i18n.Text)) linuxbin.Finder {
	self, _ := os.Executable() // the finder reports what is missing then
	root, _ := deployment.Root(os.Getenv)
	return linuxbin.New([]string{self, AgentWord}, root, progress)
}

// ServeWord starts this program as the gateway for a client on another host, on its input and output.
const ServeWord = "__serve"

// LabKind is a choice of --machines and --recipes that the terminal offers.
type LabKind struct {
	Name, Key   string
	Title       i18n.Text
	Destination i18n.Text // its title in the list of destinations; "" if it is not listed there
	Machines    platform.Kind
	Recipes     string
}

// At returns the deployments below a root, see deployment.Root.
func (h *Host) At(root string) deployment.Host {
	return deployment.Host{Root: root, Platforms: h.Platforms(), Brokers: h.Brokers()}
}
