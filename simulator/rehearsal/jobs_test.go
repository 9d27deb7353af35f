package rehearsal

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/external"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/whatif"
)

const job, worker, web, binding = "/work/release", "/work/worker", "/web/web", "/db/server/shop"

// shop returns an application as the package app makes it: processes that wait for a job, all with one database.
// version is a value of the job. servers are the instances of the databases.
func shop(version string, servers ...string) *model.Application {
	g := fsmtest.Graph(
		"VM target", "Server < VM exports port=5432",
		"Database < Server exports ip port=$(ANCESTOR_Server_port) url=postgres://$(ip):$(port)/$(ROBOCONF_INSTANCE_NAME)",
		"Release < VM exports version="+version+" imports Database.url",
		"Web < VM imports Database.url Release.version", "Other < VM",
	)

	processes := []string{"/work VM", job + " Release", worker + " Web", "/web VM", web + " Web"}
	return &model.Application{
		Descriptor: model.Descriptor{Name: "shop"},
		Graph:      g.WithPolicies(map[string]model.Policy{"Release": {Job: true, KeepLost: true}}),
		Instances:  fsmtest.Tree(slices.Concat(processes, servers)...), Rollout: true,
		Scripts: []model.Script{
			{Name: "rules.autonomic/repair.drl", Text: "rule \"repair\"\nwhen\n@machine-dead\nthen\n@repair\nend\n"},
		},
	}
}

func database(machine, consumers string) []string {
	return []string{machine + " VM", machine + "/server Server", machine + "/server/shop Database for=" + consumers}
}

func startedShop(t *testing.T, app *model.Application) *simulator.World {
	t.Helper()
	w := simulator.New(app, simulator.Options{Seed: 1, Wire: true})
	play(t, w, "deploy all\nsettle\nexpect "+web+" started")
	return w
}

func play(t *testing.T, w *simulator.World, text string) {
	t.Helper()

	story, err := scenario.Parse("test", text)
	if err != nil {
		t.Fatal(err)
	}

	if r := w.Tell(story); len(r.Failed)+len(r.Broken) > 0 {
		t.Fatalf("%v %v", r.Failed, r.Broken)
	}
}

// interruption is a fault during a step. The zero value is none.
type interruption struct {
	step  api.RehearsedStep
	fault api.TrialFault
}

// perform executes a plan to its end.
func perform(w World, p plan.Plan, i interruption) {
	x := startExecution(w, p)
	if n := i.step.Number; n > 0 && n <= len(p.Steps) && x.runUntilStep(n) {
		trial{step: p.Steps[n-1], fault: i.fault}.injectFault(x, time.Duration(i.step.Lasts))
	}
	x.runToEnd()
}

// push applies a model, which must break no property. It returns the changes of state, such as "STARTING /web/web".
func push(t *testing.T, w *simulator.World, app *model.Application, during interruption) (changes []string) {
	t.Helper()

	from := w.Trace().Len()
	p := planFor(w, app)
	perform(w, p, during)
	for _, b := range slices.Concat(w.Broken(), w.System().AtRest()) {
		t.Fatalf("%s, after\n%s", b, p)
	}

	for e := range w.Trace().Since(from) {
		if e.Kind == trace.State {
			changes = append(changes, e.To+" "+e.Path)
		}
	}

	return changes
}

// held returns the imports of an instance as "PATH VALUE".
func held(w *simulator.World, path string) string {
	var list []string
	for _, s := range w.Statuses() {
		for _, i := range s.Imports {
			if s.Path == path {
				list = append(list, i.Path+" "+i.Vars[0].Value.Text)
			}
		}
	}

	return strings.Join(list, ", ")
}

