package deployment_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

const migrationScript = "graph/Migration/scripts/start.sh"

// production starts a server and its migration in an environment whose file has a line.
func production(t *testing.T, line string) story {
	s := shop(t, fixture.Files{
		fixture.Graph: "VM {\ninstaller: target;\nchildren: Server, Migration;\n}\n" +
			"Migration {\ninstaller: script;\nexports: done = yes;\n}\n" +
			"Server {\ninstaller: script;\nimports: Migration.done;\n}\n",
		fixture.Instances: oneServer + "instance of VM { name: vm2; instance of Migration { name: job; } }\n",
		model.RolloutFile: "",

		"graph/Migration/recipe.properties": "job = true\nrestart = no\n",
		migrationScript:                     sh("echo first"),
		serverRecipe:                        "restart = no\n",
		startScript:                         sh(),
	})
	s.inEnvironment()
	s.Write(fixture.Files{prodFile: "target = here\n" + line + "\n"})

	s.Expect("/vm", "/vm2")
	s.Up()
	return s
}

func TestManagerRollsBackAndNamesTheJobsThatRan(t *testing.T) {
	for name, tt := range map[string]struct{ migration, warning string }{
		"no migration":       {"echo first", ""},
		"a migration":        {"echo second", "migrations that the job job has already applied in v2"},
		"a failed migration": {"exit 3", "the job job did not finish in v2"},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := production(t, "rollback = true")
				s.Write(fixture.Files{migrationScript: sh(tt.migration), startScript: sh("exit 3")})
				wantedState(t, s.planLines(), "if this release fails, the manager rolls back to release 1")

				s.begin(updateOptions{}, "exit 3") // no client waits for it
				s.awaitRolloutOf(3)
				s.wantReleases("1 good, 2 failed, 3=1 good")

				rollback := s.Status().Rollback
				if rollback == nil || rollback.From != 2 || rollback.To != 1 {
					t.Fatalf("the status has the rollback %+v, want one from 2 to 1", rollback)
				}

				warnings := fmt.Sprint(rollback.Warnings)
				if !strings.Contains(warnings, tt.warning) || (len(rollback.Warnings) == 0) != (tt.warning == "") {
					t.Errorf("got the warnings %s, want %q", warnings, tt.warning)
				}
			})
		})
	}
}

func TestFailedReleaseStaysUnlessTheEnvironmentRollsBack(t *testing.T) {
	for name, tt := range map[string]struct {
		line    string
		options updateOptions
	}{
		"an older environment": {},
		"turned off":           {line: "rollback = false"},
		"turned off once":      {line: "rollback = true", options: updateOptions{NoRollback: true}},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := production(t, tt.line)
				s.begin(tt.options, "exit 3")
				s.Events.Await(t, "the pause", func(a managerd.App) bool {
					return a.Rollout.State == manager.RolloutPaused
				})
				s.wantReleases("1 good, 2 failed")
			})
		})
	}
}

func TestBackAfterAnAutomaticRollbackChangesNothing(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := production(t, "rollback = true")
		s.awaitRolloutOf(s.begin(updateOptions{}, "echo second"))
		s.awaitRolloutOf(s.begin(updateOptions{}, "exit 3") + 1)

		if out := s.succeed(updateOptions{Back: true, Restart: true}, 4); !out.plan.Empty() {
			t.Errorf("back has a plan:\n%s", out.lines)
		}

		s.wantReleases("1 good, 2 good, 3 failed, 4=2 good")

		s.succeed(updateOptions{Back: true, Restart: true, Release: 1}, 4)
		s.wantReleases("1 good, 2 good, 3 failed, 4=2 good, 5=1 good")
	})
}
