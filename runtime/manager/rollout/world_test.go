package rollout

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// fleet is a World of instances of one component, each with an agent of its own. A request stays open until end.
type fleet struct {
	t        *testing.T
	run      *Run
	graph    *model.Graph
	nodes    []Instance
	pending  map[int32]bool
	requests []string // the paths of restarts and starts
	refusal  error
	importer string        // that has yet to apply exports
	timeout  time.Duration // of the stall timer
	held     bool          // the rules
}

func newFleet(t *testing.T, paths ...string) *fleet {
	f := &fleet{t: t, graph: model.NewGraph([]*model.Component{{Name: "Web"}}, nil), pending: map[int32]bool{}}
	f.run = &Run{&State{}, World{
		App:      "shop",
		Now:      time.Unix(1e9, 0).UTC(),
		Online:   true,
		Tree:     f,
		Activity: f,
		Barrier:  f,
		Agents:   f,
		Observer: f,
	}}

	for _, path := range paths {
		f.add(path)
	}

	return f
}

func (f *fleet) add(path string) int32 {
	i := f.Slots()
	f.nodes = append(f.nodes, Instance{
		Path:      path,
		Component: "Web",
		Host:      i,
		State:     lifecycle.DeployedStarted,
		Reachable: true,
	})

	return i
}

// begin starts a rollout whose steps follow each other.
func (f *fleet) begin(op operation.Rollout, steps ...operation.Op) {
	for _, step := range steps {
		var after []int
		if n := len(op.Steps); n > 0 {
			after = []int{n}
		}
		op.Steps = append(op.Steps, operation.RolloutStep{Op: step, After: after})
	}

	f.run.Replace(op, "id", Previous{Graph: f.graph})
	f.run.Start()
	f.run.Advance()
}

// end answers the request for an instance.
func (f *fleet) end(i int32, failure *lifecycle.Failure) {
	f.pending[i] = false
	f.nodes[i].Failure = failure

	f.nodes[i].State = lifecycle.DeployedStarted
	if failure != nil && !failedDuring(failure, lifecycle.Stop) {
		f.nodes[i].State = lifecycle.DeployedStopped
	}
}

// expect advances the rollout, and checks its invariants, its status and all requests so far.
func (f *fleet) expect(state status.RolloutState, cause status.CauseKind, requests ...string) status.RolloutStatus {
	f.t.Helper()

	f.run.Advance()

	s := f.run.Status()
	if s.State != state || s.Cause.Kind != cause || !slices.Equal(f.requests, requests) {
		f.t.Fatalf("%s (%s) after %q, want %s (%s) after %q",
			s.Headline(), s.Cause.Kind, f.requests, state, cause, requests)
	}

	if !reflect.DeepEqual(s, s.Completed()) {
		f.t.Fatalf("strings and texts differ: %+v", s)
	}

	f.must(f.run.Validate(false))
	return s
}

func (f *fleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fleet) Find(path string) (int32, bool) {
	i := slices.IndexFunc(f.nodes, func(n Instance) bool { return n.Path == path })
	return int32(max(i, 0)), i >= 0
}

func (f *fleet) Subtree(path string, _ bool) (list []int32) {
	for i := range f.Slots() {
		if model.Within(f.nodes[i].Path, path) {
			list = append(list, i)
		}
	}
	return list
}

func (f *fleet) Count(count func(int32, spec.Age, bool, bool)) {
	for i, n := range f.nodes {
		count(int32(i), f.run.Age(n.Component, n.Pinned), f.InService(int32(i)), n.isStarted())
	}
}

func (f *fleet) Operate(op operation.Op) []error {
	if f.refusal != nil {
		return []error{f.refusal}
	}

	if i, found := f.Find(upgradedPath(op)); found {
		f.StartAgain(i)
	}

	return nil
}

func (f *fleet) StartAgain(i int32) {
	f.pending[i] = true
	f.requests = append(f.requests, f.nodes[i].Path)
}

func (f *fleet) AwaitImporters(_, _ []int32, _ []barrier.Check) ([]barrier.Check, string) {
	return nil, f.importer
}

func (f *fleet) ChangeRecipes(operation.SetRecipes, bool) ([]barrier.Check, []error) { return nil, nil }

func (f *fleet) QueryProbes(string, time.Duration, func(int32) bool) []barrier.Check { return nil }

func (f *fleet) Graph() *model.Graph                    { return f.graph }
func (f *fleet) Slots() int32                           { return int32(len(f.nodes)) }
func (f *fleet) At(i int32) Instance                    { return f.nodes[i] }
func (f *fleet) HostOf(int32) Host                      { return Host{Ready: true} }
func (f *fleet) MissingExport(int32) string             { return "" }
func (f *fleet) Outdated(int32) bool                    { return false }
func (f *fleet) InService(i int32) bool                 { return f.nodes[i].isStarted() && !f.pending[i] }
func (f *fleet) KeepsExports(int32) bool                { return false }
func (f *fleet) Requested(i int32) bool                 { return f.pending[i] }
func (f *fleet) Pending(i int32) bool                   { return f.pending[i] }
func (f *fleet) MeantToRun(i int32) bool                { return f.nodes[i].isStarted() || f.pending[i] }
func (f *fleet) Restarted(top int32) []int32            { return []int32{top} }
func (f *fleet) Busy() bool                             { return false }
func (f *fleet) Unheard() (int32, bool)                 { return 0, false }
func (f *fleet) Awaits(func(message.Body) bool) bool    { return false }
func (f *fleet) HasAnswered(int32) bool                 { return true }
func (f *fleet) UndoesDrain() bool                      { return false }
func (f *fleet) Importers(int32) []string               { return nil }
func (f *fleet) Unanswered([]barrier.Check) []string    { return nil }
func (f *fleet) Restarts([]barrier.Check) bool          { return false }
func (f *fleet) RestartingExporter([]int32) string      { return "" }
func (f *fleet) FailedUpdate([]barrier.Check) i18n.Text { return "" }
func (f *fleet) Settle() barrier.Result                 { return barrier.Result{State: barrier.Settled} }
func (f *fleet) Associate(_, _ string)                  {}
func (f *fleet) SetPinned(i int32, pinned bool)         { f.nodes[i].Pinned = pinned }
func (f *fleet) SendWeight(int32)                       {}
func (f *fleet) ResetWeights()                          {}
func (f *fleet) RevokeStops()                           {}
func (f *fleet) Touch()                                 {}
func (f *fleet) MarkDirty()                             {}
func (f *fleet) StateChanged(status.RolloutStatus)      {}
func (f *fleet) StepAccepted(operation.Op)              {}
func (f *fleet) HoldRules() bool {
	f.held = true
	return true
}
func (f *fleet) ReleaseRules()                     { f.held = false }
func (f *fleet) SetStallTimer(after time.Duration) { f.timeout = after }
func (f *fleet) SetGateTimer(time.Duration)        {}
