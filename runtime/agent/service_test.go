package agent

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

const (
	server = "/vm/s"
	page   = "/vm/s/page"
	other  = "/vm/other"
)

// site returns a model with a server, a page on it and another instance. run is the command of server and page.
func site(revision int, run, port string, imports ...model.Import) *message.ModelSet {
	script := model.Ref{Name: "script"}
	g := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Server"}, {Name: "Other"}}},
		{
			Name: "Server", Installer: script, Children: []model.Ref{{Name: "Page"}}, Imports: imports,
			Exports: []model.Variable{{Name: "port", Value: model.Text(port)}},
		},
		{Name: "Page", Installer: script, Exports: []model.Variable{{Name: "ip"}}},
		{Name: "Other", Installer: script},
	}, nil)

	if p := model.ServicePolicy; run != "" {
		p.Run = run
		g = g.WithPolicies(map[string]model.Policy{"Server": p, "Page": p})
	}

	return &message.ModelSet{Revision: revision, Gen: 1, Graph: g, KeepValues: true, Root: &model.Instance{
		Name: "vm", Component: "VM", Children: []*model.Instance{
			{Name: "s", Component: "Server", Children: []*model.Instance{{Name: "page", Component: "Page"}}},
			{Name: "other", Component: "Other"},
		},
	}}
}

var (
	version1   = message.InstanceVersion{Deploy: 10, Start: 10, Run: 10, Imports: 10, Config: 10, Files: 10}
	optionalDb = model.Import{Prefix: "Db", Name: "*", Optional: true}
)

// newSite returns an agent with a model. It has all files.
func newSite(t *testing.T, m *message.ModelSet) *carrier {
	x := &carrier{t: t, bench: &bench{ids: message.NewIDs("site", 0), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}}
	x.a = New(Config{App: "app", Scope: "/vm", Epoch: "e", BootID: "b", AnswerEvery: -1}, nil)
	x.do(fsm.Connected{})
	x.ask(m)
	return x
}

func (x *carrier) request(path string, s lifecycle.State) string {
	return x.ask(&message.InstanceRequest{Path: path, Status: s, Version: version1, Files: recipe("scripts/start.sh")})
}

// started starts instances, one after another.
func (x *carrier) started(paths ...string) *carrier {
	for _, path := range paths {
		x.request(path, lifecycle.DeployedStarted)
		x.finish()
		x.report(path, ServiceReady)
	}
	x.taken()
	return x
}

func (x *carrier) report(path string, s ServiceState) {
	x.do(ServiceChanged{Path: path, State: s, ExitCode: 1, Cause: lifecycle.Cause{Output: "last line"}})
}

// finish lets all recipes succeed, and returns them as "op path, op path".
func (x *carrier) finish() string {
	var runs []string
	for r := x.a.running; r.id != 0; r = x.a.running {
		runs = append(runs, r.op.String()+" "+x.a.instances[r.inst].path)
		x.do(Ended{ID: r.id})
	}
	return strings.Join(runs, ", ")
}

func (x *carrier) wantRuns(want string) {
	x.t.Helper()
	if got := x.finish(); got != want {
		x.t.Fatalf("the recipes are %q, want %q", got, want)
	}
}

func (x *carrier) fail() { x.do(Ended{ID: x.a.running.id, ExitCode: 1}) }

// wait lets time pass, then fires the timers of retries and of superseded recipes.
func (x *carrier) wait(d time.Duration) {
	x.now = x.now.Add(d)
	x.do(fsm.Woken{Timer: timerSupersede})
}

// status returns the last report of an instance, which must have a state.
func (x *carrier) status(path string, want lifecycle.State) *message.InstanceChanged {
	x.t.Helper()

	for _, c := range slices.Backward(sent[*message.InstanceChanged](x)) {
		if c.Path == path && c.Status != want {
			x.t.Fatalf("%s is %s, want %s", path, c.Status, want)
		} else if c.Path == path {
			return c
		}
	}

	x.t.Fatalf("no report of %s", path)
	return nil
}

