// Package simulatortest compares the runs of real deployments with simulated ones.
package simulatortest

import (
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// Chapter is one part of a story: its operations, and what must be true before the next part.
type Chapter struct {
	Ops     []manager.Op
	State   lifecycle.State
	Paths   []string // the instances that must reach State; empty for all
	Gone    string   // a path that must not exist any more
	Restart bool     // the broker restarts in the middle of the chapter
}

// Start is the chapter in which everything is deployed and started.
var Start = Chapter{Ops: []manager.Op{manager.DeployAndStart{}}, State: lifecycle.DeployedStarted}

const (
	runsPerRound = 600
	maxRounds    = 4
)

// Forecast is what many simulated runs of a story have in common when their durations vary widely at random.
type Forecast struct {
	// Recipes is set if the moves are recipe runs rather than changes of state. That is needed because the manager
	// misses states while the broker is down (MS-72).
	Recipes bool

	simulate func(t testing.TB, seed uint64) []trace.Move

	mu     sync.Mutex
	runs   [][]trace.Move
	orders []*trace.Order // the common order after each round
}

// forecasts caches the forecasts of this process, keyed by sample and story.
var forecasts sync.Map

// Simulate returns the forecast of a story of a sample. All tests share it, so no simulation runs twice.
func Simulate(t testing.TB, sample string, story ...Chapter) *Forecast {
	t.Helper()

	restarts := slices.ContainsFunc(story, func(c Chapter) bool { return c.Restart })
	key := fmt.Sprintf("%s %#v", sample, story)

	files, err := samples.Find(sample)
	if err != nil {
		t.Fatal(err)
	}

	app := loadApp(t, files.FS)
	f := &Forecast{Recipes: restarts}
	f.simulate = func(t testing.TB, seed uint64) []trace.Move { return f.simulateStory(t, app, story, seed) }
	shared, _ := forecasts.LoadOrStore(key, f)

	return shared.(*Forecast).simulateFirstRound(t)
}

// SimulateScenario returns the forecast of a scenario, whose expectations must be met in every run. No action takes
// more than 10 s, because rules decide differently when machines are slow.
func SimulateScenario(t testing.TB, files fs.FS, text string) *Forecast {
	t.Helper()

	story, err := scenario.Parse("scenario", text)
	if err != nil {
		t.Fatal(err)
	}

	app := loadApp(t, files)
	f := &Forecast{simulate: func(t testing.TB, seed uint64) []trace.Move {
		durations := randomProfile(t, rand.New(rand.NewPCG(seed, 0)), app, 10*time.Second, "/app3", "/app4")
		r := simulator.Run(app, simulator.Options{Seed: seed, Profile: durations, Scenario: story})
		if !r.OK() {
			t.Fatalf("seed %d: %v %v %v", seed, r.Failed, r.Unmet, r.Broken)
		}

		return withoutDeploying(r.Trace.Moves())
	}}

	return f.simulateFirstRound(t)
}

func loadApp(t testing.TB, files fs.FS) *model.Application {
	t.Helper()
	loaded := load.Dir(files, load.Options{}, nil)
	if !loaded.HasGraph {
		t.Fatal(loaded.Problems)
	}
	return loaded.App
}

// simulateFirstRound simulates the first round, fails the test if the runs have no order in common, and returns f.
func (f *Forecast) simulateFirstRound(t testing.TB) *Forecast {
	t.Helper()
	if order, _ := f.upToRound(t, 0); order.Pairs() == 0 {
		t.Fatal("the simulation orders nothing")
	}
	return f
}

// Runs returns the simulated runs of the first round.
func (f *Forecast) Runs(t testing.TB) [][]trace.Move {
	t.Helper()
	_, runs := f.upToRound(t, 0)
	return runs
}

// Check compares a real run with the simulated runs, and fails the test if it differs. The simulated runs may share an
// order by chance, so a difference only counts if further rounds of simulations confirm it.
func (f *Forecast) Check(t testing.TB, moves []trace.Move) {
	t.Helper()

	if !f.Recipes {
		moves = withoutDeploying(moves)
	}

	var differences []string
	for n := range maxRounds {
		order, _ := f.upToRound(t, n)
		differences = order.Differs(moves)
		if len(differences) == 0 {
			t.Logf("%d moves keep the order of %d simulated pairs", len(moves), order.Pairs())
			return
		}
	}

	t.Errorf("not as simulated:\n%s\nthe moves were: %v", strings.Join(differences, "\n"), moves)
}

// upToRound returns the common order and the runs of the rounds 0 to n. It simulates the rounds that are missing.
func (f *Forecast) upToRound(t testing.TB, n int) (*trace.Order, [][]trace.Move) {
	t.Helper()

	first := seed.First(t)

	f.mu.Lock()
	defer f.mu.Unlock()

	for len(f.orders) <= n {
		for len(f.runs) < (len(f.orders)+1)*runsPerRound {
			f.runs = append(f.runs, f.simulate(t, first+uint64(len(f.runs))))
		}
		f.orders = append(f.orders, trace.Agree(f.runs...))
	}

	return f.orders[n], f.runs[:(n+1)*runsPerRound]
}

// simulateStory simulates the story once, and returns its moves.
func (f *Forecast) simulateStory(t testing.TB, app *model.Application, story []Chapter, seed uint64) []trace.Move {
	t.Helper()

	random := rand.New(rand.NewPCG(seed, 0))
	durations := randomProfile(t, random, app, 200*time.Second, "/app3")
	w := simulator.New(app, simulator.Options{Seed: seed, Profile: durations})
	for _, c := range story {
		for _, op := range c.Ops {
			if id := w.Do(op); len(w.Refused(id)) > 0 {
				t.Fatalf("seed %d: %T: %v", seed, op, w.Refused(id))
			}
		}

		if c.Restart {
			w.Run(w.Now() + time.Duration(random.IntN(20_000))*time.Millisecond)
			if err := w.Break(fault.RestartBroker{}); err != nil {
				t.Fatal(err)
			}
		}

		if !w.Settle(w.Now() + time.Hour) {
			t.Fatalf("seed %d does not settle", seed)
		}
	}

	if f.Recipes {
		return endedRecipes(w.Trace())
	}

	return withoutDeploying(w.Trace().Moves())
}

// withoutDeploying removes the moves at which deployments begin, because only a real agent fetches files first (MS-65).
func withoutDeploying(moves []trace.Move) []trace.Move {
	deploying := func(m trace.Move) bool { return m.To == lifecycle.Deploying.String() }
	return slices.DeleteFunc(slices.Clone(moves), deploying)
}

// endedRecipes returns the recipes of a simulation in the order in which they finished. A real recipe may report at any
// moment of its run, but never before a recipe that it waits for. Initialize recipes are left out, because no sample
// has one.
func endedRecipes(all *trace.Trace) (moves []trace.Move) {
	for e := range all.Since(0) {
		if e.Kind == trace.Recipe && e.To == trace.Ended && e.From != lifecycle.Initialize.String() {
			moves = append(moves, trace.Move{Path: e.Path, To: e.From})
		}
	}
	return moves
}

// randomProfile returns a profile with durations of any order of magnitude, from a millisecond up to limit, so that an
// order which only depends on timing occurs both ways. copies are the paths of the replicas that a story makes of
// /app1.
func randomProfile(
	t testing.TB, random *rand.Rand, app *model.Application, limit time.Duration, copies ...string,
) *profile.Profile {
	t.Helper()

	var text strings.Builder
	lines := func(path string) {
		actions := []string{"deploy", "start", "update", "stop", "undeploy"}
		if strings.Count(path, "/") == 1 {
			actions = []string{"create", "configure", "boot", "terminate"}
		}

		for _, action := range actions {
			took := time.Duration(math.Pow(float64(limit.Milliseconds()), random.Float64())) * time.Millisecond
			fmt.Fprintf(&text, "%q %s %s\n", path, action, took)
		}
	}

	for path := range model.Walk(app.Instances) {
		lines(path)
		if below, found := strings.CutPrefix(path, "/app1"); found {
			for _, machine := range copies {
				lines(machine + below)
			}
		}
	}

	text.WriteString("network latency 1ms..3s\n") // messages arrive in any order; heartbeats still come in time

	p, err := profile.Parse("profile", text.String())
	if err != nil {
		t.Fatal(err)
	}

	return p
}
