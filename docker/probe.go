package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/aptconfig"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
)

// Processor returns the CPU architecture of the engine, as Go names it.
func (e *Engine) Processor(ctx context.Context) (string, error) {
	version, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return "", i18n.Errorf("ask for the CPU architecture of the engine: %w", shortenError(err))
	}
	if version.Os == "windows" {
		return "", i18n.Errorf("the engine at %s runs Windows containers; switch it to Linux containers", e.host)
	}

	return version.Arch, nil
}

// TryAgent runs an agent in an empty container in the network of a deployment. It returns why the agent cannot reach
// this host at its gateway, or "" if it can.
func (e *Engine) TryAgent(ctx context.Context, deployment string, agent []string) (reason i18n.Text, err error) {
	n, err := e.Network(ctx, deployment)
	if err == nil {
		reason, err = e.IsolationReason(ctx, n)
	}

	if err != nil {
		return "", err
	}

	address := ""
	if reason == "" {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", netip.AddrPortFrom(n.Gateway, 0).String())
		if err != nil {
			return "", err
		}
		defer l.Close() // the kernel completes the connection without Accept
		address = l.Addr().String()
	}

	err = e.runProbe(ctx, deployment, agent, address)
	if errors.Is(err, errNoConnection) {
		return i18n.Textf("a container cannot connect to this host at %s, probably because of a firewall",
			n.Gateway.String()), nil
	} else if err != nil {
		return "", i18n.Errorf("run %s in a container: %w", agent[0], shortenError(err))
	}

	return reason, nil
}

var errNoConnection = errors.New(pid1.Unreachable)

func probeName(deployment string) string  { return networkName(deployment) + "-probe" }
func probeImage(deployment string) string { return "roboconf/probe:" + strings.ToLower(deployment) }

// runProbe runs an agent in a container and lets it connect to address. If address is empty, the agent only prints its
// version.
func (e *Engine) runProbe(ctx context.Context, deployment string, agent []string, address string) error {
	e.removeProbe(ctx, deployment) // a process that was killed may have left a probe behind
	defer e.removeProbe(ctx, deployment)

	program := "/" + filepath.Base(agent[0])
	tag := probeImage(deployment)

	host := container.HostConfig{NetworkMode: container.NetworkMode(networkName(deployment))}
	fill := func(to io.Writer) error { return writeProgramArchive(to, agent[0]) }
	if e.canMountHostFiles(ctx) {
		host.Mounts = []mount.Mount{{Type: mount.TypeBind, Source: agent[0], Target: program, ReadOnly: true}}
		fill = func(to io.Writer) error { return tar.NewWriter(to).Close() }
	}

	if err := e.importImage(ctx, Image{Tag: tag}, []string{"LABEL " + LabelRole + "=probe"}, fill); err != nil {
		return err
	}

	created, err := e.createContainer(ctx, client.ContainerCreateOptions{
		Name:       probeName(deployment),
		HostConfig: &host,
		Config: &container.Config{
			Image:      tag,
			Entrypoint: slices.Concat([]string{program}, agent[1:], []string{"--version"}),
			Env:        []string{pid1.ProbeVariable + "=" + address},
		},
	})
	if err == nil {
		_, err = e.api.ContainerStart(ctx, created.ID, client.ContainerStartOptions{})
	}

	if err != nil {
		return err
	}

	ended := e.api.ContainerWait(ctx, created.ID, client.ContainerWaitOptions{})
	select {
	case err = <-ended.Error:
	case result := <-ended.Result:
		if output := e.lastLogLine(ctx, created.ID); output == pid1.Unreachable {
			err = errNoConnection
		} else if result.StatusCode != 0 {
			err = i18n.Errorf("%w: %s", exitError(result.StatusCode), output)
		}
	}

	return err
}

// removeProbe removes the container and the image of runProbe, even if the context is cancelled. Usually there is
// nothing to remove.
func (e *Engine) removeProbe(ctx context.Context, deployment string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout*6)
	defer cancel()
	if exists, _ := e.Has(ctx, probeImage(deployment)); exists {
		_ = e.removeWithVolumes(ctx, probeName(deployment))
		_ = e.RemoveOwnImage(ctx, probeImage(deployment)) // RemoveNetwork tries again
	}
}

// CanMountPath reports whether containers can mount a path of this host. A virtual machine shares only some folders, so
// the engine is asked to create a container from an image that it already has. The engine refuses a missing source, and
// names it in the error (errBindSourceDoesNotExist in volume/mounts of moby; Podman says "statfs PATH").
func (e *Engine) CanMountPath(ctx context.Context, path, image string) (bool, error) {
	if !isLocalSocket(e.host) || e.canMountHostFiles(ctx) {
		return isLocalSocket(e.host), nil
	}

	created, err := e.createContainer(ctx, client.ContainerCreateOptions{
		Config: &container.Config{
			Image:      image,
			Entrypoint: []string{"none"},
			Labels:     map[string]string{LabelRole: "probe"},
		},
		HostConfig: &container.HostConfig{
			Mounts: []mount.Mount{{Type: mount.TypeBind, Source: path, Target: imageAgentFolder, ReadOnly: true}},
		},
	})

	switch {
	case err == nil:
		return true, e.removeWithVolumes(context.WithoutCancel(ctx), created.ID)
	case strings.Contains(err.Error(), path):
		return false, nil
	}

	return false, i18n.Errorf("try to mount %s: %w", path, shortenError(err))
}

// TryRegistry returns an error if the engine would not be able to pull an image. It returns errors.ErrUnsupported if
// the engine cannot tell.
func (e *Engine) TryRegistry(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, RegistryIdleTimeout)
	defer cancel()

	login := HostDiscovery().registryAuth(ctx, name)
	_, err := e.api.DistributionInspect(ctx, name, client.DistributionInspectOptions{EncodedRegistryAuth: login})
	if isNotFound(err) { // the engine lacks this route
		return errors.ErrUnsupported
	}

	return err
}

// tryMirrorsScript downloads only the signed index of each mirror. As in an installation, one mirror is enough.
const tryMirrorsScript = `
apt-get -q -o Acquire::Retries=0 -o Acquire::http::Timeout=10 -o Acquire::Languages=none \
	-o Acquire::IndexTargets::deb::Packages::DefaultEnabled=false update || true
ls ` + scratchDir + `/lists/*Release
`

// TryMirrors returns an error if a container of a Debian image cannot reach any mirror with the apt settings that an
// installation would use.
func (e *Engine) TryMirrors(ctx context.Context, image string) (err error) {
	apt, err := aptconfig.FromHost(ctx, scratchDir)
	if err != nil {
		return err
	}

	settings, err := apt.Archive()
	if err != nil {
		return err
	}

	c, err := e.openContainer(ctx, "", image, nil, "host")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.close(ctx)) }()

	into := client.CopyToContainerOptions{DestinationPath: scratchDir, Content: bytes.NewReader(settings)}
	if _, err := e.api.CopyToContainer(ctx, c.id, into); err != nil {
		return err
	}

	var out aptReader
	if err := c.run(ctx, append(apt.Env, "RELEASE="+apt.Release),
		chooseMirrorsScript+tryMirrorsScript, &out); err != nil {
		return out.explainFailure(err)
	}

	return nil
}
