//go:build unix

package workspace

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/model/source"
)

// linked opens a folder with a recipe that has a program, a hidden file and a link to a folder outside of it.
func linked(t *testing.T) (w *Workspace, outside string) {
	t.Helper()

	dir := t.TempDir()
	outside = t.TempDir()
	for _, err := range []error{
		os.MkdirAll(filepath.Join(dir, "graph/App"), 0o777),
		os.WriteFile(filepath.Join(dir, "graph/App/start.sh"), []byte("#!/bin/sh\r\n\xff"), 0o750),
		os.WriteFile(filepath.Join(dir, "graph/App/.env"), []byte("hidden"), 0o600),
		os.WriteFile(filepath.Join(dir, "notes.md"), []byte("a longer first text\n"), 0o644),
		os.WriteFile(filepath.Join(outside, "theirs"), nil, 0o644),
		os.Symlink(outside, filepath.Join(dir, "graph/App/shared")),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}

	w, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	return w, outside
}

func TestSaveKeepsHardLinks(t *testing.T) {
	w, outside := linked(t)
	other := filepath.Join(outside, "other")
	if err := os.Link(w.path("notes.md"), other); err != nil {
		t.Fatal(err)
	}

	w.Edit("notes.md", "short\n")

	_, err := w.Save("notes.md", false)
	text, _ := os.ReadFile(other)
	if left, _ := os.ReadDir(w.Dir()); err != nil || string(text) != "short\n" || len(left) != 2 {
		t.Errorf("the other name has %q, the folder %v: %v", text, left, err)
	}
}

func TestNothingIsWrittenThroughALink(t *testing.T) {
	w, outside := linked(t)
	_, created := w.Create(source.File{Name: "graph/App/shared/new"})
	_, moved := w.Rename(source.Move{From: "notes.md", To: "graph/App/shared/notes.md"})
	_, deleted := w.Delete("graph/App/shared/theirs")
	if left, _ := os.ReadDir(outside); created == nil || moved == nil || deleted == nil || len(left) != 1 {
		t.Errorf("outside: %v; errors: %v, %v, %v", left, created, moved, deleted)
	}
}

func TestDeleteIsRestoredExactly(t *testing.T) {
	w, outside := linked(t)
	as := "graph/App"
	for _, newer := range []string{"", "graph/App/start.sh", "graph/App.restored"} {
		restore, err := w.Delete(as)
		if _, lost := os.Stat(filepath.Join(outside, "theirs")); err != nil || lost != nil {
			t.Fatal(err, lost)
		}

		want := as
		if newer != "" {
			want += ".restored"
			if _, err := w.Create(source.File{Name: newer, Text: "newer"}); err != nil {
				t.Fatal(err)
			}
		}

		if as, err = restore(); err != nil || as != want || (newer != "" && disked(t, w, newer) != "newer") {
			t.Fatalf("beside %q, it is restored as %s: %v", newer, as, err)
		}

		script, _ := os.ReadFile(w.path(as + "/start.sh"))
		hidden, _ := os.ReadFile(w.path(as + "/.env"))
		link, _ := os.Readlink(w.path(as + "/shared"))
		info, _ := os.Stat(w.path(as + "/start.sh"))
		if string(script) != "#!/bin/sh\r\n\xff" ||
			string(hidden) != "hidden" || link != outside || info.Mode() != 0o750 {
			t.Errorf("restored: %q with %v, %q, %q", script, info.Mode(), hidden, link)
		}
	}
}

func TestRestoreWhereAFileTookThePlaceOfTheFolder(t *testing.T) {
	w, _ := linked(t)
	w.Edit("graph/App/new.md", "unsaved")

	restore, err := w.Delete("graph/App/new.md")
	_, deleted := w.Delete("graph/App")
	if _, created := w.Create(source.File{Name: "graph/App"}); errors.Join(err, deleted, created) != nil {
		t.Fatal(err, deleted, created)
	}

	as, err := restore()
	if doc, _ := w.Read(as); err != nil || as != "graph/App.restored/new.md" || doc.Text != "unsaved" {
		t.Errorf("restored as %s, with %q: %v", as, doc.Text, err)
	}
}

func TestDiskWaitsForUnsavedMoves(t *testing.T) {
	w, _ := linked(t)
	if _, err := w.Do(Act{Moves: []source.Move{{From: "graph/App", To: "graph/Web"}}}); err != nil {
		t.Fatal(err)
	}

	if _, err := w.Rename(source.Move{From: "notes.md", To: "graph/App/notes.md"}); err == nil {
		t.Error("a file was moved into a folder that only seems to be free")
	}
}
