package deployment_test

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/managerd"
)

// The rollout file of an environment is checked, reaches the manager, makes a release, and returns with the way back.
func TestRolloutFileOfAnEnvironment(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		const file = ".roboconf/environments/prod.rollout"

		s := shop(t, fixture.Files{
			startScript:                           sh(),
			model.RolloutFile:                     "at most 2 Server\n",
			".roboconf/environments/test.rollout": "wrong\n",
		})

		has := func(lines string) {
			t.Helper()
			synctest.Wait()
			s.Events.Await(t, lines, func(a managerd.App) bool {
				return fmt.Sprint(rollout.Of(a.Automation.Scripts)) == lines
			})
		}

		s.inEnvironment()
		s.Up()
		has("[at most 2 Server]")
		s.Write(fixture.Files{file: "at most 3 Sever\n"})
		wantError(t, s.update(forward).err, "prod.rollout:1: Sever is neither")
		s.Edit(file, "Sever", "Server")
		s.succeed(forward, 2)
		has("[at most 3 Server]")
		s.Edit(file, "at most", "# at most")
		s.succeed(forward, 2)
		has("[]")
		s.succeed(back, 2)
		has("[at most 3 Server]")
		s.wantReleases("1 good, 2 good, 3 good, 4=2 good")
	})
}
