package deployment

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/target"
)

// runningBroker is the broker of a deployment while a manager runs.
type runningBroker struct {
	kind     string
	settings bus.Settings // for the manager
	agents   bus.Settings // for agents; without credentials if each agent has its own
	accounts bus.Accounts // nil if agents share the credentials of agents
	connect  dialFunc     // how the manager connects; nil for a connection that faults can affect
	unneeded bool         // no longer needed; guarded by Site.mu

	startAgain func(context.Context) (*brokerRun, error) // starts it again with its data at the same address; nil for an existing broker

	shortRuns int // how many times in a row it ended soon after its start; used by its watcher only

	mu  sync.Mutex
	run *brokerRun // nil while it does not run, and for an existing broker
}

// dialFunc opens a connection to a broker.
type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// brokerRun is an own broker from its start to its end.
type brokerRun struct {
	settings bus.Settings // for the manager
	users    bus.Accounts
	connect  dialFunc                        // how the manager connects; nil if it connects as agents do
	stop     func(ctx context.Context) error // ends it and keeps its data; it may be called twice
	leave    func(ctx context.Context) error // disconnects and lets it run; nil if it ends with this process
	ended    <-chan struct{}                 // closed when it has ended; nil if that is not visible
	stopping atomic.Bool                     // its end was requested
}

// startOwnBroker starts an own broker.
func startOwnBroker(ctx context.Context, f Record, start func(context.Context, Record) (*brokerRun, error)) (*runningBroker, error) {
	first, err := start(ctx, f)
	if err != nil {
		return nil, err
	}
	f.Address = first.settings.Addresses[0]
	c := &runningBroker{kind: f.Broker, settings: first.settings, agents: first.settings, run: first}
	c.agents.User, c.agents.Password = "", ""
	c.accounts = brokerUsers{c}
	if first.connect != nil {
		c.connect = c.dial
	}
	c.startAgain = func(ctx context.Context) (*brokerRun, error) { return start(ctx, f) }
	return c, nil
}

// current returns the current run; nil if it does not run.
func (c *runningBroker) current() *brokerRun {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.run
}

// dial connects to the current run.
func (c *runningBroker) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if l := c.current(); l != nil {
		return l.connect(ctx, network, address)
	}
	return nil, errStopped
}

// close disconnects from it. It ends too, unless it runs beside the machines.
func (c *runningBroker) close(ctx context.Context) error {
	return c.endBy(ctx, func(l *brokerRun) func(context.Context) error {
		if l.leave != nil {
			return l.leave
		}
		return l.stop
	})
}

// stop ends it.
func (c *runningBroker) stop(ctx context.Context) error {
	return c.endBy(ctx, func(l *brokerRun) func(context.Context) error { return l.stop })
}

func (c *runningBroker) endBy(ctx context.Context, how func(*brokerRun) func(context.Context) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.run == nil {
		return nil
	}
	l := c.run
	c.run = nil
	return how(l)(ctx)
}

// forget removes a run that ended by itself.
func (c *runningBroker) forget(ctx context.Context, l *brokerRun) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.run != l {
		return nil
	}
	c.run = nil
	return l.stop(ctx)
}

// start starts it again. Its port may be in use for a moment, so it tries several times.
func (c *runningBroker) start(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.run != nil {
		return nil
	}
	const tries = 5
	for n := 1; ; n++ {
		l, err := c.startAgain(ctx)
		if err == nil {
			c.run = l
			return nil
		}
		if n == tries || target.Pause(ctx, time.Second) != nil {
			return err
		}
	}
}

// brokerUsers are the users of a broker, whichever run is current.
type brokerUsers struct{ *runningBroker }

var errStopped = errors.New("the broker does not run at the moment")

// Ensure creates or updates a user.
func (u brokerUsers) Ensure(ctx context.Context, a bus.Account) error {
	if l := u.current(); l != nil {
		return l.users.Ensure(ctx, a)
	}
	return errStopped
}

// Remove removes a user.
func (u brokerUsers) Remove(ctx context.Context, name string) error {
	if l := u.current(); l != nil {
		return l.users.Remove(ctx, name)
	}
	return errStopped
}

// stopBroker ends the broker as an injected fault. An error says why that is not possible.
func (s *Running) stopBroker(ctx context.Context) error {
	f, c := s.Current(), s.currentBroker()
	if c.startAgain == nil {
		return fmt.Errorf("%s is somebody else's broker: it is stopped and started where it runs", f.Broker)
	}
	if f.Next != nil {
		return fmt.Errorf("agents are still going from the broker %s to %s; try again when that is over", f.Broker, f.Next.Broker)
	}
	if l := c.current(); l != nil {
		l.stopping.Store(true)
	}
	if err := c.stop(ctx); err != nil {
		s.log.Warn("stop the broker", "error", err) // it does not run, whatever the reason
	}
	return nil
}

// startBroker starts a stopped broker again.
func (s *Running) startBroker(ctx context.Context) error {
	c := s.currentBroker()
	if err := c.start(ctx); err != nil {
		return err
	}
	s.watchBroker(c)
	return nil
}
