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
func (az session) volumeName(v volume) string {
	name := az.baseVolumeName(v)
	first := slices.IndexFunc(az.volumes, func(o volume) bool { return strings.EqualFold(az.baseVolumeName(o), name) })
	if first < 0 || az.volumes[first].key == v.key {
		return name
	}

	suffix := "-" + target.Key{Scope: v.key}.Token()[:8]
	return name[:min(len(name), diskNameLimit-len(suffix))] + suffix
}

// baseVolumeName returns the name of a disk without regard to collisions.
func (az session) baseVolumeName(v volume) string {
	k := az.spec.Key
	name := v.name
	if name == "" {
		if !v.deleteWithMachine {
			k.Gen = 0
		}
		name = resourceName(k) + "-" + v.key
	}

	name = cloud.VolumeName(name, k)
	return name[:min(len(name), diskNameLimit)]
}

// candidateVolumeNames returns the names that a disk may get. Names are unique in a group, so a name that the user
// chose gets a suffix if another environment or instance has it.
func (az session) candidateVolumeNames(v volume) []string {
	name := az.volumeName(v)

	if v.name == "" {
		return []string{name}
	}

	owner := target.Key{Domain: az.spec.Origin.Environment, App: az.spec.Key.App, Scope: az.spec.Key.Scope}
	suffix := "-" + owner.Token()[:8]
	return []string{name, name[:min(len(name), diskNameLimit-len(suffix))] + suffix}
}

func volumeOf(d *armcompute.Disk) target.Volume {
	v := target.Volume{ID: stringOf(d.ID), Name: stringOf(d.Name), Labels: toLabels(d.Tags)}
	v.Kept = v.Labels[tagKept] == "true" || v.Unlabelled()

	if d.Properties != nil && d.Properties.TimeCreated != nil {
		v.Created = *d.Properties.TimeCreated
	}

	return v
}

// listDisks returns the disks of the group.
func (az session) listDisks(ctx context.Context) ([]*armcompute.Disk, error) {
	return collectPages(ctx, az.compute.NewDisksClient().NewListByResourceGroupPager(az.group, nil),
		func(p armcompute.DisksClientListByResourceGroupResponse) []*armcompute.Disk { return p.Value })
}

// findDisk returns the disk of a volume and its name. If there is no disk, it returns the name for a new one.
func (az session) findDisk(ctx context.Context, v volume) (name string, disk *armcompute.Disk, err error) {
	var named []*armcompute.Disk
	for _, possible := range slices.Backward(az.candidateVolumeNames(v)) {
		one, err := nilIfAbsent(az.compute.NewDisksClient().Get(ctx, az.group, possible, nil))
		if err != nil {
			return "", nil, err
		}

		if one == nil {
			name = possible
		} else {
			named = append(named, &one.Disk)
		}
	}

	if named == nil && v.name == "" && !v.deleteWithMachine { // a derived name differs in each deployment
		if named, err = az.listDisks(ctx); err != nil {
			return "", nil, err
		}

		named = slices.DeleteFunc(named, func(d *armcompute.Disk) bool {
			k, ours := keyOf(d.Tags)
			return !ours || !equalFold(d.Name, az.forMachine(k).volumeName(v))
		})
	}

	disk = az.chooseDisk(named)
	if disk != nil && !az.isInLocation(disk.Location) {
		return "", nil, az.wrongLocationError(i18n.Textf("the volume %s", stringOf(disk.Name)), disk.Location)
	} else if disk != nil {
		return stringOf(disk.Name), disk, nil
	}

	if name == "" {
		return "", nil, i18n.Errorf("%w: %s", errForeignDisk, az.volumeName(v))
	}

	return name, nil, nil
}

// chooseDisk returns the disk that the machine gets, or nil if all disks are foreign. A disk that the previous machine
// of the instance left counts as kept, because no second disk can have its name.
func (az session) chooseDisk(named []*armcompute.Disk) *armcompute.Disk {
	volumes := make([]target.Volume, len(named))
	for i, d := range named {
		volumes[i] = volumeOf(d)
		volumes[i].Kept = true
	}

	chosen := az.spec.ChooseVolume(volumes, true)
	for _, d := range named {
		if chosen != nil && stringOf(d.ID) == chosen.ID {
			return d
		}
	}

	return nil
}

