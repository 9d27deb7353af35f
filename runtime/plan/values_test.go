package plan_test

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// shopFiles are a graph and, after the dashes, instances.
const shopFiles = `
facet secure { exports: tls = off; }
Base { installer: script; exports: user = a; }
VM { installer: target; children: Db, Web; exports: zone = a; }
Web { installer: script; exports: ip, page = a; imports: Db.* (optional); }
Db { extends: Base; facets: secure; children: Schema; exports: ip, port = 1, size = 5, random[port] admin; }
Schema { installer: script; exports: tables = 1; }
---
instance of VM { name: front; instance of Web { name: web; } }
instance of VM { name: back; instance of Db { name: db; size: 9; instance of Schema { name: schema; } } }
`

// shop returns the application of shopFiles with some text replaced.
func shop(t *testing.T, change ...string) *model.Application {
	t.Helper()

	text := strings.NewReplacer(change...).Replace(shopFiles)
	graph, instances, _ := strings.Cut(strings.NewReplacer("; ", ";\n", "{ ", "{\n", "} ", "}\n").Replace(text), "---")
	const descriptor = "graph-entry-point = a.graph\ninstance-entry-point = a.instances\n"
	r := load.Dir(fstest.MapFS{
		"descriptor/application.properties": {Data: []byte(descriptor)},
		"graph/a.graph":                     {Data: []byte(graph)},
		"instances/a.instances":             {Data: []byte(instances)},
	}, load.Options{}, nil)
	if !r.HasGraph || len(r.App.Instances) == 0 {
		t.Fatal(r.Problems)
	}

	return r.App
}

func started(app *model.Application) *fsmtest.Harness {
	b := fsmtest.New(app)
	b.Do(manager.DeployAndStart{})
	settle(b)
	return b
}

// outline returns the kinds and paths of the steps.
func outline(p plan.Plan) string {
	var steps []string
	for _, s := range p.Steps {
		steps = append(steps, strings.TrimSpace(s.Kind.String()+" "+s.Path))
	}
	return strings.Join(steps, "; ")
}

// Plans compare the values that an instance ends up with, wherever they are written.
func TestValuesWhereverTheyAreWritten(t *testing.T) {
	const (
		restart = "change graph; restart /back/db"
		replace = "undeploy /back/db; remove instance /back/db; add instance /back/db; start /back/db"
	)

	for _, c := range []struct {
		name   string
		change []string
		want   string
	}{
		{"a default", []string{"port = 1", "port = 2"}, restart},
		{"an inherited one", []string{"user = a", "user = b"}, restart},
		{"of a facet", []string{"tls = off", "tls = on"}, restart},
		{"a facet leaves", []string{"facets: secure; ", ""}, restart},
		{"a new variable", []string{"port = 1", "port = 1, more = x"}, restart},
		{"a variable leaves", []string{"port = 1, ", ""}, restart},
		{"with its override", []string{"size = 5, ", "", "size: 9; ", ""}, "change values /back/db; " + restart},
		{"a port becomes random", []string{"port = 1", "random[port] port"}, restart},
		{
			"a port is no longer random",
			[]string{"random[port] admin", "admin = 7"},
			"change values /back/db; " + restart,
		},
		{"of a child", []string{"tables = 1", "tables = 2"}, "change graph; restart /back/db/schema"},
		{"of a parent and its child", []string{"tables = 1", "tables = 2", "port = 1", "port = 2"}, restart},
		{
			"of an importer too",
			[]string{"page = a", "page = b", "port = 1", "port = 2"},
			restart + "; restart /front/web",
		},
		{"of a machine", []string{"zone = a", "zone = b"}, restart + "; restart /front/web"},
		{"a default that is overridden", []string{"size = 5", "size = 6"}, "change graph"},
		{"the default of an address", []string{"ip, port", "ip = x, port"}, "change graph"},
		{
			"an override moves",
			[]string{"size = 5", "size = 9", "size: 9; ", ""},
			"change values /back/db; change graph",
		},
		{"an override repeats the default", []string{"size: 9;", "size: 9; port: 1;"}, "change values /back/db"},
		{"an override gets its full name", []string{"size: 9", "Db.size: 9"}, "change values /back/db"},
		{"an override", []string{"size: 9", "size: 8"}, replace},
		{
			"a random port is fixed",
			[]string{"size: 9;", "size: 9; admin: 7000;"},
			"change values /back/db; restart /back/db",
		},
		{
			"a new importer of a new variable",
			[]string{"port = 1", "port = 1, more = x", "name: front;", "name: front; instance of Web { name: more; }"},
			restart + "; add instance /front/more; start /front/more",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := started(shop(t))
			w := plan.Want{App: shop(t, c.change...), Start: true, Resume: true}
			p := plan.Make(w, have(b, nil))
			if got := outline(p); got != c.want || (p.Destroys() > 0) != strings.Contains(got, "start /") {
				t.Fatalf("the plan is\n%s\nwant %s", p, c.want)
			}

			apply(t, b, p)
			if left := plan.Make(w, have(b, nil)); !left.Empty() {
				t.Errorf("after\n%s\nthere is still\n%s", p, left)
			}
		})
	}
}

