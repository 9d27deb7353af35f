package fsmtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

const db, schema, web = "/vm/db", "/vm/db/schema", "/web/web"

func valuesGraph(zone, port string) *model.Graph {
	return Graph("VM target exports zone="+zone,
		"Db < VM exports port="+port, "Schema < Db", "Web < VM imports Db.port")
}

// startedWithValues returns a harness that runs a database with a child and an importer. Its recipes are logged with
// their own values and those of their parents.
func startedWithValues(t *testing.T) (*Harness, *[]string) {
	t.Helper()

	b := New(&model.Application{
		Graph:     valuesGraph("a", "1"),
		Instances: Tree("/vm VM", db+" Db", schema+" Schema", "/web VM", web+" Web"),
	})

	do(t, b, manager.DeployAndStart{})
	var log []string
	b.Recipe = func(r agent.Run) agent.Ended {
		line := r.Op.String() + " " + r.View.Name + " " + text(r.View.Exports)
		for _, above := range r.View.Ancestors {
			line += " " + text(above.Exports)
		}

		if r.View.Path != web {
			log = append(log, strings.Join(strings.Fields(line), " "))
		}

		return agent.Ended{}
	}

	return b, &log
}

// wantValues compares what the importer holds, and whether the manager knows the database as outdated.
func wantValues(t *testing.T, b *Harness, holds string, outdated bool) {
	t.Helper()

	importer, _ := b.Manager.Status(App, web)
	if len(importer.Imports) != 1 || text(importer.Imports[0].Vars) != holds {
		t.Errorf("the importer holds %v, want %s", importer.Imports, holds)
	}

	if s, _ := b.Manager.Status(App, db); (s.Outdated != "") != outdated || s.Restarting {
		t.Errorf("outdated is %q, want %v; restarting is %v", s.Outdated, outdated, s.Restarting)
	}
}

// LC-63: an instance stops with its former values and those of its machine, children first.
// It starts with the new ones.
func TestRestartBringsNewValues(t *testing.T) {
	b, log := startedWithValues(t)
	do(t, b, manager.SetGraph{Graph: valuesGraph("b", "2")})
	do(t, b, manager.Resync{})
	wantValues(t, b, "Db.port=1", true)
	do(t, b, manager.Restart{Path: db})
	wantValues(t, b, "Db.port=2", false)
	want(t, b, "ST ST ST ST ST")

	if recipes := []string{
		"stop schema Db.port=1 VM.zone=a", "stop db Db.port=1 VM.zone=a",
		"start db Db.port=2 VM.zone=b", "start schema Db.port=2 VM.zone=b",
	}; !slices.Equal(*log, recipes) {
		t.Errorf("recipes are %q, want %q", *log, recipes)
	}
}

// LC-63: an importer starts again for new values also on the machine of its exporter, because an update may do nothing.
func TestImporterOnTheSameMachineStartsAgain(t *testing.T) {
	b := New(&model.Application{Graph: valuesGraph("a", "1"), Instances: Tree("/vm VM", db+" Db", "/vm/web Web")})
	do(t, b, manager.DeployAndStart{})

	undrained := map[string]model.Policy{"Db": {Drain: model.NoDrain}}
	do(t, b, manager.SetGraph{Graph: valuesGraph("a", "2").WithPolicies(undrained)})
	b.Runs = nil
	b.Next = func(n int) int { return n - 1 } // so that the request to start arrives before the withdrawal
	do(t, b, manager.Restart{Path: db})
	if recipes := []string{
		"stop " + db, "start " + db, "stop /vm/web", "start /vm/web",
	}; !slices.Equal(b.Runs, recipes) {
		t.Errorf("recipes are %q, want %q", b.Runs, recipes)
	}

	if s, _ := b.Manager.Status(App, "/vm/web"); len(s.Imports) != 1 || text(s.Imports[0].Vars) != "Db.port=2" {
		t.Errorf("the importer holds %v", s.Imports)
	}

	want(t, b, "ST ST ST")
}

// LC-63: after a failed stop the program may still run with its former values, so importers do not get the new ones.
func TestFailedStopKeepsTheValues(t *testing.T) {
	b, _ := startedWithValues(t)
	do(t, b, manager.SetGraph{Graph: valuesGraph("a", "2")})
	b.Recipe = func(r agent.Run) agent.Ended {
		if r.Op == lifecycle.Stop && r.View.Path == db {
			return agent.Ended{ExitCode: 2}
		}
		return agent.Ended{}
	}

	do(t, b, manager.Restart{Path: db})
	wantValues(t, b, "Db.port=1", true)
	b.Recipe = nil
	do(t, b, manager.Restart{Path: db})
	wantValues(t, b, "Db.port=2", false)
}

