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

// connection links each agent to the broker in the way that its target specifies: through an SSH tunnel, or through the
// join port of the manager.
type connection struct {
	provider *provider
	manager  platform.Manager
	tunnels  platform.Connection
	joinPort platform.Connection // nil if no machine joins
}

// connect starts the SSH tunnels of a manager, and opens its join port if a target needs it. It also gives the provider
// access to the settings of agents.
func connect(ctx context.Context, p platform.Provider, m platform.Manager) (_ platform.Connection, err error) {
	c := &connection{provider: p.(*provider), manager: m}
	c.provider.machines.agentSettings = c.agentSettings
	if slices.ContainsFunc(c.provider.Targets(), c.provider.usesJoinPort) {
		c.joinPort, err = join.Connect(ctx, p, m)
		if err != nil {
			return nil, err
		}
	}

	m.Machines = func() map[target.Key]manager.Machine {
		all := c.manager.Machines()
		maps.DeleteFunc(all, func(_ target.Key, m manager.Machine) bool {
			return c.provider.usesJoinPort(c.targetOf(m))
		})
		return all
	}

	c.tunnels, err = ssh.Connect(ctx, p, m)
	if err != nil && c.joinPort != nil {
		c.joinPort.Close()
	}

	return c, err
}

// usesJoinPort reports whether the machines of a target connect to the join port of their manager. Existing hosts do so
// if the manager has an address.
func (c *provider) usesJoinPort(properties map[string]string) bool {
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
	if c.joinPort != nil {
		c.joinPort.Close()
	}
}

// Route returns the broker settings for the agent of a machine, which point to its tunnel or to the join port.
func (c *connection) Route(key target.Key, to bus.Settings) (bus.Settings, error) {
	if c.joinPort != nil && c.provider.usesJoinPort(c.targetOf(c.manager.Machines()[key])) {
		return c.joinPort.Route(key, to)
	}
	return c.tunnels.Route(key, to)
}

// Invite returns the user data of a new machine. They contain an invitation to the join port, the SSH keys of a cloud
// machine that the manager connects to, or the settings of the agent on an existing host.
func (c *connection) Invite(key target.Key) (string, error) {
	p := c.targetOf(c.manager.Machines()[key])
	switch {
	case c.joinPort != nil && c.provider.usesJoinPort(p):
		return c.joinPort.(platform.Inviter).Invite(key)
	case !c.provider.Boots(p):
		return c.manager.Settings(context.Background(), key)
	}

	keys, err := c.provider.machines.keys.keysFor(key)
	if err != nil {
		return "", err
	}

	return firstBootUserData(c.manager.Source(key.App), p, keys, c.provider.machines.expiryOf(p))
}

// agentSettings returns the settings of an agent that the manager starts over SSH.
func (c *connection) agentSettings(ctx context.Context, s target.Spec) (string, error) {
	more, err := c.provider.volumeSettings(ctx, s)
	if err != nil {
		return "", err
	}

	settings, err := c.manager.Settings(ctx, s.Key)
	return settings + more, err
}

// Tunnel forwards the broker connections of a machine over SSH, until ctx is canceled or the connection is lost. Each
// new connection to a cloud machine also sets its power-off timer, because the expiry may have changed.
func (c *provider) Tunnel(ctx context.Context, s target.Spec, dial func(context.Context) (net.Conn, error)) error {
	if !c.Boots(s.Properties) {
		return c.hosts.Tunnel(ctx, s, dial)
	}

	// never connected, so there is no need to ask the cloud
	if key, err := c.machines.keys.readHostKey(s.Key, s.ID); err == nil && key == "" {
		return sshtarget.ErrNoMachine
	}

	host, err := c.resolveHost(ctx, s)
	if err == nil {
		err = c.machines.finishFirstBoot(ctx, s, host)
	}

	if err != nil {
		return err
	}

	for { // the lease on the host is taken immediately after the first connection
		if err := c.hosts.Tunnel(ctx, host, dial); !errors.Is(err, sshtarget.ErrNoMachine) {
			return err
		}

		if err := retry.Sleep(ctx, target.DefaultLimits().First); err != nil {
			return err
		}
	}
}

// Immovable returns an error if no manager on another host can take over, because some machines connect to the address
// of this manager.
func (c *provider) Immovable() error {
	if slices.ContainsFunc(c.Targets(), c.usesJoinPort) {
		return i18n.Errorf("it has machines that connect to the " +
			target.ManagerAddress + " of the manager that made them")
	}
	return nil
}

// Claim makes a machine refuse managers with a lower term. It returns the highest term that the machine has seen.
func (c *provider) Claim(ctx context.Context, s target.Spec) (_ target.Term, err error) {
	if c.Boots(s.Properties) {
		if s, err = c.machines.locateHost(ctx, s); err != nil {
			return 0, err
		}
	}
	return c.hosts.Claim(ctx, s)
}
