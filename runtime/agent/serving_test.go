package agent

import (
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func TestAMachineServesWhileItsProgramsAreReady(t *testing.T) {
	x := newSite(t, site(1, "serve", "80"))
	expect := func(want bool, when string) {
		t.Helper()

		if got := x.a.IsServing(); got != want {
			t.Fatalf("%s: IsServing is %t", when, got)
		}
	}

	expect(false, "before the deployment")

	x.request(server, lifecycle.DeployedStarted)
	x.finish()
	expect(false, "while the program starts")

	x.report(server, ServiceReady)
	expect(true, "when it is ready, although other instances are not deployed")

	x.ask(&message.InstanceDrain{Path: server})
	expect(false, "while it is drained")

	x.ask(&message.InstanceDrain{Path: server, Undo: true})
	expect(true, "after the drain is undone")

	x.report(server, ServiceExited)
	expect(false, "after it has exited")
}

func TestAMachineThatEndsDoesNotServe(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server)

	x.do(Stopping{Reason: message.Ended})
	if x.a.IsServing() {
		t.Error("the machine still serves")
	}
}

func TestAMachineWithoutServicesServesWhenItsRecipesHaveStarted(t *testing.T) {
	x := newSite(t, site(1, "", "80"))
	if x.a.IsServing() {
		t.Error("the machine serves before its deployment")
	}

	x.request(other, lifecycle.DeployedStarted)
	x.finish()

	if !x.a.IsServing() {
		t.Error("the machine does not serve")
	}
}
