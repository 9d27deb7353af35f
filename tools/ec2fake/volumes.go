package main

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// volume is an EBS volume.
type volume struct {
	id                    string
	request               createVolumeRequest
	tags                  []tag
	createdAt, attachedAt time.Time
	attachedTo            *instance
	device                string
	deleteOnTermination   bool
}

type createVolumeRequest struct {
	taggedRequest
	AvailabilityZone, SnapshotID, VolumeType, ClientToken string
	Size, IOPS                                            int
}

// volumeSizeLimits are the minimum and maximum size of each volume type, in GiB (API reference, CreateVolume).
var volumeSizeLimits = map[string][2]int{
	"gp2": {1, 16384}, "gp3": {1, 65536}, "io1": {4, 16384}, "io2": {4, 65536},
	"st1": {125, 16384}, "sc1": {125, 16384},
	"standard": {1, 1024},
}

// addVolume adds a volume to the account, without validating the request.
func (a *account) addVolume(in createVolumeRequest, labels []tag) *volume {
	v := &volume{id: a.newID("vol"), request: in, tags: labels, createdAt: time.Now()}
	a.volumes = append(a.volumes, v)
	return v
}

func (v *volume) attach(i *instance, device string, deleteOnTermination bool) {
	v.attachedTo = i
	v.device = device
	v.deleteOnTermination = deleteOnTermination
	v.attachedAt = time.Now()
}

// createVolume creates a volume. A repeated request with the same client token returns the same volume.
func (a *account) createVolume(in createVolumeRequest) (object, error) {
	if in.Size <= 0 && in.SnapshotID == "" {
		return nil, badRequest("MissingParameter", "The request must contain the parameter size or snapshotId")
	}
	if in.SnapshotID != "" && snapshotSizes[in.SnapshotID] == 0 {
		return nil, badRequest("InvalidSnapshot.NotFound", "The snapshot '%s' does not exist.", in.SnapshotID)
	}

	in.Size = cmp.Or(in.Size, snapshotSizes[in.SnapshotID])
	switch limits := volumeSizeLimits[cmp.Or(in.VolumeType, "gp2")]; {
	case in.Size < snapshotSizes[in.SnapshotID]:
		return nil, badRequest("InvalidParameterValue", "Volume of %dGiB is smaller than its snapshot", in.Size)
	case in.Size < limits[0] || in.Size > limits[1]:
		return nil, badRequest("InvalidParameterValue", "Volume of %dGiB is not within %v for %s",
			in.Size, limits, in.VolumeType)
	case (in.VolumeType == "io1" || in.VolumeType == "io2") && in.IOPS == 0:
		return nil, badRequest("InvalidParameterCombination", "The parameter iops must be specified for %s",
			in.VolumeType)
	}

	for _, v := range a.volumes {
		if in.ClientToken != "" && v.request.ClientToken == in.ClientToken {
			return a.describeVolume(v), nil
		}
	}

	return a.describeVolume(a.addVolume(in, in.tagsFor("volume"))), nil
}

// releaseVolumes detaches the volumes of terminated instances, and deletes those that are marked deleteOnTermination.
func (a *account) releaseVolumes() {
	a.volumes = slices.DeleteFunc(a.volumes, func(v *volume) bool {
		if v.attachedTo == nil || a.instanceState(v.attachedTo) != "terminated" {
			return false
		}
		v.attachedTo = nil
		return v.deleteOnTermination
	})
}

func (a *account) volumeState(v *volume) string {
	switch {
	case v.attachedTo != nil:
		return "in-use"
	case time.Since(v.createdAt) < milliseconds(a.Boot):
		return "creating"
	}
	return "available"
}

// attachmentState returns the state of an attached volume: attaching during the lag, and then attached.
func (a *account) attachmentState(v *volume) string {
	if time.Since(v.attachedAt) < milliseconds(a.Lag) {
		return "attaching"
	}
	return "attached"
}

