package fsmtest

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func lampOfServices() *model.Application {
	app := Lamp()
	p := model.ServicePolicy
	p.Run = "serve"
	app.Graph = app.Graph.WithPolicies(map[string]model.Policy{"MySQL": p, "Tomcat": p, "Apache": p})
	return app
}

// LC-150, LC-152: importers start when a service is ready, stop when it crashes, and come back with it.
func TestImportersFollowAService(t *testing.T) {
	b := New(lampOfServices())
	b.Ready = func(path string) bool { return path != my }
	do(t, b, manager.DeployAndStart{})
	if b.State(my) != lifecycle.Starting || b.State(tc) != lifecycle.Unresolved {
		t.Fatalf("before the database is ready:\n%s", b.States())
	}
	b.Ready = nil
	b.Inject(vmDB, agent.ServiceChanged{Path: my, State: agent.ServiceReady})
	b.Settle()
	want(t, b, "ST ST ST ST ST ST")

	b.Inject(vmDB, agent.ServiceChanged{Path: my, State: agent.ServiceExited, ExitCode: 1})
	b.Settle()
	want(t, b, "ST U ST U ST U")
	if f := failure(b, my); f == nil || f.String() != "crashed: exit 1" {
		t.Errorf("the manager knows the failure as %v", f)
	}
	b.Advance(time.Second)
	want(t, b, "ST ST ST ST ST ST")
	if f := failure(b, my); f != nil {
		t.Errorf("it runs again, and has the failure %v", f)
	}
}
