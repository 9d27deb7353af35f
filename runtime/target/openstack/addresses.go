package openstack

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/floatingips"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// listFloatingIPs returns the floating addresses of the project, or none in a cloud without routers. It filters by
// project, because an administrator would see the addresses of all projects.
func (p *project) listFloatingIPs(ctx context.Context) ([]floatingips.FloatingIP, error) {
	c, err := p.networkClient()
	if err != nil {
		return nil, err
	}

	all, err := listAll(ctx, floatingips.List(c, floatingips.ListOpts{ProjectID: p.id}), floatingips.ExtractFloatingIPs)
	foreign := func(a floatingips.FloatingIP) bool { return p.id != "" && a.ProjectID != p.id }
	return slices.DeleteFunc(all, foreign), ignoreNotFound(err)
}

// isFree reports whether a machine may take an address of a pool.
func isFree(a floatingips.FloatingIP, pool string, k target.Key) bool {
	return a.FloatingNetworkID == pool && a.PortID == "" &&
		(!strings.HasPrefix(a.Description, descriptionPrefix) || describesKey(a.Description, k))
}

func noAddressError(pool string) *target.Error {
	return &target.Error{
		Class: target.Quota,
		Err:   i18n.Errorf("no address of the pool %s is free", pool),
		Fix:   "allocate one, or set " + keyAllocate + " = true",
	}
}

// poolOf returns the external network from which a target gets floating addresses. The result has no id if there is
// none.
func (p *project) poolOf(ctx context.Context, s settings) (resource, error) {
	if s.pool == "" {
		l, err := p.chooseLayout(ctx, s)
		return l.pool, err
	}

	all, err := p.listResources(ctx, collectionNetworks)
	if err != nil {
		return resource{}, err
	}

	return findByIDOrName(externalNetworks(all), keyPool, s.pool, resource.idAndName)
}

// ensureFloatingIP takes the next step toward giving a server a floating address. ready is true if the server has one
// or needs none.
func (p *project) ensureFloatingIP(
	ctx context.Context, s settings, spec target.Spec, server servers.Server,
) (ready bool, err error) {
	if floating, _ := addressesOf(server); floating != "" {
		return true, p.syncPublicMemberRules(ctx, s, spec.Key, false)
	}

	if s.pool == "" && !(s.overSSH && s.allocate) {
		return true, nil
	}

	c, err := p.networkClient()
	if err != nil {
		return false, err
	}

	pool, err := p.poolOf(ctx, s)
	if err != nil || pool.ID == "" {
		return err == nil, err
	}

	ends, err := p.listPorts(ctx, ports.ListOpts{DeviceID: server.ID})
	if err != nil || len(ends) == 0 {
		return false, err
	}

	port := ends[0].ID
	all, err := p.listFloatingIPs(ctx)
	if err != nil || slices.ContainsFunc(all, func(a floatingips.FloatingIP) bool { return a.PortID == port }) {
		return false, err // Nova will show the address soon
	}

	for _, a := range all {
		// A deployment that allocates its own addresses leaves the addresses that the user has reserved alone.
		if !isFree(a, pool.ID, spec.Key) || (s.overSSH && s.allocate && !describesKey(a.Description, spec.Key)) {
			continue
		}

		o := floatingips.UpdateOpts{PortID: &port}
		if a.RevisionNumber > 0 { // Neutron would take the address from another machine that got it meanwhile
			o.RevisionNumber = &a.RevisionNumber
		}

		return false, ignoreNotYetVisible(floatingips.Update(ctx, c, a.ID, o).Err)
	}

	if !s.allocate {
		return false, noAddressError(pool.Name)
	}

	o := floatingips.CreateOpts{
		FloatingNetworkID: pool.ID,
		PortID:            port,
		Description:       encodeDescription(spec.Key, spec.Origin),
	}
	return false, floatingips.Create(ctx, c, o).Err
}

// releaseFloatingIPs deletes the addresses that were allocated for a machine. If id is not "", it only deletes the
// address with that id.
func (p *project) releaseFloatingIPs(ctx context.Context, k target.Key, id string) error {
	all, err := p.listFloatingIPs(ctx)
	for _, a := range all {
		if describesKey(a.Description, k) && (id == "" || id == a.ID) {
			err = errors.Join(err, p.deleteResource(ctx, "floatingips", a.ID))
		}
	}
	return err
}
