package fsmtest

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// LC-41, LC-42, LC-44: children stop with their parent, but do not start with it. They need their own requests.
func TestChildrenAreAskedForThemselves(t *testing.T) {
	b := New(levels())
	do(t, b, manager.DeployAndStart{Path: "/top"})
	do(t, b, start("/vm"))
	do(t, b, start("/vm/server"))
	want(t, b, "ST ST ST ST N N N")
	do(t, b, manager.DeployAndStart{Path: "/vm"})
	want(t, b, "ST ST ST ST ST ST ST")
	do(t, b, stop("/vm/server"))
	want(t, b, "ST ST ST S S S S")
	do(t, b, start("/vm/server"))
	want(t, b, "ST ST ST ST S S S")
	do(t, b, undeploy("/vm/server"))
	want(t, b, "ST ST ST N N N N")
}

// LC-57: instances that import from each other wait forever, without a recipe, until one of them gets another
// request.
func TestWhoNeedEachOtherWait(t *testing.T) {
	b := New(&model.Application{
		Graph:     Graph("VM target", "Hen < VM exports ip imports Egg.ip", "Egg < VM exports ip imports Hen.ip"),
		Instances: Tree("/a VM", "/a/hen Hen", "/b VM", "/b/egg Egg"),
	})

	do(t, b, manager.DeployAndStart{})
	want(t, b, "ST U ST U")
	runs(t, b, 0, "initialize /a/hen, deploy /a/hen, initialize /b/egg, deploy /b/egg")
	do(t, b, stop("/a/hen"))
	want(t, b, "ST S ST U")
}

// MG-1, LC-83: without a broker the model can be changed, and requests wait. MG-12: each application has its own
// instances.
func TestModelsNeedNoBroker(t *testing.T) {
	template := Lamp()
	b := New(template)
	do(t, b, start(vmDB))
	b.stepManager(fsm.Lost{Reason: "gone"})
	do(t, b, manager.Add{Parent: vmDB, Instance: &model.Instance{Name: "second", Component: "MySQL"}})
	do(t, b, manager.DeployAndStart{Path: vmDB})
	if s := b.State(vmDB + "/second"); s != lifecycle.NotDeployed {
		t.Errorf("without a broker it is %s", s)
	}

	b.stepManager(fsm.Connected{})
	b.Settle()
	b.Advance(20e9)
	if s := b.State(vmDB + "/second"); s != lifecycle.DeployedStarted {
		t.Errorf("the broker is back, and it is %s", s)
	}

	if model.Find(template.Instances, vmDB+"/second") != nil {
		t.Error("MG-12: the template changed with its application")
	}
}

// MG-25: every machine is asked to publish again, nested ones too, except machines that are not deployed.
func TestEveryMachineIsResynchronized(t *testing.T) {
	b := New(nested())
	do(t, b, manager.DeployAndStart{})

	machines := 0
	for _, s := range b.Manager.Statuses(App) {
		if s.Machine && s.State == lifecycle.DeployedStarted {
			machines++
		}
	}

	from := len(b.Sent)
	do(t, b, manager.Resync{})

	asked := 0
	for _, e := range b.Sent[from:] {
		if _, ok := e.Body.(*message.ExportsResync); ok {
			asked++
		}
	}

	if asked != machines || machines < 2 {
		t.Errorf("%d of %d machines are asked", asked, machines)
	}
}
