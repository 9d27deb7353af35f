package azure

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/resources/armresources"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// session holds the settings and the clients for one call about one machine. All resources of the machine are in the
// resource group named group, and have the same name.
type site struct {
	settings
	clients
	spec        target.Spec
	group, name string
}

// newSession parses the properties, and creates the clients. op names the operation in errors.
func (h *Handler) site(op i18n.Text, spec target.Spec) (site, error) {
	s, r := h.read(spec.Properties)
	if err := r.Err(i18n.Key(op), spec.Key.Scope); err != nil {
		return site{}, err
	}

	c, err := h.connect(s)
	if err != nil { // no request was sent, so a setting is wrong
		return site{}, &target.Error{
			Op:     i18n.Key(op),
			Target: Name,
			Scope:  spec.Key.Scope,
			Class:  target.Invalid,
			Err:    err,
			Fix:    "correct the target's properties",
		}
	}

	at := site{settings: s, clients: c, spec: spec, group: s.groupOf(spec.Key), name: nameOf(spec.Key)}
	if id, problem := arm.ParseResourceID(spec.ID); problem == nil {
		at.group = id.ResourceGroupName
	}

	return at, nil
}

// resourceName returns the name of the resources of a machine. Host names are limited to 64 characters.
func nameOf(k target.Key) string { return k.Name(60) }

// resourceID returns the id of a resource in the group.
func (at site) id(kind, name string) string {
	return "/subscriptions/" + at.subscription + "/resourceGroups/" + at.group + "/providers/" + kind + "/" + name
}

// The types of resources.
const (
	typeMachine       = "Microsoft.Compute/virtualMachines"
	typeDisk          = "Microsoft.Compute/disks"
	typeCard          = "Microsoft.Network/networkInterfaces"
	typeAddress       = "Microsoft.Network/publicIPAddresses"
	typeNetwork       = "Microsoft.Network/virtualNetworks"
	typeSecurityGroup = "Microsoft.Network/networkSecurityGroups"
)

// machineResources holds the resources of a machine. A resource that does not exist is nil.
type parts struct {
	vm      *armcompute.VirtualMachine
	card    *armnetwork.Interface
	address *armnetwork.PublicIPAddress
	// firewall is the security group that was created for the machine.
	firewall *armnetwork.SecurityGroup
}

// exists reports whether there is a machine, complete or not. p may be nil.
func (p *parts) exists() bool {
	return p != nil &&
		(p.vm != nil || p.card != nil || p.address != nil || (p.firewall != nil && p.firewall.Tags[tagEnding] != nil))
}

// tags returns the tags of each existing resource, starting with the virtual machine.
func (p parts) tags() (all []map[string]*string) {
	if p.vm != nil {
		all = append(all, p.vm.Tags)
	}
	if p.card != nil {
		all = append(all, p.card.Tags)
	}
	if p.address != nil {
		all = append(all, p.address.Tags)
	}
	if p.firewall != nil {
		all = append(all, p.firewall.Tags)
	}

	return all
}

// These are the provisioning states that the handler acts on.
const (
	succeeded = "Succeeded"
	failed    = "Failed"
	deleting  = "Deleting"
)

// cardState returns the provisioning state of the network card, or "" if there is none.
func (p parts) cardState() string {
	if p.card == nil || p.card.Properties == nil || p.card.Properties.ProvisioningState == nil {
		return ""
	}
	return string(*p.card.Properties.ProvisioningState)
}

// addressState returns the provisioning state of the public address, or "" if there is none.
func (p parts) addressState() string {
	if p.address == nil || p.address.Properties == nil || p.address.Properties.ProvisioningState == nil {
		return ""
	}
	return string(*p.address.Properties.ProvisioningState)
}

// readResources reads the resources of the machine.
func (at site) readResources(ctx context.Context) (p parts, err error) {
	p.vm, err = at.vm(ctx)
	if err != nil {
		return p, err
	}

	card, err := found(at.network.NewInterfacesClient().Get(ctx, at.group, at.name, nil))
	if err != nil {
		return p, err
	}

	if card != nil {
		p.card = &card.Interface
	}

	address, err := found(at.network.NewPublicIPAddressesClient().Get(ctx, at.group, at.name, nil))
	if address != nil {
		p.address = &address.PublicIPAddress
	}

	if err != nil {
		return p, err
	}

	group, err := found(at.network.NewSecurityGroupsClient().Get(ctx, at.group, at.name, nil))
	if group != nil {
		p.firewall = &group.SecurityGroup
	}

	return p, err
}

// readVM reads the virtual machine with its power state.
func (at site) vm(ctx context.Context) (*armcompute.VirtualMachine, error) {
	vm, err := found(at.compute.NewVirtualMachinesClient().Get(ctx, at.group, at.name,
		&armcompute.VirtualMachinesClientGetOptions{Expand: to.Ptr(armcompute.InstanceViewTypesInstanceView)}))
	if vm == nil {
		return nil, err
	}
	return &vm.VirtualMachine, nil
}

// Create creates the resource group and the first resource of the machine. Advance creates the others.
func (h *Handler) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	m, err := h.create(ctx, spec)
	return m, failure("create the machine", spec, err)
}

