package azure

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// tagKept says whether a disk outlives its machine. The other tags of a disk are the tags of the machine that it was
// created for.
const tagKept = "rbc.kept"

// diskNameLimit is the maximum length of a disk name in Azure.
const diskNameLimit = 80

// volumeName returns the name of a new disk. A kept disk has the same name for all machines of the instance. Names are
// shortened and simplified, so an earlier volume of the machine may have the same name. In that case, a hash is
// appended.
func (at site) volumeName(v volume) string {
	name := at.plainVolumeName(v)
	first := slices.IndexFunc(at.volumes, func(o volume) bool { return strings.EqualFold(at.plainVolumeName(o), name) })
	if first < 0 || at.volumes[first].key == v.key {
		return name
	}

	suffix := "-" + target.Key{Scope: v.key}.Token()[:8]
	return name[:min(len(name), diskNameLimit-len(suffix))] + suffix
}

// baseVolumeName returns the name of a disk without regard to collisions.
func (at site) plainVolumeName(v volume) string {
	k := at.spec.Key
	name := v.name
	if name == "" {
		if !v.deleted {
			k.Gen = 0
		}
		name = nameOf(k) + "-" + v.key
	}

	name = cloud.VolumeName(name, k)
	return name[:min(len(name), diskNameLimit)]
}

// candidateVolumeNames returns the names that a disk may get. Names are unique in a group, so a name that the user
// chose gets a suffix if another environment or instance has it.
func (at site) volumeNames(v volume) []string {
	name := at.volumeName(v)

	if v.name == "" {
		return []string{name}
	}

	owner := target.Key{Domain: at.spec.Origin.Environment, App: at.spec.Key.App, Scope: at.spec.Key.Scope}
	suffix := "-" + owner.Token()[:8]
	return []string{name, name[:min(len(name), diskNameLimit-len(suffix))] + suffix}
}

func volumeOf(d *armcompute.Disk) target.Volume {
	v := target.Volume{ID: text(d.ID), Name: text(d.Name), Labels: labels(d.Tags)}
	v.Kept = v.Labels[tagKept] == "true" || v.Unlabelled()

	if d.Properties != nil && d.Properties.TimeCreated != nil {
		v.Created = *d.Properties.TimeCreated
	}

	return v
}

// listDisks returns the disks of the group.
func (at site) disks(ctx context.Context) ([]*armcompute.Disk, error) {
	return collect(ctx, at.compute.NewDisksClient().NewListByResourceGroupPager(at.group, nil),
		func(p armcompute.DisksClientListByResourceGroupResponse) []*armcompute.Disk { return p.Value })
}

// findDisk returns the disk of a volume and its name. If there is no disk, it returns the name for a new one.
func (at site) findDisk(ctx context.Context, v volume) (name string, disk *armcompute.Disk, err error) {
	var named []*armcompute.Disk
	for _, possible := range slices.Backward(at.volumeNames(v)) {
		one, err := found(at.compute.NewDisksClient().Get(ctx, at.group, possible, nil))
		if err != nil {
			return "", nil, err
		}

		if one == nil {
			name = possible
		} else {
			named = append(named, &one.Disk)
		}
	}

	if named == nil && v.name == "" && !v.deleted { // a derived name differs in each deployment
		if named, err = at.disks(ctx); err != nil {
			return "", nil, err
		}

		named = slices.DeleteFunc(named, func(d *armcompute.Disk) bool {
			k, ours := keyOf(d.Tags)
			return !ours || !is(d.Name, at.of(k).volumeName(v))
		})
	}

	disk = at.chooseDisk(named)
	if disk != nil && !at.isHere(disk.Location) {
		return "", nil, at.elsewhere(i18n.Textf("the volume %s", text(disk.Name)), disk.Location)
	} else if disk != nil {
		return text(disk.Name), disk, nil
	}

	if name == "" {
		return "", nil, i18n.Errorf("%w: %s", errOthers, at.volumeName(v))
	}

	return name, nil, nil
}

// chooseDisk returns the disk that the machine gets, or nil if all disks are foreign. A disk that the previous machine
// of the instance left counts as kept, because no second disk can have its name.
func (at site) chooseDisk(named []*armcompute.Disk) *armcompute.Disk {
	volumes := make([]target.Volume, len(named))
	for i, d := range named {
		volumes[i] = volumeOf(d)
		volumes[i].Kept = true
	}

	chosen := at.spec.ChooseVolume(volumes, true)
	for _, d := range named {
		if chosen != nil && text(d.ID) == chosen.ID {
			return d
		}
	}

	return nil
}

