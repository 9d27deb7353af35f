//go:build unix

package workspace

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

func TestFilesOfEditorsAreIgnoredAndLinksAreReported(t *testing.T) {
	dir := t.TempDir()
	put(t, filepath.Join(dir, graph), "VM {\n\tinstaller: target;\n}\n")
	put(t, filepath.Join(dir, "descriptor/application.properties"), "name = a\ngraph-entry-point = main.graph\n")

	w, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	link := func(name string) {
		if err := os.Symlink("main.graph", filepath.Join(dir, "graph", name)); err != nil {
			t.Fatal(err)
		}
	}

	reported := func() bool {
		return slices.ContainsFunc(w.Snapshot().Problems, func(p diag.Problem) bool {
			return p.Code == diag.XSymbolicLink
		})
	}

	put(t, filepath.Join(dir, graph+"~"), "old")
	link(".#main.graph")
	if changes := rescan(t, w); len(changes) > 0 || reported() || len(w.Snapshot().Result.All) != 2 {
		t.Errorf("changes %v, files %v, findings %v", changes, w.Snapshot().Result.All, w.Snapshot().Problems)
	}

	link("copy")
	rescan(t, w)
	if !reported() {
		t.Errorf("findings %v", w.Snapshot().Problems)
	}
}
