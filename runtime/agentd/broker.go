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

// openBus opens the connection to the broker. If the agent may change its broker, the returned bus supports switching
// (MS-40).
func (h *effectHandler) dial() (bus.Bus, error) {
	id := bus.Identity{Domain: h.c.Domain, App: h.c.App, Scope: h.c.Scope}
	l := listener{h}

	if h.c.Switch == nil {
		return h.c.Bus(id, l)
	}

	return bus.NewSwitch(h.c.Bus, id, l)
}

// brokerHandover is the period in which an agent still receives messages from its previous broker.
type leaving struct {
	cut  context.CancelFunc
	done chan struct{} // closed at the end of the period
}

// switchBroker moves the agent to another broker (MS-90). It checks the connection, saves the settings, then notifies
// the manager. The agent receives messages from the previous broker until the deadline or the next switch. If the agent
// already uses the requested broker, it only confirms the request.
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
		// Save the settings before notifying the manager, because the previous broker may stop afterwards.
		h.c.Switched(e.To.Kind, e.To.Settings)
	}

	h.loop.Post(answer)

	if s == nil {
		return
	}

	h.c.Log.Info("switched to another broker", "until", e.To.Deadline)
	<-until.Done() // Until then, messages sent through the previous broker still arrive.

	if ctx.Err() != nil {
		return // The agent is exiting, which closes all its subscriptions.
	}

	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushLimit)
	defer cancel()

	if err := s.Settle(end); err != nil {
		h.c.Log.Warn("disconnect from the old broker", "error", err)
	}
}

// connectToBroker connects to another broker. It returns nil without an error if the agent already uses that broker.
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
