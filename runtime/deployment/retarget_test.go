package deployment

import (
	"maps"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
)

// K11: no plan changes the way by which existing agents reach their manager.
func TestTargetsThatCutOffAgentsAreRefused(t *testing.T) {
	app := managerd.App{
		Statuses: []manager.Status{{Path: "/vm", Machine: true, MachineID: "i-1"}, {Path: "/new", Machine: true}},
	}
	for _, tt := range []struct{ connect, key, value, want string }{
		{"", "manager.address", "b:1", "manager.address has changed, and would cut off the agents of /vm:"},
		{"", "connect", "ssh", "connect has changed"},
		{"ssh", "connect", "join", "connect has changed"},
		{"ssh", "manager.address", "b:1", ""},
		{"", "/new connect", "ssh", ""},
	} {
		f := Handle{platforms: platform.Registry{{Regional: true}}}
		f.Target = map[string]string{"connect": tt.connect, "manager.address": "a:1"}
		next := f.Record
		next.Target = maps.Clone(f.Target)
		next.Target[tt.key] = tt.value

		if got := f.disconnectionBlocker(next, app); !strings.HasPrefix(got.String(), tt.want) ||
			(got == "") != (tt.want == "") {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}
