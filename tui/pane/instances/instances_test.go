package instances

import (
	"fmt"
	"os"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/tuitest"
)

func lamp(t testing.TB) *workspace.Snapshot {
	r := load.Dir(os.DirFS("../../../samples/lamp"), load.Options{}, nil)
	if r.App.Graph.Component("VM") == nil {
		t.Fatal("the sample cannot be read")
	}
	return &workspace.Snapshot{Result: r}
}

// run returns a view that contains each state.
func run() *live.View {
	v := &live.View{App: load.Dir(os.DirFS("../../../samples/lamp"), load.Options{}, nil).App}
	for _, s := range []struct {
		path, component string
		state           lifecycle.State
		failed          string
	}{
		{"/app1", "VM", lifecycle.DeployedStarted, ""},
		{"/app1/tomcat", "Tomcat", lifecycle.DeployedStarted, ""},
		{"/app1/tomcat/guestbook", "GuestBook", lifecycle.Unresolved, ""},
		{"/app2", "VM", lifecycle.Deploying, ""},
		{"/app2/tomcat", "Tomcat", lifecycle.WaitingForAncestor, ""},
		{"/app2/tomcat/guestbook", "GuestBook", lifecycle.NotDeployed, "the deploy recipe ended with 3"},
		{"/back", "VM", lifecycle.Problem, ""},
		{"/back/mysql", "MySQL", lifecycle.Starting, ""},
		{"/front", "VM", lifecycle.Undeploying, ""},
		{"/front/haproxy", "HAProxy", lifecycle.DeployedStopped, ""},
	} {
		status := manager.Status{Path: s.path, Component: s.component, State: s.state, Machine: s.component == "VM"}
		if s.failed != "" {
			status.Failure = &lifecycle.Failure{Operation: "deploy", Message: s.failed}
		}
		v.Statuses = append(v.Statuses, status)
	}

	return v
}

func with(t testing.TB, v *live.View) *Pane {
	p := New()
	p.ShowMachines(true)
	p.Update(pane.Snapshot{Now: lamp(t)})
	p.Update(pane.Running{View: v})
	return p
}

func keys(p *Pane, names ...string) []pane.Intent { return tuitest.PressAll(p.Update, names...) }

func screen(p *Pane, w, h int) string {
	g := cell.New(w, h)
	p.Draw(g, pane.Frame{Theme: theme.Plain(), Focused: true})
	return g.Plain() + "\n"
}

// A copy keeps its name when its count changes. It is not listed a second time, as new, under the name in the files.
func TestCopyUnderItsFormerName(t *testing.T) {
	v := run()
	for k := range v.Statuses {
		v.Statuses[k].Path = strings.Replace(v.Statuses[k].Path, "/back", "/back1", 1)
	}

	if p := with(t, v); len(p.allRows) != len(v.Statuses) {
		t.Error(screen(p, 60, 14))
	}
}

func TestScreens(t *testing.T) {
	var b strings.Builder
	show := func(name string, p *Pane, w, h int) { fmt.Fprintf(&b, "== %s, %dx%d\n%s", name, w, h, screen(p, w, h)) }
	show("empty", New(), 50, 8)
	for _, w := range []int{60, 30, 14} {
		show("design", with(t, nil), w, 11)
		show("run", with(t, run()), w, 11)
	}

	v := run()
	v.Statuses = v.Statuses[:6]
	show("the text has more than the run", with(t, v), 60, 12)

	p := with(t, run())
	keys(p, "left", "down", "left")
	show("folded", p, 60, 8)
	keys(p, "end")
	show("scrolled", p, 60, 4)
	golden.Equal(t, "screens.txt", []byte(b.String()))
}

// asked describes the requested operations.
func asked(intents []pane.Intent) string {
	var all []string
	for _, i := range intents {
		switch i := i.(type) {
		case pane.Operate:
			all = append(all, fmt.Sprintf("%T%+v", i.Op, i.Op))
		case pane.Explain:
			all = append(all, "why "+i.Path)
		case pane.Choose:
			all = append(all, strings.ToLower(i.Title.String()))
		case pane.DeleteInstance:
			all = append(all, "delete "+i.Path)
		case pane.ShowStatus:
			all = append(all, i.Text.String())
		}
	}

	return strings.Join(all, ", ")
}

