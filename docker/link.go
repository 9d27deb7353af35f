package docker

import (
	"archive/tar"
	"context"
	"io"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/brokerlink"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// The link of a deployment is the container that runs the relay of package brokerlink, and the volume with its socket.
// It only exists if a machine needs it.

const (
	roleLink = "link"
	// labelBrokers lists the addresses to which the relay connects.
	labelBrokers = "rbc.brokers"
)

func linkName(deployment string) string  { return networkName(deployment) + "-link" }
func linkImage(deployment string) string { return "roboconf/link:" + strings.ToLower(deployment) }

// linkMount returns the mount of the volume. The engine creates the volume for the first container that mounts it.
func linkMount(deployment string) mount.Mount {
	return mount.Mount{
		Type:   mount.TypeVolume,
		Source: linkName(deployment),
		Target: brokerlink.Folder,
		VolumeOptions: &mount.VolumeOptions{
			NoCopy: true,
			Labels: map[string]string{LabelDeployment: deployment, LabelRole: roleLink},
		},
	}
}

// mountLink makes the agent of a new machine use the link. The agent exports its address in subnet, which may be zero.
func mountLink(o *client.ContainerCreateOptions, deployment string, subnet netip.Prefix) {
	socket := linkMount(deployment)
	socket.ReadOnly = true // Otherwise, machines could exchange files or replace the socket.
	o.HostConfig.Mounts = append(slices.Clip(o.HostConfig.Mounts), socket)

	value := brokerlink.NoSubnet
	if subnet.IsValid() {
		value = subnet.String()
	}

	o.Config.Env = append(o.Config.Env, brokerlink.Variable+"="+value)
}

// startLink starts the link for a machine with the given user data. If they are empty, the link exists already.
func (h *Handler) startLink(ctx context.Context, e *Engine, deployment string, cfg machineSettings, userData string) error {
	var brokers []string
	if userData != "" {
		data, err := userdata.Parse(userData, nil)
		if err != nil {
			return err
		}
		brokers = data.Broker.Addresses
	}

	if err := h.ensureLink(ctx, e, deployment, cfg, brokers); err != nil {
		return i18n.Errorf("start the container %s, through which it reaches the broker: %w", linkName(deployment), err)
	}

	return nil
}

// ensureLink starts the link. It replaces one that does not connect to all the given brokers, and keeps the earlier
// addresses, because running agents may use them.
func (h *Handler) ensureLink(ctx context.Context, e *Engine, deployment string, cfg machineSettings, brokers []string) error {
	h.networkMu.Lock()
	defer h.networkMu.Unlock()

	name := linkName(deployment)
	found, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err != nil && !isNotFound(err) {
		return err
	}

	var known []string
	if err == nil {
		if found.Container.Config.Labels[LabelDeployment] != deployment {
			return i18n.Errorf("the container %s belongs to something else", name)
		}
		known = strings.Split(found.Container.Config.Labels[labelBrokers], ",")
	}

	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(known, brokers))))
	if !slices.Equal(all, known) {
		h.beforeChange("create the link")
		if err := h.createLink(ctx, e, deployment, cfg, strings.Join(all, ",")); err != nil {
			return err
		}
	}

	_, err = e.api.ContainerStart(ctx, name, client.ContainerStartOptions{}) // succeeds if it runs already

	return err
}

// createLink creates the container of the link, in place of an existing one. Its image has nothing but the agent.
func (h *Handler) createLink(ctx context.Context, e *Engine, deployment string, cfg machineSettings, brokers string) error {
	agent, err := agentPath(cfg.agent)
	if err != nil {
		return err
	}

	if err := e.removeLinkContainer(ctx, deployment); err != nil {
		return err
	}

	host := container.HostConfig{
		NetworkMode:    container.NetworkMode(cfg.network),
		ReadonlyRootfs: true,
		CapDrop:        []string{"ALL"},
		SecurityOpt:    []string{"no-new-privileges"},
		Mounts:         []mount.Mount{linkMount(deployment)},
		RestartPolicy:  container.RestartPolicy{Name: container.RestartPolicyOnFailure},
	}
	if h.lasting {
		host.RestartPolicy.Name = container.RestartPolicyUnlessStopped
	}

	program := "/" + filepath.Base(agent)
	fill := func(to io.Writer) error { return writeProgramArchive(to, agent) }
	if e.canMountHostFiles(ctx) {
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeBind, Source: agent, Target: program, ReadOnly: true})
		fill = func(to io.Writer) error { return tar.NewWriter(to).Close() }
	}

	changes := []string{"LABEL " + LabelDeployment + "=" + deployment, "LABEL " + LabelRole + "=" + roleLink}
	if err := e.importImage(ctx, Image{Tag: linkImage(deployment)}, changes, fill); err != nil {
		return err
	}

	_, err = e.createContainer(ctx, client.ContainerCreateOptions{
		Name:       linkName(deployment),
		HostConfig: &host,
		Config: &container.Config{
			Image:      linkImage(deployment),
			Entrypoint: append([]string{program}, cfg.args...),
			Env:        []string{brokerlink.RelayVariable + "=" + brokers},
			Labels:     map[string]string{LabelDeployment: deployment, LabelRole: roleLink, labelBrokers: brokers},
		},
	})

	return err
}

// removeLinkContainer removes the container and the image of the link, if they exist.
func (e *Engine) removeLinkContainer(ctx context.Context, deployment string) error {
	if exists, err := e.Has(ctx, linkImage(deployment)); !exists {
		return err
	}

	if err := ignoreNotFound(e.removeWithVolumes(ctx, linkName(deployment))); err != nil {
		return err
	}

	return ignoreNotFound(e.RemoveOwnImage(ctx, linkImage(deployment)))
}

// removeLink removes the link of a deployment. It succeeds if there is none.
func (e *Engine) removeLink(ctx context.Context, deployment string) error {
	if err := e.removeLinkContainer(ctx, deployment); err != nil {
		return err
	}

	return ignoreNotFound(e.removeDeploymentVolume(ctx, deployment, linkName(deployment)))
}
