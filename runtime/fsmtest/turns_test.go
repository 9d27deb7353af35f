package fsmtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// tiers has a front that reloads, three Api that restart for changed imports, and two backends.
type tiers struct {
	*Harness
	uses     map[string][]string // the exporters that each process has
	restarts int
	lost     []string
}

func newTiers(t *testing.T, apiImports string, api model.Policy) *tiers {
	api.Run = "serve"
	api.Retries = model.Unlimited
	api.Delay = time.Second

	g := Graph("VM target", "Front < VM imports Api.*",
		"Api < VM exports ip imports "+apiImports, "Backend < VM exports ip")
	instances := Tree("/f VM", "/f/it Front", "/a1 VM", "/a1/it Api", "/a2 VM", "/a2/it Api", "/a3 VM", "/a3/it Api",
		"/a3/backend Backend", "/b VM", "/b/it Backend")
	s := &tiers{uses: map[string][]string{}}
	s.Harness = New(&model.Application{
		Graph:     g.WithPolicies(map[string]model.Policy{"Api": api}),
		Instances: instances,
	})

	s.Recipe = s.run
	s.roll(t, manager.DeployAndStart{})
	s.expectSettled(t)
	s.restarts = 0
	s.lost = nil

	return s
}

func (s *tiers) run(r agent.Run) agent.Ended {
	path := r.View.Path
	ends := r.Op == lifecycle.Stop

	var now []string
	for _, imports := range r.View.Imports {
		for _, from := range imports.From {
			now = append(now, from.Path)
		}
	}

	if r.Op == lifecycle.Update && r.View.Component == "Api" && !slices.Equal(now, s.uses[path]) {
		if r.NoRestart {
			return agent.Ended{NeedsRestart: true}
		}
		s.restarts++
		ends = true
	}

	for importer, list := range s.uses {
		if ends && (slices.Contains(list, path) || path == "/f/it") {
			s.lost = append(s.lost, fmt.Sprint(r.Op, " of ", path, " while ", importer, " has ", list))
		}
	}

	s.uses[path] = now
	return agent.Ended{}
}

func (s *tiers) roll(t *testing.T, ops ...manager.Op) {
	var r manager.Rollout
	for k, op := range ops {
		r.Steps = append(r.Steps, manager.RolloutStep{Op: op, After: []int{k}[:min(k, 1)]})
	}

	if errs := s.Do(r); errs != nil {
		t.Fatal(errs)
	}
}

// expectSettled runs until the barrier has a result, and not further.
func (s *tiers) expectSettled(t *testing.T) {
	t.Helper()

	for end := s.Now.Add(25 * time.Second); s.Manager.Barrier(App).State == barrier.Waiting && s.Now.Before(end); {
		if !s.Move() {
			s.Tick(time.Minute)
		}
	}

	if b := s.Manager.Barrier(App); b.State != barrier.Settled || len(s.uses["/f/it"]) != 3 {
		t.Fatalf("%+v, %+v, with %v", b, s.Manager.Rollout(App), s.uses)
	}

	for _, api := range s.uses["/f/it"] {
		if !slices.Contains(s.uses[api], "/b/it") || !slices.Contains(s.uses[api], "/a3/backend") {
			t.Fatalf("%s has only %v", api, s.uses[api])
		}
	}
}

// R30, R32, R33: in any order of messages, also with a manager that is killed, no process ends while it is used.
func TestRestartsAreDrainedInTurn(t *testing.T) {
	for _, n := range seed.List(t, 60) {
		s := newTiers(t, "Backend.*", model.Policy{})
		chance := rand.New(rand.NewPCG(uint64(n), 1))
		s.Next = chance.IntN
		s.Slow = Key(App, []string{"/f", "/a1", "/a3", "/b"}[chance.IntN(4)])
		s.roll(t, manager.Restart{Path: "/a3/backend"}, manager.Restart{Path: "/b/it"})

		for range chance.IntN(300) {
			s.Move()
		}

		data, err := manager.EncodeJournal(s.Manager.Journal())
		if err != nil {
			t.Fatal(err)
		}

		j, err := manager.DecodeJournal(data)
		if err != nil {
			t.Fatal(err)
		}

		s.KillManager(manager.Restore(manager.Config{
			Epoch:      "next",
			CheckEvery: 5 * time.Second,
			Pretend:    true,
		}, j), false)

		s.expectSettled(t)
		if s.lost != nil || s.restarts != 12 {
			t.Fatalf("seed %d: %d restarts, %q", n, s.restarts, s.lost)
		}
	}
}

func TestPeersDoNotRestartEachOther(t *testing.T) {
	s := newTiers(t, "Backend.* Api.*?", model.Policy{})
	s.roll(t, manager.Restart{Path: "/b/it"})
	s.expectSettled(t)
	if s.restarts != 6 {
		t.Errorf("%d restarts", s.restarts)
	}
}

func TestRestartWithoutManager(t *testing.T) {
	s := newTiers(t, "Backend.*", model.Policy{})
	s.Took = func(fsm.Event, []fsm.Effect) []fsm.Effect { return nil }
	s.Inject("/b", agent.Stopping{Reason: message.Ended})
	s.Advance(20 * time.Second)
	if s.restarts != 0 {
		t.Errorf("%d did not wait for the manager", s.restarts)
	}

	s.Advance(20 * time.Second)
	if s.restarts != 3 {
		t.Errorf("%d restarts, with %v", s.restarts, s.uses)
	}
}

// P31: a program keeps its process while its only exporter restarts with the same values.
func TestProgramOutlivesItsImport(t *testing.T) {
	s := newTiers(t, "Backend.*", model.Policy{KeepRunning: true})
	do(t, s.Harness, manager.Request{Path: "/a3/backend", State: lifecycle.DeployedStopped})
	s.restarts = 0

	s.Runs = nil
	do(t, s.Harness, manager.Restart{Path: "/b/it"})
	if s.restarts != 0 || slices.Contains(s.Runs, "stop /a1/it") || !slices.Contains(s.Runs, "start /b/it") {
		t.Errorf("%d restarts, %q", s.restarts, s.Runs)
	}
}

// R35: a crashed service starts again while the recipe of a neighbour runs.
func TestCrashedServiceDoesNotWaitForNeighbours(t *testing.T) {
	s := newTiers(t, "Backend.*", model.Policy{})
	s.Hold = true
	do(t, s.Harness, manager.Add{Parent: "/a1", Instance: Tree("/slow Backend")[0]})
	do(t, s.Harness, manager.DeployAndStart{Path: "/a1/slow"})
	s.Inject("/a1", agent.ServiceChanged{Path: "/a1/it", State: agent.ServiceExited})
	s.Settle()
	if s.State("/a1/it") != lifecycle.Unresolved {
		t.Fatal(s.States())
	}

	s.Advance(2 * time.Second)
	if s.State("/a1/it") != lifecycle.DeployedStarted || s.Running("/a1") == "" {
		t.Errorf("%q runs, with\n%s", s.Running("/a1"), s.States())
	}
}
