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
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// The link of a deployment is the container that runs the relay of package brokerlink, and the volume with its socket.
// It only exists if a machine needs it.

const roleLink = "link"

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

// openLink lets a machine reach the broker of its user data, if it needs the link for that. Empty user data were given
// before.
func (h *Handler) openLink(ctx context.Context, e *Engine, k target.Key, cfg machineSettings, userData string) error {
	if !cfg.needsLink() {
		return nil
	}

	h.networkMu.Lock()
	defer h.networkMu.Unlock()

	err := h.ensureLink(ctx, e, k.Domain, cfg)
	if err == nil && userData != "" {
		err = e.allowBroker(ctx, k, userData)
	}

	if err != nil {
		return i18n.Errorf("start the container %s, through which it reaches the broker: %w", linkName(k.Domain), err)
	}

	return nil
}

// allowBroker tells the relay the addresses at which a machine reaches its broker. Each machine may have other ones.
func (e *Engine) allowBroker(ctx context.Context, k target.Key, userData string) error {
	data, err := userdata.Parse(userData, nil)
	if err != nil {
		return err
	}

	name, text := brokerlink.AddressFile(k.App+k.Scope, data.Broker.Addresses)
	file := containerFile{name, 0o600, strings.NewReader(text), int64(len(text))}

	return e.copyFilesBelow(ctx, linkName(k.Domain), brokerlink.Folder, file)
}

// ensureLink starts a new link unless one runs, because agents are connected through that one.
func (h *Handler) ensureLink(ctx context.Context, e *Engine, deployment string, cfg machineSettings) error {
	name := linkName(deployment)
	found, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})

	switch {
	case isNotFound(err):
	case err != nil:
		return err
	case found.Container.Config.Labels[LabelDeployment] != deployment:
		return i18n.Errorf("the container %s belongs to something else", name)
	case found.Container.State.Running && !found.Container.State.Restarting:
		return nil
	}

	h.beforeChange("create the link")
	if err := h.createLink(ctx, e, deployment, cfg); err != nil {
		return err
	}

	_, err = e.api.ContainerStart(ctx, name, client.ContainerStartOptions{})

	return err
}

// createLink creates the container of the link, in place of an existing one. Its image has nothing but the agent.
func (h *Handler) createLink(ctx context.Context, e *Engine, deployment string, cfg machineSettings) error {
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
	if e.canMountHostFiles(ctx) && isExecutableByAll(agent) {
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
			Env:        []string{brokerlink.RelayVariable + "=true"},
			Labels:     map[string]string{LabelDeployment: deployment, LabelRole: roleLink},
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
