package docker

import (
	"context"
	"errors"
	"net/netip"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var (
	_ target.FaultInjector = (*Handler)(nil)
	_ target.CPUThrottler  = (*Handler)(nil)
)

// Harm implements target.FaultInjector. The agent is the main process of its container, so the container stops when the
// agent exits.
func (h *Handler) Harm(ctx context.Context, s target.Spec, what target.FaultKind) error {
	return failure(i18n.Raw(what.String()), s, h.there(ctx, s, func(c inspected, with settings) error {
		api := c.engine.api
		runs := c.State.Running
		var err error
		switch what {
		case target.EndAgent:
			if runs {
				_, err = api.ContainerKill(ctx, c.ID, client.ContainerKillOptions{Signal: "TERM"})
			}
		case target.KillAgent, target.PowerOff:
			if runs {
				err = c.kill(ctx)
			}
		case target.Suspend:
			if runs && !c.State.Paused {
				_, err = api.ContainerPause(ctx, c.ID, client.ContainerPauseOptions{})
			}
		case target.Resume:
			if c.State.Paused {
				_, err = api.ContainerUnpause(ctx, c.ID, client.ContainerUnpauseOptions{})
			}
		case target.Unplug:
			err = h.unplug(ctx, c, with.network)
		case target.Plug:
			err = h.plug(ctx, c, with.network, with.aliases)
		default:
			err = i18n.Errorf("%s: %w", what, errors.ErrUnsupported)
		}

		return err
	}))
}

// KillService implements target.ServiceKiller.
func (h *Handler) KillService(ctx context.Context, s target.Spec, path string) error {
	return h.there(ctx, s, func(c inspected, _ settings) error {
		command := target.KillServiceCommand(agentData, path)
		_, err := c.engine.exec(ctx, c.ID, "", command...)
		if _, failed := errors.AsType[exitError](err); failed {
			return target.ErrNoService
		}

		return err
	})
}

// withContainer calls do with the container and the settings of a machine.
func (h *Handler) there(ctx context.Context, s target.Spec, do func(inspected, settings) error) error {
	with, _ := h.read(s.Properties) // only the endpoint and the network are needed
	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return err
	}

	c, err := e.machine(ctx, s.Key)
	if err != nil {
		return err
	}

	return do(c, with)
}

// kill kills the container and waits until it has stopped.
func (i inspected) kill(ctx context.Context) error {
	over := i.engine.api.ContainerWait(ctx, i.ID, client.ContainerWaitOptions{
		Condition: container.WaitConditionNotRunning,
	})

	// A conflict means that the container has stopped in the meantime.
	if _, err := i.engine.api.ContainerKill(ctx, i.ID, client.ContainerKillOptions{}); err != nil && !conflicts(err) {
		return err
	}

	select {
	case <-over.Result:
		return nil
	case err := <-over.Error:
		return err
	}
}

// unplug disconnects a container from its network. It remembers the address, because open connections survive if the
// container gets it back.
func (h *Handler) unplug(ctx context.Context, c inspected, name string) error {
	at := c.NetworkSettings.Networks[name]
	if at == nil {
		return nil
	}

	h.mu.Lock()
	h.unplugged[c.ID] = at.IPAddress
	h.mu.Unlock()

	_, err := c.engine.api.NetworkDisconnect(ctx, name, client.NetworkDisconnectOptions{Container: c.ID})
	return err
}

// plug reconnects a container to its network, with its previous address if that is known and free.
func (h *Handler) plug(ctx context.Context, c inspected, name string, aliases []string) error {
	if c.NetworkSettings.Networks[name] != nil {
		return nil
	}

	h.mu.Lock()
	old := h.unplugged[c.ID]
	delete(h.unplugged, c.ID)
	h.mu.Unlock()

	connect := func(at netip.Addr) error {
		end := endpoint(append([]string{alias(c.key)}, aliases...), at)
		_, err := c.engine.api.NetworkConnect(ctx, name, client.NetworkConnectOptions{
			Container:      c.ID,
			EndpointConfig: end,
		})
		return err
	}

	err := connect(old)
	if err != nil && old.IsValid() && ctx.Err() == nil {
		err = connect(netip.Addr{})
	}

	return err
}

// Slow implements target.CPUThrottler by limiting the machine to a share of one CPU.
func (h *Handler) Slow(ctx context.Context, s target.Spec, factor float64) error {
	// These are shares of a CPU, in the engine's unit.
	const (
		one     = 1e9
		minimum = 1e7
	)

	return failure("slow the machine down", s, h.there(ctx, s, func(c inspected, _ settings) error {
		share := int64(max(one/factor, minimum))
		if factor <= 1 { // a share of 0 would mean no change
			info, err := c.engine.api.Info(ctx, client.InfoOptions{})
			if err != nil {
				return err
			}
			share = int64(info.Info.NCPU) * one
		}

		_, err := c.engine.api.ContainerUpdate(ctx, c.ID, client.ContainerUpdateOptions{
			Resources: &container.Resources{NanoCPUs: share},
		})
		if absent(err) { // the container exists, so the engine is Podman, which lacks this call
			return i18n.Errorf("%w by this engine", errors.ErrUnsupported)
		}

		return err
	}))
}
