// Package saves copies the saved files of a project into the running containers of its lab.
//
// A save is a burst of changes to files; saves are numbered. A route tells where the files of a source are in the
// container of a component. A round updates the containers to the latest save, with one task for each instance.
package saves

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/build/route"
)

// Session follows the files of one application. It is the build.Observer of its builds.
//
// A container receives files only if it has the image of the last build. It then receives every change of the session,
// so it has the current files of the project regardless of when it was created. In all other cases, the session asks
// for a build.
type Session struct {
	ctx          context.Context
	project      string
	report       func(present.Save)
	changes      *watch.Changes
	savesPending chan struct{} // has a value while pending saves are waiting
	labChanged   chan struct{} // has a value after the lab has changed
	firstBuilt   chan struct{} // receives a value after the first build
	cancel       context.CancelFunc
	work         sync.WaitGroup

	paused, wantsMigration atomic.Bool
	followsRecipes         atomic.Bool // see FollowsSources
	sourceFilesAreStale    atomic.Bool
	watchLock              watchLock
	migrations             atomic.Pointer[Migrations] // see FollowMigrations
	buildWaitsSince        atomic.Pointer[time.Time]  // nil unless a build waits for the current round

	mu            sync.Mutex
	tracker       saveTracker
	source        Source // may be nil
	sourceFiles   []string
	routesOfBuild []*route.Route
	routes        []*route.Route // routesOfBuild with sourceFiles
	builtSave     int            // the last save that the images of the routes contain
	building      bool
	pending       pendingSaves
	watchProblems [2]i18n.Text // the last problems that were reported about the watch and about a scan

	containersMu sync.Mutex // held while containers change, so that a build waits for a migration
	copier       copier
}

// pendingSaves describes the saves that were not handled yet.
type pendingSaves struct {
	handledSave int       // the last save that was handled
	firstAt     time.Time // the time of the first pending save; zero if there is none
	inBuild     bool      // the first pending save happened during a build
	migrate     bool      // the user wants the jobs to run
}

// Start watches the files of some routes in a project until Close is called. The session begins paused. report may be
// called from any goroutine.
func Start(ctx context.Context, project string, routes []*route.Route, lab Lab, report func(present.Save)) *Session {
	s := &Session{
		project:      project,
		report:       report,
		changes:      watch.NewChanges(),
		copier:       copier{lab: lab},
		savesPending: make(chan struct{}, 1),
		labChanged:   make(chan struct{}, 1),
		firstBuilt:   make(chan struct{}, 1),
	}

	s.ctx, s.cancel = context.WithCancel(ctx)
	s.paused.Store(true)
	s.tracker.watch = s.changes.Watch
	s.setRoutes(routes)
	s.work.Go(s.watchFiles)
	s.work.Go(s.runRounds)

	s.work.Go(func() {
		select {
		case <-s.firstBuilt:
			lab.Follow(s.ctx, func() { wake(s.labChanged) })
		case <-s.ctx.Done():
		}
	})

	return s
}

// Close stops the session. The containers keep their files.
func (s *Session) Close() {
	s.cancel()
	s.work.Wait()

	s.containersMu.Lock()
	defer s.containersMu.Unlock()

	s.changes.Close()
	s.copier.close()
	s.Pause(true)
}

// wake sends a value on a buffered channel, unless one is already waiting.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default: // a value is already waiting
	}
}

// Pause pauses or resumes the session. While it is paused, saves are collected but not copied.
func (s *Session) Pause(paused bool) {
	if s.paused.Swap(paused) == paused {
		return
	}

	s.Yields() // takes or releases the lock

	if !paused {
		wake(s.savesPending)
	}
}

// Migrate runs the jobs of the project again.
func (s *Session) Migrate() {
	s.wantsMigration.Store(true)
	wake(s.savesPending)
}

