package workspace

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// inProject opens the model of a project with app.py, beside which lies other.py.
func inProject(t *testing.T) (w *Workspace, app string) {
	top := t.TempDir()
	app = filepath.Join(top, "shop", "app.py")
	err := errors.Join(
		os.MkdirAll(filepath.Join(top, "shop", ModelFolder), 0o755),
		os.WriteFile(app, []byte("one\n"), 0o644), os.WriteFile(filepath.Join(top, "other.py"), nil, 0o644),
		os.Symlink("../other.py", filepath.Join(top, "shop", "link.py")),
		os.Symlink("..", filepath.Join(top, "shop", "up")),
	)

	if err == nil {
		w, err = Open(filepath.Join(top, "shop", ModelFolder))
	}

	if err != nil {
		t.Fatal(err)
	}

	return w, app
}

func TestFileOfTheProjectIsEditedLikeOthers(t *testing.T) {
	const name = "../app.py"
	w, app := inProject(t)
	if doc, err := w.Read(name); err != nil || doc.Text != "one\n" || !w.Edit(name, "two\n").Dirty[name] {
		t.Fatalf("%+v, %v", doc, err)
	}

	snap, err := w.Save(name, false)
	if text, _ := os.ReadFile(app); err != nil || string(text) != "two\n" || len(snap.Dirty)+len(snap.All) > 0 {
		t.Fatalf("saved %q, listed %q: %v", text, snap.All, err)
	}

	w.Edit(name, "three\n")
	if err := os.WriteFile(app, []byte("theirs\n"), 0o644); err != nil {
		t.Fatal(err)
	}

	if _, err := w.Save(name, false); !errors.Is(err, ErrChanged) {
		t.Errorf("the change of another program: %v", err)
	}

	want := Change{File: name, Text: "theirs\n", Base: "two\n", Dirty: true}
	if _, changes, _ := w.Rescan(); len(changes) != 1 || changes[0] != want {
		t.Errorf("%+v", changes)
	}
}

func TestNoFileOutsideOfTheProject(t *testing.T) {
	w, app := inProject(t)
	for _, name := range []string{"../../other.py", "../link.py", "../up/other.py", "../x/../../other.py"} {
		if _, err := w.Read(name); !errors.Is(err, errNotInProject) || len(w.Edit(name, "x").Dirty) > 0 {
			t.Errorf("%s: %v", name, err)
		}
	}

	plain, _ := Open(filepath.Dir(app))
	if _, err := plain.Read("../other.py"); !errors.Is(err, errNotInProject) {
		t.Errorf("above a folder that is no model of a project: %v", err)
	}
}
