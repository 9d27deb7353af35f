// Package platformtest is a platform whose machines are real agents in the memory of a test.
//
// It starts no process and opens no socket, so it works inside testing/synctest. Its recipes are those of package mock.
package platformtest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/fake"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// Kind is the kind of these machines.
const Kind platform.Kind = "fake"

// Options configure the machines of a test. Only Bus is required.
type Options struct {
	// Bus returns how an agent connects to the broker with these settings, such as one of package bustest/local.
	Bus     func(bus.Settings) bus.Opener
	Recipes mock.Options
	Script  fake.Script // its clock is that of the test unless it has one
}

// Machines are the machines of a test. They outlive managers, and end with the test.
type Machines struct {
	// Infra has the machines. A test can read its calls, and let them fail.
	*fake.Infra
	t       testing.TB
	options Options
	dir     string

	mu     sync.Mutex
	agents map[target.Key]func() // each ends an agent, and waits for it
}

// New returns an infrastructure without machines. With testing/synctest, call it inside the bubble.
func New(t testing.TB, o Options) *Machines {
	if o.Script.Now == nil {
		o.Script.Now = time.Now
	}
	m := &Machines{Infra: fake.New(o.Script), t: t, options: o, dir: t.TempDir(), agents: map[target.Key]func(){}}
	t.Cleanup(func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, stop := range m.agents {
			stop()
		}
	})
	return m
}

// Platform returns the line for a registry. An environment chooses it with the handler fake.Name.
func (m *Machines) Platform() platform.Platform {
	return platform.Platform{
		Kind: Kind, Handlers: []string{fake.Name}, Noun: "tests", Local: true, Recipes: platform.Run,
		Open: func(platform.Deployment) platform.Provider { return provider{handler{m.Handler(), m}} },
	}
}

// StopAgent ends the agent of a machine, if it runs. The machine and the files of the agent stay.
func (m *Machines) StopAgent(key target.Key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if stop := m.agents[key]; stop != nil {
		stop()
		delete(m.agents, key)
	}
}

// startAgent starts the agent of a machine, unless it runs.
func (m *Machines) startAgent(machine target.Machine) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.agents[machine.Key] != nil {
		return nil
	}
	d, err := userdata.Parse(m.UserData(machine.Key), nil)
	if err != nil {
		return err
	}
	beat, _ := time.ParseDuration(d.Agent["heartbeat"]) // zero is the default of agents
	c := agentd.Config{
		Domain: d.Domain, App: d.App, Scope: d.Scope, Address: machine.Address, BootID: "boot", Heartbeat: beat,
		Dir: filepath.Join(m.dir, machine.Key.Name(40)), NoSync: true, Environ: []string{}, Drain: time.Millisecond,
		Bus: m.options.Bus(d.Broker), Any: mock.New("any", m.options.Recipes),
		Switch: func(_ string, settings map[string]string) (bus.Opener, error) {
			to, err := userdata.Of(settings, nil)
			if err != nil {
				return nil, err
			}
			return m.options.Bus(to.Broker), nil
		},
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := agentd.Run(ctx, c); err != nil && ctx.Err() == nil {
			m.t.Logf("the agent of %s ended: %v", machine.Key, err)
		}
	})
	m.agents[machine.Key] = func() {
		cancel()
		running.Wait()
	}
	return nil
}

// handler gives each machine of the infrastructure an agent.
type handler struct {
	target.Handler
	machines *Machines
}

func (h handler) Advance(ctx context.Context, s target.Spec, seen target.Machine) (bool, time.Duration, error) {
	done, again, err := h.Handler.Advance(ctx, s, seen)
	if done && err == nil {
		err = h.machines.startAgent(seen)
	}
	return done, again, err
}

func (h handler) Destroy(ctx context.Context, s target.Spec) error {
	err := h.Handler.Destroy(ctx, s)
	if err == nil {
		h.machines.StopAgent(s.Key)
	}
	return err
}

// Harm implements target.FaultInjector for the faults that end an agent.
func (h handler) Harm(_ context.Context, s target.Spec, what target.FaultKind) error {
	if what != target.EndAgent && what != target.KillAgent && what != target.PowerOff {
		return fmt.Errorf("%s: %w", what, errors.ErrUnsupported)
	}
	h.machines.StopAgent(s.Key)
	if what == target.PowerOff {
		h.machines.Kill(s.Key, target.Stopped, "powered off")
	}
	return nil
}

type provider struct{ handler handler }

func (p provider) Prepare(context.Context) (platform.Network, error) { return platform.Loopback(), nil }
func (p provider) Handler() target.Handler                           { return p.handler }
func (p provider) Remove(context.Context) error                      { return nil }
func (p provider) Close()                                            {}

func (p provider) Targets() []map[string]string {
	return []map[string]string{{"handler": fake.Name, "fake.image": "any"}}
}

func (p provider) Properties(manager.Machine, []string) map[string]string { return p.Targets()[0] }

func (p provider) Check(ctx context.Context, c platform.Check) (string, []api.Requirement) {
	probe := func(map[string]string) error { return p.handler.Probe(ctx, p.Targets()[0]) }
	return "memory", []api.Requirement{c.Probe("memory", probe)}
}

// Shell prints the machine and the command.
func (p provider) Shell(_ context.Context, m platform.Machine, t platform.Terminal, command []string) (int, error) {
	_, err := fmt.Fprintln(t.Out, m.Key.Scope, command)
	return 0, err
}
