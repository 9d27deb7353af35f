package main

import (
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/swarm"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/cluster"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// newHost returns a Host with all platforms, brokers, handlers and labs that this program supports.
func newHost(progress func(i18n.Text)) *reach.Host {
	return &reach.Host{
		Version:    version,
		Platforms:  platforms,
		Brokers:    drivers.All,
		NewHandler: newHandler,
		Labs:       labKinds,
		Progress:   progress,
		Reopen:     reopener(),
	}
}

// platforms returns the platforms that this program supports.
func platforms() platform.Registry {
	return platform.Registry{
		ssh.Platform(),
		container.Platform(),
		process.Platform(),
		cloud.Platform(clouds()),
		cluster.Platform(kubernetes.Name, "a Kubernetes cluster", func() cluster.Engine { return kubernetes.New() }),
		cluster.Platform(swarm.Name, "a Docker Swarm", func() cluster.Engine {
			return swarm.New(docker.HostDiscovery())
		}),
	}
}

// labKinds returns the kinds of labs on this host.
func labKinds() []reach.LabKind {
	return []reach.LabKind{
		{
			Name:        "containers",
			Key:         "l",
			Title:       "Run it in containers on this computer (the lab)",
			Destination: "Containers of this host",
			Machines:    container.Kind,
			Recipes:     platform.Run,
		},
		{
			Name:        "processes",
			Key:         "p",
			Title:       "Run agents as local processes, with simulated recipes",
			Destination: "Processes of this host, simulated recipes",
			Machines:    process.Kind,
			Recipes:     platform.Simulated,
		},
		{
			Name:     "recipes",
			Key:      "r",
			Title:    "Run its recipes directly on this computer",
			Machines: process.Kind,
			Recipes:  platform.Run,
		},
	}
}

// newHandler returns the target handler with the given name, or nil if there is none.
func newHandler(name string) target.Proposer {
	switch open := clouds()[name]; {
	case open != nil:
		proposer, _ := open().(target.Proposer)
		return proposer
	case name == kubernetes.Name:
		return kubernetes.New()
	case name == sshtarget.Name:
		return sshtarget.New()
	case name == swarm.Name:
		return swarm.New(docker.HostDiscovery())
	case name == docker.Name:
		return docker.NewHandler(docker.HostDiscovery(), nil)
	}

	return nil
}
