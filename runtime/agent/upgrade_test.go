package agent

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// after returns a version that needs an upgrade from version1.
func after(u message.Upgrade) message.InstanceVersion {
	v := version1
	v.Files++
	switch u {
	case message.Reload:
		v.Config++
	case message.Restart:
		v.Start++
	case message.Redeploy:
		v.Deploy++
	}

	return v
}

func (x *carrier) upgrade(v message.InstanceVersion) string {
	x.taken()
	return x.ask(&message.InstanceRequest{
		Path: server, Status: lifecycle.DeployedStarted, Upgrade: true, Version: v, Files: recipe("scripts/new.sh"),
	})
}

func (x *carrier) stopped() *carrier {
	x.request(server, lifecycle.DeployedStopped)
	x.finish()
	return x
}

// LC-171: an upgrade does the least that its version needs, and never stops an instance that is started.
func TestUpgrade(t *testing.T) {
	for _, c := range []struct {
		need     message.Upgrade
		stopped  bool
		runs     string
		copyOnly bool
	}{
		{message.Copy, false, "update /vm/s", true},
		{message.Reload, false, "update /vm/s", false},
		{message.Restart, true, "deploy /vm/s, start /vm/s", true},
		{message.Redeploy, true, "initialize /vm/s, deploy /vm/s, start /vm/s", false},
	} {
		t.Run(c.need.String(), func(t *testing.T) {
			x := newSite(t, site(1, "serve", "80")).started(server, page)
			if c.stopped {
				x.wantOutcome(x.upgrade(after(c.need)), message.Noop)
				x.stopped()
			}

			id := x.upgrade(after(c.need))

			if r := effect[Run](x); !r.Replace || r.CopyOnly != c.copyOnly || len(r.Files()) != 1 || r.Change != nil {
				t.Errorf("the first run is %+v", r)
			}

			x.wantRuns(c.runs)
			x.report(server, ServiceReady)
			x.wantOutcome(id, message.Done)
			if v := x.status(server, lifecycle.DeployedStarted).Version; v != after(c.need) {
				t.Errorf("the version is %v", v)
			}

			x.request(server, lifecycle.NotDeployed)
			x.finish()
			if v := x.status(server, lifecycle.NotDeployed).Version; !v.IsZero() {
				t.Errorf("it is not deployed, and has the version %v", v)
			}
		})
	}
}

// LC-172: after a failed or interrupted upgrade the instance stays stopped. The way back deploys again too.
func TestUpgradeFails(t *testing.T) {
	for name, end := range map[string]func(x *carrier){
		"failure": (*carrier).fail,
		"reboot": func(x *carrier) {
			x.replace("next boot")
			x.do(fsm.Connected{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSite(t, site(1, "serve", "80")).started(server)
			x.report(server, ServiceExited)

			id := x.upgrade(after(message.Redeploy))
			end(x)
			x.wantOutcome(id, message.Failed)
			x.wait(time.Hour)
			x.wantRuns("")
			if s := x.status(server, lifecycle.DeployedStopped); s.Problem == nil ||
				s.Version.To(version1) != message.Redeploy {
				t.Errorf("it has the failure %v and the version %v", s.Problem, s.Version)
			}

			x.wantOutcome(x.ask(&message.InstanceRequest{
				Path:   server,
				Status: lifecycle.DeployedStarted,
			}), message.Rejected)

			x.upgrade(version1)
			x.wantRuns("initialize /vm/s, deploy /vm/s, start /vm/s")
		})
	}
}

// LC-171: an upgrade replaces a service that is not ready. The new version does not inherit its failures.
func TestUpgradeOfAFailingService(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server)
	for range 8 {
		x.report(server, ServiceExited)
		x.wait(maxServiceBackoff)
		x.finish()
	}

	x.upgrade(after(message.Restart))
	x.wantRuns("stop /vm/s, deploy /vm/s, start /vm/s")
	x.report(server, ServiceExited)
	if s := x.status(server, lifecycle.Unresolved); s.Problem.Tries != 1 || !s.Problem.Retried() || s.Crashes != 1 {
		t.Errorf("the first failure of the new version is %+v, count %d", s.Problem, s.Crashes)
	}
}

// LC-172: after a failed reload the service goes on, and the next upgrade reloads it.
func TestReloadFails(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server)
	id := x.upgrade(after(message.Reload))
	x.fail()
	x.wantOutcome(id, message.Failed)

	s := x.status(server, lifecycle.DeployedStarted)
	if s.Problem.Operation != "update" || s.Version.To(version1) != message.Reload {
		t.Errorf("it has the failure %v and the version %v", s.Problem, s.Version)
	}
}

// LC-170: values, imports and command stay through crashes, reboots and stops, until the upgrade.
func TestVersionIsKept(t *testing.T) {
	x := newSite(t, site(1, "old", "80")).started(server)
	x.ask(site(2, "new", "81", model.Import{Prefix: "Db", Name: "*"}))
	wantStart := func(run, port string, imports int) {
		t.Helper()
		outdated := x.status(server, lifecycle.Starting).Outdated != ""
		v := effect[Run](x).View
		if v.Policy.Run != run || v.Exports[0].Value.Text != port ||
			len(v.Imports) != imports || outdated != (run == "old") {
			t.Fatalf("it starts with %+v, outdated: %v", v, outdated)
		}
		x.finish()
		x.report(server, ServiceReady)
	}
	x.report(server, ServiceExited)
	x.wait(time.Second)
	wantStart("old", "80", 0)
	x.replace("next boot")
	x.do(fsm.Connected{})
	wantStart("old", "80", 0)
	x.stopped().taken()
	x.request(server, lifecycle.DeployedStarted)
	wantStart("old", "80", 0)

	x.stopped().upgrade(version1)
	x.status(server, lifecycle.Unresolved)
	x.exportDb(1)
	wantStart("new", "81", 1)
}

// LC-170: scripts keep their values while they are stopped only if the model says so.
func TestScriptsKeepVersionsOnRequest(t *testing.T) {
	for keep, port := range map[bool]string{true: "80", false: "81"} {
		x := newSite(t, site(1, "", "80")).started(server).stopped()
		next := site(2, "", "81")
		next.KeepVersions = keep
		x.ask(next)
		x.taken()
		x.request(server, lifecycle.DeployedStarted)
		if got := effect[Run](x).View.Exports[0].Value.Text; got != port {
			t.Errorf("with KeepVersions %v it starts with the port %s", keep, got)
		}
	}
}

// LC-173: files that are written without an upgrade count from the next start; the deployment stays the old one.
func TestWrittenFilesHaveAVersion(t *testing.T) {
	x := newSite(t, site(1, "", "80")).started(server)
	next := message.InstanceVersion{Deploy: 20, Start: 20, Run: 10, Imports: 20, Config: 20, Files: 20}
	x.ask(&message.ProbesSet{Path: server, Files: recipe("scripts/start.sh"), Version: next})
	want := version1
	want.Files = 20
	want.Imports = 20

	if got := x.status(server, lifecycle.DeployedStarted).Version; got != want {
		t.Errorf("the version is %+v", got)
	}

	x.stopped().request(server, lifecycle.DeployedStarted)
	want.Start = 20
	want.Config = 20

	if got := x.status(server, lifecycle.Starting).Version; got != want {
		t.Errorf("after a start the version is %+v", got)
	}
}
