package main

import (
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/platform"
)

// platforms returns the platforms that this program supports.
func platforms() platform.Registry {
	return platform.Registry{}
}

// hostAt returns the deployments below a root, see deployment.Root.
func hostAt(root string) deployment.Host {
	return deployment.Host{Root: root, Platforms: platforms(), Brokers: drivers.All()}
}
