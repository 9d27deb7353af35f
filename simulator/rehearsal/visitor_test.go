package rehearsal

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// tier is a component whose instances each have a machine.
type tier struct {
	name, graph, settings string
	count, version        int
	machine               string // more lines of its machines
	script                string // the name of one
}

const (
	restarts  = "run = serve\n"
	reloads   = restarts + "reload = HUP\n"
	listens   = "exports: ip, port = 80;\n"
	published = "data.machine.ports: 8080:80;"
)

// releaseOf returns the files of some tiers with a rollout file.
func releaseOf(t testing.TB, lines string, tiers ...tier) plan.Want {
	t.Helper()

	want := plan.Want{Start: true, Resume: true}
	files := fstest.MapFS{}
	write := func(name, text string) { files[name] = &fstest.MapFile{Data: []byte(text)} }
	var graph, instances, children string
	for _, c := range tiers {
		children += ", " + c.name
		graph += fmt.Sprintf("%s {\ninstaller: script;\n%s\n}\n", c.name, c.graph)

		for k := range c.count {
			instances += fmt.Sprintf("instance of VM {\nname: %s%d;\n%s\ninstance of %s {\nname: it;\n}\n}\n",
				strings.ToLower(c.name), k+1, c.machine, c.name)
		}

		texts := map[string]string{"recipe.properties": c.settings, "files/version": fmt.Sprint(c.version)}
		if c.script != "" {
			texts["scripts/"+c.script+".sh"] = "true"
		}

		r := manager.Recipe{Component: c.name}
		for _, name := range slices.Sorted(maps.Keys(texts)) {
			write("graph/"+c.name+"/"+name, texts[name])
			sum := fmt.Sprintf("%x", sha256.Sum256([]byte(texts[name])))
			r.Files = append(r.Files, message.File{Name: name, Mode: "0644", SHA256: sum})
		}

		want.Recipes = append(want.Recipes, r)
	}

	write("descriptor/application.properties", "name = a\nversion = 1.0\ndsl-id = roboconf-1.0\n"+
		"graph-entry-point = a.graph\ninstance-entry-point = a.instances")
	write("descriptor/application.rollout", lines)
	write("graph/a.graph", graph+"VM {\ninstaller: target;\nchildren:"+children[1:]+";\n}\n")
	write("instances/a.instances", instances)

	r := load.Dir(files, load.Options{}, nil)
	want.App = r.App
	if len(r.Problems) > 0 {
		t.Fatal(r.Problems)
	}

	return want
}

func TestWhatTheVisitorSees(t *testing.T) {
	type shop struct{ front, web, db, job, admin tier }

	const none, outage = "no interruption", `unavailable for about \d+ s, because `
	same := func(*shop) {}
	newWeb := func(s *shop) { s.web.version++ }
	newAdmin := func(s *shop) { s.admin.version++ }
	for name, c := range map[string]struct {
		before, change func(*shop)
		sees           string
	}{
		"drained in turn":    {same, newWeb, none},
		"a job":              {same, func(s *shop) { s.job.version++ }, none},
		"the only database":  {same, func(s *shop) { s.db.version++ }, outage + "DB restarts"},
		"the entry":          {same, func(s *shop) { s.front.version++ }, outage + "Front restarts"},
		"no backend is left": {same, func(s *shop) { s.web.count = 0 }, "unavailable afterwards, because Web stops"},
		"not published":      {same, newAdmin, "effect unknown, because requests may need .*"},
		"outermost": {
			func(s *shop) { s.front.machine = "" }, newAdmin, "some requests fail .* Admin restarts",
		},
		"a cluster": {
			func(s *shop) {
				s.db.settings += "replication = synchronous\nfailover.time = 22s\nswitchover.time = 5s"
				s.db.count = 3
			},
			func(s *shop) { s.db.version++ }, outage + "DB switches over to a standby",
		},
		"no reload": {func(s *shop) { s.front.settings = restarts }, newWeb, outage + "Front restarts"},
		"no update script": {
			func(s *shop) {
				s.web.settings = ""
				s.web.script = "start"
				s.db.count = 2
			},
			func(s *shop) { s.db.version++ }, ".* because DB restarts",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := shop{
				tier{name: "Front", graph: listens + "imports: Web.* (optional);", settings: reloads, count: 1},
				tier{
					name:     "Web",
					graph:    listens + "exports: weight = 1;\nimports: DB.*, Job.*;",
					settings: reloads,
					count:    2,
				},
				tier{name: "DB", graph: listens, settings: restarts, count: 1},
				tier{name: "Job", graph: "exports: ip;", settings: "job = true", count: 1},
				tier{name: "Admin", graph: listens + "imports: DB.*;", settings: restarts, count: 1},
			}

			s.front.machine = published

			files := func(edit func(*shop)) plan.Want {
				edit(&s)
				return releaseOf(t, "roll Admin by 1", s.front, s.web, s.db, s.job, s.admin)
			}

			old := files(c.before)
			scene := Between(old.App, simulator.Options{Seed: 1, Recipes: old.Recipes}, files(c.change))
			if r := simulate(scene); !regexp.MustCompile("^" + c.sees + "$").MatchString(fmt.Sprint(r.Visitor)) {
				t.Errorf("it sees %q, not %q\n%s", r.Visitor, c.sees, scene.Plan)
			}
		})
	}
}

