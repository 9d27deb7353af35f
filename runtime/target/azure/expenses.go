package azure

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/runtime/target"
)

// systemGB is the size of the disk of a system. The images of Linux on the marketplace have 30 GB; Azure charges the next of its sizes.
const systemGB = 32

// Parts implements target.Priced.
func (h *Handler) Parts(properties map[string]string) []target.Part {
	s, _ := h.read(properties) // Check reports errors
	list := []target.Part{
		{Kind: target.PartMachine, Name: s.size, Place: s.location},
		{Kind: target.PartVolume, Name: defaultKind, Place: s.location, GB: systemGB},
	}
	for _, v := range s.volumes {
		list = append(list, target.Part{Kind: target.PartVolume, Name: v.kind, Place: s.location, GB: int(v.gb)})
	}
	if s.public {
		list = append(list, target.Part{Kind: target.PartAddress, Name: string(armnetwork.PublicIPAddressSKUNameStandard), Place: s.location})
	}
	return list
}

// Usages implements target.Limited: cores of the location and of the family of sizes, machines, public addresses.
func (h *Handler) Usages(ctx context.Context, properties map[string]string) ([]target.Usage, error) {
	const op = "read the quotas"
	spec := target.Spec{Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return nil, failure(op, spec, err)
	}
	list, err := at.usages(ctx)
	return list, failure(op, spec, err)
}

func (at site) usages(ctx context.Context) ([]target.Usage, error) {
	cores, family, err := at.sizeOf(ctx)
	if err != nil {
		return nil, err
	}
	each := map[string]int{"cores": cores, strings.ToLower(family): cores, "virtualmachines": 1}
	compute, err := collect(ctx, at.compute.NewUsageClient().NewListPager(at.location, nil),
		func(p armcompute.UsageClientListResponse) []*armcompute.Usage { return p.Value })
	if err != nil {
		return nil, err
	}
	account := strings.ToLower(at.subscription + " " + at.location)
	var list []target.Usage
	for _, u := range compute {
		if u.Name == nil || u.Limit == nil || u.CurrentValue == nil {
			continue
		}
		if n := each[strings.ToLower(text(u.Name.Value))]; n > 0 {
			list = append(list, target.Usage{Account: account, Name: text(u.Name.LocalizedValue), Limit: int(*u.Limit), Used: int(*u.CurrentValue), Each: n})
		}
	}
	if !at.public {
		return list, nil
	}
	network, err := collect(ctx, at.network.NewUsagesClient().NewListPager(at.location, nil),
		func(p armnetwork.UsagesClientListResponse) []*armnetwork.Usage { return p.Value })
	for _, u := range network {
		if u.Name == nil || u.Limit == nil || u.CurrentValue == nil {
			continue
		}
		// The name has had a prefix since addresses of IPv6 are counted apart.
		if strings.HasSuffix(strings.ToLower(text(u.Name.Value)), "standardskupublicipaddresses") {
			list = append(list, target.Usage{Account: account, Name: text(u.Name.LocalizedValue), Limit: int(*u.Limit), Used: int(*u.CurrentValue), Each: 1})
		}
	}
	return list, err
}

// sizeOf returns the cores and the family of the size. The family has a quota of its own.
func (at site) sizeOf(ctx context.Context) (cores int, family string, err error) {
	size, err := at.sku(ctx)
	if err != nil {
		return 0, "", err
	}
	cores, _ = strconv.Atoi(capability(size, "vCPUs")) // 0 is not counted
	return cores, text(size.Family), nil
}

// capability returns a property of a size; "" if it has none.
func capability(size *armcompute.ResourceSKU, name string) string {
	for _, c := range size.Capabilities {
		if c != nil && is(c.Name, name) {
			return text(c.Value)
		}
	}
	return ""
}

// Processor implements target.ArchReporter.
func (h *Handler) Processor(ctx context.Context, properties map[string]string) (string, error) {
	const op = "ask for the processor"
	spec := target.Spec{Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return "", failure(op, spec, err)
	}
	size, err := at.sku(ctx)
	if isForbidden(err) { // an account with rights on one resource group
		return "", nil
	}
	if err != nil {
		return "", failure(op, spec, err)
	}
	return map[string]string{"x64": "amd64", "arm64": "arm64"}[strings.ToLower(capability(size, "CpuArchitectureType"))], nil
}

// sku returns the size of the machines in the list of the service.
func (at site) sku(ctx context.Context) (*armcompute.ResourceSKU, error) {
	sizes, err := collect(ctx, at.compute.NewResourceSKUsClient().NewListPager(&armcompute.ResourceSKUsClientListOptions{
		Filter: to.Ptr("location eq '" + strings.ReplaceAll(at.location, "'", "''") + "'"),
	}), func(p armcompute.ResourceSKUsClientListResponse) []*armcompute.ResourceSKU { return p.Value })
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(sizes, func(s *armcompute.ResourceSKU) bool {
		return is(s.ResourceType, "virtualMachines") && is(s.Name, at.size)
	})
	if i < 0 {
		return nil, fmt.Errorf("%w in %s: %s", errSize, at.location, at.size)
	}
	for _, r := range sizes[i].Restrictions {
		if r != nil && is(r.Type, string(armcompute.ResourceSKURestrictionsTypeLocation)) {
			return nil, fmt.Errorf("%w in %s for this subscription: %s", errSize, at.location, at.size)
		}
	}
	return sizes[i], nil
}

