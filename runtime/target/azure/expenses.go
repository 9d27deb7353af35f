package azure

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/runtime/target"
)

// Parts returns the billable parts of a machine: the virtual machine, its disks and its public address.
func (h *Handler) Parts(properties map[string]string) []target.Part {
	s, _ := h.readSettings(properties) // Check reports errors
	return s.billableParts(usualDiskGB(s.image))
}

// ReadParts is like Parts, but asks Azure for the disk size of the image. If that cannot be read, it stays unknown.
func (h *Handler) ReadParts(ctx context.Context, properties map[string]string) ([]target.Part, error) {
	const op = "read the size of the image"
	spec := target.Spec{Properties: properties}
	az, err := h.newSession(op, spec)
	if err != nil || az.systemGB > 0 || usualDiskGB(az.image) > 0 {
		return h.Parts(properties), classifyError(op, spec, err)
	}

	image, err := az.readImage(withRetries(ctx))
	return az.billableParts(image.gb), classifyError(op, spec, unlessForbidden(err))
}

// billableParts returns the parts of a machine whose image has a disk of imageGB. Each disk has the size that Azure
// charges for.
func (s settings) billableParts(imageGB int) []target.Part {
	disk := func(kind string, gb int) target.Part {
		if t, tiered := tierOf(kind, gb); tiered {
			gb = t.gb
		}
		return target.Part{Kind: target.PartVolume, Name: kind, Place: s.location, GB: gb}
	}

	list := []target.Part{
		{Kind: target.PartMachine, Name: s.size, Place: s.location}, disk(defaultKind, cmp.Or(s.systemGB, imageGB)),
	}
	for _, v := range s.volumes {
		list = append(list, disk(v.kind, int(v.gb)))
	}

	if s.public {
		kind := string(armnetwork.PublicIPAddressSKUNameStandard)
		list = append(list, target.Part{Kind: target.PartAddress, Name: kind, Place: s.location})
	}

	return list
}

// tier is a disk size that has its own price.
type tier struct {
	gb             int
	product, meter string // in the price list
}

// tierOf returns the tier that Azure charges for a disk: the smallest one that holds it (Azure, "Managed disk types").
// It returns false for an unknown size, and for types whose price also depends on their throughput.
func tierOf(kind string, gb int) (tier, bool) {
	family, redundancy, _ := strings.Cut(strings.ToUpper(kind), "_")
	series, known := map[string]struct {
		letter, product string
		minimum         int
	}{
		"STANDARD": {"S", "Standard HDD", 32}, "STANDARDSSD": {"E", "Standard SSD", 4},
		"PREMIUM": {"P", "Premium SSD", 4},
	}[family]

	for i, number := range []int{1, 2, 3, 4, 6, 10, 15, 20, 30, 40, 50, 60, 70, 80} {
		if holds := 4 << i; known && gb > 0 && holds >= max(gb, series.minimum) {
			meter := series.letter + strconv.Itoa(number) + " " + redundancy + " Disk"
			return tier{holds, series.product + " Managed Disks", meter}, true
		}
	}

	return tier{}, false
}
