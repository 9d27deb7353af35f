package session

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/samples/samplestest"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/visitor"
	"github.com/roboconf/workbench/tui/live"
)

// pretended is a world that contains only a clock.
type pretended struct {
	now      time.Duration
	quiet    bool
	runs     []time.Duration
	did      []manager.Op
	steps    int
	refuses  error
	statuses []manager.Status
	trace    trace.Trace
}

func (w *pretended) Now() time.Duration { return w.now }
func (w *pretended) Do(op manager.Op) string {
	w.did = append(w.did, op)
	return "op"
}
func (w *pretended) Break(fault.Fault) error  { return w.refuses }
func (w *pretended) Load(scenario.Load) error { return w.refuses }
func (w *pretended) Step() bool {
	w.steps++
	return w.steps < 3
}

func (w *pretended) Run(until time.Duration) {
	w.runs = append(w.runs, until)
	w.now = max(w.now, until)
}

func (w *pretended) Settle(time.Duration) bool        { return w.quiet }
func (w *pretended) AtRest() bool                     { return w.quiet }
func (w *pretended) Deeds() []simulator.Deed          { return nil }
func (w *pretended) Replay([]simulator.Deed, int) int { return 0 }
func (w *pretended) Trace() *trace.Trace              { return &w.trace }
func (w *pretended) Statuses() []manager.Status       { return w.statuses }
func (w *pretended) Refused(string) []error           { return nil }
func (w *pretended) Next() (time.Duration, bool)      { return 0, false }
func (w *pretended) Automation() manager.Automation   { return manager.Automation{} }
func (w *pretended) Faults() []fault.Fault            { return nil }
func (w *pretended) Barrier() barrier.Result          { return barrier.Result{} }
func (w *pretended) Restarts(string) int              { return 0 }
func (w *pretended) Visit() *visitor.Visitor          { return nil }
func (w *pretended) Rollout() manager.RolloutStatus   { return manager.RolloutStatus{} }
func (w *pretended) Graph() *model.Graph              { return &model.Graph{} }
func (w *pretended) Instances() []*model.Instance     { return nil }

func (w *pretended) Clusters() []simulator.ClusterStatus { return nil }

func begin(v Speed) (*Session, *pretended) {
	w := &pretended{}
	return New(w, &model.Application{Graph: &model.Graph{}}, v), w
}

func TestSpeeds(t *testing.T) {
	s, _ := begin(5)
	for _, tt := range []struct {
		by   int
		want Speed
		name string
	}{{-9, 1, "1x"}, {-1, 2, "2x"}, {0, 5, "5x"}, {1, 10, "10x"}, {2, 60, "60x"}, {3, 0, "max"}, {9, 0, "max"}} {
		if got := s.Next(tt.by); got != tt.want || got.String() != tt.name {
			t.Errorf("%d places from 5x: %s, want %s", tt.by, got, tt.name)
		}
	}

	s.SetSpeed(7) // not one of the offered speeds
	if got := s.Next(1); got != Speeds[0] {
		t.Errorf("after an unknown speed comes %s", got)
	}
}

// Virtual time advances at the selected speed, independent of the length of the steps in real time.
func TestPace(t *testing.T) {
	s, w := begin(5)
	for range 10 {
		s.Advance(33 * time.Millisecond)
	}

	if want := 10 * 5 * 33 * time.Millisecond; w.now != want {
		t.Errorf("it is %v, want %v", w.now, want)
	}

	s.SetSpeed(1)
	before := w.now
	s.Advance(time.Second)
	if w.now != before+time.Second {
		t.Errorf("at 1x a second takes %v", w.now-before)
	}

	s.SetSpeed(0)
	before = w.now
	s.Advance(time.Millisecond)
	if w.now != before+MaxSpeedStep || !s.Awake() {
		t.Errorf("at full speed an instant takes %v, awake %v", w.now-before, s.Awake())
	}
}

func TestPauseHoldsTime(t *testing.T) {
	s, w := begin(5)
	s.Advance(time.Second)
	s.Pause(true)
	if !s.Paused() || s.Awake() || s.View().Pace.String() != "paused" {
		t.Error("a paused run is awake")
	}

	s.Advance(time.Hour)
	if w.now != 5*time.Second {
		t.Errorf("time went on to %v", w.now)
	}

	first := s.Step()
	second := s.Step()
	third := s.Step()
	if !first || !second || third {
		t.Error("a step says whether an event was left")
	}

	s.Pause(false)
	s.Advance(time.Second)
	if w.now != 10*time.Second {
		t.Errorf("after the pause it is %v: the time of the pause must not be caught up", w.now)
	}
}

