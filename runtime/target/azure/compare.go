package azure

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
)

// Compare returns how a machine differs from its properties in size, image, disks, labels and security group. It
// ignores letter case.
func (h *Handler) Compare(ctx context.Context, spec target.Spec) ([]target.Difference, error) {
	const op = "compare the machine"
	at, err := h.site(op, spec)
	if err != nil {
		return nil, failure(op, spec, err)
	}

	p, err := at.readResources(ctx)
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

		if attached(p.vm.Properties.StorageProfile, at.id(typeDisk, name)) == nil {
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
		differ("security group", text(at.securityGroupID()), has)
	}

	if at.hasStaleRules(p) {
		differ("rules of the security group", describeRules(rulesFor(at.firewall)), describeRules(rulesOf(p.firewall)))
	}

	return list, nil
}
