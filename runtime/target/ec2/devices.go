package ec2

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// AddVolume adds a kept volume to the properties. A volume that they already list is left unchanged, because a
// different name would mean a different volume.
func (h *Handler) AddVolume(properties map[string]string, modelName string, gb int) {
	name := nameInKeys(modelName)
	s, r := h.readSettings(properties) // Check reports errors
	if slices.ContainsFunc(s.volumes, func(v volume) bool { return v.name == name }) {
		return
	}

	added := map[string]string{keyVolumes: strings.Join(append(r.List(keyVolumes), name), ", ")}

	defaults := map[string]string{
		keyVolume: volumeNamePrefix + sanitizeName(modelName), keyVolumeType: string(types.VolumeTypeGp3),
		keyDevice: freeDevice(s.volumes),
	}

	if !isSnapshot(strings.TrimSpace(r.Family(keyVolume)[name])) {
		defaults[keyVolumeSize] = strconv.Itoa(gb)
	}

	for key, value := range defaults {
		if strings.TrimSpace(r.Family(key)[name]) == "" {
			added[keyFor(key, name)] = value
		}
	}

	maps.Copy(properties, added)
}

// sanitizeName returns a name of at most 32 letters, digits and dashes. Different names stay different.
func sanitizeName(name string) string {
	plain := cloud.VolumeName(name, target.Key{})
	if plain == name && len(name) <= 32 {
		return name
	}
	return fmt.Sprintf("%.23s-%08x", plain, crc32.ChecksumIEEE([]byte(name)))
}

// nameInKeys returns the name that a volume of the model has in the properties.
func nameInKeys(name string) string {
	if len(name) <= 32 && !strings.Contains(name, ".") {
		return name
	}
	return sanitizeName(name)
}

// freeDevice returns the first device name that none of the volumes uses (user guide, "Device names for volumes").
func freeDevice(taken []volume) string {
	letter := 'f'
	has := func(v volume) bool { return strings.HasSuffix(v.device, "d"+string(letter)) }
	for letter < 'z' && slices.ContainsFunc(taken, has) {
		letter++
	}

	return "/dev/sd" + string(letter)
}

// Devices returns the paths at which a volume may appear in the machine. On the Nitro system, a volume is an NVMe disk
// whose serial number is its id (EBS user guide, "Map Amazon EBS volumes to NVMe device names"). Older sizes rename sd
// to xvd.
func (h *Handler) Devices(ctx context.Context, s target.Spec, name string) ([]string, error) {
	c, err := h.openRetryingSession(ctx, "look for the device of a volume", s)
	if err != nil {
		return nil, err
	}

	i, _, err := c.findInstance(ctx)
	at := slices.IndexFunc(c.volumes, func(v volume) bool { return v.name == nameInKeys(name) })
	if err != nil || i == nil || at < 0 {
		return nil, c.classifyError(err)
	}

	device := c.volumes[at].device
	for _, m := range i.BlockDeviceMappings {
		if aws.ToString(m.DeviceName) == device && m.Ebs != nil && m.Ebs.Status == types.AttachmentStatusAttached {
			serial := strings.Replace(aws.ToString(m.Ebs.VolumeId), "-", "", 1)
			return slices.Compact([]string{
				"/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_" + serial,
				strings.Replace(device, "/sd", "/xvd", 1), device,
			}), nil
		}
	}

	return nil, nil
}