// describeVolume returns a volume as it appears in a response.
func (a *account) describeVolume(v *volume) object {
	o := object{
		"VolumeId":         v.id,
		"State":            a.volumeState(v),
		"AvailabilityZone": v.request.AvailabilityZone,
		"Size":             max(v.request.Size, 1),
		"CreateTime":       v.createdAt,
		"VolumeType":       v.request.VolumeType,
		"SnapshotId":       v.request.SnapshotID,
		"Tags":             describeTags(v.tags),
	}

	if v.attachedTo != nil {
		o["Attachments"] = []object{{
			"VolumeId":            v.id,
			"InstanceId":          v.attachedTo.id,
			"Device":              v.device,
			"State":               a.attachmentState(v),
			"DeleteOnTermination": v.deleteOnTermination,
			"AttachTime":          v.attachedAt,
		}}
	}

	return o
}

type describeVolumesRequest struct {
	listRequest
	VolumeIDs []string
}

// describeVolumes returns one page of the volumes that match the IDs and the filters of a request, and fails for an
// unknown ID. The list may omit recent volumes, see nextListFilter.
func (a *account) describeVolumes(in describeVolumesRequest) (object, error) {
	for _, id := range in.VolumeIDs {
		if _, err := a.findVolume(id); err != nil {
			return nil, err
		}
	}

	var all []object
	listed := a.nextListFilter()
	for _, v := range a.volumes {
		matches, err := in.matchFilters(v.tags, func(filter string) ([]string, bool) {
			facts := map[string]string{
				"volume-id":              v.id,
				"status":                 a.volumeState(v),
				"availability-zone":      v.request.AvailabilityZone,
				"attachment.instance-id": "",
			}

			if v.attachedTo != nil {
				facts["attachment.instance-id"] = v.attachedTo.id
			}

			value, known := facts[filter]
			return []string{value}, known
		})
		if err != nil {
			return nil, err
		}

		if listed(v.createdAt, matches) && (in.VolumeIDs == nil || slices.Contains(in.VolumeIDs, v.id)) {
			all = append(all, a.describeVolume(v))
		}
	}

	all, next, err := a.paginate(in.listRequest, all)
	return object{"Volumes": all, "NextToken": next}, err
}

// findVolume returns the volume with an ID, or an API error if it does not exist or is not visible yet.
func (a *account) findVolume(id string) (*volume, error) {
	for _, v := range a.volumes {
		if v.id == id && a.isVisible(v.createdAt) {
			return v, nil
		}
	}
	return nil, badRequest("InvalidVolume.NotFound", "The volume '%s' does not exist.", id)
}

type attachVolumeRequest struct{ VolumeID, InstanceID, Device string }

// attachVolume attaches an available volume to a running or stopped instance in the same zone. It refuses a device name
// that is in use.
func (a *account) attachVolume(in attachVolumeRequest) (object, error) {
	v, err := a.findVolume(in.VolumeID)
	if err != nil {
		return nil, err
	}

	i, err := a.findInstance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	taken := slices.ContainsFunc(a.volumes, func(v *volume) bool { return v.attachedTo == i && v.device == in.Device })
	switch state := a.instanceState(i); {
	case a.volumeState(v) == "in-use":
		return nil, badRequest("VolumeInUse", "%s is already attached to an instance", v.id)
	case a.volumeState(v) != "available":
		return nil, badRequest("IncorrectState", "Volume '%s' is not 'available'.", v.id)
	case state != "running" && state != "stopped":
		return nil, badRequest("IncorrectState", "Instance '%s' is not 'running'.", i.id)
	case i.zone != v.request.AvailabilityZone:
		return nil, badRequest("InvalidVolume.ZoneMismatch",
			"The volume '%s' is not in the same availability zone as instance '%s'", v.id, i.id)
	case taken:
		return nil, badRequest("InvalidParameterValue",
			"Invalid value '%s' for unixDevice. Attachment point %s is already in use", in.Device, in.Device)
	}

	v.attach(i, in.Device, false)
	return object{"VolumeId": v.id, "InstanceId": i.id, "Device": v.device, "State": "attaching"}, nil
}

func (a *account) deleteVolume(in struct{ VolumeID string }) (object, error) {
	v, err := a.findVolume(in.VolumeID)
	if err != nil {
		return nil, err
	}

	if state := a.volumeState(v); state != "available" {
		return nil, badRequest(map[string]string{"in-use": "VolumeInUse"}[state]+
			map[string]string{"creating": "IncorrectState"}[state], "Volume %s is %s", v.id, state)
	}

	a.volumes = slices.DeleteFunc(a.volumes, func(x *volume) bool { return x == v })
	return nil, nil
}

