package rehearsal

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/trace"
)

func withVolume(app *model.Application) *model.Application {
	model.Find(app.Instances, "/db").Data = map[string]string{model.DockerVolumes: "data:/srv"}
	return app
}

// form is a way to run the shop: from its source, or as an image whose changes replace the machine of the job.
type form struct{ image bool }

func eachForm(t *testing.T, test func(*testing.T, form)) {
	t.Run("source", func(t *testing.T) { test(t, form{}) })
	t.Run("image", func(t *testing.T) { test(t, form{image: true}) })
}

func (f form) release(version, server string) *model.Application {
	app := shop(version, database(server, "Release,Web")...)
	work := model.Find(app.Instances, "/work")
	work.Children = work.Children[:1]
	app.Graph = app.Graph.WithPolicies(map[string]model.Policy{
		"Release": {Job: true, Image: f.image, KeepLost: !f.image}, "Web": {Image: f.image, KeepRunning: !f.image},
	})

	return app
}

func (f form) plan(w *simulator.World, version string, want plan.Want) plan.Plan {
	want.App = f.release(version, "/db")
	want.Start = true
	want.Resume = true
	want.Restart = true

	if f.image {
		want.Replace = map[string]plan.Replacement{"/work": {Reason: "its image changed"}}
	}

	return plan.Make(want, haveOf(w, want.App, nil))
}

func expectRuns(t *testing.T, w *simulator.World, runs int, version string) {
	t.Helper()
	play(t, w, "settle\nexpect "+web+" started")
	if got := w.Runs(job, lifecycle.Start); got != runs || !strings.HasSuffix(held(w, web), job+" "+version) {
		t.Fatalf("the job has run %d times, not %d; the web process holds %s\n%+v",
			got, runs, held(w, web), w.Rollout())
	}
}

// LC-177.
func TestWayBackRunsNoJob(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		for _, atOnce := range []bool{true, false} {
			for _, before := range []string{"settle", "fail start " + job + " 1"} {
				w := startedShop(t, f.release("1", "/db"))
				play(t, w, before)
				perform(w, f.plan(w, "2", plan.Want{}), interruption{})
				w.RestartManager()
				play(t, w, "run 2m")
				perform(w, f.plan(w, "1", plan.Want{Back: true, AtOnce: atOnce}), interruption{})
				expectRuns(t, w, 2, "1")
				if p := planFor(w, f.release("1", "/db")); !p.Empty() || w.Rollout().State != manager.RolloutDone {
					t.Fatalf("%+v leaves\n%s", w.Rollout(), p)
				}

				play(t, w, "accept rules\ncrash /work\nrun 15m\nexpect "+job+" started")
				expectRuns(t, w, 2, "1")
				w.Do(manager.Restart{Path: job})
				expectRuns(t, w, 3, "1")
				perform(w, f.plan(w, "2", plan.Want{}), interruption{})
				expectRuns(t, w, 4, "2")
			}
		}
	})
}

// LC-176.
func TestProcessesStartAfterAFailedMigration(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		w := startedShop(t, f.release("1", "/db"))
		play(t, w, "fail start "+job+" 9")
		perform(w, f.plan(w, "2", plan.Want{}), interruption{})

		for _, trouble := range []string{
			"crash /work\ncrash /web\ncrash /db\nrun 20s\nheal\nfail start " + job + " 9\nrun 5m", "undeploy /work",
			"undeploy /web\nsettle\ndeploy all /web",
		} {
			play(t, w, trouble)
			expectRuns(t, w, w.Runs(job, lifecycle.Start), "1")
		}

		w.Do(manager.Add{Instance: &model.Instance{
			Name: "next", Component: "VM", Data: map[string]string{model.DockerImageID: "2"},
			Children: []*model.Instance{{Name: "web", Component: "Web"}},
		}})

		play(t, w, "deploy all /next\nsettle\nexpect /next/web unresolved")
	})
}

