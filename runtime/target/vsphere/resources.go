package vsphere

import (
	"context"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var (
	_ target.QuotaReporter = (*Handler)(nil)
	_ target.Comparer      = (*Handler)(nil)
)

// The hardware of a virtual machine.
const (
	propCPUs   = "config.hardware.numCPU"
	propMemory = "config.hardware.memoryMB"
)

// Usages returns the memory of the pool and the space of the datastore. CPUs have no limit, because machines share
// them.
func (h *Handler) Usages(ctx context.Context, properties map[string]string) ([]target.Usage, error) {
	const op = "look at the resources of vSphere"
	s, r := h.readSettings(properties)
	if err := r.Err(i18n.Key(op), ""); err != nil {
		return nil, err
	}

	var all []target.Usage
	err := h.withSession(ctx, s, func(c *client) error {
		p, err := c.resolvePlacement(ctx, s)
		if err != nil {
			return err
		}

		pool, err := c.getObject(ctx, p.pool, "runtime.memory")
		if err != nil {
			return err
		}

		template, err := c.getObject(ctx, p.template, propMemory, "datastore", "summary.storage.committed")
		if err != nil {
			return err
		}

		disks := p.datastore
		if disks == (ref{}) {
			disks = template.values["datastore"].child("ManagedObjectReference").asRef()
		}

		each := s.memory
		if each == 0 {
			each = template.values[propMemory].asInt()
		}

		memory := pool.values["runtime.memory"]
		all = []target.Usage{{
			Account: s.url + " " + p.pool.id,
			Name:    i18n.Key("memory in MB"),
			Limit:   memory.child("maxUsage").asInt() >> 20,
			Used:    memory.child("overallUsage").asInt() >> 20,
			Each:    each,
		}}

		store, err := c.getObject(ctx, disks, "summary.capacity", "summary.freeSpace")
		size := store.values["summary.capacity"].asInt()
		free := store.values["summary.freeSpace"].asInt()
		space := target.Usage{
			Account: s.url + " " + disks.id,
			Name:    i18n.Key("disk in GB"),
			Limit:   size >> 30,
			Used:    (size - free) >> 30,
		}

		if !s.linked { // a linked clone begins empty
			space.Each = template.values["summary.storage.committed"].asInt() >> 30
		}

		all = append(all, space)
		return err
	})

	return all, classifyError(op, target.Spec{}, err)
}

// Compare returns what an administrator has changed on a machine (TG-150).
func (h *Handler) Compare(ctx context.Context, m target.Spec) ([]target.Difference, error) {
	const op = "compare the machine"
	s, err := h.machineSettings(op, m)
	if err != nil {
		return nil, err
	}

	var all []target.Difference
	compare := func(what, want, has string) {
		if want != has {
			all = append(all, target.Difference{What: what, Want: want, Has: has})
		}
	}

	err = h.withSession(ctx, s, func(c *client) error {
		o, err := c.findVM(ctx, m.Key, append(labelPaths(), propCPUs, propMemory)...)
		if err != nil || o == nil {
			return err
		}

		if s.cpus > 0 {
			compare("processors", strconv.Itoa(s.cpus), o.text(propCPUs))
		}
		if s.memory > 0 {
			compare("memory in MB", strconv.Itoa(s.memory), o.text(propMemory))
		}

		if _, ours := keyOf(*o); !ours {
			compare("labels", m.Key.String(), "")
		}

		return nil
	})

	return all, classifyError(op, m, err)
}

// Network names the network of the machines after their data center.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.readSettings(properties) // Check reports errors
	return target.Network{Name: "vSphere " + s.datacenter}
}

// Relabel updates the labels in the options of a virtual machine. It starts no task if the labels are already right.
func (h *Handler) Relabel(ctx context.Context, m target.Spec) error {
	const op = "label the machine"
	s, err := h.machineSettings(op, m)
	if err != nil {
		return err
	}

	return classifyError(op, m, h.withSession(ctx, s, func(c *client) error {
		o, err := c.findVM(ctx, m.Key, labelPaths()...)
		if err != nil || o == nil {
			return err
		}

		config := element("spec")
		want := m.Labels()
		for key, has := range labelsOf(*o) {
			if has != want[key] { // an option without a value is removed (API reference, ConfigSpec.extraConfig)
				config.children = append(config.children, optionNode("extraConfig", key, want[key]))
			}
		}

		if config.children == nil {
			return nil
		}

		_, err = c.runTask(ctx, o.ref, "ReconfigVM_Task", config)
		return err
	}))
}
