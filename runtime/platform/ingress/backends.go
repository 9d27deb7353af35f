package ingress

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Backend is a port of a machine that receives the requests of visitors.
type Backend struct {
	upstream.Server
	// Service is upstream.Web, or the destination of a route.
	Service string
	Machine string
	// Ready is set if the backend's program is started, and no stop of it is requested.
	Ready   bool
	Outlook Outlook
	// Instances holds the paths of the instances that may have the port.
	Instances []string
	// Dependencies and Suppliers are the services without which the backend answers with errors.
	Dependencies []Dependency
	Suppliers    []Supplier
	// Activities describes the Instances, the Dependencies and the Suppliers.
	Activities []Activity
	// IsBalancer is set if its program passes the requests on to the backends that it imports.
	IsBalancer bool
	// IsLost is set if its machine has been silent for so long that its exports are withdrawn.
	IsLost bool
}

// Needs reports whether stopping the instance at path may close the backend's port.
func (b Backend) Needs(path string) bool {
	return slices.ContainsFunc(b.Instances, func(own string) bool { return model.Within(own, path) })
}

// Backends returns the ProxiedPorts of the machines that have an address. It goes by their last known
// states, because a program keeps serving without its agent.
func Backends(app api.App) (list []Backend) {
	for _, st := range app.Statuses {
		if !st.Machine || app.Requested[st.Path][model.DockerTrial] != "" {
			continue
		}

		ports := ProxiedPorts(app.Requested[st.Path])
		if st.Surge { // a temporary replica lacks the data of its original
			if original := model.Find(app.Instances, st.CopyOf); original != nil {
				for service, port := range ProxiedPorts(original.Data) {
					ports[service] = cmp.Or(ports[service], port)
				}
			}
		}

		address, err := netip.ParseAddr(st.Address)
		if err != nil {
			continue
		}

		for _, service := range slices.Sorted(maps.Keys(ports)) {
			b := newBackend(app, st.Path, netip.AddrPortFrom(address, ports[service]))
			b.Service = service
			list = append(list, b)
		}
	}

	return list
}

// byService groups backends by their Service.
func byService(backends []Backend) map[string][]Backend {
	groups := map[string][]Backend{}
	for _, b := range backends {
		groups[b.Service] = append(groups[b.Service], b)
	}

	return groups
}

// newBackend describes the machine that serves at an address: its instances, their dependencies, and whether it is
// ready.
func newBackend(app api.App, machine string, address netip.AddrPort) Backend {
	b := Backend{Server: upstream.Server{Address: address}, Machine: machine}

	onMachine := filter(app.Statuses, func(st manager.Status) bool { return model.Within(st.Path, machine) && !st.Job })
	serving := filter(onMachine, func(st manager.Status) bool {
		return exportedNumber(app, st.Path, "port", 0) == int(address.Port())
	})
	if len(serving) == 0 {
		serving = filter(onMachine, func(st manager.Status) bool { return !st.Machine })
	}

	b.Dependencies = dependenciesOf(app, serving)
	b.Suppliers = suppliersOf(app, serving)

	for _, st := range serving {
		b.Instances = append(b.Instances, st.Path)

		for _, above := range onMachine {
			if model.Within(st.Path, above.Path) {
				b.Outlook = max(b.Outlook, outlookOf(above))
			}
		}

		stops := func(above manager.Status) bool {
			isStopRequested := above.Requested != nil && *above.Requested != lifecycle.DeployedStarted
			isStopping := above.State == lifecycle.Undeploying || above.Restarting || isStopRequested

			return model.Within(st.Path, above.Path) && isStopping
		}

		if st.State == lifecycle.DeployedStarted && !slices.ContainsFunc(onMachine, stops) {
			b.Weight = *cmp.Or(st.Weight, new(exportedNumber(app, st.Path, rollout.WeightVariable, 1)))
			b.Ready = b.Weight > 0
		}

		b.IsBalancer = b.IsBalancer || isBalancer(app.Graph, st.Component)
		b.IsLost = b.IsLost || (st.Unreachable != nil && st.Unreachable.Withdrawn)
	}

	for _, st := range app.Statuses {
		isSupplier := slices.ContainsFunc(b.Suppliers, func(s Supplier) bool { return s.Path == st.Path })
		isDependency := slices.ContainsFunc(b.Dependencies, func(d Dependency) bool { return d.Path == st.Path })

		if isSupplier || isDependency || slices.Contains(b.Instances, st.Path) {
			b.Activities = append(b.Activities, activityOf(st))
		}
	}

	return b
}

// exportedNumber returns the number that the instance at path exports under name, or fallback if it exports none.
func exportedNumber(app api.App, path, name string, fallback int) int {
	i := model.Find(app.Instances, path)
	if i == nil || app.Graph.Component(i.Component) == nil {
		return fallback
	}

	for _, v := range model.EffectiveExports(app.Graph, path, i, "") {
		_, local := model.SplitName(v.Name)
		if n, err := strconv.Atoi(v.Value.Text); local == name && err == nil {
			return n
		}
	}

	return fallback
}
