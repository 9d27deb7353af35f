package lab

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/workflowtest"
)

// newTestRun returns a run of a lab whose manager is a function.
func newTestRun(manager client.Transport) *Run {
	c := &client.Client{Transport: manager}
	return &Run{
		client:   c,
		workflow: &workflow.Workflow{Client: c, Project: &workflowtest.Project{}},
		afterEnd: func(func()) func() bool { return func() bool { return true } },
	}
}

// A plan names what the manager has to get. It gets nothing for a plan that is only shown, or that is outdated.
func TestManagerGetsNothingBeforeItsPlan(t *testing.T) {
	for _, tt := range []struct {
		first                                 string
		empty, retargeted, outdated, settings bool
	}{
		{first: "", empty: true, outdated: true},
		{first: "+ add", settings: true},
		{first: "~ copy the settings", empty: true, settings: true},
		{first: "~ restart the manager  the targets changed", empty: true, retargeted: true},
		{first: "~ restart the manager  it is an older version", outdated: true},
		{first: "~ restart the manager  it is an older version", outdated: true, empty: true, settings: true},
	} {
		p := api.Plan{Outdated: tt.outdated, Digest: "shown"}
		p.Empty = tt.empty
		p.Retargeted = tt.retargeted
		p.Settings = tt.settings

		if !tt.empty {
			p.Lines = []planline.Line{planline.Additionf("add")}
			p.Doable = 1
		}

		approve := func(a api.Approval) error { // as the server does
			err := p.Is(a.Shown)
			if err == nil {
				t.Errorf("%+v: the manager was changed", tt)
			}
			return err
		}

		r := newTestRun(func(_ context.Context, r client.Request, take client.Take) error {
			if q, ok := r.Parameters.(*api.ApplyRequest); ok {
				return approve(q.Approval)
			} else if r.Endpoint != api.GetPlan.Endpoint && r.Endpoint != api.GetRehearsal.Endpoint { // both only read
				t.Errorf("%+v: the manager got %s", tt, r)
			}
			text, _ := json.Marshal(p)
			return take(text)
		})

		r.deployment.Reopen = func(_ context.Context, q api.ManagerRequest, _ func(i18n.Text)) (live.Lab, error) {
			return nil, approve(q.Approval)
		}

		plan, err := r.Propose(nil)(t.Context())
		lines := strings.Join(planline.Strings(plan.Steps), "\n")
		if err != nil || !strings.HasPrefix(lines, tt.first) || (lines == "") != (tt.first == "") ||
			plan.Doable != len(plan.Steps) || (plan.Restart != nil) != strings.Contains(tt.first, "restart") {
			t.Fatalf("%+v: %+v, %v", tt, plan, err)
		}

		p.Digest = "another"

		switch {
		case lines == "":
			continue
		case plan.Restart != nil:
			_, err = plan.Restart(t.Context(), nil)
		default:
			err = r.Accept(plan)(t.Context(), func(i18n.Text) {})
		}

		if !errors.Is(err, live.ErrOtherPlan) {
			t.Errorf("%+v: an outdated plan ends with %v", tt, err)
		}
	}
}

// A plan that the manager refuses has no step to accept, and restarts no manager.
func TestRefusedPlanHasNoStep(t *testing.T) {
	p := api.Plan{
		Lines:  []planline.Line{planline.Refusalf("no"), {Kind: planline.Step, Text: "1  stop /vm/server"}},
		Doable: 1, Blockers: i18n.RawAll([]string{"no"}),
	}

	p.Retargeted = true

	if plan := new(Run).toLivePlan(workflow.Proposal{Plan: p}); plan.Doable != 0 ||
		plan.Restart != nil || len(plan.Steps) != 2 {
		t.Errorf("%+v", plan)
	}
}

// A conflict has no step. The plan that applies it at once is rehearsed also in a lab, and no job waits for its end.
func TestConflictThenAtOnce(t *testing.T) {
	var applied api.ApplyRequest
	r := newTestRun(func(_ context.Context, r client.Request, take client.Take) error {
		var answer any = api.Rehearsal{Phases: []api.RehearsedPhase{{Number: 1}}}
		switch q := r.Parameters.(type) {
		case *api.ApplyRequest:
			applied = *q
			return nil

		case *api.PlanQuery:
			answer = api.Plan{
				Conflict: &api.Conflict{Headline: "no rollout"},
				Blockers: i18n.RawAll([]string{"no rollout"}),
			}

			if q.AtOnce {
				answer = api.Plan{
					Lines:  []planline.Line{{Kind: planline.Step, Text: "1  upgrade /vm/web"}},
					Doable: 1,
					Phases: 1,
				}
			}
		}

		text, _ := json.Marshal(answer)
		return take(text)
	})

	if p, err := r.Propose(nil)(t.Context()); err != nil || !p.Conflict ||
		p.Doable != 0 || p.Steps[0].String() != "no rollout" {
		t.Fatalf("%+v, %v", p, err)
	}

	p, err := r.ProposeAtOnce(nil)(t.Context())
	if err != nil || !p.Ordered || len(p.Timeline.Phases) != 1 {
		t.Fatalf("%+v, %v", p, err)
	}

	if err := r.Accept(p)(t.Context(), func(i18n.Text) {}); err != nil || !applied.AtOnce || !applied.Detach {
		t.Errorf("%+v, %v", applied, err)
	}
}

func TestTheTimelineHasTheWarningOfARelease(t *testing.T) {
	r := &Run{}
	r.observer(r.reportProgress)(workflow.Finished{Outcome: workflow.Outcome{Warning: "a migration is gone"}})

	if len(r.entries) != 1 || r.entries[0].Words.String() != "a migration is gone" {
		t.Errorf("the timeline: %+v", r.entries)
	}
}
