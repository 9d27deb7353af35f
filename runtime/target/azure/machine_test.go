package azure

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/resources/armresources"
	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/internal/javaprops"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

func converge(t *testing.T, w *world, s target.Spec, goal target.Goal) target.Machine {
	t.Helper()
	m, err := target.Converge(t.Context(), handler(t, w), s, goal, w.options())
	if err != nil {
		t.Fatalf("%s: %v", s, err)
	}
	return m
}

// The metadata service gets a token, for the agent, and nothing that may have a password.
func TestUserDataForTheAgent(t *testing.T) {
	for text, shared := range map[string]bool{userdata.Join{URL: "https://manager:28568"}.Format(): true, "password = secret\n": false} {
		w, s := newWorld(), spec(properties())
		s.UserData = text
		p := w.all[strings.ToLower(converge(t, w, s, target.Up).ID)].body.(armcompute.VirtualMachine).Properties
		if (p.UserData != nil) != shared || shared && *p.UserData != *p.OSProfile.CustomData {
			t.Errorf("%q: the service has %v", text, p.UserData)
		}
	}
}

// The requests of a whole life. Each resource is made by one request, and Azure removes what belongs to the machine.
func TestRequests(t *testing.T) {
	w := newWorld()
	s := spec(properties(keyVolumes, "data"))
	if m := converge(t, w, s, target.Up); m.Address != "192.0.2.7" {
		t.Errorf("the address is %q", m.Address)
	}
	converge(t, w, s, target.Gone)
	name := nameOf(s.Key)
	disk := name[:strings.LastIndex(name, "-")+1]
	var got []string
	for _, call := range w.calls {
		call = strings.ReplaceAll(call, name, "NAME")
		if i := strings.Index(call, disk); i >= 0 {
			call = call[:i] + "DISK"
		}
		got = append(got, strings.Replace(call, "/subscriptions/"+subscription+"/", "", 1))
	}
	if diff := cmp.Diff([]string{
		"PUT resourcegroups/rbc-lamp",
		"PUT resourceGroups/rbc-lamp/providers/Microsoft.Network/publicIPAddresses/NAME",
		"PUT resourceGroups/rbc-lamp/providers/Microsoft.Network/virtualNetworks/rbc-network",
		"PUT resourceGroups/rbc-lamp/providers/Microsoft.Network/networkInterfaces/NAME",
		"PUT resourceGroups/rbc-lamp/providers/Microsoft.Compute/disks/DISK",
		"PUT resourceGroups/rbc-lamp/providers/Microsoft.Compute/virtualMachines/NAME",
		"DELETE resourceGroups/rbc-lamp/providers/Microsoft.Compute/virtualMachines/NAME",
	}, got); diff != "" {
		t.Error(diff)
	}
}

// TG-120: the manager dies before each change of a whole life; another one goes on, or removes what there is.
func TestDeadManager(t *testing.T) {
	s := spec(properties(keyVolumes, "data", "azure.delete-volume-on-termination.data", "true"))
	for _, c := range []struct {
		name          string
		before        []target.Goal
		during, after target.Goal
		changes       int
	}{
		{"created, then running", nil, target.Up, target.Up, 6},
		{"created, then gone", nil, target.Up, target.Gone, 6},
		{"destroyed, then gone", []target.Goal{target.Up}, target.Gone, target.Gone, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			for n := 0; ; n++ {
				w := newWorld()
				for _, goal := range c.before {
					converge(t, w, s, goal)
				}
				died := w.dying(t, n, func(h *Handler) error {
					_, err := target.Converge(t.Context(), h, s, c.during, w.options())
					return err
				})
				m := converge(t, w, s, c.after)
				if all := w.in("rbc-lamp", typeMachine); c.after == target.Up && (m.Phase != target.Running || len(all) != 1 || len(w.in("rbc-lamp", typeDisk)) != 2) {
					t.Errorf("before change %d: %s, %d machines, %v", n, m.Phase, len(all), w.left(t))
				}
				converge(t, w, s, target.Gone)
				if left := w.left(t); len(left) != 0 {
					t.Errorf("before change %d: left are %v", n, left)
				}
				if !died {
					if n != c.changes {
						t.Errorf("there were %d changes instead of %d", n, c.changes)
					}
					return
				}
			}
		})
	}
}

// Two managers that do not know of each other make one machine.
func TestTwoManagers(t *testing.T) {
	for range 20 {
		w, s := newWorld(), spec(properties(keyVolumes, "data"))
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() {
				if m, err := target.Converge(t.Context(), handler(t, w), s, target.Up, w.options()); err != nil || m.Phase != target.Running {
					t.Errorf("%s, %v", m.Phase, err)
				}
			})
		}
		both.Wait()
		if n := len(w.in("rbc-lamp", typeMachine)); n != 1 {
			t.Errorf("there are %d machines", n)
		}
	}
}

