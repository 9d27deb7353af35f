package autosave

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/source"
)

var noon = time.Date(2026, time.March, 4, 12, 0, 0, 0, time.UTC)

func shelf(dir string) *Store { return Open(dir, func() time.Time { return noon }) }

// die simulates a crash: the system closes the files of the program.
func (s *Store) die() { _ = s.lock.Close() }

// A restored draft is merged with changes that were made since.
func TestBack(t *testing.T) {
	for _, c := range []struct {
		base, lost, now, want string
		conflicts             int
	}{
		{"a\nb\nc\n", "a\nb\nC\n", "a\nb\nc\n", "a\nb\nC\n", 0},
		{"a\nb\nc\n", "a\nb\nC\n", "A\nb\nc\n", "A\nb\nC\n", 0},
		{"a\n", "mine\n", "theirs\n", "<<<<<<< mine\nmine\n=======\ntheirs\n>>>>>>> on disk\n", 1},
	} {
		ws := application(t)
		ws.Edit("main.graph", c.now)

		d := Draft{
			Texts: []workspace.Unsaved{
				{File: "main.graph", Text: c.lost, Base: c.base, Had: true},
				{File: "new", Text: "fresh\n"},
			},
		}

		change, texts, conflicts := d.RestoreChange(ws)
		got := map[string]string{}
		for name, text := range texts {
			var edits []source.Edit
			for _, e := range change.Edits {
				if e.Place.File == name {
					edits = append(edits, e)
				}
			}
			got[name] = source.Apply(text, edits)
		}

		if want := (map[string]string{"main.graph": c.want, "new": "fresh\n"}); !reflect.DeepEqual(got, want) ||
			conflicts != c.conflicts {
			t.Errorf("%q over %q: %q with %d conflicts", c.lost, c.now, got, conflicts)
		}
	}
}

func application(t *testing.T) *workspace.Workspace {
	t.Helper()

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "main.graph"), []byte("VM {\n}\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	ws, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	return ws
}

func lost(t *testing.T, s *Store, ws *workspace.Workspace) []Draft {
	t.Helper()
	found, err := s.LostDrafts(ws)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func left(t *testing.T, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// A running program has no lost drafts, and a draft that equals the text on the disk is not lost either.
func TestNoLoss(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "deep", "state")
	ws := application(t)
	first := shelf(dir)
	second := shelf(dir)

	ws.Edit("main.graph", "VM {\n\tinstaller: target;\n}\n")
	if err := first.SaveDraft(ws); err != nil {
		t.Fatal(err)
	}

	if _, err := ws.Save("main.graph", false); err != nil {
		t.Fatal(err)
	}

	if found := append(lost(t, first, ws), lost(t, second, ws)...); len(found) > 0 || len(left(t, dir)) != 2 {
		t.Fatalf("a program that lives has lost %v", found)
	}

	first.die()

	found := lost(t, second, ws)
	rest := left(t, dir)
	if len(found)+len(rest) > 0 {
		t.Fatalf("%v is on the disk, %v stays", found, rest)
	}
}

// Unsaved text survives the end of its program: the next program finds it, until the user deletes it.
func TestLostAndFound(t *testing.T) {
	dir := t.TempDir()
	ws := application(t)
	first := shelf(dir)
	second := shelf(dir)

	ws.Edit("main.graph", "VM {\n\tinstaller: target;\n}\n")
	ws.Edit("new.instances", "\xff # no text for most\n")
	if err := first.SaveDraft(ws); err != nil {
		t.Fatal(err)
	}

	first.die()
	want := ws.Unsaved()
	ws.Revert("main.graph")
	ws.Revert("new.instances")

	for range 2 { // searching does not delete drafts
		found := lost(t, second, ws)
		if len(found) != 1 || !found[0].When.Equal(noon) ||
			found[0].Dir != ws.Dir() || !reflect.DeepEqual(found[0].Texts, want) {
			t.Fatalf("found %+v, want %+v", found, want)
		}
	}

	if other := lost(t, second, application(t)); len(other) > 0 {
		t.Errorf("another folder finds %v", other)
	}

	if err := second.Forget(lost(t, second, ws)[0]); err != nil {
		t.Fatal(err)
	}

	if rest := left(t, dir); len(rest) > 0 {
		t.Errorf("forgotten, yet there is %v", rest)
	}
}

// After saving or discarding, no files remain, and a late write does not create any.
func TestNothingStaysAfterACleanEnd(t *testing.T) {
	dir := t.TempDir()
	ws := application(t)
	s := shelf(dir)
	keep := func() {
		t.Helper()
		if err := s.SaveDraft(ws); err != nil {
			t.Fatal(err)
		}
	}

	keep()
	if rest := left(t, dir); len(rest) > 0 {
		t.Fatalf("nothing was typed, yet there is %v", rest)
	}

	ws.Edit("main.graph", "# typed\n")
	keep()
	if _, err := ws.Save("main.graph", false); err != nil {
		t.Fatal(err)
	}

	keep()
	if rest := left(t, dir); len(rest) != 1 || !strings.HasSuffix(rest[0], lockSuffix) {
		t.Fatalf("saved, yet there is %v", rest)
	}

	ws.Edit("main.graph", "# typed on\n")
	keep()
	if err := s.DiscardAndClose(); err != nil {
		t.Fatal(err)
	}

	keep()
	if rest := left(t, dir); len(rest) > 0 {
		t.Errorf("left, yet there is %v", rest)
	}
}

// A truncated or foreign file is reported and not deleted.
func TestDamagedDraft(t *testing.T) {
	dir := t.TempDir()
	ws := application(t)
	first := shelf(dir)
	second := shelf(dir)

	ws.Edit("main.graph", "# typed\n")
	if err := first.SaveDraft(ws); err != nil {
		t.Fatal(err)
	}

	first.die()

	files, _ := filepath.Glob(filepath.Join(dir, "*"+draftSuffix))
	whole, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(files[0], whole[:len(whole)-3], 0o600); err != nil {
		t.Fatal(err)
	}

	if _, err := second.LostDrafts(ws); err == nil || !strings.Contains(err.Error(), files[0]) {
		t.Errorf("told %v", err)
	}

	if _, err := os.Stat(files[0]); err != nil {
		t.Error(err)
	}
}

func TestNewerDraft(t *testing.T) {
	if _, err := decode(formatPrefix + "2\nwhatever comes then"); err == nil ||
		!strings.Contains(err.Error(), "its format is 2") {
		t.Errorf("told %v", err)
	}
}

// FuzzDecode proves that any text is either an error, or a draft that stays the same when it is encoded and decoded.
func FuzzDecode(f *testing.F) {
	f.Add(encode(Draft{
		When:  noon,
		Dir:   "/a",
		Texts: []workspace.Unsaved{{File: "a", Text: "x\n", Base: "y", Had: true}, {File: "b"}},
	}))

	f.Add(formatLine + `{"texts":[{"text":9223372036854775807,"base":1}]}` + "\nab")
	f.Add("")

	f.Fuzz(func(t *testing.T, s string) {
		d, err := decode(s)
		if err != nil {
			return
		}

		again, err := decode(encode(d))
		if err != nil || !reflect.DeepEqual(again.Texts, d.Texts) || again.Dir != d.Dir || !again.When.Equal(d.When) {
			t.Errorf("%+v comes back as %+v, %v", d, again, err)
		}
	})
}
