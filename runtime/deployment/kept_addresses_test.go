package deployment

import (
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

func TestAddressIsWantedUntilItsMachineHasLeft(t *testing.T) {
	var idle managerd.App
	idle.Name = "shop"
	idle.Statuses = []manager.Status{{Path: "/web", Machine: true}}

	rolling := idle
	damaged := idle
	rolling.Rollout.ID = 2
	rolling.Rollout.State = manager.RolloutRunning
	damaged.Damaged = "unreadable"

	for name, app := range map[string]managerd.App{
		"idle":    idle,
		"rolling": rolling,
		"damaged": damaged,
		"unknown": {},
	} {
		w := machineSet{}
		w.addApplication("shop", app)
		if !w.contains(target.Key{App: "shop", Scope: "/web"}) ||
			w.contains(target.Key{App: "removed", Scope: "/web"}) ||
			w.contains(target.Key{App: "shop", Scope: "/left"}) == (name == "idle") {
			t.Errorf("%s: %v", name, w)
		}
	}
}