// TG-143: a volume that is kept serves the next machine of the instance. What no machine uses can be removed, the group last.
func TestLeftovers(t *testing.T) {
	w := newWorld()
	h, p := handler(t, w), properties(keyVolumes, "data")
	first, second := spec(p), spec(p)
	second.Key.Gen = 2
	converge(t, w, first, target.Up)
	if list, err := h.Leftovers(t.Context(), p, "d"); err != nil || len(list) != 0 {
		t.Errorf("beside a machine: %+v, %v", list, err)
	}
	converge(t, w, first, target.Gone)
	converge(t, w, second, target.Up)
	if disks := w.in("rbc-lamp", typeDisk); len(disks) != 2 {
		t.Errorf("%d disks instead of the system and the volume", len(disks))
	}
	converge(t, w, second, target.Gone)

	if list, err := h.Leftovers(t.Context(), p, "another"); err != nil || len(list) != 0 {
		t.Errorf("for another domain: %+v, %v", list, err)
	}
	list, err := h.Leftovers(t.Context(), p, "d")
	if err != nil || len(list) != 2 || list[0].Kind != "volume" || !list[0].Kept || list[0].Key != first.Key || list[1].Kind != "resource group" {
		t.Fatalf("%+v, %v", list, err)
	}
	if err := h.Remove(t.Context(), p, list[1]); target.ClassOf(err) != target.Conflict {
		t.Errorf("a group with a volume is removed: %v", err)
	}
	for _, l := range list {
		for range 2 {
			if err := h.Remove(t.Context(), p, l); err != nil {
				t.Error(err)
			}
			w.wait(takes[typeMachine])
		}
	}
	if len(w.all) != 0 {
		t.Errorf("left: %v", w.all)
	}
}

// TG-150: a disk that was detached is reported.
func TestDetachedDisk(t *testing.T) {
	w, s := newWorld(), spec(properties(keyVolumes, "data"))
	vm := w.all[strings.ToLower(converge(t, w, s, target.Up).ID)].body.(armcompute.VirtualMachine)
	if list, err := handler(t, w).Compare(t.Context(), s); err != nil || len(list) != 0 {
		t.Errorf("nobody changed the machine: %+v, %v", list, err)
	}
	vm.Properties.StorageProfile.DataDisks = nil
	if list, err := handler(t, w).Compare(t.Context(), s); err != nil || len(list) != 1 || list[0].Has != "detached" {
		t.Errorf("%+v, %v", list, err)
	}
}

// A group of the user can hold other things, which nothing here removes.
func TestGroupOfTheUser(t *testing.T) {
	w := newWorld()
	w.all[strings.ToLower(idOf("shops", typeGroup, ""))] = &resource{id: idOf("shops", typeGroup, ""), group: "shops", kind: typeGroup, body: armresources.ResourceGroup{}, state: succeeded}
	if _, no := w.put("shops", typeNetwork, "shop", armnetwork.VirtualNetwork{Properties: &armnetwork.VirtualNetworkPropertiesFormat{
		Subnets: []*armnetwork.Subnet{{Name: to.Ptr("web")}},
	}}); no != nil {
		t.Fatal(no)
	}
	w.wait(takes[typeNetwork])
	h, p := handler(t, w), properties(keyGroup, "shops", keyNetwork, "shop", keySubnet, "web", keySecurityGroup, "open")
	if err := h.Probe(t.Context(), p); err != nil {
		t.Error(err)
	}
	p[keySubnet] = "db"
	if err := h.Probe(t.Context(), p); target.ClassOf(err) != target.NotFound {
		t.Errorf("without the subnet: %v", err)
	}
	s := spec(p)
	if m := converge(t, w, s, target.Up); m.Address != "10.80.0.4" {
		t.Errorf("without a public address, the address is %q", m.Address)
	}
	if list, err := h.Compare(t.Context(), s); err != nil || len(list) != 0 {
		t.Errorf("nobody changed the machine: %+v, %v", list, err)
	}
	s.Properties = properties(keyGroup, "shops", keyNetwork, "shop", keySize, "Standard_B4ms")
	want := []target.Difference{
		{What: "size", Want: "Standard_B4ms", Has: "Standard_B2s"},
		{What: "security group", Has: idOf("shops", typeSecurityGroup, "open")},
	}
	if list, err := h.Compare(t.Context(), s); err != nil || cmp.Diff(want, list) != "" {
		t.Errorf("%+v, %v", list, err)
	}
	converge(t, w, s, target.Gone)
	if list, err := h.Leftovers(t.Context(), p, ""); err != nil || len(list) != 0 || len(w.all) != 2 {
		t.Errorf("%+v, %v; there are %v", list, err, w.all)
	}
}

