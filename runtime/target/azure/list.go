package azure

import (
	"cmp"
	"context"
	"slices"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/resources/armresources"

	"github.com/roboconf/workbench/runtime/target"
)

// List implements target.Handler. It reads each resource group, because an account may have no right to list the whole subscription.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	const op = "list the machines"
	spec := target.Spec{Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return nil, failure(op, spec, err)
	}
	groups, err := at.groups(ctx)
	if err != nil {
		return nil, failure(op, spec, err)
	}
	var all []target.Machine
	for _, group := range groups {
		found, err := at.in(*group.Name).machines(ctx, domain)
		if err != nil {
			return nil, failure(op, spec, err)
		}
		all = append(all, found...)
	}
	return all, nil
}

// in returns the site in another resource group.
func (at site) in(group string) site {
	at.group = group
	return at
}

// of returns the site of another machine in the same group.
func (at site) of(k target.Key) site {
	at.spec.Key, at.name = k, nameOf(k)
	return at
}

// groups returns the resource groups that can hold machines: the one of the properties, or those with our tags.
func (at site) groups(ctx context.Context) ([]*armresources.ResourceGroup, error) {
	groups := at.resources.NewResourceGroupsClient()
	if at.settings.group != "" {
		one, err := found(groups.Get(ctx, at.settings.group, nil))
		if one == nil {
			return nil, err
		}
		return []*armresources.ResourceGroup{&one.ResourceGroup}, nil
	}
	all, err := collect(ctx, groups.NewListPager(nil),
		func(p armresources.ResourceGroupsClientListResponse) []*armresources.ResourceGroup { return p.Value })
	return slices.DeleteFunc(all, func(g *armresources.ResourceGroup) bool { return g.Name == nil || g.Tags[target.LabelDomain] == nil }), err
}

// machines returns the machines of the group. One that is not complete has no virtual machine yet.
func (at site) machines(ctx context.Context, domain string) ([]target.Machine, error) {
	all, err := at.parts(ctx)
	if err != nil {
		return nil, err
	}
	var list []target.Machine
	for _, k := range keysOf(all) {
		if domain != "" && k.Domain != domain {
			continue
		}
		p := all[k]
		if p.vm != nil { // a list does not say whether a machine runs
			if p.vm, err = at.of(k).vm(ctx); err != nil {
				return nil, err
			}
		}
		if m := at.of(k).machine(*p); m.Phase != target.Absent {
			m.Origin = p.origin()
			list = append(list, m)
		}
	}
	return list, nil
}

// origin returns the origin in the tags of the first resource that exists.
func (p parts) origin() target.Origin {
	if all := p.tags(); all != nil {
		return target.OriginOf(labels(all[0]))
	}
	return target.Origin{}
}

// parts returns the resources in the group, by machine.
func (at site) parts(ctx context.Context) (map[target.Key]*parts, error) {
	all := map[target.Key]*parts{}
	of := func(tags map[string]*string) *parts {
		k, ours := keyOf(tags)
		if !ours {
			return &parts{} // of somebody else
		}
		if all[k] == nil {
			all[k] = &parts{}
		}
		return all[k]
	}
	vms, err := collect(ctx, at.compute.NewVirtualMachinesClient().NewListPager(at.group, nil),
		func(p armcompute.VirtualMachinesClientListResponse) []*armcompute.VirtualMachine { return p.Value })
	if err != nil {
		return nil, err
	}
	for _, vm := range vms {
		of(vm.Tags).vm = vm
	}
	cards, err := collect(ctx, at.network.NewInterfacesClient().NewListPager(at.group, nil),
		func(p armnetwork.InterfacesClientListResponse) []*armnetwork.Interface { return p.Value })
	if err != nil {
		return nil, err
	}
	for _, card := range cards {
		of(card.Tags).card = card
	}
	addresses, err := collect(ctx, at.network.NewPublicIPAddressesClient().NewListPager(at.group, nil),
		func(p armnetwork.PublicIPAddressesClientListResponse) []*armnetwork.PublicIPAddress { return p.Value })
	for _, address := range addresses {
		of(address.Tags).address = address
	}
	return all, err
}

