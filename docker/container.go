package docker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secretenv"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// These are paths inside a machine.
const (
	agentFolder  = "/usr/local/bin"
	userDataPath = "/etc/roboconf-agent/user-data"
	agentData    = "/var/lib/roboconf-agent"
)

// maxRestarts is how often the engine restarts a crashed agent. An agent that a user killed is not restarted.
const restarts = 5

// nameLimit is the maximum length of a host name.
const nameLimit = 63

// Create creates and starts the container of a machine, with its labels and user data. If the container already exists,
// it is returned unchanged.
func (h *Handler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	m, err := h.create(ctx, s)
	return m, failure("create the machine", s, err)
}

func (h *Handler) create(ctx context.Context, s target.Spec) (target.Machine, error) {
	none := target.Machine{Key: s.Key}

	with, r := h.read(s.Properties)
	if err := r.Err("create the machine", s.Key.Scope); err != nil {
		return none, err
	}

	if s.SurgeOf != "" && with.runsImage() {
		with = with.asTemporaryCopy()
	}

	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return none, err
	}

	if there, err := e.machine(ctx, s.Key); err == nil || !absent(err) {
		return there.seen(ctx, with), err
	}

	tag, err := h.prepare(ctx, e, s, &with)
	if err != nil {
		return none, err
	}

	// A port may be taken at any time, even by a program that only the engine sees. The loop then tries another port.
	for refused := []uint16(nil); ; {
		if err := h.assignPorts(ctx, e, s.Key, with.ports, refused); err != nil {
			return none, err
		}

		m, err := h.launch(ctx, e, s, with, tag)
		port := movablePort(err, with.ports)
		if port == 0 || m.ID == "" {
			return m, err
		}

		if err := e.remove(ctx, m.ID); err != nil { // it has never run
			return m, err
		}

		refused = append(refused, port)
	}
}

// createAndStart creates the container of a machine and starts it.
func (h *Handler) launch(
	ctx context.Context, e *Engine, s target.Spec, with settings, tag string,
) (target.Machine, error) {
	none := target.Machine{Key: s.Key}

	made := h.createFor(ctx, e, s, with, tag)
	if made != nil && !conflicts(made) {
		// If the user data file is gone, another process is destroying the machine.
		if _, err := os.Stat(with.told); with.told != "" && errors.Is(err, fs.ErrNotExist) {
			return none, &target.Error{
				Op:     i18n.Key("create the machine"),
				Target: Name,
				Scope:  s.Key.Scope,
				Class:  target.Conflict,
				Retry:  true,
				Err:    made,
			}
		}

		return none, made
	}

	there, err := e.machine(ctx, s.Key)
	if absent(err) && made != nil {
		// Another process is creating the container. Its name is reserved, but it is not visible yet.
		return none, made
	}

	if err == nil && there.State.Status == container.StateCreated {
		if err = h.start(ctx, e, there, with, s.UserData); err == nil {
			there, err = e.machine(ctx, s.Key)
		}
	}

	return there.seen(ctx, with), err
}

// prepareMachine provides what the container of a machine needs: its image, address, user data file and volumes. It
// completes cfg with them, and returns the name of the image.
func (h *Handler) prepare(ctx context.Context, e *Engine, s target.Spec, with *settings) (tag string, err error) {
	if with.agent != "" {
		with.agent, err = agentPath(with.agent)
		if err != nil {
			return "", err
		}
	}

	if tag, err = h.imageFor(ctx, e, s.Key.Domain, *with); err != nil {
		return "", err
	}

	if h.lasting {
		makeLasting(&with.options)
	}
	if with.runsImage() || h.lasting {
		with.address, err = h.fixedAddress(ctx, e, with.network, s.Key)
	}
	if !with.runsImage() && err == nil {
		with.borrows, err = e.borrows(ctx, tag)
	}

	if err != nil {
		return "", err
	}

	with.alone = with.borrows // the mounted programs would hide the engine's init process

	with.told, err = h.createUserDataFile(ctx, e, s)
	if err != nil {
		return "", err
	}

	with.owner = h.owner(s.Key.App)
	own, err := e.keepAll(ctx, volumeOwner(s, *with), with.owner, with.volumes)
	if err != nil {
		return "", err
	}

	others, err := e.mounts(ctx, s.Key, with.owner, with.mounts)
	own = slices.Concat(own, others, with.snapshotMounts())
	with.options.Mounts = append(own, h.inheritedVolumes(s.Key, own)...)

	return tag, err
}

