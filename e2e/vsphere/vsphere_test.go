//go:build e2e

package vsphere_test

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/vmware/govmomi/find"
	sdk "github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/property"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/vsphere"
)

func spec(properties map[string]string) target.Spec {
	return target.Spec{
		Key:        target.Key{Domain: "d", App: "shop", Scope: "/vm", Gen: 1},
		Properties: properties,
		UserData:   "a = b\n",
	}
}

// up creates and starts a machine, which the end of the test destroys.
func up(t *testing.T, h *vsphere.Handler, s target.Spec) target.Machine {
	t.Helper()

	t.Cleanup(func() {
		if err := h.Destroy(context.WithoutCancel(t.Context()), s); err != nil {
			t.Error(err)
		}
	})

	m, err := target.Converge(t.Context(), h, s, target.Up, quick())
	if err != nil {
		t.Fatal(err)
	}

	return m
}

func TestWithOneSimulator(t *testing.T) {
	v := start(t, true)
	for name, test := range map[string]func(*testing.T, *vcenter){
		"the keys of a machine apply":                          keysApply,
		"a session that ended is replaced":                     sessionEnds,
		"copies of a machine are not listed":                   copies,
		"templates without cloud-init get user data":           guestTools,
		"errors say what to do":                                reasons,
		"resources and changes":                                resources,
		"the page is right":                                    page,
		"a machine with other labels stays":                    otherLabels,
		"a machine that is missing for a moment is waited for": missing,
		"an address is waited for":                             awaitsAddress,
		"labels follow the spec":                               relabels,
		"the template is reviewed":                             reviews,
	} {
		t.Run(name, func(t *testing.T) { test(t, v) })
	}
}

func keysApply(t *testing.T, v *vcenter) {
	finder := find.NewFinder(v.admin)
	root, err := finder.Folder(t.Context(), "/DC0/vm")
	if err != nil {
		t.Fatal(err)
	}

	folder, err := root.CreateFolder(t.Context(), "apps")
	if err != nil {
		t.Fatal(err)
	}

	template, err := finder.VirtualMachine(t.Context(), "/DC0/vm/"+v.properties[keyTemplate])
	if err != nil {
		t.Fatal(err)
	}

	p := v.with(keyFolder, "apps", keyDatastore, "LocalDS_0", keyCPUs, "3",
		keyMemory, "512", keyLinked, "true", keyCluster, "DC0_C0/Resources")
	h := v.handler(t)

	s := spec(p)
	s.UserData = strings.Repeat("long = yes\n", 10_000) // it has to be compressed
	if _, err := h.Create(t.Context(), s); target.ClassOf(err) != target.NotFound ||
		!strings.Contains(err.Error(), "snapshot of") {
		t.Errorf("a linked clone without a snapshot: %v", err)
	}

	snapshot, err := template.CreateSnapshot(t.Context(), "base", "", false, false)
	if err != nil {
		t.Fatal(err)
	}

	v.wait(t, snapshot.Reference())
	made := up(t, h, s)
	if got := v.userData(t, made); got != s.UserData {
		t.Errorf("the user data have %d bytes instead of %d", len(got), len(s.UserData))
	}

	m := v.machine(t, made.ID)
	if hardware := m.Config.Hardware; *m.Parent != folder.Reference() ||
		hardware.NumCPU != 3 || hardware.MemoryMB != 512 {
		t.Errorf("%v, %+v", m.Parent, hardware)
	}

	clone := v.cloned.Load().Spec
	if clone.Location.DiskMoveType != "createNewChildDiskBacking" ||
		clone.Snapshot == nil || clone.Location.Datastore == nil {
		t.Errorf("the request is %+v", clone)
	}
}

func sessionEnds(t *testing.T, v *vcenter) {
	h := v.handler(t)
	s := spec(v.properties)
	id := up(t, h, s).ID

	v.endOtherSessions(t)

	if m, err := h.Observe(t.Context(), s); err != nil || m.Phase != target.Running || m.ID != id {
		t.Errorf("%+v, %v", m, err)
	}
}

