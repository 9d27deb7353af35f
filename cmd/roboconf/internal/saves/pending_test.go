package saves

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/build/route"
)

// An editor's save can give two signals, of which the second is still there when the round has taken the save.
func TestOnlyAnotherSaveOvertakesARound(t *testing.T) {
	s := &Session{savesPending: make(chan struct{}, 1)}
	s.Migrate()

	r := s.nextRound()
	if r.isOvertaken() {
		t.Error("the signal of the round itself counts as the next save")
	}

	s.pending.firstAt = time.Now()

	if !r.isOvertaken() {
		t.Error("the next save is not noticed")
	}
}

func TestAnOverdueBuildOvertakesASaveButNoMigration(t *testing.T) {
	s := &Session{savesPending: make(chan struct{}, 1), routes: []*route.Route{{}}}
	save := s.nextRound()
	s.Migrate()
	migration := s.nextRound()

	s.buildWaitsSince.Store(new(time.Now().Add(time.Hour)))
	if save.isOvertaken() {
		t.Error("a build does not wait for restarted programs")
	}

	s.buildWaitsSince.Store(new(time.Now().Add(-2 * buildPatience)))
	if !save.isOvertaken() || migration.isOvertaken() {
		t.Errorf("overtaken are the save: %t, the migration: %t", save.isOvertaken(), migration.isOvertaken())
	}
}
