package azure

import (
	"context"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/resources/armresources"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// The kinds of leftovers.
var (
	kindVolume   = i18n.Key("volume")
	kindFirewall = i18n.Key("security group")
	kindNetwork  = i18n.Key("network")
	kindGroup    = i18n.Key("resource group")
)

// inventory is what a resource group holds.
type inventory struct {
	leftovers []target.Leftover // from all deployments, in the order of removal
	inUse     bool              // the group also holds machines or foreign resources
}

// Leftovers returns the volumes, security groups and networks that no machine uses, followed by the resource groups
// that hold nothing else. The networks that are deleted with a group are not listed separately.
func (h *Handler) Leftovers(
	ctx context.Context, properties map[string]string, domain string,
) ([]target.Leftover, error) {
	const op = "list what machines left"
	ctx = withRetries(ctx)

	spec := target.Spec{Properties: properties}
	az, err := h.newSession(op, spec)
	if err != nil {
		return nil, classifyError(op, spec, err)
	}

	groups, err := az.candidateGroups(ctx)
	if err != nil {
		return nil, classifyError(op, spec, err)
	}

	var list, empty []target.Leftover
	for _, group := range groups {
		if isGroupDeleting(group) {
			if whole, ours := (inventory{}).asLeftover(group, domain); ours {
				empty = append(empty, whole)
			}
			continue
		}

		in, err := az.inGroup(*group.Name).takeInventory(ctx)
		if err != nil {
			return nil, classifyError(op, spec, err)
		}

		whole, ends := in.asLeftover(group, domain)
		for _, l := range in.leftovers {
			if (domain == "" || l.Key.Domain == domain) && !(ends && isDeletedWithGroup(l, whole.Key)) {
				list = append(list, l)
			}
		}

		if ends {
			empty = append(empty, whole)
		}
	}

	return append(list, empty...), nil
}

// isGroupDeleting reports whether Azure is deleting a group. That can take minutes, during which nothing can be created
// in it.
func isGroupDeleting(group *armresources.ResourceGroup) bool {
	return group.Properties != nil && equalFold(group.Properties.ProvisioningState, stateDeleting)
}

// sharedKey returns the key in the tags of a resource that machines share. It returns false if a user created the
// resource.
func sharedKey(tags map[string]*string) (target.Key, bool) {
	k := target.Key{Domain: stringOf(tags[target.LabelDomain]), App: stringOf(tags[target.LabelApp])}
	return k, k.Domain != "" && tags[target.LabelScope] == nil
}

// isDeletedWithGroup reports whether a leftover is deleted with the resource group of a deployment.
func isDeletedWithGroup(l target.Leftover, group target.Key) bool {
	return l.Kind == kindNetwork && (l.Key.Domain == group.Domain || strings.HasSuffix(l.ID, "/"+legacyNetwork))
}

// asLeftover returns the group as a leftover of a domain. It returns false if the group is still needed after the other
// leftovers of that domain are gone. Environments share a group, so the last environment removes it, even if another
// one created it.
func (in inventory) asLeftover(group *armresources.ResourceGroup, domain string) (target.Leftover, bool) {
	k, ours := sharedKey(group.Tags)
	whole := target.Leftover{
		Key:    k,
		Origin: target.OriginOf(toLabels(group.Tags)),
		Kind:   kindGroup,
		ID:     stringOf(group.ID),
	}
	for _, l := range in.leftovers {
		if l.Kind == kindNetwork && l.Key.Domain == domain && k.Domain != domain {
			whole.Key = l.Key
			whole.Origin = l.Origin
		}
	}

	stays := func(l target.Leftover) bool {
		return l.Kept || (domain != "" && l.Key.Domain != domain && !isDeletedWithGroup(l, whole.Key))
	}

	return whole, ours && !in.inUse && (domain == "" || whole.Key.Domain == domain) &&
		!slices.ContainsFunc(in.leftovers, stays)
}

// takeInventory lists the leftovers in the resource group, and finds out whether it holds anything else.
func (az session) takeInventory(ctx context.Context) (in inventory, err error) {
	machines, err := az.resourcesByMachine(ctx)
	if err != nil {
		return in, err
	}

	disks, err := az.listDisks(ctx)
	if err != nil {
		return in, err
	}

	for _, d := range disks {
		k, ours := keyOf(d.Tags)
		switch v := volumeOf(d); {
		case ours && stringOf(d.ManagedBy) == "" && !machines[k].exists():
			in.leftovers = append(in.leftovers, target.Leftover{
				Key:     k,
				Origin:  target.OriginOf(v.Labels),
				Kind:    kindVolume,
				ID:      v.ID,
				Created: v.Created,
				Kept:    v.Kept,
			})
		case d.Properties == nil || !equalFold(d.Properties.ProvisioningState, stateDeleting):
			in.inUse = true
		}
	}

	running := map[string]bool{} // by domain
	for _, k := range sortedKeys(machines) {
		switch p := machines[k]; {
		case k == target.Key{}:
			in.inUse = true
		case p.exists():
			in.inUse = true
			running[k.Domain] = true
		case p.firewall.Properties != nil &&
			len(p.firewall.Properties.NetworkInterfaces)+len(p.firewall.Properties.Subnets) > 0:
			in.inUse = true
		default:
			in.leftovers = append(in.leftovers,
				target.Leftover{Key: k, Origin: p.origin(), Kind: kindFirewall, ID: stringOf(p.firewall.ID)})
		}
	}

	if err := az.addNetworks(ctx, &in, running); err != nil || in.inUse {
		return in, err
	}

	in.inUse, err = az.holdsOtherKinds(ctx)
	return in, err
}

// addNetworks adds the networks of the group to the inventory. The network of a deployment with machines is needed even
// if it has no card. running says which domains have machines.
func (az session) addNetworks(ctx context.Context, in *inventory, running map[string]bool) error {
	networks, err := collectPages(ctx, az.network.NewVirtualNetworksClient().NewListPager(az.group, nil),
		func(p armnetwork.VirtualNetworksClientListResponse) []*armnetwork.VirtualNetwork { return p.Value })
	used := func(s *armnetwork.Subnet) bool { return s.Properties != nil && len(s.Properties.IPConfigurations) > 0 }
	for _, n := range networks {
		k, ours := sharedKey(n.Tags)
		if !ours || running[k.Domain] || (n.Properties != nil && slices.ContainsFunc(n.Properties.Subnets, used)) {
			in.inUse = true
			continue
		}
		origin := target.OriginOf(toLabels(n.Tags))
		in.leftovers = append(in.leftovers, target.Leftover{
			Key:    k,
			Origin: origin,
			Kind:   kindNetwork,
			ID:     stringOf(n.ID),
		})
	}

	return err
}

// holdsOtherKinds reports whether the group has a kind of resource that machines do not have. The list of all resources
// lags (github.com/cloudfoundry/bosh-azure-cpi-release, issue 765), so it is only used for these kinds.
func (az session) holdsOtherKinds(ctx context.Context) (bool, error) {
	type resource = *armresources.GenericResourceExpanded
	list, err := collectPages(ctx, az.resources.NewClient().NewListByResourceGroupPager(az.group, nil),
		func(p armresources.ClientListByResourceGroupResponse) []resource { return p.Value })
	known := []string{typeMachine, typeDisk, typeCard, typeAddress, typeNetwork, typeSecurityGroup}
	return slices.ContainsFunc(list, func(r resource) bool {
		// an extension
		ofMachine := strings.HasPrefix(strings.ToLower(stringOf(r.Type)), strings.ToLower(typeMachine)+"/")
		return !ofMachine && !slices.ContainsFunc(known, func(kind string) bool { return equalFold(r.Type, kind) })
	}), err
}

// Remove starts to delete a leftover disk, security group, network or resource group. It succeeds if the resource is
// already gone.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	op := i18n.Textf("remove the %s", i18n.FromKey(l.Kind))
	spec := target.Spec{Key: l.Key, ID: l.ID, Origin: l.Origin, Properties: properties}
	az, err := h.newSession(op, spec)
	if err != nil {
		return classifyError(op, spec, err)
	}

	id, err := arm.ParseResourceID(l.ID)
	if err != nil {
		return classifyError(op, spec, err)
	}

	switch kind := id.ResourceType.String(); {
	case equalFold(&kind, typeDisk):
		err = az.removeDisk(ctx, id.Name)
	case equalFold(&kind, typeSecurityGroup):
		err = az.removeFirewall(ctx, id.Name)
	case equalFold(&kind, typeNetwork):
		err = az.removeNetwork(ctx, id.Name)
	case equalFold(&kind, arm.ResourceGroupResourceType.String()):
		err = az.removeGroup(ctx)
	}

	if isAbsent(err) {
		err = nil
	}

	return classifyError(op, spec, err)
}

