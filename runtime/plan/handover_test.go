package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
)

// succession is a site with a single worker that is an image. It records the machines that the manager requests.
type succession struct {
	*site
	created []manager.Machine
}

// singleImage returns the files of a site whose only worker is an image.
func singleImage(code string) plan.Want { return asImages(release(code, 80, 1), "Worker") }

// succeeding returns the files that replace the worker through a successor.
func succeeding(code string) plan.Want {
	w := replacing(singleImage(code), true, "/web1")
	w.Successors = map[string]bool{"/web1": true}

	return w
}

func newSuccession(t *testing.T) *succession {
	s := &succession{site: newSite(t, singleImage("a"))}
	s.Took = func(_ fsm.Event, effects []fsm.Effect) []fsm.Effect {
		for _, e := range effects {
			if create, ok := e.(manager.CreateMachine); ok {
				s.noteCreation(create.Machine)
			}
		}
		return effects
	}

	return s
}

// noteCreation records a request. After a handover, the program of the successor counts as that of the new machine.
func (s *succession) noteCreation(m manager.Machine) {
	s.created = append(s.created, m)
	if m.Successor != "" {
		delete(s.serves, m.Successor+"/worker")
	}
}

// lastCreated returns the last request for the machine at a path.
func (s *succession) lastCreated(path string) manager.Machine {
	for _, m := range slices.Backward(s.created) {
		if m.Path == path {
			return m
		}
	}

	return manager.Machine{}
}

// expectHandover checks that the worker has the container of its successor, and that nothing has stopped the program.
func (s *succession) expectHandover(code string) {
	s.t.Helper()

	s.expect(manager.RolloutDone, code)
	s.expectUpToDate(singleImage(code))

	successor := s.lastCreated("/web1-surge")
	if worker := s.lastCreated("/web1"); worker.Successor != successor.Path || worker.Gen != successor.Gen {
		s.t.Errorf("%+v has not taken over %+v", worker, successor)
	}
	if slices.Contains(s.Runs, "stop /web1-surge/worker") || len(s.Machines()) != 2 || s.Wrong != nil {
		s.t.Errorf("the recipes are %q, and the machines %q; %q", s.Runs, s.Machines(), s.Wrong)
	}
}

// moveUntil delivers single messages until a condition holds. The balancer must have a backend all the time.
func (s *succession) moveUntil(done func() bool) {
	s.t.Helper()

	for !done() && s.Move() {
		if len(s.backends) == 0 {
			s.t.Fatalf("the balancer has no backend after %q", s.Runs)
		}
	}
}

func TestSuccessorBecomesTheMachineOfItsOriginal(t *testing.T) {
	s := newSuccession(t)

	var generations []int
	for _, code := range []string{"b", "c", "a"} {
		next := succeeding(code)
		next.Back = code == "a"
		if p := s.push(next); !strings.Contains(p.String(), "it starts the new version, and then becomes /web1") {
			t.Fatalf("the plan is\n%s", p)
		}

		s.moveUntil(func() bool { return false })
		s.expectHandover(code)
		generations = append(generations, s.generation("/web1"))
	}

	if !slices.IsSorted(generations) || len(slices.Compact(generations)) != 3 {
		t.Errorf("the generations are %v", generations)
	}
}

func TestHandoverSurvivesAKilledManager(t *testing.T) {
	for moves, finished := 0, false; !finished; moves++ {
		s := newSuccession(t)
		s.Query = func(string) manager.Running { return manager.IsRunning }
		s.push(succeeding("b"))

		left := moves
		s.moveUntil(func() bool {
			left--
			return left < 0
		})
		finished = left >= 0

		s.Query = func(path string) manager.Running {
			if path == s.lastCreated("/web1").Successor { // The engine knows the container by its new name.
				return manager.NotRunning
			}
			return manager.IsRunning
		}
		s.restartManager(false)
		s.moveUntil(func() bool { return false })
		s.expectHandover("b")
	}
}

