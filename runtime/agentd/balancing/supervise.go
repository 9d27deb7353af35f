package balancing

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

const (
	// restartInterval is the shortest time between two starts of the load balancer.
	restartInterval = 500 * time.Millisecond
	// stopTimeout is the time between SIGTERM and SIGKILL.
	stopTimeout = 2 * time.Second
)

// Run keeps the load balancer running while there are pools, until the context ends. It adopts the process that an
// earlier agent has started.
func (k *Keeper) Run(ctx context.Context) {
	for k.awaitPools(ctx) {
		began := time.Now()
		k.watchProcess(ctx)

		if retry.Sleep(ctx, restartInterval-time.Since(began)) != nil {
			return
		}
	}
}

// awaitPools waits until there is a pool. It returns false if the context ends first.
func (k *Keeper) awaitPools(ctx context.Context) bool {
	for !k.hasPools() {
		select {
		case <-ctx.Done():
			return false
		case <-k.needed:
		}
	}

	return ctx.Err() == nil
}

func (k *Keeper) hasPools() bool {
	k.mu.Lock()
	defer k.mu.Unlock()

	return len(k.entries) > 0
}

// watchProcess adopts or starts the load balancer, and waits until it exits or the context ends.
func (k *Keeper) watchProcess(ctx context.Context) {
	daemon, err := k.adoptOrStart()

	k.mu.Lock()
	k.startErr = err
	k.mu.Unlock()

	if err != nil {
		k.options.Log.Warn("start the load balancer", "error", err)
		return
	}
	defer daemon.Release()

	select {
	case <-ctx.Done():
	case <-daemon.Done():
		if result, _ := daemon.Ended(); k.hasPools() {
			k.options.Log.Warn("the load balancer has exited, and is started again", "result", result.Error)
		}
	}
}

func (k *Keeper) adoptOrStart() (*process.Daemon, error) {
	if current, isRunning := readStatus(k.options.Dir); isRunning {
		return process.Watch(current.Process), nil
	}

	// It gets no variables, because those of the agent contain secrets and select other modes of the program.
	return process.SpawnHelper(append(slices.Clone(k.options.Command), k.options.Dir), nil)
}

// Close must be called after Run has returned. The load balancer keeps running, unless end is set, which also deletes
// its folder.
func (k *Keeper) Close(end bool) error {
	if !end {
		return nil
	}

	if current, isRunning := readStatus(k.options.Dir); isRunning {
		daemon := process.Watch(current.Process)
		defer daemon.Release()

		if _, err := daemon.Stop(context.Background(), stopTimeout); err != nil {
			return err
		}
	}

	return os.RemoveAll(k.options.Dir)
}
