package report

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// Each helpUri leads to a heading of docs/diagnostics.md.
func TestPagesOfSARIFAreThere(t *testing.T) {
	text, err := os.ReadFile("../../../../../docs/diagnostics.md")
	if err != nil {
		t.Fatal(err)
	}

	for code := range diag.Codes() {
		w := &sarifWriter{}
		anchor, ok := strings.CutPrefix(w.buildRule(code).HelpURI, diagnosticsURL)
		if !ok || !strings.Contains(string(text), "\n### "+strings.ToUpper(anchor)+"\n") {
			t.Errorf("%s: no heading for %q", code, anchor)
		}
	}
}

// A fingerprint stays when lines move, and differs from that of another finding.
func TestFingerprints(t *testing.T) {
	const vm = "VM {\n\tinstaller: target ;\n\texports: ip ;\n}\n"
	dir := clitest.Folder(t, map[string]string{"graph/main.graph": vm})
	prints := func() (list []string) {
		t.Helper()

		g, err := checker.New(t.Context(), []string{dir}, load.Options{})
		if err != nil {
			t.Fatal(err)
		}

		for _, r := range SARIF(g.Check(), diag.English, "", 0).Runs[0].Results {
			list = append(list, r.Fingerprints[fingerprintName])
		}

		return list
	}

	before := prints()
	if len(before) < 2 {
		t.Fatalf("%d findings", len(before))
	}

	if err := os.WriteFile(filepath.Join(dir, "graph", "main.graph"), []byte("\n# moved\n\n"+vm), 0o644); err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff(before, prints()); diff != "" {
		t.Errorf("after the lines moved:\n%s", diff)
	}
}

// A file below the root is named from there; another one absolutely. Nothing in a name is taken for a part of a URI.
func TestArtifacts(t *testing.T) {
	w := &sarifWriter{root: "/repo"}
	for _, c := range []struct {
		dir, file string
		want      sarifArtifact
	}{
		{"/repo", "", sarifArtifact{URI: "", Base: sourceRoot}},
		{"/repo/shop", "", sarifArtifact{URI: "shop/", Base: sourceRoot}},
		{"/repo/shop", "graph/a b%.graph", sarifArtifact{URI: "shop/graph/a%20b%25.graph", Base: sourceRoot}},
		{"/repo", "c:d.graph", sarifArtifact{URI: "./c:d.graph", Base: sourceRoot}},
		{"/repository", "x", sarifArtifact{URI: "file:///repository/x"}},
		{"/", "é", sarifArtifact{URI: "file:///%C3%A9"}},
	} {
		if got := w.artifact(c.dir, c.file); got != c.want {
			t.Errorf("%s %s: %v, want %v", c.dir, c.file, got, c.want)
		}
	}
}

// SARIF cannot say that a file is made or moved: such a fix is left out rather than told by half.
func TestFixesThatSARIFCannotSay(t *testing.T) {
	w := &sarifWriter{root: "/"}
	edit := []source.Edit{{Place: source.Place{File: "gone.graph"}, With: "x"}}
	for name, f := range map[string]diag.Fix{
		"nothing":   {},
		"a file":    {Edits: edit, Files: []source.File{{Name: "new"}}},
		"a move":    {Moves: []source.Move{{From: "a", To: "b"}}},
		"no lines":  {Edits: edit},
		"only made": {Files: []source.File{{Name: "new"}}},
	} {
		if _, ok := w.convertFix(explanationOf(diag.XTrailingBlanks).wrongResult, f); ok {
			t.Errorf("%s: it is told", name)
		}
	}
}
