//go:build e2e

package embedded_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
)

// Recipes run programs as other accounts, such as databases. These can read the files of recipes and write temporary
// ones.
func TestOtherAccountsOfAHost(t *testing.T) {
	t.Parallel()

	agent := filepath.Join(t.TempDir(), "agent")

	text := `#!/bin/sh
{ umask; stat -c %a "$TMPDIR" "${TMPDIR%/*}"; echo "$TMPDIR"; } >"$ROBOCONF_AGENT_DATA/new"
mv "$ROBOCONF_AGENT_DATA/new" "$ROBOCONF_AGENT_DATA/seen"
exec sleep 1000
`

	if err := os.WriteFile(agent, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}

	f := newFarm(t, 1)
	h := ssh.New()
	defer h.Close()

	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: f.properties(agent), UserData: "x"}
	m, err := target.Converge(t.Context(), h, spec, target.Up, target.Options{})
	if err != nil {
		t.Fatal(err)
	}

	var seen []byte
	wait.True(t, "the moment when the agent runs", func() bool {
		seen, err = os.ReadFile(filepath.Join(f.homeOf(m), "machine", "data", "seen"))
		return err == nil
	})

	temporary, found := strings.CutPrefix(string(seen), "0022\n1777\n1777\n")
	if !found {
		t.Errorf("the umask, the modes of its temporary folder and of the one above, its path:\n%s", seen)
	}

	if _, err := target.Converge(t.Context(), h, spec, target.Gone, target.Options{}); err != nil {
		t.Error(err)
	}

	if _, err := os.Stat(strings.TrimSpace(temporary)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("its temporary folder is left: %v", err)
	}
}
