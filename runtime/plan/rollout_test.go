package plan_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
)

// site is a balancer with workers. It follows their recipes, and records each moment at which a request would fail.
type site struct {
	*fsmtest.Harness
	t        *testing.T
	serves   map[string]string // the code that each worker runs, by path
	code     map[string]string // the code that its last deployment copied
	backends []string          // of the balancer
	lost     []string
	fails    func(r agent.Run) bool
}

// release returns the files of the site: one letter for the code of the workers, and their port.
func release(code string, port, workers int) plan.Want {
	lines := []string{"/front VM", "/front/lb Balancer"}
	for n := 1; n <= workers; n++ {
		lines = append(lines, fmt.Sprintf("/web%d VM", n), fmt.Sprintf("/web%d/worker Worker", n))
	}

	g := fsmtest.Graph("VM target", "Balancer < VM imports Worker.*",
		fmt.Sprintf("Worker < VM exports ip port=%d", port))
	return plan.Want{
		App:     &model.Application{Graph: g, Instances: fsmtest.Tree(lines...), Rollout: true},
		Recipes: files("Worker/scripts/deploy.sh=a", "Worker/scripts/start.sh=a", "Worker/files/app.py="+code),
		Start:   true, Resume: true,
	}
}

func newSite(t *testing.T, w plan.Want) *site {
	s := &site{Harness: fsmtest.New(w.App), t: t, serves: map[string]string{}, code: map[string]string{}}
	s.Recipe = s.run
	s.Do(manager.SetRecipes{Recipes: w.Recipes})
	s.Do(manager.DeployAndStart{})
	settle(s.Harness)
	s.Runs = nil
	s.lost = nil

	return s
}

func (s *site) run(r agent.Run) agent.Ended {
	path := r.View.Path
	if at := slices.IndexFunc(r.Files(), func(f message.File) bool { return f.Name == "files/app.py" }); at >= 0 {
		s.code[path] = r.Files()[at].SHA256[:1]
	}

	switch {
	case r.CopyOnly:

	case s.fails != nil && s.fails(r):
		return agent.Ended{ExitCode: 1}

	case r.View.Component == "Balancer":
		s.backends = nil
		for _, imp := range r.View.Imports[0].From {
			s.backends = append(s.backends, imp.Path)
		}

		if r.Op == lifecycle.Stop {
			s.lost = append(s.lost, "the balancer stopped")
		}

	case r.View.Component == "DB", r.View.Component == "Schema":

	case r.Op == lifecycle.Start:
		s.serves[path] = s.code[path]

	case r.Op == lifecycle.Stop:
		delete(s.serves, path)
		if slices.Contains(s.backends, path) {
			s.lost = append(s.lost, path+" stopped while the balancer used it")
		}
	}

	return agent.Ended{}
}

// push begins the rollout of some files.
func (s *site) push(w plan.Want) plan.Plan {
	s.t.Helper()
	p := plan.Make(w, have(s.Harness, nil))
	if errs := s.Do(p.Rollout()); errs != nil {
		s.t.Fatalf("%v\n%s", errs, p)
	}
	return p
}

func (s *site) rollout() manager.RolloutStatus { return s.Manager.Rollout(fsmtest.App) }

// expect lets time pass, then checks the state of the rollout and the code of the workers, one letter for each.
func (s *site) expect(state manager.RolloutState, code string) {
	s.t.Helper()

	s.Advance(3 * time.Minute)
	got := ""
	for _, path := range slices.Sorted(maps.Keys(s.serves)) {
		got += s.serves[path]
	}

	if r := s.rollout(); r.State != state || got != code || s.lost != nil {
		s.t.Fatalf("the workers serve %q, not %q; failed requests: %q\nrollout %+v\nrecipes %q\n%s",
			got, code, s.lost, r, s.Runs, s.States())
	}
}

