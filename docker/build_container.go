package docker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
)

// buildContainer is a container in which an image is built. It exists as long as the connection to its standard
// input. When this process dies for any reason, the engine stops and removes it.
type buildContainer struct {
	engine *Engine
	id     string
	input  client.HijackedResponse
}

// scratchDir is a folder of the build container that does not become a part of the image. It exists on every system and
// is empty.
const scratchDir = "/mnt"

// unpackDirs lists the folders in which packages are unpacked. They are volumes, because some engines write ten times
// slower to the layers of a container.
var unpackDirs = []string{"/etc", "/usr", "/var"}

// errAlreadyBuilding means that another program is building the same image.
var errAlreadyBuilding = i18n.Errorf("it is being built already")

// openBuildContainer starts a build container from an image. Its name works as a lock, because the engine accepts
// each name only once.
func (e *Engine) openBuildContainer(ctx context.Context, name, image string) (*buildContainer, error) {
	mounts := []mount.Mount{{Type: mount.TypeVolume, Target: scratchDir}}
	for _, dir := range unpackDirs {
		// The engine copies the files of the image into the volume.
		mounts = append(mounts, mount.Mount{Type: mount.TypeVolume, Target: dir})
	}
	return e.openContainer(ctx, name, image, mounts, "host")
}

// openContainer starts a container that is removed when this process exits. If name is empty, the engine chooses a
// name.
func (e *Engine) openContainer(
	ctx context.Context, name, image string, mounts []mount.Mount, network container.NetworkMode,
) (*buildContainer, error) {
	host := container.HostConfig{NetworkMode: network, Mounts: mounts}
	return e.openContainerWith(ctx, name, image, []string{"cat"}, host)
}

// openContainerWith is like openContainer, but runs the given program, which must exit when its input is closed.
func (e *Engine) openContainerWith(
	ctx context.Context, name, image string, program []string, host container.HostConfig,
) (*buildContainer, error) {
	host.AutoRemove = true

	created, err := e.createContainer(ctx, client.ContainerCreateOptions{
		Name: name,
		Config: &container.Config{
			Image:       image,
			Hostname:    "localhost",
			User:        "root",
			Entrypoint:  program,
			OpenStdin:   true,
			StdinOnce:   true,
			AttachStdin: true,
			Labels:      map[string]string{LabelRole: "workshop"},
		},
		HostConfig: &host,
	})
	if isConflict(err) {
		return nil, errAlreadyBuilding
	}

	if err != nil {
		return nil, i18n.Errorf("create the container %s: %w", cmp.Or(name, "of "+image), err)
	}

	c := &buildContainer{engine: e, id: created.ID}
	attached, err := e.api.ContainerAttach(ctx, c.id, client.ContainerAttachOptions{Stream: true, Stdin: true})
	if err == nil {
		c.input = attached.HijackedResponse
		_, err = e.api.ContainerStart(ctx, c.id, client.ContainerStartOptions{})
	}

	if err != nil {
		err = i18n.Errorf("start the container %s: %w", cmp.Or(name, "of "+image), err)
		return nil, errors.Join(err, c.close(ctx))
	}

	return c, nil
}

// close removes the container and waits until it is gone, even if the context is cancelled.
func (c *buildContainer) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout*6)
	defer cancel()

	if c.input.Conn != nil {
		c.input.Close()
	}

	_, err := c.engine.api.ContainerRemove(ctx, c.id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if errdefs.IsConflict(err) { // the engine is removing it already
		return c.engine.awaitRemoval(ctx, c.id)
	}
	if err != nil && !isNotFound(err) {
		return i18n.Errorf("remove the container %s: %w", c.id[:12], err)
	}

	return nil
}

// awaitRemoval waits until a container is removed. If the engine does not know the container, it still waits for a
// moment, because a name may be reserved shortly before the container exists.
func (e *Engine) awaitRemoval(ctx context.Context, name string) error {
	gone := e.api.ContainerWait(ctx, name, client.ContainerWaitOptions{Condition: container.WaitConditionRemoved})
	select {
	case <-gone.Result:
		return nil
	case err := <-gone.Error:
		if !isNotFound(err) {
			return i18n.Errorf("wait for the container %s to exit: %w", name, err)
		}
	}

	select {
	case <-time.After(200 * time.Millisecond):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// unstartedMaxAge is how long a build container may exist without running. The engine removes a running one when its
// creator dies, but it keeps one that was never started.
const unstartedMaxAge = time.Minute

// awaitFreeName waits until the build container with the given name is gone. It removes the container if it has not
// been started within startLimit.
func (e *Engine) awaitFreeName(ctx context.Context, name string, startLimit time.Duration) error {
	limitedCtx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if err := e.awaitRemoval(limitedCtx, name); err == nil || ctx.Err() != nil || limitedCtx.Err() == nil {
		return err
	}

	found, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err != nil && !isNotFound(err) {
		return i18n.Errorf("inspect the container %s: %w", name, err)
	}
	if err == nil && found.Container.State.Status == container.StateCreated {
		return (&buildContainer{engine: e, id: found.Container.ID}).close(ctx)
	}

	return e.awaitRemoval(ctx, name)
}

// run runs a shell script. out receives standard output and standard error.
func (c *buildContainer) run(ctx context.Context, env []string, script string, out io.Writer) error {
	return c.engine.execTo(ctx, c.id, client.ExecCreateOptions{Env: env, Cmd: []string{"sh", "-s"}}, script, out, out)
}

// export writes the container's file system as a tar archive, without the files that the engine added.
func (c *buildContainer) export(ctx context.Context, to io.Writer) error {
	const script = `cd / && tar -c --numeric-owner --xattrs --xattrs-include=security.capability --sort=name --exclude=./proc/* --exclude=./sys/* \
	--exclude=./dev/* --exclude=./run/.containerenv --exclude=./run/secrets --exclude=.` + scratchDir +
		`/* --exclude=./.dockerenv --exclude=./etc/hosts --exclude=./etc/hostname --exclude=./etc/resolv.conf . ` +
		`|| [ $? = 1 ] # 1: something changed meanwhile, /proc for instance`

	var stderr bytes.Buffer
	err := c.engine.execTo(ctx, c.id, client.ExecCreateOptions{Cmd: []string{"sh", "-s"}}, script, to, &stderr)
	if err != nil {
		return i18n.Errorf("read what was installed: %w: %s", err, strings.TrimSpace(stderr.String()))
	}

	return nil
}

// buildContainerName returns the name of the build container for an image.
func buildContainerName(tag string) string {
	return strings.NewReplacer("/", "-", ":", "-").Replace(tag)
}
