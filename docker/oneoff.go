package docker

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/brokerlink"
	"github.com/roboconf/workbench/runtime/agentd/dbscan"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/target"
)

// A one-off container is a copy of the container of a service that runs one command for a user. It has the label of
// the deployment but not those of a machine, so plans, repairs and the search for orphans do not see it. The engine
// closes its input when the client disconnects, which ends its helper, and removes it when it has exited.

// roleOneOff is the LabelRole of a one-off container.
const roleOneOff = "one-off"

// oneOffExitTimeout is how long the helper of a one-off container may take to exit after its session has ended. It is
// longer than the time that the helper gives its program.
const oneOffExitTimeout = 15 * time.Second

// RunOneOff runs a command in a copy of the container of a machine, and removes the copy afterwards. The streams of t
// carry the protocol of package execwire, beginning with the options of the user.
func (h *Handler) RunOneOff(ctx context.Context, spec target.Spec, t Terminal, q target.OneOff) error {
	cfg, _ := h.parseSettings(spec.Properties) // only the endpoint is needed
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return err
	}

	machine, err := e.inspectMachine(ctx, spec.Key)
	switch {
	case isNotFound(err), err == nil && !machine.State.Running:
		return i18n.Errorf("its container is being replaced or restarted; try again in a moment")
	case err != nil:
		return err
	case !slices.Contains(machine.Config.Env, pid1.Variable+"=1"):
		return target.ErrNoImage
	}

	setup, err := h.oneOffSetup(ctx, machine, q)
	if err != nil {
		return err
	}

	if q.IsServer && len(q.Command) == 0 && len(setup.ReadOnly) > 0 {
		return target.ErrSecondServer
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if setup.HasPools() {
		t.In = machine.withPools(ctx, q.Path, t.In)
	}

	t.In, err = execwire.WithHeader(setup, t.In)
	if err != nil {
		return err
	}

	return machine.runCopy(ctx, oneOffOptions(machine, q, setup.ReadOnly), t)
}

// oneOffSetup returns what the helper of a one-off container must know about the service.
func (h *Handler) oneOffSetup(
	ctx context.Context, machine machineContainer, q target.OneOff,
) (setup execwire.OneOffSetup, err error) {
	setup.Context, err = machine.exportContext(ctx, q.Path)
	if err != nil {
		return setup, err
	}

	setup.EntrypointLength = q.EntrypointLength
	if !q.HasEntrypoint {
		found, err := machine.engine.api.ImageInspect(ctx, machine.Image)
		if err != nil {
			return setup, err
		}

		if found.Config != nil && !slices.Equal(found.Config.Entrypoint, []string{""}) {
			setup.EntrypointLength = len(found.Config.Entrypoint)
		}
	}

	folders := dataFolders(machine.HostConfig.Mounts, h.owner(machine.key.App))
	if q.IsTest {
		return testSetup(ctx, machine, q, setup, folders)
	}

	if len(folders) == 0 {
		return setup, nil
	}

	results, err := h.SearchFolders(ctx, target.Spec{Key: machine.key}, folders)
	if err != nil {
		return setup, i18n.Errorf("look for databases in its volumes: %w", err)
	}

	setup.ReadOnly = serverFolders(folders, results, q.IsServer)

	return setup, nil
}

// testSetup completes the setup for the container of a test. Of the folders with data, those of the host become
// read-only, and oneOffOptions replaces the others.
func testSetup(
	ctx context.Context, machine machineContainer, q target.OneOff, setup execwire.OneOffSetup, folders []string,
) (execwire.OneOffSetup, error) {
	for _, m := range machine.HostConfig.Mounts {
		if m.Type == mount.TypeBind && slices.Contains(folders, m.Target) {
			setup.ReadOnly = append(setup.ReadOnly, m.Target)
		}
	}

	if q.Image == "" {
		return setup, nil
	}

	previous, err := machine.engine.Config(ctx, machine.Image)
	if err != nil {
		return setup, err
	}

	next, err := machine.engine.Config(ctx, q.Image)
	setup.OldImageEnv = previous.Env
	setup.ImageEnv = next.Env

	return setup, err
}

// runHelper is the execwire.Transport to the container.
func (c machineContainer) runHelper(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
	_, err := c.engine.Shell(ctx, c.ID, Terminal{In: in, Out: out, Err: errOut}, command)
	return err
}

// exportContext returns the variables and the other settings of an instance, as its agent has resolved them.
func (c machineContainer) exportContext(ctx context.Context, instance string) ([]byte, error) {
	session, err := execwire.Open(ctx, c.runHelper, execwire.Request{Mode: execwire.Export, Path: instance})
	if failure, isFailure := errors.AsType[*execwire.Failure](err); isFailure && failure.Code != execwire.ExportFailed {
		return nil, target.ErrOlderContainer
	}
	if err != nil {
		return nil, err
	}

	var exported bytes.Buffer
	_, err = session.Run(strings.NewReader(""), &exported, io.Discard)

	return exported.Bytes(), err
}