func (h *Handler) create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	none := target.Machine{Key: spec.Key}

	at, err := h.site("create the machine", spec)
	if err != nil {
		return none, err
	}

	if strings.Count(spec.Key.Scope, "/") > 1 {
		return none, errNested
	}

	if _, err := at.customData(); err != nil {
		return none, err
	}

	p, err := at.readResources(ctx)
	if err != nil {
		return none, err
	}

	if !p.exists() {
		if err = at.makeGroup(ctx); err == nil && at.public {
			err = at.makeAddress(ctx)
		} else if err == nil {
			_, err = at.next(ctx) // creates the card in the user's network
		}

		if err != nil {
			return none, notYet(err)
		}

		return target.Machine{Key: spec.Key, ID: at.id(typeMachine, at.name), Phase: target.Creating}, nil
	}

	return at.machine(p), nil
}

// ensureGroup creates the resource group if it does not exist. An account may have permissions on an existing group
// only.
func (at site) makeGroup(ctx context.Context) error {
	groups := at.resources.NewResourceGroupsClient()
	if group, err := found(groups.Get(ctx, at.group, nil)); err != nil || group != nil {
		return err
	}

	_, err := groups.CreateOrUpdate(ctx, at.group, armresources.ResourceGroup{
		Location: &at.location,
		Tags:     at.shared(),
	}, nil)

	return err
}

// sharedTags returns the tags for resources that all machines of the application use.
func (at site) shared() map[string]*string {
	own := map[string]string{target.LabelDomain: at.spec.Key.Domain, target.LabelApp: at.spec.Key.App}
	for _, label := range []string{target.LabelManager, target.LabelEnvironment, target.LabelBegan} {
		if value := at.spec.Labels()[label]; value != "" {
			own[label] = value
		}
	}
	return texts(own)
}

// Observe reads the resources of a machine, and returns its state.
func (h *Handler) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	const op = "look at the machine"
	unknown := target.Machine{Key: spec.Key}

	at, err := h.site(op, spec)
	if err != nil {
		return unknown, failure(op, spec, err)
	}

	p, err := at.readResources(ctx)
	if err != nil {
		return unknown, failure(op, spec, err)
	}

	return at.machine(p), nil
}

// toMachine derives the state of a machine from its resources. The id is the id of the virtual machine, even before
// that exists.
func (at site) machine(p parts) target.Machine {
	m := target.Machine{Key: at.spec.Key, Phase: target.Absent}

	if !p.exists() {
		return m
	}

	m.ID = at.id(typeMachine, at.name)
	m.Phase = target.Creating

	if p.card != nil && p.card.Properties != nil {
		for _, c := range p.card.Properties.IPConfigurations {
			if c.Properties != nil && c.Properties.PrivateIPAddress != nil {
				m.Address = *c.Properties.PrivateIPAddress
			}
		}
	}

	if p.address != nil && p.address.Properties != nil && p.address.Properties.IPAddress != nil {
		m.Address = *p.address.Properties.IPAddress
	}
	if p.cardState() == deleting || p.addressState() == deleting || p.firewallState() == deleting {
		m.Phase = target.Deleting
	}
	if p.vm != nil {
		m.Phase, m.Reason = phaseOf(p.vm)
	}

	return m
}

// phaseOf returns the phase of a virtual machine and the reason of a failure. Azure reports both the state of the last
// operation and the power state ("States and billing status of Azure Virtual Machines").
func phaseOf(vm *armcompute.VirtualMachine) (target.Phase, string) {
	p := vm.Properties
	if p == nil {
		return target.Unknown, ""
	}

	power := ""
	reason := ""
	inside := false
	if p.InstanceView != nil {
		for _, s := range p.InstanceView.Statuses {
			if s == nil || s.Code == nil {
				continue
			}

			if state, ok := strings.CutPrefix(*s.Code, "PowerState/"); ok {
				power = state
			}

			if code, ok := strings.CutPrefix(*s.Code, "ProvisioningState/failed/"); ok {
				reason = code
				inside = strings.HasPrefix(code, "OSProvisioning")
				if s.Message != nil {
					reason += ": " + *s.Message
				}
			}
		}
	}

	switch {
	case is(p.ProvisioningState, deleting):
		return target.Deleting, ""
	case is(p.ProvisioningState, "Creating"):
		return target.Creating, ""
	case is(p.ProvisioningState, failed) && (power == "" || inside):
		return target.Failing, reason // it never ran, or its system did not finish its first start
	}

	switch power {
	case "running":
		return target.Running, ""
	case "starting":
		return target.Creating, ""
	case "stopping", "stopped", "deallocating", "deallocated":
		return target.Stopped, reason
	}

	return target.Unknown, ""
}

// These are the pauses before the next observation.
const (
	partTime = time.Second // addresses and network cards take a few seconds
	bootTime = 5 * time.Second
)

