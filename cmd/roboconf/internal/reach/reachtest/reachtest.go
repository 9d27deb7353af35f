// Package reachtest gives tests a host without clouds, because their SDKs take long to link.
package reachtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/swarm"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cluster"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/runtime/platform/ssh"
)

// ConnectStaging returns a client for the sample hello in an environment, where it is not deployed.
func ConnectStaging(t *testing.T, settings, target string) *client.Client {
	t.Helper()

	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("XDG_DATA_HOME", t.TempDir())

	dir := filepath.Join(t.TempDir(), "hello")
	if err := os.CopyFS(dir, os.DirFS(Hello)); err != nil {
		t.Fatal(err)
	}

	clitest.Write(t, filepath.Join(dir, ".roboconf", "targets", "one.properties"), target)
	clitest.Write(t, filepath.Join(dir, ".roboconf", "environments", "staging.properties"), "target = one\n"+settings)

	c, err := Host().ConnectLocal(t.Context(), deployment.In(dir, "staging"))
	if err != nil {
		t.Fatal(err)
	}

	return c
}

// Hello is the folder of the sample hello, relative to a package in cmd/roboconf/internal.
const Hello = "../../../../samples/hello"

// Host returns a host with the platforms that need no SDK.
func Host() *reach.Host {
	labs := func() []reach.LabKind {
		return []reach.LabKind{{
			Name:        "processes",
			Destination: "Processes of this host, simulated recipes",
			Machines:    process.Kind,
			Recipes:     platform.Simulated,
		}}
	}

	return &reach.Host{Labs: labs, Brokers: drivers.All, Platforms: func() platform.Registry {
		engine := func() cluster.Engine { return swarm.New(docker.HostDiscovery()) }
		return platform.Registry{
			ssh.Platform(), container.Platform(), process.Platform(),
			cluster.Platform(swarm.Name, "a Docker Swarm", engine),
		}
	}}
}