// removeDisk removes a disk if it has the tags of the machine.
func (az session) removeDisk(ctx context.Context, name string) error {
	disks := az.compute.NewDisksClient()
	one, err := disks.Get(ctx, az.group, name, nil)
	if k, ours := keyOf(one.Tags); err != nil || !ours || k != az.spec.Key {
		return err
	}

	return dropPoller(disks.BeginDelete(ctx, az.group, name, nil))
}

// removeFirewall removes a security group if it has the tags of the machine. Azure refuses that while it is in use.
func (az session) removeFirewall(ctx context.Context, name string) error {
	groups := az.network.NewSecurityGroupsClient()
	one, err := groups.Get(ctx, az.group, name, nil)
	if k, ours := keyOf(one.Tags); err != nil || !ours || k != az.spec.Key {
		return err
	}

	return dropPoller(groups.BeginDelete(ctx, az.group, name, nil))
}

// removeNetwork removes a network if it has the tags of the deployment. Azure refuses that while it is in use.
func (az session) removeNetwork(ctx context.Context, name string) error {
	networks := az.network.NewVirtualNetworksClient()
	one, err := networks.Get(ctx, az.group, name, nil)
	if k, ours := sharedKey(one.Tags); err != nil || !ours || k != az.spec.Key {
		return err
	}

	return dropPoller(networks.BeginDelete(ctx, az.group, name, nil))
}

