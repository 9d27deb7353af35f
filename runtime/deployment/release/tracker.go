package release

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// ErrRolloutReplaced reports that a later plan has replaced a rollout before it was done.
var ErrRolloutReplaced = i18n.Errorf("a later rollout has replaced this one")

// Application is what a Tracker sees of a deployed application. P is the type of its plans.
type Application[P any] interface {
	// Present returns the current state of the application.
	Present() api.App
	// Known removes from a state that Wait passed whatever may not describe the present.
	Known(api.App) api.App
	// Wait waits until the state meets a condition.
	Wait(ctx context.Context, condition func(api.App) bool) error
	// Await is like Wait, but returns api.ErrStuck when instances stop making progress.
	Await(ctx context.Context, condition func(api.App) bool) error
	// Follow waits until a rollout is done. It returns ErrRolloutReplaced after another rollout has begun.
	Follow(ctx context.Context, rollout int, progress func(api.ApplyPart)) error
	// Return begins a rollback to earlier files. The caller holds the lock of the Tracker. It sets To, Stuck, Plan and
	// Err in the result.
	Return(ctx context.Context, w Wanted) Rollback[P]
	// Status returns the status of the application for clients.
	Status() api.Status
}

// Hooks connect a Tracker to its process.
type Hooks struct {
	// UntilEnd returns a context that is also canceled when the application is removed or its manager stops.
	UntilEnd func(context.Context) (context.Context, context.CancelFunc)
	Failed   func(Release)   // is called for a release that has failed, or that a gate has aborted
	Announce func(i18n.Text) // sends a message to all clients
	Log      *slog.Logger
}

// Rollback describes the rollback from a release that failed or was aborted.
type Rollback[P any] struct {
	// From is the abandoned release, and To is the new release. To is 0 if the rollback could not begin.
	From, To int
	Rollout  int // the id of the abandoned rollout
	Cause    i18n.Text
	Stuck    api.Status // the status before the rollback began
	Plan     *P         // nil if an earlier process began the rollback
	// Err says why the rollback could not begin. It is api.ErrNoVersion if there is no good release.
	Err error
}

// Tracker records the result of the current release of an application, and begins its rollback when that is due.
//
// Invariants:
//   - The result, and whether a rollback is due, are functions of the index and of the state of the manager. So they
//     do not depend on a client, and the next process finds the same after a crash.
//   - Only the holder of the lock changes the Store or begins a rollout. Nothing holds it while a rollout runs.
//   - A process tries one rollback for each rollout of a release.
type Tracker[P any] struct {
	*Store
	app   Application[P]
	hooks Hooks

	locked       chan struct{} // holds a value while the lock is held
	isWatched    atomic.Bool
	lastRollback atomic.Pointer[Rollback[P]] // the last rollback that this process tried

	measuring chan struct{} // holds a value while gate is in use
	gate      GateCounter
}

// NewTracker returns the tracker for a store. It starts nothing: the tracker records results and begins rollbacks
// automatically only while Watch runs.
func NewTracker[P any](s *Store, app Application[P], hooks Hooks) *Tracker[P] {
	return &Tracker[P]{
		Store:     s,
		app:       app,
		hooks:     hooks,
		locked:    make(chan struct{}, 1),
		measuring: make(chan struct{}, 1),
	}
}

