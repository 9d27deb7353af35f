package checker

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/model/load"
)

// What something else wrote in the meantime is kept: fixes are looked for again in the new text.
func TestFixesKeepWhatOthersWrite(t *testing.T) {
	dir := clitest.Folder(t, map[string]string{"graph/main.graph": "VM {\n\tinstaller: target ;\n}\n"})
	g, err := New(t.Context(), []string{dir}, load.Options{})
	if err != nil {
		t.Fatal(err)
	}

	g.Check()

	w, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(dir, "graph", "main.graph")
	if err := os.WriteFile(file, []byte("# Mine.\nVM {\n\tinstaller: target ;\n}\n"), 0o644); err != nil {
		t.Fatal(err)
	}

	m := newFixer(g, g.folders[0], w, FixOptions{})
	if err := m.run(context.Background()); err != nil {
		t.Fatal(err)
	}

	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	if want := "# Mine.\nVM {\n\tinstaller: target;\n}\n"; string(got) != want {
		t.Errorf("the file is %q, want %q", got, want)
	}

	if n := m.fixed[fixedFinding{"graph/main.graph", "X_TRAILING_BLANKS"}]; n != 1 {
		t.Errorf("%d fixes are told, want 1: %v", n, m.fixed)
	}
}

func TestWhatPuppetSays(t *testing.T) {
	const file = "/tmp/x/manifest.pp"
	for said, want := range map[string]string{
		"Warning: old\nError: Could not parse for environment production: Syntax error at '}' (file: " +
			"/tmp/x/manifest.pp, line: 3, column: 1)\n": "" +
			"Syntax error at '}' (line: 3, column: 1)",
		"Error: Could not find /tmp/x/manifest.pp\n": "Could not find manifest",
		"something else\n":                           "something else",
		"":                                           "",
	} {
		if got := puppetError(said, file); got != want {
			t.Errorf("%q: got %q, want %q", said, got, want)
		}
	}
}
