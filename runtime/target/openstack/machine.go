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
	return m, classifyError("look at the machine", spec.Key.Scope, err)
}

// observe returns the state of a machine, whose server it looks up by spec.ID first, and then by its labels. With an
// error it returns the phase Absent, on which the caller must not rely.
func (h *Handler) observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	absent := target.Machine{Key: spec.Key, Phase: target.Absent}

	s, _ := h.readSettings(spec.Properties) // only the account is needed
	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return absent, err
	}

	if spec.ID != "" {
		known, err := p.getServer(ctx, spec.ID)
		if err != nil {
			return absent, err
		}
		if known != nil && spec.Identifies(known.ID, known.Metadata) {
			return toMachine(spec.Key, *known), nil
		}
	}

	ours, err := p.findServers(ctx, spec)

	// A server that is being deleted and has no known id is a duplicate from a concurrent creation. It must not prevent
	// a new server.
	if err != nil || len(ours) == 0 || isDeleting(ours[0]) {
		return absent, err
	}

	return toMachine(spec.Key, ours[0]), nil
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
	return done, 0, classifyError("start the machine", spec.Key.Scope, err)
}

// advance takes the next step that a machine needs: it deletes a duplicate server, starts a stopped server, or provides
// the floating address, the object storage containers and the volumes. done is true when nothing is left to do and seen
// has the current address.
func (h *Handler) advance(ctx context.Context, spec target.Spec, seen target.Machine) (done bool, err error) {
	s, r := h.readSettings(spec.Properties)
	if err := r.Err("start the machine", spec.Key.Scope); err != nil {
		return false, err
	}

	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return false, err
	}

	ours, err := p.findServers(ctx, spec)
	if err != nil || len(ours) == 0 {
		return false, err
	}

	for _, other := range ours[1:] {
		if !isDeleting(other) {
			return false, p.deleteServer(ctx, other)
		}
	}

	server := ours[0]
	switch toMachine(spec.Key, server).Phase {
	case target.Stopped:
		// Observe decides whether it is not visible yet or gone
		return false, ignoreNotFound(p.startServer(ctx, server))
	case target.Running:
	default:
		return false, nil
	}

	for _, step := range []func(context.Context, settings, target.Spec, servers.Server) (bool, error){
		p.ensureFloatingIP, p.ensureContainers, p.attachVolumes,
	} {
		if ready, err := step(ctx, s, spec, server); err != nil || !ready {
			return false, err
		}
	}

	return seen.Address == preferredAddress(server), nil
}

// startServer makes a server run again, unless that is already in progress.
func (p *project) startServer(ctx context.Context, s servers.Server) error {
	c, err := p.computeClient()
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
	return classifyError("destroy the machine", spec.Key.Scope, h.destroy(ctx, spec))
}

// destroy requests the deletion of all servers of a machine, and does not wait for it. Before that, it removes the
// machine's address from the firewall rules, and deletes its floating addresses and its own unattached volumes.
func (h *Handler) destroy(ctx context.Context, spec target.Spec) error {
	s, _ := h.readSettings(spec.Properties)
	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return err
	}

	ours, err := p.findServers(ctx, spec)
	if err != nil {
		return err
	}

	// The rule goes first, because anybody may get the address next.
	if err = p.syncPublicMemberRules(ctx, s, spec.Key, true); err == nil && (s.pool != "" || s.overSSH) {
		err = p.releaseFloatingIPs(ctx, spec.Key, "")
	}

	if err == nil && len(s.volumes) > 0 {
		err = p.deleteVolumes(ctx, spec.Key)
	}

	if err != nil {
		return err
	}

	for _, server := range ours {
		if !isDeleting(server) {
			err = errors.Join(err, p.deleteServer(ctx, server))
		}
	}

	return err
}

// List returns the machines of a domain in the project.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	const op = "list the machines"

	s, _ := h.readSettings(properties)
	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return nil, classifyError(op, "", err)
	}

	all, err := p.listServers(ctx)
	if err != nil {
		return nil, classifyError(op, "", err)
	}

	var machines []target.Machine
	for _, server := range all {
		if k, ours := target.KeyOf(server.Metadata); ours && (domain == "" || k.Domain == domain) {
			m := toMachine(k, server)
			m.Origin = target.OriginOf(server.Metadata)
			machines = append(machines, m)
		}
	}

	return machines, nil
}

// Console returns the console output of the server of a machine.
func (h *Handler) Console(ctx context.Context, spec target.Spec) (text string, err error) {
	err = h.withProject(ctx, "read the console", spec.Properties, func(
		ctx context.Context, p *project, _ settings,
	) error {
		c, err := p.computeClient()
		if err != nil {
			return err
		}

		ours, err := p.findServers(ctx, spec)
		if err != nil || len(ours) == 0 {
			return err
		}

		text, err = servers.ShowConsoleOutput(ctx, c, ours[0].ID, servers.ShowConsoleOutputOpts{Length: 200}).Extract()
		if gophercloud.ResponseCodeIs(err, http.StatusConflict) { // it has no host yet
			return nil
		}

		return ignoreNotFound(err)
	})

	return text, err
}
