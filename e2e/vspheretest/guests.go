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

const powerState = "runtime.powerState"

// guestRunner runs a guest system for each virtual machine of the simulator, and reports its address as VMware's guest
// tools would.
type guests struct {
	// NoDHCP makes machines that start from now on get only a link-local address.
	NoDHCP atomic.Bool

	t          testing.TB
	inventory  *simulator.Registry
	hypervisor cloudtest.Hypervisor
	work       sync.WaitGroup

	mu  sync.Mutex
	all map[types.ManagedObjectReference]*guest
}

// guest is the guest system of one virtual machine.
type guest struct {
	on, removed atomic.Bool // the state of the machine in the simulator

	mu      sync.Mutex      // held while the guest starts, stops or is removed
	machine cloudtest.Guest // nil before the first start
	running bool
}

// watchGuests returns a guestRunner that the inventory notifies of every change. With a nil hypervisor, guests only get
// an address.
func watchGuests(t testing.TB, inventory *simulator.Registry, h cloudtest.Hypervisor) *guests {
	all := &guests{t: t, inventory: inventory, hypervisor: h, all: map[types.ManagedObjectReference]*guest{}}
	inventory.AddHandler(all)
	t.Cleanup(all.work.Wait)
	return all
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
func (*guests) Reference() types.ManagedObjectReference {
	return types.ManagedObjectReference{Type: "Guests", Value: "guests"}
}

// PutObject does nothing, because a new machine needs no guest until it is powered on. It implements
// simulator.RegisterObject.
func (*guests) PutObject(*simulator.Context, mo.Reference) {}

// UpdateObject starts or stops the guest of a machine whose power state has changed. It implements
// simulator.RegisterObject. The caller holds the lock of the object.
func (all *guests) UpdateObject(_ *simulator.Context, changed mo.Reference, changes []types.PropertyChange) {
	vm, ok := changed.(*mo.VirtualMachine)
	for _, c := range changes {
		if !ok || c.Name != powerState {
			continue
		}

		userData, err := UserData(vm.Config)
		if err != nil {
			all.t.Errorf("read the user data of %s: %v", vm.Name, err)
		}

		all.mu.Lock()
		if all.all[vm.Self] == nil {
			all.all[vm.Self] = new(guest)
		}

		g := all.all[vm.Self]
		all.mu.Unlock()

		g.on.Store(vm.Runtime.PowerState == types.VirtualMachinePowerStatePoweredOn)
		all.follow(vm.Self, g, userData)
	}
}

// RemoveObject removes the guest of a destroyed machine. It implements simulator.RegisterObject.
func (all *guests) RemoveObject(_ *simulator.Context, vm types.ManagedObjectReference) {
	all.mu.Lock()
	g := all.all[vm]
	delete(all.all, vm)
	all.mu.Unlock()

	if g != nil {
		g.removed.Store(true)
		all.follow(vm, g, nil)
	}
}

// reconcile starts, stops or removes a guest in the background, so that it matches the state of its machine in the
// simulator.
func (all *guests) follow(vm types.ManagedObjectReference, g *guest, userData []byte) {
	all.work.Go(func() {
		g.mu.Lock()
		defer g.mu.Unlock()

		var err error
		switch on := g.on.Load(); {
		case g.removed.Load() && g.machine != nil:
			err = g.machine.Remove()
		case g.removed.Load(), on == g.running:
		case on:
			var address string
			address, err = all.start(g, userData)
			g.running = err == nil
			all.set(vm, "guest.ipAddress", address)
		default: // The machine keeps its most recent address, as in vCenter.
			g.running = false
			if g.machine != nil {
				err = g.machine.Stop()
			}
		}

		if err != nil {
			all.t.Errorf("the guest of %s: %v", vm.Value, err)
		}
	})
}

// startGuest starts a guest and returns its address. It admits all connections, because vSphere has no firewall.
func (all *guests) start(g *guest, userData []byte) (address string, err error) {
	switch {
	case all.NoDHCP.Load():
		return "fe80::250:56ff:fe00:1", nil
	case all.hypervisor == nil:
		return "192.0.2.10", nil
	case g.machine == nil:
		g.machine, err = all.hypervisor.Boot(userData)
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
func (all *guests) noticePowerOff() {
	all.mu.Lock()
	known := maps.Clone(all.all)
	all.mu.Unlock()

	for vm, g := range known {
		if !g.mu.TryLock() { // The guest is starting, stopping or being removed.
			continue
		}

		if g.running && g.machine != nil && !g.machine.Running() {
			g.running = false
			all.set(vm, powerState, types.VirtualMachinePowerStatePoweredOff)
		}
		g.mu.Unlock()
	}
}

// setProperty changes a property of a machine in the simulator, unless the machine no longer exists.
func (all *guests) set(vm types.ManagedObjectReference, property string, value any) {
	if found := all.inventory.Get(vm); found != nil {
		ctx := &simulator.Context{Context: context.Background(), Map: all.inventory}
		all.inventory.AtomicUpdate(ctx, found, []types.PropertyChange{{Name: property, Val: value}})
	}
}
