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
	ctx     context.Context
	project string
	report  func(present.Save)
	changes *watch.Changes
	saved   chan struct{} // has a value while pending saves are waiting
	moved   chan struct{} // has a value after the lab has changed
	begun   chan struct{} // receives a value after the first build
	cancel  context.CancelFunc
	work    sync.WaitGroup

	paused, migrate atomic.Bool
	recipes         atomic.Bool // see FollowsSources
	claim           claim

	mu       sync.Mutex
	files    files
	routes   []*route.Route
	built    int // the last save that the images of the routes contain
	building bool
	pending  pending
	notes    [2]i18n.Text // the last problems that were reported about the watch and about a scan

	turn   sync.Mutex // held while containers change, so that a build waits for a migration
	copier copier
}

// pendingSaves describes the saves that were not handled yet.
type pending struct {
	after   int       // the last save that was handled
	at      time.Time // the time of the first pending save; zero if there is none
	inBuild bool      // the first pending save happened during a build
	migrate bool      // the user wants the jobs to run
}

// Start watches the files of some routes in a project until Close is called. The session begins paused. report may be
// called from any goroutine.
func Start(ctx context.Context, project string, routes []*route.Route, lab Lab, report func(present.Save)) *Session {
	s := &Session{
		project: project,
		report:  report,
		changes: watch.NewChanges(),
		copier:  copier{lab: lab},
		saved:   make(chan struct{}, 1),
		moved:   make(chan struct{}, 1),
		begun:   make(chan struct{}, 1),
	}

	s.ctx, s.cancel = context.WithCancel(ctx)
	s.paused.Store(true)
	s.files.watch = s.changes.Watch
	s.follow(routes)
	s.work.Go(s.watch)
	s.work.Go(s.serve)

	s.work.Go(func() {
		select {
		case <-s.begun:
			lab.Follow(s.ctx, func() { signal(s.moved) })
		case <-s.ctx.Done():
		}
	})

	return s
}

// Close stops the session. The containers keep their files.
func (s *Session) Close() {
	s.cancel()
	s.work.Wait()

	s.turn.Lock()
	defer s.turn.Unlock()

	s.changes.Close()
	s.copier.close()
	s.Pause(true)
}

// wake sends a value on a buffered channel, unless one is already waiting.
func signal(c chan struct{}) {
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
		signal(s.saved)
	}
}

// Migrate runs the jobs of the project again.
func (s *Session) Migrate() {
	s.migrate.Store(true)
	signal(s.saved)
}

// Building implements build.Observer. It notes that the build includes all saves so far, and holds back further saves
// until Built is called.
func (s *Session) Building(routes []*route.Route) {
	s.turn.Lock()
	defer s.turn.Unlock()

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.ctx.Err() == nil {
		s.follow(routes)
	}

	s.building = true
	s.built = s.files.last
	s.pending = pending{after: s.files.last}
}

// Built implements build.Observer. It follows the routes of the new images unless routes is nil, and resumes the
// handling of saves.
func (s *Session) Built(routes []*route.Route) {
	s.turn.Lock()
	defer s.turn.Unlock()

	s.mu.Lock()
	defer s.mu.Unlock()

	s.building = false

	if routes != nil && s.ctx.Err() == nil {
		s.follow(routes)
		s.notice(time.Now(), s.built)
		signal(s.begun)
		s.copier.begin(s.ctx, routes)
	}

	s.pending.inBuild = !s.pending.at.IsZero()
	signal(s.moved)
	signal(s.saved)
}

// setRoutes makes the session follow the sources of routes.
func (s *Session) follow(routes []*route.Route) {
	s.routes = routes
	s.recipes.Store(slices.ContainsFunc(routes, isRecipe))
	s.reportOnce(s.files.follow(s.ctx, routes))
}

