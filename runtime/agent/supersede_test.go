package agent

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// hanging returns an agent whose recipe has run for ten seconds, with the ID of its start request.
func hanging(t *testing.T, op lifecycle.Operation) (*carrier, string) {
	x := newSite(t, site(1, "", "80", optionalDb))
	id := x.request(server, lifecycle.DeployedStarted)
	for x.a.running.op != op {
		x.do(Ended{ID: x.a.running.id})
	}

	x.wait(10 * time.Second)
	x.taken()
	return x, id
}

func (x *carrier) cancelled() bool {
	return slices.ContainsFunc(x.effects, func(e fsm.Effect) bool {
		_, ok := e.(Cancel)
		return ok
	})
}

// LC-133: a later message ends a recipe that hangs. No try follows but the one that the message asks for.
func TestRecipeIsEnded(t *testing.T) {
	stop := &message.InstanceRequest{Path: server, Status: lifecycle.DeployedStopped}
	start := lifecycle.Start

	drain := &message.InstanceDrain{Path: server}
	undeploy := &message.InstanceRequest{Path: server}
	files := &message.ProbesSet{Path: server, Files: recipe("scripts/a.sh")}
	upgrade := &message.InstanceRequest{
		Path: server, Status: lifecycle.DeployedStarted, Upgrade: true, Version: after(message.Restart),
	}
	for name, c := range map[string]struct {
		op      lifecycle.Operation
		message message.Body
		runs    string
		state   lifecycle.State
		outcome message.Outcome
	}{
		"stop":     {start, stop, "stop /vm/s", lifecycle.DeployedStopped, message.Cancelled},
		"drain":    {start, drain, "stop /vm/s", lifecycle.DeployedStopped, message.Cancelled},
		"undeploy": {start, undeploy, "stop /vm/s, undeploy /vm/s", lifecycle.NotDeployed, message.Cancelled},
		"reset": {
			start, &message.AgentReset{}, "stop /vm/s, undeploy /vm/s", lifecycle.NotDeployed, message.Cancelled,
		},
		"files": {start, files, "stop /vm/s, start /vm/s", lifecycle.DeployedStarted, message.Done},
		"upgrade": {
			start, upgrade, "stop /vm/s, deploy /vm/s, start /vm/s", lifecycle.DeployedStarted, message.Cancelled,
		},

		"stop of deploy": {lifecycle.Deploy, stop, "", lifecycle.NotDeployed, message.Cancelled},
		"files of deploy": {
			lifecycle.Deploy, files, "initialize /vm/s, deploy /vm/s, start /vm/s",
			lifecycle.DeployedStarted, message.Done,
		},
	} {
		t.Run(name, func(t *testing.T) {
			x, id := hanging(t, c.op)
			x.ask(c.message)
			effect[Cancel](x)
			x.fail()
			x.wantRuns(c.runs)
			x.wait(time.Hour)
			x.wantRuns("")
			x.wantOutcome(id, c.outcome)
			if f := x.status(server, c.state).Problem; f != nil {
				t.Errorf("the failure %v is left", f)
			}
		})
	}
}

// LC-133: a deployment that is repeated because of changed files gets them.
func TestRepeatedDeploymentHasTheNewFiles(t *testing.T) {
	x, _ := hanging(t, lifecycle.Deploy)
	mended := message.File{Name: "scripts/start.sh", SHA256: digest(9), Size: 4, Mode: "0755"}
	x.ask(&message.ProbesSet{Path: server, Files: []message.File{mended}, Version: after(message.Redeploy)})
	x.fail()

	v := x.status(server, lifecycle.Deploying).Version
	files := effect[Run](x).Files()
	if len(files) != 1 || files[0].SHA256 != mended.SHA256 || v != after(message.Redeploy) {
		t.Errorf("it gets %v as version %v", files, v)
	}
}