// The states are those of "States and billing status of Azure Virtual Machines".
func TestPhases(t *testing.T) {
	for _, c := range []struct {
		state, power, status, message string
		phase                         target.Phase
		reason                        string
	}{
		{"Creating", "", "", "", target.Creating, ""},
		{"Creating", "running", "", "", target.Creating, ""},
		{"Succeeded", "running", "", "", target.Running, ""},
		{"Updating", "running", "", "", target.Running, ""},
		{"Succeeded", "deallocated", "", "", target.Stopped, ""},
		{"Deleting", "running", "", "", target.Deleting, ""},
		{"Succeeded", "", "", "", target.Unknown, ""},
		{"Failed", "", "ProvisioningState/failed/AllocationFailed", "We do not have sufficient capacity.", target.Failing, "AllocationFailed: We do not have sufficient capacity."},
		{"Failed", "running", "ProvisioningState/failed/OSProvisioningTimedOut", "", target.Failing, "OSProvisioningTimedOut: "},
		{"Failed", "deallocated", "ProvisioningState/failed/AllocationFailed", "Full.", target.Stopped, "AllocationFailed: Full."},
		{"Failed", "running", "ProvisioningState/failed/VMExtensionProvisioningError", "", target.Running, ""},
	} {
		view := &armcompute.VirtualMachineInstanceView{}
		if c.power != "" {
			view.Statuses = append(view.Statuses, &armcompute.InstanceViewStatus{Code: to.Ptr("PowerState/" + c.power)})
		}
		if c.status != "" {
			view.Statuses = append(view.Statuses, &armcompute.InstanceViewStatus{Code: &c.status, Message: &c.message})
		}
		phase, reason := phaseOf(&armcompute.VirtualMachine{Properties: &armcompute.VirtualMachineProperties{ProvisioningState: &c.state, InstanceView: view}})
		if phase != c.phase || reason != c.reason {
			t.Errorf("%+v: %s, %q", c, phase, reason)
		}
	}
}

// The target of docs/clouds/azure.md, with the account of the tests.
func TestDocumentedTarget(t *testing.T) {
	page, err := os.ReadFile("../../../docs/clouds/azure.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "<<END\n")
	text, _, _ = strings.Cut(text, "END\n")
	text = strings.NewReplacer("$(az account show --query id --output tsv)", subscription, "IMAGE", "/subscriptions/s/images/i").Replace(text)
	entries, err := javaprops.Decode(text)
	if err != nil || len(entries) < 5 {
		t.Fatal(entries, err)
	}
	p := map[string]string{keyTenant: "tenant", keyClient: "client", keySecret: "secret"}
	for _, e := range entries {
		if e.Key != keyCredentials {
			p[e.Key] = e.Value
		}
	}
	if list := handler(t, newWorld()).Check(p); len(list) != 0 {
		t.Errorf("%+v", list)
	}
	w := newWorld()
	converge(t, w, spec(p), target.Up)
}

// TG-112: a group that the services do not know yet is waited for, at each step.
func TestLateGroup(t *testing.T) {
	w, late := newWorld(), map[string]bool{}
	w.refusing(func(r *http.Request) (*http.Response, error) {
		if r.Method != http.MethodPut || !strings.Contains(r.URL.Path, "/providers/") || late[r.URL.Path] {
			return nil, nil
		}
		late[r.URL.Path] = true
		return answer(r, http.StatusNotFound, noGroup.code, "The group could not be found."), nil
	})
	converge(t, w, spec(properties(keyVolumes, "data")), target.Up)
}

// TG-22: two environments that name the same disk get one each, and find it again.
func TestOneNameInTwoEnvironments(t *testing.T) {
	w := newWorld()
	for gen := range 2 {
		for _, environment := range []string{"production", "staging"} {
			s := spec(properties(keyVolumes, "data", "azure.volume-name.data", "shop"))
			s.Key.Domain, s.Key.Gen, s.Origin.Environment = environment, gen, environment
			converge(t, w, s, target.Up)
			if list, err := handler(t, w).Compare(t.Context(), s); err != nil || len(list) != 0 {
				t.Errorf("%s differs: %+v, %v", environment, list, err)
			}
			converge(t, w, s, target.Gone)
		}
	}
	w.wait(takes[typeMachine])
	if left := w.left(t); len(left) != 2 {
		t.Errorf("left are %v", left)
	}
}

// TG-143: what has only the name of one of our resources is not removed.
func TestResourcesWithoutTagsStay(t *testing.T) {
	w, s := newWorld(), spec(properties(keyVolumes, "data", "azure.volume-name.data", "mine", "azure.delete-volume-on-termination.data", "true"))
	if _, err := handler(t, w).Create(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	w.put("rbc-lamp", typeDisk, "mine", armcompute.Disk{Properties: &armcompute.DiskProperties{}})
	converge(t, w, s, target.Up)
	converge(t, w, s, target.Gone)
	w.put("rbc-lamp", typeAddress, nameOf(s.Key), armnetwork.PublicIPAddress{Properties: &armnetwork.PublicIPAddressPropertiesFormat{}})
	if err := handler(t, w).Destroy(t.Context(), s); !errors.Is(err, errForeign) {
		t.Errorf("destroy: %v", err)
	}
	w.wait(takes[typeMachine])
	if left := w.left(t); len(left) != 2 {
		t.Errorf("left are %v", left)
	}
}
