package azure

import (
	"context"
	"slices"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/resources/armresources"

	"github.com/roboconf/workbench/runtime/target"
)

// List returns the machines of a domain. It reads each resource group, because an account may have no permission to
// list the whole subscription.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	const op = "list the machines"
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

	var all []target.Machine
	for _, group := range groups {
		found, err := az.inGroup(*group.Name).listMachines(ctx, domain)
		if err != nil {
			return nil, classifyError(op, spec, err)
		}
		all = append(all, found...)
	}

	return all, nil
}

// inGroup returns a copy of the session for another resource group.
func (az session) inGroup(group string) session {
	az.group = group
	return az
}

// forMachine returns a copy of the session for another machine in the same group.
func (az session) forMachine(k target.Key) session {
	az.spec.Key, az.name = k, resourceName(k)
	return az
}

// candidateGroups returns the resource groups that can hold machines: the group that the properties name, or else the
// groups with Roboconf's tags.
func (az session) candidateGroups(ctx context.Context) ([]*armresources.ResourceGroup, error) {
	if az.settings.group != "" {
		one, err := nilIfAbsent(az.resources.NewResourceGroupsClient().Get(ctx, az.settings.group, nil))
		if one == nil {
			return nil, err
		}
		return []*armresources.ResourceGroup{&one.ResourceGroup}, nil
	}

	list, err := az.allGroups(ctx)
	return slices.DeleteFunc(list, func(g *armresources.ResourceGroup) bool {
		return g.Name == nil || g.Tags[target.LabelDomain] == nil
	}), err
}

func (az session) allGroups(ctx context.Context) ([]*armresources.ResourceGroup, error) {
	return collectPages(ctx, az.resources.NewResourceGroupsClient().NewListPager(nil),
		func(p armresources.ResourceGroupsClientListResponse) []*armresources.ResourceGroup { return p.Value })
}

// listMachines returns the machines of the group, including incomplete ones that have no virtual machine yet.
func (az session) listMachines(ctx context.Context, domain string) ([]target.Machine, error) {
	all, err := az.resourcesByMachine(ctx)
	if err != nil {
		return nil, err
	}

	var list []target.Machine
	for _, k := range sortedKeys(all) {
		if k == (target.Key{}) || (domain != "" && k.Domain != domain) {
			continue
		}

		p := all[k]
		if p.vm != nil { // a list does not say whether a machine runs
			p.vm, err = az.forMachine(k).readVM(ctx)
			if err != nil {
				return nil, err
			}
		}

		if m := az.forMachine(k).toMachine(*p); m.Phase != target.Absent {
			m.Origin = p.origin()
			list = append(list, m)
		}
	}

	return list, nil
}

// origin returns the origin in the tags of the first resource that exists.
func (p machineResources) origin() target.Origin {
	if all := p.tags(); all != nil {
		return target.OriginOf(toLabels(all[0]))
	}
	return target.Origin{}
}

// resourcesByMachine returns the resources in the group, by machine. Foreign resources are under the zero key.
func (az session) resourcesByMachine(ctx context.Context) (map[target.Key]*machineResources, error) {
	all := map[target.Key]*machineResources{}
	of := func(tags map[string]*string) *machineResources {
		k, ours := keyOf(tags)
		if !ours {
			k = target.Key{}
		}
		if all[k] == nil {
			all[k] = &machineResources{}
		}

		return all[k]
	}

	vms, err := collectPages(ctx, az.compute.NewVirtualMachinesClient().NewListPager(az.group, nil),
		func(p armcompute.VirtualMachinesClientListResponse) []*armcompute.VirtualMachine { return p.Value })
	if err != nil {
		return nil, err
	}

	for _, vm := range vms {
		of(vm.Tags).vm = vm
	}

	cards, err := collectPages(ctx, az.network.NewInterfacesClient().NewListPager(az.group, nil),
		func(p armnetwork.InterfacesClientListResponse) []*armnetwork.Interface { return p.Value })
	if err != nil {
		return nil, err
	}

	for _, card := range cards {
		of(card.Tags).card = card
	}

	addresses, err := collectPages(ctx, az.network.NewPublicIPAddressesClient().NewListPager(az.group, nil),
		func(p armnetwork.PublicIPAddressesClientListResponse) []*armnetwork.PublicIPAddress { return p.Value })
	if err != nil {
		return nil, err
	}

	for _, address := range addresses {
		of(address.Tags).address = address
	}

	groups, err := collectPages(ctx, az.network.NewSecurityGroupsClient().NewListPager(az.group, nil),
		func(p armnetwork.SecurityGroupsClientListResponse) []*armnetwork.SecurityGroup { return p.Value })
	for _, group := range groups {
		of(group.Tags).firewall = group
	}

	return all, err
}

// collectPages returns the items of all pages. It returns no items if their group does not exist.
func collectPages[P, T any](ctx context.Context, pages *runtime.Pager[P], items func(P) []T) ([]T, error) {
	var all []T
	for pages.More() {
		page, err := pages.NextPage(ctx)
		if isAbsent(err) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		all = append(all, items(page)...)
	}

	return all, nil
}