func otherLabels(t *testing.T, v *vcenter) {
	h := v.handler(t)
	s := spec(v.properties)
	m := up(t, h, s)
	other := s
	other.Key.Domain = "production"
	v.label(t, m.ID, other.Labels())
	defer v.label(t, m.ID, s.Labels())

	err := h.Destroy(t.Context(), s)
	if target.ClassOf(err) != target.Conflict || !strings.Contains(err.Error(), other.Key.String()) {
		t.Errorf("the error is %v", err)
	}

	if state := v.machine(t, m.ID).Runtime.PowerState; state != types.VirtualMachinePowerStatePoweredOn {
		t.Errorf("the machine is %s", state)
	}
}

func missing(t *testing.T, v *vcenter) {
	s := spec(v.properties)
	seen := target.Machine{Key: s.Key, ID: instanceID(s.Key), Phase: target.Stopped}
	if done, _, err := v.handler(t).Advance(t.Context(), s, seen); done || err != nil {
		t.Errorf("done: %v, %v", done, err)
	}
}

func awaitsAddress(t *testing.T, v *vcenter) {
	h := v.handler(t)
	s := spec(v.with(target.ConnectKey, target.ConnectSSH))
	if m := up(t, h, s); m.Address != "192.0.2.10" || m.Waiting != "" {
		t.Errorf("with DHCP: %+v", m)
	}

	v.stop(t, s)
	if m, err := h.Observe(t.Context(), s); err != nil || m.Address != "" {
		t.Errorf("switched off: %+v, %v", m, err)
	}

	v.NoDHCP.Store(true)
	defer v.NoDHCP.Store(false)

	joining := spec(v.properties)
	joining.Key.Gen++
	up(t, h, joining) // its agent reports its address
	s.Key = joining.Key
	o := quick()
	o.Limits.Finish = 100 * time.Millisecond

	m, err := target.Converge(t.Context(), h, s, target.Up, o)
	if m.Address != "" || m.Waiting.String() != "waiting for an address from DHCP and the guest tools" ||
		err == nil || !strings.Contains(err.Error(), "DHCP") {
		t.Errorf("without DHCP: %+v, %v", m, err)
	}
}

// The process dies before each step, then another one finishes.
func relabels(t *testing.T, v *vcenter) {
	s := spec(v.properties)
	s.Origin = target.Origin{Environment: "staging", Expires: time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC)}
	up(t, v.handler(t), s)
	for steps, end := range []time.Time{s.Origin.Expires.Add(time.Hour), {}} {
		s.Origin.Expires = end
		v.changes.Store(int64(steps))

		err := v.handler(t).Relabel(t.Context(), s)
		v.changes.Store(-1)
		if err == nil {
			t.Errorf("it has more than %d steps, and did not die", steps)
		}

		h := v.handler(t)
		if err := h.Relabel(t.Context(), s); err != nil {
			t.Fatal(err)
		}

		if all, err := h.List(t.Context(), v.properties, ""); err != nil || len(all) != 1 || all[0].Origin != s.Origin {
			t.Errorf("the end is %v: %+v, %v", end, all, err)
		}
	}

	v.changes.Store(1)
	defer v.changes.Store(-1)

	if err := v.handler(t).Relabel(t.Context(), s); err != nil || v.changes.Load() != 1 {
		t.Errorf("labels that are right were written again: %v", err)
	}
}

