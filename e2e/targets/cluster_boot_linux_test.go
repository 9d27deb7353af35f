//go:build e2e

package targets_test

import (
	"bufio"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Process 1 runs no program with another digest, restarts an agent that ends, and waits for it after SIGTERM. It ends
// with an agent that was replaced.
func TestFirstProcessOfAMachineInACluster(t *testing.T) {
	const agent = `#!/bin/sh
trap 'sleep 0.1; echo stopped; exit' TERM
test -z "$REPLACED" || exit 3
test -f "$0.ran" || { touch "$0.ran"; echo "$TEXT."; exit 1; }
echo restarted
while :; do sleep 0.1; done`

	var requests atomic.Int32
	manager := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			_, _ = io.WriteString(w, "#!/bin/sh\necho forged")
		} else {
			_, _ = io.WriteString(w, agent)
		}
	}))

	defer manager.Close()

	w, err := cluster.WorkloadOf(target.Spec{Properties: map[string]string{
		target.ManagerAddress:           manager.Listener.Addr().String(),
		cluster.AgentsKey:               fmt.Sprintf("aarch64=%[1]x x86_64=%[1]x", sha256.Sum256([]byte(agent))),
		cluster.VariablePrefix + "TEXT": "é '$(id)'\n",
	}})
	if err != nil {
		t.Fatal(err)
	}

	settings := filepath.Join(t.TempDir(), "settings")
	write(t, settings, w.Settings)
	arguments := append(w.Command[1:len(w.Command)-1], settings, filepath.Join(t.TempDir(), "agent"))
	cmd := exec.CommandContext(t.Context(), w.Command[0], arguments...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	out, _ := cmd.StdoutPipe() // Start reports what is wrong

	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	lines := bufio.NewScanner(out)
	for _, want := range []string{"é '$(id)'", ".", "restarted", "stopped", ""} {
		lines.Scan()
		if lines.Text() != want {
			t.Fatalf("got %q, want %q", lines.Text(), want)
		}

		if want == "restarted" {
			_ = cmd.Cancel() // the next line shows its effect
		}
	}

	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
	defer cancel()

	cmd = exec.CommandContext(ctx, w.Command[0], arguments...)
	cmd.Env = append(cmd.Environ(), "REPLACED=1")
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != 3 {
		t.Errorf("with a replaced agent it ends with %v", err)
	}
}
