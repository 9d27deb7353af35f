package server

import (
	"net/http"
	"strings"
	"testing"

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
