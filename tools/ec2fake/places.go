package main

import (
	"maps"
	"slices"
)

// These are the account IDs of the fake's customers and of the Debian project.
const (
	owner  = "000000000000"
	debian = "136693071363"
)

// image is a machine image (AMI).
type image struct {
	id, owner, name, processor, created string
	gb                                  int
}

// instanceType describes the hardware and the price of an instance type.
type size struct {
	processor  string
	cores, mib int
	hourly     string // in eu-west-1
}

// Every account has these resources.
var (
	images = []image{
		{"ami-00000000000000001", debian, "debian-13-amd64-20261104-2601", "x86_64", "2026-11-04", 8},
		{"ami-00000000000000002", debian, "debian-13-amd64-20260812-2500", "x86_64", "2026-08-12", 8},
		{"ami-00000000000000003", debian, "debian-13-arm64-20261104-2601", "arm64", "2026-11-04", 8},
		{"ami-00000000000000004", debian, "debian-13-backports-amd64-20261105-2602", "x86_64", "2026-11-05", 8},
		{"ami-00000000000000005", debian, "debian-12-amd64-20261106-2603", "x86_64", "2026-11-06", 8},
		{"ami-00000000000000006", "111111111111", "debian-13-amd64-20261201-9999", "x86_64", "2026-12-01", 30},
	}
	sizes = map[string]size{
		"t3.micro": {"x86_64", 2, 1024, "0.0114"}, "t3.small": {"x86_64", 2, 2048, "0.0228"},
		"t3.medium": {"x86_64", 2, 4096, "0.0456"}, "t3.large": {"x86_64", 2, 8192, "0.0912"},
		"t4g.small": {"arm64", 2, 2048, "0.0184"}, "m6i.large": {"x86_64", 2, 8192, "0.107"},
	}
	snapshots = map[string]int{"snap-1": 10} // maps each snapshot ID to its size in GB
	regions   = []string{"us-east-1", "eu-west-3", "eu-west-1", "eu-central-1"}
	keyPairs  = []string{"my-key"}
	profiles  = []string{"machines"}
	zones     = []string{"eu-west-1a", "eu-west-1b"}
	templates = []string{"lt-00000000000000001", "small"}
)

const rootDevice = "/dev/xvda"

func imageOf(id string) (image, error) {
	for _, i := range images {
		if i.id == id {
			return i, nil
		}
	}
	return image{}, refuse("InvalidAMIID.NotFound", "The image id '[%s]' does not exist", id)
}

// validateLaunch checks the resources that a request for a new instance refers to, except for its network. It returns
// the request that creates the instance's root volume.
func (a *account) admits(in runInstances) (root createVolume, err error) {
	for _, c := range []struct {
		id    string
		known []string
		code  string
	}{
		{in.KeyName, keyPairs, "InvalidKeyPair.NotFound"},
		{in.Placement.AvailabilityZone, zones, "InvalidAvailabilityZone"},
		{in.IAMInstanceProfile.Name, profiles, "InvalidParameterValue"},
		{in.LaunchTemplate.LaunchTemplateID, templates, "InvalidLaunchTemplateId.NotFound"},
		{in.LaunchTemplate.LaunchTemplateName, templates, "InvalidLaunchTemplateName.NotFoundException"},
	} {
		if c.id != "" && !slices.Contains(c.known, c.id) {
			return root, refuse(c.code, "'%s' does not exist", c.id)
		}
	}

	from, err := imageOf(in.ImageID)
	if err != nil {
		return root, err
	}

	if s, known := sizes[in.InstanceType]; known && s.processor != from.processor {
		return root, refuse("InvalidParameterValue", "The architecture '%s' of the specified instance type does not "+
			"match the architecture '%s' of the specified AMI.", s.processor, from.processor)
	}

	root = createVolume{Size: from.gb, VolumeType: "gp3"}
	for _, m := range in.BlockDeviceMappings {
		root.Size = m.EBS.VolumeSize
		if m.DeviceName != rootDevice || root.Size < from.gb {
			return root, refuse("InvalidBlockDeviceMapping",
				"Volume of size %dGB is smaller than its snapshot, expect size >= %dGB", root.Size, from.gb)
		}
	}

	return root, nil
}

type describeInstanceTypes struct {
	query
	InstanceTypes []string
}

func (a *account) describeInstanceTypes(in describeInstanceTypes) (object, error) {
	for _, name := range in.InstanceTypes {
		if _, known := sizes[name]; !known {
			return nil, refuse("InvalidInstanceType", "The following supplied instance types do not exist: [%s]", name)
		}
	}

	var all []object
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		fits, err := in.match(nil, known(map[string]string{"instance-type": name}))
		if err != nil {
			return nil, err
		}

		if s := sizes[name]; fits && (in.InstanceTypes == nil || slices.Contains(in.InstanceTypes, name)) {
			all = append(all, object{
				"InstanceType": name, "VCpuInfo": object{"DefaultVCpus": s.cores},
				"MemoryInfo":    object{"SizeInMiB": s.mib},
				"ProcessorInfo": object{"SupportedArchitectures": []string{s.processor}},
			})
		}
	}

	all, next, err := a.page(in.query, all)
	return object{"InstanceTypes": all, "NextToken": next}, err
}

type describeImages struct {
	query
	ImageIDs, Owners []string
}

func (a *account) describeImages(in describeImages) (object, error) {
	for _, id := range in.ImageIDs {
		if _, err := imageOf(id); err != nil {
			return nil, err
		}
	}

	var all []object
	for _, i := range images {
		fits, err := in.match(nil, known(map[string]string{"name": i.name, "state": "available"}))
		if err != nil {
			return nil, err
		}

		fits = fits && (in.Owners == nil || slices.Contains(in.Owners, i.owner))
		if (fits || a.Unfiltered) && (in.ImageIDs == nil || slices.Contains(in.ImageIDs, i.id)) {
			all = append(all, object{
				"ImageId": i.id, "State": "available", "OwnerId": i.owner, "Name": i.name, "Architecture": i.processor,
				"CreationDate": i.created + "T10:00:00.000Z", "RootDeviceName": rootDevice, "RootDeviceType": "ebs",
				"BlockDeviceMappings": []object{
					{"DeviceName": rootDevice, "Ebs": object{"VolumeSize": i.gb, "VolumeType": "gp3"}},
				},
			})
		}
	}

	return object{"Images": all}, nil
}

func (a *account) describeSnapshots(in struct{ SnapshotIDs []string }) (object, error) {
	var all []object
	for _, id := range in.SnapshotIDs {
		if snapshots[id] == 0 {
			return nil, refuse("InvalidSnapshot.NotFound", "The snapshot '%s' does not exist.", id)
		}
		all = append(all, object{"SnapshotId": id, "VolumeSize": snapshots[id], "State": "completed"})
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
			return nil, refuse("InvalidKeyPair.NotFound", "The key pair '%s' does not exist", name)
		}
		all = append(all, object{"KeyName": name})
	}

	return object{"KeyPairs": all}, nil
}
