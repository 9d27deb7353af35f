package ec2

import (
	"context"
	"encoding/base64"
	"math"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// nameLimit keeps the name of an instance short enough for a host name.
const nameLimit = 63

// launchRequest builds the request for the instance of the machine. Unless it is a dry run, it also creates the
// security groups of the deployment.
func (c *session) launchRequest(ctx context.Context, dryRun bool) (*ec2.RunInstancesInput, error) {
	data, err := cloud.UserData(c.spec.UserData, userDataLimit)
	if err != nil {
		return nil, i18n.Errorf("%w: %w", errInvalid, err)
	}

	own := c.spec.Labels()
	own["Name"] = c.spec.Key.Name(nameLimit)
	in := &ec2.RunInstancesInput{
		MinCount:        aws.Int32(1),
		MaxCount:        aws.Int32(1),
		ImageId:         nilIfEmpty(c.image),
		InstanceType:    types.InstanceType(c.size),
		KeyName:         nilIfEmpty(c.keyPair),
		UserData:        nilIfEmpty(base64.StdEncoding.EncodeToString(data)),
		MetadataOptions: &types.InstanceMetadataOptionsRequest{HttpTokens: types.HttpTokensState(c.metadataTokens)},
		TagSpecifications: []types.TagSpecification{
			tagSpecification(types.ResourceTypeInstance, own),
			tagSpecification(types.ResourceTypeVolume, c.volumeLabels("", true)),
		},
	}

	if dryRun {
		in.DryRun = &dryRun
	}
	if c.spec.EndsItself {
		in.InstanceInitiatedShutdownBehavior = types.ShutdownBehaviorTerminate
	}

	if strings.HasPrefix(c.role, "arn:") {
		in.IamInstanceProfile = &types.IamInstanceProfileSpecification{Arn: &c.role}
	} else if c.role != "" {
		in.IamInstanceProfile = &types.IamInstanceProfileSpecification{Name: &c.role}
	}

	if name, version, _ := strings.Cut(c.template, ":"); name != "" {
		in.LaunchTemplate = &types.LaunchTemplateSpecification{LaunchTemplateName: &name, Version: nilIfEmpty(version)}
		if strings.HasPrefix(name, "lt-") {
			in.LaunchTemplate.LaunchTemplateName = nil
			in.LaunchTemplate.LaunchTemplateId = &name
		}
	}

	zone, err := c.chooseZone(ctx)
	if err == nil && zone != "" {
		in.Placement = &types.Placement{AvailabilityZone: &zone}
	}
	if err == nil && c.systemDisk > 0 {
		in.BlockDeviceMappings, err = c.resizedDisk(ctx)
	}
	if err == nil {
		err = c.addNetworkToRequest(ctx, in)
	}

	return in, err
}

// resizedDisk returns the system disk with the size of the properties. Only the image knows its device.
func (c *session) resizedDisk(ctx context.Context) ([]types.BlockDeviceMapping, error) {
	image, err := c.describeImage(ctx)
	if minimum := systemDiskOf(image).gb; c.systemDisk < minimum {
		err = i18n.Errorf("%w: %s is %d, but the image has %d GB", errInvalid, keySystemDisk, c.systemDisk, minimum)
	}

	gb := int32(min(c.systemDisk, math.MaxInt32))
	ebs := &types.EbsBlockDevice{VolumeSize: &gb, DeleteOnTermination: aws.Bool(true)}
	return []types.BlockDeviceMapping{{DeviceName: image.RootDeviceName, Ebs: ebs}}, err
}

// chooseZone returns the availability zone for the instance. If the user has not set one, it is the zone of a volume
// that was kept for the machine.
func (c *session) chooseZone(ctx context.Context) (string, error) {
	if c.zone != "" || c.subnet != "" {
		return c.zone, nil
	}

	for _, v := range c.volumes {
		if found, err := c.findVolume(ctx, v); err != nil || found != nil {
			if err != nil {
				return "", err
			}
			return aws.ToString(found.AvailabilityZone), nil
		}
	}

	return "", nil
}

// nilIfEmpty returns nil for an empty text, because the service refuses empty parameters.
func nilIfEmpty(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}