func (s *site) expectUpToDate(w plan.Want) {
	s.t.Helper()

	if p := plan.Make(w, have(s.Harness, nil)); !p.Empty() || p.Outdated != nil {
		s.t.Fatalf("there is still\n%s\n%q", p, p.Outdated)
	}

	for _, st := range s.Manager.Statuses(fsmtest.App) {
		if st.Upgrade != message.UpToDate || st.State != lifecycle.DeployedStarted {
			s.t.Fatalf("%s is %s and needs %q", st.Path, st.State, st.Upgrade)
		}
	}
}

// P5: code, a value, or both change without a failed request. Nothing is undeployed.
func TestRolloutLosesNoRequest(t *testing.T) {
	for _, next := range []plan.Want{release("b", 80, 2), release("a", 81, 2), release("b", 81, 2)} {
		s := newSite(t, release("a", 80, 2))
		s.push(next)
		code := next.Recipes[0].Files[2].SHA256[:1]
		s.expect(manager.RolloutDone, code+code)
		s.expectUpToDate(next)

		one := "update /front/lb; stop /web%[1]d/worker; initialize /web%[1]d/worker; deploy /web%[1]d/worker; " +
			"start /web%[1]d/worker; update /front/lb"
		got := strings.Join(s.Runs, "; ")
		want := fmt.Sprintf(one, 1) + "; " + fmt.Sprintf(one, 2)
		if got != want {
			t.Errorf("the recipes are\n%s\nnot\n%s", got, want)
		}
	}
}

// The stop waits for the update of the importer, and the next instance for the update that takes the last one back.
func TestRolloutWaitsForUpdates(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	s.Hold = true
	s.push(release("b", 80, 2))

	for _, want := range []string{
		"update /front/lb", "stop", "initialize", "deploy", "start", "update /front/lb", "update /front/lb",
	} {
		s.Advance(10 * time.Second)
		machine := "/front"
		if !strings.Contains(want, " ") {
			machine = "/web1"
			want += " /web1/worker"
		}

		if got := s.Running("/front") + s.Running("/web1") + s.Running("/web2"); got != want {
			t.Fatalf("%q runs, not only %q", got, want)
		}

		if st, _ := s.Manager.Status(fsmtest.App, "/web1/worker"); len(s.Runs) == 1 &&
			fmt.Sprint(st.Draining) != "[/front/lb]" {
			t.Errorf("its drain waits for %q", st.Draining)
		}

		s.End(machine, agent.Ended{})
	}
}

// R32: a worker with a new import starts by itself, after the result of its request. Its report then says nothing
// about its exports, which follow on a slow connection.
func TestRolloutWaitsForSlowExports(t *testing.T) {
	withDB := func(code, imports string) plan.Want {
		w := release(code, 80, 2)
		w.App.Graph = fsmtest.Graph("VM target", "Balancer < VM imports Worker.*", "DB < VM exports ip",
			"Worker < VM exports ip port=80"+imports)
		w.App.Instances = append(w.App.Instances, fsmtest.Tree("/data VM", "/data/db DB")...)
		return w
	}

	for _, slow := range []string{"/web1", "/web2", "/front", "/data"} {
		s := newSite(t, withDB("a", ""))
		next := withDB("b", " imports DB.ip")
		s.Slow = fsmtest.Key(fsmtest.App, slow)
		s.push(next)
		s.expect(manager.RolloutDone, "bb")
		s.expectUpToDate(next)
	}
}

// With timeout.drain = 0, the same rollout stops a worker that the balancer still uses.
func TestRolloutWithoutDrainingLosesRequests(t *testing.T) {
	undrained := func(code string) plan.Want {
		w := release(code, 80, 2)
		w.App.Graph = w.App.Graph.WithPolicies(map[string]model.Policy{"Worker": {Drain: model.NoDrain}})
		return w
	}

	s := newSite(t, undrained("a"))
	s.push(undrained("b"))
	settle(s.Harness)
	if s.lost == nil {
		t.Errorf("no request failed: %q", s.Runs)
	}
}