// Probe checks the account, the quotas, the size, the image and the network. It only reads. An account with rights on one resource group
// cannot read what belongs to the subscription; its machines come up all the same.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	const op = "probe Azure"
	spec := target.Spec{Properties: properties}
	at, err := h.site(op, spec)
	if err == nil {
		_, err = at.groups(ctx)
	}
	for _, check := range []func(context.Context) error{at.probeQuotas, at.probeImage} {
		if err == nil {
			if err = check(ctx); isForbidden(err) {
				err = nil
			}
		}
	}
	if err == nil && (strings.HasPrefix(at.vnet, "/") || at.vnet != "" && at.settings.group != "") {
		err = at.probeNetwork(ctx)
	}
	return failure(op, spec, err)
}

func (at site) probeQuotas(ctx context.Context) error {
	usages, err := at.usages(ctx)
	for _, u := range usages {
		if u.Limit >= 0 && u.Used+u.Each > u.Limit {
			return fmt.Errorf("%w: %s: %d of %d are used, a machine needs %d", errQuota, u.Name, u.Used, u.Limit, u.Each)
		}
	}
	return err
}

// probeImage looks for an image of the marketplace.
func (at site) probeImage(ctx context.Context) error {
	i := at.image
	if i.ID != nil {
		return nil
	}
	versions, err := at.compute.NewVirtualMachineImagesClient().List(ctx, at.location, *i.Publisher, *i.Offer, *i.SKU, nil)
	known := func(v *armcompute.VirtualMachineImageResource) bool {
		return is(i.Version, "latest") || is(v.Name, *i.Version)
	}
	if err == nil && !slices.ContainsFunc(versions.VirtualMachineImageResourceArray, known) {
		err = fmt.Errorf("%w in %s: %s", errImage, at.location, nameOfImage(i))
	}
	return err
}

// probeNetwork checks the network and the subnet of the user.
func (at site) probeNetwork(ctx context.Context) error {
	id, err := arm.ParseResourceID(text(at.in(at.settings.group).refer(typeNetwork, at.vnet)))
	if err != nil || id.SubscriptionID != at.subscription {
		return err // the clients are for one subscription
	}
	network, err := at.network.NewVirtualNetworksClient().Get(ctx, id.ResourceGroupName, id.Name, nil)
	if err != nil {
		return err
	}
	if p := network.Properties; p == nil || !slices.ContainsFunc(p.Subnets, func(s *armnetwork.Subnet) bool { return is(s.Name, at.subnet) }) {
		return fmt.Errorf("%w in the network %s: %s", errSubnet, id.Name, at.subnet)
	}
	return nil
}

// Compare implements target.Comparer. An id that only differs in its letter case is the same.
func (h *Handler) Compare(ctx context.Context, spec target.Spec) ([]target.Difference, error) {
	const op = "compare the machine"
	at, err := h.site(op, spec)
	if err != nil {
		return nil, failure(op, spec, err)
	}
	p, err := at.look(ctx)
	if err != nil || p.vm == nil || p.vm.Properties == nil {
		return nil, failure(op, spec, err)
	}
	var list []target.Difference
	differ := func(what, want, has string) {
		if !strings.EqualFold(want, has) {
			list = append(list, target.Difference{What: what, Want: want, Has: has})
		}
	}
	if hardware := p.vm.Properties.HardwareProfile; hardware != nil && hardware.VMSize != nil {
		differ("size", at.size, string(*hardware.VMSize))
	}
	if storage := p.vm.Properties.StorageProfile; storage != nil && storage.ImageReference != nil {
		differ("image", nameOfImage(at.image), nameOfImage(storage.ImageReference))
	}
	for _, v := range at.volumes {
		name, _, err := at.findDisk(ctx, v)
		if err != nil {
			return nil, failure(op, spec, err)
		}
		if !hasDisk(p.vm.Properties.StorageProfile, at.id(typeDisk, name)) {
			differ("disk "+name, "attached", "detached")
		}
	}
	if k, _ := keyOf(p.vm.Tags); k != spec.Key {
		differ("labels", spec.Key.String(), k.String())
	}
	if p.card != nil && p.card.Properties != nil {
		has := ""
		if group := p.card.Properties.NetworkSecurityGroup; group != nil {
			has = text(group.ID)
		}
		differ("security group", text(at.refer(typeSecurityGroup, at.securityGroup)), has)
	}
	return list, nil
}

func hasDisk(storage *armcompute.StorageProfile, id string) bool {
	return storage != nil && slices.ContainsFunc(storage.DataDisks, func(d *armcompute.DataDisk) bool {
		return d.ManagedDisk != nil && strings.EqualFold(text(d.ManagedDisk.ID), id)
	})
}

// nameOfImage is the reverse of imageOf.
func nameOfImage(i *armcompute.ImageReference) string {
	if i.ID != nil {
		return *i.ID
	}
	return strings.Join([]string{text(i.Publisher), text(i.Offer), text(i.SKU), text(i.Version)}, ":")
}

// Network implements target.Networked. Networks of Azure are not connected unless somebody does that.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.read(properties) // Check reports errors
	return target.Network{Name: strings.TrimSpace("Azure " + s.location + " " + s.vnet), Closed: true, Far: true}
}
