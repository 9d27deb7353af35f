package fsmtest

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
)

// LC-178.
func TestOnlyAStopEndsAJob(t *testing.T) {
	const job = "/vm/job"

	file := message.File{
		Name:   "scripts/start.sh",
		Mode:   "0755",
		SHA256: strings.Repeat("a", 64),
		Size:   1,
		Data:   []byte("a"),
	}

	for _, c := range []struct {
		op   manager.Op
		want lifecycle.State
	}{
		{
			manager.SetRecipes{Recipes: []manager.Recipe{{Component: "Job", Files: []message.File{file}}}},
			lifecycle.Starting,
		},
		{manager.Restart{Path: job}, lifecycle.Starting},
		{manager.Rollout{Steps: []manager.RolloutStep{{Op: manager.Request{Path: "/vm"}}}}, lifecycle.Starting},
		{manager.Request{Path: job, State: lifecycle.DeployedStopped}, lifecycle.DeployedStopped},
	} {
		g := Graph("VM target", "Job < VM").WithPolicies(map[string]model.Policy{"Job": {Job: true}})
		h := New(&model.Application{Graph: g, Instances: Tree("/vm VM", job+" Job")})
		h.Hold = true
		h.Do(manager.DeployAndStart{})
		for h.Advance(time.Minute); h.State(job) != lifecycle.Starting && h.End("/vm", agent.Ended{}); {
			h.Advance(time.Minute)
		}

		if errs := h.Do(c.op); errs != nil {
			t.Fatal(errs)
		}

		h.Advance(10 * time.Minute)
		if h.State(job) != c.want {
			t.Errorf("after %T the job is %s: %q", c.op, h.State(job), h.Runs)
		}
	}
}

// LC-176, LC-177.
func TestSuccessOfAJobIsStored(t *testing.T) {
	g := Graph("VM target", "DB < VM exports ip", "Job < VM exports ip imports DB.ip", "Web < VM imports Job.ip")
	h := New(&model.Application{
		Graph:     g.WithPolicies(map[string]model.Policy{"Job": {Job: true}}),
		Instances: Tree("/db VM", "/db/it DB", "/job VM", "/job/it Job", "/web VM", "/web/it Web"),
	})

	do(t, h, manager.DeployAndStart{Path: "/db"})
	do(t, h, manager.DeployAndStart{Path: "/job"})
	h.Advance(time.Minute)
	do(t, h, manager.UndeployAll{Path: "/job"})
	h.Advance(time.Minute)

	data, err := manager.EncodeJournal(h.Manager.Journal())
	if err != nil {
		t.Fatal(err)
	}

	j, err := manager.DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	h.KillManager(manager.Restore(manager.Config{Epoch: "next", CheckEvery: 5 * time.Second, Pretend: true}, j), false)
	h.InjectManager(h.Manager.Restored())
	h.InjectManager(fsm.Connected{})

	h.Runs = nil
	for _, machine := range []string{"/web", "/job"} {
		steps := []manager.RolloutStep{{Op: manager.DeployAndStart{Path: machine}}}
		do(t, h, manager.Rollout{Steps: steps, Order: &manager.Order{Back: true}})
		h.Advance(time.Minute)
		if h.State(machine+"/it") != lifecycle.DeployedStarted || slices.Contains(h.Runs, "start /job/it") {
			t.Fatalf("after %q:\n%s", h.Runs, h.States())
		}
	}
}

// LC-174, LC-178.
func TestPatchRunsAJobAgain(t *testing.T) {
	const job = "/job/it"
	g := Graph("VM target", "Job < VM exports ip", "Web < VM imports Job.ip")
	h := New(&model.Application{
		Graph:     g.WithPolicies(map[string]model.Policy{"Job": {Job: true}}),
		Instances: Tree("/job VM", job+" Job", "/web VM", "/web/it Web"),
	})

	do(t, h, manager.DeployAndStart{})
	h.Advance(time.Minute)
	h.Hold = true

	h.Runs = nil
	expect := func(want lifecycle.State, runs int) {
		t.Helper()
		h.Advance(time.Minute)
		if h.State(job) != want || len(h.Runs) != runs {
			t.Fatalf("the job is %s after %q", h.State(job), h.Runs)
		}
	}

	patch := func() { h.Inject("/job", agent.ServiceChanged{Path: job, State: agent.ServicePatched}) }
	patch()
	expect(lifecycle.Starting, 1)
	h.End("/job", agent.Ended{ExitCode: 1})
	expect(lifecycle.DeployedStopped, 1)
	patch()
	h.End("/job", agent.Ended{})
	expect(lifecycle.DeployedStarted, 2)
	patch()
	expect(lifecycle.Starting, 3)
	h.Do(manager.Rollout{Steps: []manager.RolloutStep{{Op: manager.Request{Path: "/job"}}}})
	expect(lifecycle.Starting, 3)
}

// LC-178.
func TestDatabaseStaysWhileItsJobRuns(t *testing.T) {
	g := Graph("VM target", "DB < VM exports ip", "Job < VM imports DB.ip")
	h := New(&model.Application{
		Graph:     g.WithPolicies(map[string]model.Policy{"Job": {Job: true}}),
		Instances: Tree("/db VM", "/db/it DB", "/job VM", "/job/it Job"),
	})

	do(t, h, manager.DeployAndStart{})
	h.Advance(time.Minute)
	h.Hold = true
	h.Inject("/job", agent.ServiceChanged{Path: "/job/it", State: agent.ServicePatched})
	h.Advance(time.Minute)
	h.Hold = false
	h.Do(manager.Rollout{Steps: []manager.RolloutStep{{Op: manager.Request{Path: "/db"}}}})
	h.Advance(5 * time.Minute)
	if h.State("/db/it") != lifecycle.DeployedStarted {
		t.Fatal(h.States())
	}

	h.End("/job", agent.Ended{})
	h.Advance(5 * time.Minute)
	if h.State("/db/it") != lifecycle.NotDeployed {
		t.Fatal(h.States())
	}
}

// LC-178.
func TestRolloutCrossesTheStartOfAJob(t *testing.T) {
	for _, machine := range []string{"/job", "/db"} {
		g := Graph("VM target", "DB < VM exports ip", "Job < VM imports DB.ip", "Web < VM imports DB.ip")
		h := New(&model.Application{
			Graph:     g.WithPolicies(map[string]model.Policy{"Job": {Job: true}}),
			Instances: Tree("/db VM", "/db/it DB", "/job VM", "/job/it Job", "/web VM", "/web/it Web"),
		})

		do(t, h, manager.DeployAndStart{})
		h.Advance(time.Minute)
		h.Hold = true
		h.Inject("/job", agent.ServiceChanged{Path: "/job/it", State: agent.ServicePatched})
		h.Do(manager.Rollout{Steps: []manager.RolloutStep{{Op: manager.Request{Path: machine}}}})
		h.Advance(7 * time.Minute)
		if h.State("/job/it") != lifecycle.Starting || h.State("/db/it") != lifecycle.DeployedStarted {
			t.Fatalf("while %s is undeployed:\n%s", machine, h.States())
		}

		h.Hold = false
		h.End("/web", agent.Ended{})
		h.End("/job", agent.Ended{})
		h.Advance(5 * time.Minute)
		if h.State(machine) != lifecycle.NotDeployed {
			t.Fatalf("%s stays:\n%s", machine, h.States())
		}
	}
}