// R8: a machine that is removed is drained and its software stopped before it is terminated.
func TestRemovedMachineIsDrained(t *testing.T) {
	s := newSite(t, release("a", 80, 3))
	s.Terminate = func(path string) string {
		s.Runs = append(s.Runs, "terminate "+path)
		return ""
	}

	s.push(release("a", 80, 2))
	s.expect(manager.RolloutDone, "aa")
	if got := strings.Join(s.Runs, "; "); got != "update /front/lb; stop /web3/worker; terminate /web3" {
		t.Errorf("the order is %s", got)
	}
}

// restartManager kills the manager, and starts another one from its stored state. For lose, see KillManager.
func (s *site) restartManager(lose bool) {
	s.t.Helper()

	data, err := manager.EncodeJournal(s.Manager.Journal())
	if err != nil {
		s.t.Fatal(err)
	}

	stored, err := manager.DecodeJournal(data)
	if err != nil || stored.Damaged() != nil {
		s.t.Fatal(err, stored.Damaged())
	}

	s.KillManager(manager.Restore(manager.Config{
		Epoch:      "next",
		Pretend:    true,
		CheckEvery: 5 * time.Second,
	}, stored), lose)

	s.InjectManager(s.Manager.Restored())
	s.InjectManager(fsm.Connected{})
}

// P3: a manager that is killed after any event goes on from its stored state, to the same end.
func TestRolloutSurvivesItsManager(t *testing.T) {
	for _, lose := range []bool{false, true} {
		for events, more := 0, true; more; events++ {
			s := newSite(t, release("a", 80, 3))
			next := release("b", 81, 2)
			s.push(next)

			for range events {
				more = s.Move()
			}

			s.restartManager(lose)
			s.expect(manager.RolloutDone, "bb")
			s.expectUpToDate(next)
			if starts := strings.Count(fmt.Sprint(s.Runs), "start /web"); starts != 2 {
				t.Fatalf("killed after %d events: %q", events, s.Runs)
			}
		}
	}
}

// P3: the same for the agent of a worker or of the balancer.
func TestRolloutSurvivesAgents(t *testing.T) {
	for _, machine := range []string{"/web1", "/front"} {
		for events, more := 0, true; more; events++ {
			s := newSite(t, release("a", 80, 2))
			next := release("b", 81, 2)
			s.push(next)

			for range events {
				more = s.Move()
			}

			s.Boot(fsmtest.App, machine, "boot-1", s.Kill(machine))
			s.expect(manager.RolloutDone, "bb")
			s.expectUpToDate(next)
		}
	}
}

// P6: a version that does not start reaches one worker. The way back mends that one and leaves the others alone.
func TestBadVersionAndWayBack(t *testing.T) {
	good := release("a", 80, 3)
	s := newSite(t, good)
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && s.code[r.View.Path] == "b" }

	op := plan.Make(release("b", 80, 3), have(s.Harness, nil)).Rollout()
	op.OrBack = true
	s.Do(op)
	s.expect(manager.RolloutPaused, "aa")
	if r := s.rollout(); !r.Failed || !r.Back ||
		!strings.HasPrefix(r.Reason, "/web1/worker: start: exit code 1") || len(r.Waiting) != 2 {
		t.Fatalf("the rollout is %+v", r)
	}

	if st, _ := s.Manager.Status(fsmtest.App, "/web2/worker"); st.Upgrade != message.Redeploy {
		t.Errorf("the next worker needs %q", st.Upgrade)
	}

	if p := s.push(good); outline(p) != "change recipes; restart /web1/worker" {
		t.Errorf("the way back is\n%s", p)
	}

	s.expect(manager.RolloutDone, "aaa")
	s.expectUpToDate(good)
}

