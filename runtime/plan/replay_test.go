package plan_test

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/manager"
)

// A worker that loses its disk at any moment of a rollout comes back with the version and the weight of its turn.
func TestRolloutSurvivesLostDisks(t *testing.T) {
	calm := newTiers(t, 3)
	next := tiers("baa", 3, "at least 2 Worker", "canary Worker at 10%")
	calm.push(next)
	calm.expect(manager.RolloutRunning, "baa")

	for _, machine := range []string{"/web1", "/web3"} {
		for events, more := 0, true; more; events++ {
			s := newTiers(t, 3)
			s.push(next)
			for range events {
				more = s.Move()
			}

			s.Kill(machine)
			delete(s.serves, machine+"/worker")
			s.Settle()
			s.Boot(fsmtest.App, machine, "boot-2", nil)
			s.Advance(time.Minute)
			s.expect(manager.RolloutRunning, "baa")
			if s.shares[len(s.shares)-1] != calm.shares[len(calm.shares)-1] {
				t.Fatalf("%s after %d events: the shares are %v", machine, events, s.shares)
			}

			s.must(manager.PromoteRollout{})
			s.expect(manager.RolloutDone, "bbb")
			s.expectUpToDate(next)
		}
	}
}
