package editor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/tui/pane"
)

func disk(c workspace.Change) pane.Disk { return pane.Disk{Changes: []workspace.Change{c}} }

func TestChangedOnDisk(t *testing.T) {
	d := drive(t, 60, 14)
	d.open(graph, "one\ntwo\nthree\n")
	d.keys("down", "down")
	d.send(disk(workspace.Change{File: graph, Text: "zero\none\ntwo\nthree\n", Base: "one\ntwo\nthree\n"}))
	if d.text() != "zero\none\ntwo\nthree\n" || d.p.State().String() != "Ln 4 Col 1" {
		t.Errorf("%q, %s: the new text, the cursor in the same line", d.text(), d.p.State())
	}

	d.heard("changed on disk")
	d.keys("ctrl+z")
	if d.text() != "one\ntwo\nthree\n" {
		t.Errorf("undone: %q", d.text())
	}
}

func TestChangedOnDiskWhileTyping(t *testing.T) {
	const base, theirs = "one\ntwo\nthree\n", "one\ntwo\nTHREE\n"
	d := drive(t, 60, 14)
	d.open(graph, base)
	d.typed("my ")
	d.send(disk(workspace.Change{File: graph, Text: theirs, Base: base, Dirty: true}))
	d.want("my one\ntwo\nTHREE\n")
	d.heard("merged")
	if r := last[pane.Rebased](d); r.Base != theirs || r.Gone {
		t.Errorf("rebased %+v", r)
	}

	d.keys("ctrl+z")
	d.want("my one\ntwo\nthree\n")
}

func TestConflictOnDisk(t *testing.T) {
	const base, theirs = "one\ntwo\n", "ONE\ntwo\n"
	begin := func(t *testing.T) *driver {
		d := drive(t, 76, 8)
		d.open(graph, base)
		d.typed("my ")
		d.send(disk(workspace.Change{File: graph, Text: theirs, Base: base, Dirty: true}))
		d.want("my one\ntwo\n")
		d.typed("k") // letters are still typed, so that none answers the question by accident
		d.want("my kone\ntwo\n")
		if r := last[pane.Rebased](d); r.Base != base {
			t.Errorf("saving would overwrite: %+v", r)
		}

		return d
	}

	t.Run("screen", func(t *testing.T) {
		d := begin(t)
		golden.Equal(t, "conflict.txt", []byte(d.screen()))
		d.keys("esc")
		golden.Equal(t, "choose.txt", []byte(d.screen()))
		d.w = 44 // every answer is in sight, although the line is too long
		golden.Equal(t, "choose-narrow.txt", []byte(d.screen()))
		d.keys("x", "esc")
		d.want("my kone\ntwo\n")
	})

	t.Run("keep", func(t *testing.T) {
		d := begin(t)
		d.keys("esc", "k")
		d.want("my kone\ntwo\n")
		if r := last[pane.Rebased](d); r.Base != theirs {
			t.Errorf("rebased %+v", r)
		}

		d.typed("!")
		d.want("my k!one\ntwo\n")
	})

	t.Run("take", func(t *testing.T) {
		d := begin(t)
		d.keys("esc", "t")
		d.want(theirs)
		d.keys("ctrl+z")
		d.want("my kone\ntwo\n")
	})

	t.Run("merge", func(t *testing.T) {
		d := begin(t)
		d.keys("esc", "m")
		d.want("<<<<<<< mine\nmy kone\n=======\nONE\n>>>>>>> on disk\ntwo\n")
	})

	t.Run("compare", func(t *testing.T) {
		d := begin(t)
		d.keys("esc", "c")

		look := last[pane.Preview](d)
		var seen strings.Builder
		for _, s := range look.Sights {
			fmt.Fprintln(&seen, s.Title)
			for _, r := range s.Rows() {
				fmt.Fprintf(&seen, "%c%s\n", r.Sign, r.Text)
			}
		}

		want := "Merge with conflict markers\n+<<<<<<< mine\n my kone\n+=======\n+ONE\n+>>>>>>> on disk\n two\n" +
			"Use the version on disk\n-my kone\n+ONE\n two\nKeep my version\n-one\n+my kone\n two\n"
		if seen.String() != want {
			t.Errorf("seen:\n%s", &seen)
		}

		d.send(disk(workspace.Change{File: graph, Text: "new\ntwo\n", Base: base, Dirty: true}))
		d.take(look.Sights[1].Take()) // the file changed after the preview
		d.want("my kone\ntwo\n")
		d.heard("compare again")
		d.keys("esc", "c")
		d.take(last[pane.Preview](d).Sights[1].Take())
		d.want("new\ntwo\n")
	})

	t.Run("removed", func(t *testing.T) {
		d := begin(t)
		d.send(disk(workspace.Change{File: graph, Base: base, Removed: true, Dirty: true}))
		d.keys("esc")
		d.sees("Deleted on disk")
		d.keys("k")
		d.want("my kone\ntwo\n")
		if r := last[pane.Rebased](d); !r.Gone {
			t.Errorf("rebased %+v", r)
		}
	})

	t.Run("removed, and that is right", func(t *testing.T) {
		d := begin(t)
		d.send(disk(workspace.Change{File: graph, Base: base, Removed: true, Dirty: true}))
		d.keys("esc", "t")
		if r := last[pane.Revert](d); r.File != graph || d.p.File() != "" {
			t.Errorf("reverted %+v, shown %q", r, d.p.File())
		}
	})

	t.Run("the other side comes back", func(t *testing.T) {
		d := begin(t)
		d.send(disk(workspace.Change{File: graph, Text: base, Base: base, Dirty: true}))
		d.want("my kone\ntwo\n")
		if p := d.p.pendingConflict(); p != nil {
			t.Errorf("still asked about %+v", p)
		}
	})
}

