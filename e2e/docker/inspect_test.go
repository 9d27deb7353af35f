//go:build e2e

package docker_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
)

// talking is an agent that writes two lines, then waits.
const talking = "#!/bin/sh\ntrap 'kill $!; exit 0' TERM\necho first\necho second >&2\nsleep 1000 &\nwait\n"

// The state of a machine is visible from outside. Each line of the agent's log is delivered once, also to a client
// that connects again.
func TestLookAndListen(t *testing.T) {
	t.Parallel()
	e := connect(t)
	agent := filepath.Join(t.TempDir(), "agent")
	if err := os.WriteFile(agent, []byte(talking), 0o755); err != nil {
		t.Fatal(err)
	}
	domain := fmt.Sprintf("look-%d", os.Getpid())
	made, err := e.Network(t.Context(), domain)
	if err != nil {
		t.Fatal(err)
	}
	h := docker.NewHandler(docker.HostDiscovery(), nil)
	s := target.Spec{
		Key: target.Key{Domain: domain, App: "look", Scope: "/vm", Gen: 1},
		Properties: map[string]string{
			"docker.agent":   agent,
			"docker.network": made.Name,
			"docker.ports":   "127.0.0.1:0:80",
		},
	}
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if err := h.Destroy(ctx, s); err != nil {
			t.Error(err)
		}
		_ = h.Close()
		if err := e.RemoveNetwork(ctx, domain); err != nil {
			t.Error(err)
		}
	})
	if _, err := target.Converge(t.Context(), h, s, target.Up, target.Options{Limits: fastLimits()}); err != nil {
		t.Fatal(err)
	}

	heard := func(since time.Time, n int) (all []docker.LogLine) {
		ctx, stop := context.WithTimeout(t.Context(), wait.Limit)
		defer stop()
		_ = h.FollowLog(ctx, s, since, func(said docker.LogLine) { // it ends because the test cancels it
			all = append(all, said)
			if len(all) == n {
				stop()
			}
		})
		return all
	}
	both := heard(time.Time{}, 2)
	if len(both) != 2 ||
		(both[0].Text+" "+both[1].Text != "first second" && both[0].Text+" "+both[1].Text != "second first") {
		t.Fatalf("heard %v", both)
	}
	if again := heard(both[0].Time, 1); len(again) != 1 || again[0] != both[1] {
		t.Errorf("after %v: heard %v", both[0], again)
	}

	seen, err := h.Inspect(t.Context(), s)
	if err != nil || seen.Memory <= 0 || seen.Image == "" || !strings.HasPrefix(seen.Ports[80], "127.0.0.1:") {
		t.Errorf("seen %+v, %v", seen, err)
	}
}
