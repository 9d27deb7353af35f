//go:build e2e

package deployment_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// author edits the recipe of a server that runs.
type author struct {
	*story
	script string
	said   wait.Log[string]
}

// write starts a server whose recipe says something.
func write(t testing.TB, machines platform.Kind) *author {
	t.Helper()
	a := &author{}
	dir := fixture.App(t, "play", fixture.Files{"graph/Server/scripts/start.sh": "#!/bin/bash\necho first\n"})
	a.script = filepath.Join(dir, "graph", "Server", "scripts", "start.sh")
	a.story = newStory(t, dir)
	a.options.Machines, a.options.Recipes = machines, deployment.Run
	a.start(t)
	go func() {
		err := a.ReadLog(t.Context(), api.LogQuery{Follow: true}, func(l api.LogLine) error { a.said.Add(l.Text); return nil })
		a.said.End(errors.Join(errors.New("the output of recipes has ended"), err))
	}()
	a.apply(t)
	a.started(t)
	a.says(t, "first")
	return a
}

// says waits until a recipe has printed a line. It does not poll, because a benchmark measures it.
func (a *author) says(t testing.TB, word string) {
	t.Helper()
	a.said.For(t, 0, "a recipe to print "+word, func(line string) bool { return line == word })
}

// edits saves another recipe, and has the server stopped and started again.
func (a *author) edits(t testing.TB, word string) {
	t.Helper()
	if err := os.WriteFile(a.script, fmt.Appendf(nil, "#!/bin/bash\necho %q\n", word), 0o600); err != nil {
		t.Fatal(err)
	}
	a.apply(t)
	for _, state := range []lifecycle.State{lifecycle.DeployedStopped, lifecycle.DeployedStarted} {
		if err := a.Do(t.Context(), manager.Request{Path: "/vm/server", State: state}); err != nil {
			t.Fatal(err)
		}
	}
	a.says(t, word)
}

// BenchmarkEditedRecipe is the time from a recipe that is saved until it has run in the container of its instance.
func BenchmarkEditedRecipe(b *testing.B) {
	e2e.Docker.Require(b)
	a := write(b, container.Kind)
	for n := 0; b.Loop(); n++ {
		a.edits(b, fmt.Sprint("edition ", n))
	}
	a.down(b)
}
