package workflow_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/workflowtest"
)

func TestNeedsName(t *testing.T) {
	seamless := &visit.Result{}
	stops := api.Plan{Confirm: "prod"}
	joins := api.Plan{Confirm: "prod", Joins: []string{"blog"}}

	tests := map[string]struct {
		plan      api.Plan
		visitor   *visit.Result
		protected bool
		want      bool
	}{
		"routine update":           {plan: stops, visitor: seamless},
		"nothing stops":            {},
		"protected, nothing stops": {protected: true},
		"protected":                {plan: stops, visitor: seamless, protected: true, want: true},
		"data loss":                {plan: api.Plan{Confirm: "prod", LosesData: true}, visitor: seamless, want: true},
		"another application":      {plan: joins, visitor: seamless, want: true},
		"downtime":                 {plan: stops, visitor: &visit.Result{Interrupted: true}, want: true},
		"unknown effect":           {plan: stops, visitor: &visit.Result{Unknown: []string{"db"}}, want: true},
		"no simulated requests":    {plan: stops, want: true},
	}

	for name, test := range tests {
		w := newWorld(t, test.plan)
		w.workflow.Destination = workflow.Destination{Environment: "prod", Protected: test.protected}
		w.rehearsal.Visitor = test.visitor

		p, err := w.workflow.Plan(t.Context(), workflow.Request{}, w.observe)
		if err != nil || p.NeedsName() != test.want {
			t.Errorf("%s: got %t, %v", name, p.NeedsName(), err)
		}
	}
}

func TestFailedSimulationNeedsTheName(t *testing.T) {
	w := newWorld(t, api.Plan{Confirm: "prod"})
	w.workflow.Destination.Environment = "prod"
	w.rehearsal.Visitor = &visit.Result{}
	w.failures[api.GetRehearsal.Path] = errBroken

	p, err := w.workflow.Plan(t.Context(), workflow.Request{}, w.observe)
	if err != nil || p.Rehearsal != nil || !p.NeedsName() {
		t.Errorf("got %+v, %v", p, err)
	}
}

// The workbench computes the plan of its Deploy view in the background while the user asks for a rollback.
func TestConcurrentPlansKeepTheirSimulations(t *testing.T) {
	var latest atomic.Pointer[string]
	manager := func(_ context.Context, r client.Request, take client.Take) error {
		runtime.Gosched()

		switch q := r.Parameters.(type) {
		case *api.PlanQuery:
			digest := strconv.Itoa(q.Release)
			latest.Store(&digest)
			return take([]byte(`{"digest": "` + digest + `"}`))
		case *api.RehearsalQuery:
			if q.Digest != *latest.Load() {
				return api.ErrOtherPlan
			}
		}

		return take([]byte("{}"))
	}

	w := &workflow.Workflow{Client: &client.Client{Transport: manager}, Project: &workflowtest.Project{}}
	w.Destination.Environment = "prod"

	var plans sync.WaitGroup
	for release := range 50 {
		plans.Go(func() {
			q := workflow.Request{PlanQuery: api.PlanQuery{Back: true, Release: release}}
			if p, err := w.Plan(t.Context(), q, func(workflow.Event) {}); err != nil || p.Rehearsal == nil {
				t.Errorf("the plan for release %d has no simulation: %v", release, err)
			}
		})
	}

	plans.Wait()
}

func TestRemoves(t *testing.T) {
	for step, want := range map[api.Step]bool{
		{Do: "add instance"}:                           false,
		{Do: "stop", Destroy: true}:                    false,
		{Do: "restart", Destroy: true}:                 false,
		{Do: "reload", Destroy: true}:                  false,
		{Do: "undeploy"}:                               false,
		{Do: "undeploy", Destroy: true}:                true,
		{Do: "restart", Loss: "it has no volume"}:      true,
		{Do: "step of a later manager", Destroy: true}: true,
	} {
		if got := (workflow.Proposal{Plan: api.Plan{Steps: []api.Step{step}}}).Removes(); got != want {
			t.Errorf("%+v: got %t", step, got)
		}
	}
}

func TestPlanOnlyPreparesTheFiles(t *testing.T) {
	lostImages := update("a", isBlocked, func(p *api.Plan) { p.MissingImages = []api.PlanImage{{Name: "web:1"}} })

	tests := map[string]struct {
		plans   []api.Plan
		request workflow.Request
		fails   workflowtest.Call
		journal string
		digest  string
	}{
		"update": {plans: []api.Plan{update("a", usesHost, lacksSecrets)}, journal: "refresh, build", digest: "a"},
		"rollback": {
			plans: []api.Plan{update("a")}, request: workflow.Request{PlanQuery: api.PlanQuery{Back: true}},
			digest: "a",
		},

		"invalid Compose file": {fails: workflowtest.Refresh, journal: "refresh"},
		"failed build":         {fails: workflowtest.Build, journal: "refresh, build"},

		"lost images": {
			plans: []api.Plan{lostImages, update("b")}, journal: "refresh, build, resend images", digest: "b",
		},
		"lost images in a dry run": {
			plans: []api.Plan{lostImages}, request: workflow.Request{DryRun: true},
			journal: "refresh, build", digest: "a",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, test.plans...)
			w.project.Errors[test.fails] = errBroken

			p, err := w.workflow.Plan(t.Context(), test.request, w.observe)
			if p.Digest != test.digest || errors.Is(err, errBroken) != (test.fails != "") {
				t.Errorf("got the plan %q and %v", p.Digest, err)
			}

			w.expect(test.journal)
		})
	}
}

func TestBriefPlanNamesFilesAndSkipsFaultsInALab(t *testing.T) {
	for environment, isQuick := range map[string]bool{"": true, "prod": false} {
		w := newWorld(t, update("a", func(p *api.Plan) { p.Phases = 2 }))
		w.workflow.Destination.Environment = environment

		p, err := w.workflow.Plan(t.Context(), workflow.Request{Brief: true}, w.observe)
		if err != nil || !slices.Equal(p.ChangedFiles, []string{"app.py"}) {
			t.Errorf("%q: got the files %q and %v", environment, p.ChangedFiles, err)
		}
		if !slices.Equal(w.queries, []api.RehearsalQuery{{Digest: "a", Quick: isQuick}}) {
			t.Errorf("%q: simulated %+v", environment, w.queries)
		}
	}
}
