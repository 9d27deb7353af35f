package docker

import (
	"context"
	"errors"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// A container can share the network namespace of another one, its owner. The namespace ends when the owner stops, and an
// engine refers to the owner by its id. So a guest has to restart with its owner, and needs a new container when its
// owner gets one.

// labelNamespace holds the value of image.NamespaceProperty.
const labelNamespace = "rbc.namespace"

// ownerTimeout is how long one attempt to create a guest waits for the owner.
const ownerTimeout = 10 * time.Second

// runningMachines returns the running containers of the application that k belongs to.
func (e *Engine) runningMachines(ctx context.Context, k target.Key) (map[target.Key]container.Summary, error) {
	filters := client.Filters{}.Add("label", target.LabelDomain+"="+k.Domain)
	list, err := e.api.ContainerList(ctx, client.ContainerListOptions{Filters: filters})

	machines := map[target.Key]container.Summary{}
	for _, c := range list.Items {
		if key, ours := machineKeyOf(c.Labels, c.Names...); ours && key.Domain == k.Domain && key.App == k.App {
			machines[key] = c
		}
	}

	return machines, err
}

// awaitNamespaceOwner returns the id of the container whose namespace the machine k must share. A plan may replace that
// container afterwards; see reattachGuests.
func (e *Engine) awaitNamespaceOwner(ctx context.Context, k target.Key, cfg machineSettings) (id string, err error) {
	limited, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()

	retry.Until(limited, func() bool {
		var members map[target.Key]container.Summary
		members, err = e.runningMachines(ctx, k)
		for key, c := range members {
			if key.Scope == cfg.networkMode.Owner {
				id = c.ID
			}
		}

		return id != "" || err != nil
	})

	if id != "" || err != nil {
		return id, err
	}

	return "", &target.Error{
		Op:     i18n.Key("create the machine"),
		Target: Name,
		Scope:  k.Scope,
		Class:  target.Conflict,
		Retry:  true,
		Err:    i18n.Errorf("it shares the network of %s, which does not run", cfg.networkMode.Owner),
	}
}

// reattachGuests moves the guests that have stayed in the previous namespace of an owner which has just started. It
// leaves alone those with earlier settings, because the plan is about to replace them.
func (h *Handler) reattachGuests(ctx context.Context, owner machineContainer, cfg machineSettings) error {
	if cfg.namespace == "" || cfg.networkMode.Kind == image.ServiceNetwork {
		return nil
	}

	machines, err := owner.engine.runningMachines(ctx, owner.key)
	for key, c := range machines {
		isGuest := container.NetworkMode(c.HostConfig.NetworkMode).IsContainer() && c.ID != owner.ID
		if isGuest && c.Labels[labelNamespace] == cfg.namespace {
			err = errors.Join(err, h.reattachGuest(ctx, owner, key))
		}
	}

	return err
}

// reattachGuest restarts a guest of the owner's container, or replaces a guest of its previous container. If this process
// has not created the guest, it only stops it, and Advance replaces it later.
func (h *Handler) reattachGuest(ctx context.Context, owner machineContainer, k target.Key) error {
	e := owner.engine
	guest, err := e.inspectMachine(ctx, k)
	if err != nil {
		return ignoreNotFound(err)
	}

	h.beforeChange("move a container that shares its network")

	if guest.HostConfig.NetworkMode.ConnectedContainer() == owner.ID {
		if owner.State.Status == container.StateCreated { // The guest has just joined the new namespace.
			return nil
		}

		_, err = e.api.ContainerRestart(ctx, guest.ID, client.ContainerRestartOptions{})
		return ignoreNotFound(err)
	}

	if _, err := e.api.ContainerStop(ctx, guest.ID, client.ContainerStopOptions{}); err != nil {
		return ignoreNotFound(err)
	}

	stored, _ := h.guestSpecs.LoadAndDelete(k)
	spec, isKnown := stored.(target.Spec)
	if !isKnown {
		return nil
	}

	cfg, _ := h.parseSettings(spec.Properties) // They were validated at creation.

	return h.recreateGuest(ctx, spec, cfg)
}

// hasLostOwner reports whether the container shares the namespace of a container that no longer exists.
func (c machineContainer) hasLostOwner(ctx context.Context) bool {
	if c.HostConfig == nil || !c.HostConfig.NetworkMode.IsContainer() {
		return false
	}

	owner := c.HostConfig.NetworkMode.ConnectedContainer()
	_, err := c.engine.api.ContainerInspect(ctx, owner, client.ContainerInspectOptions{})

	return isNotFound(err)
}

// recreateGuest gives a machine that has lost its owner a new container, with the data of the old one.
func (h *Handler) recreateGuest(ctx context.Context, spec target.Spec, cfg machineSettings) error {
	if err := h.KeepData(spec.Key); err != nil {
		return err
	}
	if err := h.destroy(ctx, cfg, spec.Key); err != nil {
		return err
	}
	if err := h.forgetReplacement(spec.Key); err != nil {
		return err
	}

	_, err := h.create(ctx, spec)

	return err
}
