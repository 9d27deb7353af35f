package workflow_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/workflowtest"
)

// reloaded is the journal of a reload that submits the plan a.
const reloaded = "refresh, build, show a, check reload, share keys, upload, apply a"

// watching is a world in which a watcher runs.
type watching struct {
	*world
	scans   chan watch.Rescan
	session *session
	report  func(present.Save)
	// stop ends the watcher, and returns its last release.
	stop func() int
}

// session is a live reload session that may yield to another process.
type session struct {
	workflow.Saves
	other i18n.Text
}

func (s *session) Yields() i18n.Text { return s.other }

// startWatching runs a watcher that first follows release 1. It must be called in a bubble of virtual time.
func startWatching(w *world, q workflow.Request) watching {
	r := watching{world: w, scans: make(chan watch.Rescan, 1), session: &session{}}
	w.releases = 1

	var watcher *workflow.Watcher
	watcher, r.report = w.workflow.WatchChannel(q, r.scans, r.session, w.observe)

	ctx, cancel := context.WithCancel(w.t.Context())
	last := make(chan int, 1)
	go func() { last <- watcher.Run(ctx, 1, w) }()

	r.stop = func() int {
		cancel()
		return <-last
	}

	synctest.Wait()
	w.expect("follow 1")

	return r
}

func (w watching) saveModel() {
	w.scans <- watch.Rescan{}
	synctest.Wait()
}

func (w watching) saveProject(file string, needsBuild bool) {
	w.report(present.Save{Files: []string{file}, At: time.Now(), Rebuild: needsBuild})
	synctest.Wait()
}

func TestWatcherAppliesEachChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWatching(newWorld(t, update("a")), workflow.Request{})

		w.saveModel()
		w.expect(reloaded + ", follow 2")

		w.saveProject("app.py", false)
		w.expect("")

		w.saveProject("Dockerfile", true)
		w.expect(reloaded + ", follow 3")

		if last := w.stop(); last != 3 {
			t.Errorf("the last release is %d", last)
		}

		if saved := eventsOf[workflow.Saved](w.world); len(saved) != 1 || saved[0].Save.Files[0] != "app.py" {
			t.Errorf("reported the saves %+v", saved)
		}

		done := eventsOf[workflow.Reloaded](w.world)
		if len(done) != 3 || done[2].Outcome.Release != 3 || !slices.Equal(done[2].Save.Files, []string{"Dockerfile"}) {
			t.Errorf("reported the releases %+v", done)
		}
	})
}

func TestChangeReplacesTheReleaseThatIsFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := newWorld(t, update("a", isSame))
		world.isEndless = true
		w := startWatching(world, workflow.Request{})

		w.saveModel()
		w.expect("refresh, build") // release 1 is still followed

		w.plans = []api.Plan{update("a")}
		w.saveModel()
		w.expect(reloaded + ", leave 1, follow 2")

		w.stop()
		w.expect("leave 2")

		if done := eventsOf[workflow.Reloaded](world); len(done) > 0 {
			t.Errorf("reported releases that did not finish: %+v", done)
		}
	})
}

func TestWatcherReportsAFailureOnceAndThenItsRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWatching(newWorld(t, update("a", isEmpty, isSame)), workflow.Request{})
		defer w.stop()

		w.failures[api.GetPlan.Path] = errBroken
		w.saveModel()
		w.saveModel()

		failed := eventsOf[workflow.ReloadFailed](w.world)
		if len(failed) != 1 || failed[0].Text.String() != "invalid files, nothing was changed: broken" {
			t.Errorf("reported %v", failed)
		}

		clear(w.failures)
		w.saveModel()
		w.saveModel()

		if repairs := len(eventsOf[workflow.FilesRepaired](w.world)); repairs != 1 || len(w.applied) > 0 {
			t.Errorf("reported %d repairs, and submitted %+v", repairs, w.applied)
		}
	})
}

func TestEachRefusedSaveOfTheProjectIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWatching(newWorld(t, update("a")), workflow.Request{})
		defer w.stop()

		w.project.Errors[workflowtest.CheckReload] = errBroken
		w.saveProject("Dockerfile", true)
		w.saveProject("Dockerfile", true)

		saved := eventsOf[workflow.Saved](w.world)
		if len(saved) != 2 || saved[1].Refusal != "not applied, to keep your data" {
			t.Errorf("reported the saves %+v", saved)
		}
		if failed := eventsOf[workflow.ReloadFailed](w.world); len(failed) != 2 || len(w.applied) > 0 {
			t.Errorf("reported %v, and submitted %+v", failed, w.applied)
		}
	})
}

func TestWatcherYieldsToAnotherProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWatching(newWorld(t, update("a")), workflow.Request{})
		defer w.stop()

		w.session.other = "the workbench applies the saves"
		w.saveModel()
		w.expect("")

		got := eventsOf[workflow.Progress](w.world)
		if !slices.Equal(got, []workflow.Progress{{Text: w.session.other}}) {
			t.Errorf("reported %v", got)
		}

		w.session.other = ""
		w.saveModel()
		w.expect(reloaded + ", follow 2")
	})
}

func TestWatcherOutlivesTheWatchOfTheModel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWatching(newWorld(t, update("a")), workflow.Request{})
		defer w.stop()

		close(w.scans)
		synctest.Wait()
		w.expect("")

		w.saveProject("Dockerfile", true)
		w.expect(reloaded + ", follow 2")
	})
}

func TestDigestOfTheFirstPlanDoesNotBlockLaterSaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWatching(newWorld(t, update("a")), workflow.Request{Digest: "first"})
		defer w.stop()

		w.saveModel()
		w.expect(reloaded + ", follow 2")
	})
}