func TestKeysAskTheRun(t *testing.T) {
	for _, tt := range []struct{ path, key, want string }{
		{"/front/haproxy", "s", "operation.Request{Path:/front/haproxy State:DEPLOYED_STARTED}"},
		{"/app1/tomcat", "s", "Start: it is started"},
		{"/app1/tomcat", "t", "operation.Request{Path:/app1/tomcat State:DEPLOYED_STOPPED}"},
		{"/front/haproxy", "t", "Stop: it is not started"},
		{"/app1", "t", "Stop: a machine cannot be stopped, only undeployed"},
		{"/app1", "d", "operation.DeployAndStart{Path:/app1}"},
		{"/app1", "u", "operation.UndeployAll{Path:/app1 Software:false Now:false}"},
		{"/app1/tomcat", "u", "operation.Request{Path:/app1/tomcat State:NOT_DEPLOYED}"},
		{"/app2/tomcat/guestbook", "u", "Undeploy: it is not deployed"},
		{"/app1/tomcat/guestbook", "w", "why /app1/tomcat/guestbook"},
		{"/app1", "delete", "delete /app1"},
		{"/app1", "x", "Shell on its machine: simulated machines have no shell; use the lab"},
		{"/app1", "!", "faults of /app1"},
		{"/app1", "y", ""},
	} {
		p := with(t, run())
		p.Update(pane.Selected{Instance: tt.path})
		if got := asked(keys(p, tt.key)); got != tt.want {
			t.Errorf("%s on %s: %q, want %q", tt.key, tt.path, got, tt.want)
		}
	}

	still := with(t, nil)
	for _, key := range []string{"s", "t", "d", "u", "w"} {
		if got := asked(keys(still, key)); !strings.Contains(got, "no run is open; press F5") {
			t.Errorf("%s without a run: %q", key, got)
		}
	}

	v := run()
	v.Statuses = v.Statuses[:6]

	p := with(t, v)
	p.Update(pane.Selected{Instance: "/back/mysql"})
	if got := asked(keys(p, "s")); !strings.Contains(got, "not applied yet") {
		t.Errorf("an instance that is only in the text: %q", got)
	}

	for _, key := range []string{"s", "a", "enter", "x", "delete", "left", "right"} {
		if got := asked(keys(New(), key)); !strings.Contains(got, "there are no instances") {
			t.Errorf("%s without instances: %q", key, got)
		}
	}
}

func TestEnterShowsTheText(t *testing.T) {
	p := with(t, nil)
	p.Update(pane.Selected{Instance: "/back/mysql"})

	got := keys(p, "enter")
	if len(got) != 2 || got[0] != (pane.Select{Instance: "/back/mysql"}) ||
		got[1].(pane.Open).File != "instances/main.instances" || got[1].(pane.Open).Span.Start == 0 {
		t.Errorf("%v", got)
	}
}

// The suggested name of a copy has the next number that neither the files nor the run use.
func TestCopyProposesAName(t *testing.T) {
	for path, want := range map[string]string{"/app1": "app3", "/front": "front-2", "/app1/tomcat": "tomcat-2"} {
		p := with(t, run())
		p.Update(pane.Selected{Instance: path})

		got := keys(p, "a")
		if len(got) != 1 || got[0].(pane.Ask).Text != want {
			t.Errorf("%s: %v, want %s", path, got, want)
			continue
		}

		if copied := got[0].(pane.Ask).Then(" other ")[0]; copied != (pane.CopyInstance{Path: path, Name: "other"}) {
			t.Errorf("%s: %v", path, copied)
		}
	}
}

func TestMovingSelects(t *testing.T) {
	p := with(t, run())
	if got := keys(p, "home", "down"); len(got) != 2 || got[1] != (pane.Select{Instance: "/app1/tomcat"}) {
		t.Errorf("down: %v", got)
	}

	if got := keys(p, "home", "up"); len(got) != 1 {
		t.Errorf("at the top, up selects nothing new: %v", got)
	}

	screen(p, 60, 11)
	if got := p.Update(tea.MouseClickMsg{Y: 4, Button: tea.MouseLeft}); len(got) != 1 ||
		got[0] != (pane.Select{Instance: "/app2/tomcat"}) {
		t.Errorf("a click: %v", got)
	}

	screen(p, 60, 4)
	p.Update(tea.MouseWheelMsg{Button: tea.MouseWheelDown})
	if s := screen(p, 60, 4); strings.Contains(s, "app1") {
		t.Errorf("the wheel does not scroll\n%s", s)
	}
}

// The selection stays on its instance when the tree changes. An instance selected in another pane is expanded.
func TestChoiceStays(t *testing.T) {
	p := with(t, run())
	p.Update(pane.Selected{Instance: "/back/mysql"})

	v := run()
	v.Statuses = v.Statuses[3:]
	p.Update(pane.Running{View: v})
	if got, _ := p.Chosen(); got != "/back/mysql" {
		t.Errorf("chosen %s", got)
	}

	p.Update(pane.Running{})
	if got, _ := p.Chosen(); got != "/back/mysql" {
		t.Errorf("chosen %s after the run", got)
	}

	keys(p, "left", "left") // up to /back, which gets collapsed
	p.Update(pane.Selected{Instance: "/back/mysql"})
	if got, _ := p.Chosen(); got != "/back/mysql" {
		t.Errorf("chosen %s: a selected instance below a folded one is not shown", got)
	}
}

func TestActionsAreWhole(t *testing.T) {
	for _, p := range []*Pane{New(), with(t, nil), with(t, run())} {
		ids := map[string]bool{}
		taken := map[string]bool{}
		for _, a := range p.Actions() {
			if a.ID == "" || a.Title == "" || a.Key == "" || a.Do == nil || ids[a.ID] || taken[a.Key] {
				t.Errorf("%q %q %q", a.ID, a.Key, a.Title)
			}
			ids[a.ID] = true
			taken[a.Key] = true
		}
	}
}

func BenchmarkThousandInstances(b *testing.B) {
	v := &live.View{}
	for i := range 1000 {
		v.Statuses = append(v.Statuses, manager.Status{
			Path:      fmt.Sprintf("/vm%d", i),
			Component: "VM",
			Machine:   true,
			State:     lifecycle.DeployedStarted,
		})
	}

	p := with(b, v)
	g := cell.New(60, 40)
	for b.Loop() {
		p.Update(pane.Running{View: v})
		p.Draw(g, pane.Frame{Theme: theme.Dark()})
	}
}