// createMachineContainer creates the container of a machine. If the engine has no init process, it tries again without
// one.
func (h *Handler) createFor(ctx context.Context, e *Engine, s target.Spec, with settings, tag string) error {
	if slices.ContainsFunc(with.mounts, func(v image.Volume) bool { return v.Kind == image.Named }) {
		h.filling.Lock()
		defer h.filling.Unlock()
	}

	h.step("create the container")

	wanted := with.platform
	if with.image.On != nil { // packages are installed for one platform only
		wanted = ""
	}

	platform, err := e.containerPlatform(ctx, tag, wanted)
	if err != nil {
		return err
	}

	create := func() error {
		request := with.container(s, tag, e.shows(ctx))
		request.Platform = platform
		_, err := e.createContainer(ctx, request)
		return err
	}

	err = create()
	if lacksInit(err) {
		with.alone = true
		err = create()
	}

	return err
}

// createContainer creates a container. An engine continues a creation whose request is cancelled, so after a
// cancellation this function still waits a while for the result. The caller can then find the container and remove it.
func (e *Engine) createContainer(
	ctx context.Context, o client.ContainerCreateOptions,
) (client.ContainerCreateResult, error) {
	if err := ctx.Err(); err != nil {
		return client.ContainerCreateResult{}, err
	}

	whole, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(connectTimeout*6, abort) })()

	return e.api.ContainerCreate(whole, o)
}

// createOptions returns the request that creates the container of a machine. canMount says whether the engine can mount
// files of this host.
func (s settings) container(m target.Spec, tag string, near bool) client.ContainerCreateOptions {
	k := m.Key
	o := client.ContainerCreateOptions{Name: k.Name(nameLimit), Config: &container.Config{
		Image:        tag,
		Hostname:     cmp.Or(s.hostname, k.Name(nameLimit)),
		Env:          s.environment(k, m.Secrets),
		Labels:       map[string]string{},
		ExposedPorts: network.PortSet{},
		User:         "root",
	}}

	maps.Copy(o.Config.Labels, s.labels)
	maps.Copy(o.Config.Labels, s.owner.labels())
	maps.Copy(o.Config.Labels, m.Labels())
	o.Config.Labels[LabelRole] = "machine"
	o.Config.Labels[LabelDeployment] = k.Domain
	if m.SurgeOf != "" && s.runsImage() {
		o.Config.Labels[labelSurgeOf] = m.SurgeOf
	}

	host := s.options
	host.NetworkMode = container.NetworkMode(s.network)
	host.PortBindings = network.PortMap{}

	if host.Init == nil || s.alone {
		host.Init = new(!s.alone) // an init process is needed for processes that recipes leave behind
	}

	if host.RestartPolicy.Name == "" {
		host.RestartPolicy = container.RestartPolicy{
			Name:              container.RestartPolicyOnFailure,
			MaximumRetryCount: restarts,
		}
	}

	s.publishPorts(o.Config, host.PortBindings)

	if s.borrows {
		host.Mounts = append(slices.Clip(host.Mounts), programMounts()...)
	}

	if s.agent != "" {
		o.Config.Entrypoint = append([]string{s.inside()}, s.args...)
		o.Config.Cmd = nil
		switch {
		case s.alone:
			o.Config.Entrypoint = append([]string{"sh", "-c", parent, "sh"}, o.Config.Entrypoint...)
		case s.recipes == really && s.image.ofHost(): // bash keeps variables with any name
			o.Config.Entrypoint = append([]string{"bash", "--norc", "-c", parent, "bash"}, o.Config.Entrypoint...)
		}

		if near {
			host.Mounts = append(slices.Clip(host.Mounts), mount.Mount{
				Type:     mount.TypeBind,
				Source:   s.agent,
				Target:   s.inside(),
				ReadOnly: true,
			})
		}
	}

	if s.told != "" {
		host.Mounts = append(slices.Clip(host.Mounts), mount.Mount{
			Type:     mount.TypeBind,
			Source:   s.told,
			Target:   userDataPath,
			ReadOnly: true,
		})
	}

	if mode := host.NetworkMode; mode.IsUserDefined() {
		o.NetworkingConfig = &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{
			s.network: endpoint(append([]string{alias(k)}, s.aliases...), s.address),
		}}
	}

	o.HostConfig = &host

	if s.runsImage() {
		s.adaptToImage(&o, k)
		if host.ReadonlyRootfs && !near {
			for _, folder := range copiedFolders {
				host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeVolume, Target: folder})
			}
		}
	}

	return o
}

