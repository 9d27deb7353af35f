package saves

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/patch"
)

// Lab is the running application into which a session copies saved files.
type Lab interface {
	// Machines returns the running machines, and whether a rollout is about to replace some of them.
	Machines(ctx context.Context) (list []Machine, changing bool, err error)
	// Follow calls changed after each change of the application, until ctx is cancelled.
	Follow(ctx context.Context, changed func())
	// Settle waits until the importers use the restarted programs at the paths in ready, or until there is no more
	// progress.
	Settle(ctx context.Context, ready []string)
	// Open connects to the agent in a container.
	Open(ctx context.Context, container string) (Container, error)
	// OpenStage starts a container of a stage in the Dockerfile of a component.
	OpenStage(ctx context.Context, component, stage string) (Scratch, error)
	Close()
}

// Machine is a container with its instances.
type Machine struct {
	Path, Container, Image string
	Instances              []Instance
}

// Instance is an instance on a machine, and not itself a machine.
type Instance struct {
	Path, Component string
	Job, Failed     bool
	Starting        bool // its process runs, but is not ready
	Outdated        bool // it lacks the files of the last release
	// Since is the time at which the instance entered its state. For a job that is not Starting, this is the end of its
	// last run.
	Since time.Time
}

// Container is a connection to the agent in a container. *patch.Conn implements it, and documents the methods.
type Container interface {
	Apply(ctx context.Context, files []patch.File) (patch.Result, error)
	Programs(ctx context.Context) ([]patch.Program, error)
	Reset(ctx context.Context) (changed bool, err error)
	Restart(ctx context.Context, instances ...string) (patch.Outcome, error)
	Settled(ctx context.Context, instances ...string) (patch.Outcome, error)
	Run(ctx context.Context, command patch.Command) error
	Hold(ctx context.Context) error
	Release(ctx context.Context) error
	Err() error
	Close() error
}

// Scratch is a temporary container that runs scripts. *docker.Scratch implements it, and documents the methods.
type Scratch interface {
	Run(ctx context.Context, script string, input []byte) ([]byte, error)
	Close(ctx context.Context) error
}