func TestValuesThatReturnNeedNoRestart(t *testing.T) {
	b, _ := startedWithValues(t)
	do(t, b, manager.SetValues{Path: db, Overrides: []model.Override{{Name: "port", Value: "2"}}})
	wantValues(t, b, "Db.port=1", true)
	do(t, b, manager.SetValues{Path: db})
	wantValues(t, b, "Db.port=1", false)
}

func TestRestartLeavesStoppedInstances(t *testing.T) {
	b, _ := startedWithValues(t)
	do(t, b, manager.StopAll{Path: schema})
	do(t, b, manager.Restart{Path: db})
	want(t, b, "ST ST S ST ST")
	for _, path := range []string{"/vm", "/nobody"} {
		if errs := b.Do(manager.Restart{Path: path}); errs == nil {
			t.Errorf("%s is restarted", path)
		}
	}
}

// An importer on the same machine loses a prefix that its exporter no longer has, while another one stays.
func TestOnePrefixLeaves(t *testing.T) {
	graph := func(facets string) *model.Graph {
		g := Graph("VM target", "Db < VM exports port=1 facets "+facets, "Web < VM imports Other.x?")
		return model.NewGraph(g.Components(), []*model.Facet{{Name: "Other", Exports: []model.Variable{{Name: "x"}}}})
	}

	b := New(&model.Application{Graph: graph("Other"), Instances: Tree("/vm VM", db+" Db", "/vm/web Web")})
	do(t, b, manager.DeployAndStart{})
	for _, c := range []struct {
		facets string
		holds  int
	}{{"", 0}, {"Other", 1}} {
		do(t, b, manager.SetGraph{Graph: graph(c.facets)})
		if s, _ := b.Manager.Status(App, "/vm/web"); len(s.Imports) != c.holds {
			t.Errorf("with %q it holds %v", c.facets, s.Imports)
		}
	}
}

// The former values are in both journals.
func TestFormerValuesSurviveCrashes(t *testing.T) {
	b, log := startedWithValues(t)
	do(t, b, manager.SetGraph{Graph: valuesGraph("a", "2")})

	data, err := manager.EncodeJournal(b.Manager.Journal())
	if err != nil {
		t.Fatal(err)
	}

	stored, err := manager.DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	if s, _ := manager.Restore(manager.Config{}, stored).Status(App, db); s.Outdated == "" {
		t.Error("the next manager takes the database for up to date")
	}

	if data, err = agent.EncodeJournal(b.Kill("/vm")); err != nil {
		t.Fatal(err)
	}

	journal, err := agent.DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	b.Boot(App, "/vm", "boot-1", journal)
	b.Settle()
	wantValues(t, b, "Db.port=1", true)
	if len(*log) > 0 {
		t.Errorf("recipes ran: %q", *log)
	}
}

// The manager knows what is outdated without the agent. Stop and start both wait for it (MG-62).
func TestRestartWaitsForItsAgent(t *testing.T) {
	b, log := startedWithValues(t)
	journal := b.Kill("/vm")
	b.Advance(20 * time.Second)
	do(t, b, manager.SetGraph{Graph: valuesGraph("a", "2")})
	do(t, b, manager.Restart{Path: db})
	if s, _ := b.Manager.Status(App, db); s.Outdated == "" || !s.Restarting {
		t.Errorf("without its agent: %+v", s)
	}

	b.Boot(App, "/vm", "boot-1", journal)
	b.Settle()
	wantValues(t, b, "Db.port=2", false)
	if !slices.Contains(*log, "stop db Db.port=1 VM.zone=a") {
		t.Errorf("recipes are %q", *log)
	}
}

// The journal of an older agent has models without KeepValues. They have the effect that they had.
func TestModelOfAnOlderManager(t *testing.T) {
	b, _ := startedWithValues(t)
	b.Do(manager.SetGraph{Graph: valuesGraph("a", "2")})
	for _, e := range b.Sent {
		if m, ok := e.Body.(*message.ModelSet); ok {
			m.KeepValues = false
		}
	}

	b.Settle()
	wantValues(t, b, "Db.port=2", true)
}
