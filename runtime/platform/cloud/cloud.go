// Package cloud runs each machine on a new machine of a cloud, or on a host or a container of the same environment.
package cloud

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// Kind is the kind of cloud machines. Hosts and containers also have this kind in an environment that mixes several
// kinds of targets.
const Kind platform.Kind = "cloud"

// Handlers maps the name of each cloud handler to its constructor.
type Handlers map[string]func() target.Handler

// Platform returns the platform for these clouds.
func Platform(clouds Handlers) platform.Platform {
	return platform.Platform{
		Kind:          Kind,
		Handlers:      slices.Sorted(maps.Keys(clouds)),
		Noun:          "clouds",
		Includes:      []string{sshtarget.Name, docker.Name},
		Remote:        true,
		Regional:      true,
		Recipes:       platform.Run,
		Format:        3,
		BootTimeout:   10 * time.Minute,
		CreateTimeout: target.DefaultLimits().Unknown,
		Open:          func(d platform.Deployment) platform.Provider { return newProvider(d, clouds) },
		Connect:       connect,
	}
}

// provider runs each machine on a new machine of a cloud, on a host of its own, or in a container beside the manager.
type provider struct {
	platform.Deployment
	clouds     Handlers
	machines   *machineHandler
	hosts      *ssh.Provider       // also serves the cloud machines with connect = ssh
	containers *container.Provider // nil if no machine is a container
}

var _ interface {
	platform.ImageMaker
	platform.Claimer
	platform.HostUser
	platform.Inspector
	platform.Estimator
	platform.Leaser
	platform.Definer
	platform.Observer
	platform.LogReader
	join.Booter
	ssh.Tunneler
} = (*provider)(nil)

// newProvider returns the provider of a deployment, with a handler for each of its targets.
func newProvider(d platform.Deployment, clouds Handlers) *provider {
	c := &provider{Deployment: d, clouds: clouds, hosts: ssh.Open(d)}
	all := target.Mux{sshtarget.Name: c.hosts.Handler()}
	c.machines = &machineHandler{
		Mux:          all,
		hosts:        c.hosts.Handler().(hostHandler),
		keys:         &keyStore{dir: filepath.Join(d.Dir, "ssh")},
		expiryOf:     d.EndOf,
		observations: map[target.Key]observation{},
	}

	for _, p := range target.Each(d.Target) {
		switch name := platform.HandlerOf(p); {
		case all[name] != nil:
		case clouds[name] != nil:
			all[name] = clouds[name]()
		case name == docker.Name:
			beside := d
			// The agents of containers connect to the port of the manager.
			beside.Target = p
			beside.Reached = true
			c.containers = container.Open(beside)
			all[name] = c.containers.Handler()
		}
	}

	return c
}

// delegateFor returns the provider of hosts or of containers that serves a target. It returns nil for a cloud.
func (c *provider) delegateFor(properties map[string]string) platform.Provider {
	switch name := platform.HandlerOf(properties); {
	case name == sshtarget.Name:
		return c.hosts
	case name == docker.Name && c.containers != nil:
		return c.containers
	}
	return nil
}

// delegateForInstance is like delegateFor, for the target of the instance at path.
func (c *provider) delegateForInstance(path, component string) platform.Provider {
	return c.delegateFor(target.For(c.Target, path, component))
}

// Boots reports whether the machines of a target boot from user data, which is true for all clouds.
func (c *provider) Boots(properties map[string]string) bool {
	return c.clouds[platform.HandlerOf(properties)] != nil
}

// Prepare checks that every target has a handler, and prepares the container engine if a target uses it.
func (c *provider) Prepare(ctx context.Context) (n platform.Network, err error) {
	for _, p := range target.Each(c.Target) {
		if name := platform.HandlerOf(p); c.machines.Mux[name] == nil {
			return n, i18n.Errorf("create machines: this roboconf has no handler %q; it has %s",
				name, strings.Join(slices.Sorted(maps.Keys(c.clouds)), ", "))
		}
	}

	if c.containers != nil {
		_, err = c.containers.Prepare(ctx)
	}

	return platform.Loopback(), err
}

func (c *provider) Handler() target.Handler { return c.machines }

func (c *provider) Close() {
	c.machines.Close()
	if c.containers != nil {
		c.containers.Close()
	}
}

// Targets returns the completed properties of each target of the environment.
func (c *provider) Targets() (list []map[string]string) {
	for _, p := range target.Each(c.Target) {
		list = append(list, c.completeProperties(p, manager.Machine{}, nil))
	}
	return list
}

// Properties returns the properties with which a machine is created. agent is the command that starts its agent.
func (c *provider) Properties(m manager.Machine, agent []string) map[string]string {
	return c.completeProperties(target.For(c.Target, m.Path, m.Component), m, agent)
}

// completeProperties returns the properties with which the machine m is created on the target p. For a container, it
// discards p and returns the properties from the container provider. Otherwise it modifies p: it adds the keys that the
// model may set for m, except for values that refer to secrets, then the description of m and the keys that do not
// depend on the user.
func (c *provider) completeProperties(p map[string]string, m manager.Machine, agent []string) map[string]string {
	if c.delegateFor(p) == c.containers {
		return c.containers.Properties(m, agent)
	}

	about, _ := targetkeys.Find(p["handler"])
	for key, value := range m.Properties {
		if k, _ := targetkeys.Known(about.Keys, key); k.Model && len(secret.References(value)) == 0 {
			p[key] = value
		}
	}

	if c.delegateFor(p) == c.hosts {
		platform.AddDescription(p, m.Properties)
		return c.hosts.Complete(p)
	}

	c.addModelProperties(p, m)

	if target.OverSSH(p) && agent != nil {
		for key, value := range c.hosts.Complete(map[string]string{}) {
			if isAgentKey(key) {
				p[key] = value
			}
		}
	}

	return p
}

// MissingImages describes the images that must be built or pulled for the machines that are containers.
func (c *provider) MissingImages(ctx context.Context, t *template.Template) ([]i18n.Text, error) {
	if c.containers == nil {
		return nil, nil
	}
	isContainer := func(m manager.Machine) bool { return c.delegateForInstance(m.Path, m.Component) == c.containers }
	return c.containers.MissingFor(ctx, t, isContainer)
}

// Uses returns the ways in which a container with these properties uses this host. It returns nil if the environment
// has no containers.
func (c *provider) Uses(properties map[string]string, where func(key string) string) []trust.Use {
	if c.containers == nil {
		return nil
	}
	return c.containers.Uses(properties, where)
}
