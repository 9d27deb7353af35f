package openstack

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/volumes"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/volumeattach"
	"github.com/gophercloud/gophercloud/v2/openstack/objectstorage/v1/containers"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// labelDelete marks volumes that are deleted with their machine. The historical platform uses the same label.
const labelDelete = "delete.on.termination"

// attachVolumes takes the next step toward attaching the volumes to a running server, one at a time. ready is true when
// all are attached.
func (p *project) attachVolumes(
	ctx context.Context, s settings, spec target.Spec, server servers.Server,
) (ready bool, err error) {
	for _, v := range s.volumes {
		if ready, err := p.attachVolume(ctx, v, spec, server); err != nil || !ready {
			return false, err
		}
	}
	return true, nil
}

// attachVolume takes the next step to attach a volume to a server: it creates the volume if none can be reused, deletes
// a duplicate, or requests the attachment. ready is true once the volume is attached, so the caller must call it
// repeatedly.
func (p *project) attachVolume(
	ctx context.Context, v volume, spec target.Spec, server servers.Server,
) (ready bool, err error) {
	c, err := p.storageClient()
	if err != nil {
		return false, err
	}

	k := spec.Key
	name := cloud.VolumeName(v.name, k)
	all, err := p.listVolumes(ctx, volumes.ListOpts{Name: name})
	if err != nil {
		return false, err
	}

	chosen := spec.ChooseVolume(describeVolumes(all), !v.deleteWithMachine)
	at := slices.IndexFunc(all, func(o volumes.Volume) bool { return isAttachedTo(o, server) })
	if at < 0 && chosen != nil {
		at = slices.IndexFunc(all, func(o volumes.Volume) bool { return o.ID == chosen.ID })
	}

	if at < 0 {
		labels := spec.Labels()
		if v.deleteWithMachine {
			labels[labelDelete] = "true"
		}

		return false, volumes.Create(ctx, c, volumes.CreateOpts{
			Name:       name,
			Size:       v.size,
			VolumeType: v.kind,
			Metadata:   labels,
		}, nil).Err
	}

	first := all[at]

	// The response to a creation was lost, and the request was repeated. The second volume was never attached.
	for _, other := range all {
		twin := other.Metadata[target.LabelToken] == k.Token() && first.Metadata[target.LabelToken] == k.Token()
		if twin && other.Status == "available" && other.ID != first.ID {
			return false, ignoreNotFound(volumes.Delete(ctx, c, other.ID, nil).ExtractErr())
		}
	}

	return p.attachIfAvailable(ctx, v, first, server)
}

// listVolumes returns the volumes that match the name and the metadata in filter. It applies both again, because Cinder
// silently drops a filter that its operator does not allow (cinder/api/v3/volumes.py, _process_volume_filtering).
func (p *project) listVolumes(ctx context.Context, filter volumes.ListOpts) ([]volumes.Volume, error) {
	c, err := p.storageClient()
	if err != nil {
		return nil, err
	}

	all, err := listAll(ctx, volumes.List(c, filter), volumes.ExtractVolumes)
	return slices.DeleteFunc(all, func(v volumes.Volume) bool {
		for key, value := range filter.Metadata {
			if v.Metadata[key] != value {
				return true
			}
		}
		return filter.Name != "" && v.Name != filter.Name
	}), err
}

// describeVolumes converts the volumes that are not being deleted.
func describeVolumes(all []volumes.Volume) (list []target.Volume) {
	for _, v := range all {
		if v.Status != "deleting" {
			list = append(list, target.Volume{
				ID:      v.ID,
				Name:    v.Name,
				Created: v.CreatedAt,
				Kept:    v.Metadata[labelDelete] == "",
				Labels:  v.Metadata,
			})
		}
	}

	return list
}

// Volumes returns the volumes that a new machine would get, and the volumes that already exist.
func (h *Handler) Volumes(ctx context.Context, spec target.Spec) (plan target.VolumePlan, err error) {
	const op = "look for the volumes"
	s, r := h.readSettings(spec.Properties)
	if err := r.Err(i18n.Key(op), spec.Key.Scope); err != nil || len(s.volumes) == 0 {
		return plan, err
	}

	ctx = withRetries(ctx)
	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return plan, classifyError(op, spec.Key.Scope, err)
	}

	all, err := p.listVolumes(ctx, volumes.ListOpts{})
	plan.Stored = describeVolumes(all)
	for _, v := range s.volumes {
		name := cloud.VolumeName(v.name, spec.Key)
		named := slices.DeleteFunc(slices.Clone(plan.Stored), func(o target.Volume) bool { return o.Name != name })
		plan.Wanted = append(plan.Wanted, target.WantedVolume{
			Name:     name,
			Existing: spec.ChooseVolume(named, !v.deleteWithMachine),
		})
	}

	return plan, classifyError(op, spec.Key.Scope, err)
}

