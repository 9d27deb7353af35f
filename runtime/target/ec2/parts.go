package ec2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/runtime/target"
)

// Parts returns the billable parts of a machine, without asking the service. So the sizes of images and snapshots stay
// unknown, and a given subnet is assumed to assign public addresses.
func (h *Handler) Parts(properties map[string]string) []target.Part {
	s, _ := h.readSettings(properties) // Check reports errors
	return s.billableParts(systemDisk{kind: string(types.VolumeTypeGp3)}, true)
}

// billableParts returns the parts of a machine whose image has the given system disk. Amazon charges for every public
// IPv4 address.
func (s settings) billableParts(image systemDisk, public bool) []target.Part {
	all := []target.Part{
		{Kind: target.PartMachine, Name: s.size, Place: s.region},
		{Kind: target.PartVolume, Name: image.kind, Place: s.region, GB: cmp.Or(s.systemDisk, image.gb)},
	}

	for _, v := range s.volumes {
		all = append(all, target.Part{Kind: target.PartVolume, Name: v.kind, Place: s.region, GB: v.size})
	}

	if s.elasticIP != "" {
		all = append(all, target.Part{Kind: target.PartAddress, Name: "elastic", Place: s.region})
	} else if public {
		all = append(all, target.Part{Kind: target.PartAddress, Name: "public", Place: s.region})
	}

	return slices.DeleteFunc(all, func(p target.Part) bool { return p.Kind == target.PartVolume && p.Name == "" })
}

// ReadParts is like Parts, but asks the service for the disk sizes and whether the machine gets a public address.
func (h *Handler) ReadParts(ctx context.Context, properties map[string]string) ([]target.Part, error) {
	c, err := h.openRetryingSession(ctx, "ask for the disks and the address", target.Spec{Properties: properties})
	if err != nil {
		return nil, err
	}

	image, err := c.describeImage(ctx)
	for n, v := range c.volumes {
		if err == nil {
			c.volumes[n], err = c.withActualSize(ctx, v)
		}
	}

	public := true
	if err == nil && c.subnet != "" {
		public, err = c.getsPublicAddress(ctx)
	}

	if err != nil {
		return nil, c.classifyError(err)
	}

	return c.billableParts(systemDiskOf(image), public), nil
}

// withActualSize returns v with the size of its snapshot, or with the size and the type of the existing volume that it
// names.
func (c *session) withActualSize(ctx context.Context, v volume) (_ volume, err error) {
	if v.size == 0 {
		v.size, err = c.snapshotSize(ctx, v.source)
	} else if strings.HasPrefix(v.source, "vol-") {
		var found []types.Volume
		if found, err = c.usableVolumes(ctx, newFilter("volume-id", v.source)); len(found) > 0 {
			v.size = int(aws.ToInt32(found[0].Size))
			v.kind = string(found[0].VolumeType)
		}
	}

	return v, err
}

func (c *session) getsPublicAddress(ctx context.Context) (bool, error) {
	s, err := c.findSubnet(ctx)
	if err != nil || aws.ToBool(s.MapPublicIpOnLaunch) {
		return true, err
	}
	return c.asksForAddress(ctx, s)
}
