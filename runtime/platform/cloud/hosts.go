package cloud

import (
	"context"
	"errors"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// isAgentKey reports whether a property of hosts selects the agent that they get. See ssh.Provider.Complete.
func isAgentKey(key string) bool {
	return strings.HasPrefix(key, "embedded.agent") || key == "embedded.recipes"
}

// errNoSSHAccess means that the manager cannot log in to a machine, because the machine uses the join port instead of
// SSH.
var errNoSSHAccess = i18n.Errorf("roboconf has no key for it, because its target lacks connect = ssh")

// resolveHost returns the spec with which the SSH handler reaches a cloud machine. It resolves the references to
// secrets in the properties.
func (c *provider) resolveHost(ctx context.Context, s target.Spec) (host target.Spec, err error) {
	if !target.OverSSH(s.Properties) {
		return s, i18n.Errorf("connect to %s: %w", s.Key.Scope, errNoSSHAccess)
	}

	s.Properties, err = c.Secrets.Resolve(s.Properties)
	if err != nil {
		return s, err
	}

	return c.machines.locateHost(ctx, s)
}

// Shell runs a command on a machine in the user's terminal, and returns its exit code. A cloud machine must have
// connect = ssh.
func (c *provider) Shell(ctx context.Context, m platform.Machine, t platform.Terminal, command []string) (int, error) {
	if other := c.delegateFor(m.Properties); other != nil {
		return other.Shell(ctx, m, t, command)
	}

	host, err := c.resolveHost(ctx, m.Spec())
	if errors.Is(err, errNoSSHAccess) {
		err = i18n.Errorf("%w; connect with the key that the cloud gave it: ssh USER@%s", err, m.Address)
	}

	if err != nil {
		return 0, err
	}

	m.ID = host.ID
	m.Properties = host.Properties
	return c.hosts.Shell(ctx, m, t, command)
}
