package main

import (
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/swarm"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/cluster"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/openstack"
	"github.com/roboconf/workbench/runtime/target/vsphere"
)

// platforms returns the platforms that this program supports.
func platforms() platform.Registry {
	return platform.Registry{
		ssh.Platform(),
		container.Platform(),
		process.Platform(),
		cloud.Platform(clouds()),
		cluster.Platform(kubernetes.Name, "a Kubernetes cluster", func() cluster.Engine { return kubernetes.New() }),
		cluster.Platform(swarm.Name, "a Docker Swarm", func() cluster.Engine { return swarm.New(docker.HostDiscovery()) }),
	}
}

// clouds returns the handlers of clouds.
func clouds() cloud.Handlers {
	return cloud.Handlers{
		azure.Name:     func() target.Handler { return azure.New(nil) },
		ec2.Name:       func() target.Handler { return ec2.New(nil) },
		openstack.Name: func() target.Handler { return openstack.New(nil) },
		vsphere.Name:   func() target.Handler { return vsphere.New(nil) },
	}
}

// labKind is a choice of --machines and --recipes that the terminal offers.
type labKind struct {
	name, key, title string
	destination      string // its title in the list of destinations; "" if it is not listed there
	machines         platform.Kind
	recipes          string
}

// labKinds returns the kinds of labs on this host.
func labKinds() []labKind {
	return []labKind{
		{"containers", "l", "Lab: containers, real recipes", "Containers of this host", container.Kind, platform.Run},
		{
			"processes", "p", "Lab: processes of this host, simulated recipes",
			"Processes of this host, simulated recipes", process.Kind, platform.Simulated,
		},
		{"recipes", "r", "Lab: processes of this host, real recipes", "", process.Kind, platform.Run},
	}
}

// hostAt returns the deployments below a root, see deployment.Root.
func hostAt(root string) deployment.Host {
	return deployment.Host{Root: root, Platforms: platforms(), Brokers: drivers.All()}
}