// Building implements build.Observer. It notes that the build includes all saves so far, and holds back further saves
// until Built is called.
func (s *Session) Building(routes []*route.Route) {
	s.buildWaitsSince.Store(new(time.Now()))
	s.containersMu.Lock()
	defer s.containersMu.Unlock()

	s.buildWaitsSince.Store(nil)

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.ctx.Err() == nil {
		s.setRoutes(routes)
	}

	s.building = true
	s.builtSave = s.tracker.lastSave
	s.pending = pendingSaves{handledSave: s.tracker.lastSave}
}

// Built implements build.Observer. It follows the routes of the new images unless routes is nil, and resumes the
// handling of saves.
func (s *Session) Built(routes []*route.Route) {
	s.containersMu.Lock()
	defer s.containersMu.Unlock()

	s.mu.Lock()
	defer s.mu.Unlock()

	s.building = false
	s.sourceFilesAreStale.Store(true)

	if routes != nil && s.ctx.Err() == nil {
		s.setRoutes(routes)
		s.markPending(time.Now(), s.builtSave)
		wake(s.firstBuilt)
		s.copier.resetAfterBuild(s.ctx, routes)
	}

	s.pending.inBuild = !s.pending.firstAt.IsZero()
	wake(s.labChanged)
	wake(s.savesPending)
}

// setRoutes makes the session follow the sources of routes.
func (s *Session) setRoutes(routes []*route.Route) {
	s.routesOfBuild = routes
	s.routes = withSourceFiles(routes, s.sourceFiles)
	s.followsRecipes.Store(slices.ContainsFunc(routes, isRecipe))
	s.changes.SetUrgent(func(file string) bool { return isHotReloaded(routes, file) })
	s.reportWatchProblems(s.tracker.setRoutes(s.ctx, s.routes))
}

// isHotReloaded reports whether a file only goes to development servers that update their pages. Such a save restarts
// nothing, so there is no reason to wait for the next files.
func isHotReloaded(routes []*route.Route, file string) (isReloaded bool) {
	for _, r := range routes {
		e := r.Of(file)
		if e.Rebuild || e.Restart || e.Migrate || e.Exec != nil {
			return false
		}

		isReloaded = isReloaded || (e.Left && r.Reloads == route.Everything && !e.None())
	}

	return isReloaded
}

// reportWatchProblems tells the user why saves are noticed late or not at all. It does not repeat the previous message.
func (s *Session) reportWatchProblems(failure error) {
	var notes [2]i18n.Text
	if s.tracker.pollingReason != "" {
		notes[0] = i18n.Textf("some saves are noticed late: %s", s.tracker.pollingReason)
	}

	if failure != nil && s.ctx.Err() == nil {
		notes[1] = i18n.Textf("saves are not noticed: %s", failure)
	}

	for n, note := range notes {
		if note != "" && note != s.watchProblems[n] {
			s.report(present.Save{Problems: []i18n.Text{note}})
		}
	}

	s.watchProblems = notes
}

// watchFiles records each burst of file changes as a save, until the session is closed.
func (s *Session) watchFiles() {
	for {
		b, open := s.changes.Next(s.ctx)
		if !open {
			return
		}

		s.mu.Lock()
		s.reportWatchProblems(s.tracker.recordSave(s.ctx, b))
		s.markPending(b.At, s.tracker.lastSave-1)
		s.mu.Unlock()
	}
}

// markPending wakes runRounds if a change after the given save has an effect.
func (s *Session) markPending(at time.Time, save int) {
	if !slices.ContainsFunc(s.routes, func(r *route.Route) bool { return len(s.tracker.changesSince(save, r)) > 0 }) {
		return
	}

	if s.pending.firstAt.IsZero() {
		s.pending.firstAt = at
	}

	wake(s.savesPending)
}

// labChangeDelay is how long changes of the lab are collected before its machines are listed.
const labChangeDelay = 150 * time.Millisecond