// Engineering requirement 2.3: an idle program needs no CPU time. When nothing is left to simulate, virtual time
// stops until the next operation.
func TestRest(t *testing.T) {
	s, w := begin(5)
	w.quiet = true
	s.Advance(time.Second)
	if s.Awake() || s.View().Pace.String() != "steady" {
		t.Fatal("a quiet world does not come to rest")
	}

	n := len(w.runs)
	s.Advance(time.Hour)
	if len(w.runs) != n {
		t.Error("time passed at rest")
	}

	op := manager.DeployAndStart{Path: "/a"}
	s.Do(op)
	if !s.Awake() || !reflect.DeepEqual(w.did, []manager.Op{op}) {
		t.Errorf("an operation does not wake a run: %v, %v", s.Awake(), w.did)
	}
}

// A failed machine is only detected by missing heartbeats, so a run stays active for a while after a fault.
func TestVigil(t *testing.T) {
	for _, speed := range []Speed{5, 0} {
		s, w := begin(speed)
		w.quiet = true
		if err := s.Break(fault.Kill{}); err != nil {
			t.Fatal(err)
		}

		s.Advance(time.Second)
		if !s.Awake() {
			t.Errorf("%s: at rest %v after a fault", speed, w.now)
		}

		w.now = ActiveAfterFault
		s.Advance(time.Second)
		if s.Awake() {
			t.Errorf("%s: awake %v after a fault", speed, w.now)
		}

		w.refuses = errors.New("no such machine")
		if err := s.Break(fault.Kill{}); !errors.Is(err, w.refuses) || s.Awake() {
			t.Errorf("%s: a fault that did not happen: %v, awake %v", speed, err, s.Awake())
		}
	}
}

// A view is immutable: later events create a new one.
func TestViewsAreValues(t *testing.T) {
	s, w := begin(5)
	w.trace.Add(trace.Entry{Kind: trace.State, Path: "/a", To: "DEPLOYING", Text: "on request"})

	first := s.View()
	if s.View() != first {
		t.Error("nothing moved, yet the view is another one")
	}

	s.Advance(time.Second)
	w.trace.Add(trace.Entry{Kind: trace.State, Path: "/a", To: "DEPLOYED_STARTED", Text: "start succeeded"})
	w.trace.Add(trace.Entry{Kind: trace.Recipe, Path: "/a", Text: "no reason of a state"})
	w.trace.Add(trace.Entry{Kind: trace.Operation, Text: "deploy all"})
	w.statuses = []manager.Status{{Path: "/a", State: lifecycle.DeployedStarted}}

	second := s.View()
	if first == second || first.Reasons["/a"].String() != "on request" ||
		second.Reasons["/a"].String() != "start succeeded" {
		t.Errorf("reasons: %v, then %v", first.Reasons, second.Reasons)
	}

	if first.Len != 1 || second.Len != 4 || second.Now != 5*time.Second || first.Now != 0 {
		t.Errorf("entries %d, %d; times %v, %v", first.Len, second.Len, first.Now, second.Now)
	}

	if st, ok := second.Status("/a"); !ok || st.State != lifecycle.DeployedStarted {
		t.Errorf("status: %v, %v", st, ok)
	}

	if _, ok := second.Status("/b"); ok {
		t.Error("found an instance that is not there")
	}

	if _, ok := (*live.View)(nil).Status("/a"); ok {
		t.Error("found an instance in no run at all")
	}
}

func TestRefusal(t *testing.T) {
	at := func(code diag.Code, file string, line int) diag.Problem {
		p := diag.Problem{Code: code, Place: source.Place{File: file, Span: source.Span{Start: 1, End: 2}}}
		p.Range.Start.Line = line
		return p
	}

	severe := at(diag.PInvalidProperty, "main.graph", 3)
	worse := at(diag.POCBracketMissing, "main.graph", 9)

	mild := diag.Problem{Code: diag.PEmptyFile}
	if severe.Level() != diag.Severe || mild.Level() == diag.Severe {
		t.Fatal("the levels of the codes are not those that the test needs")
	}

	for _, tt := range []struct {
		name  string
		found []diag.Problem
		want  []string
	}{
		{"nothing", nil, nil},
		{"what is not severe", []diag.Problem{mild}, nil},
		{"one", []diag.Problem{mild, severe}, []string{"fix this first", "main.graph:3", severe.Message(diag.English)}},
		{"several", []diag.Problem{severe, worse}, []string{"fix 2 problems first", "main.graph:3"}},
		{
			"without a place",
			[]diag.Problem{{Code: diag.PInvalidProperty}},
			[]string{"fix this first: " + diag.Problem{Code: diag.PInvalidProperty}.Message(diag.English)},
		},
	} {
		err := Refusal(tt.found)
		if (err == nil) != (tt.want == nil) {
			t.Errorf("%s: %v", tt.name, err)
			continue
		}

		for _, w := range tt.want {
			if !strings.Contains(err.Error(), w) {
				t.Errorf("%s: %q does not say %q", tt.name, err, w)
			}
		}
	}
}

