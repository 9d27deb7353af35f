package simulatortest

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
)

// A machine that boots for long is no rest: of some hundred simulated worlds none may settle before everything is
// started.
func TestEverySimulatedStartEnds(t *testing.T) {
	t.Parallel()

	for _, run := range Simulate(t, "hello", Start).Runs(t) {
		started := slices.ContainsFunc(run, func(m trace.Move) bool {
			return m.Path == "/vm/server" && m.To == lifecycle.DeployedStarted.String()
		})
		if !started {
			t.Fatalf("a world rests after %v", run)
		}
	}
}
