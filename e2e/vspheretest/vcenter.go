//go:build e2e

// Package vspheretest runs the vendor's simulator of vCenter for tests.
package vspheretest

import (
	"crypto/tls"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// These are the credentials of a VCenter and the names in its inventory.
const (
	User, Password = "roboconf", "right"
	Datacenter     = "DC0"
	Cluster        = "DC0_C0"
	Template       = "DC0_C0_RP0_VM0" // a machine with Debian 12 that is powered off
)

// Options configure a VCenter. All fields are optional.
type Options struct {
	// Secure makes the simulator serve HTTPS, with a certificate of its own.
	Secure bool
	// Machines runs the machines that are powered on. If it is nil, they only get an address.
	Machines cloudtest.Hypervisor
	// Refuse is called for each API call. If it returns a fault, the call fails with that fault.
	Refuse func(*simulator.Method) types.BaseMethodFault
	// Wrap wraps the handler for the requests that arrive over the network.
	Wrap func(http.Handler) http.Handler
}

// VCenter is a running simulator.
type VCenter struct {
	*simulator.Model
	*guestRunner
	Server *simulator.Server
	URL    string // the address of the server, without credentials
}

// Start starts a simulator, which stops at the end of the test.
func Start(t testing.TB, o Options) *VCenter {
	t.Helper()

	v := &VCenter{Model: simulator.VPX()}
	v.Machine = 1
	v.Host = 0
	v.ClusterHost = 1
	v.Autostart = false

	if err := v.Create(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(v.Remove)

	template := v.Original()
	template.Config.GuestId = "debian12_64Guest"
	template.Config.GuestFullName = "Debian GNU/Linux 12 (64-bit)"
	template.Guest.ToolsVersionStatus2 = string(types.VirtualMachineToolsVersionStatusGuestToolsUnmanaged)

	for _, pool := range v.Map().All("ResourcePool") {
		pool.(*simulator.ResourcePool).Runtime.Memory.MaxUsage = 64 << 30
	}

	v.guestRunner = watchGuests(t, v.Map(), o.Machines)

	v.Map().Handler = func(_ *simulator.Context, m *simulator.Method) (mo.Reference, types.BaseMethodFault) {
		if m.Name == "FindByUuid" {
			v.detectPowerOffs()
		}
		if strings.HasSuffix(m.Name, "_Task") {
			v.awaitDeletions()
		}

		if o.Refuse == nil {
			return nil, nil
		}

		return nil, o.Refuse(m)
	}

	v.Service.Listen = &url.URL{Host: "127.0.0.1:0", User: url.UserPassword(User, Password)}

	if o.Secure {
		v.Service.TLS = new(tls.Config)
	}

	v.Server = v.Service.NewServer()
	if o.Machines != nil {
		v.Server.Config.Handler = v.serializeRequests(v.Server.Config.Handler)
	}

	if o.Wrap != nil {
		v.Server.Config.Handler = o.Wrap(v.Server.Config.Handler)
	}

	t.Cleanup(v.Server.Close)

	v.URL = v.Server.URL.Scheme + "://" + v.Server.URL.Host
	return v
}

// Original returns the machine named Template. Tests may change it while no API call is running.
func (v *VCenter) Original() *simulator.VirtualMachine {
	for _, m := range v.Map().All("VirtualMachine") {
		if m.Entity().Name == Template {
			return m.(*simulator.VirtualMachine)
		}
	}
	return nil
}

// Clones returns the IDs of all machines except Template.
func (v *VCenter) Clones() (ids []string) {
	original := v.Original().Self
	for _, m := range v.Map().All("VirtualMachine") {
		if m.Reference() != original {
			ids = append(ids, m.Reference().Value)
		}
	}
	return ids
}

// serializeRequests returns a handler that serves one request at a time, and waits for the tasks that the request
// starts. This is needed because a manager destroys machines concurrently, and the simulator then changes their
// datastore without a lock.
func (v *VCenter) serializeRequests(next http.Handler) http.Handler {
	var mu sync.Mutex
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()

		next.ServeHTTP(w, r)

		for _, task := range v.Map().AllReference("Task") {
			task.(*simulator.Task).Wait()
		}
	})
}

// awaitDeletions waits until the files of destroyed machines are gone. The simulator deletes them in a task that
// outlasts Destroy_Task and reads the datastore without a lock, while the next task changes it
// (VirtualMachine.DestroyTask).
func (v *VCenter) awaitDeletions() {
	for _, found := range v.Map().AllReference("Task") {
		if task := found.(*simulator.Task); task.Info.DescriptionId == "FileManager.deleteDatastoreFile" {
			task.Wait()
		}
	}
}
