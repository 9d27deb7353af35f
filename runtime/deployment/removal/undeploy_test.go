package removal

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// A silent stop recipe is not killed after seconds in an environment, unless its agent is gone.
func TestGrace(t *testing.T) {
	stopping := manager.Status{Path: "/vm/db", State: lifecycle.Stopping}
	away := stopping
	away.Unreachable = &manager.Unreachable{}
	for name, c := range map[string]struct {
		environment string
		status      manager.Status
		want        time.Duration
	}{
		"lab":         {"", stopping, 10 * time.Second},
		"environment": {"staging", stopping, 5 * time.Minute},
		"unreachable": {"staging", away, 10 * time.Second},
		"machine":     {"staging", manager.Status{Machine: true, State: lifecycle.Undeploying}, 10 * time.Second},
	} {
		if got := graceOf(c.environment, []manager.Status{c.status}, Grace); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// A child whose last change has not arrived yet is waited for, so down does not take it for a recipe that was killed.
func TestUndeploymentWaitsForChildren(t *testing.T) {
	for _, c := range []struct {
		path    string
		state   lifecycle.State
		pending bool
	}{
		{"/vm/tomcat", lifecycle.DeployedStopped, true},
		{"/vm/tomcat", lifecycle.NotDeployed, false},
		{"/vm/tomcat/app", lifecycle.Undeploying, true},
		{"/vm/tomcat/app", lifecycle.DeployedStopped, false}, // the recipe of its parent has failed
		{"/silent/tomcat/app", lifecycle.Undeploying, false},
	} {
		st := manager.Status{Path: c.path, State: c.state}
		if got := undeployPending(api.App{}, []string{"/vm/tomcat"}, st); got != c.pending {
			t.Errorf("%s is %s: pending is %v", c.path, c.state, got)
		}
	}
}
