package saves

import (
	"testing"
	"time"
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