// LC-174.
func TestUpgradeOfAJobStopsNoImporter(t *testing.T) {
	db := database("/db", "Release,Web")
	for _, f := range []api.TrialFault{"", api.NetworkFault, api.AgentFault, api.ManagerFault} {
		w := startedShop(t, shop("1", db...))
		next := shop("2", db...)
		during := interruption{}
		if f != "" {
			during = interruption{
				api.RehearsedStep{Number: len(planFor(w, next).Steps), Lasts: api.Span(time.Minute)}, f,
			}
		}

		changes := push(t, w, next, during)
		if slices.Contains(changes, "STOPPING "+web) || slices.Contains(changes, "STOPPING "+worker) ||
			!strings.HasSuffix(held(w, web), job+" 2") || !planFor(w, next).Empty() {
			t.Errorf("%q: the web process holds %s after %q", f, held(w, web), changes)
		}
	}
}

// LC-174: after a failed run, importers keep what the last good one published, until a user stops the job.
func TestFailedJobKeepsItsExports(t *testing.T) {
	db := database("/db", "Release,Web")
	w := startedShop(t, shop("1", db...))
	play(t, w, "fail start "+job+" 1")
	push(t, w, shop("2", db...), interruption{})
	if r := w.Rollout(); r.State != manager.RolloutPaused {
		t.Fatalf("the rollout is %+v", r)
	}

	play(t, w, "kill /work\nrun 1m\nheal\nsettle\nundeploy /web\nsettle\ndeploy all /web\nsettle\nexpect "+
		web+" started")
	if !strings.HasSuffix(held(w, web), job+" 1") || w.Runs(worker, lifecycle.Stop) > 0 {
		t.Errorf("a new web process holds %s; the worker stopped %d times",
			held(w, web), w.Runs(worker, lifecycle.Stop))
	}

	play(t, w, "stop "+job+"\nsettle\nexpect "+web+" unresolved")
	push(t, w, shop("2", db...), interruption{})
	if !strings.HasSuffix(held(w, web), job+" 2") {
		t.Errorf("at last it holds %s", held(w, web))
	}
}

// LC-175: the job runs once with the new binding, and the processes start once, after it.
func TestJobRunsAgainWithAnotherBinding(t *testing.T) {
	const all = "Release,Web"
	first := database("/db", all)
	second := database("/db2", all)
	bound := func(url string) *model.Application {
		app, _, err := external.Bind(shop("1", first...), map[string]string{binding: url})
		if err != nil {
			t.Fatal(err)
		}
		return app
	}

	for name, c := range map[string]struct {
		from, to *model.Application
		source   string
	}{
		"the server stays":    {shop("1", first...), shop("1", slices.Concat(first[:2], second)...), "/db2/"},
		"the server leaves":   {shop("1", first...), shop("1", second...), "/db2/"},
		"the job changes too": {shop("1", first...), shop("2", second...), "/db2/"},
		"on the same server": {
			shop("1", first...), shop("1", first[0], first[1], "/db/server/b Database for="+all), "/db/server/b",
		},
		"others keep it": {
			shop("1", first...), shop("1", slices.Concat(database("/db", "Other"), second)...), "/db2/",
		},
		"to a service outside": {shop("1", first...), bound("postgres://a.example/shop"), "/work/shop-at-a-example"},
		"to another host": {
			bound("postgres://a.example/shop"), bound("postgres://b.example/shop"), "/work/shop-at-b-example",
		},
		"back from outside": {bound("postgres://a.example/shop"), shop("1", first...), binding},
		"to one that runs": {
			shop("1", slices.Concat(first, database("/db2", "Other"))...),
			shop("1", slices.Concat(database("/db", "Other"), second)...), "/db2/",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := startedShop(t, c.from)
			p := planFor(w, c.to)
			changes := push(t, w, c.to, interruption{})
			ran := slices.Index(changes, "DEPLOYED_STARTED "+job)
			for _, path := range []string{job, web, worker} {
				if w.Runs(path, lifecycle.Start) != 2 || w.Runs(path, lifecycle.Update) != 0 ||
					(path != job && slices.Index(changes, "STARTING "+path) < ran) {
					t.Fatalf("%s did not start once, in its turn: %q\n%s", path, changes, p)
				}
			}

			if !strings.HasPrefix(held(w, job), c.source) ||
				w.Rollout().State != manager.RolloutDone || !planFor(w, c.to).Empty() {
				t.Errorf("the job holds %s, the rollout is %+v\n%s", held(w, job), w.Rollout(), p)
			}

			for cut := range p.Steps { // later plans complete one that was interrupted
				w := startedShop(t, c.from)
				part := plan.Plan{Steps: p.Steps[:cut+1]}
				perform(w, part, interruption{})
				push(t, w, c.to, interruption{})
				push(t, w, c.to, interruption{}) // what was renamed while it was not deployed starts only now
				play(t, w, "expect "+web+" started")
				if w.Runs(job, lifecycle.Start) != 2 {
					t.Errorf("after step %d the job has run %d times\n%s", cut+1, w.Runs(job, lifecycle.Start), p)
				}
			}
		})
	}
}