const lamp = "../../samples/lamp"

// application loads the sample with replaced texts, given as pairs of old and new.
func application(t *testing.T, file string, replace ...string) *model.Application {
	t.Helper()

	folder := fstest.MapFS{}
	err := fs.WalkDir(os.DirFS(lamp), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		data, err := os.ReadFile(filepath.Join(lamp, filepath.FromSlash(path)))
		folder[path] = &fstest.MapFile{Data: data, Mode: 0o644}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	if file == everywhere {
		for _, f := range folder {
			f.Data = []byte(strings.NewReplacer(replace...).Replace(string(f.Data)))
		}
	} else if file != "" {
		old := string(folder[file].Data)
		text := strings.NewReplacer(replace...).Replace(old)
		if text == old {
			t.Fatalf("%s has no %q", file, replace)
		}
		folder[file].Data = []byte(text)
	}

	r := load.Dir(folder, load.Options{}, nil)
	if err := Refusal(r.Problems); err != nil {
		t.Fatal(err)
	}

	return r.App
}

// words returns the steps of a plan in short form.
func words(p plan.Plan) string {
	var all []string
	for _, step := range p.Steps {
		text := strings.TrimSpace(step.Kind.String() + " " + step.Path)
		if step.Destroy {
			text += " (!)"
		}
		all = append(all, text)
	}

	for _, r := range p.Refused {
		all = append(all, "cannot "+r.Text.String()+" "+r.Path)
	}

	return strings.Join(all, "; ")
}

const (
	instances  = "instances/main.instances"
	everywhere = "*"
)

// changed are edits of the sample, with the plans that they cause.
var changed = []struct {
	name, file string
	replace    []string
	rest, live string // the plan for a run that is not deployed, and for one that is started
}{
	{"nothing", "", nil, "", ""},
	{"a comment", "graph/main.graph", []string{"# The way in.", "# The door."}, "", ""},
	{"layout", "graph/main.graph", []string{"\tinstaller: script;", "    installer :  script ;"}, "", ""},
	{
		"another port",
		"graph/main.graph",
		[]string{"port = 80;", "port = 8000;"},
		"change graph",
		"change graph; restart /front/haproxy (!)",
	},
	{
		"an optional import", "graph/main.graph",
		[]string{"MySQL.user;", "MySQL.user (optional);"},
		"change graph",
		"change graph; restart /app1/tomcat/guestbook (!); restart /app2/tomcat/guestbook (!)",
	},
	{
		"a third machine", instances,
		[]string{"count: 2", "count: 3"},
		"add instance /app3; start /app3",
		"add instance /app3; start /app3",
	},
	{
		"one machine less", instances,
		[]string{"count: 2;", ""},
		"remove instance /app2",
		"undeploy /app2 (!); remove instance /app2 (!)",
	},
	{
		"no balancer", instances,
		[]string{"\tinstance of HAProxy {\n\t\tname: haproxy;\n\t}\n", ""},
		"remove instance /front/haproxy",
		"undeploy /front/haproxy (!); remove instance /front/haproxy (!)",
	},
	{
		"another type", instances,
		[]string{"instance of HAProxy", "instance of MySQL"},
		"remove instance /front/haproxy; add instance /front/haproxy",
		"undeploy /front/haproxy (!); remove instance /front/haproxy (!); add instance /front/haproxy; start /front/haproxy",
	},
	{
		"a value of an instance", instances,
		[]string{"name: haproxy;", "name: haproxy;\n\t\tport: 8080;"},
		"change values /front/haproxy",
		"change values /front/haproxy; restart /front/haproxy (!)",
	},
	{
		"a type in use gets another name", everywhere,
		[]string{"Tomcat", "Catalina"},
		"change description; remove instance /app1/tomcat; remove instance /app2/tomcat; change graph; " +
			"change commands and rules; add instance /app1/tomcat; add instance /app2/tomcat",
		"change description; change graph; change commands and rules; " +
			"undeploy /app1/tomcat (!); remove instance /app1/tomcat (!); add instance /app1/tomcat; " +
			"start /app1/tomcat; start /app1/tomcat/guestbook; " +
			"undeploy /app2/tomcat (!); remove instance /app2/tomcat (!); add instance /app2/tomcat; " +
			"start /app2/tomcat; start /app2/tomcat/guestbook; " +
			"change graph",
	},
}

func TestDifferenceIsShownBeforeItHappens(t *testing.T) {
	for _, tt := range changed {
		for _, live := range []bool{false, true} {
			app := application(t, "")
			s := New(simulator.New(app, simulator.Options{Seed: 1}), app, 0)
			want := tt.rest
			if live {
				want = tt.live
				s.Do(manager.DeployAndStart{})
				rest(t, s)
			}

			now := application(t, tt.file, tt.replace...)
			changes := s.Difference(now)
			if got := words(changes); got != want {
				t.Errorf("%s, live %v: %q, want %q", tt.name, live, got, want)
			}

			s.Compare(now)
			if s.View().Behind != (want != "") {
				t.Errorf("%s, live %v: behind %v", tt.name, live, s.View().Behind)
			}
		}
	}
}

// rest advances a run until it is idle.
func rest(t *testing.T, s *Session) {
	t.Helper()
	for range 1000 {
		if !s.Awake() {
			return
		}
		s.Advance(100 * time.Millisecond)
	}
	t.Fatalf("no rest at %v", s.View().Now)
}

// states returns the states of the instances by path.
func states(v *live.View) map[string]lifecycle.State {
	all := map[string]lifecycle.State{}
	for _, s := range v.Statuses {
		all[s.Path] = s.State
	}
	return all
}

// After a plan is applied, the run contains the instances of the files, all of them started, and no difference is
// left.
func TestApplyBringsTheRunToTheText(t *testing.T) {
	for _, tt := range changed {
		for _, speed := range []Speed{0, 60} {
			app := application(t, "")
			s := New(simulator.New(app, simulator.Options{Seed: 1}), app, speed)
			s.Do(manager.DeployAndStart{})
			rest(t, s)

			now := application(t, tt.file, tt.replace...)
			for range 2 { // the second plan has no steps
				p := s.Difference(now)
				s.Apply(now, p)
				if s.View().Behind {
					t.Errorf("%s: behind although the plan is being done", tt.name)
				}

				rest(t, s)
				if n, over, err := s.Applied(); !over || err != nil || n != len(p.Steps) {
					t.Fatalf("%s at %s: %d steps of\n%s\nover %v: %v", tt.name, speed, n, p, over, err)
				}
			}

			if d := s.Difference(now); !d.Empty() || s.View().Behind {
				t.Errorf("%s: %q is left, behind %v", tt.name, words(d), s.View().Behind)
			}

			got := states(s.View())
			for path := range model.Walk(now.Instances) {
				if _, there := got[path]; !there { // a replica that stays keeps its name in the run
					path = strings.Replace(path, "/app", "/app1", 1)
				}

				if got[path] != lifecycle.DeployedStarted {
					t.Errorf("%s at %s: %s is %v", tt.name, speed, path, got[path])
				}

				delete(got, path)
			}

			if len(got) > 0 {
				t.Errorf("%s at %s: still there: %v", tt.name, speed, got)
			}
		}
	}
}

// A step that the manager rejects ends the plan, and the plan is not reported as applied.
func TestARefusedStepIsTold(t *testing.T) {
	app := application(t, "")
	without := application(t, instances, "count: 2;", "")
	s := New(simulator.New(without, simulator.Options{Seed: 1}), without, 0)
	stale := s.Difference(app)
	s.Apply(app, stale)
	rest(t, s)
	if _, over, err := s.Applied(); !over || err != nil {
		t.Fatalf("over %v: %v", over, err)
	}

	s.Apply(app, stale) // the machines were already added
	if _, over, err := s.Applied(); !over || err == nil || !strings.Contains(err.Error(), "/app2") {
		t.Errorf("over %v: %v", over, err)
	}

	if _, over, _ := s.Applied(); over {
		t.Error("it is told twice")
	}

	s.Compare(without)
	if !s.View().Behind {
		t.Error("the run counts as it is in the text")
	}
}

// Changes that are impossible while the application runs are rejected with a reason before any step starts.
func TestWhatCannotBeChangedIsNotDoable(t *testing.T) {
	app := application(t, "")
	now := application(t, instances, "8080-8179:80", "8081:80")
	s := New(simulator.New(app, simulator.Options{Seed: 1}), app, 0)
	s.Do(manager.DeployAndStart{})
	rest(t, s)

	p, err := s.Propose(now)(t.Context())
	if err != nil || p.Doable != 0 || len(p.Steps) != 1 || !strings.Contains(p.Steps[0].String(), "undeploy it first") {
		t.Errorf("%+v, %v", p, err)
	}
}

// An instance that is removed, added and removed again is a difference each time.
func TestRemovedTwice(t *testing.T) {
	with := application(t, "")
	without := application(t, instances, "count: 2;", "")
	s := New(simulator.New(with, simulator.Options{Seed: 1}), with, 0)
	s.Do(manager.DeployAndStart{})
	rest(t, s)

	for round := range 3 {
		s.Apply(without, s.Difference(without))
		if _, there := s.View().Status("/app2"); !there {
			t.Fatalf("round %d: /app2 is gone at once", round)
		}

		rest(t, s)
		if _, there := s.View().Status("/app2"); there {
			t.Fatalf("round %d: /app2 is still there", round)
		}

		s.Apply(with, s.Difference(with))
		rest(t, s)
		if st, _ := s.View().Status("/app2/tomcat"); st.State != lifecycle.DeployedStarted {
			t.Fatalf("round %d: /app2/tomcat is %v", round, st.State)
		}
	}
}

// The same seed and the same operations give the same trace at any speed.
func TestPaceDoesNotChangeTheRun(t *testing.T) {
	hash := func(speed Speed, beat time.Duration) string {
		app := application(t, "")
		s := New(simulator.New(app, simulator.Options{Seed: 7}), app, speed)
		s.Do(manager.DeployAndStart{})
		for range 100_000 {
			if !s.Awake() {
				return s.View().Trace.Hash()
			}
			s.Advance(beat)
		}

		t.Fatal("no rest")
		return ""
	}

	want := hash(0, time.Millisecond)
	for _, speed := range []Speed{1, 5, 60} {
		if got := hash(speed, 33*time.Millisecond); got != want {
			t.Errorf("at %s the trace is another one", speed)
		}
	}
}

func BenchmarkBeat(b *testing.B) {
	r := load.Dir(os.DirFS(lamp), load.Options{}, nil)
	s := New(simulator.New(r.App, simulator.Options{Seed: 1}), r.App, 5)
	s.Do(manager.DeployAndStart{})
	for b.Loop() {
		s.atRest = false
		s.Advance(33 * time.Millisecond)
		s.View()
		s.Compare(r.App)
	}
}

// What a command added while the application ran is no difference from the files. What was in the files is one, also if
// it is removed from them twice in a row.
func TestAddedByCommandsStays(t *testing.T) {
	with := application(t, "")
	without := application(t, instances, "count: 2;", "")
	s := New(simulator.New(with, simulator.Options{Seed: 1}), with, 0)
	s.Do(manager.DeployAndStart{})
	rest(t, s)
	s.Do(manager.Replicate{Path: "/app1", Name: "extra"})
	rest(t, s)
	if _, there := s.View().Status("/extra"); !there {
		t.Fatal("nothing was added")
	}

	if p := s.Difference(with); !p.Empty() {
		t.Errorf("it is a difference: %+v", p.Steps)
	}

	s.Apply(without, s.Difference(without))
	if s.Difference(without).Empty() {
		t.Error("/app2 is still there, but it is no difference any more")
	}

	rest(t, s)
	if _, there := s.View().Status("/app2"); there {
		t.Error("/app2 was not removed")
	}
}

// Rules are held while a plan is applied, and run again afterwards.
func TestApplyHoldsRules(t *testing.T) {
	with := application(t, "")
	without := application(t, instances, "count: 2;", "")
	with.Scripts = load.Dir(samplestest.TwoRuleLamp(t), load.Options{}, nil).App.Scripts
	without.Scripts = with.Scripts

	s := New(simulator.New(with, simulator.Options{Seed: 1}), with, 0)
	s.Do(manager.DeployAndStart{})
	s.Do(manager.SetRule{Do: manager.Accept})
	rest(t, s)
	s.Apply(without, s.Difference(without))
	if r := s.View().Automation.Rules[0]; r.Hold != "a plan is being applied" {
		t.Errorf("during the plan: %+v", r)
	}

	rest(t, s)
	if r := s.View().Automation.Rules[0]; r.Hold != "" {
		t.Errorf("after the plan: %+v", r)
	}
}
