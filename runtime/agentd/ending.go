package agentd

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

var (
	// ErrReplaced is returned by Run, now and for each later Run with the same folder.
	ErrReplaced = errors.New("another agent has taken over its machine, so it has stopped its instances; " +
		"to use this copy again, end the other one and delete the folder of this agent")
	// ErrReload is the cause of the end of a context after which the agent runs again at once.
	ErrReload = errors.New("the settings have changed")
)

// conflictLimit is how long the broker may keep the dead connection of an earlier process: two of its heartbeats, and a
// margin. A consumer that stays longer is another agent.
const conflictLimit = 25 * time.Second

// endReason returns why the agent stops after the end of ctx.
func (c *Config) endReason(ctx context.Context) string {
	if c.EndsWithMachine && !errors.Is(context.Cause(ctx), ErrReload) {
		return message.Ended
	}
	return message.Shutdown
}

// watchConflicts ends an agent whose queue another one consumes. The manager cannot tell it so, because it gets no
// messages then.
func (h *effectHandler) watchConflicts(work context.Context) {
	var due <-chan time.Time
	for {
		select {
		case <-work.Done():
			return
		case <-h.conflicts:
			due = time.After(conflictLimit)
		case <-due:
			if h.bus.State().Status == bus.Failing {
				h.loop.Post(agent.Stopping{Reason: agent.Replaced})
			}
		}
	}
}

// disconnect executes agent.Disconnect.
func (h *effectHandler) disconnect(ctx context.Context) {
	h.c.Log.Warn("another agent has taken over this machine: the instances are stopped, and nothing is undeployed")
	h.online.Store(false)
	h.all.Go(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), awayLimit)
		defer cancel()
		_ = h.bus.Close(ctx) // the manager has withdrawn the exports too
	})
}
