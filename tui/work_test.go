package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui"
)

// head returns the line of titles above the panes.
func (p *driver) head() string { return strings.Split(p.Screen(), "\n")[1] }

func TestPaletteGoesAnywhere(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	for _, tt := range []struct{ prefix, words, want string }{
		{"", "database", "graph/tiers/database.graph"},
		{"", "start.sh", "start.sh"}, // not part of the model, so it is read from disk
		{"@", "HAProxy", "graph/main.graph"},
		{"@", "webapp", "graph/tiers"},
		{"", "main.instances", "instances/main.instances"},
	} {
		p.command(tt.prefix, tt.words)
		if !strings.Contains(p.head(), tt.want) {
			t.Errorf("%s%s leads to %q", tt.prefix, tt.words, p.head())
		}
	}

	p.command(":", "12")
	p.See("Ln 12 Col 1")
	p.command(":", "3:2")
	p.See("Ln 3 Col 2")
	p.command("", "start.sh")
	p.command(":", "4")
	p.See("Ln 4 Col 1")
	p.command("#", "/back/mysql")
	p.Keys("enter")
	p.See("instances/main.instances")
	p.command(">", "undo")
	p.Keys("ctrl+p")
	p.Type("no such thing")
	p.See("No matching files or commands.")
}

func TestProblemsAreWalked(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("f8")
	p.See("there is no problem")
	p.goTo(mainGraph, "imports: GuestBook.ip, GuestBook.port;")
	p.Keys("end", "left", "backspace", "ctrl+home")
	p.goTo(instances, "name: haproxy;")
	p.Keys("end", "backspace")
	p.See("Problems 2", "E2")
	p.Keys("f8")

	first := p.head()
	p.Keys("f8")
	if second := p.head(); first == second {
		t.Errorf("F8 stays at %q", first)
	}

	p.Keys("f8")
	if p.head() != first {
		t.Errorf("F8 does not go round: %q, then %q", first, p.head())
	}

	p.Keys("ctrl+k", "p", "home", "enter")
	p.See("Ln 12 Col 25")
}

// One key applies a quick fix, another one undoes it.
func TestQuickFix(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(instances, "name: haproxy;")
	p.Keys("end", "backspace")
	p.See("Problems 1", "F7")
	p.Keys("f7")
	p.See("No problems found.")
	if p.text(instances) != p.read(instances) {
		t.Errorf("cured:\n%s", p.text(instances))
	}

	p.Keys("ctrl+z")
	p.See("Problems 1")
}

func TestDefinition(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(instances, "instance of HAProxy")
	for range len("\tinstance of H") {
		p.Keys("right")
	}

	p.Keys("f12")
	if !strings.Contains(p.head(), mainGraph) {
		t.Errorf("F12 on HAProxy leads to %q", p.head())
	}

	p.See("Ln 9 Col 1")
	p.Keys("home", "up", "f12") // in a comment
	p.See("the name under the cursor is declared nowhere")
	p.Keys("ctrl+k", "b")
	p.See("instances/main.instances", "Ln 7 Col 15")
}

// F6 reaches each pane, in both lenses and for each size of the screen.
func TestEveryPaneIsReached(t *testing.T) {
	for _, size := range [][2]int{{70, 20}, {80, 24}, {120, 40}} {
		for _, lens := range []string{"1", "2"} {
			p := sit(t, "lamp", size[0], size[1])
			p.Keys("ctrl+k", lens)

			seen := map[string]bool{}
			for range 10 {
				p.Keys("f6", "f1") // the first line of the help is the name of the pane

				for _, line := range strings.Split(p.Screen(), "\n") {
					if at := strings.Index(line, "│  "); at >= 0 {
						seen[strings.Fields(line[at+len("│  "):])[0]] = true
						break
					}
				}

				p.Keys("esc")
			}

			want := []string{"Diagram", "Problems", "Timeline", mainGraph}
			if size[0] != 80 || lens == "2" {
				want = append(want, "Files", "Instances") // on a screen of 80 columns, ^E opens them
			}

			for _, w := range want {
				if !seen[w] {
					t.Errorf("%dx%d, lens %s: F6 does not reach %s: %v", size[0], size[1], lens, w, seen)
				}
			}
		}
	}
}

