package deployment

import (
	"testing"
	"time"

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
