package main

import (
	"maps"
	"slices"
)

// These are the account IDs of the fake's customers and of the Debian project.
const (
	customerAccountID = "000000000000"
	debianAccountID   = "136693071363"
)

// image is a machine image (AMI).
type image struct {
	id, owner, name, architecture, created string
	sizeGB                                 int
}

// instanceType describes the hardware and the price of an instance type.
type instanceType struct {
	architecture     string
	cores, memoryMiB int
	hourlyPrice      string // in eu-west-1
}

// Every account has these resources.
var (
	images = []image{
		{"ami-00000000000000001", debianAccountID, "debian-13-amd64-20261104-2601", "x86_64", "2026-11-04", 8},
		{"ami-00000000000000002", debianAccountID, "debian-13-amd64-20260812-2500", "x86_64", "2026-08-12", 8},
		{"ami-00000000000000003", debianAccountID, "debian-13-arm64-20261104-2601", "arm64", "2026-11-04", 8},
		{
			"ami-00000000000000004",
			debianAccountID,
			"debian-13-backports-amd64-20261105-2602",
			"x86_64",
			"2026-11-05",
			8,
		},
		{"ami-00000000000000005", debianAccountID, "debian-12-amd64-20261106-2603", "x86_64", "2026-11-06", 8},
		{"ami-00000000000000006", "111111111111", "debian-13-amd64-20261201-9999", "x86_64", "2026-12-01", 30},
	}
	instanceTypes = map[string]instanceType{
		"t3.micro": {"x86_64", 2, 1024, "0.0114"}, "t3.small": {"x86_64", 2, 2048, "0.0228"},
		"t3.medium": {"x86_64", 2, 4096, "0.0456"}, "t3.large": {"x86_64", 2, 8192, "0.0912"},
		"t4g.small": {"arm64", 2, 2048, "0.0184"}, "m6i.large": {"x86_64", 2, 8192, "0.107"},
	}
	snapshotSizes    = map[string]int{"snap-1": 10} // maps each snapshot ID to its size in GB
	regions          = []string{"us-east-1", "eu-west-3", "eu-west-1", "eu-central-1"}
	keyPairs         = []string{"my-key"}
	instanceProfiles = []string{"machines"}
	zones            = []string{"eu-west-1a", "eu-west-1b"}
	launchTemplates  = []string{"lt-00000000000000001", "small"}
)

const rootDevice = "/dev/xvda"

func findImage(id string) (image, error) {
	for _, i := range images {
		if i.id == id {
			return i, nil
		}
	}
	return image{}, badRequest("InvalidAMIID.NotFound", "The image id '[%s]' does not exist", id)
}

// validateLaunch checks the resources that a request for a new instance refers to, except for its network. It returns
// the request that creates the instance's root volume.
func (a *account) validateLaunch(in runInstancesRequest) (root createVolumeRequest, err error) {
	for _, c := range []struct {
		id    string
		known []string
		code  string
	}{
		{in.KeyName, keyPairs, "InvalidKeyPair.NotFound"},
		{in.Placement.AvailabilityZone, zones, "InvalidAvailabilityZone"},
		{in.IAMInstanceProfile.Name, instanceProfiles, "InvalidParameterValue"},
		{in.LaunchTemplate.LaunchTemplateID, launchTemplates, "InvalidLaunchTemplateId.NotFound"},
		{in.LaunchTemplate.LaunchTemplateName, launchTemplates, "InvalidLaunchTemplateName.NotFoundException"},
	} {
		if c.id != "" && !slices.Contains(c.known, c.id) {
			return root, badRequest(c.code, "'%s' does not exist", c.id)
		}
	}

	ami, err := findImage(in.ImageID)
	if err != nil {
		return root, err
	}

	if s, known := instanceTypes[in.InstanceType]; known && s.architecture != ami.architecture {
		return root, badRequest("InvalidParameterValue",
			"The architecture '%s' of the specified instance type does not "+
				"match the architecture '%s' of the specified AMI.", s.architecture, ami.architecture)
	}

	root = createVolumeRequest{Size: ami.sizeGB, VolumeType: "gp3"}
	for _, m := range in.BlockDeviceMappings {
		root.Size = m.EBS.VolumeSize
		if m.DeviceName != rootDevice || root.Size < ami.sizeGB {
			return root, badRequest("InvalidBlockDeviceMapping",
				"Volume of size %dGB is smaller than its snapshot, expect size >= %dGB", root.Size, ami.sizeGB)
		}
	}

	return root, nil
}

