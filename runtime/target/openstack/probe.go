package openstack

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/volumetypes"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/keypairs"
	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/images"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

const opProject = "look at the OpenStack project"

// Probe looks up everything that the properties name, and checks the sizes and the quotas.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	return h.withProject(ctx, opProject, properties, func(ctx context.Context, p *project, s settings) error {
		source, err := p.resolveSource(ctx, s)
		if err == nil {
			err = p.checkSizes(s, source)
		}

		for _, step := range []func(context.Context, settings) error{p.probeAccess, p.probeStorage, p.probeQuota} {
			if err == nil {
				err = step(ctx, s)
			}
		}

		return err
	})
}

// minDiskGB returns the disk size that an image needs.
func minDiskGB(i images.Image) int {
	const gb = 1 << 30
	return max(i.MinDiskGigabytes, int((max(i.SizeBytes, i.VirtualSize)+gb-1)/gb))
}

const bootVolumeAdvice = "set " + keyBootVolume + ", or choose another flavor"

// checkSizes applies the rules of Nova for a flavor and an image (nova/compute/api.py, _validate_flavor_image_nopci).
// Its default policy lets only administrators use a flavor without a disk.
func (p *project) checkSizes(s settings, source serverSource) error {
	f := source.flavor
	i := source.image
	need := minDiskGB(source.image)
	switch {
	case f.RAM < i.MinRAMMegabytes:
		return invalidTargetError(i18n.Textf("the image %s needs %d MB of memory, the flavor %s has %d",
			i.Name, i.MinRAMMegabytes, f.Name, f.RAM), "choose another flavor in "+keyFlavor)
	case s.bootVolume > 0 && s.bootVolume < need:
		return invalidTargetError(i18n.Textf("the image %s needs a disk of %d GB",
			i.Name, need), "raise "+keyBootVolume)
	case s.bootVolume > 0:
	case f.Disk == 0 && !p.admin:
		return invalidTargetError(i18n.Textf("the flavor %s has no disk", f.Name), bootVolumeAdvice)
	case f.Disk > 0 && f.Disk < need:
		return invalidTargetError(i18n.Textf("the image %s needs a disk of %d GB, the flavor %s has %d",
			i.Name, need, f.Name, f.Disk), bootVolumeAdvice)
	}

	return nil
}

// probeAccess looks up the key pair, the networks and the security group. A machine can use the user's resources
// without permission to read them.
func (p *project) probeAccess(ctx context.Context, s settings) error {
	c, err := p.computeClient()
	if err != nil {
		return err
	}

	if s.keyPair != "" {
		if err := keypairs.Get(ctx, c, s.keyPair, nil).Err; err != nil && !isForbidden(err) {
			return i18n.Errorf("find the key pair: %w", err)
		}
	}

	if _, err := p.chooseLayout(ctx, s); err != nil && (s.overSSH || s.pool != "" || !isForbidden(err)) {
		return err
	}

	if s.ownsGroups() {
		return nil
	}

	all, err := p.listResources(ctx, collectionGroups)
	if err == nil {
		_, err = findByIDOrName(all, keySecurityGroup, s.securityGroup, resource.idAndName)
	} else if isForbidden(err) {
		return nil
	}

	return err
}

// devicePattern matches the device names that Nova accepts for an attachment
// (nova/api/openstack/compute/schemas/volumes.py).
var devicePattern = regexp.MustCompile(`^/dev/x?[a-z]?d?[a-z]+[0-9]*$`)

// probeStorage checks the storage settings that would otherwise only be refused when the machine is already running.
func (p *project) probeStorage(ctx context.Context, s settings) error {
	if len(s.containers) > 0 {
		if _, err := p.serviceClient("object", openstack.NewObjectStorageV1); err != nil {
			return err
		}
	}

	if len(s.volumes) == 0 && s.bootVolume == 0 {
		return nil
	}

	c, err := p.storageClient()
	if err != nil {
		return err
	}

	var kinds []volumetypes.VolumeType
	if slices.ContainsFunc(s.volumes, func(v volume) bool { return v.kind != "" }) {
		// without them, Cinder decides
		kinds, _ = listAll(ctx, volumetypes.List(c, nil), volumetypes.ExtractVolumeTypes)
	}

	for _, v := range s.volumes {
		if !devicePattern.MatchString(v.device) {
			return invalidTargetError(i18n.Textf("%s is no device such as /dev/vdb", v.device),
				i18n.Textf("correct the property %s", keyOf(keyVolumeDevice, v.id)))
		}

		is := func(t volumetypes.VolumeType) bool { return t.ID == v.kind || strings.EqualFold(t.Name, v.kind) }
		if v.kind != "" && len(kinds) > 0 && !slices.ContainsFunc(kinds, is) {
			return notFoundError(keyOf(keyVolumeType, v.id), i18n.Textf("volume type %s", v.kind))
		}
	}

	return nil
}

// probeQuota checks the quotas that can be read. Usages reports the others.
func (p *project) probeQuota(ctx context.Context, s settings) error {
	all, _ := p.readUsages(ctx, s)
	var lacks []i18n.Text
	for _, u := range all {
		if u.Limit >= 0 && u.Used+u.Each > u.Limit {
			lacks = append(lacks, i18n.Textf("%d of %d %s are used, a machine needs %d",
				u.Used, u.Limit, i18n.FromKey(u.Name), u.Each))
		}
	}

	if lacks != nil {
		return &target.Error{Class: target.Quota, Err: i18n.Errorf(i18n.Join("; ", lacks...)), Fix: quotaAdvice}
	}

	return ctx.Err()
}
