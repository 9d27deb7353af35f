package simulator

import (
	"runtime"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// rough returns a scenario that uses all sources of randomness.
func rough(t testing.TB) *scenario.Story {
	t.Helper()

	s, err := scenario.Parse("rough", `
deploy all
run 7s
drop /app1 30%
duplicate /app2 50%
delay /back 2s
run 20s
replicate /app1 as app3
deploy all /app3
crash /app2
run 30s
heal /app2
partition /front
stop /back/mysql
run 40s
heal
start /back/mysql
settle
`)
	if err != nil {
		t.Fatal(err)
	}

	return s
}

// The same model, scenario and seed produce the same trace on every machine.
func TestSameSeedSameTrace(t *testing.T) {
	app := sampleApp(t, "lamp")
	progress := func(seed uint64) *Report { return Run(app, Options{Seed: seed, Scenario: rough(t)}) }
	first := progress(5)
	if !first.OK() {
		t.Errorf("%v %v %v", first.Unmet, first.Broken, first.Failed)
	}

	for _, procs := range []int{1, 2, 8} {
		before := runtime.GOMAXPROCS(procs)
		for range 3 {
			if again := progress(5); again.Summary() != first.Summary() {
				t.Errorf("GOMAXPROCS=%d: %s, before %s", procs, again.Summary(), first.Summary())
			}
		}
		runtime.GOMAXPROCS(before)
	}

	seen := map[string]uint64{}
	for seed := range uint64(20) {
		hash := progress(seed).Hash
		if other, twice := seen[hash]; twice {
			t.Errorf("seeds %d and %d give the same trace", seed, other)
		}
		seen[hash] = seed
	}
}

// MS-80: encoding and decoding each message does not change the trace.
func TestWireChangesNothing(t *testing.T) {
	t.Parallel()

	app := sampleApp(t, "lamp")
	for seed := range uint64(10) {
		o := Options{Seed: seed, Scenario: rough(t), Messages: true}
		handed := Run(app, o)
		o.Wire = true
		o.Strict = true
		if wired := Run(app, o); wired.Summary() != handed.Summary() || !wired.OK() {
			t.Errorf("seed %d: handed over %s, by wire %s %v", seed, handed.Summary(), wired.Summary(), wired.Broken)
		}
	}

	for _, seed := range fewSeeds(t) {
		tr := newTrial(t, seed, true, judgeChaos)
		tr.messages = true
		plain, _ := tr.play(tr.steps)
		tr.wire = true

		wired, broken := tr.play(tr.steps)
		if plain.Trace().Hash() != wired.Trace().Hash() || len(broken) > 0 {
			t.Fatalf("seed %d: the wire shows in the trace %v", seed, broken)
		}
	}
}

// If the world settles after each step, the final state does not depend on timing, nor on duplicates and reordering
// between senders.
func TestTimingChangesNothing(t *testing.T) {
	t.Parallel()

	for _, seed := range fewSeeds(t) {
		tr := newTrial(t, seed, true, nil)
		var ends []string
		for run := range uint64(4) {
			ends = append(ends, tr.end(t, seed*10+run, run >= 2))
		}

		for run, end := range ends {
			if end != ends[0] {
				t.Fatalf("seed %d: run %d ends otherwise:\n%s\nnot as\n%s", seed, run, end, ends[0])
			}
		}
	}
}

// end executes the operations of a scenario, and settles after each. If rough is set, links lose and duplicate
// messages. It returns the final state.
func (tr *trial) end(t *testing.T, seed uint64, rough bool) string {
	w := New(tr.app, Options{Seed: seed})
	for _, s := range append([]scenario.Step{scenario.Do{Op: manager.DeployAndStart{}}}, tr.steps...) {
		do, ok := s.(scenario.Do)
		if !ok {
			continue
		}

		w.Do(do.Op)

		if rough {
			for _, path := range sortedAgents(w) {
				_ = w.Break(fault.Drop{Machine: path, Rate: 0.2})
				_ = w.Break(fault.Duplicate{Machine: path, Rate: 0.5})
				_ = w.Break(fault.Delay{Machine: path, By: time.Duration(len(path)) * 100 * time.Millisecond})
			}
		}

		if !w.Settle(w.Now() + untilRest) {
			t.Fatalf("seed %d: it does not settle", seed)
		}
	}

	end := ""
	for _, i := range w.System().Instances {
		end += i.Path + " " + i.State.String() + "\n"
	}

	return end
}
