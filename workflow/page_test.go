package workflow_test

import (
	"cmp"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/workflow"
)

// noAnswer stands for a request that fails.
const noAnswer = 0

type fakePages struct {
	respond  func() (status int, err error)
	hasCheck bool
}

func (p *fakePages) Request(context.Context, string) (int, error) { return p.respond() }

func (p *fakePages) CheckAdvice() i18n.Text {
	if p.hasCheck {
		return ""
	}

	return "Add a check."
}

func keepsFailure(p *api.Plan) { p.KeepsFailure = true }

func TestHomePageDecidesAboutAnUpdate(t *testing.T) {
	const local = "http://127.0.0.1:8000/"

	tests := map[string]struct {
		before, after int
		recoversAfter time.Duration // if set, the page works again this long after the update
		endpoint      string
		edit          func(*api.Plan)
		live          bool
		hasCheck      bool
		failing       int64 // how many of ten real requests fail

		want      workflow.Result
		warns     bool
		unvisited bool
	}{
		"it still works":             {before: 200, after: 200, want: workflow.Running},
		"there is no home page":      {before: 404, after: 404, want: workflow.Running, warns: true},
		"another page is checked":    {before: 404, after: 404, hasCheck: true, failing: 10, want: workflow.Running},
		"real requests fail":         {before: 404, after: 404, failing: 10, want: workflow.RolledBack, warns: true},
		"a few requests fail":        {before: 404, after: 404, failing: 4, want: workflow.Running, warns: true},
		"it has become an error":     {before: 200, after: 500, want: workflow.RolledBack},
		"a rollback would hide data": {before: 200, after: 500, edit: keepsFailure, want: workflow.PageFails},
		"a missing page now fails":   {before: 404, after: 500, want: workflow.RolledBack},
		"it was already an error":    {before: 500, after: 500, want: workflow.Running, warns: true},
		"it is repaired":             {before: 500, after: 200, want: workflow.Running},
		"errors during the start":    {before: 200, after: 500, recoversAfter: 3 * time.Second, want: workflow.Running},
		"a slow start":               {before: 200, after: noAnswer, recoversAfter: 9 * time.Second, want: workflow.Running},
		"it stays silent":            {before: 200, after: noAnswer, want: workflow.Running, warns: true},
		"a proxy gets no answer":     {before: 200, after: 502, want: workflow.Running, warns: true},
		"it never spoke HTTP":        {before: noAnswer, after: noAnswer, want: workflow.Running},

		"another host": {endpoint: "http://192.0.2.1/", want: workflow.Running, unvisited: true},
		"first start":  {edit: isNew, want: workflow.Running, unvisited: true},
		"no change":    {edit: isEmpty, want: workflow.Running, unvisited: true},
		"live reload":  {live: true, want: workflow.Running, unvisited: true},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				plan := update("p")
				if test.edit != nil {
					test.edit(&plan)
				}

				w := newWorld(t, plan)
				w.status.Endpoint = cmp.Or(test.endpoint, local)

				status := test.before
				requests := 0
				began := time.Now()
				pages := &fakePages{hasCheck: test.hasCheck}
				w.workflow.Pages = pages
				w.trafficStep = api.Traffic{Requests: 10, Errors: test.failing}

				pages.respond = func() (int, error) {
					requests++

					switch {
					case test.recoversAfter != 0 && time.Since(began) >= test.recoversAfter:
						return 200, nil
					case status == noAnswer:
						return 0, errBroken
					}

					return status, nil
				}

				receipt, err := w.change(workflow.Request{PlanQuery: api.PlanQuery{Live: test.live}})
				if err != nil {
					t.Fatal(err)
				}

				status = test.after
				got, err := w.workflow.Follow(t.Context(), receipt.Release, workflow.UntilRunning, w.observe)
				if err != nil || got.Result != test.want || (got.Warning != "") != test.warns {
					t.Errorf("got the result %d with the warning %q and the error %v", got.Result, got.Warning, err)
				}

				fails := test.want != workflow.Running
				if (got.Err() != nil) != fails || (len(w.reports) == 1) != fails {
					t.Errorf("the error of the outcome is %v, and the manager got %v", got.Err(), w.reports)
				}

				if (requests == 0) != test.unvisited {
					t.Errorf("the page got %d requests", requests)
				}
			})
		})
	}
}
