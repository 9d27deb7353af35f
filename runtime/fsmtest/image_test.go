package fsmtest

import (
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

const imageDb, imageAPI, imageWorker = "/db/db", "/api/api", "/worker/worker"

// startImages starts a database that does not become ready. Api only waits until it runs, Worker until it is ready.
func startImages(t *testing.T) *Harness {
	p := model.ServicePolicy
	p.Run = model.RunImage
	p.Image = true
	early := p
	early.EarlyFor = "Api"

	g := Graph("VM target", "Db < VM exports ip", "Api < VM imports Db.ip", "Worker < VM imports Db.ip")
	b := New(&model.Application{
		Graph:     g.WithPolicies(map[string]model.Policy{"Db": early, "Api": p, "Worker": p}),
		Instances: Tree("/db VM", imageDb+" Db", "/api VM", imageAPI+" Api", "/worker VM", imageWorker+" Worker"),
	})

	b.Ready = func(path string) bool { return path != imageDb }
	do(t, b, manager.DeployAndStart{})
	return b
}

func expectStates(t *testing.T, b *Harness, ofDb, ofAPI, ofWorker lifecycle.State) {
	t.Helper()
	b.Settle()
	if b.State(imageDb) != ofDb || b.State(imageAPI) != ofAPI || b.State(imageWorker) != ofWorker {
		t.Fatalf("want %s, %s and %s:\n%s", ofDb, ofAPI, ofWorker, b.States())
	}
}

func TestImportsOfAnImageOnlyOrderItsStart(t *testing.T) {
	const started = lifecycle.DeployedStarted
	b := startImages(t)
	expectStates(t, b, lifecycle.Starting, started, lifecycle.Unresolved)
	b.Inject("/db", agent.ServiceChanged{Path: imageDb, State: agent.ServiceReady})
	expectStates(t, b, started, started, started)

	b.Runs = nil
	do(t, b, manager.Request{Path: imageDb, State: lifecycle.DeployedStopped})
	b.Advance(time.Minute)
	expectStates(t, b, lifecycle.DeployedStopped, started, started)
	if !slices.Equal(b.Runs, []string{"stop " + imageDb}) {
		t.Errorf("the recipes are %q", b.Runs)
	}
}

func TestSlowStartOfAnImageIsReportedAndGoesOn(t *testing.T) {
	b := startImages(t)
	b.Runs = nil
	b.Inject("/db", agent.ServiceChanged{Path: imageDb, State: agent.ServiceUnready, Error: "nothing listens"})
	b.Advance(time.Hour)
	expectStates(t, b, lifecycle.Starting, lifecycle.DeployedStarted, lifecycle.Unresolved)
	if f := failure(b, imageDb); f == nil || f.String() != "not ready: nothing listens" || b.Runs != nil {
		t.Errorf("the failure is %v, the recipes are %q", f, b.Runs)
	}

	b.Inject("/db", agent.ServiceChanged{Path: imageDb, State: agent.ServiceReady})
	expectStates(t, b, lifecycle.DeployedStarted, lifecycle.DeployedStarted, lifecycle.DeployedStarted)
	if f := failure(b, imageDb); f != nil {
		t.Errorf("it is ready, and has the failure %v", f)
	}
}

func TestFinishedImageIsLikeAJobUntilItIsRestarted(t *testing.T) {
	b := startImages(t)
	isJob := func() bool {
		return slices.ContainsFunc(b.Manager.Statuses(App), func(s manager.Status) bool {
			return s.Path == imageDb && s.Job
		})
	}

	b.Inject("/db", agent.ServiceChanged{Path: imageDb, State: agent.ServiceFinished})
	b.Advance(time.Hour)
	expectStates(t, b, lifecycle.DeployedStarted, lifecycle.DeployedStarted, lifecycle.DeployedStarted)
	if f := failure(b, imageDb); f != nil || !isJob() {
		t.Errorf("its failure is %v; a job: %t", f, isJob())
	}

	b.Ready = nil
	b.Runs = nil
	do(t, b, manager.Restart{Path: imageDb})
	b.Advance(time.Minute)
	if !slices.Contains(b.Runs, "start "+imageDb) || isJob() {
		t.Errorf("the recipes are %q; a job: %t", b.Runs, isJob())
	}
}
