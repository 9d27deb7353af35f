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
type session struct {
	settings
	clients
	spec        target.Spec
	group, name string
}

// newSession parses the properties, and creates the clients. op names the operation in errors.
func (h *Handler) newSession(op i18n.Text, spec target.Spec) (session, error) {
	s, r := h.readSettings(spec.Properties)
	if err := r.Err(i18n.Key(op), spec.Key.Scope); err != nil {
		return session{}, err
	}

	c, err := h.newClients(s)
	if err != nil { // no request was sent, so a setting is wrong
		return session{}, &target.Error{
			Op:     i18n.Key(op),
			Target: Name,
			Scope:  spec.Key.Scope,
			Class:  target.Invalid,
			Err:    err,
			Fix:    "correct the target's properties",
		}
	}

	az := session{settings: s, clients: c, spec: spec, group: s.groupOf(spec.Key), name: resourceName(spec.Key)}
	if id, problem := arm.ParseResourceID(spec.ID); problem == nil {
		az.group = id.ResourceGroupName
	}

	return az, nil
}

// resourceName returns the name of the resources of a machine. Host names are limited to 64 characters.
func resourceName(k target.Key) string { return k.Name(60) }

// resourceID returns the id of a resource in the group.
func (az session) resourceID(kind, name string) string {
	return "/subscriptions/" + az.subscription + "/resourceGroups/" + az.group + "/providers/" + kind + "/" + name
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
type machineResources struct {
	vm      *armcompute.VirtualMachine
	card    *armnetwork.Interface
	address *armnetwork.PublicIPAddress
	// firewall is the security group that was created for the machine.
	firewall *armnetwork.SecurityGroup
}

// exists reports whether there is a machine, complete or not. p may be nil.
func (p *machineResources) exists() bool {
	return p != nil &&
		(p.vm != nil || p.card != nil || p.address != nil ||
			(p.firewall != nil && p.firewall.Tags[tagDestroying] != nil))
}

// tags returns the tags of each existing resource, starting with the virtual machine.
func (p machineResources) tags() (all []map[string]*string) {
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
	stateSucceeded = "Succeeded"
	stateFailed    = "Failed"
	stateDeleting  = "Deleting"
)

// cardState returns the provisioning state of the network card, or "" if there is none.
func (p machineResources) cardState() string {
	if p.card == nil || p.card.Properties == nil || p.card.Properties.ProvisioningState == nil {
		return ""
	}
	return string(*p.card.Properties.ProvisioningState)
}

// addressState returns the provisioning state of the public address, or "" if there is none.
func (p machineResources) addressState() string {
	if p.address == nil || p.address.Properties == nil || p.address.Properties.ProvisioningState == nil {
		return ""
	}
	return string(*p.address.Properties.ProvisioningState)
}

// readResources reads the resources of the machine.
func (az session) readResources(ctx context.Context) (p machineResources, err error) {
	p.vm, err = az.readVM(ctx)
	if err != nil {
		return p, err
	}

	card, err := nilIfAbsent(az.network.NewInterfacesClient().Get(ctx, az.group, az.name, nil))
	if err != nil {
		return p, err
	}

	if card != nil {
		p.card = &card.Interface
	}

	address, err := nilIfAbsent(az.network.NewPublicIPAddressesClient().Get(ctx, az.group, az.name, nil))
	if address != nil {
		p.address = &address.PublicIPAddress
	}

	if err != nil {
		return p, err
	}

	group, err := nilIfAbsent(az.network.NewSecurityGroupsClient().Get(ctx, az.group, az.name, nil))
	if group != nil {
		p.firewall = &group.SecurityGroup
	}

	return p, err
}

// readVM reads the virtual machine with its power state.
func (az session) readVM(ctx context.Context) (*armcompute.VirtualMachine, error) {
	vm, err := nilIfAbsent(az.compute.NewVirtualMachinesClient().Get(ctx, az.group, az.name,
		&armcompute.VirtualMachinesClientGetOptions{Expand: to.Ptr(armcompute.InstanceViewTypesInstanceView)}))
	if vm == nil {
		return nil, err
	}
	return &vm.VirtualMachine, nil
}

// Create creates the resource group and the first resource of the machine. Advance creates the others.
func (h *Handler) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	m, err := h.create(ctx, spec)
	return m, classifyError("create the machine", spec, err)
}

