// Package ssh runs each machine on an existing host that it reaches over SSH.
package ssh

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// Kind is the kind of machines that are hosts of an environment.
const Kind platform.Kind = "hosts"

// These are the only properties of hosts that a model can set.
const labelsKey, hostKey = "embedded.labels", "embedded.host"

// Platform returns the platform. Its agents reach the broker through tunnels.
func Platform() platform.Platform {
	return platform.Platform{
		Access:         access{},
		Kind:           Kind,
		Handlers:       []string{sshtarget.Name},
		Noun:           "hosts",
		Remote:         true,
		HostsStay:      true,
		EmbeddedBroker: true,
		Recipes:        platform.Run,
		Open:           func(d platform.Deployment) platform.Provider { return Open(d) },
		Connect:        Connect,
	}
}

// Provider runs agents on existing hosts.
type Provider struct {
	deployment platform.Deployment
	machines   *sshtarget.Handler
}

var _ interface {
	platform.AgentUpgrader
	platform.Claimer
	platform.HostKeeper
	platform.Inspector
	platform.Observer
	platform.Placer
	Tunneler
} = (*Provider)(nil)

// Open returns the provider for a deployment.
func Open(d platform.Deployment) *Provider {
	o := sshtarget.Options{
		SSHAgent: d.SSHAgent,
		Planned:  d.PlannedHosts,
		Term:     d.Term,
		Domain:   d.Domain,
		Origin:   d.Origin,
	}

	if d.Dir != "" && d.User.HostsDir != "" {
		o.Ledger = filepath.Join(d.User.HostsDir, d.Domain+".json")
	}
	if d.Programs.Own != nil {
		o.FindAgent = d.Programs.Agent
	}

	return &Provider{d, sshtarget.NewWith(o)}
}

// Prepare has nothing to prepare. The broker only needs the loopback network, because agents reach it through tunnels.
func (p *Provider) Prepare(context.Context) (platform.Network, error) {
	return platform.Loopback(), nil
}

// Handler returns the handler of hosts.
func (p *Provider) Handler() target.Handler { return p.machines }

// Remove does nothing, because a deployment creates no shared resources on hosts.
func (p *Provider) Remove(context.Context) error { return nil }

// Close closes the SSH connections.
func (p *Provider) Close() { p.machines.Close() }

// Targets returns the completed properties of each target of the environment.
func (p *Provider) Targets() (list []map[string]string) {
	for _, properties := range target.Each(p.deployment.Target) {
		list = append(list, p.Complete(properties))
	}
	return list
}

// Properties returns the properties with which a machine is created. An existing machine gets the target that lists its
// host.
func (p *Provider) Properties(m manager.Machine, _ []string) map[string]string {
	own := target.For(p.deployment.Target, m.Path, m.Component)
	for _, other := range target.Each(p.deployment.Target) { // the host may have moved to another target
		if m.MachineID != "" && !sshtarget.ListsHost(own, m.MachineID) && sshtarget.ListsHost(other, m.MachineID) {
			own = other
		}
	}

	for _, key := range []string{labelsKey, hostKey} {
		// a model must not run anything here
		if value := m.Properties[key]; value != "" && len(secret.References(value)) == 0 {
			own[key] = value
		}
	}

	platform.AddDescription(own, m.Properties)
	return p.Complete(own)
}

// Complete adds the properties that do not depend on the user to a target. It modifies and returns its argument.
func (p *Provider) Complete(own map[string]string) map[string]string {
	own["handler"] = sshtarget.Name
	own["embedded.recipes"] = ""
	if p.deployment.Recipes == platform.Simulated {
		own["embedded.recipes"] = "pretend"
	}

	return own
}

// Shell runs a command on the host of a machine in the user's terminal, and returns its exit code.
func (p *Provider) Shell(ctx context.Context, m platform.Machine, t platform.Terminal, command []string) (int, error) {
	return p.machines.Shell(ctx, m.Spec(), sshtarget.Terminal(t), command...)
}

// UpgradeAgent stops the agent of a machine, and starts the executable that the properties name.
func (p *Provider) UpgradeAgent(ctx context.Context, s target.Spec) error {
	return p.machines.UpgradeAgent(ctx, s)
}

// Immovable returns nil, because a manager on another host can always take over hosts.
func (p *Provider) Immovable() error { return nil }

// Claim makes a machine refuse managers with a lower term. It returns the highest term that the machine has seen.
func (p *Provider) Claim(ctx context.Context, s target.Spec) (target.Term, error) {
	return p.machines.Claim(ctx, s)
}

// Tunnel forwards the broker connections of a machine over SSH, until ctx is canceled or the connection is lost.
func (p *Provider) Tunnel(ctx context.Context, s target.Spec, dial func(context.Context) (net.Conn, error)) error {
	var err error
	s.Properties, err = p.deployment.Secrets.Resolve(s.Properties)
	if err != nil {
		return err
	}

	if err = p.machines.Tunnel(ctx, s, dial); p.listsHost(s.ID) {
		return p.machines.AdviseGiveUp(s.ID, err)
	}

	return err
}

// Check probes the hosts of a target. It returns their addresses for users, and the result. If the user named the
// environment, the hosts are inspected too.
func (p *Provider) Check(ctx context.Context, c platform.Check) (i18n.Text, []api.Requirement) {
	place := cmp.Or(c.Properties["embedded.ip"], sshtarget.Name)
	return i18n.Raw(place), []api.Requirement{c.Probe(i18n.Raw(place), func(properties map[string]string) error {
		if !c.Named {
			return p.machines.Probe(ctx, properties)
		}

		problems, err := p.machines.Inspect(ctx, properties)
		for _, problem := range problems {
			err = errors.Join(err, problem)
		}

		return err
	})}
}

// Inspect checks for a plan whether the hosts of a target can run machines. It returns warnings, and the reasons why a
// machine would not work.
func (p *Provider) Inspect(ctx context.Context, q platform.Inspection) (notes, blockers []i18n.Text) {
	properties := maps.Clone(q.Properties)
	if !p.resolveSecrets(properties, map[string]string{}) { // the user is asked for secrets after the plan
		return nil, nil
	}

	asksPassword := q.Properties[sshtarget.PasswordKey] != "" && properties[sshtarget.PasswordKey] == ""
	problems, err := p.machines.Inspect(ctx, properties)
	if err != nil {
		blockers = append(blockers, i18n.FromError(err))
	}

	for _, problem := range problems {
		switch {
		case asksPassword && (errors.Is(problem, sshtarget.ErrNoSudo) || errors.Is(problem, sshtarget.ErrHidden)):
		case problem.Severity == sshtarget.Denied && q.Unadmitted:
			notes = append(notes,
				i18n.Textf("%s is not checked: the manager gets access to it with the push", problem.Host))
		case problem.Severity == sshtarget.Denied, problem.Severity == sshtarget.Unfit:
			blockers = append(blockers, i18n.FromError(problem))
		default:
			notes = append(notes, i18n.Textf("warning: %s", problem))
		}
	}

	return notes, blockers
}

// Facts returns the host of each machine, by path.
func (p *Provider) Facts(_ context.Context, _ string, machines []manager.Status) map[string]api.MachineFacts {
	facts := map[string]api.MachineFacts{}
	for _, st := range machines {
		if st.MachineID != "" {
			facts[st.Path] = api.MachineFacts{Kind: i18n.Textf("host %s", st.MachineID)}
		}
	}
	return facts
}
