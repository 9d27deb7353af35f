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
	az, err := h.newSession(op, spec)
	if err != nil {
		return nil, classifyError(op, spec, err)
	}

	p, err := az.readResources(ctx)
	if err != nil || p.vm == nil || p.vm.Properties == nil {
		return nil, classifyError(op, spec, err)
	}

	var list []target.Difference
	differ := func(what, want, has string) {
		if !strings.EqualFold(want, has) {
			list = append(list, target.Difference{What: what, Want: want, Has: has})
		}
	}

	if hardware := p.vm.Properties.HardwareProfile; hardware != nil && hardware.VMSize != nil {
		differ("size", az.size, string(*hardware.VMSize))
	}

	if storage := p.vm.Properties.StorageProfile; storage != nil && storage.ImageReference != nil {
		differ("image", nameOfImage(az.image), nameOfImage(storage.ImageReference))
	}

	for _, v := range az.volumes {
		name, _, err := az.findDisk(ctx, v)
		if err != nil {
			return nil, classifyError(op, spec, err)
		}

		if findAttachedDisk(p.vm.Properties.StorageProfile, az.resourceID(typeDisk, name)) == nil {
			differ("disk "+name, "attached", "detached")
		}
	}

	if k, _ := keyOf(p.vm.Tags); k != spec.Key {
		differ("labels", spec.Key.String(), k.String())
	}

	if p.card != nil && p.card.Properties != nil {
		has := ""
		if group := p.card.Properties.NetworkSecurityGroup; group != nil {
			has = stringOf(group.ID)
		}
		differ("security group", stringOf(az.securityGroupID()), has)
	}

	if az.hasStaleRules(p) {
		differ("rules of the security group", describeRules(rulesFor(az.firewall)), describeRules(rulesOf(p.firewall)))
	}

	return list, nil
}
