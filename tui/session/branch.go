package session

import (
	"maps"

	"github.com/roboconf/workbench/model"
)

// Branch returns a new session for a world that Again has recreated. app is the application that was last applied in
// that world.
func (s *Session) Branch(world World, app *model.Application) *Session {
	branch := New(world, app, s.speed)
	branch.rollbackTargets = maps.Clone(s.rollbackTargets)
	return branch
}

// Replayer returns a function that creates worlds with the same history as this session. The history is replayed up to
// an entry of the trace, or up to now if entry is negative. fresh creates a world in its initial state. The returned
// function may be slow, and can be called from any goroutine. This session does not change.
func (s *Session) Replayer(fresh func() World, entry int) func() World {
	deeds := s.world.Deeds()
	now := s.world.Now()
	last := s.world.Trace().Len() - 1
	return func() World {
		w := fresh()

		if entry >= 0 {
			w.Replay(deeds, entry)
			return w
		}

		w.Replay(deeds, last)
		w.Run(now)
		return w
	}
}
