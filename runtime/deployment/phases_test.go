package deployment

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestSurgeCountsForPricesAndQuotas(t *testing.T) {
	t.Parallel()

	_, o := inCloud(t)
	old, err := ReadTemplate(o.Source, "")
	if err != nil {
		t.Fatal(err)
	}

	app := api.App{Graph: old.App.Graph, Instances: old.App.Instances, Statuses: []manager.Status{ // with other recipes
		{Path: "/vm", Component: "VM", State: lifecycle.DeployedStarted, Machine: true, MachineID: "1"},
		{Path: "/vm/server", Component: "Server", State: lifecycle.DeployedStarted},
	}}

	app.Name = old.App.Descriptor.Name
	f, err := Planned(soon(t), o, app.Name)
	if err != nil {
		t.Fatal(err)
	}

	for copies, refused := range map[int]bool{1: false, 11: true} {
		line := fmt.Appendf(nil, "surge Server by %d\n", copies)
		if err := os.WriteFile(filepath.Join(o.Source, model.RolloutFile), line, 0o600); err != nil {
			t.Fatal(err)
		}

		c, err := newPreviewPlanner(f, o, release.Wanted{}).previewPlan(soon(t), o.Trust, app, release.Wanted{})
		text := strings.Join(planline.Strings(c.Lines()), "\n")
		if err != nil || c.Expenses == nil || refused != (len(c.Expenses.Refused) > 0) {
			t.Fatalf("%v\n%s", err, text)
		}

		for _, part := range []string{"only during the rollout: /vm-surge", "not that of /vm", "  price unknown"} {
			if !strings.Contains(text, part) {
				t.Errorf("no %q in\n%s", part, text)
			}
		}
	}
}
