package server

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

func TestEnvironmentRefusesLiveReload(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, ordinary)
		addMachine(t, d.Source, "more")
		d.refused(http.StatusConflict, api.ErrRefused.Code, "GET /v1/plan?live=true")
		d.refused(http.StatusConflict, api.ErrRefused.Code, `POST /v1/apply {"live": true}`)
		if got := d.states(); got != allStarted {
			t.Error(got)
		}
	})
}

// Another request than the one that began a rollout sees its failure and the way back.
func TestDetachedRolloutIsFollowedLater(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, ordinary)
		d.addStuckInstance()

		lines := d.ok(`POST /v1/apply {"orBack": true, "detach": true}`).lines
		if last := decode[api.ApplyPart](t, lines[len(lines)-1]); last.Release != 2 {
			t.Fatal(lines)
		}

		for range 2 { // also when it is over
			parts := strings.Join(d.ok("GET /v1/rollout?release=2&started=true").lines, "")
			if !strings.Contains(parts, `"stuck":true`) || !strings.Contains(parts, `"returned":true`) {
				t.Error(parts)
			}
		}

		list := decode[[]api.Release](t, d.ok("GET /v1/releases").lines[0])
		if len(list) != 3 || list[1].Result != api.ReleaseFailed || list[2].Returns != 1 || d.states() != allStarted {
			t.Errorf("%+v; %s", list, d.states())
		}

		d.refused(http.StatusConflict, api.ErrReplaced.Code, "GET /v1/rollout?release=1")
		d.refused(http.StatusNotFound, api.ErrNoRelease.Code, "GET /v1/rollout?release=4")
		d.refused(http.StatusBadRequest, api.ErrBadRequest.Code, "GET /v1/plan?release=1")
	})
}

// change gives the server another port, and the application a rollout file.
func (d *served) change(lines string) {
	d.Edit(fixture.Graph, "port = 80", "port = 81")
	d.Write(fixture.Files{model.RolloutFile: lines})
}

func TestConflictBlocksThePlan(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		d.change("at least 1 Server\n")
		if p := d.plan(); p.Conflict == nil || len(p.Conflict.Cures) != 2 || p.Blocked() == nil {
			t.Fatalf("%+v: %+v", p, p.Conflict)
		}

		d.refused(http.StatusConflict, api.ErrBlocked.Code, applyAndWait)
		d.refused(http.StatusBadRequest, api.ErrBadRequest.Code, "GET /v1/plan?live=true&atOnce=true")
		d.unchanged()
		if p := decode[api.Plan](t, d.ok("GET /v1/plan?live=true").lines[0]); p.Blocked() != nil || p.Phases > 0 {
			t.Errorf("live reload: %+v", p)
		}

		d.ok(`POST /v1/apply {"atOnce": true, "started": true}`)
		if !d.plan().Empty {
			t.Error(d.plan())
		}
	})
}

func TestPromotionNeedsTheName(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, protected)
		d.change("watch Server for 1h\n")
		d.ok(`POST /v1/apply {"detach": true}`, confirming(protected))
		pass(time.Minute)
		d.refused(http.StatusPreconditionRequired, api.ErrConfirm.Code, operating("promote rollout"))
		d.ok(operating("promote rollout"), confirming(protected))
		pass(time.Second)
		if d.Status().Rollout.Open() {
			t.Errorf("%+v", d.Status().Rollout)
		}
	})
}
