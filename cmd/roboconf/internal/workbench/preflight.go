package workbench

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/envs"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker/swarm"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/tui/destinations"
	"github.com/roboconf/workbench/tui/live"
)

// runPreflight finds the destinations to which an application can be deployed from this host, with what each one lacks
// and its plan.
func runPreflight(ctx context.Context, h *reach.Host, dir string) (live.Preflight, error) {
	a := destinations.Application{
		Connect: func(ctx context.Context, name string) (*client.Client, error) {
			return h.ConnectPlanner(ctx, dir, name)
		},
		Status: func(ctx context.Context, name string) (api.Status, error) { return h.StatusIn(ctx, dir, name) },
	}

	for _, k := range h.Labs() {
		if k.Destination != "" {
			a.Labs = append(a.Labs, destinations.Lab{Name: k.Name, Title: k.Destination, Machines: k.Machines})
		}
	}

	running := h.DeploymentsOf(dir)
	if len(running) > 0 && running[0].Environment == "" {
		deployed := (&labs{host: h}).labKindOf(running[0])
		a.Deployed = destinations.Lab{Name: deployed.Name, Title: deployed.Title}
	}

	for _, name := range environment.List(dir) {
		e := destinations.Environment{Name: name, Manager: reach.ManagerHost(dir, name)}
		read, err := environment.Read(dir, name)
		// its socket is on the manager's host
		onNode := e.Manager != "" && platform.HandlerOf(read.Target) == swarm.Name
		e.Unchecked = onNode || reach.UsesLogin(deployment.In(dir, name))
		e.Invalid = err

		if read.Server != nil { // the engine of this host says nothing about it
			e.Server = envs.SetupOf(h, dir, diag.English).ServerOf(read).Words()
			e.Unchecked = true
		}

		a.Environments = append(a.Environments, e)
	}

	for _, name := range environmentsWithoutFile(running, dir) {
		e := destinations.Environment{Name: name, Reference: deployment.In(dir, name), Lost: true}
		a.Environments = append(a.Environments, e)
	}

	return a.Find(ctx)
}

// environmentsWithoutFile returns the environments in which an application is deployed, but whose files no longer
// exist.
func environmentsWithoutFile(running []deployment.Record, dir string) (names []string) {
	known := environment.List(dir)
	for _, f := range running {
		if f.Environment != "" && !slices.Contains(known, f.Environment) {
			names = append(names, f.Environment)
		}
	}
	return names
}
