package manager_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

func file(name, digit string) message.File {
	return message.File{Name: name, SHA256: strings.Repeat(digit, 64), Size: 1, Mode: "0644"}
}

// PL-10, PL-12, PL-13, MG-61, MG-62: recipe files are sent with each request that may deploy, in their version at the
// time of sending. Files of probes are sent after the model and before requests, and again when they change.
func TestRecipesGoAlong(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.step(fsm.Connected{})
	d.must(t, manager.SetRecipes{
		Recipes: []manager.Recipe{{Component: "MySQL", Files: []message.File{file("scripts/start.sh", "1")}}},
	})
	d.must(t, start("/db-vm/mysql"))
	d.must(t, start("/db-vm"))

	all := []message.File{file("MySQL.measures", "3"), file("scripts/start.sh", "2")}
	d.must(t, manager.SetRecipes{
		Recipes: []manager.Recipe{{Component: "MySQL", Files: []message.File{all[1], all[0]}}},
	})
	d.beat("/db-vm", "e1", 0, message.AgentHeartbeat{ModelRequired: true})

	var order []string
	for _, e := range d.last {
		if p, ok := e.(fsm.Publish); ok {
			order = append(order, p.Msg.Type)
		}
	}

	if want := []string{"model.set", "probes.set", "instance.request"}; !reflect.DeepEqual(order, want) {
		t.Errorf("MG-61: %v", order)
	}

	if got := sent[*message.InstanceRequest](d); len(got) != 1 || !reflect.DeepEqual(got[0].Files, all) {
		t.Errorf("PL-13, MG-62: %+v", got)
	}

	d.must(t, manager.Request{Path: "/db-vm/mysql", State: lifecycle.NotDeployed})
	if got := sent[*message.InstanceRequest](d); len(got) != 1 || got[0].Files != nil {
		t.Errorf("PL-13: an undeployment carries %+v", got)
	}

	d.must(t, manager.SetRecipes{
		Recipes: []manager.Recipe{{Component: "MySQL", Files: []message.File{file("MySQL.measures", "4")}}},
	})
	if got := sent[*message.ProbesSet](d); len(got) != 1 ||
		got[0].Path != "/db-vm/mysql" || got[0].Files[0].SHA256[0] != '4' {
		t.Errorf("MG-61: %+v", got)
	}

	if w := d.m.UsedFileDigests(); len(w) != 1 || !w[strings.Repeat("4", 64)] {
		t.Errorf("wanted: %v", w)
	}

	d.refused(t, manager.SetRecipes{Recipes: []manager.Recipe{{Component: "Nobody"}}}, "no such component")
}

// An edited recipe is used by the next operation. Instances that are deployed, or about to be, get the files that
// changed, and only those.
func TestEditedRecipesReachWhatRuns(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.step(fsm.Connected{})
	edit := func(digit string) []*message.ProbesSet {
		d.must(t, manager.SetRecipes{
			Recipes: []manager.Recipe{
				{
					Component: "MySQL",
					Files:     []message.File{file("scripts/start.sh", digit), file("scripts/stop.sh", "9")},
				},
			},
		})

		return sent[*message.ProbesSet](d)
	}

	edit("1")
	d.must(t, start("/db-vm"))
	d.beat("/db-vm", "e1", 0, message.AgentHeartbeat{ModelRequired: true})
	if got := edit("2"); len(got) != 0 {
		t.Errorf("nothing is deployed: %+v", got)
	}

	d.must(t, start("/db-vm/mysql"))
	want := func(digit string) []*message.ProbesSet {
		return []*message.ProbesSet{{Path: "/db-vm/mysql", Files: []message.File{file("scripts/start.sh", digit)}}}
	}
	if got := edit("3"); !reflect.DeepEqual(got, want("3")) {
		t.Errorf("it is asked for: %+v", got)
	}

	d.step(fsm.Delivered{Msg: &message.Envelope{
		ID:     "00000000-0000-4000-8000-000000000001",
		Domain: "default",
		From:   message.From{Kind: message.FromAgent, App: "app", Scope: "/db-vm", Epoch: "e1", Seq: 2},
		Body:   &message.InstanceChanged{Path: "/db-vm/mysql", Status: lifecycle.DeployedStarted, StateSeq: 1},
	}})

	if got := edit("4"); !reflect.DeepEqual(got, want("4")) {
		t.Errorf("it runs: %+v", got)
	}

	if got := edit("4"); len(got) != 0 {
		t.Errorf("nothing changed: %+v", got)
	}
}

