package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/internal/testing/clitest"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"roboconf": main})
}

// TestScripts runs the program as users do: each file of testdata/script is a session in an empty folder. Sessions that
// take long, kill processes or need other programs are in e2e/cli.
func TestScripts(t *testing.T) {
	testscript.Run(t, clitest.Scripts(t, "testdata/script", func(e *testscript.Env) error {
		e.Setenv("DOCKER_HOST", noEngine)
		return nil
	}))
}

// noEngine hides the container engine of this host, so that scripts do the same on every machine.
const noEngine = "unix:///nowhere"