// LC-133: an update that is ended by changed files is repeated, because nothing else would apply its import.
func TestEndedUpdateIsRepeated(t *testing.T) {
	x := newSite(t, site(1, "", "80", optionalDb)).started(server)
	x.exportDb(1)
	x.ask(&message.ProbesSet{Path: server, Files: recipe("scripts/update.sh")})
	if x.cancelled() {
		t.Fatal("a recipe is ended that has just begun")
	}

	x.wait(recipeGrace)
	effect[Cancel](x)
	x.fail()
	x.wantRuns("update /vm/s")
	if f := x.status(server, lifecycle.DeployedStarted).Problem; f != nil {
		t.Errorf("the failure %v is left", f)
	}
}

// LC-133: what does not make a recipe pointless waits for it.
func TestRecipeIsNotEnded(t *testing.T) {
	for name, b := range map[string]message.Body{
		"dry run":   &message.InstanceRequest{Path: server, Status: lifecycle.DeployedStopped, DryRun: true},
		"neighbour": &message.InstanceRequest{Path: other},
		"child":     &message.InstanceRequest{Path: page},
		"same version": &message.InstanceRequest{
			Path: server, Status: lifecycle.DeployedStarted, Upgrade: true, Version: version1,
		},
		"probes":      &message.ProbesSet{Path: server, Files: recipe("Server.measures")},
		"other epoch": &message.AgentReset{Epoch: "earlier"},
	} {
		x, _ := hanging(t, lifecycle.Start)
		x.ask(b)
		if x.cancelled() {
			t.Errorf("%s: the recipe is ended", name)
		}
	}
}

// LC-133: requests that are sent together are a sequence. A stop recipe is only ended by a request that comes late.
func TestSequencesAreKept(t *testing.T) {
	x := newSite(t, site(1, "", "80"))
	x.request(server, lifecycle.DeployedStarted)
	x.request(server, lifecycle.DeployedStopped)

	for x.a.running.op != lifecycle.Stop {
		x.wait(time.Hour)
		x.do(Ended{ID: x.a.running.id})
	}

	x.wait(stopGrace / 2)
	x.request(server, lifecycle.NotDeployed)
	x.wait(time.Hour)
	if x.cancelled() {
		t.Fatal("a recipe is ended")
	}

	x.request(server, lifecycle.NotDeployed)
	effect[Cancel](x)
	x.fail()
	x.wantRuns("undeploy /vm/s")
}

// LC-104: the log after an image of protocol 0 is replayed as that agent decided. It ended no recipe, and it ignored
// the fields of a newer manager. The next process has the present rules.
func TestFirstLogIsReplayed(t *testing.T) {
	data, err := os.ReadFile("testdata/image1.json")
	if err != nil {
		t.Fatal(err)
	}

	j, err := DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	const tomcat = "/tc-vm-1/tomcat"
	x := &carrier{t: t, bench: &bench{ids: message.NewIDs("log", 0), now: time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)}}
	x.a = Resume(Config{App: "app", Scope: "/tc-vm-1", Epoch: "old", BootID: "boot-1"}, j)
	x.wantRuns("stop " + tomcat)

	startThenStop := func(upgrade bool) {
		x.ask(&message.InstanceRequest{
			Path:    tomcat,
			Status:  lifecycle.DeployedStarted,
			Upgrade: upgrade,
			Version: version1,
		})

		x.wait(time.Minute)
		x.request(tomcat, lifecycle.DeployedStopped)
	}

	startThenStop(true)
	if x.cancelled() {
		t.Error("the replay ends a recipe")
	}

	x.wantRuns("start " + tomcat + ", stop " + tomcat)
	if v := x.status(tomcat, lifecycle.DeployedStopped).Version; !v.IsZero() {
		t.Errorf("the replay takes the version %v", v)
	}

	x.replace("boot-1")
	x.do(fsm.Connected{})
	startThenStop(false)
	effect[Cancel](x)
}
