package openstack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/routers"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/subnets"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// networkLayout says how machines are connected.
type networkLayout struct {
	createsNetwork bool     // the deployment creates a network, and a router to the pool
	network        resource // otherwise the network that they join; no id if Nova creates one for the project
	pool           resource // the external network of their floating addresses; no id if they get none

	networks, routers []resource // all that the project sees; routers are only listed with connect = ssh
}

// chooseLayout chooses the networks for a target.
func (p *project) chooseLayout(ctx context.Context, s settings) (l networkLayout, err error) {
	l.networks, err = p.listResources(ctx, collectionNetworks)
	if err != nil {
		return l, err
	}

	if s.pool != "" {
		l.pool, err = findByIDOrName(externalNetworks(l.networks), keyPool, s.pool, resource.idAndName)
		if err != nil {
			return l, err
		}
	}

	floats := s.overSSH && (s.pool != "" || s.allocate)
	if floats {
		// A cloud with provider networks alone has no routers (Neutron, install guide, "Networking Option 1").
		l.routers, err = p.listResources(ctx, collectionRouters)
		if ignoreNotFound(err) != nil {
			return l, err
		}

		floats = err == nil
		if !floats && s.pool != "" {
			return l, invalidTargetError("the cloud has no routers and no floating addresses", "remove "+keyPool)
		}
	}

	switch {
	case s.network != "":
		at := slices.IndexFunc(l.networks, func(n resource) bool { return strings.EqualFold(n.ID, s.network) })
		if at < 0 {
			return l, notFoundError(keyNetwork, i18n.Textf("network %s", s.network))
		}
		l.network = l.networks[at]
	case floats && len(externalNetworks(l.networks)) > 0:
		l.createsNetwork = true
		if s.pool == "" {
			l.pool, err = defaultPool(externalNetworks(l.networks))
		}
		return l, err
	default:
		l.network, err = p.onlyNetwork(l.networks, s.overSSH)
		if err != nil {
			return l, err
		}
	}

	if floats && s.pool == "" && !l.network.External {
		gateways, _, err := p.findGateways(ctx, l)
		if at := slices.IndexFunc(l.networks,
			func(n resource) bool { return slices.Contains(gateways, n.ID) }); at >= 0 {
			l.pool = l.networks[at]
		}
		return l, err
	}

	return l, nil
}

func externalNetworks(networks []resource) []resource {
	return slices.DeleteFunc(slices.Clone(networks), func(n resource) bool { return !n.External })
}

// defaultPool returns the external network that the operator has marked as the default, or the only one.
func defaultPool(pools []resource) (resource, error) {
	if at := slices.IndexFunc(pools, func(n resource) bool { return n.Default }); at >= 0 || len(pools) == 1 {
		return pools[max(at, 0)], nil
	}
	return resource{}, invalidTargetError(i18n.Textf("the cloud has several external networks: %s",
		formatResources(pools)), "name one in "+keyPool)
}

// joinableNetworks returns the networks among which Nova chooses, which are the project's own and the shared ones
// (nova/network/neutron.py, _get_available_networks). The networks of deployments are not returned, but counted in
// ofDeployments.
func (p *project) joinableNetworks(networks []resource) (free []resource, ofDeployments int) {
	for _, n := range networks {
		switch {
		case !n.Shared && !(p.owns(n) && n.Up):
		case strings.HasPrefix(n.Description, descriptionPrefix):
			ofDeployments++
		default:
			free = append(free, n)
		}
	}

	return free, ofDeployments
}

// onlyNetwork returns the network for a target that names none. If there is no network at all and needed is false, Nova
// may create one.
func (p *project) onlyNetwork(networks []resource, needed bool) (resource, error) {
	free, ofDeployments := p.joinableNetworks(networks)
	switch {
	case len(free) == 1:
		return free[0], nil
	case len(free) > 1:
		return resource{}, invalidTargetError(i18n.Textf("the project has several networks: %s",
			formatResources(free)), nameNetworkAdvice)
	case needed || ofDeployments > 0:
		return resource{}, invalidTargetError("the project has no network that machines can join",
			"create one or ask the operator of the cloud for one, then "+nameNetworkAdvice)
	}

	return resource{}, nil
}