// removeGroup removes the resource group if it is a leftover of the deployment and holds nothing but its networks.
// Azure has no request that removes a group only if it is empty, so the check comes directly before.
func (az session) removeGroup(ctx context.Context) error {
	groups := az.resources.NewResourceGroupsClient()
	group, err := groups.Get(ctx, az.group, nil)
	maker, ours := sharedKey(group.Tags)
	if err != nil || !ours || isGroupDeleting(&group.ResourceGroup) {
		return err
	}

	in, err := az.takeInventory(ctx)
	if err != nil {
		return err
	}

	whole, _ := in.asLeftover(&group.ResourceGroup, az.spec.Key.Domain)
	if whole.Key != az.spec.Key && maker != az.spec.Key {
		return nil
	}

	if in.inUse || slices.ContainsFunc(in.leftovers,
		func(l target.Leftover) bool { return !isDeletedWithGroup(l, az.spec.Key) }) {
		return errNotEmpty
	}

	if maker != az.spec.Key { // it must stay a leftover of this deployment when the network is gone
		taken := armresources.ResourceGroup{
			Location: group.Location,
			Tags:     withTags(group.Tags, toLabels(az.sharedTags())),
		}
		if _, err := groups.CreateOrUpdate(ctx, az.group, taken, nil); err != nil {
			return err
		}
	}

	return dropPoller(groups.BeginDelete(ctx, az.group, nil))
}
