package workflow_test

import (
	"errors"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/workflowtest"
)

func TestReload(t *testing.T) {
	const (
		built   = "refresh, build"
		checked = built + ", show a, check reload"
		applied = checked + ", share keys, upload, apply a" // without a question, and with the saves left in place
	)

	tests := map[string]struct {
		plans    []api.Plan
		force    bool
		declines string
		fails    workflowtest.Call
		journal  string
		stage    workflow.ReloadStage
		err      error
	}{
		"harmless":   {plans: []api.Plan{update("a")}, journal: applied, stage: workflow.StageApply},
		"same files": {plans: []api.Plan{update("a", isSame)}, journal: built, stage: workflow.StagePlan},
		"forced": {
			plans: []api.Plan{update("a", isSame)}, force: true, journal: applied, stage: workflow.StageApply,
		},
		"up to date": {plans: []api.Plan{update("a", isEmpty)}, force: true, journal: built, stage: workflow.StagePlan},
		"already being rolled out": {
			plans: []api.Plan{update("a", isRollingOut)}, journal: built, stage: workflow.StagePlan,
		},
		"untrusted": {
			plans: []api.Plan{update("a", usesHost)}, force: true, declines: "trust", err: errDeclined,
			journal: checked + ", trust", stage: workflow.StageReview,
		},
		"removes a service": {
			plans:   []api.Plan{update("a", removes)},
			journal: checked + ", approve a, share keys, upload, apply a", stage: workflow.StageApply,
		},
		"restarts the manager": {
			plans: []api.Plan{update("a", isRetargeted)}, declines: "approve a", err: errDeclined,
			journal: checked + ", approve a", stage: workflow.StageReview,
		},
		"becomes harmful after an outdated plan": {
			plans: []api.Plan{update("a"), update("b", removes)}, declines: "approve b", err: errDeclined,
			journal: applied + ", refresh, build, show b, check reload, approve b", stage: workflow.StageReview,
		},
		"refused": {
			plans: []api.Plan{update("a", isBlocked)}, err: api.ErrBlocked,
			journal: built + ", show a", stage: workflow.StageReview,
		},
		"a start script deletes data": {
			plans: []api.Plan{update("a")}, force: true, fails: workflowtest.CheckReload, err: errBroken,
			journal: checked, stage: workflow.StageSafety,
		},
		"the build fails": {fails: workflowtest.Build, err: errBroken, journal: built, stage: workflow.StageBuild},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, test.plans...)
			w.declines = test.declines
			w.project.Errors[test.fails] = errBroken

			result, err := w.workflow.Reload(t.Context(), workflow.Request{}, test.force, w, w.observe)
			if !errors.Is(err, test.err) || result.Stage != test.stage {
				t.Errorf("got stage %d and %v, want %d and %v", result.Stage, err, test.stage, test.err)
			}
			if isApplied := test.stage == workflow.StageApply; (result.Release != 0) != isApplied {
				t.Errorf("got release %d", result.Release)
			}

			w.expect(test.journal)

			for _, q := range w.applied {
				if !q.Live {
					t.Errorf("the request is not marked as live: %+v", q)
				}
			}
		})
	}
}

func TestReloadGivesUpIfThePlanIsAlwaysOutdated(t *testing.T) {
	w := newWorld(t, everChanging()...)

	result, err := w.workflow.Reload(t.Context(), workflow.Request{}, false, w, w.observe)
	if !errors.Is(err, api.ErrOtherPlan) || result.Began || len(w.applied) != workflow.MaxPlans {
		t.Errorf("got %+v and %v after %d plans", result.Receipt, err, len(w.applied))
	}
}
