//go:build e2e

package embedded_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// The agent announces the address that the target gives it. It is restarted when that changes.
func TestAddressOfAHost(t *testing.T) {
	t.Parallel()

	f := newFarm(t, 1)
	h := ssh.New()
	defer h.Close()

	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: f.properties(targettest.AgentScript(t)), UserData: "x"}
	for _, step := range []struct {
		given, want string
		before      target.Phase
	}{
		{"10.0.0.1", "10.0.0.1", target.Absent},
		{"10.0.0.1", "10.0.0.1", target.Running},
		{"fd00::2", "fd00::2", target.Stopped},
		{"", "127.0.1.1", target.Stopped},
	} {
		spec.Properties["embedded.address.127.0.1.1"] = step.given

		if m, err := h.Observe(t.Context(), spec); err != nil || m.Phase != step.before {
			t.Errorf("before %q: %+v, %v", step.given, m, err)
		}

		m, err := target.Converge(t.Context(), h, spec, target.Up, target.Options{})
		if err != nil || m.Address != step.want {
			t.Fatalf("with %q: %+v, %v", step.given, m, err)
		}

		pid, _ := os.ReadFile(filepath.Join(f.homeOf(m), "machine", "pid"))
		environ, err := os.ReadFile(filepath.Join("/proc", strings.TrimSpace(string(pid)), "environ"))
		if !strings.Contains(string(environ), "IP_ADDRESS_OF_THE_AGENT="+step.want+"\x00") {
			t.Errorf("with %q, the agent has %q, %v", step.given, environ, err)
		}
	}

	if _, err := target.Converge(t.Context(), h, spec, target.Gone, target.Options{}); err != nil {
		t.Error(err)
	}
}
