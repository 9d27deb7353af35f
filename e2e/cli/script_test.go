//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// TestScripts runs the sessions of testdata/script. They take long, kill processes or need other programs; the others
// are in cmd/roboconf.
func TestScripts(t *testing.T) {
	t.Parallel()

	program := "roboconf"
	if build, _ := debug.ReadBuildInfo(); slices.Contains(build.Settings, debug.BuildSetting{
		Key:   "-race",
		Value: "true",
	}) {
		program = "race/roboconf"
	}

	path := pathWith(t, program)
	params := clitest.Scripts(t, "testdata/script", func(e *testscript.Env) error {
		occupy(e.T().(testing.TB), busy)
		e.Setenv("PATH", path)

		// Managers and agents run in the background, so the detector writes to files (Data Race Detector, "Options").
		reports := filepath.Join(t.TempDir(), "race")
		e.Setenv("GORACE", "atexit_sleep_ms=0 log_path="+reports)
		e.Defer(func() { printRaces(e.T().(testing.TB), reports) })

		if address := os.Getenv("DOCKER_HOST"); address != "" {
			e.Setenv("DOCKER_HOST", address)
		}

		return nil
	})

	params.Cmds["require"] = require
	testscript.Run(t, params)
}

// pathWith returns a PATH that begins with the folder of a program.
func pathWith(t testing.TB, program string) string {
	return filepath.Dir(e2e.Program(t, program)) + string(os.PathListSeparator) + os.Getenv("PATH")
}

// printRaces fails a test for each file that the race detector has written.
func printRaces(t testing.TB, prefix string) {
	files, _ := filepath.Glob(prefix + ".*") // the pattern is valid
	for _, file := range files {
		report, _ := os.ReadFile(file)
		t.Errorf("%s", report)
	}
}

// require is the first command of a script that has a need, see [e2e.Need.Require]: require NEED.
func require(ts *testscript.TestScript, neg bool, args []string) {
	for _, need := range e2e.Needs() {
		if !neg && len(args) == 1 && args[0] == need.Name {
			need.Require(clitest.Test(ts))
			if need.Name == e2e.Docker.Name { // the program is also the agent of containers, so it must be static
				ts.Setenv("PATH", pathWith(clitest.Test(ts), "roboconf"))
			}
			return
		}
	}

	ts.Fatalf("usage: require NEED")
}