func TestMouse(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.ClickOn("Timeline")
	p.See("No run is open.")
	p.ClickOn("check.sh")
	p.See("━ check.sh")
	p.ClickOn("2 Run")
	p.See("[2 Run]")
	p.ClickOn("F5 simulate or run")
	p.See("SIM 0.0s")
	p.WaitRest()

	x, y, _ := p.Find("guestbook")
	p.Click(x, y)
	p.See("/app1/tomcat/guestbook")

	before := p.Screen()
	p.Wheel(20, 35, -3)
	if p.Screen() == before {
		t.Error("the wheel over the timeline does nothing")
	}

	p.Keys("ctrl+p")
	p.Click(1, 38) // outside of the palette
	p.Miss("Search or run a command")
}

// ^S saves. Quitting with unsaved changes asks first, and the default is no.
func TestNothingIsLostAtTheEnd(t *testing.T) {
	for _, tt := range []struct {
		keys        []string
		ended, kept bool
	}{
		{[]string{"enter"}, false, false},
		{[]string{"esc"}, false, false},
		{[]string{"n"}, false, false},
		{[]string{"s"}, true, true},
		{[]string{"d"}, true, false},
	} {
		p := sit(t, "lamp", 80, 24)
		p.Type("# mine\n")
		p.Keys("ctrl+q")
		p.See("Not everything is saved", mainGraph)
		p.Keys(tt.keys...)
		if kept := strings.HasPrefix(p.read(mainGraph), "# mine\n"); p.Ended != tt.ended || kept != tt.kept {
			t.Errorf("%v: ended %v, written %v", tt.keys, p.Ended, kept)
		}

		if !tt.ended && !strings.HasPrefix(p.text(mainGraph), "# mine\n") {
			t.Errorf("%v: what was typed is gone", tt.keys)
		}
	}

	p := sit(t, "lamp", 80, 24)
	p.Keys("ctrl+q")
	if !p.Ended {
		t.Error("with everything saved, ^Q asks")
	}

	p = sit(t, "lamp", 80, 24)
	p.Type("# mine\n")
	p.command(">", "open a folder")
	p.See("save first")
}

// If the user and another program changed the same lines, the user decides. Both texts are available after any
// choice.
func TestBothChangedTheSameLine(t *testing.T) {
	theirs := func(p *driver) string { return "# theirs\n" + p.read(mainGraph) }
	for _, tt := range []struct {
		action string
		want   []string
	}{
		{"keep my version", []string{"# mine"}},
		{"use the version on disk", []string{"# theirs"}},
		{"merge with conflict markers", []string{"# mine", "# theirs", "<<<<<<<"}},
	} {
		p := sit(t, "lamp", 120, 40)
		p.Type("# mine\n")
		p.write(mainGraph, theirs(p))
		p.See("# mine", "Esc to choose")
		p.command(">", tt.action)
		for _, want := range tt.want {
			if !strings.Contains(p.text(mainGraph), want) {
				t.Errorf("%s: %q is missing\n%s", tt.action, want, p.text(mainGraph))
			}
		}

		p.Keys("ctrl+z")
		if !strings.Contains(p.text(mainGraph), "# mine") {
			t.Errorf("%s, undone: what was typed is gone\n%s", tt.action, p.text(mainGraph))
		}

		p.Keys("ctrl+y", "ctrl+s")
		if got := p.read(mainGraph); got != p.text(mainGraph) {
			t.Errorf("%s: it cannot be saved\n%s", tt.action, p.Screen())
		}
	}
}

// Both texts can be compared before the decision.
func TestComparedBeforeDeciding(t *testing.T) {
	p := sit(t, "lamp", 100, 30)
	p.Type("# mine\n")
	p.write(mainGraph, "# theirs\n"+p.read(mainGraph))
	p.Keys("esc")
	p.See("[c]ompare")
	p.frame("changed")
	p.Keys("c")
	p.See("Changed on disk: main.graph", "+ # theirs", "+ >>>>>>> on disk")
	p.frame("compare")
	p.Keys("down", "enter")
	p.See("Loaded the version on disk")
	if got := p.text(mainGraph); got != p.read(mainGraph) {
		t.Errorf("taken:\n%s", got)
	}
}

// If a file changed on disk unnoticed, ^S asks before it overwrites the file.
func TestSavingOverAnUnseenChangeAsks(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Type("# mine\n")

	path := filepath.Join(p.dir, filepath.FromSlash(mainGraph))
	old := p.read(mainGraph)
	if err := os.WriteFile(path, []byte("# theirs\n"+old), 0o666); err != nil {
		t.Fatal(err)
	}

	p.Keys("ctrl+s")
	p.See("was changed by another program")
	if !strings.HasPrefix(p.read(mainGraph), "# theirs") {
		t.Fatal("it was overwritten")
	}

	p.Keys("enter") // compare first
	p.See("Changed on disk: main.graph", "Merge with conflict markers")
	p.Keys("esc", "ctrl+s")
	p.See("was changed by another program")
	p.Keys("o")
	p.See("saved " + mainGraph)
	if got := p.read(mainGraph); got != "# mine\n"+old {
		t.Errorf("written:\n%s", got)
	}
}

