package rollout

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

var restartA, restartB = operation.Restart{Path: "/a"}, operation.Restart{Path: "/b"}

func ordered(invariants ...spec.Line) operation.Rollout {
	return operation.Rollout{
		Order: &operation.Order{Invariants: invariants, Changing: []string{"Web"}, Old: []string{"/a", "/b"}},
	}
}

func TestStepWaitsForItsImporters(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.begin(operation.Rollout{}, restartA, restartB)
	f.end(0, nil)
	f.importer = "/proxy"
	f.expect(status.RolloutRunning, status.CauseWait, "/a")
	if !f.held {
		t.Error("the rules are not held")
	}

	f.importer = ""
	f.expect(status.RolloutRunning, status.CauseWait, "/a", "/b")
	f.end(1, nil)
	if s := f.expect(status.RolloutDone, "", "/a", "/b"); s.Upgraded != 2 || f.held {
		t.Errorf("%+v, rules held: %t", s, f.held)
	}
}

func TestFailurePausesUntilContinued(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.begin(operation.Rollout{OrBack: true}, restartA, restartB)
	f.end(0, &lifecycle.Failure{Operation: "stop", Message: "exit code 1"})

	s := f.expect(status.RolloutPaused, status.CauseFailure, "/a")
	if !s.FailedIn(lifecycle.Stop) || s.Cause.Path != "/a" || !s.Back || s.Reason != "/a: stop: exit code 1" {
		t.Errorf("%+v", s)
	}

	f.must(f.run.Continue())
	f.expect(status.RolloutRunning, status.CauseWait, "/a", "/a")
}

func TestInterruptedStepIsRepeatedThreeTimes(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.begin(operation.Rollout{}, restartA)
	for range maxRetries + 1 {
		f.end(0, &lifecycle.Failure{Operation: "start", Kind: lifecycle.Interrupted})
		f.run.Advance()
	}

	f.expect(status.RolloutPaused, status.CauseFailure, "/a", "/a", "/a", "/a")
}

func TestRefusedStartFailsAtTheEnd(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.refusal = errors.New("no target")
	f.begin(operation.Rollout{}, operation.DeployAndStart{Path: "/a"}, operation.DeployAndStart{Path: "/b"})
	if s := f.expect(status.RolloutPaused, status.CauseRefusal); s.Reason != "step 1: no target\nstep 2: no target" {
		t.Error(s.Reason)
	}
}

func TestInvariantHoldsStepsAndRules(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.nodes[1].State = lifecycle.DeployedStopped

	one := spec.Line{
		File:    "main.rollout",
		Kind:    spec.AtLeast,
		Subject: spec.Subject{Type: "Web"},
		Amount:  spec.Amount{N: 1},
	}

	f.begin(ordered(one), restartA)
	if f.timeout != silentTimeout {
		t.Errorf("it stalls after %s", f.timeout)
	}

	if f.run.CensusForRule(nil, "").Try(operation.Remove{Path: "/a"}) == nil {
		t.Error("a rule may remove the last instance")
	}

	f.run.Stall()
	f.expect(status.RolloutStalled, status.CauseWait)
	f.end(1, nil)
	f.expect(status.RolloutRunning, status.CauseWait, "/a")
}

func TestGateWithoutDataPauses(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.begin(ordered(), restartA, operation.Watch{
		Type:   "Web",
		Stage:  "half",
		For:    time.Minute,
		Events: []string{"slow"},
	}, restartB)

	f.end(0, nil)
	f.expect(status.RolloutRunning, status.CauseWait, "/a")
	if !f.run.Watches("slow", "/a") || f.run.Watches("slow", "/b") || f.run.Watches("busy", "/a") {
		t.Error("the gate must watch its events at new instances only")
	}

	f.run.Now = f.run.Now.Add(time.Minute)
	f.expect(status.RolloutPaused, status.CauseNoData, "/a")
	f.must(f.run.Promote())
	f.expect(status.RolloutRunning, status.CauseWait, "/a", "/b")
}

func TestWeightsOutlastAnAbort(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	weigh := operation.Weigh{Subject: spec.Subject{Age: spec.New, Type: "Web"}, Weight: 5}
	f.begin(ordered(), weigh, operation.Watch{Type: "Web", Stage: "half", For: time.Minute})
	f.run.FailGate("/a", i18n.Raw("slow"))
	f.expect(status.RolloutAborted, status.CauseEvent)
	if w := f.run.Weight(f.graph, "Web", false, nil); w == nil || *w != 5 || !f.nodes[1].Pinned {
		t.Error("the abort has ended the order")
	}

	f.begin(operation.Rollout{})
	if f.run.Weight(f.graph, "Web", false, nil) != nil || f.nodes[1].Pinned {
		t.Error("the next rollout has kept the order")
	}
}

func TestNoAbortPastThePointOfNoReturn(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.begin(operation.Rollout{Steps: []operation.RolloutStep{{NoReturn: "a job ran"}}}, operation.Watch{Stage: "half"})
	if f.run.Abort() == nil {
		t.Error("it is aborted")
	}

	f.expect(status.RolloutRunning, status.CausePromotion)
	f.must(f.run.Pause())
	f.expect(status.RolloutPaused, status.CauseRequest)
}

func TestAddedInstanceJoins(t *testing.T) {
	f := newFleet(t, "/a", "/b")
	f.begin(ordered(), restartA, restartB)

	clone := f.run.Clone()
	f.run.JoinRollout(f.add("/c"))
	if s := f.expect(status.RolloutRunning, status.CauseWait, "/a"); !slices.Equal(s.Waiting, []string{"/b", "/c"}) {
		t.Errorf("waiting: %q", s.Waiting)
	}

	if len(clone.Status().Waiting) != 1 {
		t.Error("the clone has changed")
	}
}

// reload replaces the state by what a store of some format keeps of it.
func (f *fleet) reload(format int) {
	steps := f.run.steps
	with := Coders{Steps: func(p *[]operation.RolloutStep) { *p = steps }, Checks: func(*[]barrier.Check) {}}
	c := &codec.Coder{Format: format}
	f.run.Code(c, with)
	f.run.State = &State{}
	c.Reading = true
	f.run.Code(c, with)
	f.must(c.Err)
}

func TestStoreKeepsDecisions(t *testing.T) {
	for _, format := range []int{6, 7, 13, 14, 15} {
		f := newFleet(t, "/a")
		f.run.Online = false
		f.begin(operation.Rollout{}, restartA)
		f.run.Stall()
		f.run.NoteResult("id", &message.RequestResult{
			Path: "/a", Outcome: message.Failed, Reason: "interrupted: it ended", Interrupted: true,
		})
		f.reload(format)
		f.run.Advance()
		if f.run.Running() {
			t.Errorf("format %d: the same reason has ended the stall", format)
		}

		f.pending[0] = false
		f.nodes[0].State = lifecycle.DeployedStopped
		f.expect(status.RolloutRunning, status.CauseWait, "/a", "/a")
		f.must(f.run.Pause())
		f.reload(format)
		f.expect(status.RolloutPaused, status.CauseRequest, "/a", "/a")
	}
}
