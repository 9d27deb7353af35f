package ec2

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/runtime/target"
)

// Compare returns how an instance differs from its properties, for example in size, image, groups, labels or volumes
// (TG-150).
func (h *Handler) Compare(ctx context.Context, s target.Spec) ([]target.Difference, error) {
	c, err := h.openRetryingSession(ctx, "compare the machine", s)
	if err != nil {
		return nil, err
	}

	i, _, err := c.awaitInstance(ctx)
	if err == nil && i == nil {
		err = errGone
	}

	if err != nil {
		return nil, c.classifyError(err)
	}

	var all []target.Difference
	differs := func(what, want, has string) {
		if want != "" && want != has {
			all = append(all, target.Difference{What: what, Want: want, Has: has})
		}
	}

	differs("size", c.size, string(i.InstanceType))
	differs("image", c.image, aws.ToString(i.ImageId))
	differs("public address", c.elasticIP, aws.ToString(i.PublicIpAddress))

	if i.MetadataOptions != nil {
		differs("tokens of the metadata service", c.metadataTokens, string(i.MetadataOptions.HttpTokens))
	}

	var names, ids []string
	for _, g := range i.SecurityGroups {
		names = append(names, aws.ToString(g.GroupName))
		ids = append(ids, aws.ToString(g.GroupId))
	}

	differs("security group", joinSorted(c.groups), joinSorted(names))
	differs("security group", joinSorted(c.groupIDs), joinSorted(ids))

	has := labelsOf(i.Tags)
	want := s.Key.Labels()
	for _, key := range []string{
		target.LabelDomain, target.LabelApp, target.LabelScope, target.LabelGen, target.LabelToken,
	} {
		differs("label "+key, want[key], has[key])
	}

	for _, v := range c.volumes {
		device := ""
		for _, m := range i.BlockDeviceMappings {
			if aws.ToString(m.DeviceName) == v.device {
				device = v.device
			}
		}
		differs("volume "+v.name, v.device, device)
	}

	return all, nil
}

func joinSorted(names []string) string {
	names = slices.Clone(names)
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// Relabel updates the tags, the firewall and the shutdown behaviour of an instance. The volumes that are deleted with
// the machine get the tags too.
func (h *Handler) Relabel(ctx context.Context, s target.Spec) error {
	c, err := h.openRetryingSession(ctx, "label the machine", s)
	if err != nil {
		return err
	}

	i, _, err := c.awaitInstance(ctx)
	if err == nil && i == nil {
		err = errGone
	}

	if err != nil {
		return c.classifyError(err)
	}

	var groups []string
	if c.overSSH {
		groups, err = c.updateFirewall(ctx, *i)
	}

	if err == nil && (c.overSSH || s.EndsItself) && !isSpot(*i) { // a spot machine always terminates
		err = c.setShutdownBehavior(ctx, i.InstanceId)
	}
	if err == nil && groups != nil {
		err = c.writeTags(ctx, groups, c.deploymentSpec(), *i)
	}

	if err != nil {
		return c.classifyError(err)
	}

	ids := []string{*i.InstanceId}
	disks, err := c.ephemeralVolumes(ctx)
	for _, d := range disks {
		ids = append(ids, aws.ToString(d.VolumeId))
	}

	if err == nil {
		err = c.writeTags(ctx, ids, s, *i)
	}

	return c.classifyError(err)
}

// writeTags tags the resources ids with the labels of a Spec. If the instance has an expiry and the Spec has none, that
// tag becomes empty.
func (c *session) writeTags(ctx context.Context, ids []string, s target.Spec, i types.Instance) error {
	all := s.Labels()
	if labelsOf(i.Tags)[target.LabelExpires] != "" && s.Origin.Expires.IsZero() && !s.Origin.Began.IsZero() {
		all[target.LabelExpires] = ""
	}

	_, err := c.api.CreateTags(ctx, &ec2.CreateTagsInput{Resources: ids, Tags: tagSpecification("", all).Tags})
	return err
}

// setShutdownBehavior makes an instance terminate when it powers off if the spec has EndsItself, and otherwise stop.
func (c *session) setShutdownBehavior(ctx context.Context, id *string) error {
	behavior := types.ShutdownBehaviorStop
	if c.spec.EndsItself {
		behavior = types.ShutdownBehaviorTerminate
	}

	_, err := c.api.ModifyInstanceAttribute(ctx, &ec2.ModifyInstanceAttributeInput{
		InstanceId:                        id,
		InstanceInitiatedShutdownBehavior: &types.AttributeValue{Value: aws.String(string(behavior))},
	})

	return err
}
