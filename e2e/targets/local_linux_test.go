//go:build e2e

package targets_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/local"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// If the disk is full, the error says so, and no incomplete machine is visible. A machine can still be destroyed.
func TestDiskFull(t *testing.T) {
	t.Parallel()

	e2e.Root.Require(t)
	root := t.TempDir()
	if err := syscall.Mount("tmpfs", root, "tmpfs", 0, "size=64k"); err != nil {
		testenv.Missing(t, e2e.Root.Name, fmt.Errorf("mount a small disk: %w", err))
	}

	t.Cleanup(func() {
		if err := syscall.Unmount(root, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})

	l := local.New(local.Options{Root: root})

	s := target.Spec{
		Key:        target.Key{Domain: "d", App: "lamp", Scope: "/vm", Gen: 1},
		Properties: map[string]string{"agent": targettest.AgentScript(t)}, UserData: "application.name = lamp\n",
	}

	t.Cleanup(func() { _ = l.Destroy(context.WithoutCancel(t.Context()), s) }) // if the test fails before

	if _, err := target.Converge(t.Context(), l, s, target.Up, target.Options{}); err != nil {
		t.Fatal(err)
	}

	wait.Until(t, "the agent to read its user data", func() error {
		_, err := os.Stat(filepath.Join(l.Dir(s), "data", "seen"))
		return err
	})

	big := s
	big.Key.Scope = "/big"
	big.UserData = strings.Repeat("x", 100<<10)

	_, err := l.Create(t.Context(), big)
	if target.ClassOf(err) != target.Quota || !strings.Contains(err.Error(), "free some disk space") {
		t.Errorf("a full disk: %v", err)
	}

	if m, err := l.Observe(t.Context(), big); err != nil || m.Phase != target.Absent {
		t.Errorf("what had no room is %+v, %v", m, err)
	}

	fill := make([]byte, 1)
	for n := 64 << 10; n > 0; n /= 2 {
		fill = append(fill, make([]byte, n)...)
		_ = os.WriteFile(filepath.Join(l.Dir(s), "data", strconv.Itoa(n)), fill, 0o600) // until the disk is full
	}

	if err := l.Destroy(t.Context(), s); err != nil {
		t.Errorf("destroy on a full disk: %v", err)
	}

	if all, err := l.List(t.Context(), s.Properties, ""); err != nil || len(all) != 0 {
		t.Errorf("left: %v, %v", all, err)
	}
}
