package platformtest

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/external"
	"github.com/roboconf/workbench/runtime/plugin/logger"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/plugin/script"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// recipeTime is how long a script takes in virtual time, which stands still while its process runs.
const recipeTime = 50 * time.Millisecond

// agent is the in-process agent of one machine.
type agent struct {
	data   userdata.Data
	cancel context.CancelFunc // nil while it does not run
	done   chan struct{}
	starts int
}

// Hold makes a script wait before it runs, until release is called. A script itself must not wait, because virtual
// time could not pass.
func (m *Machines) Hold(op lifecycle.Operation, path string) (release func()) {
	released := make(chan struct{})
	m.held.Store(op.String()+path, released)
	return sync.OnceFunc(func() { close(released) })
}

// Starts returns how often the agents of the existing machines were started.
func (m *Machines) Starts() (n int) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, a := range m.agents {
		n += a.starts
	}

	return n
}

// Unplug disconnects a machine from all brokers until plug is called. The manager does not know about this fault.
func (m *Machines) Unplug(path string) (plug func()) {
	for _, machine := range m.Machines() {
		if id := busIdentity(machine.Key); id.Scope == path {
			m.unplugged.Store(machine.Key, true)
			m.options.Cut(id, true)
			return func() {
				m.unplugged.Delete(machine.Key)
				m.options.Cut(id, false)
			}
		}
	}

	m.t.Fatalf("there is no machine at %s", path)
	return nil
}

func busIdentity(k target.Key) bus.Identity {
	return bus.Identity{Domain: k.Domain, App: k.App, Scope: k.Scope}
}

// Folder returns the folder of the agent of a machine.
func (m *Machines) Folder(k target.Key) string { return filepath.Join(m.dir, k.Name(60)) }

// startAgent starts the agent of a machine, unless it is already running.
func (m *Machines) startAgent(machine target.Machine, recipes string) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	a := m.agents[machine.Key]
	if a == nil {
		data, err := userdata.Parse(m.UserData(machine.Key), nil)
		if err != nil {
			return err
		}
		a = &agent{data: data}
		m.agents[machine.Key] = a
	}

	if a.cancel != nil {
		return nil
	}

	c := m.agentConfig(a, recipes)
	c.Dir = m.Folder(machine.Key)
	c.Address = machine.Address

	if m.options.Program != nil {
		c.Any = programPlugin{c.Any, m, machine.Key}
	}

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	previous := a.done
	a.cancel = cancel
	a.done = done
	a.starts++

	_, unplugged := m.unplugged.Load(machine.Key)
	m.options.Cut(busIdentity(machine.Key), unplugged)

	go func() {
		defer close(done)

		if previous != nil {
			<-previous // the previous agent still uses the folder after its goodbye
		}

		if err := agentd.Run(ctx, c); err != nil && ctx.Err() == nil {
			m.t.Errorf("the agent of %s: %v", c.Scope, err)
		}
	}()

	return nil
}

// agentConfig returns the configuration of an agent that runs inside the test. The agent runs real scripts only if
// recipes is platform.Run and the options allow scripts, and otherwise simulates its recipes. A switch to another
// broker updates a.data.
func (m *Machines) agentConfig(a *agent, recipes string) agentd.Config {
	beat, _ := time.ParseDuration(a.data.Agent["heartbeat"]) // zero is the default
	c := agentd.Config{
		Domain:    a.data.Domain,
		App:       a.data.App,
		Scope:     a.data.Scope,
		BootID:    "boot",
		Heartbeat: beat,
		NoSync:    true,
		Bus:       m.options.Bus(a.data.Broker),
		Drain:     time.Millisecond,
		Environ:   []string{"PATH=" + os.Getenv("PATH")},
		Services:  &m.Services,
		Switch: func(_ string, keys map[string]string) (bus.Opener, error) {
			next, err := userdata.Of(keys, nil)
			if err != nil || next.Broker.Equal(a.data.Broker) {
				return nil, err
			}
			return m.options.Bus(next.Broker), nil
		},
		Switched: func(_ string, keys map[string]string) { a.data, _ = userdata.Of(keys, nil) }, // Switch read them
	}

	if recipes == platform.Run && m.options.Scripts {
		c.Probes = m.Probes
		c.Plugins = plugin.NewRegistry(scriptPlugin{script.New(), m}, logger.New(nil))
		c.Any = external.New()
	} else {
		o := m.options.Recipes
		o.File = a.data.Agent["simulation"]
		c.Any = mock.New("any", o)
	}

	return c
}

// stopAgent stops the agent of a machine. If silent is true, the agent cannot say goodbye to the manager.
func (m *Machines) stopAgent(k target.Key, silent bool) {
	m.mu.Lock()
	var was agent
	if a := m.agents[k]; a != nil {
		was.cancel = a.cancel
		was.done = a.done
		a.cancel = nil
	}
	m.mu.Unlock()

	if was.cancel != nil {
		m.options.Cut(busIdentity(k), silent)
		// Let the agent notice the disconnection first. Otherwise the time that it spends on its last messages would be
		// random.
		if silent {
			time.Sleep(time.Millisecond)
		}
		was.cancel()
		<-was.done
	}
}

// scriptPlugin runs the scripts of recipes, and makes them take virtual time.
type scriptPlugin struct {
	plugin.Plugin
	machines *Machines
}

// Run waits while the test holds the script, lets recipeTime pass, and then runs the script.
func (s scriptPlugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	began := time.Now()

	if released, held := s.machines.held.Load(c.Op.String() + c.View.Path); held {
		select {
		case <-released.(chan struct{}):
		case <-ctx.Done():
		}
	}

	if retry.Sleep(ctx, recipeTime) != nil {
		return plugin.Result{Error: plugin.Over(ctx, began)}
	}

	return s.Plugin.Run(ctx, c)
}
