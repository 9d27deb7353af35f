//go:build e2e

package vsphere_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/vmware/govmomi/find"
	sdk "github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/roboconf/workbench/e2e/vspheretest"
	"github.com/roboconf/workbench/runtime/target"
)

// setGovc replaces all variables of govc.
func setGovc(t *testing.T, pairs ...string) {
	for _, name := range []string{"URL", "USERNAME", "PASSWORD", "INSECURE", "DATACENTER", "CLUSTER", "DATASTORE"} {
		t.Setenv("GOVC_"+name, "")
	}

	for i := 0; i < len(pairs); i += 2 {
		t.Setenv("GOVC_"+pairs[i], pairs[i+1])
	}
}

func (v *vcenter) setLogin(t *testing.T, more ...string) {
	login := []string{"URL", v.URL, "USERNAME", vspheretest.User, "PASSWORD", vspheretest.Password, "INSECURE", "1"}
	setGovc(t, append(login, more...)...)
}

func propertiesOf(p target.Proposal) map[string]string {
	properties := map[string]string{}
	for _, s := range p.Settings {
		properties[s.Key] = s.Value
	}
	return properties
}

// questions returns the questions from one on, as "topic=value[choice|choice]".
func questions(p target.Proposal, from int) string {
	var all []string
	for _, q := range p.Questions[min(from, len(p.Questions)):] {
		var choices []string
		for _, c := range q.Choices {
			choices = append(choices, c.Value)
		}
		all = append(all, fmt.Sprintf("%s=%s[%s]", q.Topic, q.Value, strings.Join(choices, "|")))
	}

	return strings.Join(all, " ")
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestProposalFromTheLoginAlone(t *testing.T) {
	v := start(t, true)
	v.Original().Config.Template = true

	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte(vspheretest.Password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	host := strings.TrimPrefix(v.URL, "https://")
	for _, variables := range [][]string{
		{"URL", "roboconf:right@" + host}, {"URL", v.URL + "/", "USERNAME", "roboconf", "PASSWORD", file},
	} {
		setGovc(t, append(variables, "INSECURE", "true", "DATASTORE", "/DC0/datastore/LocalDS_0")...)

		h := v.handler(t)
		p, err := h.Propose(t.Context(), nil)
		want := v.with(keyURL, v.URL+"/sdk", keyMemory, "2048", keyDatastore, "LocalDS_0")
		if got := propertiesOf(p); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("%q: %v, %v", variables, got, err)
		}

		for _, s := range p.Settings {
			if s.Secret != (s.Key == keyPassword) {
				t.Errorf("%s is secret: %t", s.Key, s.Secret)
			}
		}

		if detail := p.Questions[5].Choices[0].Detail; detail != "Debian GNU/Linux 12 (64-bit), 1 vCPU, 32 MiB" {
			t.Errorf("the template is described as %q", detail)
		}

		if err := h.Probe(t.Context(), propertiesOf(p)); err != nil {
			t.Error(err)
		}
	}
}

func TestProposalWithoutAUsableLogin(t *testing.T) {
	v := start(t, true)
	endpoint := "endpoint=" + v.URL + "/sdk[] "
	for _, c := range []struct {
		variables     []string
		answers       target.Answers
		want, refusal string
	}{
		{nil, nil, "endpoint=[] user=[] password=[]", ""},
		{
			[]string{"URL", "me:mine@vcenter.example.org"},
			target.Answers{target.TopicEndpoint: v.URL},
			endpoint + "user=[] password=[]", "",
		},
		{
			[]string{"URL", v.URL, "USERNAME", "me", "PASSWORD", "mine"},
			target.Answers{target.TopicUser: "you"},
			endpoint + "user=you[] password=[]", "",
		},
		{[]string{"URL", "ftp://me:mine@host"}, nil, "endpoint=[]", "GOVC_URL: the address of vCenter must be"},
		{nil, target.Answers{target.TopicEndpoint: "me@host"}, "endpoint=me@host[]", "must not contain an account"},
		{
			[]string{"URL", v.URL, "USERNAME", "roboconf", "PASSWORD", "right"},
			nil,
			strings.TrimSpace(endpoint), "GOVC_INSECURE=true",
		},
		{
			[]string{"INSECURE", "1"},
			target.Answers{target.TopicEndpoint: v.URL, target.TopicUser: "roboconf", target.TopicPassword: "mine"},
			endpoint + "user=roboconf[] password=mine[]", "check the password",
		},
	} {
		setGovc(t, c.variables...)
		p, err := v.handler(t).Propose(t.Context(), c.answers)
		text := fmt.Sprint(err)
		if got := questions(p, 0); got != c.want || (err == nil) != (c.refusal == "") ||
			!strings.Contains(text, c.refusal) || strings.Contains(text, "mine") {
			t.Errorf("%q, %v: %s, %v", c.variables, c.answers, got, err)
		}
	}
}

// addInventory adds a data center and a cluster, both in folders, two templates and a machine of ours.
func (v *vcenter) addInventory(t *testing.T) {
	ctx := t.Context()
	finder := find.NewFinder(v.admin)
	must(must(sdk.NewRootFolder(v.admin).CreateFolder(ctx, "Europe")).CreateDatacenter(ctx, "Paris"))
	labs := must(must(finder.Folder(ctx, "/DC0/host")).CreateFolder(ctx, "labs"))
	must(labs.CreateCluster(ctx, "Test", types.ClusterConfigSpecEx{}))

	linux := must(must(finder.Folder(ctx, "/DC0/vm")).CreateFolder(ctx, "Linux"))
	v.Original().Config.GuestId = "otherGuest"
	for _, name := range []string{"alma-9", "debian-12"} {
		copied := types.VirtualMachineCloneSpec{Template: true, Config: &types.VirtualMachineConfigSpec{MemoryMB: 4096}}
		v.wait(t, must(sdk.NewVirtualMachine(v.admin, v.Original().Self).Clone(ctx, linux, name, copied)).Reference())
	}

	must(v.handler(t).Create(ctx, spec(v.properties)))
}

func TestChoicesComeFromTheInventory(t *testing.T) {
	v := start(t, true)
	v.setLogin(t)

	const machine = vspheretest.Template
	if p, err := v.handler(t).Propose(t.Context(), nil); err != nil || questions(p, 5) != "image=["+machine+"]" {
		t.Errorf("a machine is no default: %s, %v", questions(p, 5), err)
	}

	v.addInventory(t)

	const centers, clusters = "[DC0|Europe/Paris]", "[DC0_C0|labs/Test]"
	const images = "[Linux/debian-12|Linux/alma-9|" + machine + "]"
	const first = "datacenter=DC0" + centers + " cluster="
	for _, c := range []struct {
		variables                  []string
		datacenter, cluster, image string
		want, refusal              string
	}{
		{want: "datacenter=" + centers},
		{datacenter: "DC0", want: first + clusters + " image=Linux/debian-12" + images},
		{
			variables: []string{"DATACENTER", "/DC0", "CLUSTER", "Test"}, image: "alma-9",
			want: first + "labs/Test" + clusters + " image=alma-9" + images,
		},
		{
			datacenter: "DC0", cluster: "DC0_C0/Resources", image: "none",
			want: first + "DC0_C0/Resources" + clusters + " image=none" + images, refusal: `there is no "none"`,
		},
		{datacenter: "DC0", cluster: "labs", want: first + "labs" + clusters, refusal: `there is no "DC0/host/labs"`},
		{datacenter: "Rome", want: "datacenter=Rome" + centers, refusal: `there is no "Rome"`},
		{
			variables: []string{"DATACENTER", "Paris", "CLUSTER", "Test"},
			want:      "datacenter=Europe/Paris" + centers + " cluster=[]", refusal: "sees no cluster",
		},
	} {
		v.setLogin(t, c.variables...)
		p, err := v.handler(t).Propose(t.Context(), target.Answers{
			target.TopicDatacenter: c.datacenter, target.TopicCluster: c.cluster, target.TopicImage: c.image,
		})
		if got := questions(p, 3); got != c.want || (err == nil) != (c.refusal == "") ||
			!strings.Contains(fmt.Sprint(err), c.refusal) || propertiesOf(p)[keyMemory] != "" {
			t.Errorf("%+v:\n%s, %v", c, got, err)
		}
	}
}

func TestASingleHostIsRefused(t *testing.T) {
	v := start(t, true)
	v.Map().Get(vim25.ServiceInstance).(*simulator.ServiceInstance).Content.About.ApiType = "HostAgent"
	v.setLogin(t)

	_, proposed := v.handler(t).Propose(t.Context(), nil)
	for _, err := range []error{proposed, v.handler(t).Probe(t.Context(), v.properties)} {
		if !strings.Contains(fmt.Sprint(err), "give the address of its vCenter") {
			t.Error(err)
		}
	}
}
