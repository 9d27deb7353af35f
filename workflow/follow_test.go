package workflow_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/workflow"
)

var (
	stuckPart    = api.ApplyPart{Stuck: true, Status: &api.Status{Name: "at the failure"}}
	rollbackPart = api.ApplyPart{Back: &api.Plan{Digest: "back"}}
	returnedPart = api.ApplyPart{Returned: true}
)

func TestResultsOfFollow(t *testing.T) {
	rollingBack := []api.ApplyPart{stuckPart, rollbackPart}
	rolledBack := []api.ApplyPart{stuckPart, rollbackPart, returnedPart}

	tests := map[string]struct {
		parts      []api.ApplyPart
		ends       error // the end of the manager's report
		isStuck    bool
		onlyToEnd  bool // the goal is UntilRolledOut
		noRelease  bool
		want       workflow.Result // 0 if Follow returns the error
		hasFailure bool
	}{
		"running":                     {want: workflow.Running},
		"rolled out, but not running": {onlyToEnd: true, isStuck: true, want: workflow.RolledOut},
		"a service does not start":    {isStuck: true, want: workflow.Stalled},
		"a step is stuck":             {parts: []api.ApplyPart{stuckPart}, onlyToEnd: true, want: workflow.Stalled},
		"no release":                  {noRelease: true, parts: rolledBack, want: workflow.Running},
		"no release, a service down":  {noRelease: true, isStuck: true, want: workflow.Stalled},

		"rolled back":           {parts: rolledBack, want: workflow.RolledBack, hasFailure: true},
		"rolled back, but down": {parts: rolledBack, isStuck: true, want: workflow.RollbackFailed, hasFailure: true},
		"the rollback is stuck": {
			parts: rollingBack, ends: api.ErrStuck, want: workflow.RollbackFailed, hasFailure: true,
		},
		"the rollback is refused": {
			parts: []api.ApplyPart{stuckPart}, ends: api.ErrBlocked, want: workflow.RollbackFailed, hasFailure: true,
		},

		"replaced": {ends: api.ErrReplaced, want: workflow.Replaced},

		"the manager exits":      {parts: rollingBack, ends: api.ErrEnded},
		"the connection is lost": {parts: rollingBack, ends: client.ErrConnection},
		"the request is refused": {ends: api.ErrForbidden},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.rollout = test.parts
			w.failures[api.GetRollout.Path] = test.ends
			w.isStuck = test.isStuck
			w.status.Name = "at the end"

			release, goal := 3, workflow.UntilRunning
			if test.noRelease {
				release = 0
			}
			if test.onlyToEnd {
				goal = workflow.UntilRolledOut
			}

			o, err := w.workflow.Follow(t.Context(), release, goal, w.observe)
			if o.Result != test.want || o.Release != release {
				t.Fatalf("got the result %d for release %d, want %d; error: %v", o.Result, o.Release, test.want, err)
			}

			if last, ok := w.events[len(w.events)-1].(workflow.Finished); !ok || last.Outcome.Result != o.Result ||
				!errors.Is(last.Err, err) {
				t.Errorf("the last event is %+v", w.events[len(w.events)-1])
			}

			if test.want == 0 {
				if !errors.Is(err, test.ends) || o.Succeeded() {
					t.Errorf("got %v, want %v", err, test.ends)
				}
				return
			}

			isSuccess := test.want == workflow.Running || test.want == workflow.RolledOut
			if err != nil || o.Succeeded() != isSuccess || (o.Err() == nil) != isSuccess {
				t.Errorf("got %v, and the outcome reports %v", err, o.Err())
			}
			if o.Status.Name != "at the end" || (o.Reason != "") != (test.ends != nil) {
				t.Errorf("got the status %q and the reason %q", o.Status.Name, o.Reason)
			}
			if (o.Failed != nil) != test.hasFailure || (o.Failed != nil && o.Failed.Name != "at the failure") {
				t.Errorf("the status of the failure is %+v", o.Failed)
			}
		})
	}
}

func TestErrorOfARollbackSaysSo(t *testing.T) {
	for _, rollback := range []*api.Rollback{nil, {From: 3, To: 2, Cause: "web has exited"}} {
		err := workflow.Outcome{Result: workflow.RolledBack, Status: api.Status{Rollback: rollback}}.Err()
		if err == nil || errors.Is(err, api.ErrStuck) || !strings.Contains(err.Error(), "rolled back") {
			t.Errorf("%+v: got %v", rollback, err)
		}
	}
}

func TestEventsOfARollback(t *testing.T) {
	w := newWorld(t)
	w.rollout = []api.ApplyPart{
		{Waiting: &api.Waiting{}},
		{Kind: api.PartFailure, Text: "web has exited"},
		stuckPart,
		rollbackPart,
		{Rehearsal: &api.Rehearsal{}},
		returnedPart,
	}

	if _, err := w.workflow.Follow(t.Context(), 3, workflow.UntilRunning, w.observe); err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, e := range w.events {
		got = append(got, fmt.Sprintf("%T", e))
	}

	want := []string{
		"workflow.HostsWaiting", "workflow.RolloutProgress", "workflow.RollingBack", "workflow.RollbackSimulated",
		"workflow.Finished",
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %q", got)
	}

	if e := eventsOf[workflow.RollingBack](w)[0]; e.Failed.Name != "at the failure" || e.Plan.Digest != "back" {
		t.Errorf("got %+v", e)
	}
}

func TestUnknownStateIsNoSuccess(t *testing.T) {
	for _, path := range []string{api.GetStarted.Path, api.GetStatus.Path} {
		w := newWorld(t)
		w.failures[path] = api.ErrEnded

		o, err := w.workflow.Follow(t.Context(), 3, workflow.UntilRunning, w.observe)
		if !errors.Is(err, api.ErrEnded) || o.Result != 0 {
			t.Errorf("%s: got the result %d and %v", path, o.Result, err)
		}
	}
}

func TestAMigrationThatIsGoneIsReportedUntilAReleaseRuns(t *testing.T) {
	w := newWorld(t)
	w.project.MigrationWarning = "gone"

	for n, step := range []struct {
		isStuck bool
		want    string
	}{{true, "gone"}, {false, "gone"}, {false, ""}} {
		w.isStuck = step.isStuck

		o, err := w.workflow.Follow(t.Context(), 3, workflow.UntilRunning, w.observe)
		if err != nil || o.Warning.String() != step.want {
			t.Errorf("release %d: the warning is %q, want %q; error: %v", n+1, o.Warning, step.want, err)
		}
	}
}
