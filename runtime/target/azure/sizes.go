package azure

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// size is a virtual machine size in one location. Fields that Azure does not report are zero.
type size struct {
	name, family string // the family has a quota of its own
	processor    string // a GOARCH value
	generations  string // the image generations that it boots, such as "V1,V2"
	cores, disks int
	gib          float64
	noPremium    bool
	confidential bool // it needs special images
	restricted   bool // the subscription cannot use it
}

// sizeOf converts a SKU of Azure into a machine size. Numbers that are missing or invalid become zero.
func sizeOf(sku *armcompute.ResourceSKU) size {
	has := map[string]string{}
	for _, c := range sku.Capabilities {
		if c != nil {
			has[strings.ToLower(stringOf(c.Name))] = stringOf(c.Value)
		}
	}

	s := size{
		name:         stringOf(sku.Name),
		family:       stringOf(sku.Family),
		processor:    processorOf(has["cpuarchitecturetype"]),
		generations:  has["hypervgenerations"],
		noPremium:    strings.EqualFold(has["premiumio"], "false"),
		confidential: has["confidentialcomputingtype"] != "",
		restricted: slices.ContainsFunc(sku.Restrictions, func(r *armcompute.ResourceSKURestrictions) bool {
			return r != nil && equalFold(r.Type, string(armcompute.ResourceSKURestrictionsTypeLocation))
		}),
	}

	s.cores, _ = strconv.Atoi(has["vcpus"])
	s.disks, _ = strconv.Atoi(has["maxdatadiskcount"])
	s.gib, _ = strconv.ParseFloat(has["memorygb"], 64)

	return s
}

func processorOf(architecture string) string {
	return map[string]string{"x64": "amd64", "arm64": "arm64"}[strings.ToLower(architecture)]
}

// listSizes returns the sizes of the location.
func (az session) listSizes(ctx context.Context) (list []size, err error) {
	filter := to.Ptr("location eq '" + strings.ReplaceAll(regionName(az.location), "'", "''") + "'")
	pages := az.compute.NewResourceSKUsClient().NewListPager(&armcompute.ResourceSKUsClientListOptions{Filter: filter})
	skus, err := collectPages(ctx, pages,
		func(p armcompute.ResourceSKUsClientListResponse) []*armcompute.ResourceSKU { return p.Value })
	for _, sku := range skus {
		if equalFold(sku.ResourceType, "virtualMachines") {
			list = append(list, sizeOf(sku))
		}
	}

	return list, err
}

// readSize returns the size of the machines.
func (az session) readSize(ctx context.Context) (size, error) {
	list, err := az.listSizes(ctx)
	if err != nil {
		return size{}, err
	}
	return az.findSize(list)
}

// findSize returns the size of the machines from a list, or an error if it is missing or restricted.
func (az session) findSize(list []size) (size, error) {
	i := slices.IndexFunc(list, func(s size) bool { return strings.EqualFold(s.name, az.size) })
	switch {
	case i < 0:
		return size{}, i18n.Errorf("%w in %s: %s", errSize, az.location, az.size)
	case list[i].restricted:
		return size{}, i18n.Errorf("%w in %s for this subscription: %s", errSize, az.location, az.size)
	}

	return list[i], nil
}

// Processor returns the CPU architecture of the configured size.
func (h *Handler) Processor(ctx context.Context, properties map[string]string) (string, error) {
	const op = "ask for the processor"
	spec := target.Spec{Properties: properties}
	az, err := h.newSession(op, spec)
	if err != nil {
		return "", classifyError(op, spec, err)
	}

	s, err := az.readSize(withRetries(ctx))
	return s.processor, classifyError(op, spec, unlessForbidden(err))
}
