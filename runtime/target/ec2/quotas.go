package ec2

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// quotaCodes are the codes that Service Quotas has for the vCPUs of a family of sizes.
type quotaCodes struct{ onDemand, spot string }

// familyQuotas is keyed by the first letters of sizes (user guide, "On-Demand Instance quotas" and "Spot Instance
// quotas"). All other sizes share standardQuotas.
var familyQuotas = map[string]quotaCodes{
	"g": {"L-DB2E81BA", "L-3819A6DF"}, "vt": {"L-DB2E81BA", "L-3819A6DF"}, "p": {"L-417A185B", "L-7212CCBC"},
	"f": {"L-74FC7D96", "L-88CF9481"}, "x": {"L-7295265B", "L-E3A00192"}, "inf": {"L-1945791B", "L-B5D1601B"},
	"trn": {"L-2C3B7624", "L-6B0D517C"}, "dl": {"L-6E869C2A", "L-85EED4F7"},
	"u": {"L-43DA4232", ""}, "hpc": {"L-F7808C92", ""},
}

var standardQuotas = quotaCodes{"L-1216C47A", "L-34B43A08"}

// quotaCodeOf returns the code of the quota that a machine counts against. It returns "" if the size has no spot
// machines.
func quotaCodeOf(size string, spot bool) string {
	end := strings.IndexFunc(size+".", func(r rune) bool { return r < 'a' || r > 'z' })
	q := cmp.Or(familyQuotas[size[:end]], standardQuotas)

	if spot {
		return q.spot
	}

	return q.onDemand
}

// Usages returns how many vCPUs may run and how many do. For machines that may be either spot or on-demand, both quotas
// are added up.
func (h *Handler) Usages(ctx context.Context, properties map[string]string) ([]target.Usage, error) {
	c, err := h.openRetryingSession(ctx, "ask for the quota", target.Spec{Properties: properties})
	if err != nil {
		return nil, err
	}

	size, err := c.describeSize(ctx)
	if err != nil {
		return nil, c.classifyError(err)
	}

	running, err := c.listInstances(ctx, newFilter("instance-state-name", "pending", "running"))
	if err != nil {
		return nil, c.classifyError(err)
	}

	names := map[string]string{
		"true": i18n.Key("vCPUs, spot or on demand"),
		"only": i18n.Key("vCPUs of spot machines"),
	}

	u := target.Usage{Name: cmp.Or(names[c.spot], i18n.Key("vCPUs")), Each: size.cores}
	var accounts []string
	for _, spot := range map[string][]bool{"false": {false}, "true": {false, true}, "only": {true}}[c.spot] {
		code := quotaCodeOf(c.size, spot)
		if code == "" {
			continue
		}

		limit, account, err := c.readQuota(ctx, code)
		if err != nil {
			return nil, c.classifyError(err)
		}

		u.Limit += limit
		u.Used += usedCores(running, code)
		accounts = append(accounts, account)
	}

	u.Account = strings.Join(accounts, " ")
	return []target.Usage{u}, nil
}

// usedCores returns the number of vCPUs of the instances that count against a quota.
func usedCores(running []types.Instance, code string) (cores int) {
	for _, i := range running {
		if quotaCodeOf(string(i.InstanceType), isSpot(i)) == code && i.CpuOptions != nil {
			cores += int(aws.ToInt32(i.CpuOptions.CoreCount) * aws.ToInt32(i.CpuOptions.ThreadsPerCore))
		}
	}
	return cores
}

func isSpot(i types.Instance) bool { return i.InstanceLifecycle == types.InstanceLifecycleTypeSpot }

// readQuota returns the limit of a quota and its ARN, which contains the region and the account (API reference of
// Service Quotas).
func (c *session) readQuota(ctx context.Context, code string) (maximum int, name string, err error) {
	var out struct {
		Quota struct {
			Value       *float64 // missing after an error (API reference, ServiceQuota)
			ErrorReason struct{ ErrorCode, ErrorMessage string }
			QuotaArn    string
		}
	}

	s := service{"Service Quotas", "servicequotas", "servicequotas", "ServiceQuotasV20190624", c.region}
	err = c.callService(ctx, s, "GetServiceQuota", map[string]string{"ServiceCode": "ec2", "QuotaCode": code}, &out)
	if err != nil {
		return 0, "", err
	}

	if reason := out.Quota.ErrorReason; out.Quota.Value == nil {
		return 0, "", i18n.Errorf("the quota %s has no value: %s",
			code, cmp.Or(reason.ErrorMessage, reason.ErrorCode, "?"))
	}

	return int(*out.Quota.Value), out.Quota.QuotaArn, nil
}
