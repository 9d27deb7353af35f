package deployment_test

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// LC-177: after a migration that has succeeded, and after one that has failed.
func TestAbortAndOrBackRunNoJob(t *testing.T) {
	const migrate = "graph/Migration/scripts/start.sh"
	for name, tt := range map[string]struct {
		orBack bool
		end    string
	}{
		"abort, bad server": {false, "exit 0"}, "abort, bad job": {false, "exit 3"},
		"or-back, bad server": {true, "exit 0"}, "or-back, bad job": {true, "exit 3"},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := shop(t, fixture.Files{
					fixture.Graph: "VM {\ninstaller: target;\nchildren: Server, Migration;\n}\n" +
						"Migration {\ninstaller: script;\nexports: done = yes;\n}\n" +
						"Server {\ninstaller: script;\nimports: Migration.done;\n}\n",
					fixture.Instances: "instance of VM {\nname: vm;\ninstance of Server {\nname: server;\n}\n}\n" +
						"instance of VM {\nname: vm2;\ninstance of Migration {\nname: job;\n}\n}\n",
					"graph/Migration/recipe.properties": "job = true\nrestart = no\n", migrate: sh("echo first"),
					startScript: sh(), serverRecipe: "restart = no\n", model.RolloutFile: "",
				})

				s.Expect("/vm", "/vm2")
				s.Up()
				s.Write(fixture.Files{migrate: sh("echo second", tt.end)})
				s.begin(updateOptions{OrBack: tt.orBack}, "exit 3")

				if !tt.orBack {
					s.Events.Await(t, "the pause", func(a managerd.App) bool {
						return a.Rollout.State == manager.RolloutPaused
					})
					s.Send(manager.AbortRollout{})
				}

				s.awaitRolloutOf(3)
				wantedState(t, s.output("/vm2/job"), `\A.*first\n.*second\n\z`)
			})
		})
	}
}
