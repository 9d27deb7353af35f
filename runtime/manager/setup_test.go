package manager_test

import (
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

const dbMachine = "/db-vm"

// duringSetup returns a tester whose database machine exists, and is being set up.
func duringSetup(t *testing.T, before ...fsm.Event) *tester {
	t.Helper()

	d := newTester(t, fsmtest.Lamp())
	for _, ev := range append(before, fsm.Connected{}) {
		d.step(ev)
	}

	d.must(t, manager.DeployAndStart{Path: dbMachine})
	d.step(manager.MachineCreated{App: "app", Path: dbMachine, Gen: 1, MachineID: "i-1"})
	return d
}

func (d *tester) agentConnects() {
	d.heartbeat(dbMachine, "e1", 0, message.AgentHeartbeat{ModelRequired: true, Address: "10.0.0.1"})
}

func (d *tester) setupEnds(failure string) {
	d.step(manager.MachineConfigured{App: "app", Path: dbMachine, Gen: 1, Error: i18n.Raw(failure)})
}

// restartFromDisk continues with a new manager, from the encoded journal.
func (d *tester) restartFromDisk(t *testing.T) {
	t.Helper()

	data, err := manager.EncodeJournal(d.m.Journal())
	if err != nil {
		t.Fatal(err)
	}

	j, err := manager.DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	d.m = manager.Restore(manager.Config{Epoch: "next", Pretend: true}, j)
	d.step(d.m.Restored())
	d.step(fsm.Connected{})
}

// machineIs checks the state of the machine, and that its agent got work in the last step only if it is started.
func (d *tester) machineIs(t *testing.T, want lifecycle.State) manager.Status {
	t.Helper()

	s, _ := d.m.Status("app", dbMachine)
	models := len(sent[*message.ModelSet](d))
	requests := len(sent[*message.InstanceRequest](d))
	if started := want == lifecycle.DeployedStarted; s.State != want ||
		(models > 0) != started || (requests > 0) != started {
		t.Fatalf("the machine is %s, want %s; its agent got %d models, %d requests", s.State, want, models, requests)
	}

	return s
}

// LC-81.9: an agent that connects early gets its work at the end of the set-up, without another heartbeat.
func TestNoRecipeBeforeSetup(t *testing.T) {
	d := duringSetup(t)
	d.agentConnects()
	d.machineIs(t, lifecycle.Deploying)
	d.setupEnds("")
	d.machineIs(t, lifecycle.DeployedStarted)
}

// LC-81: a failed set-up is a problem until a request repeats it with success.
func TestFailedSetupStaysAProblem(t *testing.T) {
	for name, retry := range map[string]manager.Op{
		"push":  manager.DeployAndStart{Path: dbMachine},
		"start": start(dbMachine),
	} {
		t.Run(name, func(t *testing.T) {
			d := duringSetup(t)
			d.agentConnects()
			d.setupEnds("no snapshot")

			for _, next := range []func(){
				d.agentConnects,
				func() { d.step(manager.MachineDelayed{App: "app", Path: dbMachine, Gen: 1, Error: "busy"}) },
				func() { d.step(agentEnds()) },
				func() { d.restartFromDisk(t) },
				d.agentConnects,
			} {
				next()
				if s := d.machineIs(t, lifecycle.Problem); !s.SetupFailed || s.Failure.Message != "no snapshot" {
					t.Fatalf("its status is %+v, %v", s, s.Failure)
				}
			}

			for _, failure := range []string{"still none", ""} {
				d.must(t, retry)
				if again := effects[manager.CreateMachine](d); len(again) != 1 || again[0].MachineID != "i-1" {
					t.Fatalf("the set-up is repeated with %+v", again)
				}
				d.agentConnects()
				d.machineIs(t, lifecycle.Deploying)
				d.setupEnds(failure)
			}

			if s := d.machineIs(t, lifecycle.DeployedStarted); s.SetupFailed || s.Failure != nil {
				t.Errorf("its status is %+v", s)
			}
		})
	}
}

func agentEnds() fsm.Event {
	return fsm.Delivered{Msg: &message.Envelope{
		ID: "bye", Domain: "default", Body: &message.AgentGoodbye{Reason: message.Shutdown},
		From: message.From{Kind: message.FromAgent, App: "app", Scope: dbMachine, Epoch: "e1", Seq: 9},
	}}
}

// An agent that connected during the set-up counts only as long as it is known to run.
func TestEarlyHeartbeatExpires(t *testing.T) {
	for name, between := range map[string]func(*tester){
		"the agent ends":       func(d *tester) { d.step(agentEnds()) },
		"the manager restarts": func(d *tester) { d.restartFromDisk(t) },
	} {
		t.Run(name, func(t *testing.T) {
			d := duringSetup(t)
			d.agentConnects()
			between(d)
			d.setupEnds("")
			d.machineIs(t, lifecycle.Deploying)
			d.agentConnects()
			d.machineIs(t, lifecycle.DeployedStarted)
		})
	}
}

// A termination cancels the set-up. If it fails, the machine is not left waiting for that set-up.
func TestTerminationFailsDuringSetup(t *testing.T) {
	d := duringSetup(t)
	d.must(t, manager.Request{Path: dbMachine, State: lifecycle.NotDeployed})
	d.step(manager.MachineTerminated{App: "app", Path: dbMachine, Gen: 1, Error: "no right"})
	d.agentConnects()
	if s := d.machineIs(t, lifecycle.Problem); !s.SetupFailed {
		t.Errorf("its status is %+v", s)
	}
}

// MG-52: events of a version that did not wait for the set-up are replayed with the result that they had. A failure
// that it stored is not ended by a heartbeat.
func TestSetupInEarlierJournals(t *testing.T) {
	earlier := manager.New(manager.Config{Pretend: true}).Restored().WithoutSetup()
	d := duringSetup(t, earlier)
	d.agentConnects()
	d.machineIs(t, lifecycle.DeployedStarted)

	d = duringSetup(t, earlier)
	d.setupEnds("no snapshot")
	d.restartFromDisk(t)
	d.agentConnects()
	d.machineIs(t, lifecycle.Problem)
}
