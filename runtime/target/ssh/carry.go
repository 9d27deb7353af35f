package ssh

import (
	"context"
	"errors"
	"net"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/proxy"
	"github.com/roboconf/workbench/runtime/target"
)

// ErrNoMachine means that no host has the machine.
var ErrNoMachine = i18n.Errorf("no host has this machine")

// Tunnel connects the agent of a machine to a broker that only this process reaches. The agent connects to BrokerPort
// on its own host, and every connection is forwarded with dial. Tunnel first restarts an agent that announces an
// outdated address. It returns when the connection to the host is lost, or when ctx is canceled.
func (h *Handler) Tunnel(ctx context.Context, spec target.Spec, dial func(context.Context) (net.Conn, error)) error {
	const op = "connect the machine to the broker"
	s, r := h.readSettings(spec.Properties)
	if err := r.Err(i18n.Key(op), spec.Key.Scope); err != nil {
		return err
	}

	on, st, err := h.locateMachine(ctx, s, spec)
	switch {
	case err != nil:
		return classifyError(op, spec, err)
	case st.Domain == spec.Key.Domain && st.term > h.Term: // the host may have a later machine by now
		return target.ErrSuperseded
	case !st.leased || st.Key != spec.Key:
		return ErrNoMachine
	}

	// a manager does not observe a machine whose agent is connected
	if st.agent == "running" && st.announced != s.announcedAddress(on) {
		if err := h.replaceAgent(ctx, s, on, spec.Key); err != nil {
			return classifyError(op, spec, err)
		}
	}

	if _, err = h.runCommand(ctx, s, on, nil, "carry", spec.Key.Token()); err != nil {
		return classifyError(op, spec, err)
	}

	if st.agent != "" { // an earlier release or a manager on another host may have started it
		_ = h.recordVolumes(ctx, s, on, st, spec.Key) // a full disk must not disconnect the agent
	}

	c, err := h.connect(ctx, s, on)
	if err != nil {
		return classifyError(op, spec, err)
	}

	l, err := c.listen(ctx, net.JoinHostPort("127.0.0.1", BrokerPort))
	if err != nil {
		return classifyError(op, spec, i18n.Errorf("forward the port %s of %s: %w; its SSH server must allow that "+
			"(AllowTcpForwarding), and no other program may use the port", BrokerPort, on.ID(), err))
	}

	ended := make(chan struct{})
	defer close(ended)

	go func() {
		select {
		case <-ctx.Done():
		case <-c.lost:
		case <-ended:
		}
		_ = l.Close()
	}()

	return classifyError(op, spec, forwardAgents(ctx, l, dial))
}

// forwardAgents forwards each accepted connection to the broker. It returns when the listener has failed and all
// connections are closed.
func forwardAgents(ctx context.Context, l net.Listener, dial func(context.Context) (net.Conn, error)) error {
	var work sync.WaitGroup
	defer work.Wait()
	defer l.Close()

	for {
		agent, err := l.Accept()
		if err != nil {
			return errors.Join(errLost, ctx.Err())
		}

		work.Go(func() {
			defer agent.Close()

			broker, err := dial(ctx)
			if err != nil {
				return // the agent tries again
			}
			defer broker.Close()

			proxy.Join(ctx, agent, broker)
		})
	}
}

// forbidsForwarding reports whether the server refuses to forward ports. A port that is in use is refused in the same
// way, so a free one is tried too.
func (c *connection) forbidsForwarding(ctx context.Context) bool {
	for _, port := range []string{BrokerPort, "0"} {
		l, err := c.listen(ctx, net.JoinHostPort("127.0.0.1", port))
		if err == nil {
			_ = l.Close() // the connection may be lost
		}

		if err == nil || (hostAnswer{err: err}).isSilent() {
			return false
		}
	}

	return true
}