// A plan that was interrupted after the change of the graph leaves a restart to the next one, and none to the way back.
func TestInterruptedChangeOfValues(t *testing.T) {
	b := started(shop(t))
	now := shop(t, "port = 1", "port = 2")
	b.Do(manager.SetGraph{Graph: now.Graph})

	const want = "1 restart /back/db with new values it still runs with previous values"
	if p := plan.Make(plan.Want{App: now}, have(b, nil)); words(p.String()) != want {
		t.Errorf("the next plan is\n%s", p)
	}

	if p := plan.Make(plan.Want{App: shop(t)}, have(b, nil)); outline(p) != "change graph" {
		t.Errorf("the way back is\n%s", p)
	}
}

// A stopped instance gets new values by its next start. A copy of a rule is restarted like its original.
func TestValuesOfStoppedInstancesAndCopies(t *testing.T) {
	b := started(shop(t))
	b.Do(manager.Replicate{Path: "/back", Name: "copy"})
	b.Do(manager.DeployAndStart{Path: "/copy"})
	b.Do(manager.StopAll{Path: "/back"})
	settle(b)

	p := plan.Make(plan.Want{App: shop(t, "port = 1", "port = 2")}, have(b, shop(t).Instances))
	if outline(p) != "change graph; restart /copy/db" {
		t.Errorf("the plan is\n%s", p)
	}
}

// An agent takes the new model after the requests that it already has.
func TestValuesChangeDuringTheFirstStart(t *testing.T) {
	b := fsmtest.New(shop(t))
	b.Hold = true
	b.Do(manager.DeployAndStart{})
	settle(b)

	w := plan.Want{App: shop(t, "tables = 1", "tables = 2")}
	for _, s := range plan.Make(w, have(b, nil)).Steps {
		b.Do(s.Op)
	}

	b.Hold = false
	b.End("/back", agent.Ended{})
	b.End("/front", agent.Ended{})
	settle(b)
	w.Resume = true

	if left := plan.Make(w, have(b, nil)); !left.Empty() {
		t.Errorf("there is still\n%s", left)
	}
}

// Restarts go in waves. An instance that the new values broke holds up the others, also in the next plan.
func TestRestartsStopAtTheFirstFailure(t *testing.T) {
	const name, many = "name: front;", "name: front; count: 8;"
	b := started(shop(t, name, many))
	w := plan.Want{App: shop(t, name, many, "page = a", "page = b"), Resume: true}
	b.Recipe = func(r agent.Run) agent.Ended {
		if r.Op == lifecycle.Start {
			return agent.Ended{ExitCode: 1}
		}
		return agent.Ended{}
	}

	for range 2 {
		p := plan.Make(w, have(b, nil))
		b.Do(p.Rollout())
		b.Advance(time.Hour) // all tries
		if got := strings.Count(b.States(), "web DEPLOYED_STARTED"); got != 6 {
			t.Fatalf("%d of 8 run after\n%s", got, p)
		}
	}
}

// Restarts for recipes are steps: they stop something, and are part of the digest. Probes need none.
func TestRestartsForRecipes(t *testing.T) {
	h := have(started(shop(t)), nil)
	w := plan.Want{App: shop(t), Recipes: files("Db/start.sh=a", "Schema/start.sh=a", "Web/Web.measures=a")}
	without := plan.Make(w, h)
	w.Restart = true

	p := plan.Make(w, h)
	want := `1           change recipes of Db, Schema, Web files changed
2  after 1  update files /front/web Web.measures changed: its probes change, without a restart
3  after 1  restart /back/db with new recipes start.sh changed`
	if words(p.String()) != words(want) || p.Destroys() != 1 || p.Unchanged != 3 || p.Digest() == without.Digest() {
		t.Errorf("the plan is\n%s\nit stops %d and leaves %d", p, p.Destroys(), p.Unchanged)
	}
}

// The copy that a lower count leaves keeps its name: also for the next manager, and after it was replaced.
func TestOneCopyIsLeft(t *testing.T) {
	const name = "name: web;"
	const replace = "undeploy /front/web1; remove instance /front/web1; add instance /front/web1; start /front/web1"
	b := started(shop(t, name, name+" count: 2;"))
	for _, c := range []struct{ text, want string }{
		{name, "undeploy /front/web2; remove instance /front/web2"},
		{name + " page: b;", replace},
		{name + " page: b;", ""},
	} {
		w := plan.Want{App: shop(t, name, c.text), Start: true}
		h := have(b, nil)

		data, err := manager.EncodeJournal(b.Manager.Journal())
		if err != nil {
			t.Fatal(err)
		}

		stored, err := manager.DecodeJournal(data)
		if err != nil {
			t.Fatal(err)
		}

		h.Instances = manager.Restore(manager.Config{}, stored).Instances(fsmtest.App)

		p := plan.Make(w, h)
		if outline(p) != c.want {
			t.Fatalf("the plan is\n%s\nwant %s", p, c.want)
		}

		apply(t, b, p)
	}
}
