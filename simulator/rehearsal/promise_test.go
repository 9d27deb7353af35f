package rehearsal

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/whatif"
)

var seeds = flag.Int("seeds", 100, "number of the stories of TestPlansKeepTheirPromise")

// Where a plan says "no interruption", a visitor meets none, with other durations, slow links, overlapping pushes and
// kills of the manager. When a rollout is done, every importer has applied the present exports. A redundant application
// always gets that promise.
func TestPlansKeepTheirPromise(t *testing.T) {
	t.Parallel()

	pushes := 0
	promises := 0
	count := *seeds

	pinned := []uint64{
		46, 112, 349, 486, 698, 1143, 1328, 1387, 1406, 1483, 2561,
		11182, 14106, 15721, 34058, 34669, 34792, 43989, 45783, 70892, 75719,
	}

	if count == 1 {
		pinned = nil
	} else if testing.Short() {
		count /= 5
	}

	for _, n := range seed.List(t, count, pinned...) {
		t.Run(fmt.Sprint(seed.Env, "=", n), func(t *testing.T) {
			s := newStory(t, n)
			for k := range 3 {
				s.edit()
				pushes++
				if s.push(k < 2 && s.IntN(3) == 0) {
					promises++
				}
			}
		})
	}

	t.Logf("%d of %d plans promised no interruption", promises, pushes)
}

func TestRequestedStopOfTheEntryGetsNoPromise(t *testing.T) {
	s := newStory(t, 1)
	s.redundant = false
	s.extras[0].version++
	s.w.Do(manager.Request{Path: "/front1/it", State: lifecycle.DeployedStopped})
	if s.push(false) {
		t.Errorf("the plan promises no interruption:\n%s", &s.log)
	}
}

// stateless are the exports of a service whose only instance gets a successor by the default lines.
const stateless = "exports: ip, random[port] port, stateless = true;\n"

// story is a random application that gets random releases.
type story struct {
	*rand.Rand
	t      *testing.T
	w      *simulator.World
	tiers  []tier // each calls the next one
	extras []tier // a job and a cache
	lines  string
	runs   plan.Want
	// redundant means that the entry reloads and never changes, and that all others have copies or are stateless.
	redundant bool
	log       strings.Builder
}

func (s *story) oneOf(options ...string) string { return options[s.IntN(len(options))] }

func newStory(t *testing.T, n uint64) *story {
	s := &story{Rand: rand.New(rand.NewPCG(n, 53)), t: t}
	s.redundant = s.IntN(2) == 0

	names := []string{"Front", "Web", "Api", "Store"}[:2+s.IntN(3)]
	for k, name := range names {
		c := tier{name: name, count: s.count(), graph: listens + s.oneOf("", "exports: weight = 100;\n")}
		c.settings = s.oneOf(reloads, restarts, restarts+"on-missing-import = keep\n")
		c.script = s.oneOf("", "", "", "update")

		optional := ""
		if k == 0 {
			c.count = 1
			c.settings = reloads
			c.machine = published
			optional = s.oneOf("", " (optional)")
		} else if k == 1 && s.redundant && n%5 == 0 {
			c.count = 1
			c.settings = reloads
			c.graph = stateless
		} else if s.IntN(3) == 0 {
			s.lines += fmt.Sprintf(s.oneOf("at least 1 %s\n", "surge %s by 1\n", "roll %s by 1\n"), name)
		}

		if k+1 < len(names) {
			c.graph += "imports: " + names[k+1] + ".*" + optional + ";\n"
		}

		s.tiers = append(s.tiers, c)
	}

	s.extras = []tier{
		{name: "Job", graph: "exports: ip;", settings: "job = true", count: 1},
		{name: "Cache", graph: listens, settings: restarts, count: 1},
	}

	s.tiers[1].graph += s.oneOf("", "imports: Job.*;\n")
	s.runs = s.files()
	s.w = simulator.New(s.runs.App, simulator.Options{
		Seed:    n + 1,
		Recipes: s.runs.Recipes,
		Strict:  n%8 == 0,
		Wire:    n%8 == 0,
	})

	s.w.Do(manager.DeployAndStart{})
	s.w.Settle(whatif.Longest)
	return s
}

func (s *story) count() int {
	if s.redundant {
		return 2 + s.IntN(2)
	}
	return 1 + s.IntN(3)
}

