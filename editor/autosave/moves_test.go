package autosave

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/source"
)

// A renamed folder and a new script that were not saved before a crash are both restored.
func TestMovesAreLostAndFound(t *testing.T) {
	dir := t.TempDir()
	ws := application(t)
	script := filepath.Join(ws.Dir(), "VM", "start.sh")
	if err := os.MkdirAll(filepath.Dir(script), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(script, []byte("a\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := ws.Rescan(); err != nil {
		t.Fatal(err)
	}
	change := source.Change{
		Edits: []source.Edit{{Place: source.Place{File: "VM/start.sh"}, With: "b\n"}},
		Moves: []source.Move{{From: "VM", To: "Host"}},
		Files: []source.File{{Name: "new.sh", Text: "exit\n", Executable: true}},
	}
	if _, err := ws.Apply(change); err != nil {
		t.Fatal(err)
	}
	first := shelf(dir)
	second := shelf(dir)
	if err := first.SaveDraft(ws); err != nil {
		t.Fatal(err)
	}
	first.die()

	next, err := workspace.Open(ws.Dir())
	if err != nil {
		t.Fatal(err)
	}
	found := lost(t, second, next)
	if len(found) != 1 {
		t.Fatalf("found %+v", found)
	}
	back, _, conflicts := found[0].RestoreChange(next)
	if _, err := next.Apply(back); err != nil || conflicts > 0 {
		t.Fatalf("%+v: %v, %d conflicts", back, err, conflicts)
	}
	if _, err := next.Save("Host", false); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(ws.Dir(), "Host", "start.sh")); err != nil || string(text) != "b\na\n" {
		t.Errorf("%q, %v", text, err)
	}
	if info, err := os.Stat(filepath.Join(ws.Dir(), "new.sh")); err != nil || info.Mode()&0o100 == 0 {
		t.Errorf("no program: %v, %v", info, err)
	}
}
