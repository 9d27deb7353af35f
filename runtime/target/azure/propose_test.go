//go:build unix

package azure

import (
	"fmt"
	"maps"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// logIn makes the stand-in the only az, and returns its folder.
func logIn(t *testing.T) string {
	t.Helper()
	dir := azuretest.CLI(t)
	t.Setenv("PATH", dir)
	t.Setenv("AZURE_DEFAULTS_LOCATION", "")
	return dir
}

func propose(t *testing.T, h *Handler, answers target.Answers) map[string]string {
	t.Helper()

	proposal, err := h.Propose(t.Context(), answers)
	if err != nil {
		t.Fatal(err)
	}

	p := map[string]string{}
	for _, s := range proposal.Settings {
		p[s.Key] = s.Value
	}

	return p
}

func TestPropose(t *testing.T) {
	dir := logIn(t)

	w := azuretest.New()
	h := handler(t, w)
	if diff := cmp.Diff(map[string]string{
		keyCredentials: "cli", keyTenant: azuretest.Tenant, keySubscription: azuretest.Subscription,
		keyLocation: "westeurope", keySize: "Standard_B2s", keyImage: "Debian:debian-13:13-gen2:0.20260101.10",
	}, propose(t, h, nil)); diff != "" {
		t.Error(diff)
	}

	for size, sku := range map[string]string{"standard_b2pls_v2": ":13-arm64:", "Standard_A2_v2": ":13:"} {
		p := propose(t, h, target.Answers{target.TopicSize: size, target.TopicSubscription: "development"})
		if err := h.Probe(t.Context(), p); err != nil || !strings.Contains(p[keyImage], sku) {
			t.Errorf("%s: %v, %v", size, p, err)
		}
	}

	if calls, err := os.ReadFile(filepath.Join(dir, "calls")); strings.Count(string(calls), "get-access-token") != 1 {
		t.Errorf("az was run for:\n%s%v", calls, err)
	}

	w.Put(t, azuretest.ID("shops", azuretest.Group, ""), object{"location": "northeurope"})
	if p := propose(t, h, nil); p[keyLocation] != "northeurope" {
		t.Errorf("with a group: %v", p)
	}

	t.Setenv("AZURE_DEFAULTS_LOCATION", "East US")
	if p := propose(t, h, nil); p[keyLocation] != "eastus" || w.Changes() != nil {
		t.Errorf("with a default of az: %v, after %v", p, w.Changes())
	}
}

func TestProposeWithWrongAnswers(t *testing.T) {
	logIn(t)

	for _, c := range []struct {
		topic          target.Topic
		answer, reason string
		choices        int
	}{
		{target.TopicSubscription, "Sales", "az does not know the subscription: Sales", 2},
		{target.TopicRegion, "europe", "no such location: europe", 3},
		{target.TopicSize, "Standard_B1ms", "not available in westeurope for this subscription", 6},
		{target.TopicImage, "debian", "neither an id nor publisher:offer:sku:version", 0},
		{target.TopicImage, "Debian:debian-12:12-arm64:latest", "has the architecture amd64", 0},
	} {
		p, err := handler(t, azuretest.New()).Propose(t.Context(), target.Answers{c.topic: c.answer})
		last := p.Questions[len(p.Questions)-1]
		if !strings.Contains(fmt.Sprint(err), c.reason) || last.Topic != c.topic || len(last.Choices) != c.choices {
			t.Errorf("%s: %+v, %v", c.answer, last, err)
		}
	}
}

func TestProposeWithoutLogin(t *testing.T) {
	dir := logIn(t)
	if err := exec.CommandContext(t.Context(), filepath.Join(dir, "az"), "logout").Run(); err != nil {
		t.Fatal(err)
	}

	for path, advice := range map[string]string{dir: "; run az login", t.TempDir(): "; install the Azure CLI first"} {
		t.Setenv("PATH", path)
		_, err := handler(t, azuretest.New()).Propose(t.Context(), nil)
		if target.ClassOf(err) != target.Credentials || !strings.Contains(err.Error(), advice) {
			t.Error(err)
		}
	}
}

// guest is a hypervisor with one machine.
type guest struct{ off bool }

func (g *guest) Boot([]byte) (cloudtest.Guest, error) { return g, nil }
func (g *guest) Admit([]cloudtest.Rule) error         { return nil }
func (g *guest) Running() bool                        { return !g.off }
func (g *guest) Stop() error {
	g.off = true
	return nil
}

func (g *guest) Start(bool) error {
	g.off = false
	return nil
}
func (g *guest) Console() string { return "login: " }
func (g *guest) Remove() error   { return nil }

func (g *guest) Addresses() (private, public netip.Addr) {
	return netip.MustParseAddr("10.0.0.4"), netip.MustParseAddr("203.0.113.4")
}

// A whole life from the login on needs the rights that the page lists, and all of them.
func TestRightsOfThePage(t *testing.T) {
	logIn(t)
	w := azuretest.New()
	g := &guest{}
	w.Hypervisor = g
	h := handler(t, w)
	ctx := t.Context()
	s := spec(propose(t, h, nil))
	maps.Copy(s.Properties, map[string]string{target.ConnectKey: "ssh", target.PortsKey: "80:80"})
	s.PublicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + strings.Repeat("A", 43)
	h.AddVolume(s.Properties, "data", 4)
	if log, err := h.Console(ctx, s); h.Probe(ctx, s.Properties) != nil || log != "" || err != nil {
		t.Fatalf("the console of no machine is %q, %v", log, err)
	}
	m := converge(t, w, s, target.Up)
	vm := azuretest.Sent[armcompute.VirtualMachine](t, w, m.ID)
	key := vm.Properties.OSProfile.LinuxConfiguration.SSH.PublicKeys[0]
	if log, err := h.Console(ctx, s); log != "login: " || err != nil || m.Address != "203.0.113.4" ||
		*key.KeyData != s.PublicKey {
		t.Errorf("the console is %q, %v; the address %s; the key %s", log, err, m.Address, *key.KeyData)
	}
	g.off = true
	if m, err := h.Observe(ctx, s); m.Phase != target.Stopped {
		t.Errorf("after it powered off, the machine is %s, %v", m.Phase, err)
	}
	converge(t, w, s, target.Up)
	down(t, w, s)
	kept, err := h.Leftovers(ctx, s.Properties, "")
	if err != nil || len(kept) != 1 || h.Remove(ctx, s.Properties, kept[0]) != nil {
		t.Fatalf("%+v, %v", kept, err)
	}
	down(t, w, s)

	for _, last := range []string{typeAddress, typeCard} { // machines that are removed before they are complete
		_, err := h.Create(ctx, s)
		for ; err == nil && w.IDs(last) == nil; w.Wait(resourcePause) {
			_, _, err = h.Advance(ctx, s, target.Machine{})
		}
		down(t, w, s)
		if err != nil || w.IDs("") != nil {
			t.Fatalf("%v; left are %v", err, w.IDs(""))
		}
	}
	if diff := cmp.Diff(documentedRights(t), w.Actions()); diff != "" {
		t.Errorf("the page (-) and the requests (+):\n%s", diff)
	}
}

func readPage(t *testing.T) []byte {
	t.Helper()
	page, err := os.ReadFile("../../../docs/targets/azure.md")
	if err != nil {
		t.Fatal(err)
	}
	return page
}

// The target of the page is the proposed one, and also serves an account with rights on one group.
func TestDocumentedTarget(t *testing.T) {
	logIn(t)
	_, text, _ := strings.Cut(string(readPage(t)), "```properties\n")
	text, _, _ = strings.Cut(text, "```")

	values := strings.NewReplacer("TENANT", azuretest.Tenant, "SUBSCRIPTION", azuretest.Subscription, "VERSION",
		"0.20260101.10")
	entries, err := javaprops.Decode(values.Replace(text))
	w := azuretest.New()

	p := map[string]string{}
	for _, e := range entries {
		p[e.Key] = e.Value
	}

	want := propose(t, handler(t, w), nil)
	want["handler"] = Name
	want[target.ConnectKey] = target.ConnectSSH
	if diff := cmp.Diff(want, p); diff != "" || err != nil {
		t.Fatal(diff, err)
	}

	shops(t, w, nil)
	w.OnlyGroup = "shops"
	p[keyGroup] = "shops"
	converge(t, w, spec(p), target.Up)
	down(t, w, spec(p))
	if len(w.IDs("")) != 3 {
		t.Errorf("there are %v", w.IDs(""))
	}
}

func documentedRights(t *testing.T) (list []string) {
	t.Helper()
	for _, match := range regexp.MustCompile(`"(Microsoft\.[^"]+)"`).FindAllSubmatch(readPage(t), -1) {
		list = append(list, string(match[1]))
	}
	slices.Sort(list)
	return list
}
