package workspace

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/source"
)

func edit(file string, start, end int, with string) source.Edit {
	return source.Edit{Place: source.Place{File: file, Span: source.Span{Start: start, End: end}}, With: with}
}

// everything is the state of a workspace as others see it: texts by name, and whether the text is unsaved.
func everything(t *testing.T, w *Workspace) map[string]string {
	t.Helper()

	all := map[string]string{}
	snap := w.Snapshot()
	for _, name := range snap.All {
		doc, err := w.Read(name)
		if err != nil {
			t.Fatal(err)
		}

		all[name] = doc.Text
		if snap.Dirty[name] {
			all[name] += " (unsaved)"
		}
	}

	return all
}

// One act is unsaved as a whole, can be taken back in memory, and is saved as a whole with any of its files.
func TestAnActIsSavedAsAWhole(t *testing.T) {
	w := project(t, graph, "Tomcat {\n}\n", "graph/Tomcat/scripts/start.sh",
		"#!/bin/sh\n", "instances/a.instances", "x", "other", "o")
	w.Edit("graph/Tomcat/scripts/start.sh", "#!/bin/bash\n")
	w.Edit("other", "not of the act")
	before := everything(t, w)
	change := source.Change{
		Edits: []source.Edit{
			edit(graph, 0, 6, "Jetty"),
			edit("instances/a.instances", 1, 1, "y"),
			edit("graph/new.graph", 0, 0, "fresh"),
		},
		Files: []source.File{{Name: "graph/Jetty2/scripts/stop.sh", Text: "exit\n", Executable: true}},
		Moves: []source.Move{{From: "graph/Tomcat", To: "graph/Jetty"}},
	}
	snap, err := w.Apply(change)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		graph:                          "Jetty {\n}\n (unsaved)",
		"instances/a.instances":        "xy (unsaved)",
		"graph/new.graph":              "fresh (unsaved)",
		"graph/Jetty2/scripts/stop.sh": "exit\n (unsaved)",
		"graph/Jetty/scripts/start.sh": "#!/bin/bash\n (unsaved)",
		"other":                        "not of the act (unsaved)",
	}
	if got := everything(t, w); !equal(got, want) || snap != w.Snapshot() || !snap.Dirty["graph/Jetty"] {
		t.Errorf("after: %q, unsaved: %v", got, snap.Dirty)
	}
	if disked(t, w, graph) != "Tomcat {\n}\n" ||
		disked(t, w, "graph/Tomcat/scripts/start.sh") != "#!/bin/sh\n" || rescan(t, w) != nil {
		t.Fatal("it is on the disk, although nothing was saved")
	}

	back := Act{
		Texts: map[string]string{graph: "Tomcat {\n}\n", "instances/a.instances": "x"},
		Moves: []source.Move{{From: "graph/Jetty", To: "graph/Tomcat"}},
		Gone:  []string{"graph/new.graph", "graph/Jetty2/scripts/stop.sh"},
	}
	if _, err := w.Do(back); err != nil {
		t.Fatal(err)
	}
	if got := everything(t, w); !equal(got, before) || len(w.actions) > 0 {
		t.Errorf("taken back: %q, was %q; left: %v", got, before, w.actions)
	}

	if _, err := w.Apply(change); err != nil {
		t.Fatal(err)
	}
	snap, err = w.Save("instances/a.instances", false)
	if err != nil || !equal(keys(snap.Dirty), map[string]string{"other": ""}) || rescan(t, w) != nil {
		t.Fatalf("%v; still unsaved: %v", err, snap.Dirty)
	}
	if info, err := os.Stat(w.path("graph/Jetty2/scripts/stop.sh")); err != nil || info.Mode()&0o100 == 0 {
		t.Errorf("the script is no program: %v %v", info, err)
	}
	if disked(t, w, "graph/Jetty/scripts/start.sh") != "#!/bin/bash\n" || disked(t, w, graph) != "Jetty {\n}\n" {
		t.Error("not all of it was saved")
	}

	if snap, err = w.Do(back); err != nil || !snap.Dirty["graph/new.graph"] || !snap.Dirty["graph/Tomcat"] {
		t.Fatalf("taken back after it was saved: %v, unsaved: %v", err, snap.Dirty)
	}
	if snap, err = w.Save(graph, false); err != nil || len(snap.Dirty) != 1 || rescan(t, w) != nil {
		t.Fatalf("%v; still unsaved: %v", err, snap.Dirty)
	}
	if _, err := os.Stat(w.path("graph/Jetty2")); err == nil {
		t.Error("an empty folder is left")
	}
	if disked(t, w, "graph/Tomcat/scripts/start.sh") != "#!/bin/bash\n" {
		t.Error("the folder did not come back")
	}
}