// endpointSettings describes a container in its network. If address is zero, the engine chooses one.
func endpoint(names []string, address netip.Addr) *network.EndpointSettings {
	end := &network.EndpointSettings{Aliases: names}
	if address.IsValid() {
		end.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: address}
	}
	return end
}

// initScript is the init process of a machine if the engine has none. It forwards SIGTERM to the agent and reaps
// processes that have exited. Otherwise a stopped server would stay in the process list as a zombie, and its recipe
// would wait forever. While the machine has services, the script restarts a failed agent, because the services would
// stop with the container.
const parent = `trap 'over=1; test -z "$agent" || kill -TERM $agent' TERM
while :; do
"$@" & agent=$!
test -z "$over" || kill -TERM $agent # the signal came before the agent had a number
while wait $agent; code=$?; kill -0 $agent 2>/dev/null; do :; done
wait $agent; last=$? # a signal may have ended the first wait just when the agent ended: then its exit code is still there
test $last = 127 || code=$last
test -z "$over" && test $code != 0 && ls ` + agentData + `/services/*/service.json >/dev/null 2>&1 || exit $code
agent=; sleep 1
test -z "$over" || exit $code
done`

// lacksInit reports whether err says that the engine has no init process for containers. Podman ships its init process
// in a separate package.
func lacksInit(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "container-init") || strings.Contains(err.Error(), "catatonit"))
}

// agentPathInMachine returns the path of the agent's program inside a machine. The file name is kept, because some
// programs depend on it.
func (s settings) inside() string {
	if s.runsImage() {
		return path.Join(imageAgentFolder, path.Base(s.agent))
	}
	if s.borrows { // the usual folder is mounted from the host, so nothing can be mounted there
		return path.Join("/opt", path.Base(s.agent))
	}

	return path.Join(agentFolder, path.Base(s.agent))
}

// networkAlias returns the name under which other machines of the network reach a machine, which is the name of its
// instance.
func alias(k target.Key) string { return path.Base(k.Scope) }

// environment returns the environment variables of the agent (TG-52).
func (s settings) environment(k target.Key, secrets []string) []string {
	words := strings.NewReplacer("<application-name>", k.App,
		"<scoped-instance-path>", k.Scope, "<scoped-messaging_type>", "rabbitmq")

	list := []string{
		"AGENT_PARAMETERS=file:" + userDataPath,
		"ROBOCONF_AGENT_PARAMETERS=file://" + userDataPath, "ROBOCONF_AGENT_DATA=" + agentData,
		fmt.Sprintf("ROBOCONF_AGENT_SIMULATE_PLUGINS=%t", s.recipes != really),
	}

	if s.borrows { // no package can be installed
		list = append(list, "ROBOCONF_SHARED_HOST=true")
	}

	own := map[string]string{}
	for name, value := range s.env {
		own[name] = words.Replace(value)
	}

	secretenv.Mark(own, secrets)

	for name, value := range own {
		list = append(list, name+"="+value)
	}

	slices.Sort(list)
	return list
}

// machineContainer is the container of a machine, in the state in which the engine last reported it.
type inspected struct {
	container.InspectResponse
	engine *Engine
	key    target.Key
}

// inspectMachine returns the container of the machine with key k. If a container has that name but other labels, it
// returns a conflict error.
func (e *Engine) machine(ctx context.Context, k target.Key) (inspected, error) {
	there := inspected{engine: e, key: k}

	got, err := e.api.ContainerInspect(ctx, k.Name(nameLimit), client.ContainerInspectOptions{})
	if err != nil {
		return there, err
	}

	if found, ours := target.KeyOf(got.Container.Config.Labels); !ours || found != k {
		return there, &target.Error{
			Op:     i18n.Key("inspect the machine"),
			Target: Name,
			Scope:  k.Scope,
			Class:  target.Conflict,
			Err:    i18n.Errorf("the container %s belongs to something else", k.Name(nameLimit)),
			Fix:    "remove it, or rename it",
		}
	}

	there.InspectResponse = got.Container
	return there, nil
}

