package deployment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/targetkeys"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/embedded"
)

// Cloud is the kind of machines that join their manager by its port: those of clouds, and hosts and containers in an environment with several kinds of places.
const Cloud = "cloud"

// Clouds are the handlers of clouds by name. A program sets those that it supports before it uses this package.
var Clouds = map[string]func() target.Handler{}

// cloud runs each machine on a new machine of a cloud, on a host of its own, or in a container beside the manager.
type cloud struct {
	target     map[string]string // properties of the environment, see target.For
	machines   target.Mux
	containers *containerHost    // nil if no machine is a container
	agents     map[string]string // see sshHosts
}

// newCloud returns the infrastructure of an environment. containers opens a container engine, for targets that have one.
func newCloud(environment map[string]string, containers func(endpoint string) *containerHost) *cloud {
	c := &cloud{target: environment, machines: target.Mux{}}
	for _, p := range target.Each(environment) {
		name := strings.ToLower(p["handler"])
		if open := Clouds[name]; open != nil && c.machines[name] == nil {
			c.machines[name] = open()
		} else if name == embedded.Name {
			c.machines[name] = embedded.New()
		} else if name == docker.Name && c.containers == nil {
			c.containers = containers(p[EndpointKey])
			c.machines[name] = c.containers.machines
		}
	}
	return c
}

// containersBeside returns the container engine for the containers of an environment with clouds.
func (f Record) containersBeside(progress func(string)) func(endpoint string) *containerHost {
	return func(endpoint string) *containerHost {
		engines := docker.HostDiscovery()
		engines.Known = endpoint
		return &containerHost{deployment: f.Domain, engines: engines, machines: docker.NewHandler(engines, progress).WithSharedDir(f.MachinesDir())}
	}
}

// isContainer reports whether a target creates containers.
func isContainer(properties map[string]string) bool {
	return strings.EqualFold(properties["handler"], docker.Name)
}

// hasContainers reports whether machines of the deployment can be containers.
func (f *Record) hasContainers() bool {
	if f.Machines == Containers {
		return true
	}
	for _, p := range target.Each(f.Target) {
		if f.Machines == Cloud && isContainer(p) {
			return true
		}
	}
	return false
}

func (c *cloud) open(ctx context.Context) (netip.Addr, string, error) {
	for _, p := range target.Each(c.target) {
		if name := strings.ToLower(p["handler"]); c.machines[name] == nil {
			return netip.Addr{}, "", fmt.Errorf("create machines: this roboconf has no handler %q; it has %s", name, strings.Join(slices.Sorted(maps.Keys(Clouds)), ", "))
		}
	}
	if c.containers != nil {
		if _, _, err := c.containers.open(ctx); err != nil {
			return netip.Addr{}, "", err
		}
	}
	return netip.MustParseAddr("127.0.0.1"), "", nil // agents reach the broker through the port for new machines
}

func (c *cloud) handler() target.Handler { return c.machines }

func (c *cloud) remove(ctx context.Context) error {
	if c.containers == nil {
		return nil
	}
	return c.containers.remove(ctx)
}

func (c *cloud) close() {
	c.machines.Close()
	if c.containers != nil {
		c.containers.close()
	}
}

// missing returns the images for the machines that are containers.
func (c *cloud) missing(ctx context.Context, t *template.Template) ([]string, error) {
	if c.containers == nil {
		return nil, nil
	}
	return c.containers.missingFor(ctx, t, func(path, component string) bool { return isContainer(target.For(c.target, path, component)) })
}

func (c *cloud) targets(recipes string) (list []map[string]string) {
	for _, p := range target.Each(c.target) {
		list = append(list, c.complete(p, []string{""}, recipes))
	}
	return list
}

func (c *cloud) properties(agent []string, recipes string, m manager.Machine) map[string]string {
	p := target.For(c.target, m.Path, m.Component)
	if isContainer(p) {
		return c.containers.properties(agent, recipes, m)
	}
	about, _ := targetkeys.Find(p["handler"])
	for key, value := range m.Properties { // those of the model
		if k, _ := targetkeys.Known(about.Keys, key); k.Model && len(secret.References(value)) == 0 {
			p[key] = value
		}
	}
	return c.complete(p, agent, recipes)
}

// complete adds to the target of a host what does not depend on the user.
func (c *cloud) complete(p map[string]string, agent []string, recipes string) map[string]string {
	if strings.EqualFold(p["handler"], embedded.Name) {
		return (&sshHosts{agents: c.agents}).complete(p, agent, recipes)
	}
	if isContainer(p) {
		return c.containers.properties(agent, recipes, manager.Machine{})
	}
	return p
}

func (c *cloud) shell(ctx context.Context, m existing, t docker.Terminal, command []string) (int, error) {
	if hosts, is := c.machines[strings.ToLower(m.properties["handler"])].(*embedded.Handler); is {
		return (&sshHosts{machines: hosts}).shell(ctx, m, t, command)
	}
	if isContainer(m.properties) {
		return c.containers.shell(ctx, m, t, command)
	}
	return 0, errors.New("roboconf has no key for " + m.Key.Scope + ": connect with the one that the cloud gave it: ssh USER@" + m.Address)
}

// checkMoved refuses targets in which a machine that exists cannot be found, such as those of another region: it would be taken for lost, and nobody
// would remove it.
func (s *Running) checkMoved(ctx context.Context) error {
	if s.Machines != Cloud || s.Target == nil || maps.Equal(s.Target, s.opt.Target) {
		return nil
	}
	old, now := newCloud(s.Target, s.containersBeside(nil)), newCloud(s.opt.Target, s.containersBeside(nil))
	defer old.close()
	defer now.close()
	for _, a := range s.Applications() {
		app, err := s.StoredApp(a.Name)
		if err != nil {
			return err
		}
		for _, st := range app.Statuses {
			if !st.Machine || st.MachineID == "" {
				continue
			}
			there := func(c *cloud, phase func(target.Phase) bool) bool {
				p, err := ResolveSecrets(c.properties([]string{""}, s.Recipes, manager.Machine{Path: st.Path, Component: st.Component, MachineID: st.MachineID}))
				if err != nil {
					return false // a manager reports it, and takes no machine for lost then
				}
				key := target.Key{Domain: s.Domain, App: a.Name, Scope: st.Path, Gen: st.Gen}
				m, err := c.machines.Observe(ctx, target.Spec{Key: key, ID: st.MachineID, Component: st.Component, Properties: p})
				return err == nil && phase(m.Phase)
			}
			if there(now, func(p target.Phase) bool { return p == target.Absent }) && there(old, func(p target.Phase) bool { return p != target.Absent }) {
				return fmt.Errorf("the machine of %s is where the environment %s had its target before, and cannot be reached by the new one; change the target back, or undeploy the application first: roboconf down %s",
					st.Path, s.Environment, shellword.File(s.Reference()))
			}
		}
	}
	return nil
}
