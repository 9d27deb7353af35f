package deployment

import (
	"path/filepath"

	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/platform"
)

// Host gives access to the deployments of a user on this host. The records that it returns know their adapters.
type Host struct {
	Root      string // see Root
	Platforms platform.Registry
	Brokers   brokers.Drivers
}

// Host returns the host that the options name.
func (o Options) Host() Host { return Host{Root: o.Root, Platforms: o.Platforms, Brokers: o.Brokers} }

// OnHost returns the host that has the deployment.
func (f Record) OnHost() Host {
	return Host{Root: filepath.Dir(f.Dir), Platforms: f.platforms, Brokers: f.drivers}
}

// read is readFolder for a deployment of this host.
func (h Host) read(dir string) (Record, error) {
	f, err := readFolder(dir)
	f.platforms = h.Platforms
	f.drivers = h.Brokers
	return f, err
}