func reviews(t *testing.T, v *vcenter) {
	review := func(pairs ...string) (warnings, blockers string) {
		r, err := v.handler(t).Review(t.Context(), spec(v.with(pairs...)))
		if err != nil || r.OwnFirewall || r.Created != nil {
			t.Errorf("%+v, %v", r, err)
		}
		return strings.Join(i18n.Strings(r.Cautions), "\n"), strings.Join(i18n.Strings(r.Refusals), "\n")
	}

	usual, blockers := review(target.ConnectKey, target.ConnectSSH, target.AllowKey, "0.0.0.0/0")
	if !strings.HasPrefix(usual, "no firewall is made") || strings.Contains(usual, "allow") || blockers != "" {
		t.Errorf("%q, %q", usual, blockers)
	}

	if warnings, _ := review(target.AllowKey, "10.0.0.0/8"); warnings != usual+"; allow has no effect" {
		t.Error(warnings)
	}

	template := v.Original()
	tools := template.Guest.ToolsVersionStatus2
	cards := template.Summary.Config.NumEthernetCards
	defer func() {
		template.Guest.ToolsVersionStatus2 = tools
		template.Summary.Config.NumEthernetCards = cards
	}()

	template.Guest.ToolsVersionStatus2 = "guestToolsNotInstalled"
	template.Summary.Config.NumEthernetCards = 0

	warnings, blockers := review()
	if !strings.Contains(warnings, "open-vm-tools") || !strings.Contains(blockers, "card") {
		t.Errorf("%q, %q", warnings, blockers)
	}
}

func copies(t *testing.T, v *vcenter) {
	h := v.handler(t)
	s := spec(v.properties)
	m := up(t, h, s)
	clone := *v.cloned.Load()
	clone.This, clone.Name, clone.Spec.Config = v.find(t, m.ID), "copy", &types.VirtualMachineConfigSpec{
		ExtraConfig: sdk.OptionValueListFromMap(s.Key.Labels()),
	}

	task, err := methods.CloneVM_Task(t.Context(), v.admin, &clone)
	if err != nil {
		t.Fatal(err)
	}

	v.wait(t, task.Returnval)
	if all, err := h.List(t.Context(), v.properties, ""); err != nil || len(all) != 1 || all[0].ID != m.ID {
		t.Errorf("%+v, %v", all, err)
	}
}

// guestFiles are the guest tools of all machines. They start late.
type guestFiles struct {
	simulator.GuestFileManager
	url   string
	asked []*types.InitiateFileTransferToGuest
}

func (g *guestFiles) InitiateFileTransferToGuest(
	_ *simulator.Context, r *types.InitiateFileTransferToGuest,
) soap.HasFault {
	body := new(methods.InitiateFileTransferToGuestBody)

	g.asked = append(g.asked, r)
	if len(g.asked) == 1 {
		body.Fault_ = simulator.Fault("the tools do not run", new(types.GuestOperationsUnavailable))
		return body
	}

	body.Res = &types.InitiateFileTransferToGuestResponse{Returnval: g.url}
	return body
}

// addGuestFiles lets the guest tools of all machines write to a variable.
func (v *vcenter) addGuestFiles(t *testing.T, written *[]byte) *guestFiles {
	host := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		*written, _ = io.ReadAll(r.Body)
	}))
	t.Cleanup(host.Close)

	var manager mo.GuestOperationsManager
	if err := property.DefaultCollector(v.admin).RetrieveOne(t.Context(),
		*v.admin.ServiceContent.GuestOperationsManager, nil, &manager); err != nil {
		t.Fatal(err)
	}

	files := &guestFiles{url: host.URL}
	files.Self = *manager.FileManager
	v.Map().Put(files)

	return files
}

func guestTools(t *testing.T, v *vcenter) {
	var written []byte
	files := v.addGuestFiles(t, &written)

	s := spec(v.with(keyGuestUser, "root", keyGuestPass, "toor"))
	up(t, v.handler(t), s)
	if string(written) != s.UserData || len(files.asked) != 2 {
		t.Errorf("after %d requests, the user data are %q", len(files.asked), written)
	}

	if last := files.asked[len(files.asked)-1]; last.GuestFilePath != guestPath ||
		last.Auth.(*types.NamePasswordAuthentication).Password != "toor" {
		t.Errorf("the request is %+v", last)
	}
}

