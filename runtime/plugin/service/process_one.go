package service

import (
	"cmp"
	"errors"
	"log/slog"
	"os"
	"reflect"
	"sync/atomic"

	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// processOne is the last identity that this process has sent to process 1 of its container.
var processOne atomic.Pointer[pid1.Identity]

// identityOf returns the user, the restrictions and the variables of a process, for process 1.
func identityOf(d process.Direct) pid1.Identity {
	id := pid1.Identity{UID: d.UID, GID: d.GID, Groups: d.Groups, Restrictions: d.Restrictions}
	for _, variable := range d.Env {
		id.Env = append(id.Env, []byte(variable))
	}

	return id
}

// mirrorInProcessOne gives process 1 the user and the variables of a program, so that the program finds in /proc/1 what
// it would find under Docker. Few programs need that, so a failure is only logged.
func (svc *service) mirrorInProcessOne(d process.Direct) {
	id := identityOf(d)
	if svc.options.Console == "" || reflect.DeepEqual(processOne.Swap(&id), &id) {
		return
	}

	err := errors.Join(pid1.Assume(id), os.Chown(svc.options.Console, int(d.UID), int(d.GID)))
	if err != nil && !errors.Is(err, pid1.ErrNotFirst) {
		slog.Warn("give process 1 the user and the variables of the program", "error", err)
	}
}

// spawnAsProcessOne makes a program process 1 of the container. It records the process first, because the agent ends
// with the container if the program exits at once.
func spawnAsProcessOne(d process.Direct, mark procmark.Mark, record func(process.ID) error) (*process.Daemon, error) {
	empty, err := os.Open(os.DevNull)
	if err != nil {
		return nil, err
	}
	defer empty.Close()

	first := process.FirstID(mark)
	if err := record(first); err != nil {
		return nil, err
	}

	id := identityOf(d)
	id.Program = &pid1.Program{Path: d.Path, Dir: d.Dir, Args: d.Args, Terminal: d.Terminal, Mark: mark}
	if err := pid1.Assume(id, cmp.Or(d.Input, empty), d.Output, d.Output); err != nil {
		return nil, errors.Join(err, record(process.ID{}))
	}

	return process.Watch(first), nil
}

// showHealthToEngine records the state of an image's program for the health check that the engine runs.
func (svc *service) showHealthToEngine(state agent.ServiceState) {
	if svc.options.Console != "" {
		_ = pid1.SetReady(state == agent.ServiceReady) // Only other tools read it.
	}
}
