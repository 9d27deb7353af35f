package azure

import (
	"context"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Usages returns the quotas for the cores of the location and of the size's family, for machines, and for public
// addresses. An account with permissions on only one resource group cannot read them, and gets an error.
func (h *Handler) Usages(ctx context.Context, properties map[string]string) ([]target.Usage, error) {
	const op = "read the quotas"
	ctx = withRetries(ctx)

	spec := target.Spec{Properties: properties}
	az, err := h.newSession(op, spec)
	if err != nil {
		return nil, classifyError(op, spec, err)
	}

	s, err := az.readSize(ctx)
	if err != nil {
		return nil, classifyError(op, spec, err)
	}

	quotas, err := az.listQuotas(ctx)
	if err != nil {
		return nil, classifyError(op, spec, err)
	}

	return usagesOf(quotas, s), nil
}

// quota is a limit of the location. key is its name in the API, in lower case.
type quota struct {
	key string
	target.Usage
}

// addressQuotaSuffix is the end of the key of the quota for public addresses. The key has had a prefix since Azure
// started to count IPv6 addresses separately.
const addressQuotaSuffix = "standardskupublicipaddresses"

// listQuotas fetches the compute quotas of the subscription in the region, and also the network quotas if machines get
// public addresses. After an error, it returns the quotas that it has read.
func (az session) listQuotas(ctx context.Context) (list []quota, err error) {
	add := func(key, name *string, limit, used int64) {
		account := strings.ToLower(az.subscription + " " + regionName(az.location))
		u := target.Usage{Account: account, Name: stringOf(name), Limit: int(limit), Used: int(used)}
		list = append(list, quota{strings.ToLower(stringOf(key)), u})
	}

	compute, err := collectPages(ctx, az.compute.NewUsageClient().NewListPager(regionName(az.location), nil),
		func(p armcompute.UsageClientListResponse) []*armcompute.Usage { return p.Value })
	for _, u := range compute {
		if u.Name != nil && u.Limit != nil && u.CurrentValue != nil {
			add(u.Name.Value, u.Name.LocalizedValue, *u.Limit, int64(*u.CurrentValue))
		}
	}

	if err != nil || !az.public {
		return list, err
	}

	network, err := collectPages(ctx, az.network.NewUsagesClient().NewListPager(regionName(az.location), nil),
		func(p armnetwork.UsagesClientListResponse) []*armnetwork.Usage { return p.Value })
	for _, u := range network {
		if u.Name != nil && u.Limit != nil && u.CurrentValue != nil {
			add(u.Name.Value, u.Name.LocalizedValue, *u.Limit, *u.CurrentValue)
		}
	}

	return list, err
}

// usagesOf returns the quotas that a machine of a size counts against.
func usagesOf(quotas []quota, s size) (list []target.Usage) {
	for _, q := range quotas {
		switch {
		case q.key == "cores", strings.EqualFold(q.key, s.family):
			q.Each = s.cores
		case q.key == "virtualmachines", strings.HasSuffix(q.key, addressQuotaSuffix):
			q.Each = 1
		}

		if q.Each > 0 {
			list = append(list, q.Usage)
		}
	}

	return list
}

// checkRoom returns an error unless the quotas have room for one more machine of a size.
func checkRoom(quotas []quota, s size) error {
	for _, u := range usagesOf(quotas, s) {
		if u.Limit >= 0 && u.Used+u.Each > u.Limit {
			return i18n.Errorf("%w: %s: %d of %d are used, a machine needs %d", errQuota, u.Name, u.Used, u.Limit,
				u.Each)
		}
	}
	return nil
}
