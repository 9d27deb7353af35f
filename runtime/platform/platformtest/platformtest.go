// Package platformtest is a platform whose machines are real agents in the memory of a test.
//
// It opens no socket, so it works inside testing/synctest.
package platformtest

import (
	"context"
	"fmt"
	"maps"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/fake"
)

// Kind is the kind of these machines.
const Kind platform.Kind = "fake"

// Options configure the machines of a test. Only Bus is required.
type Options struct {
	// Bus returns how an agent connects to the broker with these settings, such as one of package bustest/local.
	Bus func(bus.Settings) bus.Opener
	// Cut disconnects an agent from all brokers, or lets it connect again. Network faults need it.
	Cut func(agent bus.Identity, cut bool)
	// Scripts makes scripts really run, unless the deployment simulates recipes. Otherwise Recipes simulates all of
	// them.
	Scripts bool
	Recipes mock.Options
	Script  fake.Script // without a clock, it uses the clock of the test
	// Program makes the machines containers, and simulates the programs of their images. It cannot be combined with
	// Scripts.
	Program Program
}

// Machines are the machines of a test. They outlive managers, and end with the test.
type Machines struct {
	// Infra holds the machines. A test can read its calls, and make them fail.
	*fake.Infra
	// Probes lets new agents that run scripts also run probes. Only use it for probes of files that the test has made.
	Probes bool
	// Services are the processes of services, which are always simulated. A test can inspect and kill them.
	Services mock.Services

	t       testing.TB
	options Options
	dir     string
	held    sync.Map // channels that recipes wait for, by operation and path

	mu     sync.Mutex
	agents map[target.Key]*agent

	unplugged  sync.Map // the set of machines that Unplug has disconnected
	properties sync.Map // the properties that each machine was created with, by key
}

// New returns an infrastructure without machines. With testing/synctest, call it inside the bubble.
func New(t testing.TB, o Options) *Machines {
	if o.Script.Now == nil {
		o.Script.Now = time.Now
	}
	if o.Cut == nil {
		o.Cut = func(bus.Identity, bool) {}
	}

	m := &Machines{Infra: fake.New(o.Script), t: t, options: o, dir: t.TempDir(), agents: map[target.Key]*agent{}}
	t.Cleanup(func() {
		for key := range m.agents {
			m.stopAgent(key, true)
		}
	})

	return m
}

// Platform returns the entry for a registry of platforms. An environment chooses it with the handler fake.Name.
func (m *Machines) Platform() platform.Platform {
	return platform.Platform{
		Kind:       Kind,
		Handlers:   []string{fake.Name},
		Noun:       "tests",
		Local:      true,
		Recipes:    platform.Run,
		HostsStay:  m.options.Scripts,
		SharesHost: m.options.Scripts,
		Containers: m.options.Program != nil,
		Open: func(d platform.Deployment) platform.Provider {
			infra := m.Handler()
			return provider{handler{infra, infra.(target.Relabeler), m, d.Recipes}}
		},
	}
}

// handler starts and stops the agents together with their machines.
type handler struct {
	target.Handler
	target.Relabeler
	machines *Machines
	recipes  string
}

// Advance advances the fake machine, and starts its agent when the setup is complete.
func (h handler) Advance(ctx context.Context, s target.Spec, seen target.Machine) (bool, time.Duration, error) {
	done, again, err := h.Handler.Advance(ctx, s, seen)
	if done {
		if seen, err = h.Observe(ctx, s); err == nil {
			err = h.machines.startAgent(seen, h.recipes)
		}
	}
	return done, again, err
}

// Destroy destroys the fake machine, stops its agent and services, and removes its folder.
func (h handler) Destroy(ctx context.Context, s target.Spec) error {
	if err := h.Handler.Destroy(ctx, s); err != nil {
		return err
	}

	h.machines.stopAgent(s.Key, true)
	h.machines.Services.End(s.Key.Scope)

	h.machines.mu.Lock()
	defer h.machines.mu.Unlock()

	delete(h.machines.agents, s.Key)
	h.machines.properties.Delete(s.Key)
	return os.RemoveAll(h.machines.Folder(s.Key))
}

// Harm injects a fault by stopping or disconnecting the agent. A suspended machine is only disconnected.
func (h handler) Harm(_ context.Context, s target.Spec, what target.FaultKind) error {
	switch what {
	case target.EndAgent, target.KillAgent, target.PowerOff:
		h.machines.stopAgent(s.Key, what != target.EndAgent)
		if what == target.PowerOff {
			h.machines.Services.End(s.Key.Scope)
		}
		h.machines.Kill(s.Key, target.Stopped, "its agent has ended")
	default:
		h.machines.options.Cut(busIdentity(s.Key), what == target.Suspend || what == target.Unplug)
	}

	return nil
}

// KillService kills the simulated service of the instance at path.
func (h handler) KillService(_ context.Context, _ target.Spec, path string) error {
	if !h.machines.Services.Kill(path) {
		return target.ErrNoService
	}
	return nil
}

// Slow has no effect, because work takes no virtual time.
func (handler) Slow(context.Context, target.Spec, float64) error { return nil }

type provider struct{ handler handler }

func (p provider) Prepare(context.Context) (platform.Network, error) { return platform.Loopback(), nil }
func (p provider) Handler() target.Handler                           { return p.handler }
func (p provider) Remove(context.Context) error                      { return nil }
func (p provider) Close()                                            {}

func (p provider) Targets() []map[string]string {
	return []map[string]string{{"handler": fake.Name, "fake.image": "any"}}
}

func (p provider) Properties(m manager.Machine, _ []string) map[string]string {
	properties := p.Targets()[0]
	if p.handler.machines.options.Program != nil {
		maps.Copy(properties, platform.ModelKeys(m.Properties))
	}

	return properties
}

func (p provider) Check(ctx context.Context, c platform.Check) (i18n.Text, []api.Requirement) {
	probe := func(map[string]string) error { return p.handler.Probe(ctx, p.Targets()[0]) }
	return "memory", []api.Requirement{c.Probe("memory", probe)}
}

// Shell prints the machine and the command.
func (p provider) Shell(_ context.Context, m platform.Machine, t platform.Terminal, command []string) (int, error) {
	_, err := fmt.Fprintln(t.Out, m.Key.Scope, command)
	return 0, err
}
