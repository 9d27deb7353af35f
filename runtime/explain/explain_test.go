package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// story is a situation created with the real state machines, and the instance to explain.
type story struct {
	name string
	path string
	make func(b *fsmtest.Harness)
}

func ask(b *fsmtest.Harness, ops ...manager.Op) {
	for _, op := range ops {
		b.Do(op)
		b.Settle()
	}
}

func started(path string) manager.Op {
	return manager.Request{Path: path, State: lifecycle.DeployedStarted}
}

func failing(op lifecycle.Operation, path string) func(agent.Run) agent.Ended {
	return func(r agent.Run) agent.Ended {
		if r.Op == op && r.View.Path == path {
			return agent.Ended{ExitCode: 7, Error: "no license"}
		}
		return agent.Ended{}
	}
}

func stories() []story {
	return []story{
		{"nothing asked", "/lb-vm/apache", func(*fsmtest.Harness) {}},
		{"no such instance", "/lb-vm/nginx", func(*fsmtest.Harness) {}},
		{"all is well", "/lb-vm/apache", func(b *fsmtest.Harness) { ask(b, manager.DeployAndStart{}) }},
		{"two steps away", "/lb-vm/apache", func(b *fsmtest.Harness) {
			ask(b, manager.DeployAndStart{}, manager.Request{Path: "/db-vm/mysql", State: lifecycle.DeployedStopped})
		}},
		{"machine of the giver is down", "/tc-vm-1/tomcat", func(b *fsmtest.Harness) {
			ask(b, started("/tc-vm-1"), started("/tc-vm-1/tomcat"))
		}},
		{"start failed", "/db-vm/mysql", func(b *fsmtest.Harness) {
			b.Recipe = failing(lifecycle.Start, "/db-vm/mysql")
			ask(b, manager.DeployAndStart{})
		}},
		{"giver failed", "/tc-vm-1/tomcat", func(b *fsmtest.Harness) {
			b.Recipe = failing(lifecycle.Start, "/db-vm/mysql")
			ask(b, manager.DeployAndStart{})
		}},
		{"machine cannot be created", "/db-vm/mysql", func(b *fsmtest.Harness) {
			b.Create = func(string) string { return "quota exceeded" }
			ask(b, manager.DeployAndStart{})
		}},
		{"agent is silent", "/db-vm/mysql", func(b *fsmtest.Harness) {
			ask(b, manager.DeployAndStart{})
			b.Kill("/db-vm")
			b.Advance(20 * time.Second)
			ask(b, manager.Request{Path: "/tc-vm-1/tomcat", State: lifecycle.DeployedStopped})
		}},
		{"nobody gives", "/tc-vm-1/tomcat", func(b *fsmtest.Harness) {
			ask(b, manager.Remove{Path: "/db-vm"}, manager.DeployAndStart{})
		}},
		{"a recipe runs", "/db-vm/mysql", func(b *fsmtest.Harness) {
			b.Hold = true
			ask(b, manager.DeployAndStart{})
		}},
	}
}

func TestWhy(t *testing.T) {
	var all strings.Builder
	for _, s := range stories() {
		b := fsmtest.New(fsmtest.Lamp())
		s.make(b)
		describe(&all, s.name, b.Manager.Graph(fsmtest.App), b.Manager.Statuses(fsmtest.App), s.path)
	}

	for _, s := range others() {
		b := fsmtest.New(s.app)
		s.make(b)
		describe(&all, s.name, s.app.Graph, b.Manager.Statuses(fsmtest.App), s.path)
	}

	golden.Equal(t, "why.txt", []byte(all.String()))
}

func describe(out *strings.Builder, name string, g *model.Graph, statuses []manager.Status, path string) {
	a := Why(g, statuses, path)
	fmt.Fprintf(out, "# %s\nwhy %s (%s)\n%s\n\n", name, path, a.State, strings.Join(a.Lines(), "\n"))
}

type otherStory struct {
	story
	app *model.Application
}

// others need another model than Lamp.
func others() []otherStory {
	cycle := &model.Application{
		Graph: fsmtest.Graph("VM target", "A < VM exports x=1 imports B.x",
			"B < VM exports x=1 imports C.x", "C < VM exports x=1 imports A.x"),
		Instances: fsmtest.Tree("/vm VM", "/vm/a A", "/vm/b B", "/vm/c C"),
	}

	nested := &model.Application{
		Graph: fsmtest.Graph("VM target", "App < VM imports Db.x",
			"Web < App imports Other.x?", "Db < VM exports x=1"),
		Instances: fsmtest.Tree("/vm VM", "/vm/app App", "/vm/app/web Web", "/vm/db Db"),
	}

	outside := &model.Application{
		Graph:     fsmtest.Graph("VM target", "App < VM imports ext:Lb.ip"),
		Instances: fsmtest.Tree("/vm VM", "/vm/app App"),
	}

	crowd := &model.Application{
		Graph: fsmtest.Graph("VM target", "App < VM imports Db.x", "Db < VM exports x=1"),
		Instances: fsmtest.Tree("/vm VM", "/vm/app App", "/vm/d1 Db", "/vm/d2 Db",
			"/vm/d3 Db", "/vm/d4 Db", "/vm/d5 Db", "/vm/d6 Db", "/vm/d7 Db"),
	}

	lonely := &model.Application{
		Graph:     fsmtest.Graph("VM target", "App < VM imports Db.x"),
		Instances: fsmtest.Tree("/vm VM", "/vm/app App"),
	}

	everything := func(b *fsmtest.Harness) { ask(b, manager.DeployAndStart{}) }
	return []otherStory{
		{story{"deadlock (X_IMPORT_DEADLOCK)", "/vm/a", everything}, cycle},
		{story{"waits for its parent", "/vm/app/web", func(b *fsmtest.Harness) {
			ask(b, started("/vm"), started("/vm/app"), started("/vm/app/web"))
		}}, nested},
		{story{"parent is stopped", "/vm/app/web", func(b *fsmtest.Harness) {
			ask(b, manager.DeployAndStart{}, manager.Request{Path: "/vm/app", State: lifecycle.DeployedStopped})
		}}, nested},
		{story{"another application", "/vm/app", everything}, outside},
		{
			story{
				"many could give it", "/vm/app",
				func(b *fsmtest.Harness) { ask(b, started("/vm"), started("/vm/app")) },
			},
			crowd,
		},
		{story{"no component exports it", "/vm/app", everything}, lonely},
	}
}

