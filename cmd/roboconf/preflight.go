package main

import (
	"context"
	"os"
	"slices"

	"github.com/roboconf/workbench/docker/swarm"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/tui/destinations"
	"github.com/roboconf/workbench/tui/live"
)

// preflight checks where an application can be deployed from this host, what is missing, and the plan.
func preflight(ctx context.Context, dir string) (live.Preflight, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return live.Preflight{}, err
	}
	a := destinations.Application{
		Connect: func(ctx context.Context, name string) (*client.Client, error) {
			return connectPlanner(ctx, dir, name)
		},
		Status: func(ctx context.Context, name string) (api.Status, error) { return statusIn(ctx, dir, name) },
	}
	for _, k := range labKinds() {
		if k.destination != "" {
			a.Labs = append(a.Labs, destinations.Lab{Name: k.name, Title: k.destination, Machines: k.machines})
		}
	}
	if f, err := hostAt(root).Find(dir); err == nil {
		deployed := new(labs).labOf(f)
		a.Deployed = destinations.Lab{Name: deployed.Name, Title: deployed.Title}
	}
	for _, name := range environment.List(dir) {
		e := destinations.Environment{Name: name, Manager: managerHost(dir, name)}
		read, err := environment.Read(dir, name)
		onNode := e.Manager != "" && platform.HandlerOf(read.Target) == swarm.Name // its socket is one of that host
		e.Invalid, e.Unchecked = err, onNode || usesLogin(deployment.In(dir, name))
		a.Environments = append(a.Environments, e)
	}
	for _, name := range withoutFile(root, dir) {
		e := destinations.Environment{Name: name, Reference: deployment.In(dir, name), Lost: true}
		a.Environments = append(a.Environments, e)
	}
	return a.Find(ctx)
}

// statusIn returns the status of an application in an environment. It asks the user nothing, and changes nothing on the
// host of the manager.
func statusIn(ctx context.Context, dir, name string) (api.Status, error) {
	d, disconnect, err := connect(deployment.In(dir, name), remote.Options{Quiet: true, Glance: true}, nil)
	if err != nil {
		return api.Status{}, err
	}
	defer disconnect()
	return d.Status(ctx)
}

// withoutFile returns the environments in which this host manages an application, but whose files are gone.
func withoutFile(root, dir string) (names []string) {
	known := append(environment.List(dir), "")
	deployments, _ := hostAt(root).List() // roboconf status reports the damaged ones
	for _, f := range deployments {
		if sameFolder(f.Source, dir) && !slices.Contains(known, f.Environment) {
			known, names = append(known, f.Environment), append(names, f.Environment)
		}
	}
	return names
}
