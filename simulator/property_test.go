package simulator

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/scenario"
)

var (
	saved   = flag.String("story", "", "tell a story that was saved, and show its messages")
	stories = flag.Int("stories", 2000, "how many random stories each property test tells; 1 shows the trace")
)

// seeds returns the seeds of the random scenarios: one for each of -stories, or for a twentieth of them with -short.
func seeds(t *testing.T) []uint64 {
	n := *stories
	if testing.Short() {
		n /= 20
	}
	return seed.List(t, max(n, 1))
}

// fewSeeds returns a tenth of the seeds, for tests that run each scenario several times.
func fewSeeds(t *testing.T) []uint64 {
	all := seeds(t)
	return all[:max(1, len(all)/10)]
}

// trial is one random scenario, with its seed.
type trial struct {
	seed           uint64
	sketch         *sketch
	app            *model.Application
	steps          []scenario.Step
	messages, wire bool
	judge          func(w *World) []property.Broken // returns the violated properties at the end
	begin          func(w *World)                   // prepares the world; nil for nothing
}

func newTrial(t *testing.T, seed uint64, chaos bool, judge func(w *World) []property.Broken) *trial {
	c := newRNG(seed, "story", "")
	s := draw(&c)
	other := newRNG(seed, "services", "")
	s.drawServices(&other)

	files := fstest.MapFS{
		"descriptor/application.properties": {Data: []byte(
			"application-name = random\ngraph-entry-point = main.graph\ninstance-entry-point = main.instances\n")},
		"graph/main.graph":         {Data: []byte(s.graph)},
		"instances/main.instances": {Data: []byte(s.instances)},
	}

	for _, f := range s.recipes() {
		files[f.Name] = &fstest.MapFile{Data: f.Data}
	}

	r := load.Dir(files, load.Options{}, nil)
	if !r.HasGraph || len(r.App.Instances) == 0 {
		t.Fatalf("seed %d: no application: %v\n%s%s", seed, r.Problems, s.graph, s.instances)
	}

	return &trial{seed: seed, sketch: s, app: r.App, steps: plot(&c, s, chaos), judge: judge}
}

// play executes steps in a new world, and returns the violated properties at the end.
func (tr *trial) play(steps []scenario.Step) (w *World, broken []property.Broken) {
	w = New(tr.app, Options{Seed: tr.seed, Strict: tr.seed%2 == 0, Messages: tr.messages, Wire: tr.wire})
	if tr.begin != nil {
		tr.begin(w)
	}

	defer func() {
		if r := recover(); r != nil {
			broken = append(broken, property.Broken{Property: "panic", Text: fmt.Sprint(r)})
		}
	}()

	for _, s := range steps {
		switch s := s.(type) {
		case scenario.Do:
			w.Do(s.Op)
		case scenario.Break:
			_ = w.Break(s.Fault) // the target of the fault may not exist
		case scenario.Load:
			_ = w.Load(s) // the probe may not exist
		case scenario.Run:
			w.Run(w.Now() + s.For)
		}
	}

	broken = tr.judge(w)
	return w, append(slices.Clone(w.broken), broken...)
}

// run executes the scenario. If it fails, the scenario is reduced, saved and logged.
func (tr *trial) run(t *testing.T) bool {
	w, broken := tr.play(tr.steps)
	if *stories == 1 {
		t.Logf("%s%s\n%s", tr.sketch.graph, tr.sketch.instances, linesSince(w, 0))
	}

	if len(broken) == 0 {
		return true
	}

	kind := broken[0].Property
	steps := reduce(tr.steps, func(steps []scenario.Step) bool {
		_, b := tr.play(steps)
		return slices.ContainsFunc(b, func(b property.Broken) bool { return b.Property == kind })
	})

	w, broken = tr.play(steps)
	t.Errorf("seed %d breaks a property (replay with %s=%d and -stories=1), reduced to %d steps, saved as %s",
		tr.seed, seed.Env, tr.seed, len(steps), tr.save(t, steps))
	for _, b := range broken {
		t.Error(b)
	}

	t.Logf("%s%sservices: %v\n%s\n%s", tr.sketch.graph, tr.sketch.instances, tr.sketch.services, texts(steps),
		linesSince(w, max(0, w.Trace().Len()-50)))
	return false
}

