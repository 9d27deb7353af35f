//go:build e2e

package vspheretest

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"io"
	"maps"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

const powerStateProperty = "runtime.powerState"

// guestRunner runs a guest system for each virtual machine of the simulator, and reports its address as VMware's guest
// tools would.
type guestRunner struct {
	// NoDHCP makes machines that start from now on get only a link-local address.
	NoDHCP atomic.Bool

	t          testing.TB
	inventory  *simulator.Registry
	hypervisor cloudtest.Hypervisor
	pending    sync.WaitGroup

	mu        sync.Mutex
	byMachine map[types.ManagedObjectReference]*guest
}

// guest is the guest system of one virtual machine.
type guest struct {
	poweredOn, removed atomic.Bool // the state of the machine in the simulator

	mu      sync.Mutex      // held while the guest starts, stops or is removed
	machine cloudtest.Guest // nil before the first start
	running bool
}

// watchGuests returns a guestRunner that the inventory notifies of every change. With a nil hypervisor, guests only get
// an address.
func watchGuests(t testing.TB, inventory *simulator.Registry, h cloudtest.Hypervisor) *guestRunner {
	r := &guestRunner{t: t, inventory: inventory, hypervisor: h, byMachine: map[types.ManagedObjectReference]*guest{}}
	inventory.AddHandler(r)
	t.Cleanup(r.pending.Wait)
	return r
}

// UserData returns the decoded user data that cloud-init reads in a machine (cloud-init documentation, data source
// VMware).
func UserData(config *types.VirtualMachineConfigInfo) ([]byte, error) {
	options := object.OptionValueList(config.ExtraConfig)
	encoded, _ := options.GetString("guestinfo.userdata")
	encoding, _ := options.GetString("guestinfo.userdata.encoding")
	text, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || encoding != "gzip+base64" {
		return text, err
	}

	r, err := gzip.NewReader(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}

	return io.ReadAll(r)
}

// Reference returns the made-up reference under which the simulator registers this handler. It implements
// simulator.RegisterObject.
func (*guestRunner) Reference() types.ManagedObjectReference {
	return types.ManagedObjectReference{Type: "Guests", Value: "guests"}
}

// PutObject does nothing, because a new machine needs no guest until it is powered on. It implements
// simulator.RegisterObject.
func (*guestRunner) PutObject(*simulator.Context, mo.Reference) {}

// UpdateObject starts or stops the guest of a machine whose power state has changed. It implements
// simulator.RegisterObject. The caller holds the lock of the object.
func (r *guestRunner) UpdateObject(_ *simulator.Context, changed mo.Reference, changes []types.PropertyChange) {
	vm, ok := changed.(*mo.VirtualMachine)
	for _, c := range changes {
		if !ok || c.Name != powerStateProperty {
			continue
		}

		userData, err := UserData(vm.Config)
		if err != nil {
			r.t.Errorf("read the user data of %s: %v", vm.Name, err)
		}

		r.mu.Lock()
		if r.byMachine[vm.Self] == nil {
			r.byMachine[vm.Self] = new(guest)
		}

		g := r.byMachine[vm.Self]
		r.mu.Unlock()

		g.poweredOn.Store(vm.Runtime.PowerState == types.VirtualMachinePowerStatePoweredOn)
		r.reconcile(vm.Self, g, userData)
	}
}

// RemoveObject removes the guest of a destroyed machine. It implements simulator.RegisterObject.
func (r *guestRunner) RemoveObject(_ *simulator.Context, vm types.ManagedObjectReference) {
	r.mu.Lock()
	g := r.byMachine[vm]
	delete(r.byMachine, vm)
	r.mu.Unlock()

	if g != nil {
		g.removed.Store(true)
		r.reconcile(vm, g, nil)
	}
}

// reconcile starts, stops or removes a guest in the background, so that it matches the state of its machine in the
// simulator.
func (r *guestRunner) reconcile(vm types.ManagedObjectReference, g *guest, userData []byte) {
	r.pending.Go(func() {
		g.mu.Lock()
		defer g.mu.Unlock()

		var err error
		switch on := g.poweredOn.Load(); {
		case g.removed.Load() && g.machine != nil:
			err = g.machine.Remove()
		case g.removed.Load(), on == g.running:
		case on:
			var address string
			address, err = r.startGuest(g, userData)
			g.running = err == nil
			r.setProperty(vm, "guest.ipAddress", address)
		default: // The machine keeps its most recent address, as in vCenter.
			g.running = false
			if g.machine != nil {
				err = g.machine.Stop()
			}
		}

		if err != nil {
			r.t.Errorf("the guest of %s: %v", vm.Value, err)
		}
	})
}

// startGuest starts a guest and returns its address. It admits all connections, because vSphere has no firewall.
func (r *guestRunner) startGuest(g *guest, userData []byte) (address string, err error) {
	switch {
	case r.NoDHCP.Load():
		return "fe80::250:56ff:fe00:1", nil
	case r.hypervisor == nil:
		return "192.0.2.10", nil
	case g.machine == nil:
		g.machine, err = r.hypervisor.Boot(userData)
	default:
		err = g.machine.Start(false)
	}

	if err != nil {
		return "", err
	}

	private, _ := g.machine.Addresses()
	return private.String(), g.machine.Admit([]cloudtest.Rule{{From: netip.PrefixFrom(netip.IPv4Unspecified(), 0)}})
}

// detectPowerOffs marks the machines whose guests have shut down as powered off in the simulator.
func (r *guestRunner) detectPowerOffs() {
	r.mu.Lock()
	known := maps.Clone(r.byMachine)
	r.mu.Unlock()

	for vm, g := range known {
		if !g.mu.TryLock() { // The guest is starting, stopping or being removed.
			continue
		}

		if g.running && g.machine != nil && !g.machine.Running() {
			g.running = false
			r.setProperty(vm, powerStateProperty, types.VirtualMachinePowerStatePoweredOff)
		}
		g.mu.Unlock()
	}
}

// setProperty changes a property of a machine in the simulator, unless the machine no longer exists.
func (r *guestRunner) setProperty(vm types.ManagedObjectReference, property string, value any) {
	if found := r.inventory.Get(vm); found != nil {
		ctx := &simulator.Context{Context: context.Background(), Map: r.inventory}
		r.inventory.AtomicUpdate(ctx, found, []types.PropertyChange{{Name: property, Val: value}})
	}
}
