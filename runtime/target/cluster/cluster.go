// Package cluster contains the code that the handlers of clusters share.
package cluster

import (
	"context"
	"io"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// ServiceVariable is set in the environment of a manager that runs in its cluster. Its value is the HOST:PORT at which
// machines reach that manager.
const ServiceVariable = "ROBOCONF_MANAGER_SERVICE"

// Engine is the handler of a cluster, which places and restarts machines itself. While a machine exists but has no
// running container, its phase is Creating, and its activity gives the reason. Volumes without a machine are leftovers
// that are kept. Shared resources are created with the first machine, and become leftovers without a scope after the
// last machine is gone.
type Engine interface {
	target.Handler
	target.Cleaner
	target.Comparer
	target.Relabeler
	target.Proposer
	target.VolumeKeeper
	EntranceKeeper

	// Place names the cluster of a target for users. It needs no network.
	Place(properties map[string]string) i18n.Text
	// Review says what the engine would do with all new machines of a plan. Their specs have no user data. A spec with
	// an ID replaces the machine with that ID, which is destroyed first. Review changes nothing.
	Review(ctx context.Context, machines []target.Spec) (Review, error)
	// Facts describes a machine that exists.
	Facts(ctx context.Context, s target.Spec) (Facts, error)
	// Shell runs a program on a machine, and returns its exit code. Without a command it runs a shell.
	Shell(ctx context.Context, s target.Spec, t Terminal, command []string) (exit int, err error)
	// FollowLog passes the output of a machine since the time after to take, until ctx is canceled or the container
	// exits. For the zero time, it starts with the last lines.
	FollowLog(ctx context.Context, s target.Spec, after time.Time, take func(at time.Time, line string)) error
	// Close closes the connections.
	Close()
}

// Review has the lines of a plan. They must not change while the cluster stays the same.
type Review struct {
	Installs i18n.Text   // the step that installs the manager; "" for none
	Found    i18n.Text   // what the cluster has for an entrance; it is no line of a plan
	Notes    []i18n.Text // what is created, and risks
	Blockers []i18n.Text // what the engine would refuse, and what to do
}

// Facts describe a machine for users.
type Facts struct {
	Kind      i18n.Text // such as "pod lamp-front-0 on node1"
	Node      string    // "" while it has none
	Image     string
	Memory    int64 // its limit in bytes; 0 for none
	Endpoints []Endpoint
	Access    i18n.Text // how else to reach its ports, if the endpoints are private or not final
}

// Endpoint says where a published port of a machine is reached.
type Endpoint struct {
	Host          string
	Port, Machine int
	Protocol      string // in lower case
}

// Terminal is the terminal or the streams of a user.
type Terminal struct {
	In       io.Reader
	Out, Err io.Writer
	// Size returns the size of the terminal in cells; nil when In, Out and Err are plain streams.
	Size func() (width, height int)
	// Resized receives a value when Size changes; nil for never.
	Resized <-chan struct{}
}
