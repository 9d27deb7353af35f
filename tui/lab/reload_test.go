package lab

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// Saved files mark the instances that a reload would upgrade, until the manager has other files.
func TestSavedFilesMarkInstances(t *testing.T) {
	r := &Run{}
	r.state.App = api.App{Graph: model.NewGraph(nil, nil), Statuses: []manager.Status{{Path: "/a"}, {Path: "/b"}}}
	r.setUnapplied(upgradesOf(api.Plan{Steps: []api.Step{{Do: "restart", Path: "/a"}, {Do: "start", Path: "/b"}}}))
	if got := r.View().Statuses; got[0].Upgrade != message.Restart || got[1].Upgrade != message.UpToDate {
		t.Errorf("after the save: %+v", got)
	}

	applied := r.state
	applied.App.Recipes = []manager.Recipe{{Component: "Web"}}
	r.setState(applied)
	if r.View().Statuses[0].Upgrade != message.UpToDate {
		t.Errorf("after the reload: %+v", r.View().Statuses)
	}
}

// An upgrade of a failed instance does not repeat its failure in the timeline.
func TestFailureIsNotedOnce(t *testing.T) {
	r := &Run{failedAt: map[string]time.Time{}}
	state := lifecycle.Starting
	changes := func(to lifecycle.State, failedAt int64) {
		f := &lifecycle.Failure{Time: time.Unix(failedAt, 0), Operation: "start", Message: "exit 1"}
		r.handleUpdate(api.Update{Event: feed.Event{Path: "/vm/web", From: state, To: to, Failure: f}})
		state = to
	}

	changes(lifecycle.Unresolved, 1)
	changes(lifecycle.Unresolved, 1)
	changes(lifecycle.DeployedStopped, 1)
	changes(lifecycle.Starting, 1)
	changes(lifecycle.Unresolved, 2)

	var problems []bool
	for _, e := range r.entries {
		problems = append(problems, e.Problem)
	}

	if !slices.Equal(problems, []bool{true, false, false, true}) {
		t.Errorf("the timeline: %+v", r.entries)
	}
}

// A save restarts without a question, unless that can lose data. The question begins with what visitors will see.
func TestReloadAsksBeforeALoss(t *testing.T) {
	for _, loss := range []string{"", "another database"} {
		r := newTestRun(func(_ context.Context, r client.Request, take client.Take) error {
			text, _ := json.Marshal(api.Plan{
				Doable: 1, Destroys: 1,
				Steps: []api.Step{{Do: "restart", Destroy: true, Loss: i18n.Raw(loss)}},
			})

			if r.Endpoint == api.GetRehearsal.Endpoint {
				text, _ = json.Marshal(api.Rehearsal{Quick: true, Visitor: &visit.Result{Interrupted: true}})
			}

			return take(text)
		})

		if p, err := r.ProposeReload(t.Context()); err != nil ||
			p.Undeploys != (loss != "") || p.Timeline.Visitor == nil {
			t.Errorf("%q: %+v, %v", loss, p, err)
		}
	}
}
