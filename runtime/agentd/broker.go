package agentd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/bus"
)

// dial opens the bus. If the agent can change its broker, the bus supports that (MS-40).
func (h *effectHandler) dial() (bus.Bus, error) {
	id := bus.Identity{Domain: h.c.Domain, App: h.c.App, Scope: h.c.Scope}
	l := listener{h}

	if h.c.Switch == nil {
		return h.c.Bus(id, l)
	}

	return bus.NewSwitch(h.c.Bus, id, l)
}

// leaving is the period in which an agent still receives messages from its previous broker.
type leaving struct {
	cut  context.CancelFunc
	done chan struct{} // closed at the end of the period
}

// change moves the agent to another broker (MS-90). It checks the connection, saves the settings, then notifies the
// manager. The agent receives messages from the old broker until the deadline or the next change. An agent that
// already uses the broker only confirms.
func (h *effectHandler) change(ctx context.Context, e agent.SwitchBus) {
	until, cut := context.WithDeadline(ctx, e.To.Deadline)
	defer cut()

	now := leaving{cut, make(chan struct{})}
	defer close(now.done)

	h.mu.Lock()
	before := h.left
	h.left = now
	h.mu.Unlock()

	if before.done != nil {
		before.cut()
		<-before.done
	}

	s, err := h.toOther(until, e)
	answer := agent.Switched{For: e.For}
	if err != nil {
		answer.Error = i18n.FromError(err)
		h.c.Log.Error("cannot use the other broker", "error", err)
	}

	if s != nil && h.c.Switched != nil {
		// before the manager is notified, because the old broker may end afterwards
		h.c.Switched(e.To.Kind, e.To.Settings)
	}

	h.loop.Post(answer)

	if s == nil {
		return
	}

	h.c.Log.Info("switched to another broker", "until", e.To.Deadline)
	<-until.Done() // until then, messages sent through the old broker still arrive

	if ctx.Err() != nil {
		return // the agent ends, with all its subscriptions
	}

	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushLimit)
	defer cancel()

	if err := s.Settle(end); err != nil {
		h.c.Log.Warn("disconnect from the old broker", "error", err)
	}
}

// toOther connects to another broker. It returns nil without an error if the agent already uses it.
func (h *effectHandler) toOther(until context.Context, e agent.SwitchBus) (*bus.Switch, error) {
	s, ok := h.bus.(*bus.Switch)
	if !ok {
		return nil, errors.New("this agent cannot change its broker")
	}

	opener, err := h.c.Switch(e.To.Kind, e.To.Settings)
	if err != nil {
		return nil, fmt.Errorf("read the settings of the other broker: %w", err)
	}
	if opener == nil {
		return nil, nil
	}

	if !time.Now().Before(e.To.Deadline) {
		return nil, errors.New("the deadline has passed")
	}

	if err := s.To(until, opener); err != nil {
		return nil, err
	}

	return s, nil
}