// ensureDataDisks returns the volumes as the machine attaches them, numbered from 0. Until all of them are ready, each
// call creates one missing disk.
func (az session) ensureDataDisks(ctx context.Context) (list []*armcompute.DataDisk, ready bool, err error) {
	for i, v := range az.volumes {
		name, disk, err := az.findDisk(ctx, v)
		switch {
		case err != nil:
			return nil, false, err
		case disk == nil:
			return nil, false, az.createDisk(ctx, name, v)
		case stringOf(disk.ManagedBy) != "":
			return nil, false, i18n.Errorf("%w: %s", errVolumeInUse, name)
		case disk.Properties == nil || !equalFold(disk.Properties.ProvisioningState, stateSucceeded):
			return nil, false, nil
		}

		after := armcompute.DiskDeleteOptionTypesDetach
		// never delete a disk of the user, or one that was created to be kept
		if v.deleteWithMachine && !volumeOf(disk).Kept {
			after = armcompute.DiskDeleteOptionTypesDelete
		}

		list = append(list, &armcompute.DataDisk{
			Lun:          to.Ptr(int32(i)),
			CreateOption: to.Ptr(armcompute.DiskCreateOptionTypesAttach),
			DeleteOption: &after,
			ManagedDisk:  &armcompute.ManagedDiskParameters{ID: to.Ptr(az.resourceID(typeDisk, name))},
		})
	}

	return list, true, nil
}

func (az session) createDisk(ctx context.Context, name string, v volume) error {
	tags := az.tags()
	tags[tagKept] = to.Ptr(fmt.Sprint(!v.deleteWithMachine))
	return dropPoller(az.compute.NewDisksClient().BeginCreateOrUpdate(ctx, az.group, name, armcompute.Disk{
		Location: &az.location,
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
func (az session) removeVolumes(ctx context.Context) error {
	if len(az.volumes) == 0 {
		return nil
	}

	all, err := az.listDisks(ctx)
	for _, d := range all {
		if k, ours := keyOf(d.Tags); err == nil && ours && k == az.spec.Key && !volumeOf(d).Kept {
			err = dropPoller(az.compute.NewDisksClient().BeginDelete(ctx, az.group, stringOf(d.Name), nil))
		}
	}

	return err
}

// Volumes returns the disks that a new machine would get, and all disks of its resource group.
func (h *Handler) Volumes(ctx context.Context, spec target.Spec) (plan target.VolumePlan, err error) {
	const op = "look for the volumes"
	ctx = withRetries(ctx)

	az, err := h.newSession(op, spec)
	if err != nil || len(az.volumes) == 0 {
		return plan, classifyError(op, spec, err)
	}

	for _, v := range az.volumes {
		name, disk, err := az.findDisk(ctx, v)
		if err != nil {
			return plan, classifyError(op, spec, err)
		}

		wanted := target.WantedVolume{Name: name}
		if disk != nil {
			wanted.Existing = to.Ptr(volumeOf(disk))
		}

		plan.Wanted = append(plan.Wanted, wanted)
	}

	all, err := az.listDisks(ctx)
	for _, d := range all {
		plan.Stored = append(plan.Stored, volumeOf(d))
	}

	return plan, classifyError(op, spec, err)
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
	az, err := h.newSession(op, spec)
	if err != nil {
		return nil, classifyError(op, spec, err)
	}

	i := slices.IndexFunc(az.volumes, func(v volume) bool { return v.key == name })
	vm, err := az.readVM(ctx)
	if i < 0 || vm == nil || vm.Properties == nil {
		return nil, classifyError(op, spec, err)
	}

	diskName, _, err := az.findDisk(ctx, az.volumes[i])
	disk := findAttachedDisk(vm.Properties.StorageProfile, az.resourceID(typeDisk, diskName))
	if err != nil || disk == nil || disk.Lun == nil {
		return nil, classifyError(op, spec, err)
	}

	lun := strconv.Itoa(int(*disk.Lun))
	return []string{"/dev/disk/azure/scsi1/lun" + lun, "/dev/disk/azure/data/by-lun/" + lun}, nil
}

// findAttachedDisk returns the disk with an id among the disks of a machine, or nil if it is not attached.
func findAttachedDisk(storage *armcompute.StorageProfile, id string) *armcompute.DataDisk {
	if storage != nil {
		for _, d := range storage.DataDisks {
			if d.ManagedDisk != nil && equalFold(d.ManagedDisk.ID, id) {
				return d
			}
		}
	}

	return nil
}