// A binding starts again with its server on a new machine. The job does not run again, because the data are the same.
func TestBindingFollowsItsServerToANewMachine(t *testing.T) {
	w := startedShop(t, withVolume(shop("1", database("/db", "Release,Web")...)))
	before := held(w, web)
	play(t, w, "accept rules\ncrash /db\nrun 15m\nexpect "+binding+" started\nexpect "+web+" started")
	w.Settle(w.Now() + whatif.Longest)
	if held(w, web) == before || w.Runs(binding, lifecycle.Start) != 2 || w.Runs(job, lifecycle.Start) != 1 {
		t.Errorf("the web process holds %s; the job has run %d times", held(w, web), w.Runs(job, lifecycle.Start))
	}
}

// MOD-119: a plan warns of the data of a server, but not of those of a stand-in.
func TestStandInHasNoDataToLose(t *testing.T) {
	own := shop("1", database("/db", "Release,Web")...)
	outside, _, err := external.Bind(own, map[string]string{binding: "postgres://a.example/shop"})
	if err != nil {
		t.Fatal(err)
	}

	for want, apps := range [][2]*model.Application{{outside, own}, {own, outside}} {
		fresh := func() World { return startedShop(t, apps[0]) }
		p := planFor(startedShop(t, apps[0]), apps[1])
		r := Rehearse(Scene{Fresh: fresh, Plan: p, Old: apps[0], New: apps[1], Enough: func() bool { return true }})
		if len(r.Losses) != want {
			t.Errorf("the losses are %v, of\n%s", r.Losses, p)
		}
	}
}

func TestReplacedImageHasNoDataToLose(t *testing.T) {
	for want, policy := range []model.Policy{{Run: model.RunImage, Image: true}, {}} {
		app := shop("1", database("/db", "Release,Web")...)
		app.Graph = app.Graph.WithPolicies(map[string]model.Policy{"Release": {Job: true}, "Web": policy})

		w := startedShop(t, app)
		p := plan.Make(plan.Want{
			App:     app,
			Start:   true,
			Replace: map[string]plan.Replacement{"/web": {Reason: "it changed"}},
		},
			plan.Have{Descriptor: app.Descriptor, Graph: w.Graph(), Instances: w.Instances(), Statuses: w.Statuses()})

		fresh := func() World { return startedShop(t, app) }
		r := Rehearse(Scene{Fresh: fresh, Plan: p, Old: app, New: app, Enough: func() bool { return true }})
		if len(p.Machines) != 1 || len(r.Losses) != want {
			t.Errorf("the losses are %v, of\n%s", r.Losses, p)
		}
	}
}

func TestAPlanKeepsAJobOfACommandUntilItEnds(t *testing.T) {
	const task = "/work/task"
	app := shop("1", database("/db", "Release,Web")...)

	w := startedShop(t, app)
	play(t, w, "add "+task+" as Release\ndeploy all "+task+"\nrun 100ms\nexpect "+task+" deploying")
	if p := planFor(w, app); !slices.Equal(p.Kept, []string{task}) || len(p.Steps) > 0 {
		t.Errorf("while the job runs:\n%s", p)
	}

	play(t, w, "settle")
	if p := planFor(w, app); len(p.Kept) > 0 || len(p.Steps) != 2 {
		t.Errorf("after its end:\n%s", p)
	}
}
