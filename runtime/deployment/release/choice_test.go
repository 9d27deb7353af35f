package release

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestBackAfterARollbackNamesTheEarlierRelease(t *testing.T) {
	var list List
	for i, folder := range []string{"first", "second", "typo", "second"} {
		var r Release
		r.Number = i + 1
		r.Result = api.ReleaseGood
		r.Folder = folder
		list = append(list, r)
	}

	list[2].Result = api.ReleaseFailed

	if err := list.noVersionError(); !errors.Is(err, api.ErrNoVersion) ||
		!strings.HasSuffix(err.Error(), "--release 1") {
		t.Errorf("got %v", err)
	}

	if err := list[1:].noVersionError(); err != api.ErrNoVersion {
		t.Errorf("without other good files: %v", err)
	}
}

func TestRollbackToARollbackRestoresTheFirstRelease(t *testing.T) {
	var list List
	for i, returns := range []int{0, 0, 0, 2, 0, 4} {
		list = append(list, Release{Release: api.Release{Number: i + 1, Returns: returns}})
	}

	for i, want := range []int{0, 0, 0, 2, 0, 2} {
		if got := list.RestoredBy(list[i]); got != want {
			t.Errorf("release %d restores %d, want %d", i+1, got, want)
		}
	}

	if got := list[4:].RestoredBy(list[5]); got != 4 {
		t.Errorf("without the older releases: got %d, want 4", got)
	}
}

func TestRolloutThatFailedWithoutItsDatabaseIsPlannedAgain(t *testing.T) {
	image := model.Policy{Run: model.RunImage, Image: true}
	graph := fsmtest.Graph("VM target", "App < VM", "Db < VM")

	for state, want := range map[lifecycle.State]bool{
		lifecycle.NotDeployed:     true,
		lifecycle.DeployedStopped: true,
		lifecycle.DeployedStarted: false,
	} {
		var app api.App
		app.Graph = graph.WithPolicies(map[string]model.Policy{"App": image, "Db": image})
		app.Rollout.Failed = true
		app.Rollout.Cause.Path = "/app/app"
		app.Statuses = []manager.Status{
			{Path: "/app/app", Component: "App", State: lifecycle.DeployedStopped},
			{Path: "/db/db", Component: "Db", State: state},
		}

		if got := failedWhileImageIsDown(app); got != want {
			t.Errorf("the database is %s: got %t", state, got)
		}
	}
}