func (x *carrier) wantOutcome(id string, want message.Outcome) {
	x.t.Helper()
	if r := x.result(id); r.Outcome != want {
		x.t.Fatalf("the result is %+v, want %s", r, want)
	}
}

// wantExports checks the numbers of publications and withdrawals among the effects, and clears these.
func (x *carrier) wantExports(published, withdrawn int) {
	x.t.Helper()

	p := len(sent[*message.ImportAdd](x))
	w := len(sent[*message.ImportRemove](x))
	if p != published || w != withdrawn {
		x.t.Fatalf("%d publications and %d withdrawals, want %d and %d", p, w, published, withdrawn)
	}

	x.taken()
}

// replace ends the process of the agent and starts another one, without a connection.
func (x *carrier) replace(boot string) {
	c := x.a.cfg
	c.Epoch += "'"
	c.BootID = boot
	x.a = New(c, through(x.t, x.a.Journal()))
	x.effects = x.a.Start(x.now)
}

func (x *carrier) exportDb(seq uint64) {
	x.ask(&message.ImportAdd{App: "app", Prefix: "Db", Path: "/db", Gen: 1, Seq: seq, Vars: []model.Variable{
		{Name: "Db.port", Value: model.Text(itoa(int(seq)))},
	}})
}

// LC-150: a service is started when it is ready. Other requests do not wait for that; its children and results do.
func TestServiceIsStartedWhenReady(t *testing.T) {
	x := newSite(t, site(1, "serve", "80"))
	first := x.request(server, lifecycle.DeployedStarted)
	child := x.request(page, lifecycle.DeployedStarted)
	x.request(other, lifecycle.DeployedStopped)
	x.wantRuns("initialize /vm/s, deploy /vm/s, start /vm/s, initialize /vm/s/page, deploy /vm/s/page, " +
		"initialize /vm/other, deploy /vm/other")
	x.status(server, lifecycle.Starting)
	x.status(page, lifecycle.WaitingForAncestor)
	if results := sent[*message.RequestResult](x); len(results) != 1 || results[0].Path != other {
		t.Fatalf("results before it is ready: %v", results)
	}

	x.wantExports(0, 0)
	x.report(server, ServiceReady)
	x.wantOutcome(first, message.Done)
	x.wantRuns("start /vm/s/page")
	x.wantExports(1, 0)
	x.report(page, ServiceReady)
	x.wantOutcome(child, message.Done)
}

// LC-151: a service that ends or times out before it is ready has failed its start. Callers soon stop waiting for it,
// while its tries go on.
func TestServiceFailsToStart(t *testing.T) {
	x := newSite(t, site(1, "serve", "80"))
	id := x.request(server, lifecycle.DeployedStarted)
	x.finish()
	x.report(server, ServiceUnready)
	x.wantOutcome(id, message.Failed)
	x.wantRuns("stop /vm/s")

	for try, pause := range []time.Duration{250, 500, 1000, 2000, 4000, 8000, 16000, 30000, 30000} {
		f := x.status(server, lifecycle.Unresolved).Problem
		if f.Operation != "start" || f.Next.Sub(x.now) != pause*time.Millisecond || f.Retried() != (try < 5) ||
			f.Cause.Output != "last line" {
			t.Fatalf("failure %d is %+v", try+1, f)
		}

		x.wait(pause * time.Millisecond)
		x.wantRuns("start /vm/s")
		x.report(server, ServiceExited)
	}
}

