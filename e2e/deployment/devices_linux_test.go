//go:build e2e

package deployment_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform/ssh"
)

// Two of three boards lose their network for a while. The rest goes on, and so do their devices. When they are back,
// nobody has to do anything, and no recipe runs again.
func TestDevicesAreAway(t *testing.T) {
	t.Parallel()
	e2e.Docker.Require(t)
	hosts := hosttest.Start(t, 4, packagesOf(t, "iot")...)
	s := startLab(t, "iot", func(o *deployment.Options) {
		o.Machines = ssh.Kind
		o.Environment = "staging"
		o.Target = hosts.Target(4)
		recordOnHosts(t, o.Source)
	})
	address := map[string]string{}
	for _, st := range s.Statuses() {
		address[st.Path] = st.Address
	}
	page := "http://" + address["/hub"] + ":8080"
	away := []string{"board1", "board2"}
	s.check(t, page)

	for _, board := range away {
		s.expect("/" + board)
		hosts.Unplug(t, address["/"+board])
	}
	s.unreachable(t, "/board1", "/board1/load", "/board1/memory", "/board2", "/board2/load", "/board2/memory")
	s.check(t, append([]string{page}, away...)...)
	for _, board := range away {
		hosts.Plug(t, address["/"+board])
	}
	s.unreachable(t)
	s.reach(t, lifecycle.DeployedStarted)
	s.check(t, page)

	for machine, instances := range map[string][]string{
		"/hub":    {"broker", "collector"},
		"/board1": {"load", "memory"},
		"/board2": {"load", "memory"},
		"/board3": {"load", "memory"},
	} {
		var want []string
		for _, name := range instances {
			want = append(want, "deploy "+machine+"/"+name, "start "+machine+"/"+name)
		}
		ran := strings.Split(strings.TrimSpace(hosts.Run(t, address[machine], "cat /tmp/ran")), "\n")
		slices.Sort(ran)
		slices.Sort(want)
		if !slices.Equal(ran, want) {
			t.Errorf("on %s, these recipes ran: %q, want %q", machine, ran, want)
		}
	}
	s.gone(t)
	hosts.CheckNoLeftovers(t)
}

// recordOnHosts lets each recipe write that it ran to a file of its host.
func recordOnHosts(t *testing.T, source string) {
	t.Helper()

	for _, component := range []string{"Broker", "Collector", "Device"} {
		scripts := filepath.Join(source, "graph", component, "scripts")
		if err := os.MkdirAll(scripts, 0o755); err != nil {
			t.Fatal(err)
		}

		// A service runs its start script before each process, and its stop script before each signal.
		for _, name := range []string{"deploy", "start", "stop"} {
			text := "#!/bin/sh\necho " + name + " $ROBOCONF_INSTANCE_PATH >>/tmp/ran\n"
			if err := os.WriteFile(filepath.Join(scripts, name+".sh"), []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// unreachable waits until exactly these instances are shown as unreachable.
func (s *story) unreachable(t *testing.T, paths ...string) {
	t.Helper()

	s.events.Await(t, fmt.Sprintf("exactly %q to be unreachable", paths), func(a managerd.App) bool {
		var now []string
		for _, st := range a.Statuses {
			if st.Unreachable != nil {
				now = append(now, st.Path)
			}
		}

		slices.Sort(now)
		return slices.Equal(now, paths)
	})
}