func TestBrokenSuccessorIsNeverTakenOver(t *testing.T) {
	s := newSuccession(t)
	generation := s.generation("/web1")
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && s.code[r.View.Path] == "b" }

	s.push(succeeding("b"))
	s.expect(manager.RolloutPaused, "a")
	if s.generation("/web1") != generation {
		t.Errorf("the machine was replaced:\n%s", s.States())
	}

	// A new machine must not get the labels of the successor's container.
	s.Do(manager.Request{Path: "/web1", State: lifecycle.NotDeployed})
	s.Advance(time.Minute)
	s.Do(manager.DeployAndStart{Path: "/web1"})
	s.Advance(time.Minute)
	if worker := s.lastCreated("/web1"); worker.Successor != "" || worker.Gen <= s.generation("/web1-surge") {
		t.Errorf("the new machine is %+v", worker)
	}
}

func TestPausedHandoverKeepsTheSuccessorInService(t *testing.T) {
	s := newSuccession(t)
	s.push(succeeding("b"))
	s.moveUntil(func() bool { return s.lastCreated("/web1").Successor != "" })

	s.Do(manager.PauseRollout{})
	s.Advance(time.Hour)
	if !slices.Equal(s.backends, []string{"/web1-surge/worker"}) {
		t.Fatalf("the backends are %q:\n%s", s.backends, s.States())
	}

	s.Do(manager.ContinueRollout{})
	s.expectHandover("b")
}

func TestSuccessorLeavesWithTheMachineThatTookItOver(t *testing.T) {
	s := newSuccession(t)
	s.push(succeeding("b"))
	s.moveUntil(func() bool { return s.lastCreated("/web1").Successor != "" })

	s.Do(manager.PauseRollout{})
	s.Do(manager.Request{Path: "/web1", State: lifecycle.NotDeployed})
	s.Advance(time.Minute)
	if s.State("/web1-surge") != lifecycle.NotDeployed || len(s.backends) > 0 {
		t.Errorf("the backends are %q:\n%s", s.backends, s.States())
	}
}

func TestSuccessorWithAnOlderAgentStaysTemporary(t *testing.T) {
	s := newSuccession(t)
	s.push(succeeding("b"))

	s.moveUntil(func() bool {
		for _, sent := range s.Sent {
			if beat, ok := sent.Body.(*message.AgentHeartbeat); ok {
				beat.Protocol = message.HandoverProtocol - 1
			}
		}
		return false
	})

	s.expect(manager.RolloutDone, "b")
	if worker := s.lastCreated("/web1"); worker.Successor != "" || !slices.Contains(s.Runs, "stop /web1-surge/worker") {
		t.Errorf("the new machine is %+v, after %q", worker, s.Runs)
	}
}

func TestOnlyASingleReplicaWithoutStagesGetsASuccessor(t *testing.T) {
	for _, c := range []struct {
		lines   string
		workers int
		want    bool
	}{
		{"surge Worker by 1", 1, true},
		{"surge Worker by 1\nwatch Worker for 5s", 1, true},
		{"surge Worker by 2", 1, false},
		{"surge Worker by 1", 2, false},
		{"surge Worker by 1\ncanary Worker at 50%", 1, false},
		{"blue-green Worker", 1, false},
	} {
		files := func(code string) plan.Want {
			return withLines(asImages(release(code, 80, c.workers), "Worker"), c.lines)
		}

		next := replacing(files("b"), true, []string{"/web1", "/web2"}[:c.workers]...)
		next.Successors = map[string]bool{"/web1": true, "/web2": true}
		p := plan.Make(next, have(newSite(t, files("a")).Harness, nil))

		got := slices.ContainsFunc(p.Steps, func(step plan.Step) bool {
			add, ok := step.Op.(manager.Add)
			return ok && add.Instance.Data[model.DockerSuccessor] != ""
		})
		if got != c.want {
			t.Errorf("%+v: the plan is\n%s", c, p)
		}
	}
}
