package live

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
)

// Exports returns the exported variables of an instance with the known values.
func (v *View) Exports(path string) []model.Variable {
	if v == nil || v.App == nil {
		return nil
	}

	managed := model.Find(v.Instances, path)
	i := cmp.Or(model.Find(v.App.Instances, path), managed)
	if i == nil || v.App.Graph.Component(i.Component) == nil {
		return nil
	}

	machine, _ := v.Status(v.MachineOf(path))
	s, _ := v.Status(path)
	s.Path = path // the instance may exist only in the files
	exports := present.Exports(v.App.Graph, v.App.Instances, i, s, machine.Address)

	if managed == nil || managed.Component != i.Component {
		return exports
	}

	for _, drawn := range model.ResolvedExports(v.App.Graph,
		path, managed, machine.Address, model.FinderOf(v.Instances)) {
		open := func(e model.Variable) bool { // a random port, or a reference to one
			return e.Name == drawn.Name && (e.Value.Text == "" || strings.Contains(e.Value.Text, "$("))
		}
		if k := slices.IndexFunc(exports, open); k >= 0 {
			exports[k].Value = drawn.Value
		}
	}

	return exports
}

// Served returns the addresses, as host:port, at which this host can reach an instance. For a machine, it returns the
// addresses of all instances on it.
func (v *View) Served(path string) []string {
	if v == nil || !v.Real {
		return nil
	}

	machine := v.MachineOf(path)
	at, _ := v.Status(machine)
	if path == machine {
		if known := v.Machines[machine].Ports; len(known) > 0 {
			var out []string
			for _, p := range known {
				out = append(out, p.Outer)
			}
			return out
		}

		var out []string
		for _, s := range v.Statuses {
			if !s.Machine && v.MachineOf(s.Path) == machine {
				out = append(out, v.Served(s.Path)...)
			}
		}

		return out
	}

	var out []string
	for _, e := range v.Exports(path) {
		_, name := model.SplitName(e.Name)
		if port, err := strconv.Atoi(e.Value.Text); err == nil &&
			strings.Contains(strings.ToLower(name), "port") && at.Address != "" {
			// facets repeat a port
			if address := v.reachableAddress(machine, at.Address, port); !slices.Contains(out, address) {
				out = append(out, address)
			}
		}
	}

	return out
}

// reachableAddress returns the address at which a port of a machine can be reached. That is the published address if
// there is one, and otherwise the address of the machine.
func (v *View) reachableAddress(machine, address string, port int) string {
	for _, p := range v.Machines[machine].Ports {
		if p.Inner == port {
			return p.Outer
		}
	}
	return net.JoinHostPort(address, strconv.Itoa(port))
}
