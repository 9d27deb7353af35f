//go:build e2e

package ec2_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// A machine costs its size, its system disk, its volumes and its address.
func TestPrices(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	h := newHandler(t)
	properties := a.with("connect", "ssh", "ec2.use-block-storage", "data", "ec2.ebs-snapshot-id.data", "snap-1")

	want := map[target.Part]float64{
		{Kind: target.PartMachine, Name: "t3.small", Place: "eu-west-1"}:        0.0228,
		{Kind: target.PartVolume, Name: "gp3", Place: "eu-west-1", GB: 8}:       0.088,
		{Kind: target.PartVolume, Name: "standard", Place: "eu-west-1", GB: 10}: 0.055,
		{Kind: target.PartAddress, Name: "public", Place: "eu-west-1"}:          0.005,
	}

	parts, err := h.ReadParts(t.Context(), properties)
	if err != nil {
		t.Fatal(err)
	}

	a.Set(t, set{"Throttled": 2})
	got, err := h.FetchPrices(t.Context(), properties, parts)
	if err != nil || got.Currency != "USD" || !maps.Equal(got.Of, want) {
		t.Errorf("%+v, %v", got, err)
	}

	parts = slices.Insert(parts, 0, target.Part{Kind: target.PartMachine, Name: "c5.large", Place: "eu-west-1"})
	got, err = h.FetchPrices(t.Context(), properties, parts)
	wants(t, err, target.NotFound, "price of the machine c5.large")
	if !maps.Equal(got.Of, want) {
		t.Errorf("beside an unknown price: %+v", got)
	}

	a.Set(t, set{"Denied": []string{"pricing:GetProducts", "servicequotas:GetServiceQuota"}})
	_, err = h.FetchPrices(t.Context(), properties, parts)
	wants(t, err, target.Credentials, "pricing:GetProducts")
	_, err = h.Usages(t.Context(), properties)
	wants(t, err, target.Credentials, "servicequotas:GetServiceQuota")
}

func TestAQuotaWithoutAValueIsUnknown(t *testing.T) {
	t.Parallel()
	got, err := newHandler(t).Usages(t.Context(), newAccount(t, set{"VCPUs": -1}).with())
	if err == nil || !strings.Contains(err.Error(), "not available") {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestQuotaOfSpotMachines(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"VCPUs": 6, "Spot": 10})
	for scope, spot := range map[string]string{"/a": "only", "/b": "only", "/c": "false"} {
		up(t, spec(scope, a.with("ec2.spot", spot)))
	}

	for spot, want := range map[string][2]int{"false": {2, 6}, "only": {4, 10}, "true": {6, 16}} {
		got, err := newHandler(t).Usages(t.Context(), a.with("ec2.spot", spot))
		if err != nil || [2]int{got[0].Used, got[0].Limit} != want {
			t.Errorf("ec2.spot = %s: %+v, %v", spot, got, err)
		}
	}
}

// The calls of a plan are repeated when they are throttled, but not for ever.
func TestThrottledPlan(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	h := newHandler(t)
	ctx := t.Context()
	s := spec("/vm", a.with("connect", "ssh", "ec2.use-block-storage", "data"))
	for name, call := range map[string]func() error{
		"Probe": func() error { return h.Probe(ctx, s.Properties) },
		"Review": func() error {
			_, err := h.Review(ctx, s)
			return err
		},
		"Volumes": func() error {
			_, err := h.Volumes(ctx, s)
			return err
		},
		"Usages": func() error {
			_, err := h.Usages(ctx, s.Properties)
			return err
		},
		"ReadParts": func() error {
			_, err := h.ReadParts(ctx, s.Properties)
			return err
		},
		"Processor": func() error {
			_, err := h.Processor(ctx, s.Properties)
			return err
		},
		"List": func() error {
			_, err := h.List(ctx, s.Properties, "")
			return err
		},
	} {
		a.Set(t, set{"Throttled": 3})
		if call() != nil {
			t.Errorf("%s was not repeated", name)
		}
	}

	a.Set(t, set{"Throttled": 100})
	wants(t, h.Probe(ctx, s.Properties), target.Throttled, "Request limit exceeded")
}

// Volumes get sizes that Amazon accepts, and the plan refuses the others.
func TestSizesOfDisks(t *testing.T) {
	t.Parallel()

	service := newAccount(t, nil).Account
	h := newHandler(t)
	for keys, want := range map[string][]int{
		"ec2.ebs-snapshot-id.data snap-1": {8, 10}, "ec2.ebs-snapshot-id.data snap-1 ec2.ebs-size.data 12": {8, 12},
		"ec2.ebs-type.data st1": {8, 125}, "ec2.ebs-type.data io2": {8, 4}, "ec2.system-disk-size 20": {20, 2},
	} {
		a := accountOf(t, nil, service)
		s := spec("/db", a.with(strings.Fields("ec2.use-block-storage data "+keys)...))
		up(t, s)

		parts, err := h.ReadParts(t.Context(), s.Properties)
		if err := errors.Join(err, h.Probe(t.Context(), s.Properties)); err != nil {
			t.Fatal(keys, err)
		}

		v := a.View(t).Volumes
		if v[0].Size != want[0] || v[1].Size != want[1] || parts[1].GB != want[0] || parts[2].GB != want[1] {
			t.Errorf("%s: %+v, priced as %+v", keys, v, parts)
		}
	}

	a := accountOf(t, nil, service)
	for keys, words := range map[string]string{
		"ec2.ebs-type.data st1 ec2.ebs-size.data 2":           "ec2.ebs-size.data must be from 125 to 16384",
		"ec2.ebs-size.data 2000":                              "from 1 to 1024 for the type standard",
		"ec2.ebs-snapshot-id.data snap-1 ec2.ebs-size.data 2": "the snapshot snap-1 has 10 GB",
	} {
		s := spec("/db", a.with(strings.Fields("ec2.use-block-storage data "+keys)...))
		wants(t, h.Probe(t.Context(), s.Properties), target.Invalid, words)
		_, err := h.Volumes(t.Context(), s)
		wants(t, err, target.Invalid, words)
	}

	wants(t, h.Probe(t.Context(), a.with("ec2.system-disk-size", "4")), target.Invalid, "the image has 8 GB")
	missing := a.with("ec2.use-block-storage", "data", "ec2.ebs-snapshot-id.data", "snap-9")
	wants(t, h.Probe(t.Context(), missing), target.NotFound, "snap-9")
}