// create returns the machine of spec if it exists. Otherwise it creates the resource group and only the first resource
// of the machine, which is the public address or the network card, and returns the machine in the phase Creating.
func (h *Handler) create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	none := target.Machine{Key: spec.Key}

	az, err := h.newSession("create the machine", spec)
	if err != nil {
		return none, err
	}

	if strings.Count(spec.Key.Scope, "/") > 1 {
		return none, errNested
	}

	if _, err := az.customData(); err != nil {
		return none, err
	}

	p, err := az.readResources(ctx)
	if err != nil {
		return none, err
	}

	if !p.exists() {
		if err = az.ensureGroup(ctx); err == nil && az.public {
			err = az.createAddress(ctx)
		} else if err == nil {
			_, err = az.createNextResource(ctx) // creates the card in the user's network
		}

		if err != nil {
			return none, retryIfAbsent(err)
		}

		return target.Machine{Key: spec.Key, ID: az.resourceID(typeMachine, az.name), Phase: target.Creating}, nil
	}

	return az.toMachine(p), nil
}

// ensureGroup creates the resource group if it does not exist. An account may have permissions on an existing group
// only.
func (az session) ensureGroup(ctx context.Context) error {
	groups := az.resources.NewResourceGroupsClient()
	if group, err := nilIfAbsent(groups.Get(ctx, az.group, nil)); err != nil || group != nil {
		return err
	}

	_, err := groups.CreateOrUpdate(ctx, az.group, armresources.ResourceGroup{
		Location: &az.location,
		Tags:     az.sharedTags(),
	}, nil)

	return err
}

// sharedTags returns the tags for resources that all machines of the application use.
func (az session) sharedTags() map[string]*string {
	own := map[string]string{target.LabelDomain: az.spec.Key.Domain, target.LabelApp: az.spec.Key.App}
	for _, label := range []string{target.LabelManager, target.LabelEnvironment, target.LabelBegan} {
		if value := az.spec.Labels()[label]; value != "" {
			own[label] = value
		}
	}
	return toTags(own)
}

// Observe reads the resources of a machine, and returns its state.
func (h *Handler) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	const op = "look at the machine"
	unknown := target.Machine{Key: spec.Key}

	az, err := h.newSession(op, spec)
	if err != nil {
		return unknown, classifyError(op, spec, err)
	}

	p, err := az.readResources(ctx)
	if err != nil {
		return unknown, classifyError(op, spec, err)
	}

	return az.toMachine(p), nil
}

