package ec2

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func TestCheck(t *testing.T) {
	t.Parallel()

	valid := map[string]string{
		"ec2.endpoint":             "ec2.eu-west-1.amazonaws.com",
		"ec2.profile":              "default",
		"ec2.ami":                  "ami-1",
		"ec2.instance.type":        "t3.small",
		"ec2.use-block-storage":    "data, logs",
		"ec2.ebs-mount-point.logs": "/dev/sdg",
		"ec2.ebs-snapshot-id.logs": "logs",
		"ec2.elastic.ip":           "198.51.100.1",
	}

	h := New(nil)
	if found := h.Check(valid); len(found) > 0 {
		t.Errorf("valid properties: %+v", found)
	}

	want := []target.Part{
		{Kind: target.PartMachine, Name: "t3.small", Place: "eu-west-1"},
		{Kind: target.PartVolume, Name: "gp3", Place: "eu-west-1"},
		{Kind: target.PartVolume, Name: "standard", Place: "eu-west-1", GB: 2},
		{Kind: target.PartVolume, Name: "standard", Place: "eu-west-1", GB: 2},
		{Kind: target.PartAddress, Name: "elastic", Place: "eu-west-1"},
	}

	if got := h.Parts(valid); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}

	for _, c := range []struct{ key, value, problem, words string }{
		{"ec2.endpoint", "http://127.0.0.1:1", "ec2.region", "does not name the region"},
		{"ec2.endpoint", "", "ec2.region", "unless ec2.endpoint"},
		{"ec2.system-disk-size", "0", "ec2.system-disk-size", "at least 1"},
		{"ec2.profile", "", "ec2.access.key", "unless ec2.profile"},
		{"ec2.ebs-mount-point.logs", "", "ec2.ebs-mount-point.logs", "which the volume data has"},
		{"ec2.ebs-snapshot-id.logs", "", "ec2.ebs-snapshot-id.logs", "must differ"},
		{"ec2.ebs-size.data", "-1", "ec2.ebs-size.data", "GB"},
		{"ec2.use-block-storage", "a b", "ec2.use-block-storage", "letters"},
		{"ec2.spot", "maybe", "ec2.spot", "one of"},
	} {
		before := valid[c.key]

		valid[c.key] = c.value
		found := h.Check(valid)
		if !slices.ContainsFunc(found, func(f target.Finding) bool {
			return f.Key == c.problem && f.Severe && strings.Contains(f.Text, c.words)
		}) {
			t.Errorf("%s = %q: %+v", c.key, c.value, found)
		}

		valid[c.key] = before
	}
}

func TestQuotaOfASize(t *testing.T) {
	t.Parallel()

	for size, want := range map[string]string{
		"t3.small": standardQuotas.onDemand, "m7i-flex.large": standardQuotas.onDemand, "g5.xlarge": "L-DB2E81BA",
		"p4d.24xlarge": "L-417A185B", "u-6tb1.metal": "L-43DA4232",
		"x2idn.16xlarge": "L-7295265B", "inf2.xlarge": "L-1945791B", "vt1.3xlarge": "L-DB2E81BA",
		"f1.2xlarge": "L-74FC7D96", "": standardQuotas.onDemand,
	} {
		if got := quotaCodeOf(size, false); got != want {
			t.Errorf("%s counts for %s, want %s", size, got, want)
		}
	}
}
