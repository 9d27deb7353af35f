package ec2

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// Volumes have these labels in addition to the labels of their machine.
const (
	labelVolume = "rbc.volume" // the name in the properties
	labelKeep   = "rbc.keep"   // whether the volume outlives its machine
)

// volumeNamePrefix, followed by the name of a volume in the properties, is a name pattern that no other volume has.
const volumeNamePrefix = "roboconf-%APP%-%NAME%-"

func (c *session) volumeLabels(name string, deleteOnTermination bool) map[string]string {
	own := c.spec.Labels()
	own[labelVolume] = name
	own[labelKeep] = fmt.Sprint(!deleteOnTermination)
	return own
}

// volumeName returns the name by which a volume is found again. A volume from a snapshot has no such name in the
// properties.
func (c *session) volumeName(v volume) string {
	pattern := v.source
	if isSnapshot(pattern) {
		pattern = volumeNamePrefix + v.name
	}
	return cloud.VolumeName(pattern, c.spec.Key)
}

func volumeOf(d types.Volume) target.Volume {
	own := labelsOf(d.Tags)
	return target.Volume{
		ID:      aws.ToString(d.VolumeId),
		Name:    own["Name"],
		Created: aws.ToTime(d.CreateTime),
		Kept:    own[labelKeep] != "false",
		Labels:  own,
	}
}

// usableVolumes returns the volumes that match all filters, except for volumes that failed or are being deleted.
func (c *session) usableVolumes(ctx context.Context, filters ...types.Filter) ([]types.Volume, error) {
	states := newFilter("status", string(types.VolumeStateCreating),
		string(types.VolumeStateAvailable), string(types.VolumeStateInUse))
	return c.listVolumes(ctx, append(filters, states)...)
}

// findVolume returns the EBS volume for v, or nil if there is none yet. A volume that is deleted with its machine is
// found by its labels. A kept volume is found by its name and its owner.
func (c *session) findVolume(ctx context.Context, v volume) (*types.Volume, error) {
	if strings.HasPrefix(v.source, "vol-") {
		return c.findVolumeByID(ctx, v.source)
	}

	filters := []types.Filter{newFilter("tag:Name", c.volumeName(v))}
	if v.deleteOnTermination {
		filters = []types.Filter{
			newFilter("tag:"+target.LabelToken, c.spec.Key.Token()),
			newFilter("tag:"+labelVolume, v.name),
		}
	}

	found, err := c.usableVolumes(ctx, filters...)
	var named []target.Volume
	for _, d := range found {
		named = append(named, volumeOf(d))
	}

	chosen := c.spec.ChooseVolume(named, !v.deleteOnTermination)
	for _, d := range found {
		if chosen != nil && *d.VolumeId == chosen.ID {
			return &d, nil
		}
	}

	return nil, err
}

// findVolumeByID returns the volume that the user chose. It may belong to another instance, but not to another
// environment.
func (c *session) findVolumeByID(ctx context.Context, id string) (*types.Volume, error) {
	found, err := c.usableVolumes(ctx, newFilter("volume-id", id))
	if err != nil || len(found) == 0 {
		return nil, cmp.Or(err, i18n.Errorf("%w volume %s", errMissing, id))
	}

	v := volumeOf(found[0])
	anyInstance := c.spec
	anyInstance.Key.Scope = v.Labels[target.LabelScope]
	if !v.Unlabelled() && v.Labels[target.LabelDomain] != c.spec.Key.Domain && !anyInstance.Owns(v.Labels) {
		return nil, i18n.Errorf("%w: the volume %s belongs to %s in %s", errInvalid, id, v.Labels[target.LabelApp],
			cmp.Or(v.Labels[target.LabelEnvironment], v.Labels[target.LabelDomain]))
	}

	return &found[0], nil
}

