package brokers

import (
	"context"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/bus"
)

// broker is one broker of a deployment while its manager runs.
type broker struct {
	kind          Choice
	settings      bus.Settings // for the manager
	agentSettings bus.Settings // for agents, without credentials if each agent has its own
	accounts      bus.Accounts // nil if agents share their credentials
	// dial connects the manager. If it is nil, the manager uses a connection that injected faults can affect.
	dial     DialFunc
	driver   Driver // nil for an external broker
	spec     Spec
	isClosed atomic.Bool

	shortRuns int // shortRuns counts the consecutive runs that exited soon after their start. Only the watcher uses it.

	mu      sync.Mutex
	process *Process // nil while it is stopped, and for an external broker
}

// openBroker starts a managed broker, or resolves the settings of an external one. For an external broker, it prefers
// the address that the user gave over the stored one, and stores new credentials.
func (c Config) openBroker(ctx context.Context, kind Choice, address string) (*broker, error) {
	s, err := c.readSecrets()
	if err != nil {
		return nil, err
	}

	if kind.Own() {
		spec := Spec{c.Deployment, address, c.Network.Here, bus.ManagerAccount(c.Domain), c.Progress, c.Log}
		spec.Manager.Password = s.Manager
		return c.startBroker(ctx, kind, spec)
	}

	full := s.Brokers[kind]
	if c.Choice.Redacted() == kind {
		full = c.Choice
	}

	settings, err := c.Drivers.Resolve(full, c.Secret)
	if err != nil {
		return nil, err
	}

	if u, err := url.Parse(string(full)); err == nil && u.User != nil && s.Brokers[kind] != full {
		if err := c.changeSecrets(func(s *credentials) { s.Brokers[kind] = full }); err != nil {
			return nil, err
		}
	}

	return &broker{kind: kind, settings: settings, agentSettings: settings}, nil
}

// startBroker starts a managed broker with its driver.
func (c Config) startBroker(ctx context.Context, kind Choice, spec Spec) (*broker, error) {
	driver, err := c.Drivers.driverFor(kind)
	if err != nil {
		return nil, err
	}

	first, err := driver.Start(ctx, spec)
	if err != nil {
		return nil, err
	}

	b := &broker{
		kind:          kind,
		settings:      first.Settings,
		agentSettings: first.Settings,
		driver:        driver,
		spec:          spec,
		process:       first,
	}
	b.agentSettings.User = ""
	b.agentSettings.Password = ""
	b.accounts = b
	b.spec.Address = b.address()

	if first.Dial != nil {
		b.dial = b.dialCurrent
	}

	return b, nil
}

func (b *broker) address() string { return b.settings.Addresses[0] }

// currentProcess returns the running process of the broker, or nil if it is stopped.
func (b *broker) currentProcess() *Process {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.process
}

var errStopped = i18n.Errorf("the broker does not run at the moment")

func (b *broker) dialCurrent(ctx context.Context, network, address string) (net.Conn, error) {
	if p := b.currentProcess(); p != nil {
		return p.Dial(ctx, network, address)
	}
	return nil, errStopped
}

// Ensure creates or updates a user.
func (b *broker) Ensure(ctx context.Context, a bus.Account) error {
	if p := b.currentProcess(); p != nil {
		return p.Users.Ensure(ctx, a)
	}
	return errStopped
}

// Remove removes a user.
func (b *broker) Remove(ctx context.Context, name string) error {
	if p := b.currentProcess(); p != nil {
		return p.Users.Remove(ctx, name)
	}
	return errStopped
}

// close disconnects from the broker permanently. It also stops the broker, unless that runs beside the machines. b may
// be nil.
func (b *broker) close(ctx context.Context) error {
	if b == nil {
		return nil
	}

	b.isClosed.Store(true)

	b.mu.Lock()
	defer b.mu.Unlock()

	p := b.process
	b.process = nil
	switch {
	case p == nil:
		return nil
	case p.Leave != nil:
		return p.Leave(ctx)
	}

	return p.Stop(ctx)
}

// stop stops p if it is still the current process.
func (b *broker) stop(ctx context.Context, p *Process) error {
	b.mu.Lock()
	defer b.mu.Unlock()

	if p == nil || b.process != p {
		return nil
	}

	b.process = nil
	return p.Stop(ctx)
}

// restart starts the broker with its data at the same address. Its port may be in use for a moment, so it retries.
func (b *broker) restart(ctx context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()

	const tries = 5
	for n := 1; b.process == nil; n++ {
		p, err := b.driver.Start(ctx, b.spec)
		if err != nil && (n == tries || retry.Sleep(ctx, time.Second) != nil) {
			return err
		}
		b.process = p
	}

	return nil
}
