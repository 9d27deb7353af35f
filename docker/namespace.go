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

// namespaceMembers returns the running containers of an application that have a value of labelNamespace.
func (e *Engine) namespaceMembers(
	ctx context.Context, k target.Key, namespace string,
) (members map[target.Key]container.Summary, err error) {
	filters := client.Filters{}.Add("label", target.LabelDomain+"="+k.Domain, labelNamespace+"="+namespace)
	list, err := e.api.ContainerList(ctx, client.ContainerListOptions{Filters: filters})

	members = map[target.Key]container.Summary{}
	for _, c := range list.Items {
		key, ours := machineKeyOf(c.Labels, c.Names...)
		if ours && key.Domain == k.Domain && key.App == k.App && c.Labels[labelNamespace] == namespace {
			members[key] = c
		}
	}

	return members, err
}

// awaitNamespaceOwner returns the id of the container whose namespace the machine k must share. An owner with earlier
// settings does not count, because it is about to be replaced.
func (e *Engine) awaitNamespaceOwner(ctx context.Context, k target.Key, cfg machineSettings) (id string, err error) {
	limited, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()

	retry.Until(limited, func() bool {
		var members map[target.Key]container.Summary
		members, err = e.namespaceMembers(ctx, k, cfg.namespace)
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

// reattachGuests deals with the guests that have stayed in the previous namespace of an owner which has just started.
// It restarts those of the same container, and stops the others, so that Advance gives them a new container.
func (h *Handler) reattachGuests(ctx context.Context, owner machineContainer, guests []container.Summary) (err error) {
	for _, guest := range guests {
		var failure error
		h.beforeChange("restart a container that shares its network")

		if container.NetworkMode(guest.HostConfig.NetworkMode).ConnectedContainer() == owner.ID {
			_, failure = owner.engine.api.ContainerRestart(ctx, guest.ID, client.ContainerRestartOptions{})
		} else {
			_, failure = owner.engine.api.ContainerStop(ctx, guest.ID, client.ContainerStopOptions{})
		}

		err = errors.Join(err, ignoreNotFound(failure))
	}

	return err
}

// runningGuests returns the containers that share the namespace of the machine, or of its previous container.
func (c machineContainer) runningGuests(ctx context.Context, cfg machineSettings) (guests []container.Summary, err error) {
	if cfg.namespace == "" || cfg.networkMode.Kind == image.ServiceNetwork {
		return nil, nil
	}

	members, err := c.engine.namespaceMembers(ctx, c.key, cfg.namespace)
	for _, member := range members {
		if container.NetworkMode(member.HostConfig.NetworkMode).IsContainer() && member.ID != c.ID {
			guests = append(guests, member)
		}
	}

	return guests, err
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
