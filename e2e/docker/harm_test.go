//go:build e2e

package docker_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/target"
)

// Each fault is in effect when the call returns. Injecting it twice has the effect of once. Its end brings the
// machine back to its former state.
func TestHarm(t *testing.T) {
	t.Parallel()

	e := connect(t)

	agent := filepath.Join(t.TempDir(), "agent")
	if err := os.WriteFile(agent, []byte(agentScript), 0o755); err != nil {
		t.Fatal(err)
	}

	lab := fmt.Sprintf("harm-%d", os.Getpid())
	made, err := e.Network(t.Context(), lab)
	if err != nil {
		t.Fatal(err)
	}

	h := docker.NewHandler(docker.HostDiscovery(), nil)

	s := target.Spec{
		Key:        target.Key{Domain: lab, App: "shop", Scope: "/vm", Gen: 1},
		Properties: map[string]string{"docker.agent": agent, "docker.network": made.Name}, UserData: "a = b\n",
	}

	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if err := errors.Join(h.Destroy(ctx, s), e.RemoveNetwork(ctx, lab), h.Close()); err != nil {
			t.Error(err)
		}
	})

	up := func() target.Machine {
		t.Helper()
		m, err := target.Converge(t.Context(), h, s, target.Up, target.Options{Limits: fastLimits()})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}

	first := up()
	for _, c := range []struct {
		harm, ends target.FaultKind
		phase      target.Phase
		reason     string
		address    string
	}{
		{target.Suspend, target.Resume, target.Running, target.Suspended, first.Address},
		{target.Unplug, target.Plug, target.Running, "", ""},
	} {
		for range 2 {
			if err := h.Harm(t.Context(), s, c.harm); err != nil {
				t.Fatal(err)
			}
		}

		if m, err := h.Observe(t.Context(), s); err != nil ||
			m.Phase != c.phase || m.Reason != c.reason || m.Address != c.address {
			t.Errorf("%s: it is %+v, %v", c.harm, m, err)
		}

		for range 2 {
			if err := h.Harm(t.Context(), s, c.ends); err != nil {
				t.Fatal(err)
			}
		}

		if m, err := h.Observe(t.Context(), s); err != nil || m != first {
			t.Errorf("%s: it is %+v, %v, was %+v", c.ends, m, err, first)
		}
	}

	for _, factor := range []float64{3, 1000, 1} {
		if err := h.Slow(t.Context(), s, factor); err != nil {
			t.Errorf("slow x%g: %v", factor, err)
		}
	}

	for range 2 {
		if err := h.Harm(t.Context(), s, target.PowerOff); err != nil {
			t.Fatal(err)
		}
	}

	if m, err := h.Observe(t.Context(), s); err != nil || m.Phase != target.Stopped {
		t.Errorf("switched off, it is %+v, %v", m, err)
	}

	if m := up(); m.ID != first.ID {
		t.Errorf("started again, it is another one: %+v", m)
	}
}
