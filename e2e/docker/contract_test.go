//go:build e2e

package docker_test

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// agentScript is an agent that starts faster than the real one.
const agentScript = `#!/bin/sh
trap 'kill $!; exit 0' TERM
cp "${ROBOCONF_AGENT_PARAMETERS#file://}" /seen.new
mv /seen.new /seen
sleep 1000 &
wait
`

// died is the value of the panic of a handler that dies in the middle of an operation.
type died struct{}

// The contract of target handlers, held by the Docker handler.
func TestContract(t *testing.T) {
	t.Parallel()

	e := connect(t)
	api := apiOf(t, e)

	agent := filepath.Join(t.TempDir(), "agent")
	if err := os.WriteFile(agent, []byte(agentScript), 0o755); err != nil {
		t.Fatal(err)
	}

	shared := fmt.Sprintf("contract-%d", os.Getpid())
	made, err := e.Network(t.Context(), shared)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.RemoveNetwork(context.WithoutCancel(t.Context()), shared); err != nil {
			t.Error(err)
		}
	})

	sharedDir := t.TempDir()
	properties := map[string]string{"docker.agent": agent, "docker.network": made.Name}
	changed := func(key, value string) func(*testing.T) (map[string]string, func()) {
		return func(*testing.T) (map[string]string, func()) {
			p := maps.Clone(properties)
			p[key] = value
			return p, func() {}
		}
	}

	fresh := func(t *testing.T) *docker.Handler {
		h := docker.NewHandler(docker.HostDiscovery(), nil).WithSharedDir(sharedDir)
		t.Cleanup(func() { _ = h.Close() })
		return h
	}

	targettest.Run(t, func(t *testing.T) targettest.Fixture {
		return targettest.Fixture{
			New:        func(t *testing.T) target.Handler { return fresh(t) },
			Options:    target.Options{Limits: fastLimits()},
			Properties: properties, Sources: testenv.Path(t, "docker"),
			UserData: func(t *testing.T, m target.Machine) string { return userData(t, fresh(t), m) },
			Left: func(t *testing.T) []string {
				found, err := api.ContainerList(t.Context(), client.ContainerListOptions{
					All:     true,
					Filters: client.Filters{}.Add("network", made.Name),
				})
				if err != nil {
					t.Fatal(err)
				}

				var names []string
				for _, c := range found.Items {
					names = append(names, c.Names...)
				}

				sheets, err := os.ReadDir(sharedDir)
				if err != nil {
					t.Fatal(err)
				}

				for _, s := range sheets {
					names = append(names, s.Name())
				}

				return names
			},
			Blind: func(t *testing.T) (map[string]string, func()) {
				p, see := changed("docker.endpoint", "unix://"+filepath.Join(t.TempDir(), "nobody.sock"))(t)
				return p, see
			},
			Failures: map[target.Class]func(*testing.T) (map[string]string, func()){
				target.NotFound: changed("docker.agent", "/nobody/agent"),
				target.Invalid:  changed("docker.ports", "eighty"),
				target.Conflict: taken(t, changed),
			},
			Dying: func(t *testing.T, n int, op targettest.Op, s target.Spec) (cut bool) {
				h := fresh(t).WithStep(func(string) {
					n--
					if n < 0 {
						panic(died{})
					}
				})

				defer func() {
					if reason := recover(); reason != nil {
						cut = reason == any(died{})
					}
				}()

				if err := targettest.Do(t.Context(), h, op, s); err != nil {
					t.Errorf("%s: %v", op, err)
				}

				return false
			},
			Stop: func(t *testing.T, s target.Spec) {
				m, err := fresh(t).Observe(t.Context(), s)
				if err == nil {
					_, err = api.ContainerKill(t.Context(), m.ID, client.ContainerKillOptions{})
				}
				if err != nil {
					t.Error(err)
				}
			},
		}
	})
}

// taken returns the properties of a machine that asks for a port that this test has in use.
func taken(
	t *testing.T, changed func(key, value string) func(*testing.T) (map[string]string, func()),
) func(*testing.T) (map[string]string, func()) {
	return func(*testing.T) (map[string]string, func()) {
		l, err := listen(t)
		if err != nil {
			t.Fatal(err)
		}

		p, _ := changed("docker.ports", fmt.Sprintf("%d:80", l.Port()))(t)
		return p, func() {}
	}
}

func fastLimits() target.Limits {
	l := target.DefaultLimits()
	l.First = 20 * time.Millisecond
	l.Longest = 200 * time.Millisecond
	return l
}

// listen uses a port of the loopback interface until the test ends.
func listen(t *testing.T) (netip.AddrPort, error) {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		return netip.AddrPort{}, err
	}
	t.Cleanup(func() { _ = l.Close() })

	return netip.ParseAddrPort(l.Addr().String())
}
