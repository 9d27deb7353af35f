package lab

import (
	"context"
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestStatesAreUnknownWhileTheManagerIsSilent(t *testing.T) {
	r := &Run{news: make(chan struct{}, 1)}
	r.state.App.Statuses = []manager.Status{
		{Path: "/vm", Machine: true, State: lifecycle.DeployedStarted},
		{Path: "/vm/db", State: lifecycle.DeployedStarted},
	}

	for _, silent := range []bool{true, false} {
		r.setSilent(silent)
		select {
		case <-r.News():
		default:
			t.Errorf("silent %t: no news", silent)
		}

		if v := r.View(); v.Silent != silent || v.Statuses[0].Unknown != silent || v.Statuses[1].Unknown != silent {
			t.Errorf("silent %t: %+v", silent, v)
		}
	}
}

// A request has the name that was typed for it, and no other one has. A refusal for the name becomes a question.
func TestRequestsHaveTheTypedName(t *testing.T) {
	var names []string
	r := &Run{news: make(chan struct{}, 1), requests: make(chan func(context.Context) error, 1)}
	r.client = &client.Client{Transport: func(ctx context.Context, _ client.Request, _ client.Take) error {
		names = append(names, api.CallerOf(ctx).Confirmed)
		if api.CallerOf(ctx).Confirmed == "" {
			return api.ErrConfirm.With("environment", "prod")
		}
		return nil
	}}

	r.Do(manager.StopAll{})
	_ = (<-r.requests)(t.Context())

	q := r.View().Question
	if q == nil || q.Name != "prod" || q.Words.String() != "stop all" {
		t.Fatalf("the question is %+v", q)
	}

	r.Confirm("prod")
	q.Retry()
	r.Confirm("")
	if err := (<-r.requests)(t.Context()); err != nil || !slices.Equal(names, []string{"", "prod"}) {
		t.Errorf("the server got %q: %v", names, err)
	}
}
