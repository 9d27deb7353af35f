//go:build e2e

package deployment_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/wait"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
)

// author edits the recipe of a server that runs.
type author struct {
	*story
	script string
	said   wait.Log[string]
}

// play writes an application with a server on a machine, and more files.
func play(t testing.TB, more map[string]string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "play")
	files := map[string]string{
		"descriptor/application.properties": "name = Play\nversion = 1.0\ndsl-id = roboconf-1.0\ngraph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph":                  "VM {\n\tinstaller: target;\n\tchildren: Server;\n}\n\nServer {\n\tinstaller: script;\n}\n",
		"instances/main.instances":          "instance of VM {\n\tname: vm;\n\n\tinstance of Server {\n\t\tname: server;\n\t}\n}\n",
	}
	maps.Copy(files, more)
	for name, text := range files {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// write starts a server whose recipe says something.
func write(t testing.TB, machines platform.Kind) *author {
	t.Helper()
	a := &author{}
	dir := play(t, map[string]string{"graph/Server/scripts/start.sh": "#!/bin/bash\necho first\n"})
	a.script = filepath.Join(dir, "graph", "Server", "scripts", "start.sh")
	a.story = newStory(t, dir)
	a.options.Machines, a.options.Recipes = machines, deployment.Run
	a.start(t)
	lines, stop := a.Output()
	t.Cleanup(stop)
	go func() {
		for l := range lines {
			a.said.Add(l.Text)
		}
		a.said.End(errors.New("the output of recipes has ended"))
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

// A recipe that was edited is the next one to run, without a new deployment.
func TestEditedRecipeRunsNext(t *testing.T) {
	t.Parallel()
	a := write(t, process.Kind)
	a.edits(t, "second")
	a.down(t)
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
