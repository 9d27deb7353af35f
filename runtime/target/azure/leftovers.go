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
	left []target.Leftover // from all deployments, in the order of removal
	busy bool              // the group also holds machines or foreign resources
}

// Leftovers returns the volumes, security groups and networks that no machine uses, followed by the resource groups
// that hold nothing else. The networks that are deleted with a group are not listed separately.
func (h *Handler) Leftovers(
	ctx context.Context, properties map[string]string, domain string,
) ([]target.Leftover, error) {
	const op = "list what machines left"
	ctx = patient(ctx)

	spec := target.Spec{Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return nil, failure(op, spec, err)
	}

	groups, err := at.groups(ctx)
	if err != nil {
		return nil, failure(op, spec, err)
	}

	var list, empty []target.Leftover
	for _, group := range groups {
		if isEnding(group) {
			if whole, ours := (inventory{}).asLeftover(group, domain); ours {
				empty = append(empty, whole)
			}
			continue
		}

		in, err := at.in(*group.Name).inventory(ctx)
		if err != nil {
			return nil, failure(op, spec, err)
		}

		whole, ends := in.asLeftover(group, domain)
		for _, l := range in.left {
			if (domain == "" || l.Key.Domain == domain) && !(ends && endsWith(l, whole.Key)) {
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
func isEnding(group *armresources.ResourceGroup) bool {
	return group.Properties != nil && is(group.Properties.ProvisioningState, deleting)
}

// sharedKey returns the key in the tags of a resource that machines share. It returns false if a user created the
// resource.
func sharedKey(tags map[string]*string) (target.Key, bool) {
	k := target.Key{Domain: text(tags[target.LabelDomain]), App: text(tags[target.LabelApp])}
	return k, k.Domain != "" && tags[target.LabelScope] == nil
}

// isDeletedWithGroup reports whether a leftover is deleted with the resource group of a deployment.
func endsWith(l target.Leftover, group target.Key) bool {
	return l.Kind == kindNetwork && (l.Key.Domain == group.Domain || strings.HasSuffix(l.ID, "/"+oldNetwork))
}

// asLeftover returns the group as a leftover of a domain. It returns false if the group is still needed after the other
// leftovers of that domain are gone. Environments share a group, so the last environment removes it, even if another
// one created it.
func (in inventory) asLeftover(group *armresources.ResourceGroup, domain string) (target.Leftover, bool) {
	k, ours := sharedKey(group.Tags)
	whole := target.Leftover{Key: k, Origin: target.OriginOf(labels(group.Tags)), Kind: kindGroup, ID: text(group.ID)}
	for _, l := range in.left {
		if l.Kind == kindNetwork && l.Key.Domain == domain && k.Domain != domain {
			whole.Key = l.Key
			whole.Origin = l.Origin
		}
	}

	stays := func(l target.Leftover) bool {
		return l.Kept || (domain != "" && l.Key.Domain != domain && !endsWith(l, whole.Key))
	}

	return whole, ours && !in.busy && (domain == "" || whole.Key.Domain == domain) &&
		!slices.ContainsFunc(in.left, stays)
}

// takeInventory lists the leftovers in the resource group, and finds out whether it holds anything else.
func (at site) inventory(ctx context.Context) (in inventory, err error) {
	machines, err := at.parts(ctx)
	if err != nil {
		return in, err
	}

	disks, err := at.disks(ctx)
	if err != nil {
		return in, err
	}

	for _, d := range disks {
		k, ours := keyOf(d.Tags)
		switch v := volumeOf(d); {
		case ours && text(d.ManagedBy) == "" && !machines[k].exists():
			in.left = append(in.left, target.Leftover{
				Key:     k,
				Origin:  target.OriginOf(v.Labels),
				Kind:    kindVolume,
				ID:      v.ID,
				Created: v.Created,
				Kept:    v.Kept,
			})
		case d.Properties == nil || !is(d.Properties.ProvisioningState, deleting):
			in.busy = true
		}
	}

	running := map[string]bool{} // by domain
	for _, k := range keysOf(machines) {
		switch p := machines[k]; {
		case k == target.Key{}:
			in.busy = true
		case p.exists():
			in.busy = true
			running[k.Domain] = true
		case p.firewall.Properties != nil &&
			len(p.firewall.Properties.NetworkInterfaces)+len(p.firewall.Properties.Subnets) > 0:
			in.busy = true
		default:
			in.left = append(in.left,
				target.Leftover{Key: k, Origin: p.origin(), Kind: kindFirewall, ID: text(p.firewall.ID)})
		}
	}

	if err := at.addNetworks(ctx, &in, running); err != nil || in.busy {
		return in, err
	}

	in.busy, err = at.holdsOtherKinds(ctx)
	return in, err
}

// addNetworks adds the networks of the group to the inventory. The network of a deployment with machines is needed even
// if it has no card. running says which domains have machines.
func (at site) addNetworks(ctx context.Context, in *inventory, running map[string]bool) error {
	networks, err := collect(ctx, at.network.NewVirtualNetworksClient().NewListPager(at.group, nil),
		func(p armnetwork.VirtualNetworksClientListResponse) []*armnetwork.VirtualNetwork { return p.Value })
	used := func(s *armnetwork.Subnet) bool { return s.Properties != nil && len(s.Properties.IPConfigurations) > 0 }
	for _, n := range networks {
		k, ours := sharedKey(n.Tags)
		if !ours || running[k.Domain] || (n.Properties != nil && slices.ContainsFunc(n.Properties.Subnets, used)) {
			in.busy = true
			continue
		}
		origin := target.OriginOf(labels(n.Tags))
		in.left = append(in.left, target.Leftover{Key: k, Origin: origin, Kind: kindNetwork, ID: text(n.ID)})
	}

	return err
}

// holdsOtherKinds reports whether the group has a kind of resource that machines do not have. The list of all resources
// lags (github.com/cloudfoundry/bosh-azure-cpi-release, issue 765), so it is only used for these kinds.
func (at site) holdsOtherKinds(ctx context.Context) (bool, error) {
	type resource = *armresources.GenericResourceExpanded
	list, err := collect(ctx, at.resources.NewClient().NewListByResourceGroupPager(at.group, nil),
		func(p armresources.ClientListByResourceGroupResponse) []resource { return p.Value })
	known := []string{typeMachine, typeDisk, typeCard, typeAddress, typeNetwork, typeSecurityGroup}
	return slices.ContainsFunc(list, func(r resource) bool {
		ofMachine := strings.HasPrefix(strings.ToLower(text(r.Type)), strings.ToLower(typeMachine)+"/") // an extension
		return !ofMachine && !slices.ContainsFunc(known, func(kind string) bool { return is(r.Type, kind) })
	}), err
}

// Remove starts to delete a leftover disk, security group, network or resource group. It succeeds if the resource is
// already gone.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	op := i18n.Textf("remove the %s", i18n.FromKey(l.Kind))
	spec := target.Spec{Key: l.Key, ID: l.ID, Origin: l.Origin, Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return failure(op, spec, err)
	}

	id, err := arm.ParseResourceID(l.ID)
	if err != nil {
		return failure(op, spec, err)
	}

	switch kind := id.ResourceType.String(); {
	case is(&kind, typeDisk):
		err = at.removeDisk(ctx, id.Name)
	case is(&kind, typeSecurityGroup):
		err = at.removeFirewall(ctx, id.Name)
	case is(&kind, typeNetwork):
		err = at.removeNetwork(ctx, id.Name)
	case is(&kind, arm.ResourceGroupResourceType.String()):
		err = at.removeGroup(ctx)
	}

	if isAbsent(err) {
		err = nil
	}

	return failure(op, spec, err)
}

// removeDisk removes a disk if it has the tags of the machine.
func (at site) removeDisk(ctx context.Context, name string) error {
	disks := at.compute.NewDisksClient()
	one, err := disks.Get(ctx, at.group, name, nil)
	if k, ours := keyOf(one.Tags); err != nil || !ours || k != at.spec.Key {
		return err
	}

	return begun(disks.BeginDelete(ctx, at.group, name, nil))
}

// removeFirewall removes a security group if it has the tags of the machine. Azure refuses that while it is in use.
func (at site) removeFirewall(ctx context.Context, name string) error {
	groups := at.network.NewSecurityGroupsClient()
	one, err := groups.Get(ctx, at.group, name, nil)
	if k, ours := keyOf(one.Tags); err != nil || !ours || k != at.spec.Key {
		return err
	}

	return begun(groups.BeginDelete(ctx, at.group, name, nil))
}

// removeNetwork removes a network if it has the tags of the deployment. Azure refuses that while it is in use.
func (at site) removeNetwork(ctx context.Context, name string) error {
	networks := at.network.NewVirtualNetworksClient()
	one, err := networks.Get(ctx, at.group, name, nil)
	if k, ours := sharedKey(one.Tags); err != nil || !ours || k != at.spec.Key {
		return err
	}

	return begun(networks.BeginDelete(ctx, at.group, name, nil))
}

// removeGroup removes the resource group if it is a leftover of the deployment and holds nothing but its networks.
// Azure has no request that removes a group only if it is empty, so the check comes directly before.
func (at site) removeGroup(ctx context.Context) error {
	groups := at.resources.NewResourceGroupsClient()
	group, err := groups.Get(ctx, at.group, nil)
	maker, ours := sharedKey(group.Tags)
	if err != nil || !ours || isEnding(&group.ResourceGroup) {
		return err
	}

	in, err := at.inventory(ctx)
	if err != nil {
		return err
	}

	whole, _ := in.asLeftover(&group.ResourceGroup, at.spec.Key.Domain)
	if whole.Key != at.spec.Key && maker != at.spec.Key {
		return nil
	}

	if in.busy || slices.ContainsFunc(in.left, func(l target.Leftover) bool { return !endsWith(l, at.spec.Key) }) {
		return errUsed
	}

	if maker != at.spec.Key { // it must stay a leftover of this deployment when the network is gone
		taken := armresources.ResourceGroup{Location: group.Location, Tags: withTags(group.Tags, labels(at.shared()))}
		if _, err := groups.CreateOrUpdate(ctx, at.group, taken, nil); err != nil {
			return err
		}
	}

	return begun(groups.BeginDelete(ctx, at.group, nil))
}
