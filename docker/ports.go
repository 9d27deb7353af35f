package docker

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/hostport"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// labelPorts holds the published ports of a machine, because an engine lists only the ports of running containers.
const labelPorts = "rbc.ports"

// labelHeld holds the program.HeldPorts of a machine.
const labelHeld = "rbc.held"

// publishPorts adds the published ports to the request for a container.
func (s machineSettings) publishPorts(c *container.Config, bindings network.PortMap) {
	var held program.HeldPorts
	if text := s.env[program.HeldVariable]; text != "" && s.env[program.LabVariable] == "true" {
		held = program.ParseHeldPorts(text)
		c.Labels[labelHeld] = text
	}

	for _, p := range s.ports {
		c.Labels[labelPorts] += p.labelItem()
		if heldPort, ok := held[p.port.Num()]; ok && p.port.Proto() == network.TCP {
			p.port, _ = network.PortFrom(heldPort, network.TCP) // it is valid
		}
		c.ExposedPorts[p.port] = struct{}{}
		bindings[p.port] = append(bindings[p.port], p.binding)
	}
}

// programPort returns the port of the program to which a published port of a container finally leads.
func programPort(labels map[string]string, port uint16) uint16 {
	return program.ParseHeldPorts(labels[labelHeld]).Target(port)
}

// WithPorts sets the store in which the handler records the host ports of machines.
func (h *Handler) WithPorts(store hostport.Store) *Handler {
	h.ports = store
	return h
}

// HostPorts returns what is known about the ports of the engine's host, from the view of one application of a
// deployment.
func (h *Handler) HostPorts(ctx context.Context, domain, app string) (hostport.Host, error) {
	e, err := h.engineAt(ctx, "")
	if err != nil {
		return hostport.Host{}, err
	}
	return h.hostPorts(ctx, e, target.Key{Domain: domain, App: app})
}

// ChoosePorts calls choose with the result of HostPorts. If choose finds an open port that belongs to no container, it
// is called once more with fresh data, because the engine opens the ports of a starting container before it lists that
// container as running.
func (h *Handler) ChoosePorts(
	ctx context.Context, domain, app string, choose func(hostport.Host) []hostport.Choice,
) ([]hostport.Choice, error) {
	e, err := h.engineAt(ctx, "")
	if err != nil {
		return nil, err
	}

	key := target.Key{Domain: domain, App: app}
	host, err := h.hostPorts(ctx, e, key)
	if err != nil {
		return nil, err
	}

	hasUnknownHolder := false
	listens := host.Listens
	host.Listens = func(p model.PublishedPort) bool {
		open := listens(p)
		hasUnknownHolder = hasUnknownHolder || open

		return open
	}

	if choices := choose(host); !hasUnknownHolder {
		return choices, nil
	}

	if err := e.awaitStarts(ctx); err != nil {
		return nil, err
	}
	if host, err = h.hostPorts(ctx, e, key); err != nil {
		return nil, err
	}

	return choose(host), nil
}

// awaitStarts returns when the engine has finished starting or removing the machines that publish ports. An inspection
// waits for that, see TakenPort.
func (e *Engine) awaitStarts(ctx context.Context) error {
	found, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return err
	}

	for _, c := range found.Items {
		if c.Labels[labelPorts] == "" || phaseByState[c.State] == target.Running {
			continue
		}
		if _, err := e.api.ContainerInspect(ctx, c.ID, client.ContainerInspectOptions{}); ignoreNotFound(err) != nil {
			return err
		}
	}

	return nil
}

// hostPorts is like HostPorts, for the application of k on the given engine.
func (h *Handler) hostPorts(ctx context.Context, e *Engine, k target.Key) (hostport.Host, error) {
	isLocal := hostport.OnThisHost(e.host)
	viewer := h.owner(k.App)
	host := hostport.Host{
		Kept:     h.ports.Kept(k.Domain, k.App),
		Reserved: h.ports.Reserved(),
		Listens:  func(p model.PublishedPort) bool { return isLocal && hostport.Listens(p) },
	}

	found, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true})
	for _, c := range found.Items {
		host.Holders = append(host.Holders, portHolders(c, k, viewer)...)
	}

	return host, err
}

// TakenPort says which port keeps a stopped machine from starting, or returns "" if none does. An engine cannot change
// the ports of a container.
func (h *Handler) TakenPort(ctx context.Context, spec target.Spec) (i18n.Text, error) {
	cfg, _ := h.parseSettings(spec.Properties) // Check reports errors
	if len(cfg.ports) == 0 {
		return "", nil
	}

	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return "", err
	}

	host, err := h.hostPorts(ctx, e, spec.Key)
	blocker := host.Blocker(spec.Key.Scope)
	if err != nil || blocker == nil {
		return "", err
	}

	// The machine itself may have opened the port since the containers were listed. An inspection waits for a start to
	// finish, because both lock the container (moby, daemon/start.go and inspect.go).
	machine, err := e.inspectMachine(ctx, spec.Key)
	if err != nil || machine.State.Status != container.StateExited {
		return "", ignoreNotFound(err)
	}

	return i18n.Textf("its port %d is in use by %s", blocker.Host, blocker.Name), nil
}

