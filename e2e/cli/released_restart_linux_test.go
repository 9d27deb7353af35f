//go:build e2e

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
)

// A failed stop recipe ends up --restart as it did in the released program: with 2, before the second instance.
func TestReleasedExitCodeOfAFailedStop(t *testing.T) {
	parallel(t, busy)

	today := newUser(t)
	for _, u := range []*user{today.released(t), today} {
		dir := filepath.Join(t.TempDir(), "shop")
		writeShop(t, dir)
		scripts := filepath.Join(dir, "graph", "Web", "scripts")
		clitest.Write(t, filepath.Join(scripts, "stop.sh"), "#!/bin/sh\nexit 3\n")
		u.roboconf(t, "6 of 6 started", "up", "--machines", "processes", "--recipes", "run", "--until", "started", dir)
		clitest.Write(t, filepath.Join(scripts, "start.sh"), "#!/bin/sh\n")

		said, err := u.try(t, "up", "--restart", "--until", "started", dir)
		if exitCode(err) != 2 || !strings.Contains(said, ": stop: exit code 3") ||
			strings.Contains(said, "/web2/site started -> ") {
			t.Errorf("%s: %v\n%s", u.program, err, said)
		}

		u.roboconf(t, "emoved", "down", dir) // the two programs word it differently
	}
}