// Volumes returns the volumes that a new machine would get, and the volumes that already exist.
func (h *Handler) Volumes(ctx context.Context, s target.Spec) (plan target.VolumePlan, err error) {
	c, err := h.openRetryingSession(ctx, "look for the volumes", s)
	if err != nil || len(c.volumes) == 0 {
		return plan, err
	}

	var names []string
	for _, v := range c.volumes {
		found, err := c.findVolume(ctx, v)
		if err == nil && found == nil {
			err = c.checkNewVolume(ctx, v)
		}

		if err != nil {
			return plan, c.classifyError(err)
		}

		wanted := target.WantedVolume{Name: c.volumeName(v)}
		if found != nil {
			existing := volumeOf(*found)
			wanted.Existing = &existing
		}

		plan.Wanted = append(plan.Wanted, wanted)
		names = append(names, wanted.Name)
	}

	for _, filter := range []types.Filter{
		newFilter("tag:"+target.LabelApp, s.Key.App),
		newFilter("tag:Name", names...),
	} {
		found, err := c.usableVolumes(ctx, filter)
		if err != nil {
			return plan, c.classifyError(err)
		}

		for _, d := range found {
			plan.Stored = append(plan.Stored, volumeOf(d))
		}
	}

	return plan, nil
}

// attachVolume takes the next step toward an attached volume, which may be to create it. It returns true if nothing was
// left to do.
func (c *session) attachVolume(ctx context.Context, i types.Instance, v volume) (bool, error) {
	for _, m := range i.BlockDeviceMappings {
		if aws.ToString(m.DeviceName) != v.device || m.Ebs == nil {
			continue
		}
		if m.Ebs.Status != types.AttachmentStatusAttached {
			return false, nil
		}
		return c.ensureDeleteOnTermination(ctx, *i.InstanceId, *m.Ebs, v)
	}

	found, err := c.findVolume(ctx, v)
	if err != nil {
		return false, err
	}
	if found == nil {
		return false, c.createVolume(ctx, i, v)
	}

	id := aws.ToString(found.VolumeId)
	zone := aws.ToString(i.Placement.AvailabilityZone)
	switch {
	case aws.ToString(found.AvailabilityZone) != zone:
		return false, i18n.Errorf("%w: the volume %s is in %s, the machine in %s",
			errZone, id, aws.ToString(found.AvailabilityZone), zone)
	case found.State == types.VolumeStateAvailable:
		_, err = c.api.AttachVolume(ctx, &ec2.AttachVolumeInput{
			VolumeId:   &id,
			InstanceId: i.InstanceId,
			Device:     aws.String(v.device),
		})
	case len(found.Attachments) > 0 && aws.ToString(found.Attachments[0].InstanceId) != *i.InstanceId:
		err = i18n.Errorf("%w: the volume %s is attached to %s",
			errBusy, id, aws.ToString(found.Attachments[0].InstanceId))
	}

	return false, err
}

// ensureDeleteOnTermination makes an attached volume be deleted with its instance, or be kept, as v says. It returns
// true if nothing had to change. A foreign volume that is attached at the same device is never marked for deletion.
func (c *session) ensureDeleteOnTermination(
	ctx context.Context, instance string, attached types.EbsInstanceBlockDevice, v volume,
) (bool, error) {
	if aws.ToBool(attached.DeleteOnTermination) == v.deleteOnTermination {
		return true, nil
	}

	if id := aws.ToString(attached.VolumeId); v.deleteOnTermination && id != v.source {
		found, err := c.listVolumes(ctx, newFilter("volume-id", id))
		if err != nil || len(found) == 0 {
			return false, err
		}
		if labelsOf(found[0].Tags)[target.LabelToken] != c.spec.Key.Token() {
			return true, nil
		}
	}

	return false, c.setDeleteOnTermination(ctx, instance, v.device, v.deleteOnTermination)
}

// checkNewVolume returns an error if the service would refuse to create a volume. It runs before a machine costs money.
func (c *session) checkNewVolume(ctx context.Context, v volume) (err error) {
	snapshot := 0
	if isSnapshot(v.source) {
		if snapshot, err = c.snapshotSize(ctx, v.source); err != nil {
			return err
		}
	}

	minimum, maximum := targetkeys.EBSLimits(v.kind)
	gb := cmp.Or(v.size, snapshot)
	key := keyFor(keyVolumeSize, v.name)
	switch {
	case gb < snapshot:
		return i18n.Errorf("%w: %s is %d, but the snapshot %s has %d GB", errInvalid, key, gb, v.source, snapshot)
	case gb > 0 && (gb < minimum || gb > maximum):
		return i18n.Errorf("%w: %s must be from %d to %d for the type %s, not %d",
			errInvalid, key, minimum, maximum, v.kind, gb)
	}

	return nil
}

