package deployment

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/embedded"
)

// Hosts is the kind of machines that are hosts of an environment, reached over SSH.
const Hosts = "hosts"

// agentProgram is the name of the agent's own program, beside that of the workbench. It is a quarter of its size.
const agentProgram = "roboconf-agent"

// sshHosts runs each machine on a host of its own.
type sshHosts struct {
	target   map[string]string // properties of the environment, see target.For
	machines *embedded.Handler
	agents   map[string]string // files of agents for other processors
}

func (h *sshHosts) open(context.Context) (netip.Addr, string, error) {
	return netip.MustParseAddr("127.0.0.1"), "", nil // agents reach the broker through the connections of carriers
}
func (h *sshHosts) handler() target.Handler      { return h.machines }
func (h *sshHosts) close()                       { h.machines.Close() }
func (h *sshHosts) remove(context.Context) error { return nil }

func (h *sshHosts) missing(context.Context, *template.Template) ([]string, error) { return nil, nil }

func (h *sshHosts) targets(recipes string) (list []map[string]string) {
	for _, p := range target.Each(h.target) {
		list = append(list, h.complete(p, []string{""}, recipes))
	}
	return list
}

func (h *sshHosts) properties(agent []string, recipes string, m manager.Machine) map[string]string {
	p := target.For(h.target, m.Path, m.Component)
	for _, other := range target.Each(h.target) { // the environment may have changed since the machine was created
		if m.MachineID != "" && !embedded.Has(p, m.MachineID) && embedded.Has(other, m.MachineID) {
			p = other
		}
	}
	if labels := m.Properties[hostLabels]; labels != "" {
		p[hostLabels] = labels
	}
	return h.complete(p, agent, recipes)
}

// complete adds to a target what does not depend on the user.
func (h *sshHosts) complete(p map[string]string, agent []string, recipes string) map[string]string {
	p["handler"], p["embedded.recipes"] = embedded.Name, map[string]string{Simulated: "pretend"}[recipes]
	if p["embedded.agent"] == "" && agent[0] != "" {
		p["embedded.agent"], p["embedded.agent.args"] = agent[0], strings.Join(agent[1:], " ")
		if small := filepath.Join(filepath.Dir(agent[0]), agentProgram); isFile(small) {
			p["embedded.agent"], p["embedded.agent.args"] = small, ""
		}
	}
	for processor, file := range h.agents {
		if key := "embedded.agent." + processor; p[key] == "" {
			p[key] = file
		}
	}
	return p
}

// hostLabels is the only property of hosts that a model can set.
const hostLabels = "embedded.labels"

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func (h *sshHosts) shell(ctx context.Context, m existing, t docker.Terminal, command []string) (int, error) {
	return h.machines.Shell(ctx, target.Spec{Key: m.Key, ID: m.ID, Properties: m.properties}, embedded.Terminal(t), command...)
}

// tunnels connect agents on hosts to the broker of this process, each for as long as its machine exists.
type tunnels struct {
	site    *Running
	machine *embedded.Handler
	work    sync.WaitGroup
	stop    context.CancelFunc

	mu     sync.Mutex
	agents map[target.Key]context.CancelFunc
}

// startTunnels returns nil unless machines are hosts.
func (s *Running) startTunnels(ctx context.Context) *tunnels {
	hosts, is := s.infrastructure.(*sshHosts)
	if !is {
		return nil
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	c := &tunnels{site: s, machine: hosts.machines, stop: stop, agents: map[target.Key]context.CancelFunc{}}
	c.work.Go(func() { c.follow(ctx) })
	return c
}

func (c *tunnels) close() {
	if c != nil {
		c.stop()
		c.work.Wait()
	}
}

// routeOnHost returns how an agent on a host reaches the broker: by a port of the host, see embedded.Carry.
func (s *Running) routeOnHost(key target.Key, to bus.Settings) (bus.Settings, error) {
	to, err := s.faults.Route(key, to)
	to.Addresses = []string{net.JoinHostPort("127.0.0.1", embedded.BrokerPort)}
	return to, err
}

const (
	// carryEvery is how often machines are compared with connections.
	carryEvery = 200 * time.Millisecond
	// carryAgain is the longest pause before a lost connection is opened again.
	carryAgain = 15 * time.Second
)

// follow starts a carrier for every machine that exists, and ends those of others.
func (c *tunnels) follow(ctx context.Context) {
	tick := time.NewTicker(carryEvery)
	defer tick.Stop()
	for {
		wanted := c.site.machineKeys()
		c.mu.Lock()
		for key, end := range c.agents {
			if _, there := wanted[key]; !there {
				end()
				delete(c.agents, key)
			}
		}
		for key := range wanted {
			if c.agents[key] == nil {
				own, end := context.WithCancel(ctx)
				c.agents[key] = end
				c.work.Go(func() { c.carry(own, key) })
			}
		}
		c.mu.Unlock()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// machineKeys returns the machines that exist, or are being created.
func (s *Running) machineKeys() map[target.Key]manager.Machine {
	keys := map[target.Key]manager.Machine{}
	for _, a := range s.Current().Applications() {
		app, _ := s.manager.App(a.Name)
		for _, st := range app.Statuses {
			if st.Machine && st.State != lifecycle.NotDeployed && st.Gen > 0 {
				keys[target.Key{Domain: s.Domain, App: a.Name, Scope: st.Path, Gen: st.Gen}] = manager.Machine{Path: st.Path, Component: st.Component, MachineID: st.MachineID}
			}
		}
	}
	return keys
}

// carry keeps one agent connected. A host may be away for hours.
func (c *tunnels) carry(ctx context.Context, key target.Key) {
	for pause := carryEvery; ; pause = min(2*pause, carryAgain) {
		begun := time.Now()
		m := c.site.machineKeys()[key] // its host may have left the pool
		spec := target.Spec{Key: key, ID: m.MachineID, Properties: c.site.infrastructure.properties(c.site.opt.Agent, c.site.Recipes, m)}
		err := c.machine.Tunnel(ctx, spec, func(ctx context.Context) (net.Conn, error) { return c.site.dialFor(ctx, key) })
		if ctx.Err() != nil {
			return
		}
		if time.Since(begun) > carryAgain {
			pause = carryEvery
		}
		if !errors.Is(err, embedded.ErrNoMachine) { // it is being created
			c.site.log.Warn("the connection to a machine was lost", "instance", key.Scope, "error", err)
		} else {
			pause = carryEvery
		}
		if target.Pause(ctx, pause) != nil {
			return
		}
	}
}

// checkElements refuses an environment with a target for something that is no machine.
func (f *Record) checkElements(app *model.Application) error {
	for _, element := range target.Elements(f.Target)[1:] {
		component, is := strings.CutPrefix(element, "@")
		if i := model.Find(app.Instances, element); !is && i != nil {
			component = i.Component
		}
		if !app.Graph.IsMachine(app.Graph.Component(component)) {
			return fmt.Errorf("the environment %s has target.%s, which is no machine of the application", f.Environment, element)
		}
	}
	return nil
}

// checkHosts refuses what an environment with hosts cannot have.
func (o Options) checkHosts() error {
	if o.Machines == Hosts && o.Broker != "" && o.Broker != brokers.Embedded {
		return fmt.Errorf("use the broker %s: hosts are connected to the embedded broker of their manager",
			o.Broker.Redacted())
	}
	return nil
}
