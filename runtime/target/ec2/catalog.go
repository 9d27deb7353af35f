package ec2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
)

// size is an instance type.
type size struct {
	name       string
	processor  string // the CPU architecture, as Go and Debian name it
	cores, mib int
}

// listSizes fetches all pages of the instance types that match a request. A type that does not support arm64 counts as
// amd64.
func (c *session) listSizes(ctx context.Context, in *ec2.DescribeInstanceTypesInput) ([]size, error) {
	var all []size
	for pages := ec2.NewDescribeInstanceTypesPaginator(c.api, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}

		for _, t := range page.InstanceTypes {
			s := size{name: string(t.InstanceType), processor: "amd64"}
			if t.ProcessorInfo != nil &&
				slices.Contains(t.ProcessorInfo.SupportedArchitectures, types.ArchitectureTypeArm64) {
				s.processor = "arm64"
			}

			if t.VCpuInfo != nil {
				s.cores = int(aws.ToInt32(t.VCpuInfo.DefaultVCpus))
			}
			if t.MemoryInfo != nil {
				s.mib = int(aws.ToInt64(t.MemoryInfo.SizeInMiB))
			}

			all = append(all, s)
		}
	}

	return all, nil
}

// describeSize returns the size of the machine.
func (c *session) describeSize(ctx context.Context) (size, error) {
	names := []types.InstanceType{types.InstanceType(c.size)}
	found, err := c.listSizes(ctx, &ec2.DescribeInstanceTypesInput{InstanceTypes: names})
	if len(found) == 0 {
		return size{}, cmp.Or(err, i18n.Errorf("%w size %s in %s", errMissing, c.size, c.region))
	}

	return found[0], nil
}

// describeImage returns the image of the machine. For a deregistered image, the service returns an empty list instead
// of an error (API reference, DescribeImages).
func (c *session) describeImage(ctx context.Context) (types.Image, error) {
	out, err := c.api.DescribeImages(ctx, &ec2.DescribeImagesInput{ImageIds: []string{c.image}})
	if err != nil || len(out.Images) == 0 {
		return types.Image{}, cmp.Or(err, i18n.Errorf("%w image %s in %s", errMissing, c.image, c.region))
	}
	return out.Images[0], nil
}

func processorOf(image types.Image) string {
	return strings.Replace(string(image.Architecture), "x86_64", "amd64", 1)
}

// systemDisk is the system disk of an image. It is zero for an image that does not boot from a volume.
type systemDisk struct {
	kind string
	gb   int
}

func systemDiskOf(image types.Image) systemDisk {
	for _, m := range image.BlockDeviceMappings {
		if m.Ebs != nil && aws.ToString(m.DeviceName) == aws.ToString(image.RootDeviceName) {
			return systemDisk{string(m.Ebs.VolumeType), int(aws.ToInt32(m.Ebs.VolumeSize))}
		}
	}
	return systemDisk{}
}

// snapshotSize returns the size of a snapshot in GB, or 0 if the account has no permission to ask.
func (c *session) snapshotSize(ctx context.Context, id string) (int, error) {
	out, err := c.api.DescribeSnapshots(ctx, &ec2.DescribeSnapshotsInput{SnapshotIds: []string{id}})
	if codeOf(err) == unauthorized {
		return 0, nil
	}
	if err != nil || len(out.Snapshots) == 0 {
		return 0, cmp.Or(err, i18n.Errorf("%w snapshot %s", errMissing, id))
	}

	return int(aws.ToInt32(out.Snapshots[0].VolumeSize)), nil
}
