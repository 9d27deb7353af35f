package azure

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/internal/i18n"
)

// imageFacts describes an image. Fields that Azure does not report are zero.
type imageFacts struct {
	version       string // the version of a marketplace image; never "latest"
	processor     string // a GOARCH value
	generation    string // V1 or V2
	gb            int    // the size of its disk
	needsPurchase bool   // it has to be bought
}

// readImage describes the image of the machines. For an image in a gallery, all facts are unknown.
func (az session) readImage(ctx context.Context) (imageFacts, error) {
	var facts imageFacts
	id := stringOf(az.image.ID)
	switch {
	case id == "":
		version, err := az.findVersion(ctx)
		if err != nil {
			return facts, err
		}
		facts.version = stringOf(version.Name)
		id = stringOf(version.ID)
	case !strings.Contains(strings.ToLower(id), "/providers/microsoft.compute/images/"):
		return facts, nil
	}

	var image struct { // the type of the SDK lacks sizeInGb, which the marketplace sends for some images
		Location   *string
		Properties struct {
			Architecture, HyperVGeneration string
			Plan                           any
			OSDiskImage                    struct{ SizeInGB int }
			StorageProfile                 struct{ OSDisk struct{ DiskSizeGB int } }
		}
	}

	if err := az.get(ctx, id, computeVersion, &image); err != nil {
		return facts, err
	}

	if az.image.ID != nil && !az.isInLocation(image.Location) {
		return facts, az.wrongLocationError("the image", image.Location)
	}

	p := image.Properties
	facts.processor = processorOf(p.Architecture)
	facts.generation = p.HyperVGeneration
	facts.needsPurchase = p.Plan != nil
	facts.gb = max(p.OSDiskImage.SizeInGB, p.StorageProfile.OSDisk.DiskSizeGB, usualDiskGB(az.image))

	return facts, nil
}

// findVersion returns the version of an image of the marketplace.
func (az session) findVersion(ctx context.Context) (*armcompute.VirtualMachineImageResource, error) {
	type version = *armcompute.VirtualMachineImageResource

	i := az.image
	images := az.compute.NewVirtualMachineImagesClient()
	answer, err := images.List(ctx, regionName(az.location), *i.Publisher, *i.Offer, *i.SKU, nil)
	if err != nil && !isAbsent(err) {
		return nil, err
	}

	list := slices.DeleteFunc(answer.VirtualMachineImageResourceArray, func(v version) bool {
		return !equalFold(i.Version, "latest") && !equalFold(v.Name, *i.Version)
	})
	if len(list) == 0 {
		return nil, i18n.Errorf("%w in %s: %s", errImage, az.location, nameOfImage(i))
	}

	numbers := func(v version) (parts []int) {
		for part := range strings.SplitSeq(stringOf(v.Name), ".") {
			n, _ := strconv.Atoi(part) // a version is three numbers (ImageReference.Version of armcompute)
			parts = append(parts, n)
		}
		return parts
	}

	return slices.MaxFunc(list, func(a, b version) int { return slices.Compare(numbers(a), numbers(b)) }), nil
}

// usualDiskGB returns the disk size of a Debian or Ubuntu image (Azure, "Expand virtual hard disks on a Linux VM"), or
// 0 for other images.
func usualDiskGB(i *armcompute.ImageReference) int {
	if i != nil && (equalFold(i.Publisher, "Debian") || equalFold(i.Publisher, "Canonical")) {
		return 30
	}
	return 0
}

// nameOfImage is the inverse of parseImage.
func nameOfImage(i *armcompute.ImageReference) string {
	if i.ID != nil {
		return *i.ID
	}
	return strings.Join([]string{stringOf(i.Publisher), stringOf(i.Offer), stringOf(i.SKU), stringOf(i.Version)}, ":")
}
