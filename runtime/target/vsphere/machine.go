package vsphere

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// nameLimit is the maximum length of names in the inventory (API reference, VirtualMachineConfigSpec.name).
const nameLimit = 80

// instanceID returns the instance UUID of a machine.
func instanceID(k target.Key) string {
	t := k.Token()
	return fmt.Sprintf("%s-%s-%s-%s-%s", t[:8], t[8:12], t[12:16], t[16:20], t[20:])
}

// The state of a machine is derived from these properties of a virtual machine.
const (
	propState      = "runtime.powerState"
	propConnection = "runtime.connectionState"
	propAddress    = "guest.ipAddress"
	propID         = "config.instanceUuid"
)

const poweredOn, poweredOff = "poweredOn", "poweredOff"

var observedProperties = []string{propState, propConnection, propAddress, propID}

// toMachine converts a virtual machine to the state of a machine.
func toMachine(k target.Key, o object) target.Machine {
	m := target.Machine{Key: k, ID: instanceID(k)}
	switch c := o.text(propConnection); c {
	case "disconnected", "inaccessible":
		m.Phase = target.Unknown
		m.Reason = "its host or its files cannot be reached"
		return m
	case "orphaned", "invalid":
		m.Phase = target.Failing
		m.Reason = "vSphere calls it " + c
		return m
	}

	switch {
	case o.text(propID) == "": // there is no configuration while it is cloned
		m.Phase = target.Creating
	case o.text(propState) == poweredOn:
		m.Phase = target.Running
		m.Address = usableAddress(o.text(propAddress))
		if m.Address == "" {
			m.Waiting = awaitingAddress
		}
	default: // also before it runs for the first time
		m.Phase = target.Stopped
	}

	return m
}

// awaitingAddress is the activity of a machine that runs, but whose guest tools have not reported an address.
const awaitingAddress = "waiting for an address from DHCP and the guest tools"

// usableAddress returns its argument, or "" for the link-local address that guest tools report before DHCP has
// answered.
func usableAddress(text string) string {
	if address, err := netip.ParseAddr(text); err != nil || !address.IsGlobalUnicast() {
		return ""
	}
	return text
}

// findVMOrTask returns the virtual machine of a key, or the task that clones it, or nil if there is neither. A machine
// that is off may still be in the middle of cloning, and a machine that was missing may have appeared before the tasks
// were listed.
func (c *client) findVMOrTask(ctx context.Context, s settings, k target.Key) (*object, error) {
	for again := false; ; again = true {
		o, err := c.findVM(ctx, k)
		if err != nil || (o == nil && again) || (o != nil && o.text(propState) == poweredOn) {
			return o, err
		}

		task, err := c.findCloneTask(ctx, s, k)
		if err != nil || task != nil || o != nil {
			return cmp.Or(task, o), err
		}
	}
}

// findVM returns the virtual machine of a key, or nil if there is none. It reads observedProperties and the properties
// in others.
func (c *client) findVM(ctx context.Context, k target.Key, others ...string) (*object, error) {
	found, err := c.call(ctx, c.managerRef("searchIndex"), "FindByUuid",
		textNode("uuid", instanceID(k)), trueNode("vmSearch"), trueNode("instanceUuid"))
	if err != nil || found.name == "" {
		return nil, err
	}

	o, err := c.getObject(ctx, found.asRef(), append(others, observedProperties...)...)
	if id := o.text(propID); isFault(err, "ManagedObjectNotFound") || (err == nil && id != "" && id != instanceID(k)) {
		return nil, nil
	}

	return &o, err
}

// awaitClone waits until no task clones the machine of a key, and returns its virtual machine, or nil if there is none.
// If cancel is true, it tries to cancel the task.
func (c *client) awaitClone(ctx context.Context, s settings, k target.Key, cancel bool) (*object, error) {
	for {
		o, err := c.findVMOrTask(ctx, s, k)
		if err != nil || o == nil || o.ref.kind != "Task" {
			return o, err
		}

		if cancel && o.values["info"].child("cancelable").text == "true" {
			_, _ = c.call(ctx, o.ref, "CancelTask") // the task may already be over
		}

		_, err = c.waitForTask(ctx, o.ref)
		if failed := (*fault)(nil); err != nil && !errors.As(err, &failed) { // if the task failed, there is no machine
			return nil, err
		}
	}
}

