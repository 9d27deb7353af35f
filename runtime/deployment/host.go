package deployment

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/platform"
)

// Host gives access to the deployments of a user on this host.
type Host struct {
	Root      string // see Root
	Platforms platform.Registry
	Brokers   brokers.Drivers
}

// Host returns the host that the options name.
func (o Options) Host() Host { return Host{Root: o.Root, Platforms: o.Platforms, Brokers: o.Brokers} }

// Handle returns a handle for the record of a deployment on this host.
func (h Host) Handle(record Record) Handle {
	return Handle{Record: record, platforms: h.Platforms, drivers: h.Brokers}
}

// readHandle returns a handle for the deployment in a folder. It returns the same errors as readFolder.
func (h Host) readHandle(dir string) (Handle, error) {
	record, err := readFolder(dir)
	return h.Handle(record), err
}

// Handle is a Record with the adapters that reach the machines and the brokers of the deployment. Any process may have
// one, whether a manager runs or not. It holds nothing open, and may be copied.
type Handle struct {
	Record

	platforms platform.Registry
	drivers   brokers.Drivers
	// programs finds the agents for new machines. It is zero unless this process plans or manages the deployment.
	programs linuxbin.Finder
}

// OnHost returns the host that has the deployment.
func (h Handle) OnHost() Host {
	return Host{Root: cmp.Or(h.root, h.parentDir()), Platforms: h.platforms, Brokers: h.drivers}
}

// Current returns the handle itself, so that a Handle is a View.
func (h Handle) Current() Handle { return h }

// View reads the state of one application, for code that runs both inside and outside of its manager.
//
// A *Running answers from memory. A Handle sends a request to the manager, or reads the stored files if none runs. A
// manager must therefore pass its *Running as the View, not the result of Running.Current.
type View interface {
	// Current returns the record of the deployment with its adapters.
	Current() Handle
	// App returns the state of the application.
	App(ctx context.Context) (api.App, error)
	// ReleaseStore returns the releases of the application.
	ReleaseStore() *release.Store
	// Drifts returns the changes that were made to the application's machines outside of roboconf.
	Drifts(ctx context.Context) ([]api.Drift, error)
}
