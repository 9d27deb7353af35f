package session

import (
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Under a load, a world must be quiet for longer than a Leap.
func TestSteadyLoadComesToRest(t *testing.T) {
	app := application(t, "")
	s := New(simulator.New(app, simulator.Options{Seed: 1}), app, 0)
	s.Do(manager.DeployAndStart{})
	rest(t, s)
	if err := s.Load(scenario.Load{Of: "/front/haproxy", Name: "sessions", Value: 100}); err != nil {
		t.Fatal(err)
	}

	rest(t, s)
}
