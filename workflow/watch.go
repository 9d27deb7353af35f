package workflow

import (
	"context"
	"sync"
	"time"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
)

// Watcher applies files to a lab when they are saved.
type Watcher struct {
	workflow *Workflow
	request  Request
	observe  Observer

	scans    <-chan watch.Rescan // has a value when the model has changed
	saves    Saves               // nil without live reload
	rebuilds chan present.Save   // the saves of the project that need a build

	// failure is the reason why the last reload has failed, or "".
	failure i18n.Text
}

// Watch starts to collect the changes of the files. It is called before the first build, so that no save is missed.
// If the request restarts services, saved source files are also copied into the containers (live reload). The caller
// must call stop.
func (w *Workflow) Watch(ctx context.Context, q Request, observe Observer) (watcher *Watcher, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	watcher = w.newWatcher(q, observe)

	if q.Restart {
		watcher.saves = w.Project.WatchSaves(ctx, watcher.handleSave)
		watcher.saves.Pause(false)
	}

	watcher.scans = watch.StartScoped(ctx, w.Destination.Dir, watcher.scope)
	<-watcher.scans // the first value says that the watch is active

	return watcher, func() {
		cancel()
		if watcher.saves != nil {
			watcher.saves.Close()
		}
	}
}

// newWatcher returns a watcher that gets no changes yet.
func (w *Workflow) newWatcher(q Request, observe Observer) *Watcher {
	q.Digest = "" // it selects the first plan, and each save leads to another one

	return &Watcher{workflow: w, request: q, observe: observe, rebuilds: make(chan present.Save, 1)}
}

// handleSave reports a save that live reload has handled, or queues one that needs a build.
func (w *Watcher) handleSave(s present.Save) {
	if !s.Rebuild {
		w.observe(Saved{Save: s})
		return
	}

	select {
	case w.rebuilds <- s:
	default: // the queued build includes these files too
	}
}

// Run follows a release, which may be 0, and applies each change of the files until ctx is cancelled. A change
// replaces the release that is being followed. Run returns the last release.
func (w *Watcher) Run(ctx context.Context, release int, user Questions) (last int) {
	stopFollowing := w.followInBackground(ctx, release, present.Save{})
	defer func() { stopFollowing() }()

	for {
		save, isProjectSave, ok := w.nextChange(ctx)
		if !ok {
			return release
		}

		next := w.reload(ctx, save, isProjectSave, user)
		if next == 0 {
			continue
		}

		stopFollowing()
		release = next
		stopFollowing = w.followInBackground(ctx, release, save)
	}
}

// nextChange waits for a change that needs a plan. isProjectSave is false if the model has changed. ok is false once
// ctx is cancelled.
func (w *Watcher) nextChange(ctx context.Context) (save present.Save, isProjectSave, ok bool) {
	for {
		select {
		case <-ctx.Done():
			return present.Save{}, false, false

		case save := <-w.rebuilds:
			return save, true, true

		case _, open := <-w.scans:
			if !open {
				w.scans = nil
				continue
			}
		}

		if other := w.otherWatcher(); other != "" {
			w.observe.Progress(other)
			continue
		}

		select {
		case save := <-w.rebuilds: // a change of the git branch causes both a scan and a rebuild
			return save, false, true
		default:
			return present.Save{At: time.Now(), Rebuild: true}, false, true
		}
	}
}

// otherWatcher describes the other process that applies the saves, or returns "" if there is none.
func (w *Watcher) otherWatcher() i18n.Text {
	if w.saves == nil {
		return ""
	}

	return w.saves.Yields()
}

// reload applies the saved files and returns their release. It returns 0, and reports why, if there is none.
func (w *Watcher) reload(ctx context.Context, save present.Save, isProjectSave bool, user Questions) (release int) {
	result, err := w.workflow.Reload(ctx, w.request, false, user, w.observe)
	if ctx.Err() != nil {
		return 0
	}

	previous := w.failure
	w.failure = ""

	var refusal i18n.Text
	switch {
	case err != nil:
		refusal = result.Stage.failureText()
		w.failure = i18n.Textf("%s: %s", refusal, err)
		if isProjectSave || w.failure != previous { // one save of the model may cause two scans
			w.observe(ReloadFailed{w.failure})
		}

	case previous != "" && result.Release == 0:
		w.observe(FilesRepaired{})
	}

	if isProjectSave && result.Release == 0 {
		save.Took = time.Since(save.At)
		w.observe(Saved{save, refusal})
	}

	return result.Release
}

// followInBackground follows a release until stop is called.
func (w *Watcher) followInBackground(ctx context.Context, release int, save present.Save) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)

	var work sync.WaitGroup
	work.Go(func() {
		outcome, _ := w.workflow.Follow(ctx, release, UntilRunning, w.observe) // its last event has the error
		if ctx.Err() == nil {
			w.observe(Reloaded{save, outcome})
		}
	})

	return func() {
		cancel()
		work.Wait()
	}
}
