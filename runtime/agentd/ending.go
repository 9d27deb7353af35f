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
	// ErrReplaced is returned by Run when another agent has taken over the machine, and by each later Run with the same
	// folder.
	ErrReplaced = errors.New("another agent has taken over its machine, so it has stopped its instances; " +
		"to use this copy again, end the other one and delete the folder of this agent")
	// ErrReload is the cause with which the caller cancels the context when it runs the agent again immediately.
	ErrReload = errors.New("the settings have changed")
)

// conflictTimeout is how long the broker may keep the dead connection of a previous process: two of its heartbeats,
// plus a margin. A consumer that stays longer is another agent.
const conflictTimeout = 25 * time.Second

// stopReason returns why the agent stops after ctx was cancelled.
func (c *Config) stopReason(ctx context.Context) string {
	if c.EndsWithMachine && !errors.Is(context.Cause(ctx), ErrReload) {
		return message.Ended
	}
	return message.Shutdown
}

// watchConflicts stops the agent if another agent is consuming its queue. The manager cannot tell it to stop, because
// it receives no messages in that case.
func (h *effectHandler) watchConflicts(work context.Context) {
	var due <-chan time.Time
	for {
		select {
		case <-work.Done():
			return
		case <-h.conflicts:
			due = time.After(conflictTimeout)
		case <-due:
			if h.bus.State().Status == bus.Failing {
				h.loop.Post(agent.Stopping{Reason: agent.Replaced})
			}
		}
	}
}

// disconnect executes agent.Disconnect.
func (h *effectHandler) disconnect(ctx context.Context) {
	h.cfg.Log.Warn("another agent has taken over this machine: the instances are stopped, and nothing is undeployed")
	h.online.Store(false)
	h.wg.Go(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), offlineFlushTimeout)
		defer cancel()
		_ = h.bus.Close(ctx) // The manager has withdrawn the exports too.
	})
}