type modifyInstanceAttributeRequest struct {
	InstanceID                        string
	InstanceInitiatedShutdownBehavior struct{ Value string }
	BlockDeviceMappings               []struct {
		DeviceName string
		EBS        struct{ DeleteOnTermination bool }
	}
}

// modifyInstanceAttribute changes the shutdown behavior of an instance, and whether its volumes are deleted on
// termination.
func (a *account) modifyInstanceAttribute(in modifyInstanceAttributeRequest) (object, error) {
	i, err := a.findInstance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	if state := a.instanceState(i); state == "shutting-down" || state == "terminated" {
		return nil, badRequest("IncorrectInstanceState", "Instance '%s' is %s", i.id, state)
	}

	if behavior := in.InstanceInitiatedShutdownBehavior.Value; behavior != "" {
		if i.isSpot() {
			return nil, badRequest("UnsupportedOperation",
				"Modifying this attribute is not supported for spot instances.")
		}
		i.onShutdown = behavior
	}

	for _, m := range in.BlockDeviceMappings {
		n := slices.IndexFunc(a.volumes, func(v *volume) bool { return v.attachedTo == i && v.device == m.DeviceName })
		if n < 0 {
			return nil, badRequest("InvalidInstanceAttributeValue", "No device is currently mapped at %s", m.DeviceName)
		}
		a.volumes[n].deleteOnTermination = m.EBS.DeleteOnTermination
	}

	return nil, nil
}

// elasticAddress is an elastic IP address.
type elasticAddress struct {
	id, ip         string
	associatedWith *instance
}

// elasticIPOf returns the elastic IP address that is associated with an instance, or "" if it has none.
func (a *account) elasticIPOf(i *instance) string {
	for _, x := range a.addresses {
		if x.associatedWith == i {
			return x.ip
		}
	}
	return ""
}

// describeAddresses returns the elastic addresses that a request names, with their instances, and fails for an unknown
// address. Unlike EC2, it returns nothing if the request names none.
func (a *account) describeAddresses(in struct {
	listRequest
	PublicIPs []string
},
) (object, error) {
	var all []object
	for _, ip := range in.PublicIPs {
		n := slices.IndexFunc(a.addresses, func(x *elasticAddress) bool { return x.ip == ip })
		if n < 0 {
			return nil, badRequest("InvalidAddress.NotFound", "Address '%s' not found.", ip)
		}

		x := a.addresses[n]
		o := object{"PublicIp": x.ip, "AllocationId": x.id, "Domain": "vpc"}
		if x.associatedWith != nil {
			o["InstanceId"] = x.associatedWith.id
			o["AssociationId"] = fmt.Sprintf("eipassoc-%d", n)
		}

		all = append(all, o)
	}

	return object{"Addresses": all}, nil
}

// associateAddress binds an elastic address to a running instance. It takes the address from another instance only if
// the request allows reassociation.
func (a *account) associateAddress(in struct {
	AllocationID, InstanceID string
	AllowReassociation       bool
},
) (object, error) {
	i, err := a.findInstance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	n := slices.IndexFunc(a.addresses, func(x *elasticAddress) bool { return x.id == in.AllocationID })
	switch {
	case n < 0:
		return nil, badRequest("InvalidAllocationID.NotFound", "The allocation ID '%s' does not exist", in.AllocationID)
	case a.instanceState(i) != "running":
		return nil, badRequest("IncorrectInstanceState",
			"The pending instance '%s' is not in a valid state for this operation", i.id)
	case a.addresses[n].associatedWith != nil && a.addresses[n].associatedWith != i && !in.AllowReassociation:
		return nil, badRequest("Resource.AlreadyAssociated",
			"resource %s is already associated with associate-id eipassoc-%d", in.AllocationID, n)
	}

	a.addresses[n].associatedWith = i
	return object{"AssociationId": fmt.Sprintf("eipassoc-%d", n)}, nil
}