// After a version has failed, a push of other changes does not bring it to the workers that still serve. That also
// holds while the broken worker is tried again without a limit, as a service is.
func TestBadVersionStaysWithOneWorker(t *testing.T) {
	retried := func(code string) plan.Want {
		w := release(code, 80, 2)
		w.App.Graph = w.App.Graph.WithPolicies(map[string]model.Policy{"Worker": model.ServicePolicy})
		return w
	}

	s := newSite(t, retried("a"))
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && s.code[r.View.Path] == "b" }
	s.push(retried("b"))
	s.expect(manager.RolloutPaused, "a")
	if p := s.push(retried("b")); outline(p) != "start /web1/worker; restart /web2/worker" {
		t.Errorf("the plan is\n%s", p)
	}

	s.expect(manager.RolloutPaused, "a")
	s.fails = nil // such as a full disk
	s.push(retried("b"))
	s.expect(manager.RolloutDone, "bb")
}

// An instance that is broken is upgraded before those that serve.
func TestBrokenInstancesGoFirst(t *testing.T) {
	s := newSite(t, release("a", 80, 3))
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && s.code[r.View.Path] == "a" }
	s.Do(manager.Restart{Path: "/web3/worker"})
	s.Advance(time.Hour)

	p := s.push(release("b", 80, 3))
	if outline(p) != "change recipes; restart /web3/worker; restart /web1/worker; restart /web2/worker" {
		t.Errorf("the plan is\n%s", p)
	}

	s.expect(manager.RolloutDone, "bbb")
}

func TestPauseContinueAbort(t *testing.T) {
	s := newSite(t, release("a", 80, 3))
	if errs := s.Do(manager.AbortRollout{}); len(errs) != 1 || !strings.Contains(errs[0].Error(), "no rollout") {
		t.Errorf("without a rollout: %v", errs)
	}

	s.push(release("b", 80, 3))

	for s.rollout().Begun < 2 && s.Move() {
	}

	s.Do(manager.PauseRollout{})
	s.expect(manager.RolloutPaused, "baa")
	s.Do(manager.ContinueRollout{})
	s.Do(manager.AbortRollout{}) // while the second worker is drained
	s.expect(manager.RolloutAborted, "baa")
	if r := s.rollout(); !r.Back || r.Upgraded != 1 || r.Upgrades != 3 || len(s.backends) != 3 {
		t.Errorf("the balancer has %q after %+v", s.backends, r)
	}

	s.push(release("b", 80, 3)) // the same files: the versions tell what is left
	s.expect(manager.RolloutDone, "bbb")
}

// A later rollout takes over at any moment, also one that returns to the first version.
func TestRolloutIsReplaced(t *testing.T) {
	for _, code := range []string{"c", "a"} {
		for events, more := 0, true; more; events++ {
			s := newSite(t, release("a", 80, 2))
			s.push(release("b", 80, 2))
			for range events {
				more = s.Move()
			}

			s.push(release(code, 80, 2))
			s.expect(manager.RolloutDone, code+code)
			s.expectUpToDate(release(code, 80, 2))
		}
	}
}

// If the balancer cannot drop a worker, a rollout leaves it running until a user insists. Other stops go on.
func TestDrainThatFails(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	s.Hold = true
	s.push(release("b", 80, 2))
	s.expect(manager.RolloutPaused, "aa")
	if r := s.rollout(); !strings.Contains(r.Reason,
		"timeout while /web1/worker was drained: no answer for /front/lb") {
		t.Errorf("the rollout is %+v", r)
	}

	s.Do(manager.ContinueRollout{})
	s.Do(manager.Request{Path: "/web2/worker", State: lifecycle.DeployedStopped})
	s.Advance(59 * time.Second)
	if s.Running("/web1")+s.Running("/web2") != "" {
		t.Fatalf("too early: %q", s.Runs)
	}

	s.Advance(2 * time.Second)
	if s.Running("/web1") != "stop /web1/worker" ||
		s.Running("/web2") != "stop /web2/worker" {
		t.Errorf("the stops still wait: %q", s.Runs)
	}
}

