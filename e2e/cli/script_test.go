//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/clitest"
)

// TestScripts runs the sessions of testdata/script. They take long, kill processes or need other programs; the others
// are in cmd/roboconf.
func TestScripts(t *testing.T) {
	t.Parallel()
	path := filepath.Dir(e2e.Program(t, "roboconf")) + string(os.PathListSeparator) + os.Getenv("PATH")
	params := clitest.Scripts(t, "testdata/script", func(e *testscript.Env) error {
		e.Setenv("PATH", path)
		if address := os.Getenv("DOCKER_HOST"); address != "" {
			e.Setenv("DOCKER_HOST", address)
		}
		return nil
	})
	params.Cmds["require"] = require
	testscript.Run(t, params)
}

// require is the first command of a script that has a need, see [e2e.Need.Require]: require NEED.
func require(ts *testscript.TestScript, neg bool, args []string) {
	for _, need := range e2e.Needs() {
		if !neg && len(args) == 1 && args[0] == need.Name {
			need.Require(clitest.Test(ts))
			return
		}
	}
	ts.Fatalf("usage: require NEED")
}
