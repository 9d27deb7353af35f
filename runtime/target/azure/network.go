package azure

import (
	"context"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// legacyNetwork is the name of the network that earlier versions created for all deployments in a group.
const oldNetwork = "rbc-network"

// ownAddressRange is the private address range of the network of a deployment.
const ownAddresses = "10.80.0.0/16"

// networkName returns the name of the network of the deployment in the location. Applications of one deployment share
// it if they share their group.
func (at site) networkName() string {
	return "rbc-" + regionName(at.location) + "-" + target.Key{Domain: at.spec.Key.Domain}.Token()[:8]
}

// regionName returns a location in the form that responses use. Requests may also use its display name, such as "West
// Europe".

// regionName returns a location as answers have it. Requests may also have its display name, such as "West Europe".
func regionName(location string) string {
	return strings.ToLower(strings.ReplaceAll(location, " ", ""))
}

// isInLocation reports whether a resource is in the location of the machines.
func (at site) isHere(location *string) bool {
	return regionName(text(location)) == regionName(at.location)
}

// ensureSubnet returns the id of the subnet for the card. If the network of the deployment is missing, it creates that
// network, and returns "" until it is ready.
func (at site) subnetID(ctx context.Context) (string, error) {
	if at.vnet != "" {
		return text(at.refer(typeNetwork, at.vnet)) + "/subnets/" + at.subnet, nil
	}

	network, err := at.ownNetwork(ctx)
	switch {
	case err != nil:
		return "", err
	case network == nil || is(network.Properties.ProvisioningState, failed):
		return "", at.makeNetwork(ctx)
	case !is(network.Properties.ProvisioningState, succeeded):
		return "", nil
	case len(network.Properties.Subnets) == 0:
		return "", i18n.Errorf("%w in the network %s", errSubnet, text(network.Name))
	}

	subnets := network.Properties.Subnets // another target of the deployment may have named it
	i := slices.IndexFunc(subnets, func(s *armnetwork.Subnet) bool { return is(s.Name, at.subnet) })
	return text(subnets[max(i, 0)].ID), nil
}

// ownNetwork returns the network of the deployment, or nil if it has none. A deployment that runs in the network of an
// earlier version stays there, so that its new machines reach the older ones.
func (at site) ownNetwork(ctx context.Context) (*armnetwork.VirtualNetwork, error) {
	old, err := at.networkNamed(ctx, oldNetwork)
	if err != nil {
		return nil, err
	}

	if old != nil && at.isHere(old.Location) && is(old.Properties.ProvisioningState, succeeded) {
		if inside, err := at.runsIn(ctx, old); err != nil || inside {
			return old, err
		}
	}

	return at.networkNamed(ctx, at.networkName())
}

func (at site) networkNamed(ctx context.Context, name string) (*armnetwork.VirtualNetwork, error) {
	one, err := found(at.network.NewVirtualNetworksClient().Get(ctx, at.group, name, nil))
	if one == nil || one.Properties == nil {
		return nil, err
	}
	return &one.VirtualNetwork, nil
}

// usesNetwork reports whether the deployment has created a network since it started, or has a machine in it.
func (at site) runsIn(ctx context.Context, network *armnetwork.VirtualNetwork) (bool, error) {
	tags := labels(network.Tags)
	began := at.spec.Origin.Began
	if tags[target.LabelDomain] == at.spec.Key.Domain && target.OriginOf(tags).Began.Unix() == began.Unix() {
		return true, nil
	}

	machines, err := at.parts(ctx)
	inside := strings.ToLower(text(network.ID)) + "/subnets/"
	for k, p := range machines {
		if k.Domain == at.spec.Key.Domain && strings.HasPrefix(strings.ToLower(p.subnetID()), inside) {
			return true, nil
		}
	}

	return false, err
}

// subnetID returns the id of the subnet of the card, or "" if there is none.
func (p parts) subnetID() string {
	if p.card != nil && p.card.Properties != nil {
		for _, ip := range p.card.Properties.IPConfigurations {
			if ip.Properties != nil && ip.Properties.Subnet != nil {
				return text(ip.Properties.Subnet.ID)
			}
		}
	}

	return ""
}

// createNetwork creates the network of the deployment. Machines that do so at the same time send the same request.
func (at site) makeNetwork(ctx context.Context) error {
	subnet := &armnetwork.SubnetPropertiesFormat{AddressPrefix: to.Ptr(ownAddresses)}
	network := armnetwork.VirtualNetwork{
		Location: &at.location,
		Tags:     at.shared(),
		Properties: &armnetwork.VirtualNetworkPropertiesFormat{
			AddressSpace: &armnetwork.AddressSpace{AddressPrefixes: []*string{to.Ptr(ownAddresses)}},
			Subnets:      []*armnetwork.Subnet{{Name: &at.subnet, Properties: subnet}},
		},
	}

	networks := at.network.NewVirtualNetworksClient()
	return begun(networks.BeginCreateOrUpdate(ctx, at.group, at.networkName(), network, nil))
}

// Network describes the network of the machines. Networks of Azure are not connected to others unless a user connects
// them.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.read(properties) // Check reports errors
	return target.Network{Name: strings.TrimSpace("Azure " + s.location + " " + s.vnet), Closed: true, Far: true}
}
