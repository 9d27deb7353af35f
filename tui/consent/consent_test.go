package consent

import (
	"context"
	"slices"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/live"
)

var (
	emptyLab   = Destination{Kind: live.Deployment, Empty: true}
	runningLab = Destination{Kind: live.Deployment}
	simulation = Destination{Kind: live.Simulation}
)

func planWith(lines ...planline.Line) live.Plan {
	return live.Plan{Steps: append(lines, planline.Additionf("a")), Doable: 1}
}

// fakeLab proposes its plans in turn. All but the last are outdated when they are applied.
type fakeLab struct {
	plans []live.Plan
	names []string // one for each plan that it got
}

func (l *fakeLab) Accept(live.Plan) live.Work {
	return func(ctx context.Context, _ func(i18n.Text)) error {
		l.names = append(l.names, api.CallerOf(ctx).Confirmed)
		if len(l.names) < len(l.plans) {
			return live.ErrOtherPlan
		}
		return nil
	}
}

func TestEarlierAgreements(t *testing.T) {
	timed := func(topic planline.Topic, clock string) live.Plan {
		return planWith(planline.Notef("x %s", "2026-12-01 "+clock).About(topic))
	}
	plain := planWith()
	ordered := planWith()
	chosen := Request{Chosen: true}
	ordered.Ordered = true

	expiry := Request{Seen: timed(planline.Expiry, "17:00").Steps}
	for name, tt := range map[string]struct {
		request Request
		plan    live.Plan
		place   Destination
		agreed  bool
	}{
		"nothing":            {Request{}, plain, emptyLab, false},
		"seen":               {Request{Seen: plain.Steps}, plain, runningLab, true},
		"one more line":      {Request{Seen: plain.Steps}, planWith(planline.Notef("b")), runningLab, false},
		"return":             {Request{Seen: plain.Steps, Back: true}, plain, runningLab, false},
		"first expiry moves": {expiry, timed(planline.Expiry, "17:05"), emptyLab, true},
		"later expiry moves": {expiry, timed(planline.Expiry, "17:05"), runningLab, false},
		"another time moves": {Request{Seen: timed("", "17:00").Steps}, timed("", "17:05"), emptyLab, false},
		"another remover": {
			expiry, planWith(planline.Line{Topic: planline.Expiry, RemovedBy: planline.ByManager}), emptyLab, false,
		},
		"first start":       {chosen, plain, emptyLab, true},
		"later start":       {chosen, plain, runningLab, false},
		"warning":           {chosen, planWith(planline.Line{Kind: planline.Warning}), emptyLab, false},
		"refusal":           {chosen, planWith(planline.Line{Kind: planline.Refusal}), emptyLab, false},
		"simulation":        {Request{}, plain, simulation, true},
		"simulated rollout": {Request{}, ordered, simulation, false},
	} {
		if got := NewReview(tt.request, tt.plan, tt.place).Agreed() != nil; got != tt.agreed {
			t.Errorf("%s: agreed is %t", name, got)
		}

		for _, p := range []live.Plan{
			{Doable: 1, Undeploys: true}, {Doable: 1, Untrusted: true}, {Doable: 1, Conflict: true}, {},
		} {
			p.Steps = tt.plan.Steps
			if r := NewReview(tt.request, p, tt.place); r.Agreed() != nil || r.Show(nil).Yes {
				t.Errorf("%s covers %+v", name, p)
			}
		}
	}
}

func TestConfirmation(t *testing.T) {
	p := planWith()
	p.Confirm = "prod"

	r := NewReview(Request{}, p, Destination{Kind: live.Deployment, Environment: true})
	if r.Confirm("prod") != nil {
		t.Fatal("approved before it was shown")
	}

	if d := r.Show(nil); !d.Asks || d.Yes || d.Name != "prod" || r.Confirm("") != nil {
		t.Fatalf("the name is not needed: %+v", d)
	}

	var lab fakeLab
	if err := r.Confirm("prod").Apply(&lab)(t.Context(), nil); err != nil ||
		!slices.Equal(lab.names, []string{"prod"}) {
		t.Errorf("the lab got %q: %v", lab.names, err)
	}

	r.Show(nil)
	if r.Confirm("prod") != nil {
		t.Error("approved twice")
	}

	for _, p := range []live.Plan{{}, {Doable: 1, Conflict: true}} {
		if r := NewReview(Request{}, p, runningLab); r.Show(nil).Asks || r.Confirm("") != nil {
			t.Errorf("%+v can be confirmed", p)
		}
	}
}

func TestReplacementInheritsNoAgreement(t *testing.T) {
	p := planWith()
	p.AtOnce = true

	q := NewReview(Request{Seen: p.Steps, Chosen: true}, p, emptyLab).Agreed().Outdated(false)
	if r := NewReview(q, p, emptyLab); !q.AtOnce || r.Agreed() != nil || r.Show(nil).Yes {
		t.Errorf("%+v", q)
	}
}

func TestWarningsOfARolloutComeFirst(t *testing.T) {
	p := planWith()
	p.Rehearsal = []planline.Line{{Kind: planline.Warning, Text: "risk"}, planline.Notef("note")}
	p.Ordered = true

	got := planline.Strings(NewReview(Request{}, p, runningLab).Show([]i18n.Text{"table"}).Lines)
	if want := []string{"risk", "+ a", "table", "", "note"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRiskOfSteps(t *testing.T) {
	var steps []scenario.Step
	for want, op := range []manager.Op{Reads: manager.Ping{}, Changes: manager.Resync{}, Disrupts: manager.StopAll{}} {
		steps = slices.Insert(steps, 0, scenario.Step(scenario.Do{Op: op}))
		if got := RiskOf(nil, steps...); got != Risk(want) {
			t.Errorf("%v has the risk %d, want %d", steps, got, want)
		}
	}
}
