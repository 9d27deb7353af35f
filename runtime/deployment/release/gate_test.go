package release

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestGateCountsSinceItsStage(t *testing.T) {
	var app api.App
	app.Rollout = manager.RolloutStatus{ID: 2, State: manager.RolloutRunning, Stage: "Web at 10%"}
	for path, age := range map[string]rollout.Age{"/a": rollout.Old, "/b": rollout.Old, "/c": rollout.New} {
		s := manager.Status{Path: path, Component: "Web", Age: age, State: lifecycle.DeployedStarted}
		app.Statuses = append(app.Statuses, s)
	}

	of := func(requests, errors int64, restarts int) api.Figures {
		load := &api.Load{MilliCPU: 30, Memory: 40 << 20}
		return api.Figures{Load: load, Traffic: &api.Traffic{Requests: requests, Errors: errors}, Restarts: restarts}
	}

	var c GateCounter
	measure := func(old, next api.Figures, worse bool, want string) {
		t.Helper()
		g := c.Add(time.Time{}, app, api.Usage{"/a": old, "/b": old, "/c": next})
		rows := strings.Join(present.GateTable(g, i18n.Text.String)[1:], "; ")
		if got := strings.Join(strings.Fields(rows), " "); got != want || present.IsWorse(g, g.Sides[1]) != worse {
			t.Error(got)
		}
	}

	measure(of(500, 7, 2), of(4, 4, 0), true, "2 old Web 0 0 0 3% 40M; 1 new Web 4 4 (100.0%) 0 3% 40M")
	measure(of(545, 7, 2), of(10, 5, 1), true, "2 old Web 90 0 0 3% 40M; 1 new Web 10 5 (50.0%) 1 3% 40M")
	measure(api.Figures{}, api.Figures{}, true, "2 old Web 90 0 0 - -; 1 new Web 10 5 (50.0%) 1 - -")

	// The balancer has started again.
	measure(of(5, 0, 2), of(2, 1, 1), true, "2 old Web 100 0 0 3% 40M; 1 new Web 12 6 (50.0%) 1 3% 40M")
	app.Rollout.Begun++
	measure(of(9, 0, 2), of(9, 1, 1), false, "2 old Web 0 0 0 3% 40M; 1 new Web 7 0 0 3% 40M")
}

// An earlier agent measures nothing, so its first figure is a restart.
func TestGateCountsTheFirstRestart(t *testing.T) {
	app := api.App{Statuses: []manager.Status{{Path: "/a", Age: rollout.New, State: lifecycle.Starting}}}
	app.Rollout = manager.RolloutStatus{ID: 2, State: manager.RolloutRunning, Stage: "Web at 10%"}
	var c GateCounter
	c.Add(time.Time{}, app, nil)

	g := c.Add(time.Time{}, app, api.Usage{"/a": {Restarts: 2}})
	if len(g.Sides) != 1 || g.Sides[0].Figures.Restarts != 2 {
		t.Errorf("%+v", g)
	}
}