const nameNetworkAdvice = "write the id of one in " + keyNetwork

// formatResources returns the names and ids of resources for a message.
func formatResources(all []resource) string {
	var names []string
	for _, r := range all {
		names = append(names, fmt.Sprintf("%s (%s)", r.Name, r.ID))
	}
	return strings.Join(names, ", ")
}

// isRouterInterface reports whether a port connects a router with a subnet (neutron_lib/constants.py,
// ROUTER_INTERFACE_OWNERS).
func isRouterInterface(port ports.Port) bool {
	return strings.HasPrefix(port.DeviceOwner, "network:router_interface") ||
		port.DeviceOwner == "network:ha_router_replicated_interface"
}

// findGateways returns the external networks to which routers connect the network of a layout. hidden is true if a
// router of another project is connected to that network.
func (p *project) findGateways(ctx context.Context, l networkLayout) (ids []string, hidden bool, err error) {
	all, err := p.listPorts(ctx, ports.ListOpts{NetworkID: l.network.ID})
	for _, end := range all {
		at := slices.IndexFunc(l.routers, func(r resource) bool { return r.ID == end.DeviceID })
		switch {
		case !isRouterInterface(end):
		case at < 0:
			hidden = true
		case l.routers[at].Gateway.Network != "":
			ids = append(ids, l.routers[at].Gateway.Network)
		}
	}

	return ids, hidden, err
}

// ensureNetwork creates the network, the subnet and the router of a deployment, as far as they are missing. It returns
// the id of the network.
func (p *project) ensureNetwork(ctx context.Context, s settings, spec target.Spec, l networkLayout) (string, error) {
	c, err := p.networkClient()
	if err != nil {
		return "", err
	}

	if err := p.checkPool(spec.Key, l); err != nil {
		return "", err
	}

	name := sharedKey(spec.Key).Name(48)
	network, err := p.ensureResource(ctx, collectionNetworks, l.networks, spec, name, map[string]any{},
		func(n resource) bool { return len(n.Subnets) > 0 })
	if err != nil {
		return "", err
	}

	ends, err := p.listPorts(ctx, ports.ListOpts{NetworkID: network.ID})
	if err != nil {
		return "", err
	}

	connected := func(r resource) bool {
		return slices.ContainsFunc(ends, func(end ports.Port) bool { return end.DeviceID == r.ID })
	}
	gateway := map[string]any{"external_gateway_info": map[string]string{"network_id": l.pool.ID}}
	router, err := p.ensureResource(ctx, collectionRouters, l.routers, spec, name, gateway, connected)
	if err != nil || connected(router) {
		return network.ID, err
	}

	if len(network.Subnets) == 0 {
		id, err := p.ensureSubnet(ctx, s, network, router)
		if err != nil {
			return "", i18n.Errorf("create the subnet: %w", err)
		}
		network.Subnets = []string{id}
	}

	return network.ID, routers.AddInterface(ctx, c, router.ID, routers.AddInterfaceOpts{
		SubnetID: network.Subnets[0],
	}).Err
}

// checkPool returns an error if the router of a deployment leads to a different external network than the pool of a
// layout.
func (p *project) checkPool(machine target.Key, l networkLayout) error {
	for _, r := range p.filterByKey(l.routers, sharedKey(machine)) {
		if r.Gateway.Network != l.pool.ID {
			return invalidTargetError(i18n.Textf("the router %s of the deployment does not lead to %s",
				r.Name, l.pool.Name),
				"keep "+keyPool+" as it was until the deployment is removed")
		}
	}
	return nil
}

// ensureSubnet creates an IPv4 subnet in a network and returns its ID. It does not look for an existing subnet, so the
// caller must check that there is none.
func (p *project) ensureSubnet(ctx context.Context, s settings, network, router resource) (id string, err error) {
	c, err := p.networkClient()
	if err != nil {
		return "", err
	}

	resolvers, err := p.chooseNameServers(ctx, s, router.Gateway.Network)
	if err != nil {
		return "", err
	}

	made, err := subnets.Create(ctx, c, subnets.CreateOpts{
		NetworkID:      network.ID,
		Name:           network.Name,
		Description:    network.Description,
		IPVersion:      gophercloud.IPv4,
		CIDR:           chooseAddressRange(router.Gateway.Addresses, resolvers),
		DNSNameservers: resolvers,
	}).Extract()
	if err != nil {
		return "", err
	}

	return made.ID, nil
}

