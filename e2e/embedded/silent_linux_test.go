//go:build e2e

package embedded_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// joined returns the properties of a target with the hosts of several farms. Each of them can be stopped alone.
func joined(t testing.TB, agent string, farms ...*farm) map[string]string {
	t.Helper()

	properties := farms[0].properties(agent)
	properties["scp.disable.host.validation"] = "true"

	key, err := os.ReadFile(farms[0].path("authorized"))
	for _, f := range farms[1:] {
		properties["embedded.ip"] += ", " + f.properties(agent)["embedded.ip"]
		if err == nil {
			err = os.WriteFile(f.path("authorized"), key, 0o600)
		}
	}

	if err != nil {
		t.Fatal(err)
	}

	return properties
}

func on(f *farm) string { return "127.0.1.1:" + f.port }

// New machines use other hosts while one does not answer, and that one as soon as it answers.
func TestSilentHost(t *testing.T) {
	t.Parallel()
	first := newFarm(t, 1)
	second := newFarm(t, 1)
	properties := joined(t, targettest.AgentScript(t), first, second)
	h := ssh.New()
	defer h.Close()
	one := target.Spec{Key: keyOf(t, "/one"), Properties: properties, UserData: "x"}
	two := one
	two.Key.Scope = "/two"

	program := first.server.Path
	first.stop()
	m, err := target.Converge(t.Context(), h, one, target.Up, target.Options{})
	if err != nil || m.ID != on(second) {
		t.Fatalf("while the first host does not answer, the machine is %+v, %v", m, err)
	}
	one.ID = m.ID
	_, err = h.Create(t.Context(), two)
	if !target.MayRetry(err) || !strings.Contains(err.Error(), "no answer from "+on(first)) {
		t.Errorf("without a free host that answers: %v", err)
	}

	first.start(t, program)
	// connections are accepted, but nothing answers
	if err := first.server.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	const dialTimeout = 10 * time.Second // a handler that waits for the host takes at least that long
	began := time.Now()
	if _, err = h.Create(t.Context(), two); err == nil || time.Since(began) >= dialTimeout {
		t.Errorf("a host that was silent before takes %s: %v", time.Since(began), err)
	}
	if err := first.server.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	if m, err = h.Create(t.Context(), two); err != nil || m.ID != on(first) {
		t.Errorf("when the first host answers, the machine is %+v, %v", m, err)
	}

	second.stop()
	h.Close() // the sessions of a killed server go on
	if m, err := h.Observe(t.Context(), one); err == nil || m.Phase != target.Unknown {
		t.Errorf("TG-112: its host does not answer, but the machine is %s, %v", m.Phase, err)
	}
	if err := h.Destroy(t.Context(), one); err == nil {
		t.Error("TG-112: its host does not answer, but the machine is destroyed")
	}
	second.start(t, program)
	for _, s := range []target.Spec{one, two} {
		if _, err := target.Converge(t.Context(), h, s, target.Gone, target.Options{}); err != nil {
			t.Error(err)
		}
	}
}

// The lease of a machine that was created elsewhere meanwhile ends, unless its agent was started.
func TestLeaseWithoutAgentExpires(t *testing.T) {
	t.Parallel()

	f := newFarm(t, 1)
	h := ssh.New()
	defer h.Close()

	one := target.Spec{Key: keyOf(t, "/one"), Properties: f.properties(targettest.AgentScript(t)), UserData: "x"}
	two := one
	two.Key.Scope = "/two"

	age := func() {
		past := time.Now().Add(-12 * time.Minute)
		if err := os.Chtimes(filepath.Join(f.home(1), ".roboconf", "lease"), past, past); err != nil {
			t.Fatal(err)
		}
	}

	create := func(s target.Spec, want bool) {
		t.Helper()
		if _, err := h.Create(t.Context(), s); (err == nil) != want {
			t.Errorf("create %s: %v, want success: %v", s.Key.Scope, err, want)
		}
	}

	create(one, true)
	create(two, false)
	age()
	create(one, true) // renews it
	create(two, false)
	age()
	create(two, true)
	if _, err := target.Converge(t.Context(), h, two, target.Up, target.Options{}); err != nil {
		t.Fatal(err)
	}

	age()
	create(one, false)
	if _, err := target.Converge(t.Context(), h, two, target.Gone, target.Options{}); err != nil {
		t.Error(err)
	}
}
