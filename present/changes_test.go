package present

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/api/visit"
)

func TestServiceChange(t *testing.T) {
	tests := []struct {
		action             api.ServiceAction
		previous, replicas int
		job, seamless      bool
		surge              bool
		want               string
	}{
		{action: api.ServiceCreate, replicas: 1, want: "+ create"},
		{action: api.ServiceCreate, replicas: 3, want: "+ create 3 replicas"},
		{action: api.ServiceCreate, replicas: 1, job: true, want: "+ create"},
		{action: api.ServiceRemove, previous: 2, want: "- remove"},
		{action: api.ServiceRemove, previous: 1, job: true, want: "- remove"},
		{action: api.ServiceScale, previous: 3, replicas: 1, want: "~ scale from 3 to 1"},
		{action: api.ServiceStart, previous: 1, replicas: 1, want: "~ start"},
		{action: api.ServiceStart, previous: 1, replicas: 1, job: true, want: "~ run the job"},
		{action: api.ServiceUpdate, previous: 1, replicas: 1, job: true, seamless: true, want: "~ run the job"},
		{action: api.ServiceUpdate, previous: 2, replicas: 2, want: "~ update"},
		{action: api.ServiceUpdate, previous: 2, replicas: 2, seamless: true, want: "~ rolling update"},
		{action: api.ServiceUpdate, previous: 1, replicas: 1, seamless: true, want: "~ update"},
		{action: api.ServiceUpdate, previous: 1, replicas: 1, seamless: true, surge: true, want: "~ rolling update"},
		{action: api.ServiceUpdate, previous: 1, replicas: 2, want: "~ update, scale from 1 to 2"},
	}

	for _, test := range tests {
		c := api.ServiceChange{Action: test.action, Previous: test.previous, Replicas: test.replicas, Job: test.job}
		c.Surge = test.surge
		sign, words := ServiceChange(c, test.seamless)

		if got := sign + " " + words.String(); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestPlanRemarks(t *testing.T) {
	routine := []planline.Line{
		{Kind: planline.Step, Path: "/web/web", Text: "1  restart /web/web"},
		planline.Additionf("create machine /web").At("/web"),
		planline.Notef("/db gets a new volume").About(planline.Volume),
		planline.Notef("the plan keeps 3 instances").About(planline.Detail),
	}
	unusual := append(slices.Clone(routine),
		planline.Warningf("/db gets an empty volume").About(planline.Volume),
		planline.Additionf("install Docker"),
		planline.Preparationf("restart the manager"),
		planline.Notef("about 5 EUR a month").About(planline.Cost),
		planline.Refusalf("port 80 is in use"),
	)

	losesData := api.Plan{Steps: []api.Step{{Path: "/web"}, {Path: "/db", Loss: "its disk is deleted"}}}
	incomplete := api.Rehearsal{Started: 3, Of: 4}

	tests := map[string]struct {
		plan      api.Plan
		rehearsal *api.Rehearsal
		want      []string
	}{
		"routine": {plan: api.Plan{Lines: routine}, rehearsal: &api.Rehearsal{}},
		"refusals and costs come first": {plan: api.Plan{Lines: unusual}, want: []string{
			"refused: port 80 is in use", "about 5 EUR a month", "! /db gets an empty volume", "+ install Docker",
			"~ restart the manager",
		}},
		"a loss is listed once": {
			plan:      losesData,
			rehearsal: &api.Rehearsal{Lost: 2, Losses: []api.Loss{{Number: 2, Path: "/db"}}},
			want:      []string{"! data can be lost in /db: its disk is deleted"},
		},
		"a loss needs no simulation": {plan: losesData, want: []string{"! data can be lost in /db: its disk is deleted"}},
		"warnings of the simulation": {
			rehearsal: &incomplete,
			want:      []string{"! at the end only 3 of 4 instances are started"},
		},
		"a quick simulation": {rehearsal: &api.Rehearsal{Started: 3, Of: 4, Quick: true}},
	}

	for name, test := range tests {
		lines := slices.Clone(test.plan.Lines)

		if got := planline.Strings(PlanRemarks(test.plan, test.rehearsal)); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
		if !slices.Equal(lines, test.plan.Lines) {
			t.Errorf("%s: the lines of the plan were changed", name)
		}
	}
}

func TestForecast(t *testing.T) {
	tests := []struct {
		visitor   *visit.Result
		losesData bool
		want      string
	}{
		{visitor: nil, want: ""},
		{visitor: &visit.Result{}, want: "Simulated: no downtime, no volumes removed."},
		{visitor: &visit.Result{}, losesData: true, want: "Simulated: no downtime."},
		{
			visitor: &visit.Result{Interrupted: true, Seconds: 4, Component: "Web"},
			want:    "Simulated: unavailable for about 4 s, because Web restarts.",
		},
		{
			visitor: &visit.Result{Unknown: []string{"cache"}},
			want:    "Simulated: effect unknown, because requests may need cache.",
		},
	}

	for _, test := range tests {
		got := Forecast(api.Plan{LosesData: test.losesData}, &api.Rehearsal{Visitor: test.visitor})
		if got.String() != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}

	if got := Forecast(api.Plan{}, nil); got != "" {
		t.Errorf("without a simulation: got %q", got)
	}
}
