package session

import (
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
)

// A branch has the same history and its own future. The original session does not change.
func TestBranch(t *testing.T) {
	app := application(t, "")
	world := func() World { return simulator.New(app, simulator.Options{Seed: 2}) }
	s := New(world(), app, 0)
	s.Do(manager.DeployAndStart{})
	rest(t, s)

	started := s.View().Len
	s.Do(manager.UndeployAll{Path: "/app2"})
	s.Do(manager.Remove{Path: "/app2", Deferred: true})
	rest(t, s)

	before := s.View()
	other := New(s.Replayer(world, started+1)(), app, 0)
	if now := s.Replayer(world, -1)(); now.Now() != before.Now || now.Trace().Hash() != before.Trace.Hash() {
		t.Errorf("the present again is at %v, not at %v", now.Now(), before.Now)
	}

	if got := other.View(); len(got.Statuses) != 10 || got.Len < started || got.Now >= before.Now {
		t.Errorf("the branch begins at %v with %d instances", got.Now, len(got.Statuses))
	}

	other.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})
	rest(t, other)

	for i := range started {
		a := other.View().Trace.At(i)
		b := before.Trace.At(i)
		if a != b {
			t.Fatalf("the past is another one: %v, %v", a, b)
		}
	}

	if s.View() != before {
		t.Error("the old session moved")
	}
}