func (s *story) files() plan.Want {
	fmt.Fprintf(&s.log, "files: %q %q\n", s.lines, fmt.Sprint(s.tiers))
	return releaseOf(s.t, s.lines, slices.Concat(s.tiers, s.extras)...)
}

func (s *story) edit() {
	for range 1 + s.IntN(2) {
		c, kind := &s.tiers[1+s.IntN(len(s.tiers)-1)], s.IntN(10)
		switch {
		case kind < 2:
			c.count = s.count()
		case kind == 2:
			c.graph = strings.Replace(c.graph, "port = ", "port = 1", 1)
		case kind == 3 && !strings.Contains(c.graph, "Cache"):
			c.graph += "imports: Cache.ip;\n"
		case kind == 4:
			s.extras[0].version++
		case kind == 5 && !s.redundant:
			s.tiers[0].version++
		default:
			c.version++
		}
	}
}

// push plans and rehearses as a manager does, then executes the plan. If it is cut, the next one comes before its end.
func (s *story) push(cut bool) (promised bool) {
	w, want := s.w, s.files()
	p := plan.Make(want, haveOf(w, s.runs.App, s.runs.Recipes))
	if p.Conflict != nil || p.Empty() {
		return false
	}

	now := api.App{
		Summary: manager.Summary{Name: "a"}, Graph: w.Graph(), Instances: w.Instances(), Statuses: w.Statuses(),
		Recipes: s.runs.Recipes, Automation: w.Automation(), Rollout: w.Rollout(), Recovering: w.Recovering(),
	}

	scene := Scene{New: want.App, NewRecipes: want.Recipes, Plan: p}.From(now, simulator.Options{Seed: 1})
	r := simulate(scene)
	fmt.Fprintf(&s.log, "at %v: %v\n%s\n", w.Now(), r.Visitor, p)
	if r.Violations != nil && !s.redundant { // it is refused
		return false
	}

	promised = r.Visitor != nil && !r.Visitor.Interrupted
	if s.redundant && !now.Rollout.Open() && (!promised || r.Violations != nil) {
		s.fail("no promise: %v %v", r.Visitor, r.Violations)
	}

	s.runs = want
	s.slowLinks()
	s.execute(scene.startPlan(w, true), promised, cut)

	return promised
}

func (s *story) slowLinks() {
	for _, machine := range s.w.Instances() {
		if s.IntN(6) == 0 {
			delay := fault.Delay{Machine: "/" + machine.Name, By: 100 * time.Millisecond, Most: s.upTo(slowLinkDelay)}
			_ = s.w.Break(delay) // it may not exist yet
		}
	}
}

func (s *story) upTo(d time.Duration) time.Duration { return time.Duration(s.Int64N(int64(d))) }

func (s *story) execute(x *execution, promised, cut bool) {
	w := s.w
	end := x.start + whatif.Longest
	kill := x.start + s.upTo(time.Minute)

	if cut {
		end = x.start + s.upTo(20*time.Second)
	}

	step := func() {
		w.Step()
		if promised && x.visitor.Result().Interrupted {
			s.fail("broken promise at %v: %s", w.Now(), x.visitor.Result().Path)
		}
	}

	for w.Rollout().Open() && w.Now() < end {
		step()
		if w.Now() > kill {
			fmt.Fprintf(&s.log, "the manager is killed at %v\n", w.Now())
			w.RestartManager()
			kill = w.Now() + s.upTo(2*time.Minute)
		}
	}

	if r := w.Rollout(); cut && r.Open() {
		return
	} else if r.State != manager.RolloutDone {
		s.fail("not done: %s %s", r.State, r.Reason)
	}

	if stale := w.Unapplied(); stale != nil || x.visitor.Result().Lasting {
		s.fail("done too early at %v: %v, %v", w.Now(), stale, x.visitor.Result())
	}

	for !cut && w.Now() < end && !w.AtRest() {
		step()
	}

	if w.Broken() != nil {
		s.fail("violated: %v", w.Broken())
	}
}

// fail ends a story. One that is played alone shows its trace.
func (s *story) fail(format string, args ...any) {
	s.t.Helper()
	if *seeds == 1 {
		for e := range s.w.Trace().Since(0) {
			fmt.Fprintln(&s.log, e)
		}
		s.t.Log(&s.log)
	}
	s.t.Fatalf(format, args...)
}
