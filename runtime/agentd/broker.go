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
func (h *effectHandler) openBus() (bus.Bus, error) {
	id := bus.Identity{Domain: h.cfg.Domain, App: h.cfg.App, Scope: h.cfg.Scope}
	l := listener{h}

	if h.cfg.Switch == nil {
		return h.cfg.Bus(id, l)
	}

	return bus.NewSwitch(h.cfg.Bus, id, l)
}

// brokerHandover is the period in which an agent still receives messages from its previous broker.
type brokerHandover struct {
	cancel context.CancelFunc
	done   chan struct{} // closed at the end of the period
}

// switchBroker moves the agent to another broker (MS-90). It checks the connection, saves the settings, then notifies
// the manager. The agent receives messages from the previous broker until the deadline or the next switch. If the agent
// already uses the requested broker, it only confirms the request.
func (h *effectHandler) switchBroker(ctx context.Context, e agent.SwitchBus) {
	handoverCtx, cancelHandover := context.WithDeadline(ctx, e.To.Deadline)
	defer cancelHandover()

	current := brokerHandover{cancelHandover, make(chan struct{})}
	defer close(current.done)

	h.mu.Lock()
	previous := h.handover
	h.handover = current
	h.mu.Unlock()

	if previous.done != nil {
		previous.cancel()
		<-previous.done
	}

	s, err := h.connectToBroker(handoverCtx, e)
	answer := agent.Switched{For: e.For}
	if err != nil {
		answer.Error = i18n.FromError(err)
		h.cfg.Log.Error("cannot use the other broker", "error", err)
	}

	if s != nil && h.cfg.Switched != nil {
		// Save the settings before notifying the manager, because the previous broker may stop afterwards.
		h.cfg.Switched(e.To.Kind, e.To.Settings)
	}

	h.loop.Post(answer)

	if s == nil {
		return
	}

	h.cfg.Log.Info("switched to another broker", "until", e.To.Deadline)
	<-handoverCtx.Done() // Until then, messages sent through the previous broker still arrive.

	if ctx.Err() != nil {
		return // The agent is exiting, which closes all its subscriptions.
	}

	settleCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
	defer cancel()

	if err := s.Settle(settleCtx); err != nil {
		h.cfg.Log.Warn("disconnect from the old broker", "error", err)
	}
}

// connectToBroker connects to another broker. It returns nil without an error if the agent already uses that broker.
func (h *effectHandler) connectToBroker(ctx context.Context, e agent.SwitchBus) (*bus.Switch, error) {
	s, ok := h.bus.(*bus.Switch)
	if !ok {
		return nil, errors.New("this agent cannot change its broker")
	}

	opener, err := h.cfg.Switch(e.To.Kind, e.To.Settings)
	if err != nil {
		return nil, fmt.Errorf("read the settings of the other broker: %w", err)
	}
	if opener == nil {
		return nil, nil
	}

	if !time.Now().Before(e.To.Deadline) {
		return nil, errors.New("the deadline has passed")
	}

	if err := s.To(ctx, opener); err != nil {
		return nil, err
	}

	return s, nil
}
