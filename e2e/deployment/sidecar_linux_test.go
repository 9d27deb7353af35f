//go:build e2e

package deployment_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/proxy"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
)

// elsewhere returns the address of an engine that is reached over a network: it sees no file of this host, its
// containers no program of it.
func elsewhere(t *testing.T) string {
	address := e2e.Docker.Require(t)
	socket, local := strings.CutPrefix(address, "unix://")
	if !local {
		return address
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	way := proxy.New(l, func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	})
	t.Cleanup(func() { _ = way.Close() })

	return "tcp://" + way.Addr()
}

// podman starts Podman and returns its address: the bridge of its networks comes with their first container, and is
// never there for those without privilege.
func podman(t *testing.T) string {
	path := e2e.Podman.Require(t)
	dir := t.TempDir()
	socket := filepath.Join(dir, "podman.sock")
	settings := filepath.Join(dir, "containers.conf")

	// Its own limits are more than a machine without every privilege may set.
	if err := os.WriteFile(settings,
		[]byte("[containers]\ndefault_ulimits = [\"nofile=1024:1024\", \"nproc=1024:1024\"]\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, end := context.WithCancel(context.WithoutCancel(t.Context()))
	service := exec.CommandContext(ctx, path, "system", "service", "--time=0", "unix://"+socket)
	service.Env = append(os.Environ(), "CONTAINERS_CONF="+settings)
	service.Cancel = func() error { return service.Process.Signal(os.Interrupt) }

	var said bytes.Buffer
	service.Stderr = &said
	service.WaitDelay = 10 * time.Second

	if err := service.Start(); err != nil {
		t.Fatal(err)
	}

	var exit wait.Log[struct{}]
	var running sync.WaitGroup
	running.Go(func() {
		_ = service.Wait() // what it printed says more
		exit.End(fmt.Errorf("podman has exited: %s", &said))
	})

	t.Cleanup(func() {
		end()
		running.Wait()
	})

	exit.Until(t, 0, "podman to listen", func() error {
		c, err := net.Dial("unix", socket)
		if err != nil {
			return err
		}
		return c.Close()
	})

	prepareHello(t, "unix://"+socket)
	return "unix://" + socket
}

// prepareHello builds the image of the sample hello, unless an engine has it. Podman does not share the images of
// Docker. The first run builds it here, before any wait begins, and it stays.
func prepareHello(t *testing.T, endpoint string) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), lifetime)
	defer cancel()

	engines := docker.HostDiscovery()
	engines.Known = endpoint

	engine, err := docker.Connect(ctx, engines, "")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	if _, err := engine.Prepare(ctx, docker.MachineImage("", packagesOf(t, "hello")), nil); err != nil {
		t.Fatal(err)
	}
}

// Where machines do not reach this host, the broker stands beside them: it works, goes on when an up leaves, is found
// by the next one, leaves nothing.
func TestLabWhoseMachinesDoNotReachThisHost(t *testing.T) {
	t.Parallel()

	for name, engine := range map[string]func(*testing.T) string{"an engine elsewhere": elsewhere, "podman": podman} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			endpoint := engine(t)
			self := e2e.Program(t, "roboconf")
			s := startLab(t, "hello", func(o *deployment.Options) {
				o.Agent = []string{self, "__agent"}
				o.Brokers = drivers.All(self, "__broker")
				o.Target = map[string]string{platform.EndpointKey: endpoint}
			})

			at := s.Address
			if s.Broker != brokers.Sidecar {
				t.Errorf("the broker is %s at %s", s.Broker, at)
			}

			s.checked(t, "/vm")
			found, err := client.Get(testCtx(t), s.Current().Manager(), api.PostLetters, api.LetterRequest{Do: "list"})
			if err != nil || len(found.List) > 0 {
				t.Errorf("dead letters: %v, %v", found.List, err)
			}

			s.leave(t)
			s.options.Target = map[string]string{} // it is known which engine has the machines
			s.up(t)
			s.events.Await(t, "a connection to the broker", func(managerd.App) bool {
				return s.Manager().Bus().State().Status == bus.Ready
			})
			if s.Address != at || s.Engine != endpoint {
				t.Errorf("after another up, the broker is at %s of %s, not at %s of %s",
					s.Address, s.Engine, at, endpoint)
			}

			s.gone(t)
		})
	}
}
