package pane

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/theme"
)

func TestJobLooksFailedWhileItIsTriedAgain(t *testing.T) {
	plain := theme.Plain()
	retried := &lifecycle.Failure{Operation: "start", Next: time.Unix(9, 0)}
	for name, c := range map[string]struct {
		status manager.Status
		failed bool
	}{
		"first try": {manager.Status{State: lifecycle.Starting}, false},
		"pause":     {manager.Status{State: lifecycle.DeployedStopped, Failure: retried}, true},
		"next try":  {manager.Status{State: lifecycle.Starting, Failure: retried}, true},
		"success":   {manager.Status{State: lifecycle.DeployedStarted}, false},
	} {
		c.status.Job = true
		if style := InstanceStyle(plain, c.status); (style.Glyph == plain.Glyphs().Problem) != c.failed {
			t.Errorf("%s: %+v", name, style)
		}
	}
}
