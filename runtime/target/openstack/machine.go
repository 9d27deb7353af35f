package openstack

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"

	"github.com/roboconf/workbench/runtime/target"
)

// Observe returns the state of the server of a machine.
func (h *Handler) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	m, err := h.observe(ctx, spec)
	if err != nil {
		m = target.Machine{Key: spec.Key}
	}
	return m, failure("look at the machine", spec.Key.Scope, err)
}

func (h *Handler) observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	absent := target.Machine{Key: spec.Key, Phase: target.Absent}

	s, _ := h.read(spec.Properties) // only the account is needed
	p, err := h.open(ctx, s.account)
	if err != nil {
		return absent, err
	}

	if spec.ID != "" {
		known, err := p.server(ctx, spec.ID)
		if err != nil {
			return absent, err
		}
		if known != nil && spec.Identifies(known.ID, known.Metadata) {
			return machine(spec.Key, *known), nil
		}
	}

	ours, err := p.find(ctx, spec)

	// A server that is being deleted and has no known id is a duplicate from a concurrent creation. It must not prevent
	// a new server.
	if err != nil || len(ours) == 0 || isEnding(ours[0]) {
		return absent, err
	}

	return machine(spec.Key, ours[0]), nil
}

// Advance starts a stopped server, or gives a running server its address, its object containers and its volumes. If
// there are two servers for the machine, it removes one. It returns whether the machine is ready, and otherwise when to
// observe it again.
func (h *Handler) Advance(
	ctx context.Context, spec target.Spec, seen target.Machine,
) (done bool, again time.Duration, err error) {
	if seen.Phase != target.Creating { // a server that is being created needs no help
		done, err = h.advance(ctx, spec, seen)
	}
	return done, 0, failure("start the machine", spec.Key.Scope, err)
}

func (h *Handler) advance(ctx context.Context, spec target.Spec, seen target.Machine) (done bool, err error) {
	s, r := h.read(spec.Properties)
	if err := r.Err("start the machine", spec.Key.Scope); err != nil {
		return false, err
	}

	p, err := h.open(ctx, s.account)
	if err != nil {
		return false, err
	}

	ours, err := p.find(ctx, spec)
	if err != nil || len(ours) == 0 {
		return false, err
	}

	for _, other := range ours[1:] {
		if !isEnding(other) {
			return false, p.remove(ctx, other)
		}
	}

	server := ours[0]
	switch machine(spec.Key, server).Phase {
	case target.Stopped:
		return false, gone(p.start(ctx, server)) // Observe decides whether it is not visible yet or gone
	case target.Running:
	default:
		return false, nil
	}

	for _, step := range []func(context.Context, settings, target.Spec, servers.Server) (bool, error){
		p.associate, p.makeContainers, p.attach,
	} {
		if ready, err := step(ctx, s, spec, server); err != nil || !ready {
			return false, err
		}
	}

	return seen.Address == address(server), nil
}

// startServer makes a server run again, unless that is already in progress.
func (p *project) start(ctx context.Context, s servers.Server) error {
	c, err := p.compute()
	if err != nil || s.TaskState != "" {
		return err
	}

	switch s.Status {
	case "SHUTOFF":
		return servers.Start(ctx, c, s.ID).ExtractErr()
	case "PAUSED":
		return servers.Unpause(ctx, c, s.ID).ExtractErr()
	case "SUSPENDED":
		return servers.Resume(ctx, c, s.ID).ExtractErr()
	case "SHELVED", "SHELVED_OFFLOADED":
		return servers.Unshelve(ctx, c, s.ID, servers.UnshelveOpts{}).ExtractErr()
	}

	return nil // an operator is repairing or restoring it
}

// Destroy removes the addresses and the volumes of a machine, and then its servers. The servers go last, because the
// rest is found again for as long as a server exists.
func (h *Handler) Destroy(ctx context.Context, spec target.Spec) error {
	return failure("destroy the machine", spec.Key.Scope, h.destroy(ctx, spec))
}

func (h *Handler) destroy(ctx context.Context, spec target.Spec) error {
	s, _ := h.read(spec.Properties)
	p, err := h.open(ctx, s.account)
	if err != nil {
		return err
	}

	ours, err := p.find(ctx, spec)
	if err != nil {
		return err
	}

	// The rule goes first, because anybody may get the address next.
	if err = p.admitMembers(ctx, s, spec.Key, true); err == nil && (s.pool != "" || s.ssh) {
		err = p.release(ctx, spec.Key, "")
	}

	if err == nil && len(s.volumes) > 0 {
		err = p.deleteVolumes(ctx, spec.Key)
	}

	if err != nil {
		return err
	}

	for _, server := range ours {
		if !isEnding(server) {
			err = errors.Join(err, p.remove(ctx, server))
		}
	}

	return err
}

// List returns the machines of a domain in the project.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	const op = "list the machines"

	s, _ := h.read(properties)
	p, err := h.open(ctx, s.account)
	if err != nil {
		return nil, failure(op, "", err)
	}

	all, err := p.servers(ctx)
	if err != nil {
		return nil, failure(op, "", err)
	}

	var machines []target.Machine
	for _, server := range all {
		if k, ours := target.KeyOf(server.Metadata); ours && (domain == "" || k.Domain == domain) {
			m := machine(k, server)
			m.Origin = target.OriginOf(server.Metadata)
			machines = append(machines, m)
		}
	}

	return machines, nil
}

// Console returns the console output of the server of a machine.
func (h *Handler) Console(ctx context.Context, spec target.Spec) (text string, err error) {
	err = h.inspect(ctx, "read the console", spec.Properties, func(ctx context.Context, p *project, _ settings) error {
		c, err := p.compute()
		if err != nil {
			return err
		}

		ours, err := p.find(ctx, spec)
		if err != nil || len(ours) == 0 {
			return err
		}

		text, err = servers.ShowConsoleOutput(ctx, c, ours[0].ID, servers.ShowConsoleOutputOpts{Length: 200}).Extract()
		if gophercloud.ResponseCodeIs(err, http.StatusConflict) { // it has no host yet
			return nil
		}

		return gone(err)
	})

	return text, err
}