// AddVolume adds a volume to the properties, with its own name and device. Existing keys are not overwritten.
func (h *Handler) AddVolume(to map[string]string, name string, gb int) {
	s, r := h.readSettings(to)

	add := func(family, value string) {
		if key := keyOf(family, name); strings.TrimSpace(to[key]) == "" {
			to[key] = value
		}
	}

	if gb > 0 {
		add(keyVolumeSize, strconv.Itoa(gb))
	}

	if slices.Contains(r.List(keyVolumes), name) {
		return // its data are found by its current name
	}

	to[keyVolumes] = strings.Join(append(r.List(keyVolumes), name), ", ")
	add(keyVolumeName, r.Text(keyVolumeName)+"-"+name)

	for letter := 'b'; letter <= 'z'; letter++ {
		device := "/dev/vd" + string(letter)
		if !slices.ContainsFunc(s.volumes, func(v volume) bool { return v.device == device }) {
			add(keyVolumeDevice, device)
			return
		}
	}
}

// Devices returns the paths at which a volume may appear in the machine. The id of a volume is the serial number of its
// disk, of which virtio keeps 20 characters. The device that Nova reports is left out, because the machine may have
// given that name to another disk (API of Nova, "Attach a volume to an instance").
func (h *Handler) Devices(ctx context.Context, spec target.Spec, name string) (paths []string, err error) {
	err = h.withProject(ctx, "look for the volume", spec.Properties, func(
		ctx context.Context, p *project, s settings,
	) error {
		at := slices.IndexFunc(s.volumes, func(v volume) bool { return v.id == name })
		if at < 0 {
			return invalidTargetError(i18n.Textf("the machine has no volume %s", name), "add it to "+keyVolumes)
		}

		ours, err := p.findServers(ctx, spec)
		if err != nil || len(ours) == 0 {
			return err
		}

		all, err := p.listVolumes(ctx, volumes.ListOpts{Name: cloud.VolumeName(s.volumes[at].name, spec.Key)})
		for _, v := range all {
			if short := v.ID[:min(20, len(v.ID))]; v.Status == "in-use" && isAttachedTo(v, ours[0]) {
				const scsi = "/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_"
				paths = []string{"/dev/disk/by-id/virtio-" + short, scsi + v.ID, scsi + short}
			}
		}

		return err
	})

	return paths, err
}

// attachIfAvailable attaches a volume once it is available (API of Cinder, "Volumes", status). ready is true if it is
// already attached to the server.
func (p *project) attachIfAvailable(
	ctx context.Context, v volume, found volumes.Volume, server servers.Server,
) (ready bool, err error) {
	switch found.Status {
	case "in-use":
		if isAttachedTo(found, server) {
			return true, nil
		}

		return false, &target.Error{
			Class: target.Conflict,
			Retry: true,
			Err:   i18n.Errorf("another server uses the volume %s", found.Name),
			Fix:   "detach it there",
		}

	case "available":
		c, err := p.computeClient()
		if err != nil {
			return false, err
		}

		// After a 404, the next call looks for the volume and the server again.
		return false, ignoreNotFound(volumeattach.Create(ctx, c, server.ID, volumeattach.CreateOpts{
			VolumeID:            found.ID,
			Device:              v.device,
			DeleteOnTermination: v.deleteWithMachine,
		}).Err)

	case "error":
		return false, &target.Error{
			Err: i18n.Errorf("the volume %s could not be created", found.Name),
			Fix: "delete it",
		}
	}

	return false, nil // a change is in progress
}

// compareVolumes returns a difference for each volume that a server should have, but does not have.
func (p *project) compareVolumes(
	ctx context.Context, s settings, k target.Key, server servers.Server,
) (differences []target.Difference, err error) {
	for _, v := range s.volumes {
		all, err := p.listVolumes(ctx, volumes.ListOpts{Name: cloud.VolumeName(v.name, k)})
		if err != nil {
			return nil, err
		}

		if !slices.ContainsFunc(all, func(found volumes.Volume) bool { return isAttachedTo(found, server) }) {
			differences = append(differences, target.Difference{
				What: "volume " + cloud.VolumeName(v.name, k),
				Want: v.device,
			})
		}
	}

	return differences, nil
}

func isAttachedTo(v volumes.Volume, server servers.Server) bool {
	return slices.ContainsFunc(v.Attachments, func(a volumes.Attachment) bool { return a.ServerID == server.ID })
}

// deleteVolumes deletes the volumes that belong to a machine and are not attached. Nova deletes the others with the
// server.
func (p *project) deleteVolumes(ctx context.Context, k target.Key) error {
	c, err := p.storageClient()
	if err != nil {
		return err
	}

	with := map[string]string{target.LabelToken: k.Token(), labelDelete: "true"}
	all, err := p.listVolumes(ctx, volumes.ListOpts{Metadata: with})
	for _, v := range all {
		switch v.Status {
		case "in-use", "deleting":
		case "available", "error":
			err = errors.Join(err, ignoreNotFound(volumes.Delete(ctx, c, v.ID, nil).ExtractErr()))
		default: // it can be deleted when its current operation is over
			err = errors.Join(err, &target.Error{
				Class: target.Conflict,
				Retry: true,
				Err:   i18n.Errorf("the volume %s is %s", v.Name, v.Status),
			})
		}
	}

	return err
}

// ensureContainers creates the object storage containers. It does not change existing containers.
func (p *project) ensureContainers(
	ctx context.Context, s settings, _ target.Spec, _ servers.Server,
) (ready bool, err error) {
	for _, name := range s.containers {
		c, err := p.serviceClient("object", openstack.NewObjectStorageV1)
		if err == nil {
			err = containers.Create(ctx, c, name, nil).Err
		}

		if err != nil {
			return false, err
		}
	}

	return true, nil
}