func TestFilesComeAndGo(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.write("instances/more.instances", "instance of VM {\n\tname: spare;\n}\n")
	p.See("more.instances")
	if err := os.Remove(filepath.Join(p.dir, "instances", "more.instances")); err != nil {
		t.Fatal(err)
	}

	p.Send(tui.Disk{Workspace: p.ws})
	p.Miss("more.instances")
	p.Type("# mine\n")
	if err := os.Remove(filepath.Join(p.dir, filepath.FromSlash(mainGraph))); err != nil {
		t.Fatal(err)
	}

	p.Send(tui.Disk{Workspace: p.ws})
	p.See("# mine", "was deleted on disk")
	p.command(">", "keep my version")
	p.Keys("ctrl+s")
	if !strings.HasPrefix(p.read(mainGraph), "# mine\n# A web application") {
		t.Errorf("written:\n%s", p.read(mainGraph))
	}
}

// A change that removes a running instance is shown first, and the default is no.
func TestRemovingWhatLivesAsks(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("f5")
	p.WaitRest()
	p.choose("/app2")
	p.Keys("delete")
	p.See("Apply the difference to the run?", "undeploy /app2")
	p.Keys("enter")
	p.See("F5 applies the text", "app2")
	p.Keys("f5", "y")
	p.WaitRest()
	p.See("●7/7")
	p.Miss("▾● app2")
	p.Keys("ctrl+k", "e", "ctrl+z") // the run is updated, as before
	p.WaitRest()
	p.See("●10/10")
}

func TestThemes(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	seen := map[string]bool{}
	for range 5 {
		p.Keys("ctrl+k", "c")
		p.See("theme: ")
		seen[p.Styles()] = true
	}

	if len(seen) < 4 {
		t.Errorf("%d looks of five", len(seen))
	}
}

func TestCopyGoesToTheClipboard(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	p.Keys("shift+down", "ctrl+c")
	if !strings.HasPrefix(p.Clipboard, "# A web application") {
		t.Errorf("copied %q", p.Clipboard)
	}

	p.Keys("f1", "c")
	if !strings.Contains(p.Clipboard, "^Z\tUndo") {
		t.Errorf("copied %q", p.Clipboard)
	}
}

// Restarting an instance restarts everything on it.
func TestStartAgain(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("f5")
	p.WaitRest()
	p.choose("/app1/tomcat")
	p.Keys("S")
	p.Advance(time.Second) // in real time, which is five seconds of virtual time
	p.Miss("●10/10")
	p.WaitRest()
	p.See("●10/10")
}

// After a component was renamed and a value was changed, a running simulation is updated with the same steps as a
// lab.
func TestTheSimulationGetsWhatTheLabWouldGet(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("f5")
	p.WaitRest()
	p.goTo(mainGraph, "Tomcat {")
	p.Keys("f2")
	p.Type("Catalina")
	p.Keys("enter", "a", "f5")
	p.See("Apply the difference to the run?", "was Tomcat, is Catalina", "change graph")
	p.frame("plan-of-a-rename")
	p.Keys("y")
	p.See("applying", "steps")
	p.WaitRest()
	p.See("●10/10")
	p.Miss("F5 applies the text")
	p.Keys("f5")
	p.See("everything is up to date")

	p.goTo(instances, "name: mysql;")
	p.Keys("end", "enter")
	p.Type("port: 3307;")
	p.See("F5 applies the text")
	p.Keys("f5")
	p.See("the value of port is set")
	p.Keys("y")
	p.WaitRest()
	p.See("●10/10")
}