// LC-176.
func TestImportersOutlastTheMachineOfAJob(t *testing.T) {
	for _, trouble := range []string{"stop all /work", "destroy /work", "accept rules\ncrash /work"} {
		w := startedShop(t, shop("1", database("/db", "Release,Web")...))
		play(t, w, trouble+"\nrun 15m\nexpect "+web+" started")
		if w.Runs(web, lifecycle.Stop) > 0 {
			t.Errorf("%q stops the web process", trouble)
		}
	}
}

// LC-176: a job may write files for the importers beside it.
func TestImportersWaitForAJobThatStartsWithThem(t *testing.T) {
	for importer, stop := range map[string]string{worker: "undeploy /work", web: "stop all"} {
		w := startedShop(t, shop("1", database("/db", "Release,Web")...))
		play(t, w, stop+"\nsettle\nfail start "+job+" 9\ndeploy all\nsettle\nexpect "+importer+" unresolved")
	}
}

// LC-178.
func TestSaveWaitsForAJob(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		w := startedShop(t, f.release("1", "/db"))
		from := w.Trace().Len()
		w.Do(f.plan(w, "2", plan.Want{Live: true}).Rollout())

		for w.Runs(job, lifecycle.Start) < 2 && w.Step() {
			continue
		}

		play(t, w, "run 200ms\nexpect "+job+" starting")
		perform(w, f.plan(w, "3", plan.Want{Live: true}), interruption{})
		expectRuns(t, w, 3, "3")
		for e := range w.Trace().Since(from) {
			if e.Kind == trace.State && e.Path == job && e.From == "STARTING" && e.To != "DEPLOYED_STARTED" {
				t.Errorf("the job is interrupted: %+v", e)
			}
		}
	})
}

// LC-175, LC-179: also after a way back, and before a process that keeps running gets that database.
func TestNewDatabaseRunsTheJob(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		for name, change := range map[string]func(*simulator.World){
			"empty": func(w *simulator.World) {
				play(t, w, "undeploy /db\nsettle")
				w.Do(manager.DeployAndStart{Path: "/db"})
			},
			"another": func(w *simulator.World) { w.Do(planFor(w, f.release("1", "/db2")).Rollout()) },
		} {
			w := startedShop(t, f.release("1", "/db"))
			perform(w, f.plan(w, "2", plan.Want{}), interruption{})
			perform(w, f.plan(w, "1", plan.Want{Back: true, AtOnce: true}), interruption{})
			uses := func() int { return w.Runs(web, lifecycle.Start) + w.Runs(web, lifecycle.Update) }
			done := func(s manager.Status) bool { return s.Path == job && s.State == lifecycle.DeployedStarted }

			before := uses()
			end := w.Now() + 10*faultDuration
			for change(w); uses() == before && w.Now() < end && w.Step(); {
				continue
			}

			play(t, w, "run 100ms")
			if uses() == before || w.Runs(job, lifecycle.Start) != 3 || !slices.ContainsFunc(w.Statuses(), done) {
				t.Errorf("%s: the web process holds %s after %d runs", name, held(w, web), w.Runs(job, lifecycle.Start))
			}

			expectRuns(t, w, 3, "1")
		}
	})
}

// LC-179: another value of a binding may name an empty database. The rollout ends only after the job.
func TestChangedBindingRunsTheJob(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		w := startedShop(t, withVolume(f.release("1", "/db")))
		next := withVolume(f.release("1", "/db"))
		model.Find(next.Instances, binding).Overrides = append(model.Find(next.Instances, binding).Overrides,
			model.Override{Name: "url", Value: "postgres://db/other"})
		for w.Do(planFor(w, next).Rollout()); w.Rollout().State == manager.RolloutRunning && w.Step(); {
			continue
		}

		if runs := w.Runs(job, lifecycle.Start); runs != 2 || w.Rollout().State != manager.RolloutDone {
			t.Errorf("%d runs at the end of %+v", runs, w.Rollout())
		}

		expectRuns(t, w, 2, "1")
	})
}