// Create clones the template, and waits until that is done. The labels and the user data are part of the request, so
// that no machine exists without them.
func (h *Handler) Create(ctx context.Context, m target.Spec) (target.Machine, error) {
	const op = "create the machine"
	none := target.Machine{Key: m.Key}

	s, err := h.machineSettings(op, m)
	if err != nil {
		return none, err
	}

	config, err := cloneConfig(s, m)
	if err != nil {
		return none, classifyError(op, m, err)
	}

	var o *object
	err = h.withSession(ctx, s, func(c *client) error {
		if o, err = c.awaitClone(ctx, s, m.Key, false); err != nil || o != nil {
			return err
		}

		cloneErr := c.cloneTemplate(ctx, s, m.Key, config)
		// another call may have created it
		if o, err = c.awaitClone(ctx, s, m.Key, false); o == nil && cloneErr != nil {
			return cloneErr
		}

		return err
	})
	if err != nil || o == nil { // another call may have destroyed it
		return none, classifyError(op, m, err)
	}

	return toMachine(m.Key, *o), nil
}

// cloneConfig returns the settings in which a machine differs from its template.
func cloneConfig(s settings, m target.Spec) (node, error) {
	extra := m.Labels()
	if s.guestUser == "" { // otherwise they are copied when the machine runs, and should not stay here
		info, err := guestInfo(m)
		if err != nil {
			return node{}, err
		}
		maps.Copy(extra, info)
	}

	config := element("config", textNode("instanceUuid", instanceID(m.Key)),
		textNode("annotation", "Roboconf: "+m.Key.String()),
		// The template's cores per socket may not divide the number of CPUs.
		intNode("numCPUs", s.cpus), intNode("numCoresPerSocket", s.cpus),
		intNode("memoryMB", s.memory))

	for key, value := range extra {
		if value != "" { // a domain can be empty, an option cannot
			config.children = append(config.children, optionNode("extraConfig", key, value))
		}
	}

	// Cloud-init would read the vApp of the template instead of our options.
	config.children = append(config.children, trueNode("vAppConfigRemoved"))
	return config, nil
}

func optionNode(name, key, value string) node {
	return element(name, textNode("key", key), textNode("value", value).withType("xsd:string")).withType("OptionValue")
}

// cloneTemplate creates the virtual machine for a key as a full or linked clone of the template, and waits until the
// clone is complete. The machine stays powered off.
func (c *client) cloneTemplate(ctx context.Context, s settings, k target.Key, config node) error {
	p, err := c.resolvePlacement(ctx, s)
	if err != nil {
		return err
	}

	disks := ""
	if s.linked {
		disks = "createNewChildDiskBacking"
	}

	// Without a host, vSphere chooses one of the cluster (API reference, VirtualMachineRelocateSpec.host).
	_, err = c.runTask(ctx, p.template, "CloneVM_Task", p.folder.toNode("folder"),
		textNode("name", k.Name(nameLimit)), element("spec",
			element("location", p.datastore.toNode("datastore"),
				textNode("diskMoveType", disks), p.pool.toNode("pool")),
			textNode("template", "false"), config, textNode("powerOn", "false"), p.snapshot.toNode("snapshot")))

	return err
}

// Observe returns the state of the virtual machine, or of the task that clones it.
func (h *Handler) Observe(ctx context.Context, m target.Spec) (target.Machine, error) {
	const op = "look at the machine"
	none := target.Machine{Key: m.Key}

	s, err := h.machineSettings(op, m)
	if err != nil {
		return none, err
	}

	var o *object
	err = h.withSession(ctx, s, func(c *client) error {
		o, err = c.findVMOrTask(ctx, s, m.Key)
		return err
	})

	switch {
	case err != nil:
		return none, classifyError(op, m, err)
	case o == nil:
		none.Phase = target.Absent
		return none, nil
	}

	return toMachine(m.Key, *o), nil
}

// Advance switches a machine on. Without cloud-init, it then copies the user data. If the manager connects to the
// machine, Advance waits for its address. It returns whether the machine is ready, and otherwise when to observe it
// again.
func (h *Handler) Advance(
	ctx context.Context, m target.Spec, seen target.Machine,
) (done bool, again time.Duration, err error) {
	const op = "start the machine"
	s, err := h.machineSettings(op, m)
	copies := seen.Phase == target.Running && s.guestUser != "" && m.UserData != ""
	if err != nil || (seen.Phase != target.Stopped && !copies) {
		return seen.Phase == target.Running && (seen.Address != "" || !target.OverSSH(m.Properties)), 0, err
	}

	err = h.withSession(ctx, s, func(c *client) error {
		o, err := c.findVM(ctx, m.Key)
		switch {
		case err != nil || o == nil: // Observe decides whether it is not visible yet or gone
		case copies:
			again, err = c.copyUserData(ctx, s, o.ref, m.UserData)
			done = again == 0 && err == nil
		default:
			err = c.powerOn(ctx, s, o.ref)
		}

		return err
	})

	return done, again, classifyError(op, m, err)
}