// LC-152: a crash withdraws the exports at once, also during another recipe. Children stop and come back. A stable
// minute resets the pause.
func TestServiceCrashes(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server, page)
	for n, c := range []struct{ ran, pause time.Duration }{
		{time.Second, 250 * time.Millisecond},
		{time.Second, 500 * time.Millisecond},
		{time.Minute, 250 * time.Millisecond},
	} {
		x.wait(c.ran)
		x.request(other, lifecycle.DeployedStopped)
		x.report(server, ServiceExited)

		s := x.status(server, lifecycle.Unresolved)
		if s.Problem.String() != "crashed: exit 1" || s.Crashes != n+1 || s.Problem.Next.Sub(x.now) != c.pause {
			t.Fatalf("crash %d is reported as %+v, count %d", n+1, s.Problem, s.Crashes)
		}

		x.wantExports(0, 2)
		if runs := x.finish(); !strings.HasSuffix(runs, "stop /vm/s/page") {
			t.Fatalf("the recipes are %s", runs)
		}

		x.wait(c.pause)
		x.wantRuns("start /vm/s")
		x.report(server, ServiceReady)
		x.wantRuns("start /vm/s/page")
		x.report(page, ServiceReady)
		x.wantExports(2, 0)
	}
}

// LC-153: a service that fails its check is not restarted, and returns with the check.
func TestServiceIsUnready(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server)
	x.report(server, ServiceUnready)
	if f := x.status(server, lifecycle.Starting).Problem; f.Operation != lifecycle.Unready || f.Retried() {
		t.Errorf("the failure is %+v", f)
	}

	x.wantExports(0, 1)
	x.wait(time.Hour)
	x.report(server, ServiceReady)
	x.wantRuns("")
	if f := x.status(server, lifecycle.DeployedStarted).Problem; f != nil {
		t.Errorf("it serves, and has the failure %v", f)
	}

	x.wantExports(1, 0)
}

// LC-154: everything that stops an instance stops a process that is not ready.
func TestStartingServiceIsStopped(t *testing.T) {
	for name, c := range map[string]struct {
		message message.Body
		runs    string
	}{
		"stop":     {&message.InstanceRequest{Path: server, Status: lifecycle.DeployedStopped}, "stop /vm/s"},
		"undeploy": {&message.InstanceRequest{Path: server}, "stop /vm/s, undeploy /vm/s"},
		"reset":    {&message.AgentReset{}, "stop /vm/s, undeploy /vm/s"},
		"import":   {&message.ImportRemove{App: "app", Prefix: "Db", Path: "/db", Gen: 1, Seq: 2}, "stop /vm/s"},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSite(t, site(1, "serve", "80", model.Import{Prefix: "Db", Name: "*"}))
			x.exportDb(1)

			id := x.request(server, lifecycle.DeployedStarted)
			x.finish()
			x.ask(c.message)
			x.wantRuns(c.runs)
			x.result(id)
		})
	}
}

// LC-154: the stop of a parent runs the stop of a service on it.
func TestParentStopsServices(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server, page)
	x.request(server, lifecycle.DeployedStopped)
	x.wantRuns("stop /vm/s/page, stop /vm/s")
}

// LC-150: imports that change before a service is ready are applied afterwards, once for each exporter.
func TestImportsChangeWhileStarting(t *testing.T) {
	x := newSite(t, site(1, "serve", "80", optionalDb))
	x.request(server, lifecycle.DeployedStarted)
	x.finish()
	x.exportDb(1)
	x.exportDb(2)
	x.wantRuns("")
	x.taken()
	x.report(server, ServiceReady)
	if c := effect[Run](x).Change; c == nil || c.Vars[0].Value.Text != "2" {
		t.Errorf("the update gets %+v", c)
	}

	x.wantRuns("update /vm/s")
}