// A rollout stalls at a machine that does not answer, and goes on when it does.
func TestRolloutStalls(t *testing.T) {
	s := newSite(t, release("a", 80, 3))
	s.push(release("b", 80, 3))

	journal := s.Kill("/web3")
	s.Advance(5 * time.Minute)
	if r := s.rollout(); r.State != manager.RolloutStalled ||
		r.Reason != "the agent of /web3 does not answer" || r.Upgraded != 2 {
		t.Fatalf("the rollout is %+v", r)
	}

	s.Boot(fsmtest.App, "/web3", "boot-1", journal)
	s.lost = nil
	s.expect(manager.RolloutDone, "bbb")
}

// R2: copies follow their original, in turn.
func TestCopiesFollow(t *testing.T) {
	w := release("a", 80, 1)
	s := newSite(t, w)
	s.Do(manager.Replicate{Path: "/web1", Name: "web2"})
	s.Do(manager.DeployAndStart{Path: "/web2"})
	settle(s.Harness)

	next := release("a", 80, 1)
	next.App.Instances[1].Children[0].Overrides = []model.Override{{Name: "port", Value: "82"}}

	p := plan.Make(next, have(s.Harness, w.App.Instances))
	if outline(p) !=
		"change values /web1/worker; change values /web2/worker; restart /web1/worker; restart /web2/worker" {
		t.Fatalf("the plan is\n%s", p)
	}

	s.Do(p.Rollout())
	s.expect(manager.RolloutDone, "aa")
	if lb, _ := s.Manager.Status(fsmtest.App, "/front/lb"); strings.Count(fmt.Sprint(lb.Imports), "82") != 2 {
		t.Errorf("the balancer has %v", lb.Imports)
	}
}

// P3: without a rollout file nothing is restarted, but each plan says what is outdated, and --restart mends it later.
func TestWithoutRolloutFile(t *testing.T) {
	plain := func(code string) plan.Want {
		w := release(code, 80, 2)
		w.App.Rollout = false
		return w
	}

	s := newSite(t, plain("a"))
	for range 2 {
		p := s.push(plain("b"))
		s.expect(manager.RolloutDone, "aa")
		if notes := fmt.Sprint(p.Notes()); len(p.Outdated) != 2 || !strings.Contains(notes, model.RolloutFile) {
			t.Fatalf("outdated %q, notes %s", p.Outdated, notes)
		}
	}

	w := plain("b")
	w.Restart = true
	s.push(w)
	s.expect(manager.RolloutDone, "bb")
	s.expectUpToDate(plain("b"))
}

// When the architecture changes, the new exporter comes first, then the importers move, and the old one goes last.
func TestAdditionsFirstRemovalsLast(t *testing.T) {
	with := func(store string) plan.Want {
		w := release("a", 80, 2)
		w.App.Graph = fsmtest.Graph("VM target", "Balancer < VM imports Worker.*", store+" < VM exports ip",
			"Worker < VM exports ip port=80 imports "+store+".ip")
		w.App.Instances = append(w.App.Instances, fsmtest.Tree("/"+store+" VM", "/"+store+"/db "+store)...)
		return w
	}

	s := newSite(t, with("Old"))
	p := s.push(with("New"))
	const want = "change graph; add instance /New; start /New; restart /web1/worker; restart /web2/worker; " +
		"undeploy /Old; remove instance /Old; change graph"
	if outline(p) != want {
		t.Errorf("the plan is\n%s", p)
	}

	s.Advance(time.Minute)
	delete(s.serves, "/New/db")
	s.expect(manager.RolloutDone, "aa")
	s.expectUpToDate(with("New"))
}

