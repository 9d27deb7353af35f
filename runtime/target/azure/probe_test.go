package azure

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

// Probe names what Azure would refuse after the address is paid for, also if a quota is exhausted as well.
func TestProbeSeesRefusals(t *testing.T) {
	const gen2, kind = "Debian:debian-12:12-gen2:latest", "azure.volume-type.a"
	own := azuretest.ID("shops", azuretest.Image, "own")
	for reason, more := range map[string][]string{
		"Standard_B2pls_v2 has the architecture arm64": {keySize, "Standard_B2pls_v2", keyImage, gen2},
		"boots images of the generation V2":            {keySize, "Standard_D2s_v6"},
		"needs a purchase plan":                        {keyImage, "vendor:appliance:paid:latest"},
		"is 20, and the image needs 30 GB":             {keySystemSize, "20"},
		"is 40, and the image needs 64 GB":             {keySystemSize, "40", keyImage, "RedHat:RHEL:9-lvm-gen2:latest"},
		"is 40, and the image needs 50 GB":             {keySystemSize, "40", keyImage, own},
		"the image is in another location":             {keyLocation, "eastus", keyImage, own},
		"Standard_B1s takes 2 volumes, not 3":          {keySize, "Standard_B1s", keyVolumes, "a, b, c"},
		"takes no premium storage":                     {keySize, "Standard_A2_v2", keyVolumes, "a", kind, "Premium_LRS"},
		"UltraSSD_LRS":                                 {keyVolumes, "a", kind, "UltraSSD_LRS"},
		"the security group open is in another": {
			keyLocation, "eastus", keyGroup, "shops", keySecurityGroup,
			"open",
		},
	} {
		w := azuretest.New()
		shops(t, w, nil)
		w.Put(t, own, object{"location": "westeurope", "properties": object{
			"hyperVGeneration": "V2", "storageProfile": object{"osDisk": object{"diskSizeGB": 50}},
		}})
		w.Cores = 0

		h := handler(t, w)
		p := properties(more...)
		if err := h.Probe(t.Context(), p); target.ClassOf(err) != target.Invalid ||
			!strings.Contains(err.Error(), reason) {
			t.Errorf("%s: %v", reason, err)
		}

		if _, err := target.Converge(t.Context(), h, spec(p), target.Up, w.Options()); err == nil {
			t.Errorf("%s: the fake accepts the machine", reason)
		}
	}
}

func TestNewSubscription(t *testing.T) {
	w := azuretest.New()
	w.Unregistered = "Microsoft.Network"

	const want = "not registered for Microsoft.Network; run az provider register"
	if err := handler(t, w).Probe(t.Context(), properties()); !strings.Contains(fmt.Sprint(err), want) {
		t.Error(err)
	}
}

func TestQuestionsOfAPlanAreRepeated(t *testing.T) {
	w := azuretest.New()
	shops(t, w, nil)

	throttle := false
	w.Intercept(func(r *http.Request) (*http.Response, error) {
		throttle = !throttle && r.URL.Host != azuretest.LoginHost
		if !throttle {
			return nil, nil
		}
		return azuretest.Refusal(r, http.StatusTooManyRequests, "TooManyRequests", "Wait.", "Retry-After-Ms", "1"), nil
	})

	h := handler(t, w)
	ctx := t.Context()
	p := properties(keyGroup, "shops", keySecurityGroup, "open", keyVolumes, "data", keyImage,
		"RedHat:RHEL:9-lvm-gen2:latest")
	second := func(_ any, err error) error { return err }
	for i, err := range []error{
		h.Probe(ctx, p), second(h.Usages(ctx, p)), second(h.Processor(ctx, p)), second(h.Review(ctx, spec(p))),
		second(h.Volumes(ctx, spec(p))), second(h.ReadParts(ctx, p)), second(h.List(ctx, p, "")),
		second(h.FetchPrices(ctx, p, h.Parts(p))),
	} {
		if err != nil {
			t.Errorf("question %d: %v", i, err)
		}
	}
}

func TestPrices(t *testing.T) {
	w := azuretest.New()
	h := handler(t, w)
	p := properties(keyImage, "RedHat:RHEL:9-lvm-gen2:latest", keyVolumes, "a, b, c",
		"azure.volume-size.a", "10", "azure.volume-size.b", "50", "azure.volume-type.b", "Premium_LRS",
		"azure.volume-type.c", "PremiumV2_LRS")
	if system := h.Parts(p)[1]; system.GB != 0 {
		t.Errorf("without a request, the disk of the system is %+v", system)
	}

	parts, err := h.ReadParts(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}

	prices, err := h.FetchPrices(t.Context(), p, parts)
	var got []string
	for _, part := range parts {
		price, known := prices.Of[part]
		got = append(got, fmt.Sprintf("%s %d %.3f %t", part.Name, part.GB, price*float64(max(part.GB, 1)), known))
	}

	if diff := cmp.Diff([]string{
		"Standard_B2s 0 0.048 true", "StandardSSD_LRS 64 4.800 true", "StandardSSD_LRS 16 1.200 true",
		"Premium_LRS 64 11.200 true", "PremiumV2_LRS 4 0.000 false", "Standard 0 0.005 true",
	}, got); diff != "" || err != nil || prices.Currency != "USD" {
		t.Error(diff, err, prices.Currency)
	}

	w.Intercept(func(r *http.Request) (*http.Response, error) {
		if strings.Contains(r.URL.RawQuery, "armSkuName") {
			return nil, nil
		}
		return azuretest.Refusal(r, http.StatusBadGateway, "", ""), nil
	})

	if prices, err := h.FetchPrices(t.Context(), p, parts); err == nil || len(prices.Of) != 1 {
		t.Errorf("after a failure: %+v, %v", prices, err)
	}
}

func TestSizeOfTheSystemDisk(t *testing.T) {
	w := azuretest.New()
	s := spec(properties(keySystemSize, "100"))
	vm := azuretest.Sent[armcompute.VirtualMachine](t, w, converge(t, w, s, target.Up).ID)
	gb, part := *vm.Properties.StorageProfile.OSDisk.DiskSizeGB, handler(t, w).Parts(s.Properties)[1]
	if gb != 100 ||
		part.GB != 128 {
		t.Errorf("%d GB, charged as %+v", gb, part)
	}
}
