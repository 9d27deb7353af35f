package tui_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/tui/settings"
)

// Typed text and accepted completions are inserted at each cursor.
func TestCompletionAtEveryCursor(t *testing.T) {
	p := sit(t, "lamp", 100, 30)
	p.Keys("ctrl+end")
	p.Paste("One {\n\tinst\n}\nTwo {\n\tinst\n}\n")
	p.Keys("up", "up", "up", "up", "up", "end")
	p.command(">", "Add a cursor below")
	p.command(">", "Add a cursor below")
	p.command(">", "Add a cursor below")
	p.Keys("esc")
	p.Keys("shift+home", "ctrl+d", "end")
	p.See("2 cursors")
	p.Type("a")
	p.See("installer")
	p.frame("cursors-list")
	p.Keys("enter")
	if n := strings.Count(p.text(mainGraph)[strings.Index(p.text(mainGraph), "One {"):], "\tinstaller"); n != 2 {
		t.Errorf("%d of 2 lines are written\n%s", n, p.Screen())
	}
}

// A text that was undone and replaced by typing is in the list of earlier versions, because no text may be lost.
func TestEarlierTextsOfAFile(t *testing.T) {
	p := sit(t, "lamp", 120, 36)
	p.goTo(mainGraph, "# The way in.")
	p.Type("# first try ")
	p.Advance(3 * time.Second)
	p.Keys("ctrl+z")
	p.Type("# second try ")
	p.Advance(65 * time.Second)
	p.Keys("ctrl+k", "y")
	p.See("Earlier versions of main.graph", "(undone)", "1 min ago",
		"when opened", "+ # first try #", "- # second try #")
	p.frame("past")
	p.Keys("enter")
	p.See("# first try # The way in.", "Restored the earlier version")
	p.Keys("ctrl+z")
	p.See("# second try # The way in.")
}

// The settings for wrapping long lines and for formatting on save are kept for the next start.
func TestMannersAreKept(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	p.command(">", "Wrap long lines")
	p.command("", "README.md")
	p.See("README.md")
	p.frame("wrap")
	p.set("format", "saved")
	p.goTo(mainGraph, "# The way in.")
	p.Type("Other   {\n}\n")
	p.Keys("ctrl+s")
	if got := p.read(mainGraph); !strings.Contains(got, "\nOther {\n}\n") {
		t.Errorf("saved:\n%s", got)
	}

	p.Keys("ctrl+z")
	if got := p.text(mainGraph); !strings.Contains(got, "\nOther   {\n}\n") {
		t.Errorf("the layout is not taken back:\n%s", got)
	}

	p.command(">", "Cut long lines")
	p.set("format", "asked")
	p.Keys("ctrl+s")
	if got := p.read(mainGraph); !strings.Contains(got, "\nOther   {\n}\n") {
		t.Errorf("saved:\n%s", got)
	}
}

// With vim keys enabled, the usual vim commands edit, save and quit.
func TestVimInTheFingers(t *testing.T) {
	for _, size := range sizes {
		p := sit(t, "lamp", size[0], size[1])
		p.set("keys", "vim")
		p.goTo(mainGraph, "facets: server;")
		p.See("NORMAL")
		p.Type("ochi")
		p.See("INSERT", "children")
		p.frame(fmt.Sprintf("vim-list-%d", size[0]))
		p.Keys("esc")
		p.Type("dd/GuestBook.ip")
		p.Keys("enter")
		p.Type("viw")
		p.See("VISUAL")
		p.frame(fmt.Sprintf("vim-%d", size[0]))
		p.Type("cBalancer")
		p.Keys("esc")
		p.Type(":")
		p.See("w: save, q: close")
		p.Type("w")
		p.Keys("enter")
		if got := p.read(mainGraph); !strings.Contains(got, "Balancer.ip") {
			t.Errorf("saved:\n%s", got)
		}

		p.Type("u:wq")
		p.Keys("enter")
		if got := p.read(mainGraph); !p.Ended || strings.Contains(got, "Balancer.ip") {
			t.Errorf("ended %v:\n%s", p.Ended, got)
		}
	}
}

// set changes a setting in the list of settings.
func (p *driver) set(name, value string) {
	p.t.Helper()

	p.command(">", "Settings")
	p.Type(name + " =")
	p.Keys("enter")
	p.See(name + ": ")
	for _, s := range settings.All {
		if s.Name == name {
			p.Keys(fmt.Sprint(1 + slices.IndexFunc(s.Values, func(v settings.Value) bool { return v.Word == value })))
		}
	}

	p.See(name + " = " + value)
}

// After an undone merge, the text lacks the change of another program. Saving asks first, and the changes can be
// compared.
func TestSaveAfterUndoneMergeAsks(t *testing.T) {
	p := sit(t, "hello", 100, 30)
	was := p.text(mainGraph)
	p.goTo(mainGraph, "VM {")
	p.Type("My")
	p.write(mainGraph, strings.Replace(was, "VM {", "Their {", 1))
	p.See("Changed on disk")
	p.Keys("esc", "m", "ctrl+z", "ctrl+s")
	p.See("Your text does not hold that change.", "Look at what changed first")
	p.frame("changed-on-disk")
	p.Keys("l")
	p.See("Merge with conflict markers", "Use the version on disk")
	p.Keys("esc")
	if !strings.Contains(p.read(mainGraph), "Their {") {
		t.Fatalf("overwritten:\n%s", p.read(mainGraph))
	}

	p.Keys("ctrl+s", "o")
	if !strings.Contains(p.read(mainGraph), "MyVM {") {
		t.Fatalf("not overwritten although it was chosen:\n%s", p.read(mainGraph))
	}

	p.Type("2")
	p.Keys("ctrl+s")
	p.See("saved graph/main.graph")
}