func withURL(app *model.Application, url string) *model.Application {
	i := model.Find(withVolume(app).Instances, binding)
	i.Overrides = append(i.Overrides, model.Override{Name: "url", Value: url})
	return app
}

// LC-179: after a way back, the job would refuse its database.
func TestChangedAccountRunsNoJob(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		w := startedShop(t, withURL(f.release("1", "/db"), "postgres://ann:a@db/shop"))
		perform(w, planFor(w, withURL(f.release("1", "/db"), "postgres://bob:b@db/shop")), interruption{})
		expectRuns(t, w, 1, "1")
		if !strings.Contains(held(w, web), "bob") {
			t.Errorf("the web process holds %s", held(w, web))
		}
	})
}

// LC-177: the former database may have a later schema, which the job would refuse.
func TestReturnToAFormerDatabaseRunsNoJob(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		own := withURL(f.release("1", "/db"), "postgres://db/own")
		other := withURL(f.release("1", "/db"), "postgres://db/other")
		w := startedShop(t, own)
		perform(w, planFor(w, other), interruption{})
		w.RestartManager()
		expectRuns(t, w, 2, "1")

		back := plan.Want{App: own, Start: true, Resume: true, Restart: true, Back: true}
		perform(w, plan.Make(back, haveOf(w, other, nil)), interruption{})
		expectRuns(t, w, 2, "1")
		if !strings.Contains(held(w, web), "/own") {
			t.Errorf("the web process holds %s", held(w, web))
		}
	})
}

// LC-175: a user tries a migration on another database, and returns.
func TestProgramsMeetOnlyTheirOwnDatabase(t *testing.T) {
	eachForm(t, func(t *testing.T, f form) {
		for emptied, trial := range []*model.Application{
			withURL(f.release("2", "/db"), "postgres://db/trial"), f.release("2", "/db2"),
		} {
			for _, before := range []string{"settle", "fail start " + job + " 1"} {
				own := withURL(f.release("1", "/db"), "postgres://db/own")
				w := startedShop(t, own)
				play(t, w, before)
				f.move(t, w, own, plan.Want{App: trial})
				f.move(t, w, trial, plan.Want{App: own, Back: true})
				expectRuns(t, w, 2+emptied, "1")
			}
		}
	})
}

// move applies another release with another database. Each changed program starts at most once, after that database.
func (f form) move(t *testing.T, w *simulator.World, runs *model.Application, want plan.Want) {
	t.Helper()

	want.Start = true
	want.Resume = true
	want.Restart = true

	changed := []string{job}
	if f.image {
		changed = append(changed, web)
		want.Replace = map[string]plan.Replacement{
			"/work": {Reason: "its image changed"},
			"/web":  {Reason: "its image changed"},
		}
	}

	from := w.Trace().Len()
	p := plan.Make(want, haveOf(w, runs, nil))
	perform(w, p, interruption{})

	moved := false
	started := map[string]bool{}
	for e := range w.Trace().Since(from) {
		switch {
		case e.Kind != trace.State:
		case strings.HasSuffix(e.Path, "/shop"):
			moved = moved || e.To == "DEPLOYED_STARTED"
		case !slices.Contains(changed, e.Path):
		case e.To == "STOPPING" && moved, e.To == "STARTING" && (!moved || started[e.Path]):
			t.Fatalf("%v, in\n%s", e, p)
		case e.To == "STARTING":
			started[e.Path] = true
		}
	}
}

// LC-179.
func TestJobRunsAgainWithoutTheVolumes(t *testing.T) {
	w := startedShop(t, withVolume(form{}.release("1", "/db")))
	play(t, w, "undeploy /db\nsettle\ndeploy all /db")
	expectRuns(t, w, 1, "1")
	play(t, w, "undeploy /db\nsettle")
	w.Do(manager.LoseVolumes{Path: "/db"})
	w.RestartManager()
	play(t, w, "run 2m\ndeploy all /db")
	expectRuns(t, w, 2, "1")
}
