package manager_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// The request for all states that follows a takeover may have to wait. A journal that is written meanwhile can be read,
// and the request is sent later.
func TestTakeoverDuringAPausedReplay(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.step(fsm.Connected{})
	d.must(t, start("/db-vm"))
	d.beat("/db-vm", "e0", 0, message.AgentHeartbeat{ModelRequired: true})
	d.must(t, start("/db-vm/mysql"))

	for n := range 2 { // the second loss of the disk pauses the replay
		ids := message.NewIDs(fmt.Sprint("e", n), 1)
		d.step(fsm.Delivered{Msg: &message.Envelope{
			ID: ids.Next(), Domain: "default",
			From: message.From{Kind: message.FromAgent, App: "app", Scope: "/db-vm", Epoch: fmt.Sprint("e", n), Seq: 2},
			Body: &message.InstanceChanged{Path: "/db-vm/mysql", Status: lifecycle.DeployedStarted, StateSeq: 1},
		}})
		d.beat("/db-vm", fmt.Sprint("e", n+1), 0, message.AgentHeartbeat{ModelRequired: true})
	}

	found := manager.FoundMachine{App: "app", Path: "/db-vm", Gen: 1, ID: "machine"}
	takeover := manager.Takeover{Count: 1, Machines: []manager.FoundMachine{found}}
	d.m = manager.Restore(manager.Config{Epoch: "n", Pretend: true, Takeover: takeover}, d.m.Journal())
	d.step(d.m.Restored())
	d.step(fsm.Connected{})
	d.beat("/db-vm", "e2", 1, message.AgentHeartbeat{})
	if sent[*message.InstancesSend](d) != nil {
		t.Fatal("the replay is not paused")
	}

	d.restartFromDisk(t)
	if damaged := d.m.DamagedApps(); len(damaged) > 0 {
		t.Fatal(damaged)
	}

	d.now = d.now.Add(time.Hour)
	d.beat("/db-vm", "e2", 2, message.AgentHeartbeat{})
	if len(sent[*message.InstancesSend](d)) != 1 {
		t.Errorf("the agent is not asked for its states: %+v", d.last)
	}
}
