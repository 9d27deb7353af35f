package cloud

import (
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
)

// Each machine is described by the place that has it. None is taken for a process of this host.
func TestFactsOfMixedMachines(t *testing.T) {
	t.Parallel()

	c := newProvider(platform.Deployment{Target: map[string]string{"handler": "sky", "/db handler": "embedded"}}, nil)
	defer c.Close()

	facts := c.Facts(t.Context(), "shop", []manager.Status{
		{Path: "/web", MachineID: "i-1"}, {Path: "/db", MachineID: "db.example"}, {Path: "/new"},
	})
	if len(facts) != 2 || facts["/web"].Kind.String() != "machine i-1" ||
		facts["/db"].Kind.String() != "host db.example" {
		t.Errorf("%+v", facts)
	}
}