// Lock waits until no other plan is being made or begun, and takes the lock. It fails only if ctx is canceled.
func (t *Tracker[P]) Lock(ctx context.Context) error {
	select {
	case t.locked <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Unlock releases the lock.
func (t *Tracker[P]) Unlock() { <-t.locked }

// Start takes the lock, stores the final result of the current release, and calls begin. begin returns the number of
// the next release.
func (t *Tracker[P]) Start(ctx context.Context, begin func(context.Context) (int, error)) (number int, err error) {
	ctx, cancel := t.hooks.UntilEnd(ctx)
	defer cancel()
	if err := t.Lock(ctx); err != nil {
		return 0, err
	}

	defer t.Unlock()

	t.awaitConfirmation(ctx)

	if _, err := t.updateResult(false); err != nil {
		return 0, err
	}

	return begin(ctx)
}

// awaitConfirmation gives agents a moment to answer, so that a release that has just settled is recorded as good before
// it is replaced.
func (t *Tracker[P]) awaitConfirmation(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	// After an error, the release keeps its result.
	_ = t.app.Wait(ctx, func(app api.App) bool {
		return !app.Barrier.Progresses() || app.Rollout.Open() || !app.All(lifecycle.DeployedStarted)
	})
}

// Await waits until the rollout of a release is done. The number 0 stands for the current release. It returns
// api.ErrStuck if the rollout cannot continue, and api.ErrReplaced after another release has begun. After an error, the
// method Rollback tells whether a rollback follows.
func (t *Tracker[P]) Await(ctx context.Context, number int, progress func(api.ApplyPart)) error {
	ctx, cancel := t.hooks.UntilEnd(ctx)
	defer cancel()

	for {
		app := t.app.Present()
		kept, err := t.List(app)
		if err != nil {
			return err
		}

		now := kept.Current().Number
		number = cmp.Or(number, now)
		switch {
		case number > now || number < 0:
			return kept.noReleaseError(number)
		case number < now:
			return api.ErrReplaced.Errorf("release %d was replaced by release %d", number, now)
		// An earlier version of roboconf made the first deployment, without a rollout.
		case app.Rollout.ID == 0 || app.Rollout.Release != number:
			return nil
		}

		err = t.app.Follow(ctx, app.Rollout.ID, progress)
		if err == nil {
			t.Review()
			err = t.checkContainers(number)
		}

		if !errors.Is(err, ErrRolloutReplaced) { // Otherwise, the next rollout may bring the same release.
			return err
		}
	}
}

// checkContainers returns api.ErrStuck if the rollout of a release has left containers with other settings.
func (t *Tracker[P]) checkContainers(number int) error {
	app := t.app.Present()
	list, err := t.List(app)
	if err != nil {
		return err
	}

	current := list.Current()
	if current.Number != number || current.Result != api.ReleaseApplied || len(app.OutdatedContainers) == 0 {
		return nil
	}

	return api.ErrStuck.Errorf("these containers do not have the settings of release %d: %s; deploy again to replace them",
		number, api.Few(app.OutdatedContainers))
}

// updateResult stores the result of the current release if it has changed, and removes the files of releases that are
// no longer kept. The caller holds the lock.
func (t *Tracker[P]) updateResult(stuck bool) (current Release, err error) {
	app := t.app.Present()
	list, err := t.List(app)
	current = list.Current()

	result, reason := current.evaluateResult(app, stuck)
	if err != nil || result == current.Result {
		return current, err
	}

	list = list.withCurrent(func(r *Release) {
		r.Relapsed = r.Result == api.ReleaseGood
		r.Result = result
		r.Reason = reason
	})

	if result == api.ReleaseFailed || (result == api.ReleaseAborted && reason.String() != current.Reason.String()) {
		t.hooks.Failed(list.Current())
	}

	if err := t.save(list); err != nil {
		return current, err
	}

	if err := t.removeUnlisted(list); err != nil {
		t.hooks.Log.Warn("remove the files of former releases", "error", err)
	}

	return list.Current(), nil
}

// Fail records that the current release has failed, for a reason that its instances do not show. Like a release that
// has crashed, it stays failed until another rollout. It returns api.ErrReplaced for any other release.
func (t *Tracker[P]) Fail(ctx context.Context, report api.FailureReport) error {
	if err := t.Lock(ctx); err != nil {
		return err
	}
	defer t.Unlock()

	list, err := t.List(t.app.Present())
	switch now := list.Current().Number; {
	case err != nil:
		return err
	case report.Release < 1 || report.Release > now:
		return list.noReleaseError(report.Release)
	case report.Release < now:
		return api.ErrReplaced.Errorf("release %d was replaced by release %d", report.Release, now)
	}

	list = list.withCurrent(func(r *Release) {
		r.Result = api.ReleaseFailed
		r.Reason = report.Reason
		r.Relapsed = true
		r.OrBack = r.OrBack || report.RollBack
	})
	t.hooks.Failed(list.Current())

	return t.save(list)
}

// IsOnProbation reports whether a release is the current one, and so new that a failure is still attributed to it.
func (t *Tracker[P]) IsOnProbation(number int) bool {
	app := t.app.Present()
	list, err := t.List(app)

	current := list.Current()
	if err != nil || number == 0 || current.Number != number {
		return false
	}

	return current.Result == api.ReleasePending || time.Since(app.Rollout.Ended) < Probation
}

// Review stores the result of the current release immediately, for a client that is about to ask for it.
func (t *Tracker[P]) Review() {
	ctx, cancel := t.hooks.UntilEnd(context.Background())
	defer cancel()
	if t.Lock(ctx) == nil {
		defer t.Unlock()
		_, _ = t.updateResult(false) // Watch reports the error.
	}
}

// Rollback returns the rollback from a release, and first begins it if it is due. It returns nil if no rollback is
// wanted. stuck means that the caller has given up waiting for the instances of that release.
func (t *Tracker[P]) Rollback(ctx context.Context, from int, stuck bool) (*Rollback[P], error) {
	ctx, cancel := t.hooks.UntilEnd(ctx)
	defer cancel()
	if err := t.Lock(ctx); err != nil {
		return nil, err
	}

	defer t.Unlock()

	list, err := t.List(t.app.Present())
	if err == nil && list.Current().Number == from {
		err = t.updateAndRollBack(ctx, stuck)
	}

	rollback := t.lastRollback.Load()
	if rollback != nil && rollback.From == from &&
		(rollback.To != 0 || rollback.Rollout == t.app.Present().Rollout.ID) {
		return rollback, err
	}

	if current := list.Current(); current.Undoes == from && from != 0 {
		left, _ := list.find(from)
		return &Rollback[P]{From: from, To: current.Number, Cause: left.Outcome(), Stuck: t.app.Status()}, err
	}

	return nil, err
}

// isRollbackDue reports whether a rollback is wanted, and this process has not tried it yet for the current rollout.
func (t *Tracker[P]) isRollbackDue(current Release, app api.App) bool {
	rollback := t.lastRollback.Load()
	return current.needsRollback(app) &&
		(rollback == nil || rollback.From != current.Number || rollback.Rollout != app.Rollout.ID)
}

// updateAndRollBack stores the result of the current release, and begins the rollback if that is due. The caller holds
// the lock.
func (t *Tracker[P]) updateAndRollBack(ctx context.Context, stuck bool) error {
	current, err := t.updateResult(stuck)
	app := t.app.Present()
	if err != nil || !t.isRollbackDue(current, app) {
		return err
	}

	w := Wanted{Back: true, Restart: true, AtOnce: current.AtOnce, undoes: current.Number}
	rollback := t.app.Return(api.WithCaller(ctx, api.Caller{Name: current.By}), w)
	rollback.From, rollback.Rollout, rollback.Cause = current.Number, app.Rollout.ID, current.Outcome()
	if rollback.Err == nil && rollback.To == 0 {
		rollback.Err = api.ErrNoVersion
	}
	if rollback.Err != nil {
		rollback.To = 0
	}

	if ctx.Err() != nil { // The next process begins the rollback.
		return ctx.Err()
	}

	t.lastRollback.Store(&rollback)

	if rollback.Err != nil && current.Number > 1 { // Nobody expects a rollback of the first release.
		t.hooks.Announce(i18n.Textf("release %d stays, because the rollback cannot start: %v",
			current.Number, rollback.Err))
	}

	return nil
}

// reviewPause is the pause before another attempt to store a result.
const reviewPause = 10 * time.Second

// Watch records the results of the current release and begins rollbacks, until ctx is canceled or the manager stops.
// Further calls return immediately.
func (t *Tracker[P]) Watch(ctx context.Context) {
	if t.isWatched.Swap(true) {
		return
	}

	for {
		stuck, err := t.awaitChange(ctx)
		if err != nil || t.Lock(ctx) != nil {
			return
		}

		err = t.updateAndRollBack(ctx, stuck(t.app.Present()))
		t.Unlock()

		if err != nil && ctx.Err() == nil {
			t.hooks.Log.Warn("record the result of a release", "error", err)
			_ = retry.Sleep(ctx, reviewPause) // The next iteration returns if ctx is done.
		}
	}
}

// awaitChange waits until the current release has another result, or its rollback is due. The function stuck reports
// whether the instances of a snapshot have stopped making progress.
func (t *Tracker[P]) awaitChange(ctx context.Context) (stuck func(api.App) bool, err error) {
	var news, starting bool
	var last api.App
	scan := func(app api.App) {
		last, app = app, t.app.Known(app)
		list, _ := t.List(app) // Plans report a damaged index.
		current := list.Current()
		result, _ := current.evaluateResult(app, false)
		news = result != current.Result || t.isRollbackDue(current, app)
		starting = current.Result == api.ReleasePending && !app.Rollout.Open()
	}

	for err == nil && !news {
		err = t.app.Wait(ctx, func(app api.App) bool {
			scan(app)
			return news || starting
		})

		if err == nil && !news {
			err = t.app.Await(ctx, func(app api.App) bool {
				scan(app)
				return news || !starting
			})
		}
	}

	if errors.Is(err, api.ErrStuck) {
		return func(app api.App) bool { return app.Version == last.Version }, nil
	}

	return func(api.App) bool { return false }, err
}