// The push of a story replaces the machine of an image as a deployment does: beside a temporary copy, if one can run.
func TestPushOfAnImage(t *testing.T) {
	for _, c := range []struct {
		settings, machine string
		interrupted       bool
	}{
		{"", "", false},
		{"volumes = files:/data:ro", "", false},
		{"volumes = files:/data", "", true},
		{"", "data.machine.volumes: files:/data;", true},
	} {
		files := releaseOf(t, "",
			tier{name: "Front", graph: listens + "imports: Web.*;", settings: reloads, machine: published, count: 1},
			tier{name: "Web", graph: listens, settings: "image = web\n" + c.settings, machine: c.machine, count: 1})
		w := simulator.New(files.App, simulator.Options{Seed: 1, Recipes: files.Recipes})
		w.Do(manager.DeployAndStart{})
		w.Settle(time.Hour)
		guest := w.Visit()

		if err := w.Apply(scenario.Push{Component: "Web"}); err != nil || !w.Settle(2*time.Hour) {
			t.Fatalf("%+v does not end: %v", c, err)
		}

		if got := guest.Result(); got.Interrupted != c.interrupted {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestATemporaryReplicaServesAnImageThatImportsIt(t *testing.T) {
	files := func() plan.Want {
		return releaseOf(t, "",
			tier{
				name: "Front", graph: listens + "imports: Web.ip, Worker.ip;", machine: published, count: 1,
				settings: "image = nginx\nstart-after = Web, Worker",
			},
			tier{name: "Web", graph: listens, settings: "image = web", count: 1},
			tier{name: "Worker", graph: "exports: ip;\nimports: Web.ip;", settings: "image = web\nstart-after = Web", count: 1})
	}

	old, next := files(), files()
	next.Replace = map[string]plan.Replacement{"/web1": {Reason: "its image"}, "/worker1": {Reason: "its image"}}
	next.Overlap = map[string]plan.Overlap{"/web1": plan.OverlapServing, "/worker1": plan.OverlapServing}

	scene := Between(old.App, simulator.Options{Seed: 1, Recipes: old.Recipes}, next)
	scene.ReadyCallers = []string{"Front", "Worker"}

	if r := simulate(scene); !r.Visitor.Unnoticed() {
		t.Errorf("the visitor sees %+v\n%s", *r.Visitor, scene.Plan)
	}
}

// Agents of an earlier release restart all importers at once, so their plan must not promise otherwise.
func TestVisitorWithEarlierAgents(t *testing.T) {
	files := func(version int) plan.Want {
		return releaseOf(t, "", tier{name: "Front", graph: listens + "imports: Web.*;", settings: reloads, count: 1},
			tier{name: "Web", graph: listens + "imports: DB.*;", settings: restarts, count: 2},
			tier{name: "DB", graph: listens, settings: restarts, count: 2, version: version})
	}

	for _, earlier := range []bool{false, true} {
		old := files(1)
		r := simulate(Between(old.App, simulator.Options{
			Seed:          1,
			Recipes:       old.Recipes,
			EarlierAgents: earlier,
		}, files(2)))

		if r.Visitor.Interrupted != earlier || r.Started != r.Of {
			t.Errorf("earlier agents: %v; it sees %q, and %d of %d start", earlier, r.Visitor, r.Started, r.Of)
		}
	}
}

func TestNoPromiseWithoutAPort(t *testing.T) {
	if r := simulate(release(t, "", "Web")); r.Visitor != nil {
		t.Error(r.Visitor)
	}
}

// Wherever a simulation is abandoned, it ends at once and promises nothing that it has not seen.
func TestAbandonedSimulation(t *testing.T) {
	files := func(version int) plan.Want {
		return releaseOf(t, "roll DB by 1", tier{
			name:     "Web",
			graph:    listens + "imports: DB.*;",
			settings: reloads,
			count:    3,
		},
			tier{name: "DB", graph: listens, settings: restarts, count: 3, version: version})
	}

	old := files(1)
	for budget, planned := 0, false; ; budget++ {
		left := budget
		o := simulator.Options{Recipes: old.Recipes, Abandon: func() bool {
			left--
			return left < 0
		}}

		s := Between(old.App, o, files(2))
		if s.Abandoned {
			continue
		}

		s.Enough = func() bool { return left < 0 }

		r := Rehearse(s)
		if r.Abandoned != (r.Visitor == nil) || left < -2 || r.Unsafe != nil || (!planned && !r.Abandoned) {
			t.Fatalf("%d of %d are left: %+v", left, budget, r)
		}

		planned = true

		if !r.Abandoned {
			return
		}
	}
}

func TestCallsWithoutImports(t *testing.T) {
	const names = "env.DATABASE_URL = postgres://store/shop\n"
	for _, c := range []struct{ env, name, image, sees string }{
		{names, "DB", "postgres", `unavailable for about \d+ s, because DB restarts`},
		{"", "DB", "postgres", "effect unknown"},
		{"", "Worker", "shop", "no interruption"},
	} {
		files := func(version int) plan.Want {
			return releaseOf(t, "", tier{name: "Web", settings: "image = shop\nports = 80:80\n" + c.env, count: 1},
				tier{name: c.name, settings: fmt.Sprintf("aliases = store\nimage = %s:%d", c.image, version), count: 1})
		}

		old := files(1)
		next := files(2)
		next.Replace = map[string]plan.Replacement{"/" + strings.ToLower(c.name) + "1": {}}

		r := simulate(Between(old.App, simulator.Options{Seed: 1, Recipes: old.Recipes}, next))
		if !regexp.MustCompile(c.sees).MatchString(fmt.Sprint(r.Visitor)) || r.Violations != nil || r.Started != r.Of {
			t.Errorf("%+v: %s\n%s", c, r.Visitor, r.scene.Plan)
		}
	}
}

// A new replica may import a standby first. Its load balancer then holds the calls until it knows the primary.
func TestAPushDoesNotDisturbACluster(t *testing.T) {
	files := releaseOf(t, "",
		tier{name: "Front", graph: listens + "imports: Web.*;", settings: reloads, machine: published, count: 1},
		tier{name: "Web", graph: listens + "imports: DB.*;", settings: "image = web\n", count: 2},
		tier{
			name:     "DB",
			graph:    "exports: ip, port = 80, load_balancing = tcp, primary_check = http://$(ip)/primary;",
			settings: restarts + "replication = synchronous\nfailover.time = 22s",
			count:    3,
		})

	for seed := range uint64(8) {
		w := simulator.New(files.App, simulator.Options{Seed: seed, Recipes: files.Recipes})
		w.Do(manager.DeployAndStart{})
		w.Settle(time.Hour)
		guest := w.Visit()

		if err := w.Apply(scenario.Push{Component: "Web"}); err != nil || !w.Settle(2*time.Hour) {
			t.Fatalf("the push does not end with seed %d: %v", seed, err)
		}

		if got := guest.Result(); got.Interrupted {
			t.Errorf("seed %d: %s", seed, got)
		}
	}
}
