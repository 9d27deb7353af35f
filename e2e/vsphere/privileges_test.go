//go:build e2e

package vsphere_test

import (
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/roboconf/workbench/runtime/target"
)

// ofMethod are the privileges that calls need beside the role Read-only (API reference, "Required privileges" of each
// method; for clones also "Required Privileges for Common Tasks" in vSphere Security).
var ofMethod = map[string]string{
	"RetrieveServiceContent": "", "Login": "", "Logout": "", "FindByUuid": "", "FindByInventoryPath": "",
	"RetrievePropertiesEx": "", "ContinueRetrievePropertiesEx": "", "QueryEvents": "", "ReconfigVM_Task": "",
	"CloneVM_Task": "VirtualMachine.Inventory.CreateFromExisting VirtualMachine.Config.AddNewDisk " +
		"Resource.AssignVMToPool Datastore.AllocateSpace Network.Assign",
	"PowerOnMultiVM_Task":         "VirtualMachine.Interact.PowerOn",
	"PowerOffVM_Task":             "VirtualMachine.Interact.PowerOff",
	"Destroy_Task":                "VirtualMachine.Inventory.Delete",
	"InitiateFileTransferToGuest": "VirtualMachine.GuestOperations.Modify",
}

// ofField are the privileges for the fields of a configuration (API reference, VirtualMachineConfigSpec).
var ofField = map[string]string{
	"InstanceUuid": "VirtualMachine.Config.Settings", "Annotation": "VirtualMachine.Config.Rename",
	"NumCPUs": "VirtualMachine.Config.CPUCount", "NumCoresPerSocket": "VirtualMachine.Config.CPUCount",
	"MemoryMB": "VirtualMachine.Config.Memory", "ExtraConfig": "VirtualMachine.Config.AdvancedConfig",
	"VAppConfigRemoved": "VApp.ApplicationConfig",
}

// privilegesOf returns the privileges that a call needs.
func (v *vcenter) privilegesOf(t *testing.T, m *simulator.Method) []string {
	text, known := ofMethod[m.Name]
	if !known {
		t.Errorf("the privileges of %s are not known", m.Name)
	}

	var config types.VirtualMachineConfigSpec
	switch body := m.Body.(type) {
	case *types.ReconfigVM_Task:
		config = body.Spec
	case *types.CloneVM_Task:
		config = *body.Spec.Config
		text += " VirtualMachine.Provisioning."
		text += map[bool]string{true: "DeployTemplate", false: "Clone"}[v.Original().Config.Template]
	}

	for field, value := range reflect.ValueOf(config).Fields() {
		if !value.IsZero() && ofField[field.Name] == "" {
			t.Errorf("the privilege for %s is not known", field.Name)
		} else if !value.IsZero() {
			text += " " + ofField[field.Name]
		}
	}

	return strings.Fields(text)
}

// listed returns the privileges in the table of the page, sorted: all, and those that the three steps need.
func listed(t *testing.T) (all, usual []string) {
	text, err := os.ReadFile("../../docs/targets/vsphere.md")
	if err != nil {
		t.Fatal(err)
	}

	rows := regexp.MustCompile("(?m)^\\| `([A-Z][A-Za-z.]+)` \\|.*")
	for _, row := range rows.FindAllStringSubmatch(string(text), -1) {
		all = append(all, row[1])
		if !strings.Contains(row[0], "| only ") {
			usual = append(usual, row[1])
		}
	}

	return slices.Sorted(slices.Values(all)), slices.Sorted(slices.Values(usual))
}

func TestPageListsThePrivilegesOfAllCalls(t *testing.T) {
	v := start(t, true)
	var mu sync.Mutex
	needed := map[string]bool{}
	v.watch.Store(new(func(m *simulator.Method) {
		mu.Lock()
		defer mu.Unlock()
		for _, privilege := range v.privilegesOf(t, m) {
			needed[privilege] = true
		}
	}))
	all, usual := listed(t)
	live := func(properties map[string]string, want []string) {
		t.Helper()
		ctx := t.Context()
		h := v.handler(t)
		s := spec(properties)
		must(0, h.Probe(ctx, properties))
		must(h.Review(ctx, s))
		must(h.Usages(ctx, properties))
		must(target.Converge(ctx, h, s, target.Up, quick()))
		s.Origin.Expires = time.Now()
		must(0, h.Relabel(ctx, s))
		must(h.Compare(ctx, s))
		must(h.List(ctx, properties, ""))
		must(target.Converge(ctx, h, s, target.Gone, quick()))
		mu.Lock()
		defer mu.Unlock()
		if got := slices.Sorted(maps.Keys(needed)); !slices.Equal(got, want) {
			t.Errorf("the calls need\n%q\nthe page lists\n%q", got, want)
		}
	}
	v.setLogin(t)
	v.Original().Config.Template = true
	proposed := propertiesOf(must(v.handler(t).Propose(t.Context(), nil)))
	proposed[target.ConnectKey] = target.ConnectSSH
	live(proposed, usual)

	v.Original().Config.Template = false
	v.addGuestFiles(t, new([]byte))
	live(v.with(keyCPUs, "2", keyGuestUser, "root", keyGuestPass, "toor"), all)
}