// The manager may know a started exporter before the importer has received its exports.
func TestOnItsWay(t *testing.T) {
	g := fsmtest.Graph("VM target", "App < VM imports Db.x", "Db < VM exports x=1")
	a := Why(g, []manager.Status{
		{Path: "/vm", Component: "VM", Machine: true, State: lifecycle.DeployedStarted},
		{Path: "/vm/app", Component: "App", State: lifecycle.Unresolved},
		{Path: "/vm/db", Component: "Db", State: lifecycle.DeployedStarted},
	}, "/vm/app")

	if len(a.Reasons) != 1 || len(a.Reasons[0].Behind) != 1 ||
		a.Reasons[0].Behind[0].Code != OnItsWay || len(a.Advice) != 0 {
		t.Errorf("the answer is %+v", a)
	}
}

// Instances on a machine without heartbeats are reported as unreachable, also for the instances that use them.
func TestUnreachable(t *testing.T) {
	g := fsmtest.Graph("VM target", "App < VM imports Db.x", "Db < VM exports x=1")

	lost := &manager.Unreachable{Machine: "/b", Withdrawn: true}
	missed := &lifecycle.Failure{Operation: "heartbeat", Message: "its agent missed 3 heartbeats"}
	statuses := []manager.Status{
		{Path: "/a", Component: "VM", Machine: true, State: lifecycle.DeployedStarted},
		{
			Path:            "/a/app",
			Component:       "App",
			State:           lifecycle.DeployedStarted,
			UsesUnreachable: []string{"/b/db"},
			Imports:         []manager.Import{{Prefix: "Db", Path: "/b/db"}},
		},
		{Path: "/a/other", Component: "App", State: lifecycle.Unresolved},
		{Path: "/b", Component: "VM", Machine: true, State: lifecycle.Problem, Failure: missed, Unreachable: lost},
		{Path: "/b/db", Component: "Db", State: lifecycle.DeployedStarted, Unreachable: lost},
	}

	for path, want := range map[string]string{
		"/b/db": `/b/db is unreachable: the agent of its machine /b does not answer
  the last attempt failed: heartbeat: its agent missed 3 heartbeats
the exports of /b/db are withdrawn until it is reachable again
→ see whether the machine /b runs and reaches the broker`,
		"/a/app": `/a/app is started
/a/app uses /b/db, which is unreachable
  /b/db is unreachable: the agent of its machine /b does not answer
    the last attempt failed: heartbeat: its agent missed 3 heartbeats
  the exports of /b/db are withdrawn until it is reachable again
→ see whether the machine /b runs and reaches the broker`,
		"/a/other": `/a/other waits for Db
  /b/db is unreachable: the agent of its machine /b does not answer
    the last attempt failed: heartbeat: its agent missed 3 heartbeats
  the exports of /b/db are withdrawn until it is reachable again
→ see whether the machine /b runs and reaches the broker`,
	} {
		if got := strings.Join(Why(g, statuses, path).Lines(), "\n"); got != want {
			t.Errorf("why %s:\n%s\nwant\n%s", path, got, want)
		}
	}
}

// Every code and every verb has a text.
func TestCatalogue(t *testing.T) {
	codes := []Code{
		Unknown, Started, Busy, NotAsked, Stopped, ParentFirst, MachineDown,
		MachineBusy, MachineSilent, Missing, Gives, OnItsWay,
		NobodyGives, External, Deadlock, Failed, More, Retried,
		Done, Unreachable, Withdrawn, UsesUnreachable, SetupFailed,
		Printed, Crashes, Awaited, ReadyWhen, MustReturn, Requested, Queued, Draining, Outdated, ForOthers, ReplayWaits,
	}

	for _, c := range codes {
		if (Reason{Code: c, Other: "/vm"}).Words() == "" {
			t.Errorf("%s has no sentence", c)
		}
	}

	verbs := []Verb{Start, Deploy, Add, Declare, Bind, Loosen, LookInto, Revive, UseRun, Admit, Await}
	for _, v := range verbs {
		if (Advice{Verb: v}).Words() == "" {
			t.Errorf("%s has no words", v)
		}
	}

	if (Reason{Code: "other"}).Words() != "" || (Advice{Verb: "other"}).Words() != "" {
		t.Error("an unknown code or verb has a text")
	}
}

func BenchmarkWhy(b *testing.B) {
	g := fsmtest.Graph("VM target", "App < VM imports Db.x",
		"Db < VM exports x=1 imports Store.x", "Store < VM exports x=1")
	var statuses []manager.Status
	for i := range 10_000 {
		vm := fmt.Sprintf("/vm%d", i)
		statuses = append(statuses, manager.Status{
			Path:      vm,
			Component: "VM",
			Machine:   true,
			State:     lifecycle.DeployedStarted,
		})

		for _, c := range []string{"App", "Db", "Store"} {
			statuses = append(statuses, manager.Status{Path: vm + "/" + c, Component: c, State: lifecycle.Unresolved})
		}
	}

	b.ReportAllocs()

	for b.Loop() {
		Why(g, statuses, "/vm7/App")
	}
}
