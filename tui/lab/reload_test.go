package lab

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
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
	if r.setState(applied); r.View().Statuses[0].Upgrade != message.UpToDate {
		t.Errorf("after the reload: %+v", r.View().Statuses)
	}
}