// portHolders returns the host ports that a container holds, described from the view of the application of k.
func portHolders(c container.Summary, k target.Key, viewer Owner) (list []hostport.Holder) {
	holder := hostport.Holder{Stopped: phaseByState[c.State] != target.Running}
	switch key, isMachine := target.KeyOf(c.Labels); {
	case !isMachine:
		holder.Name = i18n.Textf("the container %s", strings.TrimPrefix(strings.Join(c.Names, ","), "/"))
	case key.Domain == k.Domain && key.App == k.App:
		holder.Name = i18n.Raw(key.Scope)
		holder.Path = key.Scope
	default:
		owner := ownerOf(c.Labels)
		holder.Name = owner.describe(key, viewer)
		isSameProject := owner.ID == viewer.ID && owner.Source == viewer.Source
		holder.Sibling = key.App == k.App && (owner.ID == "" || isSameProject)
	}

	for _, p := range c.Ports {
		if p.PublicPort != 0 {
			holder.PublishedPort = model.PublishedPort{
				Address:  cmp.Or(p.IP, netip.IPv4Unspecified()),
				Protocol: p.Type,
				Host:     p.PublicPort,
				Machine:  programPort(c.Labels, p.PrivatePort),
			}
			list = append(list, holder)
		}
	}

	for item := range strings.FieldsSeq(c.Labels[labelPorts]) {
		if p, err := model.ParsePublishedPort(item); err == nil && holder.Stopped {
			holder.PublishedPort = p
			list = append(list, holder)
		}
	}

	return list
}

// labelItem returns the entry for the port in labelPorts, or "" if the engine chooses the host port.
func (p publishedPort) labelItem() string {
	if p.binding.HostPort == "" {
		return ""
	}
	return fmt.Sprintf("%s:%s:%s ", p.binding.HostIP, p.binding.HostPort, p.port)
}

// assignPorts sets the host ports for a new machine. refused lists the ports that the engine could not open. A port
// that the plan has chosen is not probed again, because the virtual machine of an engine may still forward it for the
// machine that was just removed.
func (h *Handler) assignPorts(
	ctx context.Context, e *Engine, k target.Key, ports []publishedPort, refused []uint16,
) error {
	taken := slices.Clone(refused)
	for i, p := range ports {
		r := hostport.Request{Path: k.Scope, PublishedPort: p.declared}
		if r.Host == 0 {
			continue
		}

		kept := h.ports.Kept(k.Domain, k.App)
		port := kept.PortOf(r)
		if slices.Contains(refused, port) && kept.Opened(r) { // only a plan may move it
			return &target.Error{
				Op:     i18n.Key("create the machine"),
				Target: Name,
				Scope:  k.Scope,
				Class:  target.Conflict,
				Err:    i18n.Errorf("port %s of this host is in use", strconv.Itoa(int(port))),
				Fix:    "stop the program that uses it, or deploy with --free-ports, which changes the address",
			}
		}

		if port == 0 && r.IsFixed() {
			continue
		}

		if port == 0 || slices.Contains(refused, port) {
			var err error
			if port, err = h.choosePort(ctx, e, k, r, taken); err != nil {
				return err
			}
		}

		ports[i].binding.HostPort = strconv.Itoa(int(port))
		ports[i].isAssigned = true
		taken = append(taken, port) // the next item may have the same range
	}

	return nil
}

// choosePort chooses and records a host port, if no plan has chosen one or the chosen port has been taken since. A
// fixed port only gets here if a plan has allowed it to move.
func (h *Handler) choosePort(
	ctx context.Context, e *Engine, k target.Key, r hostport.Request, refused []uint16,
) (uint16, error) {
	host, err := h.hostPorts(ctx, e, k)
	if err != nil {
		return 0, err
	}

	listens := host.Listens
	host.Listens = func(p model.PublishedPort) bool { return slices.Contains(refused, p.Host) || listens(p) }

	c := host.Choose([]hostport.Request{r}, func(hostport.Holder) bool { return r.IsFixed() })[0]
	c.Movable = true
	if c.Port == 0 {
		return 0, &target.Error{
			Op:     i18n.Key("create the machine"),
			Target: Name,
			Scope:  k.Scope,
			Class:  target.Conflict,
			Err:    i18n.Errorf(c.Refusal()),
			Fix:    portAdvice,
		}
	}

	if c.Busy != nil {
		h.progress.report(c.Note())
	}

	return c.Port, h.ports.Keep(k.Domain, k.App, []hostport.Choice{c})
}

// movablePort returns the port that the engine could not open, if the machine may get another port instead. Otherwise
// it returns 0.
func movablePort(err error, ports []publishedPort) uint16 {
	busy := takenPort(err)
	for _, p := range ports {
		isMovable := p.declared.HostLast != 0 || p.isAssigned
		if p.binding.HostPort == strconv.Itoa(int(busy)) && isMovable {
			return busy
		}
	}
	return 0
}
