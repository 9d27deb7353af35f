package course

import (
	"os"
	"path/filepath"
	"testing"
)

// The work is kept until the user resets the exercise. Back swaps the two versions.
func TestDesk(t *testing.T) {
	d := Desk{Root: filepath.Join(t.TempDir(), "exercises")}
	e := Builtin().Exercises[0]
	graph := filepath.Join(d.Root, e.Name, "graph", "main.graph")
	sees := func(step, want string, dir string, err error) {
		t.Helper()
		text, problem := os.ReadFile(graph)
		if err != nil || problem != nil || string(text) != want || dir != filepath.Join(d.Root, e.Name) {
			t.Errorf("%s: %q in %s, %v, %v", step, text, dir, err, problem)
		}
	}

	start := e.Start["graph/main.graph"]
	dir, err := d.Open(e)
	sees("first", start, dir, err)
	if _, err := d.UndoReset(e); err == nil {
		t.Error("something was brought back that never was")
	}

	if err := os.WriteFile(graph, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}

	dir, err = d.Open(e)
	sees("later", "mine", dir, err)
	dir, err = d.Reset(e)
	sees("again", start, dir, err)
	dir, err = d.UndoReset(e)
	sees("back", "mine", dir, err)
	dir, err = d.UndoReset(e)
	sees("forth", start, dir, err)
	if left, _ := os.ReadDir(d.Root); len(left) != 2 {
		t.Errorf("%v is left", left)
	}
}