// collect returns the items of all pages; none if their group does not exist.
func collect[P, T any](ctx context.Context, pages *runtime.Pager[P], items func(P) []T) ([]T, error) {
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

// Leftovers implements target.Cleaner: volumes that no machine uses, then resource groups without anything else. Azure has no
// request that removes a group only if it is empty, so Destroy leaves the group: another machine may begin there at that moment.
func (h *Handler) Leftovers(ctx context.Context, properties map[string]string, domain string) ([]target.Leftover, error) {
	const op = "list what machines left"
	spec := target.Spec{Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return nil, failure(op, spec, err)
	}
	groups, err := at.groups(ctx)
	var volumes, empty []target.Leftover
	for _, group := range groups {
		in := at.in(*group.Name)
		var found []target.Leftover
		if found, err = in.volumesLeft(ctx, domain); err != nil {
			break
		}
		volumes = append(volumes, found...)
		var used bool
		if used, err = in.used(ctx, found); err != nil {
			break
		}
		k := target.Key{Domain: text(group.Tags[target.LabelDomain]), App: text(group.Tags[target.LabelApp])}
		if !used && k.Domain != "" && (domain == "" || k.Domain == domain) {
			empty = append(empty, target.Leftover{Key: k, Origin: target.OriginOf(labels(group.Tags)), Kind: "resource group", ID: text(group.ID)})
		}
	}
	if err != nil {
		return nil, failure(op, spec, err)
	}
	return append(volumes, empty...), nil
}

// volumesLeft returns the volumes of the group that are not attached, and whose machine does not exist.
func (at site) volumesLeft(ctx context.Context, domain string) ([]target.Leftover, error) {
	disks, err := at.disks(ctx)
	if err != nil || len(disks) == 0 {
		return nil, err
	}
	machines, err := at.parts(ctx)
	if err != nil {
		return nil, err
	}
	var list []target.Leftover
	for _, d := range disks {
		k, ours := keyOf(d.Tags)
		if !ours || domain != "" && k.Domain != domain || text(d.ManagedBy) != "" || machines[k] != nil {
			continue
		}
		v := volumeOf(d)
		list = append(list, target.Leftover{
			Key: k, Origin: target.OriginOf(v.Labels), Kind: "volume", ID: v.ID, Created: v.Created, Kept: v.Kept,
		})
	}
	return list, nil
}

// used reports whether the group holds something besides its own network and what is known to be left. The list of all resources is
// late (github.com/cloudfoundry/bosh-azure-cpi-release, issue 765), so new machines are looked for at their services.
func (at site) used(ctx context.Context, left []target.Leftover) (bool, error) {
	if machines, err := at.parts(ctx); err != nil || len(machines) > 0 {
		return true, err
	}
	all, err := collect(ctx, at.resources.NewClient().NewListByResourceGroupPager(at.group, nil),
		func(p armresources.ClientListByResourceGroupResponse) []*armresources.GenericResourceExpanded {
			return p.ResourceListResult.Value
		})
	return slices.ContainsFunc(all, func(r *armresources.GenericResourceExpanded) bool {
		own := text(r.Name) == ownNetwork && is(r.Type, typeNetwork)
		return !own && !slices.ContainsFunc(left, func(l target.Leftover) bool { return is(r.ID, l.ID) })
	}), err
}

// Remove implements target.Cleaner.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	op := "remove the " + l.Kind
	spec := target.Spec{Key: l.Key, ID: l.ID, Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return failure(op, spec, err)
	}
	id, err := arm.ParseResourceID(l.ID)
	switch {
	case err != nil:
	case is(to.Ptr(id.ResourceType.String()), typeDisk):
		err = at.removeDisk(ctx, id.Name)
	case is(to.Ptr(id.ResourceType.String()), arm.ResourceGroupResourceType.String()):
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

// removeGroup removes the group if it has the tags of the application, and nothing in it is needed.
func (at site) removeGroup(ctx context.Context) error {
	groups := at.resources.NewResourceGroupsClient()
	group, err := groups.Get(ctx, at.group, nil)
	k := target.Key{Domain: text(group.Tags[target.LabelDomain]), App: text(group.Tags[target.LabelApp])}
	if err != nil || k.Domain == "" || k != at.spec.Key {
		return err
	}
	if used, err := at.used(ctx, nil); err != nil || used {
		return cmp.Or(err, errUsed)
	}
	return begun(groups.BeginDelete(ctx, at.group, nil))
}
