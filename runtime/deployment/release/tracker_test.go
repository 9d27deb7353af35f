package release

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/status"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
)

// fakeApp is an application whose state a test sets. Its plans are the numbers of the releases that they return to.
type fakeApp struct {
	t       *testing.T
	source  string
	tracker *Tracker[int]
	changed chan struct{}
	refusal error // of a rollback
	returns int
	failed  []int

	mu  sync.Mutex
	app api.App
}

func newApp(t *testing.T) *fakeApp {
	a := &fakeApp{t: t, source: deploymenttest.Sample(t, "hello"), changed: make(chan struct{}, 1)}
	a.open(Config{App: "hello", Dir: t.TempDir(), Read: template.Read})
	return a
}

// open does what a new process does.
func (a *fakeApp) open(c Config) {
	a.tracker = NewTracker(NewStore(c), a, Hooks{
		UntilEnd: context.WithCancel, Announce: func(i18n.Text) {}, Log: slog.New(slog.DiscardHandler),
		Failed: func(r Release) { a.failed = append(a.failed, r.Number) },
	})
}

func (a *fakeApp) Present() api.App {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.app
}

func (a *fakeApp) set(change func(*api.App)) {
	a.mu.Lock()
	defer a.mu.Unlock()

	change(&a.app)

	select {
	case a.changed <- struct{}{}:
	default:
	}
}

func (a *fakeApp) Wait(ctx context.Context, condition func(api.App) bool) error {
	for !condition(a.Present()) {
		select {
		case <-a.changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	return nil
}

func (a *fakeApp) Await(ctx context.Context, condition func(api.App) bool) error {
	return a.Wait(ctx, condition)
}
func (*fakeApp) Follow(context.Context, int, func(api.ApplyPart)) error { return nil }
func (*fakeApp) Known(app api.App) api.App                              { return app }
func (*fakeApp) Status() api.Status                                     { return api.Status{} }

func (a *fakeApp) Return(_ context.Context, w Wanted) Rollback[int] {
	a.returns++

	if a.refusal != nil {
		return Rollback[int]{Err: a.refusal}
	}

	r := a.begin(w)
	return Rollback[int]{To: r.Number, Plan: &r.Returns}
}

func (a *fakeApp) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

// add stores a release with other files than the last one.
func (a *fakeApp) add(w Wanted) Release {
	choice, err := a.tracker.Choose(w, a.Present(), a.source)
	a.must(err)
	files := &template.Template{Dir: choice.Dir, App: &model.Application{}}
	r, err := a.tracker.Add(Change{Choice: choice, Template: files, Before: a.Present()})
	a.must(err)

	return r
}

// begin is add, then the manager gets the rollout.
func (a *fakeApp) begin(w Wanted) Release {
	r := a.add(w)
	a.set(func(app *api.App) {
		app.Name = "hello"
		app.Barrier.State = barrier.Waiting
		app.Rollout = status.RolloutStatus{ID: app.Rollout.ID + 1, Release: r.Number, State: status.RolloutRunning}
	})
	return r
}

func (a *fakeApp) deploy() {
	a.begin(Wanted{})
	a.set(func(app *api.App) {
		app.Rollout.State = status.RolloutDone
		app.Barrier.State = barrier.Settled
	})
	a.tracker.Review()
}

var reason = i18n.Textf("the update of %s failed: %s", "/vm/web", "exit 1")

func (a *fakeApp) fail() {
	a.set(func(app *api.App) {
		app.Rollout.State = status.RolloutPaused
		app.Rollout.Failed = true
		app.Rollout.ReasonText = reason
	})
}

func (a *fakeApp) list() List {
	list, err := a.tracker.List(a.Present())
	a.must(err)
	return list
}

func (a *fakeApp) want(results ...api.Result) {
	a.t.Helper()
	if list := a.list(); !slices.EqualFunc(list, results,
		func(r Release, want api.Result) bool { return r.Result == want }) {
		a.t.Errorf("the releases are %+v, want %v", list, results)
	}
}

func TestReleaseWithoutItsRolloutIsAbsent(t *testing.T) {
	a := newApp(t)
	a.deploy()
	a.add(Wanted{})
	a.open(a.tracker.config)
	a.want(api.ReleaseGood)
	if r := a.begin(Wanted{}); r.Number != 2 {
		t.Errorf("the next release is %d", r.Number)
	}

	a.want(api.ReleaseGood, api.ReleasePending)
}

func TestReappliedReleaseHasTheRevisionOfANewPassword(t *testing.T) {
	a := newApp(t)
	a.deploy()

	choice, err := a.tracker.Choose(Wanted{Back: true, Release: 1}, a.Present(), a.source)
	a.must(err)
	choice.Same = true

	revisions := manager.Revisions{"/db/shop:password": 1}
	web := &model.Instance{Name: "web", Data: map[string]string{manager.RevisionsKey: revisions.String()}}
	files := &template.Template{Dir: choice.Dir, App: &model.Application{Instances: []*model.Instance{web}}}
	_, err = a.tracker.Add(Change{Choice: choice, Template: files, Before: a.Present()})
	a.must(err)

	if got := a.list().Current().Revisions; !maps.Equal(got, revisions) {
		t.Errorf("a rollback would restore the revisions %v", got)
	}
}

func TestLastGoodReleaseKeepsItsFiles(t *testing.T) {
	a := newApp(t)
	a.deploy()
	for range Kept + 2 {
		a.begin(Wanted{})
	}

	a.fail()
	a.tracker.Review()

	list := a.list()
	entries, _ := os.ReadDir(a.tracker.config.Dir)
	if len(list) != Kept+1 || list[0].Result != api.ReleaseGood || len(entries) != len(list)+1 {
		t.Errorf("the releases are %+v, with the files %v", list, entries)
	}

	_, err := template.Read(a.tracker.Dir(list[0]))
	a.must(err)
}

func TestFailedReleaseIsRolledBackWithoutAClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApp(t)
		a.deploy()
		a.begin(Wanted{OrBack: true})
		go a.tracker.Watch(t.Context())
		a.fail()
		synctest.Wait()
		a.want(api.ReleaseGood, api.ReleaseFailed, api.ReleasePending)

		r, err := a.tracker.Rollback(t.Context(), 2, false)
		if err != nil || r.To != 3 || *r.Plan != 1 || a.returns != 1 || !slices.Equal(a.failed, []int{2}) {
			t.Errorf("%+v, %v; %d rollbacks, failed: %v", r, err, a.returns, a.failed)
		}
	})
}

