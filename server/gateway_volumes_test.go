package server

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform"
)

func TestOwnersOfVolumes(t *testing.T) {
	var lab deployment.Record
	lab.Domain = "d"
	lab.Name = "shop"
	lab.Source = "/shop"

	for name, c := range map[string]struct {
		api.Volume
		own, foreign bool
	}{
		"older":            {Volume: api.Volume{Deployment: "d"}, own: true},
		"older, unknown":   {Volume: api.Volume{Deployment: "x"}},
		"after --domain":   {Volume: api.Volume{Deployment: "x", Owner: "me", Source: "/shop"}, own: true},
		"an environment":   {Volume: api.Volume{Deployment: "x", Owner: "me", Source: "/shop", Environment: "prod"}},
		"another folder":   {Volume: api.Volume{Deployment: "x", Owner: "me", Source: "/old/shop"}},
		"another user too": {Volume: api.Volume{Deployment: "x", Owner: "ann", Source: "/shop"}, foreign: true},
	} {
		c.App = "shop"
		if got := withOwner(c.Volume, platform.User{ID: "me"}, lab, nil); got.Own != c.own || got.Foreign != c.foreign {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
