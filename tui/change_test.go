package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A rename changes the graph, the instances, scripts and a folder. One undo reverts all of it, and the cursor returns
// to the renamed name.
func TestTakeRenameBack(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	was := map[string]string{}
	for _, name := range p.ws.Snapshot().All {
		was[name] = p.read(name)
	}

	p.goTo(mainGraph, "Tomcat {")
	p.Keys("f2")
	p.Type("Catalina")
	p.Keys("enter")
	p.See("Recipes mention it too", "settings.sh:5")
	if n := strings.Count(p.Screen(), "settings.sh:5"); n != 1 {
		t.Errorf("a line is shown %d times", n)
	}

	p.frame("mentions")
	p.Keys("a")
	p.Wait("renamed", func(string) bool { return strings.Contains(p.text(mainGraph), "\nCatalina {") })
	p.See("Catalina {", "Tomcat is now called Catalina: ", "1 moved", "^Z")
	if at := p.m.Grid().Plain(); !strings.Contains(at, "graph/main.graph") {
		t.Errorf("the user was led away\n%s", at)
	}

	p.command("", "graph/Catalina/scripts/run.sh")
	p.Keys("ctrl+k", "u")
	p.Wait("taken back", func(string) bool { return len(p.ws.Snapshot().Dirty) == 0 })
	p.See("undone: Tomcat is now called Catalina")
	for name, text := range was {
		if p.read(name) != text || p.text(name) != text {
			t.Errorf("%s is not as it was", name)
		}
	}

	p.See("graph/Tomcat/scripts/run.sh") // the open file has its old name again
	p.Keys("ctrl+k", "u")
	p.See("there is nothing to undo")
}

// Undoing a change keeps later edits. The status bar names the changed files.
func TestTakeBackKeepsWhatWasTyped(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.after("graph/tiers/database.graph", "export")
	p.Keys("f2")
	p.See("there is no name to change under the cursor")
	p.after("graph/tiers/database.graph", "ip, port")
	p.Keys("f2")
	p.Type("gate")
	p.Keys("enter")

	if p.listed("Recipes mention it too") {
		p.Keys("m")
	}

	p.See("gate")
	p.goTo(mainGraph, "# The way in.")
	p.Type("# mine\n")
	p.Keys("ctrl+k", "u")
	p.See("undone: port is now called gate")
	if !strings.Contains(p.text(mainGraph), "# mine") ||
		strings.Contains(p.text(mainGraph)+p.text("graph/tiers/database.graph"), "gate") {
		t.Errorf("main:\n%s\ndatabase:\n%s", p.text(mainGraph), p.text("graph/tiers/database.graph"))
	}
}

// Lines that were edited after the change stay as they are. The status bar names their file.
func TestTakeBackLeavesLinesThatWereChangedSince(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(mainGraph, "Tomcat {")
	p.Keys("f2")
	p.Type("Catalina")
	p.Keys("enter", "m")
	p.goTo(mainGraph, "Catalina {")
	p.Type("My")
	p.Keys("ctrl+k", "u")
	p.See("not undone, because they changed since: graph/main.graph")
	if !strings.Contains(p.text(mainGraph), "MyCatalina {") ||
		strings.Contains(p.text("instances/main.instances"), "Catalina") {
		t.Errorf("main:\n%s", p.text(mainGraph))
	}
}

// Undo in any of the files reverts the whole rename, and redo applies it again. Nothing is written to disk until one
// of the files is saved, which saves all of them.
func TestRenameIsOneAct(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	was := map[string]string{}
	for _, name := range p.ws.Snapshot().All {
		was[name] = p.read(name)
	}

	same := func(when string) {
		t.Helper()
		for name, text := range was {
			if p.read(name) != text {
				t.Errorf("%s: %s is not as it was on the disk", when, name)
			}
		}
	}

	p.goTo(mainGraph, "Tomcat {")
	p.Keys("f2")
	p.Type("Catalina")
	p.Keys("enter", "a")
	p.See("Tomcat is now called Catalina")
	same("renamed")
	p.Keys("ctrl+z")
	p.See("undone: Tomcat is now called Catalina")
	if dirty := p.ws.Snapshot().Dirty; len(dirty) > 0 {
		t.Fatalf("left after undo: %v", dirty)
	}

	p.Keys("ctrl+y")
	p.See("redone: Tomcat is now called Catalina")
	p.command("", "instances/main.instances")
	p.Keys("ctrl+z") // in another one of the files
	if dirty := p.ws.Snapshot().Dirty; len(dirty) > 0 {
		t.Fatalf("left after undo in another file: %v", dirty)
	}

	p.Keys("ctrl+y")
	same("done again")
	p.Keys("ctrl+q")
	p.See("Not everything is saved", "graph/Catalina")
	p.frame("rename-quit")
	p.Keys("esc", "ctrl+s")
	p.See("changed together")
	if dirty := p.ws.Snapshot().Dirty; len(dirty) > 0 || !strings.Contains(p.read(mainGraph), "\nCatalina {") {
		t.Fatalf("not all was saved: %v", dirty)
	}

	p.read("graph/Catalina/scripts/run.sh")
	p.Keys("ctrl+z")
	p.command(">", "Save everything, then quit")
	same("taken back and saved")
	if !p.Ended {
		t.Error("it did not quit")
	}
}

