package platform

import (
	"context"
	"log/slog"
	"net"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// Connection links the agents of a deployment to its broker, while a manager runs.
type Connection interface {
	// Route changes the settings of the broker to those with which the agent of a machine reaches it.
	Route(key target.Key, to bus.Settings) (bus.Settings, error)
	// Close ends all links.
	Close()
}

// Inviter is a Connection whose machines fetch their settings themselves.
type Inviter interface {
	// Invite returns the user data of a new machine.
	Invite(key target.Key) (string, error)
}

// Manager is what a Connection needs from the manager of a deployment.
type Manager struct {
	Deployment
	Agent []string // the program of agents, with its arguments
	Log   *slog.Logger
	// Ready is closed when the manager knows its machines. A Connection starts before that.
	Ready <-chan struct{}

	// Machines returns the machines that exist, or are being created.
	Machines func() map[target.Key]manager.Machine
	// Source returns the folder of an application.
	Source func(app string) string
	// Settings returns the settings of the agent of a machine, as properties.
	Settings func(ctx context.Context, key target.Key) (string, error)
	// Route returns the settings with which an agent reaches the broker directly, through its link for faults.
	Route func(key target.Key, to bus.Settings) (bus.Settings, error)
	// Dial connects to the broker for a machine, through its link for faults.
	Dial func(ctx context.Context, key target.Key) (net.Conn, error)
	// Report tells users what keeps the agent of a machine away; a nil problem is mended. The zero key stands for a
	// machine that is not identified. The text must hold no secret, and should not name the machine, because one reason
	// is told once for all machines. It returns at once.
	Report func(key target.Key, problem error)
}
