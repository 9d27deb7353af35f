package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// exists reports whether a file is on the disk.
func (p *driver) exists(file string) bool {
	_, err := os.Lstat(filepath.Join(p.dir, file))
	return err == nil
}

// inFiles opens a file, and selects it in the pane Files.
func (p *driver) inFiles(file string) {
	p.command("", file)
	p.Keys("ctrl+k", "f")
}

// A new file of each kind is on the disk, is open, has a text, and does not keep the application from running.
func TestNewFileOfEachKind(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	for _, tt := range []struct{ key, typed, file, text string }{
		{"g", "cache", "graph/cache.graph", "import cache.graph;"},
		{"i", "more.instances", "instances/more.instances", "instance of VM"},
		{"s", "MySQL/scripts/update", "graph/MySQL/scripts/update.sh", "#!/bin/sh"},
		{"c", "grow", "commands/grow.commands", "create VM"},
		{"r", "busy", "rules.autonomic/busy.drl", `rule "busy"`},
		{"p", "Tomcat", "probes/Tomcat.measures", "[EVENT"},
		{"o", "night", "scheduler/night.properties", "enabled = false"},
		{"t", "staging", ".roboconf/targets/staging.properties", "handler = embedded"},
		{"e", "staging", ".roboconf/environments/staging.properties", "target = staging"},
		{"f", "other.properties", ".roboconf/environments/other.properties", "target = other"},
	} {
		p.Keys("ctrl+k", "f", "n", tt.key)
		p.Type(tt.typed + "\n")
		p.See("created "+tt.file, tt.text)
		if !strings.Contains(p.read(tt.file), tt.text) {
			t.Errorf("%s has\n%s", tt.file, p.read(tt.file))
		}

		for _, found := range p.ws.Snapshot().Problems {
			if found.Level() == diag.Severe {
				t.Fatalf("after %s: %v", tt.file, found)
			}
		}
	}

	if info, err := os.Stat(filepath.Join(p.dir, "graph/MySQL/scripts/update.sh")); err != nil ||
		info.Mode()&0o100 == 0 {
		t.Errorf("the script cannot be executed: %v, %v", info, err)
	}
}

// The name of a script is completed or refused, so that the script can run. Typing starts below its first line.
func TestNewScript(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	newScript := func(typed string) {
		p.Keys("ctrl+k", "f", "n", "s")
		p.Type(typed + "\n")
	}

	for _, typed := range []string{"nobody", "nobody/start", "start.sh"} {
		newScript(typed)
		p.See("is not a component")
	}

	newScript("mysql/helper")
	p.See("created graph/MySQL/scripts/helper.sh")
	newScript("mysql")
	p.See("Which script of MySQL?")
	p.Keys("3")
	p.See("created graph/MySQL/scripts/update.sh")
	p.Type("\ntrue")
	p.Keys("ctrl+s")

	text := p.read("graph/MySQL/scripts/update.sh")
	if !strings.HasPrefix(text, "#!/bin/sh\n") || !strings.HasSuffix(strings.TrimSpace(text), "\ntrue") {
		t.Errorf("the script is\n%s", text)
	}

	if p.exists("graph/nobody.sh") || p.exists("graph/nobody") || p.exists("graph/mysql.sh") {
		t.Error("a script was created that cannot run")
	}
}

func TestNewEnvironmentGetsItsTarget(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("ctrl+k", "f", "n", "e")
	p.Type("prod\n")
	p.See("and its target prod", "target = prod")
	if text := p.read(".roboconf/targets/prod.properties"); !strings.Contains(text, "handler = local") {
		t.Errorf("the target is\n%s", text)
	}

	p.inFiles(".roboconf/targets/prod.properties")
	p.Type("rici.properties\n")
	if text := p.read(".roboconf/environments/prod.properties"); !strings.Contains(text, "target = ici\n") {
		t.Errorf("after the target was renamed, the environment is\n%s", text)
	}

	for _, found := range p.ws.Snapshot().Problems {
		if found.Level() == diag.Severe {
			t.Error(found)
		}
	}
}

func TestOpenFindsSettingsAndOffersToCreate(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	p.write(".roboconf/environments/staging.properties", "target = paris\n")
	p.Keys("ctrl+o")
	p.Type("staging\n")
	p.See("target = paris")
	p.Keys("ctrl+o")
	p.Type("commands/grow.commands")
	p.See("Create the file commands/grow.commands")
	p.Keys("enter")
	p.See("created commands/grow.commands")
	p.Keys("ctrl+o")
	p.Type("commands/grow.commands")
	p.Miss("Create the file")
}