func keys(all map[string]bool) map[string]string {
	out := map[string]string{}
	for name := range all {
		out[name] = ""
	}
	return out
}

// What another program did meanwhile to one file of an act keeps all of it from the disk; the error names that file.
func TestAnActIsNotSavedInPart(t *testing.T) {
	w := project(t, graph, "Tomcat {\n}\n", "graph/Tomcat/start.sh", "1", "instances/a.instances", "x")
	if _, err := w.Apply(source.Change{
		Edits: []source.Edit{edit(graph, 0, 6, "Jetty"), edit("instances/a.instances", 1, 1, "y")},
		Moves: []source.Move{{From: "graph/Tomcat", To: "graph/Jetty"}},
	}); err != nil {
		t.Fatal(err)
	}

	put(t, w.path("instances/a.instances"), "theirs")

	_, err := w.Save(graph, false)
	var at *fs.PathError
	if !errors.Is(err, ErrChanged) || !errors.As(err, &at) || at.Path != "instances/a.instances" {
		t.Fatalf("saved, or the wrong file named: %v", err)
	}

	if disked(t, w, graph) != "Tomcat {\n}\n" ||
		disked(t, w, "graph/Tomcat/start.sh") != "1" || !w.Snapshot().Dirty["graph/Jetty"] {
		t.Error("a part was saved")
	}

	put(t, w.path("graph/Jetty/start.sh"), "another folder of that name")
	if _, err := w.Save("instances/a.instances", true); !errors.Is(err, errNameTaken) ||
		disked(t, w, "instances/a.instances") != "theirs" {
		t.Fatalf("saved over a folder: %v", err)
	}

	if err := os.RemoveAll(w.path("graph/Jetty")); err != nil {
		t.Fatal(err)
	}

	if snap, err := w.Save("instances/a.instances", true); err != nil ||
		len(snap.Dirty) > 0 || disked(t, w, "graph/Jetty/start.sh") != "1" {
		t.Errorf("not saved: %v, unsaved: %v", err, snap.Dirty)
	}
}

// A name that changes several times is one move; texts that are as on the disk are not held together any more.
func TestMovesInARow(t *testing.T) {
	w := project(t, graph, "A {\n}\n", "graph/A/start.sh", "1", "graph/X/start.sh", "2")
	for _, m := range []source.Move{
		{From: "graph/A", To: "graph/B"},
		{From: "graph/X", To: "graph/Y"},
		{From: "graph/B", To: "graph/C"},
		{From: "graph/Y", To: "graph/X"},
	} {
		if _, err := w.Do(Act{Moves: []source.Move{m}}); err != nil {
			t.Fatal(err)
		}
	}

	if got := w.Moves(); !slices.Equal(got, []source.Move{{From: "graph/A", To: "graph/C"}}) {
		t.Errorf("moves: %v", got)
	}

	w.Edit("graph/C/start.sh", "3")
	if snap, err := w.Save("graph/C/start.sh", false); err != nil ||
		len(snap.Dirty) > 0 || disked(t, w, "graph/C/start.sh") != "3" {
		t.Errorf("%v, unsaved: %v", err, snap.Dirty)
	}
}

