package simulator

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// A replayed world has the same trace as the original one, independent of the steps in which time advanced, and
// continues in the same way.
func TestReplay(t *testing.T) {
	app := sampleApp(t, "lamp")
	for seed := range uint64(20) {
		o := Options{Seed: seed}
		first := New(app, o)
		for i, a := range rough(t).Acts {
			switch s := a.Step.(type) {
			case scenario.Do:
				first.Do(s.Op)
			case scenario.Break:
				_ = first.Break(s.Fault)
			case scenario.Run:
				for end := first.Now() + s.For; first.Now() < end; { // in small steps, as the terminal does
					first.Run(min(end, first.Now()+time.Duration(i+1)*37*time.Millisecond))
				}
			case scenario.Settle:
				first.Settle(settleTimeout)
			}

			first.Step()
		}

		first.Run(first.Now() + time.Minute)

		for _, entry := range []int{0, 1, first.Trace().Len() / 3, first.Trace().Len() / 2, first.Trace().Len() - 1} {
			again := New(app, o)
			done := again.Replay(first.Deeds(), entry)
			for e := range again.Trace().Since(0) {
				if was := first.Trace().At(e.Seq); was != e {
					t.Fatalf("seed %d, up to entry %d: %v, it was %v", seed, entry, e, was)
				}
			}

			if n := again.Trace().Len(); n <= entry {
				t.Errorf("seed %d: %d entries, wanted is entry %d", seed, n, entry)
			}

			again.Replay(first.Deeds()[done:], first.Trace().Len()-1)
			if again.Trace().Hash() != first.Trace().Hash() {
				t.Errorf("seed %d, from entry %d: it goes on in another way", seed, entry)
			}
		}
	}
}

// Replay omits later changes. A different change at that point leads to a different continuation.
func TestReplayLeavesOutWhatCameLater(t *testing.T) {
	app := sampleApp(t, "lamp")
	first := New(app, Options{Seed: 1})
	first.Do(manager.DeployAndStart{})
	first.Settle(settleTimeout)

	rested := first.Trace().Len() - 1
	first.Do(manager.UndeployAll{})
	first.Settle(settleTimeout)

	again := New(app, Options{Seed: 1})
	if done := again.Replay(first.Deeds(), rested); done != 1 {
		t.Errorf("%d deeds are done again", done)
	}

	again.Settle(settleTimeout)
	if len(again.unmetInstances()) != 0 || again.Trace().Len() != rested+1 {
		t.Errorf("%d entries, %d instances are not started", again.Trace().Len(), len(again.unmetInstances()))
	}
}
