package deployment

import (
	"context"
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
)

type addressedHosts struct {
	platform.HostAddresser
	address string
}

func (h addressedHosts) HostAddresses(context.Context, manager.Machine) (string, string) {
	return h.address, "10.0.0.1"
}

func TestAnotherAddressNeedsConsent(t *testing.T) {
	t.Parallel()

	lamp, err := template.Read("../../samples/lamp")
	if err != nil {
		t.Fatal(err)
	}

	for address, want := range map[string]string{"": "", "10.0.0.1": "", "10.0.0.2": "prod"} {
		p := planner{retargeted: true}
		p.capabilities.HostAddresser = addressedHosts{address: address}
		p.Recipes = Run

		c := Plan{files: lamp, deployedFiles: lamp, environment: "prod", hosts: map[string]string{"/back": "one"}}
		c.Before.Statuses = []manager.Status{{Path: "/back", Machine: true, MachineID: "one", Address: "10.0.0.1"}}
		p.hostExposureNotes(t.Context(), &c)
		if p := c.Summary(); p.Confirm != want || p.LosesData || c.Readdresses() != (want != "") {
			t.Errorf("%q: %+v", address, p)
		}
	}
}
