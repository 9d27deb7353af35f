package cloud

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// connection links each agent to the broker as its target says: through SSH, or by the port of the manager.
type connection struct {
	provider *provider
	manager  platform.Manager
	tunnels  platform.Connection
	port     platform.Connection // nil if no machine joins
}

// connect implements platform.Platform.Connect.
func connect(ctx context.Context, p platform.Provider, m platform.Manager) (_ platform.Connection, err error) {
	c := &connection{provider: p.(*provider), manager: m}
	c.provider.machines.settings = c.settings
	if slices.ContainsFunc(c.provider.Targets(), c.provider.joins) {
		c.port, err = join.Connect(ctx, p, m)
		if err != nil {
			return nil, err
		}
	}

	m.Machines = func() map[target.Key]manager.Machine {
		all := c.manager.Machines()
		maps.DeleteFunc(all, func(_ target.Key, m manager.Machine) bool { return c.provider.joins(c.targetOf(m)) })
		return all
	}

	c.tunnels, err = ssh.Connect(ctx, p, m)
	if err != nil && c.port != nil {
		c.port.Close()
	}

	return c, err
}

// joins reports whether the machines of a target connect to their manager. Hosts do if the manager has an address.
func (c *provider) joins(properties map[string]string) bool {
	if platform.HandlerOf(properties) == sshtarget.Name {
		return c.Target[target.ManagerAddress] != ""
	}
	return !target.OverSSH(properties)
}

func (c *connection) targetOf(m manager.Machine) map[string]string {
	return target.For(c.provider.Target, m.Path, m.Component)
}

func (c *connection) Close() {
	c.tunnels.Close()
	if c.port != nil {
		c.port.Close()
	}
}

func (c *connection) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	if c.port != nil && c.provider.joins(c.targetOf(c.manager.Machines()[key])) {
		return c.port.Route(key, to)
	}
	return c.tunnels.Route(key, to)
}

// Invite implements platform.Inviter.
func (c *connection) Invite(key target.Key) (string, error) {
	p := c.targetOf(c.manager.Machines()[key])
	switch {
	case c.port != nil && c.provider.joins(p):
		return c.port.(platform.Inviter).Invite(key)
	case !c.provider.Boots(p):
		return c.manager.Settings(context.Background(), key)
	}

	keys, err := c.provider.machines.keys.of(key)
	if err != nil {
		return "", err
	}

	return firstBoot(c.manager.Source(key.App), p, keys, c.provider.machines.end(p))
}

// settings returns those of an agent that the manager starts over SSH.
func (c *connection) settings(ctx context.Context, s target.Spec) (string, error) {
	more, err := c.provider.agentSettings(ctx, s)
	if err != nil {
		return "", err
	}

	settings, err := c.manager.Settings(ctx, s.Key)
	return settings + more, err
}

// Tunnel implements ssh.Tunneler. Each new connection also sets the timer, which may have been moved meanwhile.
func (c *provider) Tunnel(ctx context.Context, s target.Spec, dial func(context.Context) (net.Conn, error)) error {
	if !c.Boots(s.Properties) {
		return c.hosts.Tunnel(ctx, s, dial)
	}

	if key, err := c.machines.keys.host(s.Key, s.ID); err == nil && key == "" { // the cloud need not be asked
		return sshtarget.ErrNoMachine
	}

	host, err := c.hostOf(ctx, s)
	if err == nil {
		err = c.machines.settle(ctx, s, host)
	}

	if err != nil {
		return err
	}

	for { // the lease follows the first connection at once
		if err := c.hosts.Tunnel(ctx, host, dial); !errors.Is(err, sshtarget.ErrNoMachine) {
			return err
		}

		if err := retry.Sleep(ctx, target.DefaultLimits().First); err != nil {
			return err
		}
	}
}

// Immovable implements platform.Claimer.
func (c *provider) Immovable() error {
	if slices.ContainsFunc(c.Targets(), c.joins) {
		return i18n.Errorf("it has machines that connect to the " +
			target.ManagerAddress + " of the manager that made them")
	}
	return nil
}

// Claim implements platform.Claimer.
func (c *provider) Claim(ctx context.Context, s target.Spec) (_ target.Term, err error) {
	if c.Boots(s.Properties) {
		if s, err = c.machines.locate(ctx, s); err != nil {
			return 0, err
		}
	}
	return c.hosts.Claim(ctx, s)
}
