package main

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// volume is an EBS volume.
type volume struct {
	id             string
	asked          createVolume
	tags           []tag
	made, attached time.Time
	at             *instance
	device         string
	ends           bool
}

type createVolume struct {
	labelled
	AvailabilityZone, SnapshotID, VolumeType, ClientToken string
	Size, IOPS                                            int
}

// volumeSizeLimits are the minimum and maximum size of each volume type, in GiB (API reference, CreateVolume).
var volumeSizes = map[string][2]int{
	"gp2": {1, 16384}, "gp3": {1, 65536}, "io1": {4, 16384}, "io2": {4, 65536},
	"st1": {125, 16384}, "sc1": {125, 16384},
	"standard": {1, 1024},
}

// addVolume adds a volume to the account, without validating the request.
func (a *account) newVolume(in createVolume, labels []tag) *volume {
	v := &volume{id: a.id("vol"), asked: in, tags: labels, made: time.Now()}
	a.volumes = append(a.volumes, v)
	return v
}

func (v *volume) attach(i *instance, device string, ends bool) {
	v.at = i
	v.device = device
	v.ends = ends
	v.attached = time.Now()
}

// createVolume creates a volume. A repeated request with the same client token returns the same volume.
func (a *account) createVolume(in createVolume) (object, error) {
	if in.Size <= 0 && in.SnapshotID == "" {
		return nil, refuse("MissingParameter", "The request must contain the parameter size or snapshotId")
	}
	if in.SnapshotID != "" && snapshots[in.SnapshotID] == 0 {
		return nil, refuse("InvalidSnapshot.NotFound", "The snapshot '%s' does not exist.", in.SnapshotID)
	}

	in.Size = cmp.Or(in.Size, snapshots[in.SnapshotID])
	switch limits := volumeSizes[cmp.Or(in.VolumeType, "gp2")]; {
	case in.Size < snapshots[in.SnapshotID]:
		return nil, refuse("InvalidParameterValue", "Volume of %dGiB is smaller than its snapshot", in.Size)
	case in.Size < limits[0] || in.Size > limits[1]:
		return nil, refuse("InvalidParameterValue", "Volume of %dGiB is not within %v for %s",
			in.Size, limits, in.VolumeType)
	case (in.VolumeType == "io1" || in.VolumeType == "io2") && in.IOPS == 0:
		return nil, refuse("InvalidParameterCombination", "The parameter iops must be specified for %s", in.VolumeType)
	}

	for _, v := range a.volumes {
		if in.ClientToken != "" && v.asked.ClientToken == in.ClientToken {
			return a.describeVolume(v), nil
		}
	}

	return a.describeVolume(a.newVolume(in, in.of("volume"))), nil
}

// releaseVolumes detaches the volumes of terminated instances, and deletes those that are marked deleteOnTermination.
func (a *account) settle() {
	a.volumes = slices.DeleteFunc(a.volumes, func(v *volume) bool {
		if v.at == nil || a.state(v.at) != "terminated" {
			return false
		}
		v.at = nil
		return v.ends
	})
}

func (a *account) volumeState(v *volume) string {
	switch {
	case v.at != nil:
		return "in-use"
	case time.Since(v.made) < ms(a.Boot):
		return "creating"
	}
	return "available"
}

// attachmentState returns the state of an attached volume: attaching during the lag, and then attached.
func (a *account) attachment(v *volume) string {
	if time.Since(v.attached) < ms(a.Lag) {
		return "attaching"
	}
	return "attached"
}

// describeVolume returns a volume as it appears in a response.
func (a *account) describeVolume(v *volume) object {
	o := object{
		"VolumeId":         v.id,
		"State":            a.volumeState(v),
		"AvailabilityZone": v.asked.AvailabilityZone,
		"Size":             max(v.asked.Size, 1),
		"CreateTime":       v.made,
		"VolumeType":       v.asked.VolumeType,
		"SnapshotId":       v.asked.SnapshotID,
		"Tags":             tags(v.tags),
	}

	if v.at != nil {
		o["Attachments"] = []object{{
			"VolumeId":            v.id,
			"InstanceId":          v.at.id,
			"Device":              v.device,
			"State":               a.attachment(v),
			"DeleteOnTermination": v.ends,
			"AttachTime":          v.attached,
		}}
	}

	return o
}

type describeVolumes struct {
	query
	VolumeIDs []string
}

func (a *account) describeVolumes(in describeVolumes) (object, error) {
	for _, id := range in.VolumeIDs {
		if _, err := a.volume(id); err != nil {
			return nil, err
		}
	}

	var all []object
	listed := a.nextList()
	for _, v := range a.volumes {
		fits, err := in.match(v.tags, func(filter string) ([]string, bool) {
			facts := map[string]string{
				"volume-id":              v.id,
				"status":                 a.volumeState(v),
				"availability-zone":      v.asked.AvailabilityZone,
				"attachment.instance-id": "",
			}

			if v.at != nil {
				facts["attachment.instance-id"] = v.at.id
			}

			value, known := facts[filter]
			return []string{value}, known
		})
		if err != nil {
			return nil, err
		}

		if listed(v.made, fits) && (in.VolumeIDs == nil || slices.Contains(in.VolumeIDs, v.id)) {
			all = append(all, a.describeVolume(v))
		}
	}

	all, next, err := a.page(in.query, all)
	return object{"Volumes": all, "NextToken": next}, err
}