// toMachine derives the state of a machine from its resources. The id is the id of the virtual machine, even before
// that exists.
func (az session) toMachine(p machineResources) target.Machine {
	m := target.Machine{Key: az.spec.Key, Phase: target.Absent}

	if !p.exists() {
		return m
	}

	m.ID = az.resourceID(typeMachine, az.name)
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
	if p.cardState() == stateDeleting || p.addressState() == stateDeleting || p.firewallState() == stateDeleting {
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
	case equalFold(p.ProvisioningState, stateDeleting):
		return target.Deleting, ""
	case equalFold(p.ProvisioningState, "Creating"):
		return target.Creating, ""
	case equalFold(p.ProvisioningState, stateFailed) && (power == "" || inside):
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
	resourcePause = time.Second // addresses and network cards take a few seconds
	bootPause     = 5 * time.Second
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

	az, err := h.newSession(op, spec)
	if err != nil {
		return false, 0, classifyError(op, spec, err)
	}

	if seen.Phase == target.Stopped {
		again = bootPause
		err = dropPoller(az.compute.NewVirtualMachinesClient().BeginStart(ctx, az.group, az.name, nil))
	} else {
		again, err = az.createNextResource(ctx)
	}

	return false, again, classifyError(op, spec, retryIfAbsent(err))
}

// retryIfAbsent marks the error that a resource or its group does not exist as retryable, because the resource may have
// been created a moment ago. Other errors are returned unchanged.
func retryIfAbsent(err error) error {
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
func (az session) createNextResource(ctx context.Context) (again time.Duration, err error) {
	p, err := az.readResources(ctx)
	switch {
	case err != nil:
		return 0, err
	case p.vm != nil:
		return bootPause, nil
	case az.public && (p.address == nil || p.addressState() == stateFailed):
		return resourcePause, az.createAddress(ctx)
	case az.public && p.addressState() != stateSucceeded:
		return resourcePause, nil
	case az.ownsFirewall() && (p.firewall == nil || p.firewallState() == stateFailed):
		return resourcePause, az.putFirewall(ctx, p.firewall)
	case az.ownsFirewall() && p.firewallState() != stateSucceeded:
		return resourcePause, nil
	case az.ownsFirewall() && !az.spec.Identifies(az.spec.ID, toLabels(p.firewall.Tags)):
		return 0, i18n.Errorf("%w: %s", errForeign, az.name)
	case az.hasStaleRules(p):
		return resourcePause, az.putFirewall(ctx, p.firewall)
	case p.card == nil || p.cardState() == stateFailed:
		subnet, err := az.ensureSubnet(ctx)
		if subnet == "" {
			return resourcePause, err
		}
		return resourcePause, az.createCard(ctx, subnet)
	case p.cardState() != stateSucceeded:
		return resourcePause, nil
	}

	disks, ready, err := az.ensureDataDisks(ctx)
	if !ready {
		return resourcePause, err
	}

	return bootPause, az.createVM(ctx, disks)
}

// Destroy removes the resources of a machine one after the other. Each call starts to delete the resource that holds on
// to the others. Azure removes the card, the address and the disks with the virtual machine (its delete options),
// unless that was never created. The security group is removed last.
func (h *Handler) Destroy(ctx context.Context, spec target.Spec) error {
	const op = "destroy the machine"
	az, err := h.newSession(op, spec)
	if err != nil {
		return classifyError(op, spec, err)
	}

	p, err := az.readResources(ctx)
	if err == nil && p != (machineResources{}) && az.toMachine(p).Phase != target.Deleting {
		err = az.deleteNextResource(ctx, p)
	}

	return classifyError(op, spec, err)
}

// deleteNextResource starts to delete the next resource of the machine. It refuses if any of the resources is foreign.
func (az session) deleteNextResource(ctx context.Context, p machineResources) error {
	for _, tags := range p.tags() { // they were found by their name only
		if !az.spec.Identifies(az.spec.ID, toLabels(tags)) {
			return i18n.Errorf("%w: %s", errForeign, az.name)
		}
	}

	if err := az.markDestroying(ctx, p.firewall); err != nil {
		return err
	}

	if p.vm != nil {
		return dropPoller(az.compute.NewVirtualMachinesClient().BeginDelete(ctx, az.group, az.name, nil))
	}

	if err := az.removeVolumes(ctx); err != nil {
		return err
	}

	if p.card != nil {
		return dropPoller(az.network.NewInterfacesClient().BeginDelete(ctx, az.group, az.name, nil))
	}
	if p.address != nil {
		return dropPoller(az.network.NewPublicIPAddressesClient().BeginDelete(ctx, az.group, az.name, nil))
	}

	return dropPoller(az.network.NewSecurityGroupsClient().BeginDelete(ctx, az.group, az.name, nil))
}

// Relabel updates the tags and the firewall rules of a machine. It keeps foreign tags, and only sends what differs.
func (h *Handler) Relabel(ctx context.Context, spec target.Spec) error {
	const op = "label the machine"
	az, err := h.newSession(op, spec)
	if err != nil {
		return classifyError(op, spec, err)
	}

	ctx = withRetries(ctx)
	p, err := az.readResources(ctx)
	if err == nil && az.hasStaleRules(p) && az.spec.Identifies(az.spec.ID, toLabels(p.firewall.Tags)) {
		err = az.putFirewall(ctx, p.firewall)
	}

	if err != nil || p.vm == nil {
		return classifyError(op, spec, err)
	}

	if tags := withTags(p.vm.Tags, spec.Labels()); !maps.Equal(toLabels(tags), toLabels(p.vm.Tags)) {
		change := armcompute.VirtualMachineUpdate{Tags: tags}
		err = dropPoller(az.compute.NewVirtualMachinesClient().BeginUpdate(ctx, az.group, az.name, change, nil))
	}

	return classifyError(op, spec, err)
}
