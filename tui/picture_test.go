package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// inPicture selects an instance in the unfolded picture.
func (p *driver) inPicture(path string) {
	p.t.Helper()
	p.choose(path)
	p.Keys("ctrl+k", "t", "i")
	p.selected(path)
}

// selected fails the test unless the topology has this box selected: the line below it starts with its path.
func (p *driver) selected(path string) {
	p.t.Helper()

	for _, line := range strings.Split(p.Screen(), "\n") {
		for part := range strings.SplitSeq(line, "│") {
			if part == path || strings.HasPrefix(part, path+"  ") {
				return
			}
		}
	}

	p.t.Fatalf("%s is not selected in the picture\n%s", path, p.Screen())
}

// Instances can be added, renamed and removed in the topology. Each change edits the files, can be undone with one
// key, and is applied to a running simulation.
func TestThePictureIsEdited(t *testing.T) {
	p := sit(t, "lamp", 160, 50)
	before := p.text(instances)
	p.inPicture("/back")
	p.Keys("a")
	p.See("Add an instance", "Tomcat", "a child of /back", "Copy of /back")
	p.frame("picture-add")
	p.Type("tomcat")
	p.Keys("enter")
	p.See("Add a Tomcat on /back", "tomcat")
	p.Keys("enter")
	p.selected("/back/tomcat")
	if got := p.text(instances); !strings.Contains(got, "\tinstance of Tomcat {\n\t\tname: tomcat;\n\t}\n}\n") {
		t.Errorf("the text:\n%s", got)
	}
	p.See("Tomcat {", "tomcat;") // the editor shows the declaration
	p.frame("picture-added")
	p.Keys("a")
	p.Type("guest")
	p.Keys("enter", "enter")
	p.selected("/back/tomcat/guestbook")
	p.Keys("f2")
	p.See("Rename guestbook")
	p.Keys("ctrl+u")
	p.Type("visitors")
	p.Keys("enter")
	p.selected("/back/tomcat/visitors")
	p.Keys("ctrl+z", "ctrl+z")
	p.See("undone: added /back/tomcat/guestbook")
	p.Keys("ctrl+z")
	if p.text(instances) != before {
		t.Errorf("three changes taken back leave\n%s", p.text(instances))
	}
	p.inPicture("/back")

	p.Keys("f5")
	p.WaitRest()
	p.inPicture("/back")
	p.Keys("a")
	p.Type("tomcat")
	p.Keys("enter", "enter")
	p.selected("/back/tomcat")
	p.WaitRest()
	if got := p.state("/back/tomcat"); got != lifecycle.DeployedStarted {
		t.Errorf("the new instance is %v in the run", got)
	}
	p.Keys("delete")
	p.See("undeploy", "/back/tomcat")
	p.frame("picture-remove")
	p.Keys("y")
	p.WaitRest()
	p.selected("/back")
	if p.text(instances) != before {
		t.Errorf("removed again:\n%s", p.text(instances))
	}
}

// Imports and possible children can be added to a component in the topology, which then shows the new connections.
func TestComponentsAreJoinedInThePicture(t *testing.T) {
	p := sit(t, "lamp", 160, 50)
	p.inPicture("/front/haproxy")
	p.Keys("m")
	p.See("What should HAProxy also import?", "Tomcat.base", "MySQL.*", "database, ip, port, user")
	p.Miss("GuestBook.*", "GuestBook.ip ")
	p.frame("picture-import")
	p.Type("MySQL.*")
	p.Keys("enter")
	p.See("MySQL.* is among the imports of HAProxy now", "imports: GuestBook.weight, MySQL")
	if got := p.text(mainGraph); !strings.Contains(got, "imports: GuestBook.weight, MySQL.*;") {
		t.Errorf("the text:\n%s", got)
	}

	p.Resize(260, 50)
	p.See("needs /app1/tomcat/guestbook, /app2/tomcat/guestbook, /back/mysql")
	p.Resize(160, 50)
	p.Keys("ctrl+z", "c")
	p.selected("HAProxy")
	p.Keys("a")
	p.Type("guest")
	p.Keys("enter")
	if got := p.text(mainGraph); !strings.Contains(got, "children: GuestBook;") || strings.Contains(got, "MySQL.*") {
		t.Errorf("the text:\n%s", got)
	}

	p.frame("picture-types")
	p.Keys("ctrl+z", "f2", "ctrl+u")
	p.Type("Balancer")
	p.Keys("enter")
	p.See("HAProxy is now called Balancer")
	p.selected("Balancer")
	p.Keys("ctrl+z")
	p.See("undone: HAProxy is now called Balancer", "HAProxy {")
	if strings.Contains(p.text(mainGraph), "Balancer") {
		t.Errorf("the text:\n%s", p.text(mainGraph))
	}
}

// The first instance of an application can be added in the topology.
func TestTheFirstInstance(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.write(instances, "")
	p.Keys("ctrl+k", "t", "i")
	p.See("There are no instances.", "a: add one")
	p.Keys("a")
	p.See("Add a VM")
	p.Keys("enter")
	p.selected("/vm")
}

// The dependency between two instances is highlighted in the topology and explained in words, including the states of
// a run.
func TestHowOneDependsOnAnother(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("f5")
	p.WaitRest()
	p.inPicture("/app1")
	p.Keys("r")
	p.See("How does /app1 depend on ...", "/back/mysql  in 2 steps", "/back  in 3 steps")
	p.Type("/back")
	p.Keys("enter")
	p.See("/app1 depends on /back", "contains /app1/tomcat/guestbook",
		"imports MySQL from /back/mysql  ● started", "runs on /back")
	p.frame("picture-way")
	p.Keys("esc")
	p.Miss("/app1 depends on /back")
	p.inPicture("/back/mysql")
	p.Keys("r")
	p.Type("/app2/tomcat/guestbook")
	p.Keys("enter")
	p.See("/app2/tomcat/guestbook depends on /back/mysql", "it is the other way round")
	p.Keys("esc")
	p.inPicture("/app1/tomcat/guestbook")
	p.Keys("r")
	p.Type("/app2/tomcat/guestbook")
	p.Keys("enter")
	p.See("neither /app1/tomcat/guestbook nor /app2/tomcat/guestbook depends on the other")
}

// The topology is saved as it is shown. An existing file is replaced only after confirmation.
func TestThePictureIsSaved(t *testing.T) {
	p := sit(t, "lamp", 100, 30)
	file := filepath.Join(t.TempDir(), "lamp.svg")
	saves := func(name string) {
		p.Keys("X", "ctrl+u")
		p.Type(name)
		p.Keys("enter")
	}

	p.inPicture("/back")
	saves("lamp.jpeg")
	p.See("lamp.jpeg is no name for a picture: end it with .svg")
	p.Keys("f") // show only the neighbours
	saves(file)
	p.See("wrote")

	data, err := os.ReadFile(file)
	if text := string(data); err != nil || !strings.Contains(text, ">mysql<") || strings.Contains(text, ">haproxy<") {
		t.Fatalf("%v, the file says:\n%s", err, text)
	}

	p.Keys("f")
	saves(file)
	p.See("Replace ", "Its content will be lost.")
	p.Keys("n")
	if again, _ := os.ReadFile(file); string(again) != string(data) {
		t.Error("the file was replaced, though nobody agreed")
	}

	saves(file)
	p.Keys("y")
	if again, _ := os.ReadFile(file); !strings.Contains(string(again), ">haproxy<") {
		t.Errorf("the file says:\n%s", again)
	}
}