func reasons(t *testing.T, v *vcenter) {
	for _, c := range []struct {
		properties map[string]string
		method     string // that answers the fault
		fault      types.BaseMethodFault
		class      target.Class
		text       string
	}{
		{v.with(keyIgnoreCert, "false"), "", nil, target.Credentials, "set vmware.ignorecert = true"},
		{v.with(keyPassword, "wrong"), "", nil, target.Credentials, "check vmware.user and vmware.password"},
		{v.with(keyTemplate, "none"), "", nil, target.NotFound, `there is no "none" (vmware.template)`},
		{v.with(keyCluster, "none"), "", nil, target.NotFound, `there is no "DC0/host/none" (vmware.cluster)`},
		{v.with(keyURL, v.properties[keyURL]+"/elsewhere"), "", nil, target.Invalid, "check vmware.url"},
		{
			v.properties,
			"CloneVM_Task",
			&types.NoPermission{PrivilegeId: "VirtualMachine.Provisioning.Clone"},
			target.Credentials,
			"the privilege VirtualMachine.Provisioning.Clone",
		},
		{
			v.properties,
			"PowerOnMultiVM_Task",
			new(types.InsufficientMemoryResourcesFault),
			target.Quota,
			"undeploy something",
		},
		{v.properties, "PowerOnMultiVM_Task", new(types.InvalidHostState), target.Conflict, "the server says so"},
	} {
		if c.fault != nil {
			v.Service.AddFaultRule(&simulator.FaultInjectionRule{
				MethodName: c.method, ObjectType: "*", ObjectName: "*", Probability: 1, Enabled: true, MaxCount: 1,
				FaultType: simulator.FaultTypeCustom, Fault: c.fault, Message: "the server says so",
			})
		}

		h := v.handler(t)
		s := spec(c.properties)
		_, err := h.Create(t.Context(), s)
		if err == nil {
			_, _, err = h.Advance(t.Context(), s, target.Machine{Phase: target.Stopped})
		}

		var e *target.Error
		if !errors.As(err, &e) || e.Class != c.class || !strings.Contains(err.Error(), c.text) {
			t.Errorf("want %s, %q; got %+v: %v", c.class, c.text, e, err)
		}

		v.Service.ClearFaultRules()
		s.Properties = v.properties

		if err := h.Destroy(t.Context(), s); err != nil {
			t.Error(err)
		}
	}
}

func resources(t *testing.T, v *vcenter) {
	h := v.handler(t)
	s := spec(v.with(keyMemory, "256", keyCPUs, "2"))
	all, err := h.Usages(t.Context(), s.Properties)
	if err != nil || len(all) != 2 || all[0].Each != 256 || all[0].Limit <= 0 || all[1].Limit <= 0 {
		t.Errorf("%+v, %v", all, err)
	}

	m := up(t, h, s)

	if changes, err := h.Compare(t.Context(), s); err != nil || changes != nil {
		t.Errorf("%+v, %v", changes, err)
	}

	task, err := methods.ReconfigVM_Task(t.Context(), v.admin, &types.ReconfigVM_Task{
		This: v.find(t, m.ID),
		Spec: types.VirtualMachineConfigSpec{
			MemoryMB: 512, ExtraConfig: sdk.OptionValueListFromMap(map[string]string{target.LabelApp: ""}),
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	v.wait(t, task.Returnval)
	changes, err := h.Compare(t.Context(), s)
	if err != nil || len(changes) != 2 ||
		changes[0] != (target.Difference{What: "memory in MB", Want: "256", Has: "512"}) ||
		changes[1].What != "labels" {
		t.Errorf("%+v, %v", changes, err)
	}
}

// The keys in the example of docs/targets/vsphere.md are enough for a machine.
func page(t *testing.T, v *vcenter) {
	text, err := os.ReadFile("../../docs/targets/vsphere.md")
	if err != nil {
		t.Fatal(err)
	}

	_, example, _ := strings.Cut(string(text), "handler = "+vsphere.Name+"\n")
	example, _, _ = strings.Cut(example, "```")

	p := map[string]string{keyIgnoreCert: "true"} // for the certificate of the simulator
	for line := range strings.Lines(example) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " = ")
		p[key] = cmp.Or(v.properties[key], value)
	}

	h := v.handler(t)
	if problems := h.Check(p); problems != nil {
		t.Errorf("%+v", problems)
	}

	up(t, h, spec(p))
}

// What a manager writes for cloud-init reaches cloud-init, not the agent.
