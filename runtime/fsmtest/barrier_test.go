package fsmtest

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// An importer that answered while an exporter was silent has confirmed nothing about the exports of that exporter. So
// the barrier has no result until the importer has applied them, whether it needs them or not.
func TestImportersAreAskedAgainWhenAnExporterReturns(t *testing.T) {
	for _, imports := range []string{"Db.*", "Db.*?"} {
		t.Run(imports, func(t *testing.T) {
			for _, n := range seed.List(t, 100, 12) {
				b := New(&model.Application{
					Graph:     Graph("VM target", "Db < VM exports ip", "Web < VM imports "+imports),
					Instances: Tree("/db VM", "/db/it Db", "/web VM", "/web/it Web"),
				})
				do(t, b, manager.Rollout{Steps: []manager.RolloutStep{{Op: manager.DeployAndStart{Path: "/db"}}}})

				journal := b.Kill("/db")
				for b.State("/db") != lifecycle.Problem {
					b.Advance(time.Second)
				}
				do(t, b, manager.DeployAndStart{Path: "/web"})
				runsBefore := len(b.Runs)

				b.Next = rand.New(rand.NewPCG(n, 1)).IntN
				b.Boot(App, "/db", "boot-1", journal) // the machine has not rebooted, so its exports are the same
				for b.Manager.Barrier(App).State == barrier.Waiting && b.Move() {
					continue
				}

				result := b.Manager.Barrier(App)
				runsAtResult := len(b.Runs)
				b.Settle()

				if result.State != barrier.Settled || runsAtResult == runsBefore || len(b.Runs) > runsAtResult {
					t.Fatalf("seed %d: the result is %+v after %q, and %q follow",
						n, result, b.Runs[runsBefore:runsAtResult], b.Runs[runsAtResult:])
				}
			}
		})
	}
}
