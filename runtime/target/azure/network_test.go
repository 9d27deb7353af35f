package azure

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

type object = map[string]any

// here is a resource with nothing but a location.
var here = object{"location": "westeurope"}

func overSSH(more ...string) map[string]string {
	return properties(append(more, target.ConnectKey, target.ConnectSSH)...)
}

// machineOf returns a machine in the deployment of an environment.
func machineOf(environment, scope string, properties map[string]string) target.Spec {
	s := spec(properties)
	s.Key.Domain = environment
	s.Key.Scope = scope
	s.Origin = target.Origin{Environment: environment, Began: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	return s
}

// down does what the command does: it destroys machines, then removes leftovers until only kept ones are listed.
func down(t *testing.T, w *azuretest.Cloud, machines ...target.Spec) {
	t.Helper()

	for _, s := range machines {
		converge(t, w, s, target.Gone)
	}

	h := handler(t, w)
	s := machines[0]
	for range 30 {
		list, err := h.Leftovers(t.Context(), s.Properties, s.Key.Domain)
		if err != nil {
			t.Fatal(err)
		}

		list = slices.DeleteFunc(list, func(l target.Leftover) bool { return l.Kept })
		if len(list) == 0 {
			return
		}

		for _, l := range list {
			if err := h.Remove(t.Context(), s.Properties, l); err != nil && !target.MayRetry(err) {
				t.Fatal(err)
			}
		}

		w.Wait(time.Second)
	}

	t.Fatalf("leftovers are listed for ever; there are %v", w.IDs(""))
}

func networkWith(subnet string, more object) object {
	p := object{"addressPrefix": "10.80.0.0/16"}
	maps.Copy(p, more)
	return object{
		"location":   "westeurope",
		"properties": object{"subnets": []object{{"name": subnet, "properties": p}}},
	}
}

// shops makes a group of the user, with the network shop, its subnet web, and the security group open.
func shops(t *testing.T, w *azuretest.Cloud, subnet object, rules ...object) {
	t.Helper()
	w.Put(t, azuretest.ID("shops", azuretest.Group, ""), here)
	w.Put(t, azuretest.ID("shops", typeSecurityGroup, "open"),
		object{"location": "westeurope", "properties": object{"securityRules": rules}})
	w.Put(t, azuretest.ID("shops", typeNetwork, "shop"), networkWith("web", subnet))
}

func TestNetworkForEachEnvironmentAndLocation(t *testing.T) {
	w := azuretest.New()

	web := machineOf("production", "/web", properties())
	db := machineOf("production", "/db", properties(keySubnet, "data"))
	far := machineOf("production", "/far", properties(keyLocation, "North Europe"))
	staging := machineOf("staging", "/web", overSSH())
	for _, s := range []*target.Spec{&web, &db, &far, &staging} {
		s.ID = converge(t, w, *s, target.Up).ID
	}

	if !w.Reaches(web.ID, db.ID, 3306) || w.Reaches(staging.ID, db.ID, 3306) || len(w.IDs(typeNetwork)) != 3 {
		t.Errorf("the networks are %v", w.IDs(typeNetwork))
	}

	down(t, w, web, db, far)
	if m, err := handler(t, w).Observe(t.Context(), staging); m.Phase != target.Running ||
		len(w.IDs(typeNetwork)) != 1 {
		t.Errorf("staging is %s, %v; there are %v", m.Phase, err, w.IDs(""))
	}

	down(t, w, staging)
	if w.IDs("") != nil {
		t.Errorf("the last environment leaves %v", w.IDs(""))
	}
}

// oldMachine makes a machine as versions with one network for all environments did.
func oldMachine(t *testing.T, w *azuretest.Cloud, s target.Spec) string {
	t.Helper()

	az, err := handler(t, w).newSession("", s)
	if err != nil {
		t.Fatal(err)
	}

	if w.IDs(typeNetwork) == nil {
		network := networkWith("default", nil)
		network["tags"] = az.sharedTags()
		w.Put(t, azuretest.ID(az.group, azuretest.Group, ""), object{"location": "westeurope", "tags": az.sharedTags()})
		w.Put(t, az.resourceID(typeNetwork, "rbc-network"), network)
	}

	w.Put(t, az.resourceID(typeAddress, az.name), object{"location": "westeurope", "tags": az.tags()})
	if err := az.createCard(t.Context(), az.resourceID(typeNetwork, "rbc-network")+"/subnets/default"); err != nil {
		t.Fatal(err)
	}

	return converge(t, w, s, target.Up).ID
}

func TestNetworkOfEarlierVersions(t *testing.T) {
	w := azuretest.New()
	running := map[string][]target.Spec{}
	for _, environment := range []string{"production", "staging"} { // the first one has made the network
		old := machineOf(environment, "/db", properties())
		added := machineOf(environment, "/web", overSSH())
		old.ID = oldMachine(t, w, old)
		added.ID = converge(t, w, added, target.Up).ID
		if !w.Reaches(added.ID, old.ID, 3306) {
			t.Errorf("the new machine of %s does not reach its older peer", environment)
		}
		running[environment] = []target.Spec{old, added}
	}

	test := machineOf("test", "/web", properties())
	far := machineOf("production", "/far", properties(keyLocation, "northeurope"))
	if w.Reaches(converge(t, w, test, target.Up).ID, running["production"][0].ID, 3306) {
		t.Error("a new environment reaches production")
	}

	converge(t, w, far, target.Up)
	down(t, w, test)
	down(t, w, append(running["staging"], machineOf("staging", "/none", properties()))...)
	down(t, w, append(running["production"], far)...)
	if w.IDs("") != nil {
		t.Errorf("left are %v", w.IDs(""))
	}
}

// If the environment that made the network of an earlier version ends first, the network stays for the other one.
// Afterwards it is a leftover of the first.
func TestOldNetworkOutlivesItsEnvironment(t *testing.T) {
	w := azuretest.New()
	first := machineOf("staging", "/db", properties())
	last := machineOf("production", "/db", properties())
	oldMachine(t, w, first)
	oldMachine(t, w, last)
	down(t, w, first)
	down(t, w, last)

	list, err := handler(t, w).Leftovers(t.Context(), properties(), "")
	if err != nil || len(list) != 1 || list[0].Kind != "resource group" {
		t.Fatalf("%+v, %v", list, err)
	}

	if err := handler(t, w).Remove(t.Context(), properties(), list[0]); err != nil {
		t.Error(err)
	}

	w.Wait(time.Minute)
	if w.IDs("") != nil {
		t.Errorf("left are %v", w.IDs(""))
	}
}

// TG-143: a group is not deleted with what a user put into it.
func TestGroupWithResourcesOfOthersStays(t *testing.T) {
	for _, kind := range []string{
		"Microsoft.Storage/storageAccounts", typeDisk, typeAddress, typeSecurityGroup,
		typeNetwork,
	} {
		w := azuretest.New()
		s := spec(overSSH())
		converge(t, w, s, target.Up)
		own := azuretest.ID("rbc-lamp", kind, "mine")
		w.Put(t, own, here)
		down(t, w, s)

		group := target.Leftover{
			Key: target.Key{Domain: "d", App: "lamp"},
			ID:  azuretest.ID("rbc-lamp", azuretest.Group, ""),
		}

		for _, l := range []target.Leftover{group, {Key: group.Key, ID: own}, {Key: s.Key, ID: own}} {
			_ = handler(t, w).Remove(t.Context(), s.Properties, l) // it may refuse
		}

		w.Wait(time.Minute)
		if !slices.Equal(w.IDs(""), []string{group.ID, own}) {
			t.Errorf("%s: there are %v", kind, w.IDs(""))
		}
	}
}

func TestDeletedMachineLeavesItsSecurityGroup(t *testing.T) {
	w := azuretest.New()
	s := spec(overSSH())
	w.Delete(t, converge(t, w, s, target.Up).ID)

	for range 3 { // the machine, its card, its address
		w.Wait(time.Minute)
	}

	if m, err := handler(t, w).Observe(t.Context(), s); m.Phase != target.Absent {
		t.Errorf("the machine is %s, %v", m.Phase, err)
	}

	list, err := handler(t, w).Leftovers(t.Context(), s.Properties, "d")
	if err != nil || len(list) != 2 || list[0].Kind != "security group" || list[1].Kind != "resource group" {
		t.Fatalf("%+v, %v", list, err)
	}

	if err := handler(t, w).Remove(t.Context(), s.Properties, list[0]); err != nil {
		t.Error(err)
	}

	w.Wait(time.Minute)
	if len(left(w)) > 0 {
		t.Errorf("left are %v", left(w))
	}
}

func TestChangedRules(t *testing.T) {
	w := azuretest.New()
	s := spec(overSSH(target.AllowKey, "198.51.100.0/24, 198.51.100.7", target.PortsKey, "8080:80"))

	h := handler(t, w)
	id := converge(t, w, s, target.Up).ID
	want := []string{"22 from 198.51.100.0/24", "80 from 198.51.100.0/24"}
	changes := len(w.Changes())
	if err := h.Relabel(t.Context(), s); err != nil || len(w.Changes()) != changes || !slices.Equal(w.Open(id), want) {
		t.Errorf("without a change: %v, %v; open is %v", err, w.Changes()[changes:], w.Open(id))
	}

	group := azuretest.Sent[armnetwork.SecurityGroup](t, w, w.IDs(typeSecurityGroup)[0])
	group.Properties.SecurityRules[0].Properties.DestinationPortRange = to.Ptr("3306")
	w.Put(t, w.IDs(typeSecurityGroup)[0], group)
	if list, err := h.Compare(t.Context(), s); err != nil || len(list) != 1 || !strings.Contains(list[0].Has, "3306") {
		t.Errorf("%+v, %v", list, err)
	}

	if err := h.Relabel(t.Context(), s); err != nil || !slices.Equal(w.Open(id), want) {
		t.Errorf("%v; open is %v", err, w.Open(id))
	}
}

func TestSecurityGroupOfTheUserIsNotEdited(t *testing.T) {
	w := azuretest.New()
	shops(t, w, nil, rule(100, "Allow Inbound Tcp 22 *"))

	s := spec(overSSH(keyGroup, "shops", keySecurityGroup, "open", target.PortsKey, "80:80"))
	id := converge(t, w, s, target.Up).ID
	if err := handler(t, w).Relabel(t.Context(), s); err != nil ||
		!slices.Equal(w.Open(id), []string{"22 from 0.0.0.0/0"}) {
		t.Errorf("%v; open is %v", err, w.Open(id))
	}

	down(t, w, s)
	if len(w.IDs("")) != 3 || strings.Contains(strings.Join(w.Changes(), " "), typeSecurityGroup) {
		t.Errorf("there are %v, after %v", w.IDs(""), w.Changes())
	}
}
