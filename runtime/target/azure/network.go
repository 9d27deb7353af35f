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
const legacyNetwork = "rbc-network"

// ownAddressRange is the private address range of the network of a deployment.
const ownAddressRange = "10.80.0.0/16"

// networkName returns the name of the network of the deployment in the location. Applications of one deployment share
// it if they share their group.
func (az session) networkName() string {
	return "rbc-" + regionName(az.location) + "-" + target.Key{Domain: az.spec.Key.Domain}.Token()[:8]
}

// regionName returns a location in the form that responses use. Requests may also use its display name, such as "West
// Europe".

// regionName returns a location as answers have it. Requests may also have its display name, such as "West Europe".
func regionName(location string) string {
	return strings.ToLower(strings.ReplaceAll(location, " ", ""))
}

// isInLocation reports whether a resource is in the location of the machines.
func (az session) isInLocation(location *string) bool {
	return regionName(stringOf(location)) == regionName(az.location)
}

// ensureSubnet returns the id of the subnet for the card. If the network of the deployment is missing, it creates that
// network, and returns "" until it is ready.
func (az session) ensureSubnet(ctx context.Context) (string, error) {
	if az.vnet != "" {
		return stringOf(az.resolveID(typeNetwork, az.vnet)) + "/subnets/" + az.subnet, nil
	}

	network, err := az.ownNetwork(ctx)
	switch {
	case err != nil:
		return "", err
	case network == nil || equalFold(network.Properties.ProvisioningState, stateFailed):
		return "", az.createNetwork(ctx)
	case !equalFold(network.Properties.ProvisioningState, stateSucceeded):
		return "", nil
	case len(network.Properties.Subnets) == 0:
		return "", i18n.Errorf("%w in the network %s", errSubnet, stringOf(network.Name))
	}

	subnets := network.Properties.Subnets // another target of the deployment may have named it
	i := slices.IndexFunc(subnets, func(s *armnetwork.Subnet) bool { return equalFold(s.Name, az.subnet) })
	return stringOf(subnets[max(i, 0)].ID), nil
}

// ownNetwork returns the network of the deployment, or nil if it has none. A deployment that runs in the network of an
// earlier version stays there, so that its new machines reach the older ones.
func (az session) ownNetwork(ctx context.Context) (*armnetwork.VirtualNetwork, error) {
	old, err := az.networkNamed(ctx, legacyNetwork)
	if err != nil {
		return nil, err
	}

	if old != nil && az.isInLocation(old.Location) && equalFold(old.Properties.ProvisioningState, stateSucceeded) {
		if inside, err := az.usesNetwork(ctx, old); err != nil || inside {
			return old, err
		}
	}

	return az.networkNamed(ctx, az.networkName())
}

func (az session) networkNamed(ctx context.Context, name string) (*armnetwork.VirtualNetwork, error) {
	one, err := nilIfAbsent(az.network.NewVirtualNetworksClient().Get(ctx, az.group, name, nil))
	if one == nil || one.Properties == nil {
		return nil, err
	}
	return &one.VirtualNetwork, nil
}

// usesNetwork reports whether the deployment has created a network since it started, or has a machine in it.
func (az session) usesNetwork(ctx context.Context, network *armnetwork.VirtualNetwork) (bool, error) {
	tags := toLabels(network.Tags)
	began := az.spec.Origin.Began
	if tags[target.LabelDomain] == az.spec.Key.Domain && target.OriginOf(tags).Began.Unix() == began.Unix() {
		return true, nil
	}

	machines, err := az.resourcesByMachine(ctx)
	inside := strings.ToLower(stringOf(network.ID)) + "/subnets/"
	for k, p := range machines {
		if k.Domain == az.spec.Key.Domain && strings.HasPrefix(strings.ToLower(p.subnetID()), inside) {
			return true, nil
		}
	}

	return false, err
}

// subnetID returns the id of the subnet of the card, or "" if there is none.
func (p machineResources) subnetID() string {
	if p.card != nil && p.card.Properties != nil {
		for _, ip := range p.card.Properties.IPConfigurations {
			if ip.Properties != nil && ip.Properties.Subnet != nil {
				return stringOf(ip.Properties.Subnet.ID)
			}
		}
	}

	return ""
}

// createNetwork creates the network of the deployment. Machines that do so at the same time send the same request.
func (az session) createNetwork(ctx context.Context) error {
	subnet := &armnetwork.SubnetPropertiesFormat{AddressPrefix: to.Ptr(ownAddressRange)}
	network := armnetwork.VirtualNetwork{
		Location: &az.location,
		Tags:     az.sharedTags(),
		Properties: &armnetwork.VirtualNetworkPropertiesFormat{
			AddressSpace: &armnetwork.AddressSpace{AddressPrefixes: []*string{to.Ptr(ownAddressRange)}},
			Subnets:      []*armnetwork.Subnet{{Name: &az.subnet, Properties: subnet}},
		},
	}

	networks := az.network.NewVirtualNetworksClient()
	return dropPoller(networks.BeginCreateOrUpdate(ctx, az.group, az.networkName(), network, nil))
}

// Network describes the network of the machines. Networks of Azure are not connected to others unless a user connects
// them.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.readSettings(properties) // Check reports errors
	return target.Network{Name: strings.TrimSpace("Azure " + s.location + " " + s.vnet), Closed: true, Far: true}
}
