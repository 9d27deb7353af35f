//go:build e2e

package deployment_test

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/simulator/trace"
)

// acts returns the recipes that ran, as moves.
func (s *story) acts(t *testing.T) (moves []trace.Move) {
	for _, r := range s.runs(t) {
		moves = append(moves, trace.Move{Path: r.path, To: r.action})
	}
	return moves
}

// Conformance scenario 2 of messaging.md 19: the broker is started again while everything starts, and while the database stops. Agents come back by
// themselves, each recipe runs as often as without that, what moves is what the simulation says of the same story.
func TestStoryOfABrokerThatRestarts(t *testing.T) {
	t.Parallel()
	broken := slices.Clone(chapters)
	broken[0].Restart, broken[5].Restart = true, true
	eachBroker(t, func(t *testing.T, broker brokers.Choice) { lamp(t, broker, broken) })
}
