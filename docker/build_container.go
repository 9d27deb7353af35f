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
const scratch = "/mnt"

// unpackDirs lists the folders in which packages are unpacked. They are volumes, because some engines write ten times
// slower to the layers of a container.
var busy = []string{"/etc", "/usr", "/var"}

// errAlreadyBuilding means that another program is building the same image.
var errBusy = i18n.Errorf("it is being built already")

// openBuildContainer starts a build container from an image. Its name works as a lock, because the engine accepts
// each name only once.
func (e *Engine) openBuildContainer(ctx context.Context, name, image string) (*buildContainer, error) {
	mounts := []mount.Mount{{Type: mount.TypeVolume, Target: scratch}}
	for _, dir := range busy {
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

	made, err := e.createContainer(ctx, client.ContainerCreateOptions{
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
	if conflicts(err) {
		return nil, errBusy
	}

	if err != nil {
		return nil, i18n.Errorf("create the container %s: %w", cmp.Or(name, "of "+image), err)
	}

	w := &buildContainer{engine: e, id: made.ID}
	attached, err := e.api.ContainerAttach(ctx, w.id, client.ContainerAttachOptions{Stream: true, Stdin: true})
	if err == nil {
		w.input = attached.HijackedResponse
		_, err = e.api.ContainerStart(ctx, w.id, client.ContainerStartOptions{})
	}

	if err != nil {
		err = i18n.Errorf("start the container %s: %w", cmp.Or(name, "of "+image), err)
		return nil, errors.Join(err, w.close(ctx))
	}

	return w, nil
}

// close removes the container and waits until it is gone, even if the context is cancelled.
func (w *buildContainer) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout*6)
	defer cancel()

	if w.input.Conn != nil {
		w.input.Close()
	}

	_, err := w.engine.api.ContainerRemove(ctx, w.id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if errdefs.IsConflict(err) { // the engine is removing it already
		return w.engine.awaitGone(ctx, w.id)
	}
	if err != nil && !absent(err) {
		return i18n.Errorf("remove the container %s: %w", w.id[:12], err)
	}

	return nil
}

// awaitRemoval waits until a container is removed. If the engine does not know the container, it still waits for a
// moment, because a name may be reserved shortly before the container exists.
func (e *Engine) awaitGone(ctx context.Context, name string) error {
	gone := e.api.ContainerWait(ctx, name, client.ContainerWaitOptions{Condition: container.WaitConditionRemoved})
	select {
	case <-gone.Result:
		return nil
	case err := <-gone.Error:
		if !absent(err) {
			return i18n.Errorf("wait for the end of the container %s: %w", name, err)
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
func (e *Engine) awaitTurn(ctx context.Context, name string, within time.Duration) error {
	first, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if err := e.awaitGone(first, name); err == nil || ctx.Err() != nil || first.Err() == nil {
		return err
	}

	there, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err != nil && !absent(err) {
		return i18n.Errorf("inspect the container %s: %w", name, err)
	}
	if err == nil && there.Container.State.Status == container.StateCreated {
		return (&buildContainer{engine: e, id: there.Container.ID}).close(ctx)
	}

	return e.awaitGone(ctx, name)
}

// run runs a shell script. out receives standard output and standard error.
func (w *buildContainer) run(ctx context.Context, env []string, script string, out io.Writer) error {
	return w.engine.execTo(ctx, w.id, client.ExecCreateOptions{Env: env, Cmd: []string{"sh", "-s"}}, script, out, out)
}

// export writes the container's file system as a tar archive, without the files that the engine added.
func (w *buildContainer) export(ctx context.Context, to io.Writer) error {
	const script = `cd / && tar -c --numeric-owner --xattrs --xattrs-include=security.capability --sort=name --exclude=./proc/* --exclude=./sys/* \
	--exclude=./dev/* --exclude=./run/.containerenv --exclude=./run/secrets --exclude=.` + scratch +
		`/* --exclude=./.dockerenv --exclude=./etc/hosts --exclude=./etc/hostname --exclude=./etc/resolv.conf . ` +
		`|| [ $? = 1 ] # 1: something changed meanwhile, /proc for instance`

	var complaints bytes.Buffer
	err := w.engine.execTo(ctx, w.id, client.ExecCreateOptions{Cmd: []string{"sh", "-s"}}, script, to, &complaints)
	if err != nil {
		return i18n.Errorf("read what was installed: %w: %s", err, strings.TrimSpace(complaints.String()))
	}

	return nil
}

// buildContainerName returns the name of the build container for an image.
func buildContainerName(tag string) string {
	return strings.NewReplacer("/", "-", ":", "-").Replace(tag)
}
