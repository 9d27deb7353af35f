package release

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestNewImageThatStaysDownFailsItsRelease(t *testing.T) {
	const s = time.Second
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	graph := model.NewGraph([]*model.Component{{Name: "Web"}}, nil).WithPolicies(map[string]model.Policy{
		"Web": {Image: true},
	})
	for name, c := range map[string]struct {
		created, crashed time.Duration
		next             time.Time
		want             string
	}{
		"new":             {s, 5 * s, time.Time{}, "/web/web crashed: exit 1"},
		"tried again":     {s, 5 * s, began.Add(6 * s), ""},
		"an older one":    {-s, 5 * s, time.Time{}, ""},
		"after probation": {s, 70 * s, time.Time{}, ""},
	} {
		f := &lifecycle.Failure{
			Operation: lifecycle.Crashed,
			Message:   "exit 1",
			Time:      began.Add(c.crashed),
			Next:      c.next,
		}

		app := api.App{Graph: graph, Rollout: manager.RolloutStatus{Began: began, Ended: began.Add(2 * s)}}
		app.Statuses = []manager.Status{
			{Path: "/web", Since: began.Add(c.created)}, {Path: "/web/web", Component: "Web", Crashes: 1, Failure: f},
		}
		if got := crashAfterRollout(app, nil); got.String() != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestOrBackEndsAtThePointOfNoReturn(t *testing.T) {
	failed := Release{Release: api.Release{Number: 2, Result: api.ReleaseFailed}, OrBack: true}
	for noReturn, back := range map[string]bool{"": true, "a job has run": false} {
		app := api.App{Rollout: manager.RolloutStatus{Release: 2, State: manager.RolloutPaused, NoReturn: noReturn}}
		if failed.needsRollback(app) != back {
			t.Errorf("%q: the way back is not %t", noReturn, back)
		}
	}
}