// reportWatchProblems tells the user why saves are noticed late or not at all. It does not repeat the previous message.
func (s *Session) reportOnce(failure error) {
	var notes [2]i18n.Text
	if s.files.polling != "" {
		notes[0] = i18n.Textf("some saves are noticed late: %s", s.files.polling)
	}

	if failure != nil && s.ctx.Err() == nil {
		notes[1] = i18n.Textf("saves are not noticed: %s", failure)
	}

	for n, note := range notes {
		if note != "" && note != s.notes[n] {
			s.report(present.Save{Problems: []i18n.Text{note}})
		}
	}

	s.notes = notes
}

// watchFiles records each burst of file changes as a save, until the session is closed.
func (s *Session) watch() {
	for {
		b, open := s.changes.Next(s.ctx)
		if !open {
			return
		}

		s.mu.Lock()
		s.reportOnce(s.files.update(s.ctx, b))
		s.notice(b.At, s.files.last-1)
		s.mu.Unlock()
	}
}

// markPending wakes runRounds if a change after the given save has an effect.
func (s *Session) notice(at time.Time, save int) {
	if !slices.ContainsFunc(s.routes, func(r *route.Route) bool { return len(s.files.since(save, r)) > 0 }) {
		return
	}

	if s.pending.at.IsZero() {
		s.pending.at = at
	}

	signal(s.saved)
}

// labChangeDelay is how long changes of the lab are collected before its machines are listed.
const gathered = 150 * time.Millisecond

// runRounds plays a round after each save and each change of the lab, and reports the outcome, until the session is
// closed.
func (s *Session) serve() {
	var later <-chan time.Time
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-s.moved:
			s.copier.stale.Store(true)
			if later == nil {
				later = time.After(gathered)
			}
			continue
		case <-later:
			later = nil
		case <-s.saved:
		}

		s.turn.Lock()

		if r := s.next(); r != nil {
			s.copier.play(s.ctx, r)

			if s.ctx.Err() == nil && r.Worth() {
				r.Took = time.Since(r.At)
				s.report(r.Save)
			}

			if s.copier.changing { // a rollout may finish without an event
				s.copier.stale.Store(true)
				if later == nil {
					later = time.After(rolloutPoll)
				}
			}
		}

		s.turn.Unlock()
	}
}

// rolloutPollInterval is how often a lab is asked whether its rollout has finished.
const rolloutPoll = 500 * time.Millisecond

// hasPending reports whether a save or a migration is waiting. A value in s.saved does not prove that, because
// nextRound may have taken its save already.
func (s *Session) hasPending() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.pending.at.IsZero() || s.migrate.Load()
}

// nextRound takes the pending saves, and returns a round for them. It returns nil while the containers must stay as
// they are.
func (s *Session) next() *round {
	s.mu.Lock()
	defer s.mu.Unlock()

	p := s.pending
	if s.building || (!s.migrate.Load() && (len(s.routes) == 0 || (s.paused.Load() && !p.at.IsZero()))) {
		return nil
	}

	p.migrate = s.migrate.Swap(false)
	s.pending = pending{after: s.files.last}
	if other := s.Yields(); other != "" && !p.migrate {
		if !p.at.IsZero() {
			s.report(present.Save{Note: other})
		}
		return nil
	}

	r := &round{pending: p, routes: s.routes, built: s.built, last: s.files.last, report: s.report}
	r.since = func(save int, of *route.Route) []change {
		s.mu.Lock()
		defer s.mu.Unlock()
		return slices.DeleteFunc(s.files.since(save, of), func(c change) bool {
			return c.save > r.last && p.at.IsZero() // a later save is reported in its own round
		})
	}

	r.overtaken = s.hasPending
	r.At = p.at
	r.Migration = p.migrate

	if p.at.IsZero() {
		r.At = time.Now()
	}

	for _, of := range s.routes {
		for _, c := range s.files.since(p.after, of) {
			name, _ := route.Inside(s.project, c.file)
			r.Files = append(r.Files, name)
		}
	}

	r.Files = slices.Compact(slices.Sorted(slices.Values(r.Files)))
	return r
}