// A key can arrive before the notice that the file changed on disk. The typed text is merged with the change.
func TestTypedBeforeTheRootHeard(t *testing.T) {
	const base = "one\ntwo\nthree\n"
	d := drive(t, 60, 8)
	d.open(graph, base)
	d.typed("x")
	d.send(disk(workspace.Change{File: graph, Text: "one\ntwo\n3\n", Base: base}))
	d.want("xone\ntwo\n3\n")
}

func TestRemovedOnDisk(t *testing.T) {
	d := drive(t, 60, 8)
	d.open(graph, "one\n")
	d.send(disk(workspace.Change{File: graph, Base: "one\n", Removed: true}))
	d.heard("deleted on disk")
	if d.text() != "one\n" {
		t.Errorf("text %q", d.text())
	}
}

// together connects the pane with a real workspace and handles its intents like the root.
type together struct {
	*testing.T
	p    *Pane
	ws   *workspace.Workspace
	fail error // error of the last save
}

func (r *together) send(msg tea.Msg) { r.do(r.p.Update(msg)) }

func (r *together) do(intents []pane.Intent) {
	for _, i := range intents {
		switch i := i.(type) {
		case pane.Edited:
			r.p.Update(pane.Snapshot{Now: r.ws.Edit(i.File, i.Text)})
		case pane.Rebased:
			r.ws.Rebase(i.File, i.Base, i.Gone)
		case pane.Revert:
			r.p.Update(pane.Snapshot{Now: r.ws.Revert(i.File)})
		case pane.Save:
			var s *workspace.Snapshot
			s, r.fail = r.ws.Save(i.File, false)
			r.p.Update(pane.Snapshot{Now: s})
			if doc, err := r.ws.Read(i.File); r.fail == nil && err == nil {
				r.p.Update(pane.Saved{File: i.File, Text: doc.Text})
			}
		}
	}
}

// others writes the file like another program, and the pane gets no notice yet.
func (r *together) others(text string) {
	r.Helper()
	if err := os.WriteFile(r.disk(), []byte(text), 0o644); err != nil {
		r.Fatal(err)
	}
}

func (r *together) rescan() {
	r.Helper()

	s, changes, err := r.ws.Rescan()
	if err != nil {
		r.Fatal(err)
	}

	r.send(pane.Snapshot{Now: s})
	r.send(pane.Disk{Changes: changes})
}

func (r *together) disk() string { return filepath.Join(r.ws.Dir(), "graph", "main.graph") }

func (r *together) holds(want string) {
	r.Helper()
	if data, err := os.ReadFile(r.disk()); err != nil || string(data) != want {
		r.Fatalf("the disk holds %q (%v), want %q", data, err, want)
	}
}

// beside opens a file in the pane, with a workspace on a temporary folder.
func beside(t *testing.T, base string) *together {
	t.Helper()

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../../samples/hello")); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(filepath.Join(dir, "graph", "main.graph"), []byte(base), 0o644); err != nil {
		t.Fatal(err)
	}

	ws, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	r := &together{T: t, p: New(Options{}), ws: ws}
	r.send(pane.Snapshot{Now: ws.Snapshot()})
	r.send(pane.Show{File: graph, Text: base})

	return r
}