// chooseAddressRange returns a private address range for a subnet. It avoids the subnet of the gateway, because Neutron
// refuses an overlap, and a project may not see the size of that subnet. It also avoids the name servers, which would
// become unreachable.
func chooseAddressRange(gateway []ports.IP, nameServers []string) string {
	candidates := []string{"10.213.0.0/22", "192.168.212.0/22", "172.29.212.0/22"}
	for _, text := range candidates {
		first, _, _ := strings.Cut(text, ".")
		near := func(ip ports.IP) bool { return strings.HasPrefix(ip.IPAddress, first+".") }
		inside := func(server string) bool { return networkContains(text, server) }
		if !slices.ContainsFunc(gateway, near) && !slices.ContainsFunc(nameServers, inside) {
			return text
		}
	}

	return candidates[0]
}

// networkContains reports whether an address is in a network.
func networkContains(network, address string) bool {
	prefix, _ := netip.ParsePrefix(network) // an invalid one contains nothing
	a, _ := netip.ParseAddr(address)
	return prefix.Contains(a)
}

// publicNameServers are the resolvers of Quad9 and Cloudflare. A subnet needs name servers, because the DHCP agent of
// Neutron resolves no outside names by default (networking guide, "Name resolution for instances").
var publicNameServers = []string{"9.9.9.9", "1.1.1.1"}

// chooseNameServers returns the name servers of the target, or else of the pool, or else of another subnet, or else
// public ones. Servers inside a private network are left out, because a new network has no route to them.
func (p *project) chooseNameServers(ctx context.Context, s settings, pool string) ([]string, error) {
	if len(s.nameServers) > 0 {
		return s.nameServers, nil
	}

	all, err := p.listSubnets(ctx)
	slices.SortFunc(all, func(a, b subnets.Subnet) int {
		return cmp.Or(compareBools(a.NetworkID != pool, b.NetworkID != pool), strings.Compare(a.ID, b.ID))
	})
	for _, subnet := range all {
		reached := slices.DeleteFunc(slices.Clone(subnet.DNSNameservers), func(server string) bool {
			return slices.ContainsFunc(all, func(o subnets.Subnet) bool {
				return o.NetworkID != pool && networkContains(o.CIDR, server)
			})
		})
		if len(reached) > 0 && !strings.HasPrefix(subnet.Description, descriptionPrefix) {
			return reached, err
		}
	}

	return publicNameServers, err
}

// listSubnets returns the IPv4 subnets that the project sees.
func (p *project) listSubnets(ctx context.Context) ([]subnets.Subnet, error) {
	c, err := p.networkClient()
	if err != nil {
		return nil, err
	}

	all, err := listAll(ctx, subnets.List(c, nil), subnets.ExtractSubnets)
	return slices.DeleteFunc(all, func(s subnets.Subnet) bool { return s.IPVersion != 4 }), err
}

// detachRouter takes a router out of the networks of its deployment, unless a foreign server needs it there.
func (p *project) detachRouter(ctx context.Context, router target.Leftover) error {
	c, err := p.networkClient()
	if err != nil {
		return err
	}

	networks, err := p.listResources(ctx, collectionNetworks)
	for _, n := range p.filterByKey(networks, router.Key) {
		ends, err := p.listPorts(ctx, ports.ListOpts{NetworkID: n.ID})
		if err != nil {
			return err
		}

		if at := slices.IndexFunc(ends, isServerPort); at >= 0 {
			reason := i18n.Errorf("the server %s is still in its network", ends[at].DeviceID)
			return &target.Error{Class: target.Conflict, Retry: true, Err: reason}
		}

		for _, end := range ends {
			if end.DeviceID == router.ID && isRouterInterface(end) {
				removed := routers.RemoveInterface(ctx, c, router.ID, routers.RemoveInterfaceOpts{PortID: end.ID})
				err = errors.Join(err, ignoreNotFound(removed.Err))
			}
		}

		if err != nil {
			return err
		}
	}

	return err
}

func isServerPort(port ports.Port) bool { return strings.HasPrefix(port.DeviceOwner, "compute:") }