// Advance creates the next missing resource, or starts a stopped machine. It returns whether the machine runs, and
// otherwise when to observe it again.
func (h *Handler) Advance(
	ctx context.Context, spec target.Spec, seen target.Machine,
) (done bool, again time.Duration, err error) {
	const op = "start the machine"

	if seen.Phase == target.Running {
		return true, 0, nil
	}

	at, err := h.site(op, spec)
	if err != nil {
		return false, 0, failure(op, spec, err)
	}

	if seen.Phase == target.Stopped {
		again = bootTime
		err = begun(at.compute.NewVirtualMachinesClient().BeginStart(ctx, at.group, at.name, nil))
	} else {
		again, err = at.next(ctx)
	}

	return false, again, failure(op, spec, notYet(err))
}

// retryIfAbsent marks the error that a resource or its group does not exist as retryable, because the resource may have
// been created a moment ago. Other errors are returned unchanged.
func notYet(err error) error {
	if isAbsent(err) {
		return lateError{err}
	}
	return err
}

// lateError says that a resource is not visible yet.
type lateError struct{ error }

func (e lateError) Unwrap() error { return e.error }

// createNextResource creates the first missing resource, unless an earlier one is not ready yet. It returns when to
// look again.
func (at site) next(ctx context.Context) (again time.Duration, err error) {
	p, err := at.readResources(ctx)
	switch {
	case err != nil:
		return 0, err
	case p.vm != nil:
		return bootTime, nil
	case at.public && (p.address == nil || p.addressState() == failed):
		return partTime, at.makeAddress(ctx)
	case at.public && p.addressState() != succeeded:
		return partTime, nil
	case at.ownsFirewall() && (p.firewall == nil || p.firewallState() == failed):
		return partTime, at.putFirewall(ctx, p.firewall)
	case at.ownsFirewall() && p.firewallState() != succeeded:
		return partTime, nil
	case at.ownsFirewall() && !at.spec.Identifies(at.spec.ID, labels(p.firewall.Tags)):
		return 0, i18n.Errorf("%w: %s", errForeign, at.name)
	case at.hasStaleRules(p):
		return partTime, at.putFirewall(ctx, p.firewall)
	case p.card == nil || p.cardState() == failed:
		subnet, err := at.subnetID(ctx)
		if subnet == "" {
			return partTime, err
		}
		return partTime, at.makeCard(ctx, subnet)
	case p.cardState() != succeeded:
		return partTime, nil
	}

	disks, ready, err := at.dataDisks(ctx)
	if !ready {
		return partTime, err
	}

	return bootTime, at.makeMachine(ctx, disks)
}

// Destroy removes the resources of a machine one after the other. Each call starts to delete the resource that holds on
// to the others. Azure removes the card, the address and the disks with the virtual machine (its delete options),
// unless that was never created. The security group is removed last.
func (h *Handler) Destroy(ctx context.Context, spec target.Spec) error {
	const op = "destroy the machine"
	at, err := h.site(op, spec)
	if err != nil {
		return failure(op, spec, err)
	}

	p, err := at.readResources(ctx)
	if err == nil && p != (parts{}) && at.machine(p).Phase != target.Deleting {
		err = at.remove(ctx, p)
	}

	return failure(op, spec, err)
}

// deleteNextResource starts to delete the next resource of the machine. It refuses if any of the resources is foreign.
func (at site) remove(ctx context.Context, p parts) error {
	for _, tags := range p.tags() { // they were found by their name only
		if !at.spec.Identifies(at.spec.ID, labels(tags)) {
			return i18n.Errorf("%w: %s", errForeign, at.name)
		}
	}

	if err := at.markEnding(ctx, p.firewall); err != nil {
		return err
	}

	if p.vm != nil {
		return begun(at.compute.NewVirtualMachinesClient().BeginDelete(ctx, at.group, at.name, nil))
	}

	if err := at.removeVolumes(ctx); err != nil {
		return err
	}

	if p.card != nil {
		return begun(at.network.NewInterfacesClient().BeginDelete(ctx, at.group, at.name, nil))
	}
	if p.address != nil {
		return begun(at.network.NewPublicIPAddressesClient().BeginDelete(ctx, at.group, at.name, nil))
	}

	return begun(at.network.NewSecurityGroupsClient().BeginDelete(ctx, at.group, at.name, nil))
}

// Relabel updates the tags and the firewall rules of a machine. It keeps foreign tags, and only sends what differs.
func (h *Handler) Relabel(ctx context.Context, spec target.Spec) error {
	const op = "label the machine"
	at, err := h.site(op, spec)
	if err != nil {
		return failure(op, spec, err)
	}

	ctx = patient(ctx)
	p, err := at.readResources(ctx)
	if err == nil && at.hasStaleRules(p) && at.spec.Identifies(at.spec.ID, labels(p.firewall.Tags)) {
		err = at.putFirewall(ctx, p.firewall)
	}

	if err != nil || p.vm == nil {
		return failure(op, spec, err)
	}

	if tags := withTags(p.vm.Tags, spec.Labels()); !maps.Equal(labels(tags), labels(p.vm.Tags)) {
		change := armcompute.VirtualMachineUpdate{Tags: tags}
		err = begun(at.compute.NewVirtualMachinesClient().BeginUpdate(ctx, at.group, at.name, change, nil))
	}

	return failure(op, spec, err)
}