// All panes, the status bar and the keys refer to the same selected instance. Undeploying lists what ends, and asks
// first.
func TestOneSelection(t *testing.T) {
	p := sit(t, "hello", 120, 40)
	p.Keys("f5")
	p.WaitRest()
	p.Keys("ctrl+k", "e")
	p.command("", "instances/model.instances")
	p.Keys("ctrl+end")
	p.Paste("\ninstance of VM {\n\tname: b;\n}\n")
	p.Keys("up", "up")
	p.Keys("f5")
	p.WaitRest()
	p.Keys("ctrl+k", "i")
	p.frame("one-selection")
	p.Keys("u")
	p.See("Undeploy /b?", "1 machine will be removed:")
	p.Keys("enter")
	if p.state("/b") != lifecycle.DeployedStarted {
		t.Errorf("undeployed without a yes: %v", p.state("/b"))
	}

	p.Keys("delete")
	p.See("undeploy /b")
	p.Keys("y")
	p.WaitRest()
	p.Miss("/b  VM")
	p.Keys("u") // the instance that replaced it in the list is selected everywhere
	p.See("Undeploy /vm?", "/vm  VM", "1 machine will be removed, with 1 instance:")
}

// An instance on an unreachable machine is not shown as started, and neither are those that use it. The list, the
// topology, the inspector and the explanation show this with words and a symbol.
func TestUnreachableIsShown(t *testing.T) {
	p := sit(t, "lamp", 160, 50)
	p.Keys("f5")
	p.WaitRest()
	p.choose("/back")
	p.Keys("!", "k")
	p.choose("/app1/tomcat/guestbook")
	p.Wait("its machine is missed", func(screen string) bool {
		return strings.Contains(screen, "uses an unreachable /back/mysql")
	})
	p.See("◉ guestbook", "tomcat ×2 ◉◉", "◉ started", "●8/10")
	p.frame("unreachable-used")
	p.choose("/back/mysql")
	p.See("⊘ mysql", "mysql ⊘", "⊘ unreachable", "its machine /back does not answer")
	p.frame("unreachable")
	p.Keys("w")
	p.See("/back/mysql is unreachable.")
	p.frame("unreachable-why")
}

// Common keys of k9s and lazygit work in lists, or show the equivalent key. In the editor they insert text.
func TestKeysOfOtherPrograms(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	p.Keys("2")
	p.See("2# A web application")
	p.Keys("ctrl+z", "ctrl+k", "i", "ctrl+c")
	p.See("^Q quits")
	p.Keys("2")
	p.See("[2 Run]", "? help")
	p.Keys("/")
	p.Type("guest")
	p.See("/app1/tomcat/guestbook")
	p.Keys("enter", "?")
	p.See("─ Help ─", "Go to its declaration")
	p.Keys("esc", "1")
	p.See("[1 Design]")
	p.Keys("ctrl+k", "t", "/")
	p.Type("1q?")
	p.See("/1q?") // the filter of the topology accepts text
}

// F8 selects the most severe problem first. For a folder, it opens the explorer. Going back returns to the place
// before.
func TestNextProblemLeadsToFolders(t *testing.T) {
	p := sit(t, "hello", 120, 40)
	p.write("graph/Unused/scripts/start.sh", "#!/bin/sh\n")
	p.goTo(mainGraph, "VM {")
	p.Keys("down", "end")

	before := p.head()
	p.Keys("f8")
	p.See("Unused")
	p.Miss("invalid argument")
	p.frame("folder-of-a-problem")
	p.Keys("ctrl+k", "b")
	if p.head() != before {
		t.Errorf("back at %q, it began at %q", p.head(), before)
	}

	p.Keys("f8", "f8", "ctrl+k", "b", "ctrl+k", "b") // the cursor of the text stayed where it was
	p.See("there is no previous position")
}

// Tabs of recipe files with the same name also show the component.
func TestTabsNameTheirComponent(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.command("", "graph/Tomcat/scripts/deploy.sh")
	p.See(" deploy.sh ")
	p.command("", "graph/MySQL/scripts/deploy.sh")
	p.See("deploy.sh (Tomcat)", "deploy.sh (MySQL)")
}

// The cursor stays visible when the window gets smaller. A file with zero bytes is treated as binary, so it cannot be
// edited.
func TestSmallerWindowKeepsTheCursor(t *testing.T) {
	p := sit(t, "lamp", 160, 50)
	p.Keys("ctrl+end", "up")
	p.Resize(80, 24)
	if _, y, shown := p.Cursor(); !shown || y >= 24 {
		t.Errorf("the cursor is at row %d, shown: %v\n%s", y, shown, p.Screen())
	}

	p.write("graph/wide.graph", "V\x00M\x00 \x00{\x00}\x00")
	p.command("", "graph/wide.graph")
	p.Type("x")
	if p.ws.Snapshot().Dirty["graph/wide.graph"] {
		t.Errorf("it was changed\n%s", p.Screen())
	}
}
