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

func sizeOf(sku *armcompute.ResourceSKU) size {
	has := map[string]string{}
	for _, c := range sku.Capabilities {
		if c != nil {
			has[strings.ToLower(text(c.Name))] = text(c.Value)
		}
	}

	s := size{
		name:         text(sku.Name),
		family:       text(sku.Family),
		processor:    processorOf(has["cpuarchitecturetype"]),
		generations:  has["hypervgenerations"],
		noPremium:    strings.EqualFold(has["premiumio"], "false"),
		confidential: has["confidentialcomputingtype"] != "",
		restricted: slices.ContainsFunc(sku.Restrictions, func(r *armcompute.ResourceSKURestrictions) bool {
			return r != nil && is(r.Type, string(armcompute.ResourceSKURestrictionsTypeLocation))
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
func (at site) sizes(ctx context.Context) (list []size, err error) {
	filter := to.Ptr("location eq '" + strings.ReplaceAll(regionName(at.location), "'", "''") + "'")
	pages := at.compute.NewResourceSKUsClient().NewListPager(&armcompute.ResourceSKUsClientListOptions{Filter: filter})
	skus, err := collect(ctx, pages,
		func(p armcompute.ResourceSKUsClientListResponse) []*armcompute.ResourceSKU { return p.Value })
	for _, sku := range skus {
		if is(sku.ResourceType, "virtualMachines") {
			list = append(list, sizeOf(sku))
		}
	}

	return list, err
}

// readSize returns the size of the machines.
func (at site) readSize(ctx context.Context) (size, error) {
	list, err := at.sizes(ctx)
	if err != nil {
		return size{}, err
	}
	return at.sizeAmong(list)
}

// findSize returns the size of the machines from a list, or an error if it is missing or restricted.
func (at site) sizeAmong(list []size) (size, error) {
	i := slices.IndexFunc(list, func(s size) bool { return strings.EqualFold(s.name, at.size) })
	switch {
	case i < 0:
		return size{}, i18n.Errorf("%w in %s: %s", errSize, at.location, at.size)
	case list[i].restricted:
		return size{}, i18n.Errorf("%w in %s for this subscription: %s", errSize, at.location, at.size)
	}

	return list[i], nil
}

// Processor returns the CPU architecture of the configured size.
func (h *Handler) Processor(ctx context.Context, properties map[string]string) (string, error) {
	const op = "ask for the processor"
	spec := target.Spec{Properties: properties}
	at, err := h.site(op, spec)
	if err != nil {
		return "", failure(op, spec, err)
	}

	s, err := at.readSize(patient(ctx))
	return s.processor, failure(op, spec, unlessForbidden(err))
}