// createVolume creates the EBS volume for v.
func (c *session) createVolume(ctx context.Context, i types.Instance, v volume) error {
	own := c.volumeLabels(v.name, v.deleteOnTermination)
	own["Name"] = c.volumeName(v)
	in := &ec2.CreateVolumeInput{
		AvailabilityZone:  i.Placement.AvailabilityZone,
		VolumeType:        types.VolumeType(v.kind),
		ClientToken:       aws.String(*i.InstanceId + "-" + v.name),
		TagSpecifications: []types.TagSpecification{tagSpecification(types.ResourceTypeVolume, own)},
	}

	if v.size > 0 {
		in.Size = aws.Int32(int32(v.size))
	}
	if isSnapshot(v.source) {
		in.SnapshotId = aws.String(v.source)
	}
	if v.kind == "io1" || v.kind == "io2" {
		in.Iops = aws.Int32(100) // required for these types; more IOPS cost more
	}

	_, err := c.api.CreateVolume(ctx, in)
	return err
}

// setDeleteOnTermination sets whether the service deletes an attached volume with its instance.
func (c *session) setDeleteOnTermination(ctx context.Context, instance, device string, deleteOnTermination bool) error {
	_, err := c.api.ModifyInstanceAttribute(ctx, &ec2.ModifyInstanceAttributeInput{
		InstanceId: &instance,
		BlockDeviceMappings: []types.InstanceBlockDeviceMappingSpecification{{
			DeviceName: &device,
			Ebs:        &types.EbsInstanceBlockDeviceSpecification{DeleteOnTermination: &deleteOnTermination},
		}},
	})

	return err
}

// ephemeralVolumes returns the volumes that are deleted with the machine.
func (c *session) ephemeralVolumes(ctx context.Context) ([]types.Volume, error) {
	all, err := c.listVolumes(ctx, newFilter("tag:"+target.LabelToken, c.spec.Key.Token()),
		newFilter("tag:"+labelKeep, "false"))
	return slices.DeleteFunc(all, func(d types.Volume) bool { return d.State == types.VolumeStateDeleted }), err
}

// releaseVolumes deletes the detached ephemeral volumes of the machine, and marks the attached ones for deletion. The
// service only deletes the volumes that are marked.
func (c *session) releaseVolumes(ctx context.Context) error {
	all, err := c.ephemeralVolumes(ctx)
	for _, d := range all {
		switch {
		case err != nil:
		case d.State == types.VolumeStateCreating:
			err = i18n.Errorf("%w: the volume %s is being created", errBusy, *d.VolumeId)
		case d.State == types.VolumeStateAvailable:
			err = c.deleteVolume(ctx, *d.VolumeId)
		case len(d.Attachments) > 0 && !aws.ToBool(d.Attachments[0].DeleteOnTermination):
			err = c.setDeleteOnTermination(ctx, aws.ToString(d.Attachments[0].InstanceId),
				aws.ToString(d.Attachments[0].Device), true)
		}
	}

	return err
}

func (c *session) deleteVolume(ctx context.Context, id string) error {
	_, err := c.api.DeleteVolume(ctx, &ec2.DeleteVolumeInput{VolumeId: &id})
	if codeOf(err) == "InvalidVolume.NotFound" {
		return nil
	}
	return err
}

// findOrphanedVolume returns the id of a volume that a terminated instance left, because a process died before
// attaching it. It returns "" if there is none.
func (c *session) findOrphanedVolume(ctx context.Context) (string, error) {
	if !slices.ContainsFunc(c.volumes, func(v volume) bool { return v.deleteOnTermination }) {
		return "", nil
	}

	all, err := c.ephemeralVolumes(ctx)
	for _, d := range all {
		if d.State == types.VolumeStateAvailable || d.State == types.VolumeStateCreating {
			return aws.ToString(d.VolumeId), err
		}
	}

	return "", err
}
