package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/javaprops"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/embedded"
	"github.com/roboconf/workbench/runtime/target/local"
)

// The kinds of machines.
const (
	Processes  = "processes"
	Containers = "containers"
)

// infrastructure runs the machines of a deployment.
type infrastructure interface {
	// open creates what machines share. It returns the address of this host that they reach, otherwise the reason why they reach none.
	open(ctx context.Context) (here netip.Addr, apart string, err error)
	handler() target.Handler
	// properties returns the properties of a target or a machine, whose own ones are those of the model. A model cannot choose the location of
	// machines or the program of their agent, because that would run on this host.
	properties(agent []string, recipes string, m manager.Machine) map[string]string
	// targets returns the properties of all targets, to find machines.
	targets(recipes string) []map[string]string
	// missing returns what must be prepared once before the machines of an application are created, as text.
	missing(ctx context.Context, t *template.Template) ([]string, error)
	// shell runs a program on a machine.
	shell(ctx context.Context, m existing, t docker.Terminal, command []string) (exit int, err error)
	// close closes the connections. Machines keep running.
	close()
	// remove removes what machines shared, after their end.
	remove(ctx context.Context) error
}

// infrastructure returns what runs the machines of this deployment. progress receives progress; it may be nil.
func (f Record) infrastructure(progress func(string)) infrastructure {
	switch f.Machines {
	case Hosts:
		return &sshHosts{target: f.Target, machines: embedded.New(), agents: f.otherAgents()}
	case Cloud:
		c := newCloud(f.Target, f.containersBeside(progress))
		c.agents = f.otherAgents()
		return c
	case Containers:
		return &containerHost{deployment: f.Domain, engines: f.Engines(), machines: docker.NewHandler(f.Engines(), progress).WithSharedDir(f.MachinesDir())}
	}
	return &localHost{dir: f.MachinesDir()}
}

// Engines returns where the container engine of this deployment is: the one that has its machines, whatever the environment of this process says.
func (f Record) Engines() docker.Discovery {
	s := docker.HostDiscovery()
	s.Known = f.Engine
	return s
}

// chooseEngine stores which engine has the machines, before it has any, so that other terminals find them there.
func (s *Running) chooseEngine(ctx context.Context) error {
	if s.Machines != Containers {
		return nil
	}
	s.Engine = cmp.Or(s.Engine, s.Target[EndpointKey])
	e, err := docker.Connect(ctx, s.Engines(), "")
	if err != nil {
		return fmt.Errorf("run machines as containers: %w; --machines processes does without", err)
	}
	s.Engine = e.Host()
	return errors.Join(s.save(), e.Close())
}

// defaultMachines returns Containers if a container engine answers, otherwise Processes.
func defaultMachines(ctx context.Context, progress func(string)) string {
	e, err := docker.Connect(ctx, docker.HostDiscovery(), "")
	if err == nil {
		_ = e.Close() // it only had to answer
		return Containers
	}
	if progress != nil {
		progress("machines are processes of this host: " + err.Error())
	}
	return Processes
}

// localHost runs each machine as a process of this host, in its own folder.
type localHost struct{ dir string }

func (h *localHost) open(context.Context) (netip.Addr, string, error) {
	return netip.MustParseAddr("127.0.0.1"), "", nil
}

func (h *localHost) machines() *local.Handler {
	resolve := func(text string) (string, []string, error) { return secret.Resolve(text, ownSecret) }
	return local.New(local.Options{Root: h.dir, Resolve: resolve})
}

func (h *localHost) handler() target.Handler      { return h.machines() }
func (h *localHost) close()                       {}
func (h *localHost) remove(context.Context) error { return nil }

func (h *localHost) targets(recipes string) []map[string]string {
	return []map[string]string{h.properties([]string{""}, recipes, manager.Machine{})}
}

func (h *localHost) properties(agent []string, recipes string, m manager.Machine) map[string]string {
	p := map[string]string{
		"handler": local.Name, "dir": h.dir, "agent": agent[0], "agent.args": strings.Join(agent[1:], " "), "recipes": recipes, "grace": "3",
	}
	if recipes == Run { // otherwise a variable such as LD_PRELOAD would be the only part of the model that runs on this host
		for name, value := range machineVariables(m.Properties, recipes) {
			p[processVariable+name] = value
		}
	}
	return p
}