// inspectSettledMachine is like inspectMachine, for callers that rely on a "not found" error. While an engine creates a
// container, it lists the container but cannot inspect or remove it yet (moby, daemon/create.go: the container is
// registered last). Such a container is not absent, because it exists a moment later, even if the client that requested
// it has died.
func (e *Engine) settled(ctx context.Context, k target.Key) (inspected, error) {
	there, err := e.machine(ctx, k)
	if !absent(err) {
		return there, err
	}

	name := k.Name(nameLimit)
	listed, unlisted := e.api.ContainerList(ctx, client.ContainerListOptions{
		All:     true,
		Filters: client.Filters{}.Add("name", "^/"+name+"$"),
	})
	if unlisted != nil {
		return there, unlisted
	}

	if slices.ContainsFunc(listed.Items, func(c container.Summary) bool { return slices.Contains(c.Names, "/"+name) }) {
		return there, &target.Error{
			Op:     i18n.Key("inspect the machine"),
			Target: Name,
			Scope:  k.Scope,
			Class:  target.Conflict,
			Retry:  true,
			Err:    i18n.Errorf("the engine is still creating the container %s", name),
		}
	}

	return there, err
}

// toMachine converts the container to a target.Machine.
func (i inspected) seen(ctx context.Context, with settings) target.Machine {
	m := target.Machine{Key: i.key, ID: i.ID}

	if i.State == nil {
		return m
	}

	m.Phase = phases[i.State.Status]

	if i.NetworkSettings != nil {
		m.Address = address(i.NetworkSettings.Networks, with.network)
	}

	switch i.State.Status {
	case container.StatePaused:
		m.Reason = target.Suspended

	case container.StateRestarting, container.StateExited:
		m.Reason = fmt.Sprintf("its agent ended with exit code %d", i.State.ExitCode)
		if i.State.OOMKilled {
			m.Reason = "it ran out of memory"
		}

		if words := i.engine.lastLine(ctx, i.ID); words != "" {
			m.Reason += "; its last output: " + words
		}

		if i.State.Status == container.StateExited && i.RestartCount >= restarts {
			m.Phase = target.Failing
		}
	}

	return m
}

// startMachine writes the user data for the agent, restores the data of the previous machine into a new container, and
// starts the container. If userData is empty, the user data were written before.
func (h *Handler) start(ctx context.Context, e *Engine, there inspected, with settings, userData string) error {
	var files []file
	shown := slices.IndexFunc(there.Mounts, func(m container.MountPoint) bool { return m.Destination == userDataPath })
	switch {
	case userData == "":
		// The user data were written before.
	case shown >= 0:
		h.step("write the user data")
		if err := os.WriteFile(there.Mounts[shown].Source, []byte(userData), 0o600); err != nil {
			return i18n.Errorf("write the user data: %w", err)
		}
	default:
		files = append(files, file{userDataPath, 0o600, strings.NewReader(userData), int64(len(userData))})
	}

	if with.agent != "" && !e.shows(ctx) && there.State.Status == container.StateCreated {
		agent, open, err := openProgram(with.agent, with.inside())
		if err != nil {
			return i18n.Errorf("%w: %w", errNoAgent, err)
		}
		defer open.Close()
		files = append(files, agent)
	}

	if len(files) > 0 {
		h.step("write the user data")
		if err := there.put(ctx, files); err != nil {
			return err
		}
	}

	defer h.lockWritten(there)()

	if err := h.checkSoleWriter(ctx, e, there.key, with); err != nil {
		return err
	}

	restored := false
	if there.State.Status == container.StateCreated {
		var err error
		restored, err = h.restoreWritten(ctx, there)
		if err = errors.Join(err, h.restoreData(ctx, there)); err != nil {
			return i18n.Errorf("restore the data of the machine that it replaces: %w", err)
		}
	}

	h.step("start the container")

	if _, err := e.api.ContainerStart(ctx, there.ID, client.ContainerStartOptions{}); err != nil {
		return err
	}

	h.forgetPredecessor(there.key)

	var err error
	if k := there.key; h.owner(k.App).Environment != "" {
		err = h.ports.MarkOpened(k.Domain, k.App, k.Scope)
	}

	if restored {
		err = errors.Join(err, e.RemoveVolume(ctx, writtenVolume.volume(there.key)))
	}

	return err
}