func TestNamesThatAreRefused(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	readme := p.read("README.md")
	for name, reason := range map[string]string{
		"../outside.md":                   "not a path inside",
		filepath.Dir(p.dir) + "/abs.md":   "", // the path fills the line
		"graph/main.graph":                "already exists",
		"graph":                           "already exists",
		"graph/main.graph/below.md":       "is a file",
		"commands/a#b.commands":           `choose a name without "#"`,
		".hidden":                         "begin with a dot",
		"graph/../../outside/somewhere.x": "not a path inside",
	} {
		p.inFiles("README.md")
		p.Type("r" + name + "\n")
		p.See(reason)
		p.Type("nf" + name + "\n")
		p.See(reason)
	}

	beside, _ := os.ReadDir(filepath.Dir(p.dir))
	if len(beside) != 1 || p.read("README.md") != readme || p.read("graph/main.graph") == readme {
		t.Errorf("files were changed; beside the application: %v", beside)
	}
}

// The open tab and the unsaved text follow a renamed file, which is not saved by that.
func TestRenameKeepsUnsavedText(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	saved := p.read("README.md")
	p.command("", "README.md")
	p.Type("unsaved ")
	p.Keys("ctrl+k", "f", "f2")
	p.Type("NOTES.md\n")
	p.See("renamed README.md to NOTES.md", "unsaved # ")
	if p.exists("README.md") || p.read("NOTES.md") != saved {
		t.Fatalf("the disk is wrong\n%s", p.Screen())
	}

	p.Keys("ctrl+k", "u", "ctrl+k", "e", "ctrl+s")
	if p.exists("NOTES.md") || p.read("README.md") != "unsaved "+saved {
		t.Errorf("the disk is wrong after undo\n%s", p.Screen())
	}
}

func TestRenameCorrectsThePlacesThatNameTheFile(t *testing.T) {
	p := sitAt(t, twoRuleLamp(t), 120, 40)
	for _, tt := range [][4]string{
		{"graph/tiers/database.graph", "data.graph", "graph/main.graph", "import tiers/data.graph;"},
		{"graph/tiers/data.graph", "graph/", "graph/main.graph", "import data.graph;"},
		{"graph/main.graph", "lamp.graph", "descriptor/application.properties", "= lamp.graph"},
		{"commands/add-app.commands", "grow.commands", "rules.autonomic/add-app.drl", "\tgrow\n"},
		{"rules.autonomic/add-app.drl", "busy.drl", "rules.autonomic/busy.drl", `rule "busy"`},
	} {
		p.inFiles(tt[0])
		p.Type("r" + tt[1] + "\n")
		snap := p.ws.Snapshot() // the only finding is that the rule has no limit
		if p.exists(tt[0]) || !strings.Contains(p.read(tt[2]), tt[3]) || len(snap.Problems) != 1 {
			t.Fatalf("%v: %v\n%s", tt, snap.Problems, p.Screen())
		}
	}
}

func TestDeleteAsksAndIsUndone(t *testing.T) {
	const script = "graph/MySQL/scripts/deploy.sh"
	p := sit(t, "lamp", 80, 24)
	saved := p.read(script)
	p.command("", script)
	p.Type("# unsaved\n")
	p.Keys("ctrl+k", "f", "left", "delete")
	p.See("Delete graph/MySQL/scripts?", "unsaved text is deleted too", "deploy.sh")
	p.Keys("enter")
	if !p.exists(script) {
		t.Fatal("the default deletes")
	}

	p.Keys("d", "y")
	p.See("deleted graph/MySQL/scripts")
	p.Miss("# unsaved")
	if p.exists(script) || len(p.ws.Snapshot().Dirty) > 0 {
		t.Fatalf("it is not deleted\n%s", p.Screen())
	}

	p.Keys("ctrl+k", "u")
	if p.read(script) != saved || p.text(script) != "# unsaved\n"+saved {
		t.Errorf("it is not restored\n%s", p.Screen())
	}
}

func TestPaletteFindsCommandsWithoutPrefix(t *testing.T) {
	for _, language := range []string{"LANG=en_GB.UTF-8", inFrench} {
		p := sit(t, "lamp", 80, 24, language)
		p.Type("# a comment\n")
		p.command("", "save all")
		if len(p.ws.Snapshot().Dirty) > 0 {
			t.Errorf("nothing was saved\n%s", p.Screen())
		}

		p.command("", "simul")
		p.See(" SIM ")
	}
}

func TestMenusTakeBothCases(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.Keys("f5", "S")
	p.See(" SIM ")
	p.Keys("ctrl+k", "H")
	p.See("The past of the run")
	p.Keys("esc", "ctrl+k", "R") // r is another action
	p.See("tomcats")
}

func TestSavedFileBesideUnsavedOnes(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Type("# a comment\n")
	p.command("", "README.md")
	p.Keys("ctrl+s")
	p.See("this file is saved; ^K s saves the others")
}

