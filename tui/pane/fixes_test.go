package pane

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/diag"
)

// Titles may come from an earlier snapshot; a fix that is applied never does, because its places would be wrong.
func TestFixesFollowTheText(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../samples/hello")); err != nil {
		t.Fatal(err)
	}
	ws, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	file := ws.Snapshot().Result.GraphFile
	original := ws.Snapshot().Result.Files[file].Text
	edit := func(comment, component string) (*workspace.Snapshot, diag.Problem, string) {
		text := comment + "\n" + original + "\n" + component +
			" {\n\tinstaller: target;\n}\nOther {\n\textends: Machin;\n}\n"
		snap := ws.Edit(file, text)
		at := slices.IndexFunc(snap.Problems, func(p diag.Problem) bool {
			return p.On == "Other" &&
				p.Level() == diag.Severe
		})
		if at < 0 {
			t.Fatalf("the unknown name is not found: %v", snap.Problems)
		}
		return snap, snap.Problems[at], text
	}
	var c Fixes
	snap, p, _ := edit("#", "Machine")
	titles := c.Titles(snap, p, diag.English)
	if len(titles) == 0 || !strings.Contains(titles[0], "Machine") {
		t.Fatalf("titles: %q", titles)
	}

	later, p, text := edit("# a longer comment", "Machine")
	if got := c.Titles(later, p, diag.English); !slices.Equal(got, titles) || c.snap != snap {
		t.Errorf("after a comment: %q, computed again: %t", got, c.snap != snap)
	}
	if at := c.Of(later, p, diag.English)[0].Edits[0].Place.Span; text[at.Start:at.End] != "Machin" {
		t.Errorf("the fix replaces %q", text[at.Start:at.End])
	}

	renamed, p, _ := edit("# a longer comment", "Machins")
	if got := c.Titles(renamed, p, diag.English); len(got) == 0 || !strings.Contains(got[0], "Machins") {
		t.Errorf("after another name: %q", got)
	}
}