// findVolume returns the volume with an ID, or an API error if it does not exist or is not visible yet.
func (a *account) volume(id string) (*volume, error) {
	for _, v := range a.volumes {
		if v.id == id && a.seen(v.made) {
			return v, nil
		}
	}
	return nil, refuse("InvalidVolume.NotFound", "The volume '%s' does not exist.", id)
}

type attachVolume struct{ VolumeID, InstanceID, Device string }

func (a *account) attachVolume(in attachVolume) (object, error) {
	v, err := a.volume(in.VolumeID)
	if err != nil {
		return nil, err
	}

	i, err := a.instance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	taken := slices.ContainsFunc(a.volumes, func(v *volume) bool { return v.at == i && v.device == in.Device })
	switch state := a.state(i); {
	case a.volumeState(v) == "in-use":
		return nil, refuse("VolumeInUse", "%s is already attached to an instance", v.id)
	case a.volumeState(v) != "available":
		return nil, refuse("IncorrectState", "Volume '%s' is not 'available'.", v.id)
	case state != "running" && state != "stopped":
		return nil, refuse("IncorrectState", "Instance '%s' is not 'running'.", i.id)
	case i.zone != v.asked.AvailabilityZone:
		return nil, refuse("InvalidVolume.ZoneMismatch",
			"The volume '%s' is not in the same availability zone as instance '%s'", v.id, i.id)
	case taken:
		return nil, refuse("InvalidParameterValue",
			"Invalid value '%s' for unixDevice. Attachment point %s is already in use", in.Device, in.Device)
	}

	v.attach(i, in.Device, false)
	return object{"VolumeId": v.id, "InstanceId": i.id, "Device": v.device, "State": "attaching"}, nil
}

func (a *account) deleteVolume(in struct{ VolumeID string }) (object, error) {
	v, err := a.volume(in.VolumeID)
	if err != nil {
		return nil, err
	}

	if state := a.volumeState(v); state != "available" {
		return nil, refuse(map[string]string{"in-use": "VolumeInUse"}[state]+
			map[string]string{"creating": "IncorrectState"}[state], "Volume %s is %s", v.id, state)
	}

	a.volumes = slices.DeleteFunc(a.volumes, func(x *volume) bool { return x == v })
	return nil, nil
}

type modifyInstanceAttribute struct {
	InstanceID                        string
	InstanceInitiatedShutdownBehavior struct{ Value string }
	BlockDeviceMappings               []struct {
		DeviceName string
		EBS        struct{ DeleteOnTermination bool }
	}
}

// modifyInstanceAttribute changes the shutdown behavior of an instance, and whether its volumes are deleted on
// termination.
func (a *account) modifyInstanceAttribute(in modifyInstanceAttribute) (object, error) {
	i, err := a.instance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	if state := a.state(i); state == "shutting-down" || state == "terminated" {
		return nil, refuse("IncorrectInstanceState", "Instance '%s' is %s", i.id, state)
	}

	if behavior := in.InstanceInitiatedShutdownBehavior.Value; behavior != "" {
		if i.spot() {
			return nil, refuse("UnsupportedOperation", "Modifying this attribute is not supported for spot instances.")
		}
		i.onShutdown = behavior
	}

	for _, m := range in.BlockDeviceMappings {
		n := slices.IndexFunc(a.volumes, func(v *volume) bool { return v.at == i && v.device == m.DeviceName })
		if n < 0 {
			return nil, refuse("InvalidInstanceAttributeValue", "No device is currently mapped at %s", m.DeviceName)
		}
		a.volumes[n].ends = m.EBS.DeleteOnTermination
	}

	return nil, nil
}

// elasticAddress is an elastic IP address.
type address struct {
	id, ip string
	at     *instance
}

// elasticIPOf returns the elastic IP address that is associated with an instance, or "" if it has none.
func (a *account) elastic(i *instance) string {
	for _, x := range a.addresses {
		if x.at == i {
			return x.ip
		}
	}
	return ""
}

func (a *account) describeAddresses(in struct {
	query
	PublicIPs []string
},
) (object, error) {
	var all []object
	for _, ip := range in.PublicIPs {
		n := slices.IndexFunc(a.addresses, func(x *address) bool { return x.ip == ip })
		if n < 0 {
			return nil, refuse("InvalidAddress.NotFound", "Address '%s' not found.", ip)
		}

		x := a.addresses[n]
		o := object{"PublicIp": x.ip, "AllocationId": x.id, "Domain": "vpc"}
		if x.at != nil {
			o["InstanceId"] = x.at.id
			o["AssociationId"] = fmt.Sprintf("eipassoc-%d", n)
		}

		all = append(all, o)
	}

	return object{"Addresses": all}, nil
}

func (a *account) associateAddress(in struct {
	AllocationID, InstanceID string
	AllowReassociation       bool
},
) (object, error) {
	i, err := a.instance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	n := slices.IndexFunc(a.addresses, func(x *address) bool { return x.id == in.AllocationID })
	switch {
	case n < 0:
		return nil, refuse("InvalidAllocationID.NotFound", "The allocation ID '%s' does not exist", in.AllocationID)
	case a.state(i) != "running":
		return nil, refuse("IncorrectInstanceState",
			"The pending instance '%s' is not in a valid state for this operation", i.id)
	case a.addresses[n].at != nil && a.addresses[n].at != i && !in.AllowReassociation:
		return nil, refuse("Resource.AlreadyAssociated",
			"resource %s is already associated with associate-id eipassoc-%d", in.AllocationID, n)
	}

	a.addresses[n].at = i
	return object{"AssociationId": fmt.Sprintf("eipassoc-%d", n)}, nil
}