// ensureDataDisks returns the volumes as the machine attaches them, numbered from 0. Until all of them are ready, each
// call creates one missing disk.
func (at site) dataDisks(ctx context.Context) (list []*armcompute.DataDisk, ready bool, err error) {
	for i, v := range at.volumes {
		name, disk, err := at.findDisk(ctx, v)
		switch {
		case err != nil:
			return nil, false, err
		case disk == nil:
			return nil, false, at.makeDisk(ctx, name, v)
		case text(disk.ManagedBy) != "":
			return nil, false, i18n.Errorf("%w: %s", errTaken, name)
		case disk.Properties == nil || !is(disk.Properties.ProvisioningState, succeeded):
			return nil, false, nil
		}

		after := armcompute.DiskDeleteOptionTypesDetach
		if v.deleted && !volumeOf(disk).Kept { // never delete a disk of the user, or one that was created to be kept
			after = armcompute.DiskDeleteOptionTypesDelete
		}

		list = append(list, &armcompute.DataDisk{
			Lun:          to.Ptr(int32(i)),
			CreateOption: to.Ptr(armcompute.DiskCreateOptionTypesAttach),
			DeleteOption: &after,
			ManagedDisk:  &armcompute.ManagedDiskParameters{ID: to.Ptr(at.id(typeDisk, name))},
		})
	}

	return list, true, nil
}

func (at site) makeDisk(ctx context.Context, name string, v volume) error {
	tags := at.tags()
	tags[tagKept] = to.Ptr(fmt.Sprint(!v.deleted))
	return begun(at.compute.NewDisksClient().BeginCreateOrUpdate(ctx, at.group, name, armcompute.Disk{
		Location: &at.location,
		Tags:     tags,
		SKU:      &armcompute.DiskSKU{Name: to.Ptr(armcompute.DiskStorageAccountTypes(v.kind))},
		Properties: &armcompute.DiskProperties{
			CreationData: &armcompute.CreationData{CreateOption: to.Ptr(armcompute.DiskCreateOptionEmpty)},
			DiskSizeGB:   &v.gb,
		},
	}, nil))
}

// removeVolumes removes the volumes that should be deleted with a virtual machine that was never created. They are
// found by their tags.
func (at site) removeVolumes(ctx context.Context) error {
	if len(at.volumes) == 0 {
		return nil
	}

	all, err := at.disks(ctx)
	for _, d := range all {
		if k, ours := keyOf(d.Tags); err == nil && ours && k == at.spec.Key && !volumeOf(d).Kept {
			err = begun(at.compute.NewDisksClient().BeginDelete(ctx, at.group, text(d.Name), nil))
		}
	}

	return err
}

// Volumes returns the disks that a new machine would get, and all disks of its resource group.
func (h *Handler) Volumes(ctx context.Context, spec target.Spec) (plan target.VolumePlan, err error) {
	const op = "look for the volumes"
	ctx = patient(ctx)

	at, err := h.site(op, spec)
	if err != nil || len(at.volumes) == 0 {
		return plan, failure(op, spec, err)
	}

	for _, v := range at.volumes {
		name, disk, err := at.findDisk(ctx, v)
		if err != nil {
			return plan, failure(op, spec, err)
		}

		wanted := target.WantedVolume{Name: name}
		if disk != nil {
			wanted.Existing = to.Ptr(volumeOf(disk))
		}

		plan.Wanted = append(plan.Wanted, wanted)
	}

	all, err := at.disks(ctx)
	for _, d := range all {
		plan.Stored = append(plan.Stored, volumeOf(d))
	}

	return plan, failure(op, spec, err)
}

// AddVolume adds a data disk to the properties, unless they already list it. An existing size is not overwritten.
func (h *Handler) AddVolume(properties map[string]string, name string, gb int) {
	r := target.Read(h.Describe(), properties)
	more := map[string]string{}
	if names := r.List(keyVolumes); !slices.Contains(names, name) {
		more[keyVolumes] = strings.Join(append(names, name), ", ")
	}

	if strings.TrimSpace(r.Family(keyVolumeSize)[name]) == "" && gb > 0 {
		more[strings.Replace(keyVolumeSize, "<volume>", name, 1)] = strconv.Itoa(gb)
	}

	maps.Copy(properties, more)
}

// Devices returns the paths at which a volume may appear in the machine. The udev rules in the images name a disk by
// its number, under scsi1 or under data/by-lun. The latter also works for sizes with NVMe (Azure, "Convert Linux and
// Windows VMs from SCSI to NVMe").
func (h *Handler) Devices(ctx context.Context, spec target.Spec, name string) ([]string, error) {
	const op = "look for the device of a volume"
	at, err := h.site(op, spec)
	if err != nil {
		return nil, failure(op, spec, err)
	}

	i := slices.IndexFunc(at.volumes, func(v volume) bool { return v.key == name })
	vm, err := at.vm(ctx)
	if i < 0 || vm == nil || vm.Properties == nil {
		return nil, failure(op, spec, err)
	}

	diskName, _, err := at.findDisk(ctx, at.volumes[i])
	disk := attached(vm.Properties.StorageProfile, at.id(typeDisk, diskName))
	if err != nil || disk == nil || disk.Lun == nil {
		return nil, failure(op, spec, err)
	}

	lun := strconv.Itoa(int(*disk.Lun))
	return []string{"/dev/disk/azure/scsi1/lun" + lun, "/dev/disk/azure/data/by-lun/" + lun}, nil
}

// findAttachedDisk returns the disk with an id among the disks of a machine, or nil if it is not attached.
func attached(storage *armcompute.StorageProfile, id string) *armcompute.DataDisk {
	if storage != nil {
		for _, d := range storage.DataDisks {
			if d.ManagedDisk != nil && is(d.ManagedDisk.ID, id) {
				return d
			}
		}
	}

	return nil
}