// Product requirement 5.4 with real files: in any order of edits and saves, no text of either editor is lost.
func TestNothingIsLostBetweenTwoEditors(t *testing.T) {
	const base = "VM {\n\tinstaller: target;\n}\n\n# end\n"
	r := beside(t, base)
	r.send(press("#"))
	r.others(base + "# theirs\n")
	r.send(press("ctrl+s")) // before the change on disk was noticed
	if !errors.Is(r.fail, workspace.ErrChanged) {
		t.Fatalf("saved over what nobody has seen: %v", r.fail)
	}
	r.holds(base + "# theirs\n")
	r.rescan()
	r.send(press("ctrl+s"))
	if r.fail != nil {
		t.Fatal(r.fail)
	}
	r.holds("#" + base + "# theirs\n")

	r.others("first line, theirs\n" + base)
	r.rescan()
	r.send(press("ctrl+home"))
	r.send(press("x"))
	r.others("first line, again\n" + base)
	r.rescan()
	r.send(press("ctrl+s"))
	if !errors.Is(r.fail, workspace.ErrChanged) {
		t.Fatalf("saved over a conflict: %v", r.fail)
	}
	r.send(press("esc"))
	r.send(press("m"))
	r.send(press("ctrl+s"))
	if r.fail != nil {
		t.Fatal(r.fail)
	}
	r.holds("<<<<<<< mine\nxfirst line, theirs\n=======\nfirst line, again\n>>>>>>> on disk\n" + base)
}

// Saving a text that lacks a change of another program asks first, also if undo or redo led to that text.
func TestUndoneMergeIsNotSavedSilently(t *testing.T) {
	const base = "VM {\n\tinstaller: target;\n}\n"
	for name, c := range map[string]struct {
		mine, theirs string
		keys         []string
		refused      bool
	}{
		"merged with marks, undone":         {"x", "y" + base, []string{"esc", "m", "ctrl+z"}, true},
		"merged with marks, undone, redone": {"x", "y" + base, []string{"esc", "m", "ctrl+z", "ctrl+y"}, false},
		"taken, undone":                     {"x", "y" + base, []string{"esc", "t", "ctrl+z"}, true},
		"taken, undone, then typed":         {"x", "y" + base, []string{"esc", "t", "ctrl+z", "z"}, true},
		"merged by itself, undone":          {"x", base + "# y\n", []string{"ctrl+z"}, true},
		"shown, since nothing was typed":    {"", "y" + base, []string{"ctrl+z"}, true},
		"kept, then undone":                 {"x", "y" + base, []string{"esc", "k", "ctrl+z", "z"}, false},
		"undone, then merged again":         {"x", "y" + base, []string{"esc", "m", "ctrl+z", "esc", "m"}, false},
		"merged, typed on, all of it undone": {
			"x", "y" + base, []string{"esc", "m", "home", "z", "ctrl+z", "ctrl+z"}, true,
		},
		"merged, typed on, a part was undone": {"x", "y" + base, []string{"esc", "m", "home", "z", "ctrl+z"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := beside(t, base)
			for _, key := range c.mine {
				r.send(press(string(key)))
			}

			r.others(c.theirs)
			r.rescan()

			for _, key := range c.keys {
				r.send(press(key))
			}

			r.send(press("ctrl+s"))
			if refused := errors.Is(r.fail, workspace.ErrChanged); refused != c.refused {
				t.Fatalf("refused: %v (%v), want %v; the text is %q", refused, r.fail, c.refused, r.p.currentTab().buf)
			}

			if asked := r.p.pendingConflict() != nil; asked != c.refused {
				t.Errorf("the question about the disk is asked: %v, want %v", asked, c.refused)
			}
		})
	}
}

// A restored earlier text lacks changes that were merged after it, so saving it asks first.
func TestEarlierTextIsNotSavedSilently(t *testing.T) {
	const base = "VM {\n\tinstaller: target;\n}\n"
	r := beside(t, base)
	r.send(press("x"))
	r.others("y" + base)
	r.rescan()
	r.send(press("esc"))
	r.send(press("m"))
	for _, i := range r.p.showHistory() {
		list := i.(pane.Preview)
		r.do(list.Sights[0].Take())
	}

	if got := r.p.currentTab().buf.String(); got != "x"+base {
		t.Fatalf("the text is %q", got)
	}

	r.send(press("ctrl+s"))
	if !errors.Is(r.fail, workspace.ErrChanged) {
		t.Errorf("saved silently: %v", r.fail)
	}

	if _, err := r.ws.Save(graph, true); err != nil { // the user chose to overwrite
		t.Fatal(err)
	}

	r.send(pane.Saved{File: graph, Text: "x" + base})
	r.send(press("z"))
	r.send(press("ctrl+s"))
	if r.fail != nil || r.p.pendingConflict() != nil {
		t.Errorf("asked again about what was decided: %v", r.fail)
	}
}
