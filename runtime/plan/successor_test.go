package plan_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

const stateless = "port=random stateless=true"

// single returns a site with one worker on fixed hosts.
func single(code, exports string) plan.Want {
	w := release(code, 80, 1)
	w.App.Graph = fsmtest.Graph("VM target", "Balancer < VM imports Worker.*", "Worker < VM exports ip "+exports)
	w.FixedHosts = true
	return w
}

// P31: no request fails, also if another push takes over at any moment.
func TestSingleProcessGetsItsSuccessorFirst(t *testing.T) {
	for events, more := 0, true; more; events++ {
		s := newSite(t, single("a", stateless))
		expectOutline(t, s.push(single("b", stateless)), "change recipes; add instance /web1/worker-surge; "+
			"start /web1/worker-surge; restart /web1/worker; undeploy /web1/worker-surge; remove instance /web1/worker-surge")
		for range events {
			more = s.Move()
		}

		t.Logf("after %d events:\n%s", events, s.push(single("c", stateless)))
		s.expect(manager.RolloutDone, "c")
		s.expectUpToDate(single("c", stateless))
	}
}

func TestBadSuccessorLeavesTheProcessAlone(t *testing.T) {
	s := newSite(t, single("a", stateless))
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && s.code[r.View.Path] == "b" }
	s.push(single("b", stateless))
	s.expect(manager.RolloutPaused, "a")
	s.push(back(single("a", stateless)))
	s.expect(manager.RolloutDone, "a")
	s.expectUpToDate(single("a", stateless))
}

func TestNoSuccessorWithDataOrAFixedPort(t *testing.T) {
	for _, exports := range []string{"port=random", "port=random stateless=false", "port=80 stateless=true"} {
		if p := newSite(t, single("a", exports)).push(single("b", exports)); strings.Contains(p.String(), "surge") {
			t.Errorf("with %s, the plan is\n%s", exports, p)
		}
	}
}