// isAnonymousVolume reports whether a mount is a volume that belongs to one container. A machine may have inherited it
// from its predecessor, in which case the mount has its name.
func isAnonymousVolume(m mount.Mount) bool {
	return m.Type == mount.TypeVolume && (m.Source == "" || anonymousVolumeName.MatchString(m.Source))
}

// dataFolders returns the folders in which a one-off container could write to the data of a machine. The folder of the
// project does not count, even if a subfolder of it has data.
func dataFolders(mounts []mount.Mount, owner Owner) (folders []string) {
	for _, m := range mounts {
		isProject := owner.Source != "" && isInside(realPath(projectOf(owner.Source)), realPath(m.Source))
		isDataBind := m.Type == mount.TypeBind && !isProject && !isSystemPath(m.Source)
		isNamedVolume := m.Type == mount.TypeVolume && !isAnonymousVolume(m)
		if !m.ReadOnly && (isDataBind || isNamedVolume) {
			folders = append(folders, m.Target)
		}
	}

	return folders
}

// serverFolders returns the folders that have the files of a database server, according to their search results. For a
// service that is known to be a server, it returns all folders unless the search has found its files.
func serverFolders(folders []string, results []dbscan.Result, isServer bool) (found []string) {
	for k, folder := range folders {
		database := results[k].Database
		if database != "" && (isServer || dbscan.BelongsToServer(path.Base(database))) {
			found = append(found, folder)
		}
	}

	if isServer && len(found) == 0 {
		return folders
	}

	return found
}

// oneOffOptions returns the request that creates a one-off container for a machine. The container has no published
// port, and none of the names, addresses and labels by which requests find the machine.
func oneOffOptions(machine machineContainer, q target.OneOff, readOnly []string) client.ContainerCreateOptions {
	host := *machine.HostConfig
	host.Mounts = oneOffMounts(host.Mounts, readOnly)
	if q.IsTest {
		host.Mounts = withEmptyVolumes(host.Mounts)
	}

	host.PortBindings = nil
	host.PublishAllPorts = false
	host.RestartPolicy = container.RestartPolicy{}
	host.AutoRemove = true
	host.LogConfig = container.LogConfig{Type: "none"}

	helper := execwire.Request{Mode: execwire.OneOff, Path: q.Path, Args: q.Command}.Command()
	helper[0] = machine.Config.Entrypoint[0]

	labels := ownerOf(machine.Config.Labels).labels()
	labels[LabelRole] = roleOneOff
	labels[LabelDeployment] = machine.key.Domain
	labels[LabelApp] = machine.key.App

	const suffixLength = 8
	suffix := "-run-" + strings.ToLower(rand.Text()[:suffixLength])

	return client.ContainerCreateOptions{
		Name:       machine.key.Name(maxNameLength-len(suffix)) + suffix,
		HostConfig: &host,
		Config: &container.Config{
			Image:        cmp.Or(q.Image, machine.Image),
			Entrypoint:   helper,
			Env:          append([]string{pid1.Variable + "=1"}, openFilesEnv(host)...),
			User:         machine.Config.User,
			StopSignal:   machine.Config.StopSignal,
			Healthcheck:  &container.HealthConfig{Test: []string{"NONE"}},
			Labels:       labels,
			OpenStdin:    true,
			StdinOnce:    true,
			AttachStdin:  true,
			AttachStdout: true,
			AttachStderr: true,
		},
	}
}

// oneOffMounts returns the mounts of a machine without the credentials of its agent, and with new anonymous volumes.
func oneOffMounts(mounts []mount.Mount, readOnly []string) (list []mount.Mount) {
	for _, m := range mounts {
		if m.Target == userDataPath || m.Target == brokerlink.Folder {
			continue
		}

		if isAnonymousVolume(m) {
			m.Source = ""
		}

		m.ReadOnly = m.ReadOnly || slices.Contains(readOnly, m.Target)
		list = append(list, m)
	}

	return list
}

// withEmptyVolumes replaces each writable volume among the mounts by a new anonymous one.
func withEmptyVolumes(mounts []mount.Mount) []mount.Mount {
	for n, m := range mounts {
		if m.Type == mount.TypeVolume && !m.ReadOnly {
			mounts[n] = mount.Mount{Type: mount.TypeVolume, Target: m.Target}
		}
	}

	return mounts
}