// runRounds plays a round after each save and each change of the lab, and reports the outcome, until the session is
// closed.
func (s *Session) runRounds() {
	var later <-chan time.Time
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-s.labChanged:
			s.copier.isStale.Store(true)
			if later == nil {
				later = time.After(labChangeDelay)
			}
			continue
		case <-later:
			later = nil
		case <-s.savesPending:
		}

		save, inRollout := s.playNextRound()
		if inRollout { // a rollout may finish without an event
			s.copier.isStale.Store(true)
			if later == nil {
				later = time.After(rolloutPollInterval)
			}
		}

		if save.Rebuild {
			s.sourceFilesAreStale.Store(true)
		}

		s.checkSource(save)
		s.updateSourceFiles()
	}
}

// playNextRound plays and reports a round, if the containers may change now. It returns the outcome, and whether a
// rollout is under way.
func (s *Session) playNextRound() (save present.Save, inRollout bool) {
	s.containersMu.Lock()
	defer s.containersMu.Unlock()

	r := s.nextRound()
	if r == nil {
		return present.Save{}, false
	}

	s.copier.playRound(s.ctx, r)

	if s.ctx.Err() == nil && r.IsWorthReporting() {
		r.Took = time.Since(r.At)
		s.reviewFiles(&r.Save)
		s.report(r.Save)
	}

	return r.Save, s.copier.inRollout
}

// rolloutPollInterval is how often a lab is asked whether its rollout has finished.
const rolloutPollInterval = 500 * time.Millisecond

// hasPending reports whether a save or a migration is waiting. A value in s.saved does not prove that, because
// nextRound may have taken its save already.
func (s *Session) hasPending() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.pending.firstAt.IsZero() || s.wantsMigration.Load()
}

// buildPatience is how long a build waits for restarted programs to become ready.
const buildPatience = 10 * time.Second

// isBuildOverdue reports whether a build has waited too long for the current round. If the code and the model have
// changed together, the restarted code may never pass the checks of the old model.
func (s *Session) isBuildOverdue() bool {
	since := s.buildWaitsSince.Load()
	return since != nil && time.Since(*since) > buildPatience
}

// nextRound takes the pending saves, and returns a round for them. It returns nil while the containers must stay as
// they are.
func (s *Session) nextRound() *round {
	s.mu.Lock()
	defer s.mu.Unlock()

	p := s.pending
	if s.building || (!s.wantsMigration.Load() && (len(s.routes) == 0 || (s.paused.Load() && !p.firstAt.IsZero()))) {
		return nil
	}

	p.migrate = s.wantsMigration.Swap(false)
	s.pending = pendingSaves{handledSave: s.tracker.lastSave}
	if other := s.Yields(); other != "" && !p.migrate {
		if !p.firstAt.IsZero() {
			s.report(present.Save{Note: other})
		}
		return nil
	}

	r := &round{
		pendingSaves: p,
		routes:       s.routes,
		builtSave:    s.builtSave,
		lastSave:     s.tracker.lastSave,
		report:       s.report,
	}
	r.changesSince = func(save int, rt *route.Route) []change {
		s.mu.Lock()
		defer s.mu.Unlock()
		return slices.DeleteFunc(s.tracker.changesSince(save, rt), func(c change) bool {
			return c.save > r.lastSave && p.firstAt.IsZero() // a later save is reported in its own round
		})
	}

	r.isOvertaken = func() bool { return s.hasPending() || (!p.migrate && s.isBuildOverdue()) }
	r.At = p.firstAt
	r.Migration = p.migrate

	if p.firstAt.IsZero() {
		r.At = time.Now()
	}

	for _, rt := range s.routes {
		for _, c := range s.tracker.changesSince(p.handledSave, rt) {
			name, _ := route.Inside(s.project, c.file)
			r.Files = append(r.Files, name)
		}
	}

	r.Files = slices.Compact(slices.Sorted(slices.Values(r.Files)))
	return r
}
