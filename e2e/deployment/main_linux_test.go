//go:build e2e

// These tests run deployments with real agents, brokers, containers, hosts and the fakes of clouds.

package deployment_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/fake"
	"github.com/roboconf/workbench/runtime/target/openstack"
	"github.com/roboconf/workbench/server"
)

// switcher is the first argument that makes this program an up that switches to RabbitMQ, until it is killed.
const switcher = "switching-site"

func TestMain(m *testing.M) {
	children := map[string]func(settings []byte) error{switcher: runSwitcher}
	if len(os.Args) == 3 && children[os.Args[1]] != nil {
		if err := children[os.Args[1]]([]byte(os.Args[2])); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}

	m.Run()
}

// platforms returns the platforms of these tests.
func platforms() platform.Registry {
	return platform.Registry{
		ssh.Platform(), container.Platform(), process.Platform(), cloud.Platform(cloud.Handlers{
			ec2.Name:       func() target.Handler { return ec2.New(dialHere) },
			openstack.Name: func() target.Handler { return openstack.New(dialHere) },
			emptyCloud:     func() target.Handler { return fake.New(fake.Script{Now: time.Now}).Handler() },
		}),
	}
}

func hostAt(root string) deployment.Host {
	return deployment.Host{Root: root, Platforms: platforms(), Brokers: drivers.All()}
}

func runSwitcher(settings []byte) error {
	o := deployment.Options{Platforms: platforms()}
	if err := json.Unmarshal(settings, &o); err != nil {
		return err
	}

	o.Brokers = drivers.All()
	o.Progress = func(text i18n.Text) { fmt.Println(text.String()) }

	if _, err := (server.Program{Version: "test"}).Open(context.Background(), o); err != nil {
		return err
	}

	_, err := io.Copy(io.Discard, os.Stdin) // it does not outlive its test
	return err
}