func equal(a, b map[string]string) bool {
	if len(a) != len(b) {
		return false
	}

	for k, v := range a {
		if b[k] != v {
			return false
		}
	}

	return true
}

func TestApplyDoesNothingWhenAPartCannotBeDone(t *testing.T) {
	for name, change := range map[string]source.Change{
		"a file is there":          {Files: []source.File{{Name: "a/fresh", Text: "x"}, {Name: graph, Text: "x"}}},
		"an unsaved file is there": {Files: []source.File{{Name: "graph/unsaved.graph", Text: "x"}}},
		"the target is there": {
			Files: []source.File{{Name: "a/fresh", Text: "x"}},
			Moves: []source.Move{{From: graph, To: "instances/a.instances"}},
		},
		"the source is not there": {
			Edits: []source.Edit{edit(graph, 0, 1, "y")},
			Moves: []source.Move{{From: "graph/none", To: "graph/other"}},
		},
		"outside":      {Moves: []source.Move{{From: graph, To: "../main.graph"}}},
		"outside, new": {Files: []source.File{{Name: "/etc/x"}}},
		"edit outside": {Edits: []source.Edit{edit("../x", 0, 0, "y")}},
		"below a file": {
			Files: []source.File{{Name: "a/fresh", Text: "x"}, {Name: graph + "/below", Text: "x"}},
		},
		"second move fails": {
			Moves: []source.Move{
				{From: graph, To: "graph/b.graph"},
				{From: "instances/a.instances", To: "graph/b.graph/x"},
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := project(t, graph, "Tomcat {\n}\n", "instances/a.instances", "x")
			w.Edit("graph/unsaved.graph", "soon")
			before := everything(t, w)
			snap := w.Snapshot()

			_, err := w.Apply(change)
			if err == nil {
				t.Fatalf("done: %q", everything(t, w))
			}

			if got := everything(t, w); !equal(got, before) || w.Snapshot() != snap {
				t.Errorf("%v; left: %q", err, got)
			}

			if _, _, err := w.Rescan(); err != nil || !equal(everything(t, w), before) {
				t.Errorf("on the disk: %q %v", everything(t, w), err)
			}

			if _, err := os.Stat(w.path("a")); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("a folder is left: %v", err)
			}
		})
	}
}

func TestAFileThatWasChangedSinceIsNotRemoved(t *testing.T) {
	w := project(t, graph, "Tomcat {\n}\n", "graph/x.sh", "a")
	if _, err := w.Do(Act{Gone: []string{"graph/x.sh"}}); err != nil {
		t.Fatal(err)
	}

	put(t, w.path("graph/x.sh"), "somebody's work")
	if _, err := w.Save("graph/x.sh", false); !errors.Is(err, ErrChanged) ||
		disked(t, w, "graph/x.sh") != "somebody's work" {
		t.Errorf("somebody's work is gone: %v", err)
	}
}

func TestAMoveThatAnEditFollowsKeepsTheDiskUntouched(t *testing.T) {
	w := project(t, graph, "Tomcat {\n}\n")
	if _, err := w.Apply(source.Change{
		Edits: []source.Edit{edit(graph, 0, 6, "Jetty")},
		Moves: []source.Move{{From: graph, To: "graph/b.graph"}},
	}); err != nil {
		t.Fatal(err)
	}

	if disked(t, w, graph) != "Tomcat {\n}\n" {
		t.Error("unsaved text was written")
	}

	if _, err := w.Save("graph/b.graph", false); err != nil || disked(t, w, "graph/b.graph") != "Jetty {\n}\n" {
		t.Errorf("not saved: %v", err)
	}

	if changes := rescan(t, w); slices.ContainsFunc(changes, func(c Change) bool { return c.Dirty }) {
		t.Errorf("changes: %v", changes)
	}
}
