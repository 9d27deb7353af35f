package ssh

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// Tunneler is a platform.Provider that has SSH connections to its machines.
type Tunneler interface {
	// Tunnel connects each client of sshtarget.BrokerPort on a machine to the result of dial, until ctx ends or the
	// connection is lost. It returns sshtarget.ErrNoMachine while the machine is being created.
	Tunnel(ctx context.Context, s target.Spec, dial func(context.Context) (net.Conn, error)) error
}

const (
	// syncInterval is how often the list of machines is compared with the open tunnels.
	syncInterval = 200 * time.Millisecond
	// maxReconnectPause is the longest pause before a lost tunnel is opened again.
	maxReconnectPause = 15 * time.Second
)

// tunnels connects agents to the broker of this process. Each tunnel is kept open for as long as its machine exists.
type tunnels struct {
	manager  platform.Manager
	provider platform.Provider
	tunneler Tunneler
	work     sync.WaitGroup
	stop     context.CancelFunc
}

// Connect links the agents of any provider that is a Tunneler to the broker, through the connections of the manager.
func Connect(ctx context.Context, p platform.Provider, m platform.Manager) (platform.Connection, error) {
	tunneler, ok := p.(Tunneler)
	if !ok {
		return nil, i18n.Errorf("connect the agents: their machines have no SSH connection")
	}

	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	c := &tunnels{manager: m, provider: p, tunneler: tunneler, stop: stop}
	c.work.Go(func() {
		select {
		case <-m.Ready:
			c.syncTunnels(ctx)
		case <-ctx.Done():
		}
	})

	if keeper := platform.CapabilitiesOf(p).HostKeeper; keeper != nil {
		if hosts, ok := keeper.Hosts().(*Provider); ok {
			c.work.Go(func() { hosts.reclaimLoop(ctx) })
		}
	}

	return c, nil
}

func (c *tunnels) Close() {
	c.stop()
	c.work.Wait()
}

// Route returns broker settings that point an agent to the end of the tunnel on its own machine.
func (c *tunnels) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	to, err := c.manager.Route(key, to)
	to.Addresses = []string{bus.TunnelAddress}
	return to, err
}

// syncTunnels opens a tunnel for every machine that exists, and closes the tunnels of removed machines, until ctx is
// canceled.
func (c *tunnels) syncTunnels(ctx context.Context) {
	open := map[target.Key]context.CancelFunc{}
	for {
		wanted := c.manager.Machines()
		for key, end := range open {
			if _, there := wanted[key]; !there {
				end()
				delete(open, key)
			}
		}

		for key := range wanted {
			if open[key] == nil {
				own, end := context.WithCancel(ctx)
				open[key] = end
				c.work.Go(func() { c.keepConnected(own, key) })
			}
		}

		if retry.Sleep(ctx, syncInterval) != nil {
			return
		}
	}
}

// keepConnected reopens the tunnel of one machine whenever it is lost. A host may be unreachable for hours.
func (c *tunnels) keepConnected(ctx context.Context, key target.Key) {
	defer c.manager.Report(key, nil)

	dial := func(ctx context.Context) (net.Conn, error) {
		c.manager.Report(key, nil) // the agent has connected, so clear the problem
		return c.manager.Dial(ctx, key)
	}

	for pause := syncInterval; ; pause = min(2*pause, maxReconnectPause) {
		begun := time.Now()
		m := c.manager.Machines()[key] // its host may have left the pool
		spec := target.Spec{Key: key, ID: m.MachineID, Properties: c.provider.Properties(m, c.manager.Agent)}
		err := c.tunneler.Tunnel(ctx, spec, dial)

		if ctx.Err() != nil {
			return
		}

		creating := errors.Is(err, sshtarget.ErrNoMachine)
		if creating || time.Since(begun) > maxReconnectPause {
			pause = syncInterval
		}

		if !creating {
			c.manager.Log.Warn("the connection to a machine was lost", "instance", key.Scope, "error", err)
			c.manager.Report(key, reasonOf(err))
		}

		if retry.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// reasonOf returns an error without the name of its machine.
func reasonOf(err error) error {
	if known := (*target.Error)(nil); errors.As(err, &known) && !errors.Is(err, target.ErrSuperseded) {
		return i18n.Errorf(known.ReasonWords())
	}
	return err
}