// powerOn lets the cluster choose a host and switch a machine on there, even if an administrator wants to approve such
// choices (API reference, Datacenter.PowerOnMultiVM_Task and ClusterPowerOnVmOption).
func (c *client) powerOn(ctx context.Context, s settings, vm ref) error {
	datacenter, err := c.findByPath(ctx, s.datacenter)
	if err != nil {
		return err
	}
	if datacenter == (ref{}) {
		return notFoundError{keyDatacenter, s.datacenter}
	}

	result, err := c.runTask(ctx, datacenter, "PowerOnMultiVM_Task", vm.toNode("vm"),
		optionNode("option", "OverrideAutomationLevel", "fullyAutomated"))
	if err != nil {
		return err
	}

	for _, refused := range result.childrenNamed("notAttempted") {
		return localizedFault(refused.child("fault"))
	}

	if task := result.child("attempted", "task"); task.name != "" { // without the scheduler of a cluster
		_, err = c.waitForTask(ctx, task.asRef())
	}

	return err
}

// Destroy removes the virtual machine. If it is still being cloned, Destroy first cancels or awaits that task.
func (h *Handler) Destroy(ctx context.Context, m target.Spec) error {
	const op = "destroy the machine"
	s, err := h.machineSettings(op, m)
	if err != nil {
		return err
	}

	return classifyError(op, m, h.withSession(ctx, s, func(c *client) error {
		o, err := c.awaitClone(ctx, s, m.Key, true)
		if err == nil && o != nil {
			err = c.destroyVM(ctx, m.Key, *o)
		}

		if isFault(err, "ManagedObjectNotFound") {
			return nil
		}

		return err
	}))
}

var errOtherLabels = i18n.Errorf("it has the labels of another machine")

// destroyVM removes a virtual machine, unless its labels name another machine. Its instance UUID is derived from the
// key, so the UUID is enough if the labels were removed.
func (c *client) destroyVM(ctx context.Context, k target.Key, o object) error {
	labelled, err := c.getObject(ctx, o.ref, labelPaths()...)
	if err != nil {
		return err
	}

	if other, ours := keyOf(labelled); ours && other != k {
		return i18n.Errorf("%w: %s", errOtherLabels, other)
	}

	if o.text(propState) != poweredOff {
		if _, err := c.runTask(ctx, o.ref, "PowerOffVM_Task"); err != nil {
			return err
		}
	}

	_, err = c.runTask(ctx, o.ref, "Destroy_Task")
	return err
}

// List returns the machines of the data center.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	const op = "list the machines of vSphere"
	s, r := h.readSettings(properties)
	if err := r.Err(i18n.Key(op), ""); err != nil {
		return nil, err
	}

	var found []object
	err := h.withSession(ctx, s, func(c *client) error {
		folder, err := c.datacenterFolder(ctx, s.datacenter, "vm")
		if err == nil {
			found, err = c.listMachines(ctx, folder, append(labelPaths(), observedProperties...)...)
		}
		return err
	})
	if err != nil {
		return nil, classifyError(op, target.Spec{}, err)
	}

	var all []target.Machine
	for _, o := range found {
		// A copy that an administrator made of a machine has its labels, too.
		if k, ours := keyOf(o); ours && (domain == "" || k.Domain == domain) && o.text(propID) == instanceID(k) {
			m := toMachine(k, o)
			m.Origin = target.OriginOf(labelsOf(o))
			all = append(all, m)
		}
	}

	return all, nil
}

// labelPaths returns the paths of the labels, so that the other options are not sent. OpenStack Nova finds its machines
// in this way (vm_util.py, nvp.vm-uuid).
func labelPaths() []string {
	var all []string
	for _, label := range target.LabelNames() {
		all = append(all, `config.extraConfig["`+label+`"]`)
	}
	return all
}

// keyOf returns the key in the labels of a virtual machine.
func keyOf(o object) (target.Key, bool) { return target.KeyOf(labelsOf(o)) }

func labelsOf(o object) map[string]string {
	labels := map[string]string{}
	for _, label := range target.LabelNames() {
		labels[label] = o.values[`config.extraConfig["`+label+`"]`].child("value").text
	}
	return labels
}