// A deleted file comes back beside the file that took its name. Earlier steps follow it, and are not blocked.
func TestRestoreBesideANewerFile(t *testing.T) {
	const script = "graph/MySQL/scripts/deploy.sh"
	p := sit(t, "lamp", 80, 24)
	saved := p.read("README.md")
	p.inFiles(script)
	p.Keys("d", "y")
	p.inFiles("README.md")
	p.Type("rNOTES.md\n")
	p.Keys("d", "y")
	p.Type("nfNOTES.md\nnewer ")
	p.Keys("ctrl+s", "ctrl+k", "u")
	p.See("restored as NOTES.md.restored")
	p.Keys("ctrl+k", "u", "ctrl+k", "u")
	if p.read("README.md") != saved || !strings.Contains(p.read("NOTES.md"), "newer") || !p.exists(script) {
		t.Errorf("the disk is wrong\n%s", p.Screen())
	}
}

// A rename whose old name is used again stays as it is, and does not block earlier steps.
func TestUndoSkipsARenameWhoseOldNameIsTaken(t *testing.T) {
	const script = "graph/MySQL/scripts/deploy.sh"
	for from, to := range map[string]string{
		"README.md":                 "NOTES.md",
		"commands/add-app.commands": "commands/a.commands",
	} {
		p := sitAt(t, twoRuleLamp(t), 80, 24)
		p.inFiles(script)
		p.Keys("d", "y")
		p.inFiles(from)
		p.Type("r" + to + "\nnf")
		p.Keys("ctrl+u")
		p.Type(from + "\n")
		p.See("created " + from)
		p.Keys("ctrl+k", "u")
		p.See("not undone: " + from + " exists again")
		p.Keys("ctrl+k", "u")
		if !p.exists(script) || !p.exists(to) || len(p.ws.Snapshot().Dirty) > 0 {
			t.Errorf("the disk is wrong\n%s", p.Screen())
		}
	}
}

// A rename and its undo are on the disk at once, with the places that name the file. Unsaved text stays unsaved.
func TestRenameIsOnTheDiskBesideUnsavedText(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	saved := p.read(mainGraph)
	p.goTo(mainGraph, "import tiers/database")
	p.Type("# unsaved\n")

	unsaved := p.text(mainGraph)
	p.Keys("ctrl+k", "f")
	p.Type("rsite.graph\n")
	p.inFiles("graph/tiers/database.graph")
	p.Type("rdata.graph\n")

	follow := strings.NewReplacer("tiers/database.graph;", "tiers/data.graph;").Replace
	if p.exists(mainGraph) || p.read("graph/site.graph") != follow(saved) ||
		p.text("graph/site.graph") != follow(unsaved) ||
		!strings.Contains(p.read("descriptor/application.properties"), "= site.graph") {
		t.Fatalf("the disk is wrong\n%s", p.Screen())
	}

	p.Keys("ctrl+k", "u", "ctrl+k", "u")
	if p.read(mainGraph) != saved || p.text(mainGraph) != unsaved || len(p.ws.Snapshot().Dirty) != 1 {
		t.Fatalf("the disk is wrong after undo\n%s", p.Screen())
	}

	p.Keys("ctrl+k", "s")
	if p.read(mainGraph) != unsaved {
		t.Errorf("it is not saved\n%s", p.Screen())
	}
}

// Undo is on the disk, also after a saved edit beside the renamed name, and also with ^Z.
func TestUndoOfARenameIsOnTheDisk(t *testing.T) {
	const rule = "rules.autonomic/add-app.drl"
	p := sitAt(t, twoRuleLamp(t), 80, 24)
	saved := p.read(rule)
	undone := func() {
		t.Helper()
		p.See("undone: renamed")
		if p.exists("commands/grow.commands") || p.read(rule) != saved || len(p.ws.Snapshot().Dirty) > 0 {
			t.Fatalf("the disk is wrong\n%s", p.Screen())
		}
	}

	rename := func() {
		p.inFiles("commands/add-app.commands")
		p.Type("rgrow.commands\n")
		p.goTo(rule, "then")
	}

	rename()
	p.Keys("ctrl+z")
	undone()
	rename()
	p.Keys("end")
	p.Type(" # later")
	saved = strings.Replace(saved, "then\n", "then # later\n", 1)
	p.Keys("ctrl+s", "ctrl+k", "u")
	undone()
}

// A rename that cannot be written is not shown either.
func TestRenameThatCannotBeWritten(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	if err := os.Chmod(filepath.Join(p.dir, "descriptor/application.properties"), 0o444); err != nil {
		t.Fatal(err)
	}

	p.inFiles(mainGraph)
	p.Type("rsite.graph\n")
	p.See("read-only")
	if !p.exists(mainGraph) || len(p.ws.Snapshot().Dirty) > 0 {
		t.Errorf("half of it is left\n%s", p.Screen())
	}
}

func TestUnsavedMovesSayTheRemedyFirst(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	p.goTo(mainGraph, "Tomcat {")
	p.Keys("f2")
	p.Type("Catalina\nm")

	for _, keys := range []string{"ngmore\n", "rsite.graph\n", "dy"} {
		p.inFiles(mainGraph)
		p.Type(keys)
		p.See("save all first (^K s): a rename or a deletion is not saved yet")
	}
}
