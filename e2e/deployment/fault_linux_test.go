//go:build e2e

package deployment_test

import (
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Each fault is felt, is listed while it holds, ends by the line that the list gives.
func TestFaultsOfWhatRuns(t *testing.T) {
	t.Parallel()

	s := newStory(t, deploymenttest.Sample(t, "hello"))
	s.options.Beat = 200 * time.Millisecond // each fault loses the machine
	s.up(t)
	s.expect("/vm")

	ask := func(line string) {
		t.Helper()

		f, err := fault.Read(line)
		if err == nil {
			err = client.Post(testCtx(t), s.Current().Manager(), api.PostFault, api.FaultRequest{Fault: f.Fault()})
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	for _, line := range []string{
		"partition /vm", "drop /vm 100%",
		"limit /vm 1B/s", "delay /vm 1h", "pause /vm", "kill /vm", "halt /vm", "crash /vm", "slow /vm x1000",
	} {
		began := time.Now()
		ask(line)

		held := s.Faults()
		if len(held) != 1 || (held[0].Fault != line && held[0].Fault != "delay /vm 1h0m0s") {
			t.Fatalf("%s is listed as %+v", line, held)
		}

		s.reach(t, lifecycle.Problem, "/vm")
		ask(held[0].Ends)
		s.reach(t, lifecycle.DeployedStarted, "/vm")
		if held := s.Faults(); len(held) != 0 {
			t.Errorf("after %s: %+v", line, held)
		}

		t.Logf("%s: %s", line, time.Since(began).Round(time.Millisecond))
	}

	ask("reset")
	ask("partition") // everybody loses the broker, the manager too
	if st := s.Status(); !slices.ContainsFunc(st.Faults, func(a api.Fault) bool { return a.Fault == "partition" }) {
		t.Errorf("the status does not say what is wrong: %+v", st.Faults)
	}

	ask("heal")
	s.do(t, manager.Request{Path: "/vm/server", State: lifecycle.DeployedStopped})
	s.reach(t, lifecycle.DeployedStopped, "/vm/server") // its agent hears again

	// of a machine that is a problem already, nobody asks its target again
	s.reach(t, lifecycle.DeployedStarted, "/vm")
	ask("destroy /vm")
	s.reach(t, lifecycle.NotDeployed, "/vm")
	s.do(t, manager.DeployAndStart{})
	s.reach(t, lifecycle.DeployedStarted, "/vm/server")
	ask("pause /vm")
	ask("partition /vm")
	s.down(t)
}
