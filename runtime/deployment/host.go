package deployment

import (
	"path/filepath"

	"github.com/roboconf/workbench/runtime/platform"
)

// Host gives access to the deployments of a user on this host. The records that it returns know their platforms.
type Host struct {
	Root      string // see Root
	Platforms platform.Registry
}

// host returns the host that the options name.
func (o Options) host() Host { return Host{Root: o.Root, Platforms: o.Platforms} }

// OnHost returns the host that has the deployment.
func (f Record) OnHost() Host { return Host{Root: filepath.Dir(f.Dir), Platforms: f.platforms} }

// read is readFolder for a deployment of this host.
func (h Host) read(dir string) (Record, error) {
	f, err := readFolder(dir)
	f.platforms = h.Platforms
	return f, err
}