// containerHost runs each machine as a container in the network of the deployment.
type containerHost struct {
	deployment string
	engines    docker.Discovery
	machines   *docker.Handler
	network    string
}

func (y *containerHost) open(ctx context.Context) (here netip.Addr, apart string, err error) {
	e, err := docker.Connect(ctx, y.engines, "")
	if err != nil {
		return here, "", fmt.Errorf("make the network of the machines: %w", err)
	}
	defer e.Close()
	shared, err := e.Network(ctx, y.deployment)
	if err != nil {
		return here, "", err
	}
	y.network = shared.Name
	if apart, err = e.Apart(ctx, shared); apart != "" || err != nil {
		return here, apart, err
	}
	return shared.Gateway, "", nil
}

func (y *containerHost) handler() target.Handler { return y.machines }
func (y *containerHost) close()                  { _ = y.machines.Close() } // there are no pending requests

func (y *containerHost) targets(recipes string) []map[string]string {
	return []map[string]string{y.properties([]string{""}, recipes, manager.Machine{})}
}

func (y *containerHost) properties(agent []string, recipes string, m manager.Machine) map[string]string {
	p := map[string]string{
		"handler": docker.Name, "docker.network": y.network, "docker.agent": agent[0], "docker.agent.args": strings.Join(agent[1:], " "),
		"docker.recipes": recipes,
	}
	for key, value := range containerKeys(m.Properties) {
		if !strings.HasPrefix(key, containerVariable) {
			p[key] = value
		}
	}
	for name, value := range machineVariables(m.Properties, recipes) {
		p[containerVariable+name] = value
	}
	return p
}

// EndpointKey is the property with the address of a container engine. Only the target of an environment can set it.
const EndpointKey = "docker.endpoint"

// ourKeys are the container properties that a model cannot set.
var ourKeys = []string{EndpointKey, "docker.network", "docker.agent", "docker.agent.args", "docker.recipes"}

// containerKeys returns the container properties that a model can set: image, packages, ports, options, time limits.
func containerKeys(properties map[string]string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for key, value := range properties {
			of := strings.HasPrefix(key, "docker.") && !slices.Contains(ourKeys, key) || strings.HasPrefix(key, "wait.")
			if of && !yield(key, value) {
				return
			}
		}
	}
}

func (y *containerHost) remove(ctx context.Context) error {
	e, err := docker.Connect(ctx, y.engines, "")
	if err != nil {
		return fmt.Errorf("remove the network of the machines: %w", err)
	}
	defer e.Close()
	return e.RemoveNetwork(ctx, y.deployment)
}

// associate uses the infrastructure of this deployment for all machines, whatever their own targets say.
func (s *Running) associate(ctx context.Context, t *template.Template) error {
	var wrong error
	for c, installer := range t.App.Graph.Installers() {
		if !strings.EqualFold(installer, model.MachineInstaller) {
			continue
		}
		id, err := s.defineTarget(ctx, c.Name, t.Targets)
		if err == nil {
			_, err = s.manager.Do(ctx, s.Name, manager.Associate{Element: "@" + c.Name, Target: id})
		}
		wrong = errors.Join(wrong, err)
	}
	return wrong
}

// targetID returns the id of the target for the machines of a component. Two applications may have a component of the same name.
func (s *Running) targetID(component string) string { return s.own("here-"+component, "") }

// defineTarget defines the target for the machines of a component. Existing machines do not change.
func (s *Running) defineTarget(ctx context.Context, component string, brought []template.Target) (id string, err error) {
	id = s.targetID(component)
	p := map[string]string{} // permit adds those of the environment, which may be others for each machine
	if s.hasContainers() {
		p = maps.Collect(containerKeys(containerProperties(brought, component)))
	}
	if s.Machines != Cloud {
		p = s.infrastructure.properties(s.opt.Agent, s.Recipes, manager.Machine{Component: component, Properties: containerProperties(brought, component)})
	}
	p["name"], p["handler"] = "machines of this host", s.infrastructure.handler().Describe().Handler
	op := manager.SetTarget{Target: manager.Target{ID: id, Text: textOf(p), Properties: p}}
	if _, err = s.manager.Do(ctx, "", op); err != nil {
		op.Change = true
		_, err = s.manager.Do(ctx, "", op)
	}
	return id, err
}

// textOf returns properties as text, sorted by key.
func textOf(properties map[string]string) string {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		text.WriteString(javaprops.Encode(key, properties[key], ""))
	}
	return text.String()
}
