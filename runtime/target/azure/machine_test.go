package azure

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

func converge(t *testing.T, w *azuretest.Cloud, s target.Spec, goal target.Goal) target.Machine {
	t.Helper()
	m, err := target.Converge(t.Context(), handler(t, w), s, goal, w.Options())
	if err != nil {
		t.Fatalf("%s: %v", s, err)
	}
	return m
}

// The metadata service gets a token, for the agent, and nothing that may have a password.
func TestUserDataForTheAgent(t *testing.T) {
	for text, shared := range map[string]bool{
		userdata.Join{URL: "https://manager:28568"}.Format(): true,
		"password = secret\n":                                false,
	} {
		w := azuretest.New()
		s := spec(properties())
		s.UserData = text
		p := azuretest.Sent[armcompute.VirtualMachine](t, w, converge(t, w, s, target.Up).ID).Properties
		if (p.UserData != nil) != shared || (shared && *p.UserData != *p.OSProfile.CustomData) {
			t.Errorf("%q: the service has %v", text, p.UserData)
		}
	}
}

// The requests of a whole life. Each resource is made by one request, and Azure removes what belongs to the machine.
func TestRequests(t *testing.T) {
	w := azuretest.New()
	s := spec(properties(keyVolumes, "data"))
	if m := converge(t, w, s, target.Up); !strings.HasPrefix(m.Address, "192.0.2.") {
		t.Errorf("the address is %q", m.Address)
	}

	converge(t, w, s, target.Gone)

	name := resourceName(s.Key)
	disk := name[:strings.LastIndex(name, "-")+1]
	var got []string
	for _, call := range w.Changes() {
		call = strings.ReplaceAll(call, name, "NAME")
		if i := strings.Index(call, disk); i >= 0 {
			call = call[:i] + "DISK"
		}
		got = append(got, strings.Replace(call, "/subscriptions/"+azuretest.Subscription+"/", "", 1))
	}

	if diff := cmp.Diff([]string{
		"PUT resourcegroups/rbc-lamp",
		"PUT resourceGroups/rbc-lamp/providers/Microsoft.Network/publicIPAddresses/NAME",
		"PUT resourceGroups/rbc-lamp/providers/Microsoft.Network/virtualNetworks/rbc-westeurope-" +
			target.Key{Domain: "d"}.Token()[:8],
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
	s := spec(overSSH(keyVolumes, "data", "azure.delete-volume-on-termination.data", "true"))
	for _, c := range []struct {
		name          string
		before        []target.Goal
		during, after target.Goal
		changes       int
	}{
		{"created, then running", nil, target.Up, target.Up, 7},
		{"created, then gone", nil, target.Up, target.Gone, 7},
		{"destroyed, then gone", []target.Goal{target.Up}, target.Gone, target.Gone, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			for n := 0; ; n++ {
				w := azuretest.New()
				for _, goal := range c.before {
					converge(t, w, s, goal)
				}

				died := dying(t, w, n, func(h *Handler) error {
					_, err := target.Converge(t.Context(), h, s, c.during, w.Options())
					return err
				})

				m := converge(t, w, s, c.after)
				if all := w.IDs(typeMachine); c.after == target.Up &&
					(m.Phase != target.Running || len(all) != 1 || len(w.IDs(typeDisk)) != 2) {
					t.Errorf("before change %d: %s, %d machines, %v", n, m.Phase, len(all), left(w))
				}

				converge(t, w, s, target.Gone)
				if list := left(w); len(list) != 0 {
					t.Errorf("before change %d: left are %v", n, list)
				}

				down(t, w, s)
				if w.IDs("") != nil {
					t.Errorf("before change %d: down leaves %v", n, w.IDs(""))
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
		w := azuretest.New()
		s := spec(overSSH(keyVolumes, "data"))
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() {
				if m, err := target.Converge(t.Context(), handler(t, w), s, target.Up, w.Options()); err != nil ||
					m.Phase != target.Running {
					t.Errorf("%s, %v", m.Phase, err)
				}
			})
		}

		both.Wait()
		if n := len(w.IDs(typeMachine)); n != 1 {
			t.Errorf("there are %d machines", n)
		}
	}
}

// TG-143: a volume that is kept serves the next machine of the instance. What no machine uses can be removed, the group
// last.
func TestLeftovers(t *testing.T) {
	w := azuretest.New()
	h := handler(t, w)
	p := properties(keyVolumes, "data")
	first := spec(p)
	second := spec(p)
	second.Key.Gen = 2
	converge(t, w, first, target.Up)
	if list, err := h.Leftovers(t.Context(), p, "d"); err != nil || len(list) != 0 {
		t.Errorf("beside a machine: %+v, %v", list, err)
	}
	converge(t, w, first, target.Gone)
	converge(t, w, second, target.Up)
	if disks := w.IDs(typeDisk); len(disks) != 2 {
		t.Errorf("%d disks instead of the system and the volume", len(disks))
	}
	converge(t, w, second, target.Gone)

	if list, err := h.Leftovers(t.Context(), p, "another"); err != nil || len(list) != 0 {
		t.Errorf("for another domain: %+v, %v", list, err)
	}
	list, err := h.Leftovers(t.Context(), p, "d")
	if err != nil || len(list) != 2 || list[0].Kind != "volume" || !list[0].Kept || list[0].Key != first.Key ||
		list[1].Kind != "network" {
		t.Fatalf("%+v, %v", list, err)
	}
	group := target.Leftover{Key: list[1].Key, Kind: "resource group", ID: w.IDs(azuretest.Group)[0]}
	if err := h.Remove(t.Context(), p, group); target.ClassOf(err) != target.Conflict {
		t.Errorf("a group with a volume is removed: %v", err)
	}
	for _, l := range append(list, group) {
		for range 2 {
			if err := h.Remove(t.Context(), p, l); err != nil {
				t.Error(err)
			}
			w.Wait(time.Minute)
		}
	}
	if list := w.IDs(""); list != nil {
		t.Errorf("left: %v", list)
	}
}

// TG-150: a disk that was detached is reported.
func TestDetachedDisk(t *testing.T) {
	w := azuretest.New()
	s := spec(properties(keyVolumes, "data"))
	id := converge(t, w, s, target.Up).ID
	vm := azuretest.Sent[armcompute.VirtualMachine](t, w, id)

	if list, err := handler(t, w).Compare(t.Context(), s); err != nil || len(list) != 0 {
		t.Errorf("nobody changed the machine: %+v, %v", list, err)
	}

	vm.Properties.StorageProfile.DataDisks = nil
	w.Put(t, id, vm)
	if list, err := handler(t, w).Compare(t.Context(), s); err != nil || len(list) != 1 || list[0].Has != "detached" {
		t.Errorf("%+v, %v", list, err)
	}
}

// A group of the user can hold other things, which nothing here removes.
func TestGroupOfTheUser(t *testing.T) {
	w := azuretest.New()
	shops(t, w, nil)

	h := handler(t, w)
	p := properties(keyGroup, "shops", keyNetwork, "shop", keySubnet, "web", keySecurityGroup, "open")
	if err := h.Probe(t.Context(), p); err != nil {
		t.Error(err)
	}

	p[keySubnet] = "db"
	if err := h.Probe(t.Context(), p); target.ClassOf(err) != target.NotFound {
		t.Errorf("without the subnet: %v", err)
	}

	p[keySubnet] = "web"
	s := spec(p)
	if m := converge(t, w, s, target.Up); !strings.HasPrefix(m.Address, "10.80.") {
		t.Errorf("without a public address, the address is %q", m.Address)
	}

	if list, err := h.Compare(t.Context(), s); err != nil || len(list) != 0 {
		t.Errorf("nobody changed the machine: %+v, %v", list, err)
	}

	s.Properties = properties(keyGroup, "shops", keyNetwork, "shop", keySize, "Standard_B4ms")

	want := []target.Difference{
		{What: "size", Want: "Standard_B4ms", Has: "Standard_B2s"},
		{What: "security group", Has: azuretest.ID("shops", typeSecurityGroup, "open")},
	}

	if list, err := h.Compare(t.Context(), s); err != nil || cmp.Diff(want, list) != "" {
		t.Errorf("%+v, %v", list, err)
	}

	converge(t, w, s, target.Gone)
	if list, err := h.Leftovers(t.Context(), p, ""); err != nil || len(list) != 0 || len(w.IDs("")) != 3 {
		t.Errorf("%+v, %v; there are %v", list, err, w.IDs(""))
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
		{
			"Failed",
			"",
			"ProvisioningState/failed/AllocationFailed",
			"We do not have sufficient capacity.",
			target.Failing,
			"AllocationFailed: We do not have sufficient capacity.",
		},
		{
			"Failed",
			"running",
			"ProvisioningState/failed/OSProvisioningTimedOut",
			"",
			target.Failing,
			"OSProvisioningTimedOut: ",
		},
		{
			"Failed",
			"deallocated",
			"ProvisioningState/failed/AllocationFailed",
			"Full.",
			target.Stopped,
			"AllocationFailed: Full.",
		},
		{"Failed", "running", "ProvisioningState/failed/VMExtensionProvisioningError", "", target.Running, ""},
	} {
		view := &armcompute.VirtualMachineInstanceView{}
		if c.power != "" {
			view.Statuses = append(view.Statuses, &armcompute.InstanceViewStatus{Code: to.Ptr("PowerState/" + c.power)})
		}

		if c.status != "" {
			view.Statuses = append(view.Statuses, &armcompute.InstanceViewStatus{Code: &c.status, Message: &c.message})
		}

		phase, reason := phaseOf(&armcompute.VirtualMachine{
			Properties: &armcompute.VirtualMachineProperties{ProvisioningState: &c.state, InstanceView: view},
		})
		if phase != c.phase || reason != c.reason {
			t.Errorf("%+v: %s, %q", c, phase, reason)
		}
	}
}

// TG-112: a group that the services do not know yet is waited for, at each step.
func TestLateGroup(t *testing.T) {
	w := azuretest.New()
	late := map[string]bool{}
	w.Intercept(func(r *http.Request) (*http.Response, error) {
		if r.Method != http.MethodPut || !strings.Contains(r.URL.Path, "/providers/") || late[r.URL.Path] {
			return nil, nil
		}
		late[r.URL.Path] = true
		return azuretest.Refusal(r, http.StatusNotFound, "ResourceGroupNotFound", "The group could not be found."), nil
	})

	converge(t, w, spec(properties(keyVolumes, "data")), target.Up)
}

// TG-22: two environments that name the same disk get one each, and find it again.
func TestOneNameInTwoEnvironments(t *testing.T) {
	w := azuretest.New()
	for gen := range 2 {
		for _, environment := range []string{"production", "staging"} {
			s := spec(properties(keyVolumes, "data", "azure.volume-name.data", "shop"))
			s.Key.Domain = environment
			s.Key.Gen = gen
			s.Origin.Environment = environment
			converge(t, w, s, target.Up)
			if list, err := handler(t, w).Compare(t.Context(), s); err != nil || len(list) != 0 {
				t.Errorf("%s differs: %+v, %v", environment, list, err)
			}
			converge(t, w, s, target.Gone)
		}
	}

	w.Wait(time.Minute)
	if list := left(w); len(list) != 2 {
		t.Errorf("left are %v", list)
	}
}

// TG-143: what has only the name of one of our resources is not removed.
func TestResourcesWithoutTagsStay(t *testing.T) {
	w := azuretest.New()
	s := spec(properties(keyVolumes, "data", "azure.volume-name.data", "mine",
		"azure.delete-volume-on-termination.data", "true"))
	if _, err := handler(t, w).Create(t.Context(), s); err != nil {
		t.Fatal(err)
	}

	w.Put(t, azuretest.ID("rbc-lamp", typeDisk, "mine"), here)
	converge(t, w, s, target.Up)
	converge(t, w, s, target.Gone)
	w.Put(t, azuretest.ID("rbc-lamp", typeAddress, resourceName(s.Key)), here)
	if err := handler(t, w).Destroy(t.Context(), s); !errors.Is(err, errForeign) {
		t.Errorf("destroy: %v", err)
	}

	w.Wait(time.Minute)
	if list := left(w); len(list) != 2 {
		t.Errorf("left are %v", list)
	}
}
