package inspector

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/tuitest"
)

func lamp(t testing.TB) *workspace.Snapshot {
	t.Helper()
	r := load.Dir(os.DirFS("../../../samples/lamp"), load.Options{}, nil)
	if r.App.Graph.Component("VM") == nil {
		t.Fatal("the sample cannot be read")
	}
	return &workspace.Snapshot{Result: r}
}

// run returns a view of a lab in which the database is stopped.
func run(snap *workspace.Snapshot) *live.View {
	v := &live.View{
		App: snap.Result.App, Log: &live.Log{}, Real: true,
		Faults: []live.Fault{{Text: "partition /front", Ends: "heal /front"}},
		Machines: map[string]live.Machine{"/front": {
			Kind:   "container 3f2a",
			Image:  "roboconf/host",
			Memory: 12 << 20,
			Ports:  []live.Port{{Inner: 80, Outer: "127.0.0.1:32768"}},
		}},
	}

	for path, i := range model.Walk(snap.Result.App.Instances) {
		s := manager.Status{
			Path:      path,
			Component: i.Component,
			Machine:   i.Component == "VM",
			State:     lifecycle.DeployedStarted,
		}

		switch path {
		case "/front":
			s.Address = "10.0.0.1"
		case "/front/haproxy":
			s.Imports = []manager.Import{{Prefix: "GuestBook", Path: "/app1/tomcat/guestbook", Vars: []model.Variable{
				{Name: "GuestBook.ip", Value: model.Text("10.0.0.2")},
				{Name: "GuestBook.port", Value: model.Text("8080")},
			}}}
		case "/back/mysql":
			s.State = lifecycle.DeployedStopped
			s.Failure = &lifecycle.Failure{
				Operation: "start",
				Message:   "exit 1: the port is taken by another program of this machine",
			}
		case "/app1/tomcat/guestbook":
			s.State = lifecycle.Unresolved
		}

		v.Statuses = append(v.Statuses, s)
	}

	return v
}

func with(t testing.TB, path string, running bool) *Pane {
	snap := lamp(t)
	p := New()
	p.Update(pane.Snapshot{Now: snap})

	if running {
		p.Update(pane.Running{View: run(snap)})
	}

	p.Update(pane.Selected{Instance: path})
	return p
}

func TestScreens(t *testing.T) {
	var b strings.Builder
	show := func(name string, p *Pane, w, h int, theme *theme.Theme) {
		g := cell.New(w, h)
		p.Draw(g, pane.Frame{Theme: theme, Focused: true})
		fmt.Fprintf(&b, "== %s, %dx%d\n%s\n", name, w, h, g.Plain())
	}

	show("nothing is selected", New(), 60, 4, theme.Plain())
	show("only in the text", with(t, "/app1/tomcat/guestbook", false), 60, 12, theme.Plain())

	for _, path := range []string{"/front", "/front/haproxy", "/back/mysql", "/app1/tomcat/guestbook"} {
		show(path, with(t, path, true), 60, 18, theme.Plain())
	}

	show("narrow", with(t, "/front/haproxy", true), 28, 12, theme.ASCII())
	golden.Equal(t, "screens.txt", []byte(b.String()))
}

// Enter on a row about another instance selects that instance; on a row with a value it copies the value.
func TestLinesLeadOn(t *testing.T) {
	p := with(t, "/front/haproxy", true)
	at := func(name string) {
		for i, r := range p.rows {
			if r.name == name {
				p.list.Select(i)
				return
			}
		}
		t.Fatalf("no line is called %q", name)
	}

	p.layoutRows(60)
	at("GuestBook")
	if got := tuitest.PressAll(p.Update, "enter"); len(got) != 1 ||
		got[0] != (pane.Select{Instance: "/app1/tomcat/guestbook"}) {
		t.Errorf("enter: %v", got)
	}

	at("HAProxy.port")
	if got := tuitest.PressAll(p.Update, "c"); len(got) != 1 || got[0] != (pane.Copy{Text: "80"}) {
		t.Errorf("c: %v", got)
	}

	if got := tuitest.PressAll(p.Update, "enter"); len(got) != 1 ||
		!strings.Contains(got[0].(pane.ShowStatus).Text.String(), "no other instance") {
		t.Errorf("enter on a value: %v", got)
	}
}

func BenchmarkDraw(b *testing.B) {
	p := with(b, "/front/haproxy", true)
	g := cell.New(60, 20)
	for b.Loop() {
		p.Draw(g, pane.Frame{Theme: theme.Plain()})
	}
}