type describeInstanceTypesRequest struct {
	listRequest
	InstanceTypes []string
}

// describeInstanceTypes returns one page of the instance types that match the names and the filters of a request. It
// fails for an unknown name.
func (a *account) describeInstanceTypes(in describeInstanceTypesRequest) (object, error) {
	for _, name := range in.InstanceTypes {
		if _, known := instanceTypes[name]; !known {
			return nil, badRequest("InvalidInstanceType", "The following supplied instance types do not exist: [%s]",
				name)
		}
	}

	var all []object
	for _, name := range slices.Sorted(maps.Keys(instanceTypes)) {
		matches, err := in.matchFilters(nil, filterValues(map[string]string{"instance-type": name}))
		if err != nil {
			return nil, err
		}

		if s := instanceTypes[name]; matches && (in.InstanceTypes == nil || slices.Contains(in.InstanceTypes, name)) {
			all = append(all, object{
				"InstanceType": name, "VCpuInfo": object{"DefaultVCpus": s.cores},
				"MemoryInfo":    object{"SizeInMiB": s.memoryMiB},
				"ProcessorInfo": object{"SupportedArchitectures": []string{s.architecture}},
			})
		}
	}

	all, next, err := a.paginate(in.listRequest, all)
	return object{"InstanceTypes": all, "NextToken": next}, err
}

type describeImagesRequest struct {
	listRequest
	ImageIDs, Owners []string
}

// describeImages returns the images that match the IDs, the owners and the filters of a request. It fails for an
// unknown ID, and ignores the owners and the filters if a.Unfiltered is set.
func (a *account) describeImages(in describeImagesRequest) (object, error) {
	for _, id := range in.ImageIDs {
		if _, err := findImage(id); err != nil {
			return nil, err
		}
	}

	var all []object
	for _, i := range images {
		matches, err := in.matchFilters(nil, filterValues(map[string]string{"name": i.name, "state": "available"}))
		if err != nil {
			return nil, err
		}

		matches = matches && (in.Owners == nil || slices.Contains(in.Owners, i.owner))
		if (matches || a.Unfiltered) && (in.ImageIDs == nil || slices.Contains(in.ImageIDs, i.id)) {
			all = append(all, object{
				"ImageId":        i.id,
				"State":          "available",
				"OwnerId":        i.owner,
				"Name":           i.name,
				"Architecture":   i.architecture,
				"CreationDate":   i.created + "T10:00:00.000Z",
				"RootDeviceName": rootDevice,
				"RootDeviceType": "ebs",
				"BlockDeviceMappings": []object{
					{"DeviceName": rootDevice, "Ebs": object{"VolumeSize": i.sizeGB, "VolumeType": "gp3"}},
				},
			})
		}
	}

	return object{"Images": all}, nil
}

func (a *account) describeSnapshots(in struct{ SnapshotIDs []string }) (object, error) {
	var all []object
	for _, id := range in.SnapshotIDs {
		if snapshotSizes[id] == 0 {
			return nil, badRequest("InvalidSnapshot.NotFound", "The snapshot '%s' does not exist.", id)
		}
		all = append(all, object{"SnapshotId": id, "VolumeSize": snapshotSizes[id], "State": "completed"})
	}

	return object{"Snapshots": all}, nil
}

func (a *account) describeRegions(struct{}) (object, error) {
	var all []object
	for _, name := range regions {
		all = append(all, object{"RegionName": name})
	}
	return object{"Regions": all}, nil
}

func (a *account) describeKeyPairs(in struct{ KeyNames []string }) (object, error) {
	var all []object
	for _, name := range in.KeyNames {
		if !slices.Contains(keyPairs, name) {
			return nil, badRequest("InvalidKeyPair.NotFound", "The key pair '%s' does not exist", name)
		}
		all = append(all, object{"KeyName": name})
	}

	return object{"KeyPairs": all}, nil
}