func texts(steps []scenario.Step) string {
	lines := make([]string, len(steps))
	for i, s := range steps {
		lines[i] = s.String()
	}
	return strings.Join(lines, "\n")
}

// save writes the scenario to a file that TestStories can run.
func (tr *trial) save(t *testing.T, steps []scenario.Step) string {
	story := &scenario.Story{}
	for _, s := range steps {
		story.Acts = append(story.Acts, scenario.Act{Step: s})
	}

	data := txtar.Format(&txtar.Archive{Comment: []byte(fmt.Sprintf("Seed %d.\n", tr.seed)), Files: append([]txtar.File{
		{Name: "graph/main.graph", Data: []byte(tr.sketch.graph)},
		{Name: "instances/main.instances", Data: []byte(tr.sketch.instances)},
		{Name: "story", Data: []byte(story.String())},
	}, tr.sketch.recipes()...)})

	file := filepath.Join(os.TempDir(), fmt.Sprintf("%s-%d.txtar", strings.ReplaceAll(t.Name(), "/", "-"), tr.seed))
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Error(err)
	}

	return file
}

// reduce removes steps as long as the scenario still fails: first halves, then smaller parts (delta debugging).
func reduce(steps []scenario.Step, fails func([]scenario.Step) bool) []scenario.Step {
	for size := len(steps) / 2; size > 0; {
		reduced := false
		for from := 0; from+size <= len(steps); {
			fewer := slices.Concat(steps[:from], steps[from+size:])
			if fails(fewer) {
				steps = fewer
				reduced = true
			} else {
				from += size
			}
		}

		if !reduced {
			size /= 2
		}
	}

	return steps
}

// untilRest is the time limit for a small application. If it takes longer, it never settles.
const untilRest = 3 * time.Hour

// mendAll ends all faults. It does so twice, because an agent that was asked to stop does so only after its recipe.
func mendAll(w *World) {
	_ = w.Break(fault.Heal{}) // cannot fail
	w.Settle(w.Now() + untilRest)
	_ = w.Break(fault.Heal{}) // cannot fail
}

func sortedAgents(w *World) []string {
	var paths []string
	for path := range w.agents {
		paths = append(paths, path)
	}

	slices.Sort(paths)
	return paths
}

func rest(w *World) []property.Broken {
	if !w.Settle(w.Now() + untilRest) {
		return []property.Broken{{Property: "nothing goes on for ever", Text: "it does not settle"}}
	}

	quiet := w.lastActivity
	w.Run(w.Now() + 10*time.Minute)
	if w.lastActivity != quiet {
		return []property.Broken{{Property: "at rest only heartbeats", Text: "something goes on"}}
	}

	w.checkAtRest()
	return nil
}

// After the last fault the world settles: agents, manager and real state agree. If a start of everything is requested,
// everything that can start is started (computed from the model alone), and the rest waits for the right import. If
// everything is undeployed, nothing is left.
func TestChaos(t *testing.T) {
	t.Parallel()

	failures := 0
	for _, seed := range seeds(t) {
		if !newTrial(t, seed, true, judgeChaos).run(t) {
			failures++
			if failures == 3 {
				t.Fatal("more stories fail: mend these first")
			}
		}
	}
}

func judgeChaos(w *World) []property.Broken {
	mendAll(w)

	if b := rest(w); b != nil {
		return b
	}

	for _, i := range w.System().Instances {
		if i.Machine && i.State != lifecycle.DeployedStarted && i.State != lifecycle.NotDeployed {
			// a machine that died before its first message: the user undeploys it
			w.Do(manager.UndeployAll{Path: i.Path})
		}
	}

	if b := rest(w); b != nil {
		return b
	}

	w.Do(manager.DeployAndStart{})

	if b := rest(w); b != nil {
		return b
	}

	if b := w.System().Everything(); b != nil {
		return b
	}

	w.Do(manager.UndeployAll{})

	if b := rest(w); b != nil {
		return b
	}

	return nothingLeft(w)
}