// PL-10: a component without a recipe of its own uses that of the component that it extends.
func TestRecipeIsInherited(t *testing.T) {
	graph := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Base"}, {Name: "Special"}}},
		{Name: "Base", Installer: model.Ref{Name: "script"}},
		{Name: "Special", Extends: model.Ref{Name: "Base"}},
	}, nil)

	d := newTester(t, &model.Application{Graph: graph, Instances: fsmtest.Tree("/vm VM", "/vm/s Special")})
	d.must(t, manager.SetRecipes{
		Recipes: []manager.Recipe{{Component: "Base", Files: []message.File{file("scripts/start.sh", "1")}}},
	})
	d.step(fsm.Connected{})
	d.must(t, manager.DeployAndStart{})
	d.beat("/vm", "e1", 0, message.AgentHeartbeat{ModelRequired: true})
	if got := sent[*message.InstanceRequest](d); len(got) != 1 || len(got[0].Files) != 1 {
		t.Errorf("PL-10: %+v", got)
	}
}

// MS-65: when an agent asks for a blob, the state machine requests it from the event loop, and sends the result to
// the agent.
func TestBlobsAreHandedOn(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.step(fsm.Connected{})
	d.must(t, start("/db-vm"))
	d.beat("/db-vm", "e1", 0, message.AgentHeartbeat{ModelRequired: true})

	d.step(fsm.Delivered{Msg: &message.Envelope{
		ID: "w", Domain: "default", Body: &message.BlobWant{Items: []string{"ab"}},
		From: message.From{Kind: message.FromAgent, App: "app", Scope: "/db-vm", Epoch: "e1", Seq: 2},
	}})

	if got := effects[manager.Supply](d); len(got) != 1 || got[0].Path != "/db-vm" || got[0].Items[0] != "ab" {
		t.Errorf("MS-65: %+v", d.last)
	}

	d.step(manager.Chunk{
		App:  "app",
		Path: "/db-vm",
		Data: &message.BlobChunk{SHA256: "ab", Total: 1, Data: []byte("x")},
	})

	if got := sent[*message.BlobChunk](d); len(got) != 1 || len(d.last) != 1 {
		t.Errorf("MS-65: %+v", d.last)
	}
}

// LC-83, MS-72, MG-61: a message that found no queue is returned to its old place in the waiting list, and is sent at
// the next flush. It is listed until then.
func TestReturnedRequestsWaitAgain(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.step(fsm.Connected{})
	d.must(t, start("/db-vm"))
	d.beat("/db-vm", "e1", 0, message.AgentHeartbeat{ModelRequired: true})

	var back []fsm.Returned
	for _, state := range []lifecycle.State{lifecycle.DeployedStarted, lifecycle.DeployedStopped} {
		d.must(t, manager.Request{Path: "/db-vm/mysql", State: state})
		for _, p := range effects[fsm.Publish](d) {
			back = append(back, fsm.Returned(p))
		}
	}

	for _, r := range []fsm.Returned{back[1], back[0], back[0]} {
		d.step(r)
	}

	list := d.m.PendingMessages("app")
	if len(list) != 2 || list[0].State != lifecycle.DeployedStarted || list[0].Sent ||
		list[0].ID != "do" || list[1].State != lifecycle.DeployedStopped {
		t.Errorf("MG-62: %+v", list)
	}

	d.step(fsm.Woken{Timer: "flush"})
	got := sent[*message.InstanceRequest](d)
	if len(got) != 2 || got[0].Status != lifecycle.DeployedStarted {
		t.Errorf("MG-61: %+v", got)
	}

	if list := d.m.PendingMessages("app"); len(list) != 2 || !list[0].Sent {
		t.Errorf("MG-62: %+v", list)
	}

	// The model was returned: the next heartbeat is compared again, even if the agent process is the same.
	d.must(t, manager.SetGraph{Graph: d.m.Graph("app")})
	model := effects[fsm.Publish](d)[0]
	d.step(fsm.Returned(model))
	d.beat("/db-vm", "e1", 1, message.AgentHeartbeat{ModelRevision: 1})
	if got := sent[*message.ModelSet](d); len(got) != 1 || got[0].Revision != 2 {
		t.Errorf("MS-72: %+v", d.last)
	}
}

// MG-62: one request of a bulk operation can be cancelled alone.
func TestCancelOne(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.must(t, manager.DeployAndStart{})

	before := len(d.m.PendingMessages("app"))
	d.must(t, manager.Cancel{ID: "do", Path: "/db-vm/mysql"})
	if got := len(d.m.PendingMessages("app")); got != before-1 {
		t.Errorf("MG-62: %d of %d wait", got, before)
	}
}
