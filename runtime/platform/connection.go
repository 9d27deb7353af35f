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
	// Route converts the settings of the broker into the settings with which the agent of a machine reaches it.
	Route(key target.Key, to bus.Settings) (bus.Settings, error)
	// Close closes all links.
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
	Agent []string // the command that starts an agent
	Log   *slog.Logger
	// Ready is closed when the manager knows its machines. A Connection starts before that.
	Ready <-chan struct{}

	// Machines returns the machines that exist, or are being created.
	Machines func() map[target.Key]manager.Machine
	// Source returns the folder of an application.
	Source func(app string) string
	// Settings returns the settings of the agent of a machine, as properties.
	Settings func(ctx context.Context, key target.Key) (string, error)
	// Route returns the settings with which an agent reaches the broker directly, through its link for fault injection.
	Route func(key target.Key, to bus.Settings) (bus.Settings, error)
	// Dial connects to the broker on behalf of a machine, through its link for fault injection.
	Dial func(ctx context.Context, key target.Key) (net.Conn, error)
	// Report tells users why the agent of a machine cannot connect. A nil problem clears the report, and the zero key
	// stands for an unidentified machine. The text must contain no secret. It should not name the machine, because each
	// reason is shown once for all machines. Report returns immediately.
	Report func(key target.Key, problem error)
}