// nothingLeft returns the violated properties after everything was undeployed.
func nothingLeft(w *World) []property.Broken {
	var all []property.Broken
	for _, i := range w.System().Instances {
		if i.State != lifecycle.NotDeployed {
			all = append(all, property.Broken{
				Property: "undeploy leaves nothing",
				Path:     i.Path,
				Text:     "is " + i.State.String(),
			})
		}
	}

	for _, c := range w.clients[1:] {
		if c.machine.power != powerGone || len(w.broker.Bound(c.queue)) > 0 {
			all = append(all, property.Broken{
				Property: "no machine without an owner",
				Path:     c.path,
				Text:     "is still there",
			})
		}
	}

	return all
}

// Links that lose, delay, duplicate and block messages only delay an application. After the faults end, it reaches
// the requested state without another request.
func TestBadLinksOnlyDelay(t *testing.T) {
	t.Parallel()

	failures := 0
	for _, seed := range seeds(t) {
		tr := newTrial(t, seed, false, func(w *World) []property.Broken {
			mendAll(w)
			if b := rest(w); b != nil {
				return b
			}
			return w.System().Everything()
		})

		kept := []scenario.Step{scenario.Do{Op: manager.DeployAndStart{}}}
		for _, s := range tr.steps {
			if _, op := s.(scenario.Do); !op {
				kept = append(kept, s)
			}
		}

		tr.steps = kept

		if !tr.run(t) {
			failures++
			if failures == 3 {
				t.Fatal("more stories fail: mend these first")
			}
		}
	}
}

// Machines that lose their disks at any time, also over bad links, get everything back without a request.
func TestLostDisksOnlyDelay(t *testing.T) {
	t.Parallel()

	for _, seed := range seeds(t) {
		tr := newTrial(t, seed, false, func(w *World) []property.Broken {
			mendAll(w)
			if b := rest(w); b != nil {
				return b
			}
			return w.System().Everything()
		})
		if len(tr.sketch.machines) > len(tr.sketch.roots) {
			continue // inner machines are destroyed with the disk
		}

		r := newRNG(seed, "disks", "")
		p := &plotter{rng: &r}

		tr.begin = func(w *World) {
			w.Do(manager.DeployAndStart{})
			w.Run(time.Duration(seed%60) * time.Second)
		}

		for k, s := range tr.steps {
			if _, op := s.(scenario.Do); op {
				tr.steps[k] = scenario.Break{Fault: p.lostDisk(p.of(tr.sketch.machines))}
			}
		}

		if !tr.run(t) {
			return
		}
	}
}

// TestFound runs scenarios again that once failed in random tests. With -story it runs another file and shows all
// messages.
func TestFound(t *testing.T) {
	files, err := filepath.Glob("testdata/found/*.txtar")
	if *saved != "" {
		files = []string{*saved}
	}

	if err != nil || len(files) == 0 {
		t.Fatalf("nothing found: %v", err)
	}

	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) { tellFound(t, file) })
	}
}

func tellFound(t *testing.T, file string) {
	archive, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}

	app, _, story := readArchive(t, archive)
	tr := &trial{app: app, judge: judgeChaos, messages: *saved != ""}
	if _, err := fmt.Sscanf(string(archive.Comment), "Seed %d.", &tr.seed); err != nil {
		t.Fatalf("the first line must be \"Seed N.\": %v", err)
	}

	for _, a := range story.Acts {
		tr.steps = append(tr.steps, a.Step)
	}

	w, broken := tr.play(tr.steps)
	for _, b := range broken {
		t.Error(b)
	}

	if *saved != "" {
		t.Log("\n" + linesSince(w, 0))
	}
}