func TestOnlyANewReleaseIsOnProbation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApp(t)
		a.deploy()
		a.set(func(app *api.App) { app.Rollout.Ended = time.Now() })
		if !a.tracker.IsOnProbation(1) {
			t.Error("a release that has just been deployed is not on probation")
		}

		time.Sleep(Probation)
		if a.tracker.IsOnProbation(1) {
			t.Error("a good release stays on probation")
		}

		a.begin(Wanted{})
		if a.tracker.IsOnProbation(1) || !a.tracker.IsOnProbation(2) {
			t.Error("the pending release is not the only one on probation")
		}
	})
}

func TestEachProcessTriesARollbackOnce(t *testing.T) {
	a := newApp(t)
	a.deploy()
	a.begin(Wanted{OrBack: true})
	a.fail()
	a.refusal = api.ErrBlocked

	for process := 1; process <= 2; process++ {
		for range 2 {
			if r, err := a.tracker.Rollback(t.Context(), 2, true); err != nil || r.Err == nil || a.returns != process {
				t.Errorf("process %d: %+v, %v after %d attempts", process, r, err, a.returns)
			}
		}
		a.open(a.tracker.config)
	}

	a.must(a.tracker.DisableRollback())
	if r, err := a.tracker.Rollback(t.Context(), 2, true); r != nil || err != nil {
		t.Errorf("after a restore: %+v, %v", r, err)
	}
}

func TestReasonIsStoredInEnglishAndAsAValue(t *testing.T) {
	a := newApp(t)
	a.begin(Wanted{})
	a.fail()
	a.tracker.Review()
	a.open(a.tracker.config)

	text, _ := os.ReadFile(a.tracker.path(indexFile))
	if a.list().Current().Reason.Pack() != reason.Pack() ||
		!strings.Contains(string(text), `"reason": "`+reason.String()) {
		t.Errorf("the index is %s", text)
	}
}

func TestReleasesStartOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApp(t)
		a.must(a.tracker.Lock(t.Context()))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		begin := func(context.Context) (int, error) { return a.begin(Wanted{}).Number, nil }
		if _, err := a.tracker.Start(ctx, begin); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("under the lock: %v", err)
		}
		a.tracker.Unlock()

		if number, err := a.tracker.Start(t.Context(), begin); number != 1 {
			t.Errorf("release %d: %v", number, err)
		}
	})
}