// runCopy creates and starts a one-off container, and copies its streams until it exits or ctx is canceled.
func (c machineContainer) runCopy(ctx context.Context, request client.ContainerCreateOptions, t Terminal) error {
	e := c.engine
	created, err := e.createContainer(ctx, request)
	if err != nil {
		return i18n.Errorf("create the container: %w", err)
	}

	isStarted := false
	defer func() { e.removeOneOff(context.WithoutCancel(ctx), created.ID, isStarted) }()

	if err := c.completeCopy(ctx, created.ID); err != nil {
		return err
	}

	streams, err := e.api.ContainerAttach(ctx, created.ID, client.ContainerAttachOptions{
		Stream: true, Stdin: true, Stdout: true, Stderr: true,
	})
	if err != nil {
		return err
	}
	defer streams.Close()

	stop := context.AfterFunc(ctx, streams.Close)
	defer stop()

	if _, err := e.api.ContainerStart(ctx, created.ID, client.ContainerStartOptions{}); err != nil {
		return i18n.Errorf("start the container: %w", err)
	}

	isStarted = true

	// This goroutine stops with the input or the container, because a read from a client cannot be cancelled.
	go func() {
		_, _ = io.Copy(streams.Conn, t.In)
		_ = streams.CloseWrite()
	}()

	_, err = stdcopy.StdCopy(t.Out, t.Err, streams.Reader)
	if ctx.Err() != nil {
		return ctx.Err()
	}

	return err
}

// completeCopy gives a new one-off container the additional networks of the machine, and the program of its agent if
// that is not mounted.
func (c machineContainer) completeCopy(ctx context.Context, id string) error {
	api := c.engine.api
	for name := range c.NetworkSettings.Networks {
		if mode := c.HostConfig.NetworkMode; !mode.IsUserDefined() || name == mode.NetworkName() {
			continue
		}

		if _, err := api.NetworkConnect(ctx, name, client.NetworkConnectOptions{Container: id}); err != nil {
			return i18n.Errorf("connect the container to the network %s: %w", name, err)
		}
	}

	agent := c.Config.Entrypoint[0]
	if slices.ContainsFunc(c.HostConfig.Mounts, func(m mount.Mount) bool { return m.Target == agent }) {
		return nil
	}

	// A read-only container has a volume at the folder of the agent, and accepts files only there.
	source, destination := imageAgentFolder, "/"
	if c.HostConfig.ReadonlyRootfs {
		source, destination = agent, imageAgentFolder
	}

	archive, err := api.CopyFromContainer(ctx, c.ID, client.CopyFromContainerOptions{SourcePath: source})
	if err != nil {
		return err
	}
	defer archive.Content.Close()

	_, err = api.CopyToContainer(ctx, id, client.CopyToContainerOptions{
		DestinationPath: destination, Content: archive.Content,
	})

	return err
}

// removeOneOff makes sure that a one-off container is gone. If it was started, its program first gets time to exit.
func (e *Engine) removeOneOff(ctx context.Context, id string, isStarted bool) {
	if isStarted && e.awaitAutoRemoval(ctx, id) == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, oneOffExitTimeout)
	defer cancel()

	_ = e.removeWithVolumes(ctx, id) // RemoveOneOffs finds what is left.
}

// awaitAutoRemoval waits until the engine has removed a container, for at most oneOffExitTimeout.
func (e *Engine) awaitAutoRemoval(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, oneOffExitTimeout)
	defer cancel()

	wait := e.api.ContainerWait(ctx, id, client.ContainerWaitOptions{Condition: container.WaitConditionRemoved})
	select {
	case <-wait.Result:
		return nil
	case err := <-wait.Error:
		return ignoreNotFound(err)
	}
}

// RemoveOneOffs removes the one-off containers of a deployment, or only those of one application if app is not empty.
func (e *Engine) RemoveOneOffs(ctx context.Context, deployment, app string) error {
	filters := client.Filters{}.Add("label", LabelDeployment+"="+deployment, LabelRole+"="+roleOneOff)
	if app != "" {
		filters = filters.Add("label", LabelApp+"="+app)
	}

	found, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return i18n.Errorf("look for the containers of %s: %w", deployment, err)
	}

	for _, c := range found.Items {
		err := ignoreNotFound(e.removeWithVolumes(ctx, c.ID))
		if isConflict(err) { // The engine is already removing it.
			err = e.awaitAutoRemoval(ctx, c.ID)
		}

		if err != nil {
			return i18n.Errorf("remove the container %s: %w", containerName(c), err)
		}
	}

	return nil
}

// isOneOffOf reports whether a container runs a one-off command of a deployment.
func isOneOffOf(c container.Summary, deployment string) bool {
	return c.Labels[LabelRole] == roleOneOff && c.Labels[LabelDeployment] == deployment
}
