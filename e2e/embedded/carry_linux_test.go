//go:build e2e

package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// When the network was cut, the server of a host keeps the old connection, with the port of the broker. The new one
// gets it. It does not run in parallel, because there is one such port.
func TestTheNewestConnectionCarries(t *testing.T) {
	f := newFarm(t, 1)
	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: f.properties(targettest.AgentScript(t)), UserData: "x"}
	first := ssh.New()
	defer first.Close()

	m, err := target.Converge(t.Context(), first, spec, target.Up, target.Options{})
	if err != nil {
		t.Fatal(err)
	}

	spec.ID = m.ID

	// The host has restarted, and the server that listens has the number of the last carrier. It must not be ended.
	stale := fmt.Sprintf("%d 00000000-0000-0000-0000-000000000000 1\n", f.server.Process.Pid)
	if err := os.WriteFile(filepath.Join(f.homeOf(m), "carrier"), []byte(stale), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"old", "new"} {
		h := ssh.New()
		defer h.Close()

		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() {
			ended <- h.Tunnel(ctx, spec, func(context.Context) (net.Conn, error) {
				here, there := net.Pipe()
				go func() {
					_, _ = io.WriteString(there, name)
					_ = there.Close()
				}()
				return here, nil
			})
		}()

		defer func() {
			cancel()
			if err := <-ended; errors.Is(err, ssh.ErrNoMachine) {
				t.Error(err)
			}
		}()

		wait.True(t, "the moment when an agent reaches the broker of the "+name+" connection", func() bool {
			c, err := net.Dial("tcp", "127.0.0.1:"+ssh.BrokerPort)
			if err != nil {
				return false
			}
			defer c.Close()

			said, _ := io.ReadAll(c)
			return string(said) == name
		})
	}

	if _, err := target.Converge(t.Context(), first, spec, target.Gone, target.Options{}); err != nil {
		t.Error(err)
	}
}

// What the start-up files of the account print is not taken for the state of the host.
func TestStartUpFilesThatPrint(t *testing.T) {
	t.Parallel()

	f := newFarm(t, 1)
	f.intercept(t, "status", `printf 'welcome\n\nagent=running\nno end'; exec sh -c "$SSH_ORIGINAL_COMMAND"`)

	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: f.properties(targettest.AgentScript(t)), UserData: "x"}
	for _, goal := range []target.Goal{target.Up, target.Gone} {
		h := ssh.New()
		defer h.Close()
		if m, err := target.Converge(t.Context(), h, spec, goal, target.Options{}); err != nil ||
			(goal == target.Up && m.Address != "127.0.1.1") {
			t.Errorf("the machine is %+v, %v", m, err)
		}
	}
}
