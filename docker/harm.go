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
func (h *Handler) Harm(ctx context.Context, spec target.Spec, kind target.FaultKind) error {
	return toTargetError(i18n.Raw(kind.String()), spec, h.withContainer(ctx, spec, func(
		c machineContainer, cfg machineSettings,
	) error {
		api := c.engine.api
		isRunning := c.State.Running
		if (kind == target.Unplug || kind == target.Plug) && (cfg.hasOwnNetworks() || cfg.needsLink()) {
			return i18n.Errorf("%w for a machine with networks of its own", errors.ErrUnsupported)
		}

		var err error
		switch kind {
		case target.EndAgent:
			if isRunning {
				_, err = api.ContainerKill(ctx, c.ID, client.ContainerKillOptions{Signal: "TERM"})
			}
		case target.KillAgent, target.PowerOff:
			if isRunning {
				err = c.kill(ctx)
			}
		case target.Suspend:
			if isRunning && !c.State.Paused {
				_, err = api.ContainerPause(ctx, c.ID, client.ContainerPauseOptions{})
			}
		case target.Resume:
			if c.State.Paused {
				_, err = api.ContainerUnpause(ctx, c.ID, client.ContainerUnpauseOptions{})
			}
		case target.Unplug:
			err = h.unplug(ctx, c, cfg.network)
		case target.Plug:
			err = h.plug(ctx, c, cfg.network, cfg.aliases)
		default:
			err = i18n.Errorf("%s: %w", kind, errors.ErrUnsupported)
		}

		return err
	}))
}

// KillService runs a command in the container of a machine that kills the service of the instance at path. It returns
// target.ErrNoService if that command fails, as it does when no service runs.
func (h *Handler) KillService(ctx context.Context, spec target.Spec, path string) error {
	return h.withContainer(ctx, spec, func(c machineContainer, _ machineSettings) error {
		command := target.KillServiceCommand(agentData, path)
		_, err := c.engine.exec(ctx, c.ID, "", command...)
		if _, failed := errors.AsType[exitError](err); failed {
			return target.ErrNoService
		}

		return err
	})
}

// withContainer calls do with the container and the settings of a machine.
func (h *Handler) withContainer(
	ctx context.Context, spec target.Spec, do func(machineContainer, machineSettings) error,
) error {
	cfg, _ := h.parseSettings(spec.Properties) // only the endpoint and the network are needed
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return err
	}

	c, err := e.inspectMachine(ctx, spec.Key)
	if err != nil {
		return err
	}

	return do(c, cfg)
}

// kill kills the container and waits until it has stopped.
func (c machineContainer) kill(ctx context.Context) error {
	stopped := c.engine.api.ContainerWait(ctx, c.ID, client.ContainerWaitOptions{
		Condition: container.WaitConditionNotRunning,
	})

	// A conflict means that the container has stopped in the meantime.
	if _, err := c.engine.api.ContainerKill(ctx, c.ID, client.ContainerKillOptions{}); err != nil && !isConflict(err) {
		return err
	}

	select {
	case <-stopped.Result:
		return nil
	case err := <-stopped.Error:
		return err
	}
}

// unplug disconnects a container from its network. It remembers the address, because open connections survive if the
// container gets it back.
func (h *Handler) unplug(ctx context.Context, c machineContainer, name string) error {
	attachment := c.NetworkSettings.Networks[name]
	if attachment == nil {
		return nil
	}

	h.mu.Lock()
	h.unpluggedAddrs[c.ID] = attachment.IPAddress
	h.mu.Unlock()

	_, err := c.engine.api.NetworkDisconnect(ctx, name, client.NetworkDisconnectOptions{Container: c.ID})
	return err
}

// plug reconnects a container to its network, with its previous address if that is known and free.
func (h *Handler) plug(ctx context.Context, c machineContainer, name string, aliases []string) error {
	if c.NetworkSettings.Networks[name] != nil {
		return nil
	}

	h.mu.Lock()
	previous := h.unpluggedAddrs[c.ID]
	delete(h.unpluggedAddrs, c.ID)
	h.mu.Unlock()

	connect := func(addr netip.Addr) error {
		end := endpointSettings(append([]string{networkAlias(c.key)}, aliases...), addr)
		_, err := c.engine.api.NetworkConnect(ctx, name, client.NetworkConnectOptions{
			Container:      c.ID,
			EndpointConfig: end,
		})
		return err
	}

	err := connect(previous)
	if err != nil && previous.IsValid() && ctx.Err() == nil {
		err = connect(netip.Addr{})
	}

	return err
}

// Slow implements target.CPUThrottler by limiting the machine to a share of one CPU.
func (h *Handler) Slow(ctx context.Context, spec target.Spec, factor float64) error {
	// These are shares of a CPU, in the engine's unit.
	const (
		oneCPU  = 1e9
		minimum = 1e7
	)

	return toTargetError("slow the machine down", spec, h.withContainer(ctx, spec, func(
		c machineContainer, _ machineSettings,
	) error {
		share := int64(max(oneCPU/factor, minimum))
		if factor <= 1 { // a share of 0 would mean no change
			info, err := c.engine.api.Info(ctx, client.InfoOptions{})
			if err != nil {
				return err
			}
			share = int64(info.Info.NCPU) * oneCPU
		}

		_, err := c.engine.api.ContainerUpdate(ctx, c.ID, client.ContainerUpdateOptions{
			Resources: &container.Resources{NanoCPUs: share},
		})
		if isNotFound(err) { // the container exists, so the engine is Podman, which lacks this call
			return i18n.Errorf("%w by this engine", errors.ErrUnsupported)
		}

		return err
	}))
}