// LC-155: a new agent adopts a service, also in the middle of its start, and restarts it without a broker.
func TestServiceIsAdopted(t *testing.T) {
	x := newSite(t, site(1, "serve", "80"))
	id := x.request(server, lifecycle.DeployedStopped)
	x.finish()
	x.result(id)
	id = x.request(server, lifecycle.DeployedStarted)
	x.replace("b")
	effect[Adopt](x)
	x.do(fsm.Connected{})
	x.status(server, lifecycle.Starting)
	x.report(server, ServiceReady)
	x.wantOutcome(id, message.Done)
	x.wantRuns("")

	x.replace("b")
	x.report(server, ServiceReady)
	x.do(fsm.Connected{})
	x.wantRuns("")
	x.wantExports(1, 0)

	x.replace("b")
	x.report(server, ServiceExited)
	x.wait(brokerWait)
	x.do(fsm.Woken{Timer: timerOffline})
	x.wantRuns("start /vm/s")
}

func TestServiceOutput(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server)
	line := ServiceOutput{Path: server, Run: "7", Text: "hello\n"}
	x.do(line)
	x.do(fsm.Lost{})
	x.do(line)
	if out := sent[*message.RecipeOutput](x); len(out) != 1 || !out[0].Service || out[0].Text != line.Text {
		t.Errorf("the manager gets %+v", out)
	}

	if !Volatile(line, false) {
		t.Error("output is written to the journal")
	}
}

// LC-160: nothing but a stop or an undo publishes the exports of a drained instance again.
func TestDrain(t *testing.T) {
	x := newSite(t, site(1, "serve", "80")).started(server, page)
	x.wantOutcome(x.ask(&message.InstanceDrain{Path: server}), message.Done)
	x.wantExports(0, 2)
	x.ask(&message.ImportRequest{App: "app", Prefix: "Server"})
	x.ask(&message.ExportsResync{})
	x.ask(site(2, "serve", "80"))
	x.do(fsm.Connected{})
	x.report(page, ServiceUnready)
	x.report(page, ServiceReady)
	x.wantExports(0, 0)
	x.replace("b")
	x.do(fsm.Connected{})
	x.status(server, lifecycle.DeployedStarted)
	x.wantExports(0, 0)
	x.ask(&message.InstanceDrain{Path: server, Undo: true})
	x.wantExports(2, 0)

	x.ask(&message.InstanceDrain{Path: page})
	x.taken()
	x.request(page, lifecycle.DeployedStopped)
	if !effect[Run](x).Drained {
		t.Error("the stop does not know of the drain")
	}
	x.finish()
	x.request(page, lifecycle.DeployedStarted)
	x.finish()
	x.report(page, ServiceReady)
	x.wantExports(1, 0)
	x.wantOutcome(x.ask(&message.InstanceDrain{Path: "/vm/unknown"}), message.Rejected)
}

func TestFinalEndIsNotTriedAgain(t *testing.T) {
	for final, want := range map[bool]lifecycle.State{false: lifecycle.Unresolved, true: lifecycle.DeployedStopped} {
		x := newSite(t, site(1, "serve", "80"))
		x.request(server, lifecycle.DeployedStarted)
		x.finish()
		x.do(ServiceChanged{Path: server, State: ServiceExited, Error: "exit 0", Final: final})
		x.status(server, want)
	}
}

func TestImageTellsEachNewReasonOnce(t *testing.T) {
	m := site(1, "", "80")
	p := model.ServicePolicy
	p.Run = model.RunImage
	p.Image = true
	m.Graph = m.Graph.WithPolicies(map[string]model.Policy{"Server": p})

	x := newSite(t, m)
	x.request(server, lifecycle.DeployedStarted)
	x.finish()
	x.taken()

	for _, reason := range []string{"no port", "no port", "status 500"} {
		x.do(ServiceChanged{Path: server, State: ServiceUnready, Error: i18n.Raw(reason)})
	}

	x.do(ServiceChanged{Path: server, State: ServiceReady, Note: "relayed"})
	var got []string
	for _, c := range sent[*message.InstanceChanged](x) {
		if c.Path == server {
			got = append(got, c.Why.String())
		}
	}

	if want := []string{"not ready: no port", "not ready: status 500", "ready: relayed"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