// Quitting without saving does not change the files and folders on disk.
func TestRenameIsGivenUp(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(mainGraph, "Tomcat {")
	p.Keys("f2")
	p.Type("Catalina")
	p.Keys("enter", "m", "ctrl+q", "d")
	p.read("graph/Tomcat/scripts/run.sh")
	if !p.Ended || !strings.Contains(p.read(mainGraph), "\nTomcat {") {
		t.Error("something of the rename is on the disk")
	}
}

// Undo deletes new files and closes their tabs.
func TestTakeNewFilesBack(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("ctrl+end", "enter")
	p.Type("Redis {\n")
	p.Type("installer: script;\n}")
	p.goTo(mainGraph, "Redis {")
	p.Keys("shift+f7")
	p.Type("recipe")
	p.See("Redis")
	p.frame("skeleton")
	p.Keys("enter")

	script := filepath.Join(p.dir, "graph", "Redis", "recipe.properties")
	p.See("1 made")
	p.frame("skeleton-made")
	if _, err := os.Stat(script); err == nil {
		t.Error("it is on the disk before it was saved")
	}

	p.Keys("ctrl+s")
	if text, err := os.ReadFile(script); err != nil || !strings.Contains(string(text), "run = ") {
		t.Errorf("no recipe was saved: %q, %v", text, err)
	}

	p.Keys("ctrl+k", "u")
	p.See("graph/main.graph", "Redis {", "undone")
	p.Keys("ctrl+k", "s")
	if _, err := os.Stat(filepath.Join(p.dir, "graph", "Redis")); err == nil {
		t.Error("the recipe is still on the disk")
	}
}

// A file with an unknown encoding is shown read-only and does not change (DSL-1).
func TestNotUTF8IsReadOnly(t *testing.T) {
	p := sit(t, "hello", 120, 40)
	p.write(mainGraph, "# \x8et\x8e\n"+p.read(mainGraph)) // accented letters in Mac OS Roman
	p.Keys("ctrl+w")
	p.command("", mainGraph)
	p.See("read-only", "This file is not in UTF-8")
	p.Type("x")
	p.See("convert it first")
	p.Keys("ctrl+space")
	p.Keys("f2")
	p.frame("not-utf8")
	if len(p.ws.Snapshot().Dirty) > 0 {
		t.Error("the file was changed")
	}
}

// If not all tabs fit, the current one is visible.
func TestTabInSight(t *testing.T) {
	p := sitAt(t, twoRuleLamp(t), 80, 24)
	for _, name := range p.ws.Snapshot().All {
		if strings.HasSuffix(name, ".sh") {
			p.command("", name)
		}
	}

	p.command("", "commands/add-app.commands")
	p.See(" add-app.commands │")
}

// Adding an instance creates the file of instances if there is none. Undo deletes it.
func TestFirstInstance(t *testing.T) {
	p := sit(t, "hello", 120, 40)
	if err := os.Remove(filepath.Join(p.dir, "instances", "model.instances")); err != nil {
		t.Fatal(err)
	}

	p.write("README.md", "away")
	p.goTo(mainGraph, "VM {")
	p.Keys("shift+f7")
	p.Type("instance")
	p.frame("add-instance")
	p.Keys("enter")
	p.Wait("the instance is there", func(string) bool { return len(p.ws.Snapshot().Result.App.Instances) == 1 })
	p.frame("added")
	p.See("instances/model.instances", "instance of VM")
	p.Keys("ctrl+k", "u")
	p.Wait("taken back", func(string) bool { return len(p.ws.Snapshot().Result.App.Instances) == 0 })
	p.frame("added-back")
}

// A facet can be extracted from the exports of a component, and ^Z reverts this.
func TestExtractFacet(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	was := p.text(mainGraph)
	p.goTo(mainGraph, "exports: ip, port = 8080")
	p.Keys("shift+f7")
	p.Type("facet")
	p.frame("extract")
	p.Keys("enter")
	p.See("facet ", "^Z undoes it")
	p.See("No problems found.")
	p.frame("extracted")
	p.Keys("ctrl+z")
	if p.text(mainGraph) != was {
		t.Errorf("not as it was:\n%s", p.text(mainGraph))
	}
}
