package deployment

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

// ReleaseStore returns a new store for the releases of the application. The store reads their index when it is first
// used.
func (f Record) ReleaseStore() *release.Store {
	return release.NewStore(release.Config{
		App:     f.Name,
		Dir:     f.path(f.own("versions", "")),
		Actions: f.path(f.actionsName()),
		Read:    func(dir string) (*template.Template, error) { return ReadTemplate(dir, f.Environment) },
	})
}

// ReleaseStore returns the store of releases that this manager writes.
func (s *Running) ReleaseStore() *release.Store { return s.releases.Store }

// Releases returns the tracker for the releases of the application.
func (s *Running) Releases() *release.Tracker[Plan] { return s.releases }

func (s *Running) newTracker() *release.Tracker[Plan] {
	return release.NewTracker(s.Current().ReleaseStore(), tracked{s}, release.Hooks{
		UntilEnd: s.untilEnd,
		Announce: s.announce,
		Log:      s.log,
		Failed:   func(r release.Release) { s.logAction(time.Now(), r.By, "err", r.Outcome().String()) },
	})
}

// watchReleases starts to follow the current release and to keep the site in the proxy, until the application is
// removed or the manager stops.
func (s *Running) watchReleases() {
	s.watchers.Go(func() {
		ctx, cancel := s.untilEnd(context.Background())
		defer cancel()

		s.site.Run(ctx)
	})

	s.watchers.Go(func() {
		ctx, cancel := s.untilEnd(context.Background())
		defer cancel()

		s.awaitAgents(ctx)
		s.watchers.Go(func() { s.watchGates(ctx) })
		s.watchers.Go(func() { s.resumeWhenSettled(ctx) })
		s.releases.Watch(ctx)
	})
}

// trackedApp adapts a Running to release.Application and website.Application.
type tracked struct{ opened *Running }

// current returns the application with its current name, because Join may change the name.
func (t tracked) now() *Running {
	s := *t.opened
	s.Application = s.Current().chosen(s.Source).Application
	return &s
}

// Present returns the state of the application as it is reported to users.
func (t tracked) Present() api.App { return t.now().Present() }

// Known removes from a snapshot whatever the manager cannot currently know, see Running.knownState.
func (t tracked) Known(app api.App) api.App { return t.opened.known(app) }

// Status returns the current status of the application.
func (t tracked) Status() api.Status { return t.now().Status() }

// State returns the last known state of the application.
func (t tracked) State() api.App {
	s := t.now()
	app, _ := s.manager.App(s.Name)
	return app
}

// Site returns the application's part of the proxy, or nil if there is no proxy.
func (t tracked) Site() ingress.Site {
	s := t.now()
	if proxy := s.proxy(); proxy != nil {
		return proxy.Site(s.Name)
	}
	return nil
}

// Wait waits until the state of the application meets a condition.
func (t tracked) Wait(ctx context.Context, holds func(api.App) bool) error {
	s := t.now()
	return s.manager.Wait(ctx, s.Name, holds)
}

// Await is like Wait, but returns api.ErrStuck if the application stops making progress.
func (t tracked) Await(ctx context.Context, holds func(api.App) bool) error {
	return t.now().await(ctx, holds)
}

// Follow waits for a rollout, see Running.Follow.
func (t tracked) Follow(ctx context.Context, rollout int, progress func(api.ApplyPart)) error {
	return t.now().Follow(ctx, rollout, progress)
}

// Return starts a rollback to the wanted release, and describes the outcome. The caller holds the lock of the releases.
func (t tracked) Return(ctx context.Context, w release.Wanted) release.Rollback[Plan] {
	r := release.Rollback[Plan]{Stuck: t.Status()}
	r.To, r.Err = t.now().startRelease(ctx, w, func(c Plan) error {
		r.Plan = &c
		if c.release.Same { // The failed release was itself a rollback.
			return api.ErrNoVersion
		}
		return nil
	})

	return r
}

// releaseChange describes the plan for the store of releases.
func (c Plan) change(by api.Caller) release.Change {
	return release.Change{
		Choice:   c.release,
		Template: c.from,
		Before:   c.Before,
		Steps:    c.Diff.Steps,
		Digest:   c.Digest(),
		By:       by.Name,
		From:     by.Folder,
		Origin:   api.ParseOrigin(by.Origin),
		Warnings: c.rollbackWarnings,
	}
}
