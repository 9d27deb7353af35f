package tui_test

import (
	"strings"
	"testing"
)

// Completion works in each language of the application.
func TestCompletion(t *testing.T) {
	p := sitAt(t, twoRuleLamp(t), 120, 40)
	p.goTo(mainGraph, "imports: GuestBook.ip, GuestBook.port;")
	p.Keys("end", "left")
	p.Type(", My")
	p.See("MySQL.port")
	p.frame("completion")
	p.Keys("tab")
	if line := p.line(mainGraph, "imports: GuestBook.ip"); !strings.HasPrefix(line,
		"imports: GuestBook.ip, GuestBook.port, MySQL.") {
		t.Errorf("completed: %s", line)
	}
	p.Keys("ctrl+z", "ctrl+z")
	p.Keys("ctrl+space")
	p.Keys("esc")
	p.Type("x")
	p.Keys("backspace")

	p.goTo("commands/add-app.commands", "replicate")
	p.Keys("home")
	p.Keys("ctrl+space")
	p.See("rename")
	p.frame("commands")
	p.Keys("esc", "esc")
}

// Tab moves between the placeholders of a snippet.
func TestSnippet(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(mainGraph, "# The application itself")
	p.Keys("ctrl+home")
	p.Type("facet")
	p.See("facet")
	p.Keys("enter")
	p.Type("cache")
	p.Keys("tab")
	if text := p.text(mainGraph); !strings.HasPrefix(text, "facet cache {\n") {
		t.Errorf("written: %.60s", text)
	}
}

// Renaming a component changes graph, instances and descriptor. On request, it also renames the recipe folder and
// changes mentions in recipes.
func TestRename(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(mainGraph, "HAProxy {")
	p.Keys("f2")
	p.See("Rename HAProxy")
	p.Keys("end")
	p.Type("2")
	p.Keys("enter")
	p.Wait("the recipes are renamed", func(string) bool { return strings.Contains(p.text(mainGraph), "\nHAProxy2 {") })
	p.See("HAProxy2")
	if !strings.Contains(p.text(instances), "instance of HAProxy2 {") {
		t.Errorf("the instances:\n%s", p.text(instances))
	}

	p.See("No problems found.")
	p.Keys("ctrl+s") // the folder is renamed when the files are saved
	p.read("graph/HAProxy2/scripts/update.sh")
}

func TestHover(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(mainGraph, "Tomcat {")
	p.Keys("f9")
	p.See("What is this?", "script")
	p.frame("hover")
	p.Keys("esc", "shift+f12")
	p.See("main.graph:", "instances/main.instances:")
	p.Keys("esc")
}

// A problem can be explained, and possible changes are listed.
func TestExplainAndChange(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.goTo(instances, "name: haproxy;")
	p.Keys("end", "backspace", "shift+f9")
	p.See("P_PROPERTY_ENDS_WITH_SEMI_COLON")
	p.frame("explain")
	p.Keys("esc", "shift+f7")
	p.See("Add the semicolon")
	p.frame("changes")
	p.Keys("enter")
	p.See("No problems found.")
}

// line returns the first line of a file that contains the words, without surrounding blanks.
func (p *driver) line(file, words string) string {
	for l := range strings.SplitSeq(p.text(file), "\n") {
		if strings.Contains(l, words) {
			return strings.TrimSpace(l)
		}
	}
	return ""
}

// The hints at line ends show inherited values and the number of importers.
func TestHints(t *testing.T) {
	p := sit(t, "lamp", 160, 50)
	p.goTo("graph/tiers/database.graph", "exports")
	p.command(">", "hints at line ends")
	p.Keys("f4")
	p.See("ip 1 importer, port 1 importer")
	p.frame("hints")
}

// The palette finds declarations of all kinds by a part of their name.
func TestSymbols(t *testing.T) {
	p := sitAt(t, twoRuleLamp(t), 120, 40)
	p.command("@", "guestbo")
	p.See("GuestBook")
	p.command("@", "add-app")
	p.See("add-app")
}