// Each changed file of a service gets the least that makes it visible.
func TestLeastUpgrade(t *testing.T) {
	service := model.Policy{Run: "serve", Sync: "static"}

	version := func(p model.Policy, names ...string) message.InstanceVersion {
		g := fsmtest.Graph("VM target", "Web < VM").WithPolicies(map[string]model.Policy{"Web": p})
		find := model.FinderOf(fsmtest.Tree("/vm VM", "/vm/web Web"))
		return manager.NewVersions(g, files(names...)).Of("/vm/web", find)
	}

	for file, want := range map[string][2]message.Upgrade{ // without a deploy script, and with one
		"Web.measures":       {message.UpToDate, message.UpToDate},
		"recipe.properties":  {message.Copy, message.Copy},
		"files/static/a.css": {message.Copy, message.Copy},
		"templates/web.conf": {message.Reload, message.Reload},
		"scripts/start.sh":   {message.Restart, message.Restart},
		"files/app.py":       {message.Restart, message.Redeploy},
	} {
		for k, others := range [][]string{nil, {"Web/scripts/deploy.sh=a"}} {
			was := version(service, append(others, "Web/"+file+"=a")...)
			is := version(service, append(others, "Web/"+file+"=b")...)
			if got := was.To(is); got != want[k] {
				t.Errorf("%s beside %q needs %q, not %q", file, others, got, want[k])
			}
		}
	}

	if got := version(service).To(version(model.Policy{Run: "other"})); got != message.Restart {
		t.Errorf("another command needs %q", got)
	}

	if got := version(service).To(version(model.Policy{Run: "serve", Packages: "curl"})); got != message.Redeploy {
		t.Errorf("another package needs %q", got)
	}
}

// PL-68: an external installer may read any file at a deployment, except those named after another operation.
func TestUpgradeWithAnExternalInstaller(t *testing.T) {
	g := model.NewGraph([]*model.Component{{Name: "Web", Installer: model.Ref{Name: "Ansible"}}}, nil)
	find := model.FinderOf(fsmtest.Tree("/vm VM", "/vm/web Web"))
	version := func(file, text string) message.InstanceVersion {
		names := slices.Compact([]string{"Web/installers/ansible=a", "Web/" + file + "=" + text})
		return manager.NewVersions(g, files(names...)).Of("/vm/web", find)
	}

	for file, want := range map[string]message.Upgrade{
		"playbooks/start.yml": message.Restart, "playbooks/stop.yml": message.Restart,
		"playbooks/deploy.yml": message.Redeploy, "playbooks/roles/web/tasks/start.yml": message.Redeploy,
		"files/start.html": message.Redeploy, "installers/ansible": message.Redeploy,
	} {
		if got := version(file, "a").To(version(file, "b")); got != want {
			t.Errorf("%s needs %q, not %q", file, got, want)
		}
	}
}

// After a failed stop the former program may still run, so the other instances wait until a stop has succeeded.
func TestFailedStopPausesTheRollout(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Stop }
	s.push(release("b", 80, 2))
	s.expect(manager.RolloutPaused, "ba")

	got := s.rollout().Reason
	want := "/web1/worker: stop: exit code 1"
	if got != want {
		t.Errorf("the reason is %q, not %q", got, want)
	}

	s.fails = nil
	s.Do(manager.ContinueRollout{})
	s.expect(manager.RolloutDone, "bb")
	s.expectUpToDate(release("b", 80, 2))
}

// P3: a stop script that the end of its agent has interrupted runs again, before the files are replaced.
func TestInterruptedStopIsRepeated(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	next := release("b", 80, 2)
	s.Hold = true
	s.push(next)
	s.Advance(time.Second)
	s.backends = []string{"/web2/worker"} // what the held update does
	s.End("/front", agent.Ended{})
	s.Advance(time.Second)
	if got := s.Running("/web1"); got != "stop /web1/worker" {
		t.Fatalf("%q runs", got)
	}

	s.Hold = false
	s.Runs = nil
	s.Boot(fsmtest.App, "/web1", "boot-1", s.Kill("/web1"))
	s.expect(manager.RolloutDone, "bb")
	s.expectUpToDate(next)
	if want := []string{"stop /web1/worker", "initialize /web1/worker"}; !slices.Equal(s.Runs[:2], want) {
		t.Errorf("the recipes after the kill are %q, and do not begin with %q", s.Runs, want)
	}
}
