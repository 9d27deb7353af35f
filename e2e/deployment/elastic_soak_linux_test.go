//go:build e2e && soak

package deployment_test

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/simulatortest"
	"github.com/roboconf/workbench/simulator/trace"
)

// Under load, the rule of the lamp adds two Tomcats at once. It replaces one whose machine is lost, and removes both
// after the load. Only the loss may fail requests, and all states change in the order of the simulation. Then the
// machine of the database is lost, and another rule replaces it.
func TestLabOfElasticLamp(t *testing.T) {
	t.Parallel()
	e2e.Docker.Require(t)
	s := startElasticLamp(t)
	s.checked(t, "/front")

	v := s.visit(t, patient)
	leave := s.crowd(t, s.url(t, "/front"), "515")
	began := time.Now()
	s.do(t, manager.SetRule{Do: manager.Accept, Name: "tomcats"})
	s.added(t, "/app4")
	v.meets(t, "/app3")
	v.meets(t, "/app4")
	s.started(t)
	t.Logf("four Tomcats serve after %s", time.Since(began).Round(time.Second))
	v.leave(t)

	began = time.Now()
	s.expect("/app3")
	s.broken(t, "destroy /app3")
	simulatortest.Chapter{Gone: "/app3"}.Await(t, s.events)
	s.added(t, "/app3")
	v = s.visit(t, patient)
	v.meets(t, "/app3")
	t.Logf("four serve again after %s", time.Since(began).Round(time.Second))

	began = time.Now()
	leave()
	simulatortest.Chapter{Gone: "/app4"}.Await(t, s.events)
	simulatortest.Chapter{Gone: "/app3"}.Await(t, s.events)
	t.Logf("two are left after %s", time.Since(began).Round(time.Second))
	v.misses(t, "/app4")
	v.leave(t)
	for _, st := range s.Statuses() {
		if st.Failure != nil {
			t.Errorf("%s failed: %v", st.Path, st.Failure)
		}
	}
	moves := simulatortest.Moves(t, s.events)
	at := func(path string, to lifecycle.State) int {
		return slices.Index(moves, trace.Move{Path: path, To: to.String()})
	}
	if at("/app4", lifecycle.Deploying) > at("/app3", lifecycle.DeployedStarted) {
		t.Errorf("the machines were not added at once: %v", moves)
	}

	s.do(t, manager.SetRule{Do: manager.Accept, Name: "heal"})
	s.replaced(t, "/back")
	s.checked(t, "/front")
	s.gone(t)
	simulatortest.SimulateScenario(t, os.DirFS(s.options.Source), elasticStory).Check(t, moves)
}
