package azure

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		more []string
		want string // a part of the only severe finding; "" for none
	}{
		{nil, ""},
		{
			[]string{"azure.key.store.file", "keys.jks"},
			"azure.key.store.file was for the classic API, which Azure has withdrawn; use azure.tenant.id, " +
				"azure.client.id, azure.client.secret",
		},
		{[]string{"azure.create.deployment.template", "x"}, "use azure.vm.template, azure.vm.size"},
		{[]string{keySecret, ""}, "azure.client.secret is required, unless azure.credentials"},
		{[]string{keySecret, "", keyCredentials, "cli"}, ""},
		{[]string{keyCredentials, "browser"}, "must be one of cli, managed"},
		{[]string{keyImage, "debian"}, "publisher:offer:sku:version, not \"debian\""},
		{[]string{keyImage, "/subscriptions/s/resourceGroups/g/providers/Microsoft.Compute/images/i"}, ""},
		{[]string{keyPublic, "false"}, "can only be false with azure.network"},
		{[]string{keyPublic, "false", keyNetwork, "shop"}, ""},
		{[]string{keyUser, "Admin"}, "which Azure reserves"},
		{[]string{keyUser, "test"}, "which Azure reserves"},
		{[]string{keySystemSize, "5000"}, "at most 4095"},
		{[]string{target.AllowKey, "the office"}, "allow "},
		{[]string{keyVolumes, "data, data"}, "two volumes with the name \"data\""},
		{
			[]string{keyVolumes, "data", "azure.volume-size.data", "big"},
			"azure.volume-size.data must be a number of GB",
		},
	} {
		var severe []string
		for _, f := range handler(t, azuretest.New()).Check(properties(c.more...)) {
			if f.Severe {
				severe = append(severe, f.Key+" "+f.Text)
			}
		}

		if text := strings.Join(severe, "\n"); len(severe) > 1 ||
			(text == "") != (c.want == "") || !strings.Contains(text, c.want) {
			t.Errorf("%q: %s", c.more, text)
		}
	}
}

func TestExpenses(t *testing.T) {
	w := azuretest.New()
	w.Cores = 4
	h := handler(t, w)
	p := properties(keyVolumes, "data", "azure.volume-size.data", "50", "azure.volume-type.data", "Premium_LRS")

	want := []target.Part{
		{Kind: target.PartMachine, Name: "Standard_B2s", Place: "westeurope"},
		{Kind: target.PartVolume, Name: "StandardSSD_LRS", Place: "westeurope", GB: 32},
		{Kind: target.PartVolume, Name: "Premium_LRS", Place: "westeurope", GB: 64},
		{Kind: target.PartAddress, Name: "Standard", Place: "westeurope"},
	}

	if diff := cmp.Diff(want, h.Parts(p)); diff != "" {
		t.Error(diff)
	}

	if processor, err := h.Processor(t.Context(), properties(keySize, "Standard_B2pls_v2")); err != nil ||
		processor != "arm64" {
		t.Errorf("the processor is %q, %v", processor, err)
	}

	usages, err := h.Usages(t.Context(), p)
	const account = "00000000-0000-0000-0000-000000000001 westeurope"
	if diff := cmp.Diff([]target.Usage{
		{Account: account, Name: "Total Regional vCPUs", Limit: 4, Each: 2},
		{Account: account, Name: "Virtual Machines", Limit: 25000, Each: 1},
		{Account: account, Name: "Standard BS Family vCPUs", Limit: 10, Each: 2},
		{Account: account, Name: "Public IPv4 Addresses - Standard", Limit: 20, Each: 1},
	}, usages); err != nil || diff != "" {
		t.Error(err, diff)
	}

	for i := range 2 {
		s := spec(p)
		s.Key.Scope = fmt.Sprint("/vm", i)
		if _, err := target.Converge(t.Context(), h, s, target.Up, w.Options()); err != nil {
			t.Fatal(err)
		}
	}

	for _, c := range []struct {
		more   []string
		class  target.Class
		reason string
	}{
		{nil, target.Quota, "Total Regional vCPUs: 4 of 4 are used, a machine needs 2"},
		{
			[]string{keySize, "Standard_B1ms"},
			target.NotFound,
			"in westeurope for this subscription: Standard_B1ms; choose another",
		},
		{[]string{keySize, "Enormous"}, target.NotFound, "in westeurope: Enormous"},
	} {
		err := h.Probe(t.Context(), properties(c.more...))
		if target.ClassOf(err) != c.class || !strings.Contains(fmt.Sprint(err), c.reason) {
			t.Errorf("%q: %s, %v", c.more, target.ClassOf(err), err)
		}
	}

	empty := handler(t, azuretest.New())
	for _, c := range []struct {
		more   []string
		reason string
	}{
		{
			[]string{keyImage, "debian:debian-99:99:latest"},
			"the image does not exist in westeurope: debian:debian-99:99:latest",
		},
		{[]string{keyImage, "debian:debian-12:12:7"}, "the image does not exist"},
		{[]string{keyNetwork, "shop", keyGroup, "shops"}, "ResourceGroupNotFound"},
	} {
		if err := empty.Probe(t.Context(), properties(c.more...)); target.ClassOf(err) != target.NotFound ||
			!strings.Contains(fmt.Sprint(err), c.reason) {
			t.Errorf("%q: %s, %v", c.more, target.ClassOf(err), err)
		}
	}

	limited := azuretest.New()
	limited.OnlyGroup = "shops"
	if err := handler(t, limited).Probe(t.Context(), properties(keyGroup, "shops")); err != nil {
		t.Errorf("with rights on a group: %v", err)
	}

	if list, err := handler(t, limited).Usages(t.Context(), properties(keyGroup, "shops")); err == nil {
		t.Errorf("quotas that cannot be read are %+v", list)
	}

	if err := handler(t, limited).Probe(t.Context(), properties()); target.ClassOf(err) != target.Credentials {
		t.Errorf("without rights: %v", err)
	}
}