// Observe implements target.Handler (TG-110). If the engine does not answer, the machine is Unknown with an error,
// never Absent (TG-112).
func (h *Handler) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	with, _ := h.read(s.Properties) // only the endpoint and the network are needed
	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return target.Machine{Key: s.Key, ID: s.ID}, failure("inspect the machine", s, err)
	}

	there, err := e.settled(ctx, s.Key)
	switch {
	case absent(err):
		return target.Machine{Key: s.Key, Phase: target.Absent}, nil
	case err != nil:
		return target.Machine{Key: s.Key, ID: s.ID}, failure("inspect the machine", s, err)
	}

	return there.seen(ctx, with), nil
}

// Advance implements target.Handler (TG-110). It starts a container that does not run.
func (h *Handler) Advance(
	ctx context.Context, s target.Spec, _ target.Machine,
) (done bool, again time.Duration, err error) {
	done, err = h.advance(ctx, s)
	return done, 50 * time.Millisecond, failure("advance the machine", s, err)
}

func (h *Handler) advance(ctx context.Context, s target.Spec) (bool, error) {
	with, _ := h.read(s.Properties) // they were validated at creation
	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return false, err
	}

	there, err := e.machine(ctx, s.Key)
	if err != nil {
		return false, err
	}

	switch there.State.Status {
	case container.StateRunning, container.StatePaused:
		return true, nil
	case container.StateCreated, container.StateExited:
		return false, h.start(ctx, e, there, with, s.UserData)
	}

	return false, nil
}

// Destroy removes the container with its volumes. It succeeds if the container does not exist.
func (h *Handler) Destroy(ctx context.Context, s target.Spec) error {
	with, _ := h.read(s.Properties) // a wrong property must not prevent the removal
	return failure("destroy the machine", s, h.destroy(ctx, with, s.Key))
}

func (h *Handler) destroy(ctx context.Context, with settings, k target.Key) error {
	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return err
	}

	there, err := e.settled(ctx, k)
	if err == nil {
		err = h.retire(ctx, there)
	}

	if err != nil && !absent(err) {
		return err
	}
	if h.sharedDir == "" {
		return nil
	}

	if err := os.Remove(h.userDataFile(k)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return nil
}

// userDataFile returns the path of the file with the user data of a machine.
func (h *Handler) userDataFile(k target.Key) string {
	return filepath.Join(h.sharedDir, k.Name(nameLimit))
}

// createUserDataFile creates an empty file for the user data of a machine, and returns its path. It returns "" if the
// engine cannot mount the file into a container.
func (h *Handler) createUserDataFile(ctx context.Context, e *Engine, s target.Spec) (string, error) {
	if h.sharedDir == "" || s.UserData == "" {
		return "", nil
	}
	if !e.shows(ctx) || e.renames(ctx) {
		return "", nil
	}

	name := h.userDataFile(s.Key)
	err := os.MkdirAll(h.sharedDir, 0o700)
	if err == nil {
		err = os.WriteFile(name, nil, 0o600)
	}

	if err != nil {
		return "", i18n.Errorf("create the file for the user data: %w", err)
	}

	return name, nil
}

// remove removes a container with its anonymous volumes.
func (e *Engine) remove(ctx context.Context, id string) error {
	return e.removeContainer(ctx, id, true)
}

// removeContainer removes a container. It removes only one at a time, because engines miscount the containers of a
// network when several leave it at the same time, and then never delete the network.
func (e *Engine) removeContainer(ctx context.Context, id string, volumes bool) error {
	e.leaving.Lock()
	defer e.leaving.Unlock()
	_, err := e.api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: volumes})
	return err
}

// lastLogLine returns the last line that a container printed, which usually says why it exited.
func (e *Engine) lastLine(ctx context.Context, id string) string {
	logs, err := e.api.ContainerLogs(ctx, id, client.ContainerLogsOptions{
		ShowStdout: true,
		ShowStderr: true,
		Tail:       "1",
	})
	if err != nil {
		return ""
	}
	defer logs.Close()

	text, _, _ := strings.Cut(strings.TrimSpace(readable(logs)), "\n")
	if maximum := 200; len(text) > maximum {
		text = strings.ToValidUTF8(text[:maximum], "")
	}

	return string(bytes.ToValidUTF8([]byte(text), []byte("?")))
}

var errNoAgent = i18n.Errorf("the agent's program cannot be used")
