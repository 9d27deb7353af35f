package docker

import (
	"context"
	"errors"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// Worker is a container that runs commands for this process. The engine removes it when this process dies.
type Worker struct{ container *buildContainer }

// StartWorker starts a container of an image that the engine has. If name is not "", it first waits until no other
// container has that name.
func (e *Engine) StartWorker(ctx context.Context, name, image string, host container.HostConfig) (Worker, error) {
	host.SecurityOpt = seesHostFiles()

	for {
		c, err := e.openContainerWith(ctx, name, image, []string{"cat"}, host)
		if err == nil {
			return Worker{c}, nil
		}

		if errors.Is(err, errAlreadyBuilding) {
			err = e.awaitFreeName(ctx, name, unstartedMaxAge)
		}
		if err != nil {
			return Worker{}, err
		}
	}
}

// seesHostFiles returns the security options without which SELinux would hide the files of the host.
func seesHostFiles() []string { return []string{"label=disable"} }

// Exec runs a command, and returns its exit code. t must have all its streams.
func (w Worker) Exec(ctx context.Context, t Terminal, command []string) (int, error) {
	return w.container.engine.runAttached(ctx, w.container.id, t, client.ExecCreateOptions{Cmd: command})
}

// Close removes the container with its anonymous volumes, even if ctx is canceled.
func (w Worker) Close(ctx context.Context) error { return w.container.close(ctx) }
