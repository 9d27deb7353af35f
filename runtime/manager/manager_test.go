package manager_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// tester is a state machine alone, with the effects of the last step.
type tester struct {
	m     *manager.Manager
	now   time.Time
	last  []fsm.Effect
	asked int
}

func newTester(t testing.TB, app *model.Application) *tester {
	t.Helper()

	d := &tester{
		m:   manager.New(manager.Config{Epoch: "m", Pretend: true}),
		now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC),
	}

	if errs := d.do(manager.Create{Template: app}); errs != nil {
		t.Fatal(errs)
	}

	return d
}

func (d *tester) step(ev fsm.Event) {
	d.last = d.m.Step(d.now, ev)
	if err := d.m.CheckIndexes(); err != nil {
		panic(fmt.Errorf("after %T: %w", ev, err))
	}
}

func (d *tester) do(op manager.Op) []error {
	d.step(manager.Do{ID: "do", App: "app", Op: op})
	for _, e := range d.last {
		if a, ok := e.(manager.Answer); ok {
			return a.Errors
		}
	}
	return []error{fmt.Errorf("no answer")}
}

func (d *tester) paths() string {
	var list []string
	for _, s := range d.m.Statuses("app") {
		list = append(list, s.Path)
	}
	return strings.Join(list, " ")
}

func random() *model.Application {
	return &model.Application{
		Graph:     fsmtest.Graph("VM target", "Db < VM exports ip port=random", "Web < VM exports a=random b=random"),
		Instances: fsmtest.Tree("/vm VM", "/vm/d1 Db", "/vm/d2 Db", "/vm/web Web", "/other VM", "/other/db Db"),
	}
}

func ports(d *tester) string {
	var list []string
	for path, i := range model.Walk(d.m.Instances("app")) {
		for _, o := range i.Overrides {
			list = append(list, path+" "+o.Name+"="+o.Value)
		}
	}
	return strings.Join(list, ", ")
}

// MOD-120 to MOD-123, D-17: ports are assigned once for each machine, the lowest first. Replicated machines get ports
// of their own.
func TestRandomPorts(t *testing.T) {
	d := newTester(t, random())
	want := "/vm/d1 port=10000, /vm/d2 port=10001, /vm/web a=10002, /vm/web b=10003, /other/db port=10000"
	if got := ports(d); got != want {
		t.Errorf("MOD-121: %s", got)
	}

	if errs := d.do(manager.Remove{Path: "/vm/d1"}); errs != nil {
		t.Fatal(errs)
	}

	add := manager.Add{Parent: "/vm", Instance: &model.Instance{Name: "d3", Component: "Db"}}
	fixed := manager.Add{Parent: "/vm", Instance: &model.Instance{
		Name: "d4", Component: "Db", Overrides: []model.Override{{Name: "Db.port", Value: "10001"}},
	}}
	far := manager.Add{Parent: "/vm", Instance: &model.Instance{
		Name: "d5", Component: "Db", Overrides: []model.Override{{Name: "port", Value: "777"}},
	}}
	for _, op := range []manager.Op{add, fixed, far, manager.Replicate{Path: "/vm", Name: "copy"}} {
		if errs := d.do(op); errs != nil {
			t.Fatal(errs)
		}
	}

	want = "/vm/d2 port=10001, /vm/web a=10002, /vm/web b=10003, /vm/d3 port=10000, /vm/d4 port=10004, /vm/d5 port=777, " +
		"/other/db port=10000, /copy/d2 port=10000, /copy/web a=10001, /copy/web b=10002, /copy/d3 port=10003, " +
		"/copy/d4 port=10004, /copy/d5 port=777"
	if got := ports(d); got != want {
		t.Errorf("MOD-122, MOD-123, D-17: %s", got)
	}
}

// LC-70: which names a rename may use, and that paths change with it.
func TestRename(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	if errs := d.do(manager.Rename{Path: "/tc-vm-1", Name: "front"}); errs != nil {
		t.Fatal(errs)
	}

	if got := d.paths(); got != "/db-vm /db-vm/mysql /front /front/tomcat /lb-vm /lb-vm/apache" {
		t.Errorf("LC-70: %s", got)
	}

	if i := model.Find(d.m.Instances("app"), "/front/tomcat"); i == nil {
		t.Error("LC-70: the model does not follow")
	}

	for _, op := range []manager.Rename{
		{Path: "/front", Name: "lb-vm"}, {Path: "/front", Name: "a/b"}, {Path: "/front"}, {Path: "/nowhere", Name: "x"},
	} {
		if errs := d.do(op); len(errs) != 1 {
			t.Errorf("LC-70: %+v is answered %v", op, errs)
		}
	}

	d.do(manager.Request{Path: "/front", State: lifecycle.DeployedStarted})
	if errs := d.do(manager.Rename{Path: "/front/tomcat", Name: "x"}); len(errs) != 1 ||
		!strings.Contains(errs[0].Error(), "undeploy it first") {
		t.Errorf("LC-70: %v", errs)
	}
}

// MOD-93 to MOD-97: an application that is not valid is refused with every reason.
func TestCreateRefuses(t *testing.T) {
	g := fsmtest.Graph("VM target", "Db < VM", "Loose")

	tests := []struct {
		tree  []*model.Instance
		words []string
	}{
		{fsmtest.Tree("/db Db"), []string{"cannot be a root, it is deployed on VM"}},
		{fsmtest.Tree("/x Loose"), []string{"a root must be a machine"}},
		{
			fsmtest.Tree("/vm VM", "/vm/x Nothing", "/vm/y VM"),
			[]string{"no component Nothing", "VM may not be deployed on VM, only on nothing"},
		},
		{append(fsmtest.Tree("/vm VM"), fsmtest.Tree("/vm VM")...), []string{"two instances have the path /vm"}},
	}

	for _, test := range tests {
		m := manager.New(manager.Config{})
		effects := m.Step(time.Time{}, manager.Do{
			ID:  "1",
			App: "app",
			Op:  manager.Create{Template: &model.Application{Graph: g, Instances: test.tree}},
		})

		a, ok := effects[len(effects)-1].(manager.Answer)
		if !ok || len(a.Errors) != len(test.words) || m.Version("app") != 0 {
			t.Errorf("answered %+v", effects)
			continue
		}

		for i, words := range test.words {
			if !strings.Contains(a.Errors[i].Error(), words) {
				t.Errorf("MOD-95: %q does not say %q", a.Errors[i], words)
			}
		}
	}
}

// LC-2, LC-80: an error names the operation, the instance, the reason and what to do.
func TestRefusals(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.do(manager.Request{Path: "/db-vm", State: lifecycle.DeployedStarted})

	tests := []struct {
		op    manager.Op
		words string
	}{
		{
			manager.Request{Path: "/db-vm", State: lifecycle.DeployedStopped},
			"stop /db-vm: it is a machine, which is never stopped",
		},
		{manager.Request{Path: "/lb-vm", State: lifecycle.NotDeployed}, "undeploy /lb-vm: it is NOT_DEPLOYED already"},
		{
			manager.Request{Path: "/db-vm", State: lifecycle.Starting},
			"only NOT_DEPLOYED, DEPLOYED_STOPPED or DEPLOYED_STARTED",
		},
		{manager.Remove{Path: "/db-vm"}, "/db-vm is DEPLOYING; undeploy it first, or ask for a deferred removal"},
		{manager.Remove{Path: "/nowhere"}, "remove /nowhere: there is no such instance"},
		{manager.Delete{}, "delete app: /db-vm is DEPLOYING; undeploy everything first"},
		{manager.Replicate{Path: "/db-vm/mysql", Name: "x"}, "only roots are replicated"},
		{manager.Replicate{Path: "/db-vm", Name: "lb-vm"}, "an instance of that name is there already"},
		{manager.SetGraph{Graph: fsmtest.Graph("VM target")}, "the graph has no component MySQL"},
		{manager.SetGraph{}, "no graph was given"},
		{manager.DeployAndStart{Path: "/x"}, "deploy and start /x: app has no such instance"},
		{manager.StopAll{Path: "/x"}, "stop /x"},
		{manager.UndeployAll{Path: "/x"}, "undeploy /x"},
		{manager.Bind{Prefix: "P", Apps: []string{"app"}}, `app does not export that prefix, its own is ""`},
		{manager.Cancel{ID: "none"}, "nothing of it is left to do"},
		{manager.Create{Template: fsmtest.Lamp()}, "there is an application of that name already"},
	}

	for _, test := range tests {
		if errs := d.do(test.op); len(errs) == 0 || !strings.Contains(errs[0].Error(), test.words) {
			t.Errorf("%T is answered %v, want %q", test.op, errs, test.words)
		}
	}

	d.step(manager.Do{ID: "x", App: "other", Op: manager.Request{Path: "/a"}})
	if a := d.last[len(d.last)-1].(manager.Answer); len(a.Errors) != 1 ||
		!strings.Contains(a.Errors[0].Error(), `there is no application "other"`) {
		t.Errorf("answered %v", a.Errors)
	}
}

// An application can be deleted when none of its instances is deployed.
func TestDelete(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	if errs := d.do(manager.Delete{}); errs != nil || d.m.Version("app") != 0 || len(d.m.Apps()) != 0 {
		t.Errorf("%v, %v", errs, d.m.Apps())
	}
}

// The version of an application changes only when its visible state changes.
func TestVersions(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	v := d.m.Version("app")

	s := d.m.Statuses("app")
	d.step(fsm.Connected{})
	if d.m.Version("app") != v || &d.m.Statuses("app")[0] != &s[0] {
		t.Error("nothing changed, and yet it did")
	}

	d.do(manager.Request{Path: "/db-vm", State: lifecycle.DeployedStarted})
	if d.m.Version("app") == v || s[0].State != lifecycle.NotDeployed ||
		d.m.Statuses("app")[0].State != lifecycle.Deploying {
		t.Error("a change does not show, or shows in what was given before")
	}
}

// LC-93: messages of unknown agents are ignored; LC-84: so are those of agents whose machine was deleted.
func TestStrangers(t *testing.T) {
	d := newTester(t, fsmtest.Lamp())
	d.step(fsm.Connected{})

	v := d.m.Version("app")
	ids := message.NewIDs("s", 0)
	for _, e := range []*message.Envelope{
		{From: message.From{Kind: "agent", App: "other", Scope: "/db-vm"}, Body: &message.AgentHeartbeat{}},
		{From: message.From{Kind: "agent", App: "app", Scope: "/x"}, Body: &message.AgentHeartbeat{}},
		{From: message.From{Kind: "agent", App: "app", Scope: "/db-vm/mysql"}, Body: &message.AgentHeartbeat{}},
		{From: message.From{Kind: "manager", App: "app", Scope: "/db-vm"}, Body: &message.AgentHeartbeat{}},
		{
			From: message.From{Kind: "agent", App: "app", Scope: "/db-vm"},
			Body: &message.InstanceChanged{Path: "/db-vm/mysql", Status: lifecycle.DeployedStarted, StateSeq: 1},
		},
		{
			From: message.From{Kind: "agent", App: "app", Scope: "/db-vm"},
			Body: &message.AgentGoodbye{Reason: message.Released},
		},
	} {
		e.ID = ids.Next()
		e.Domain = "default"
		d.step(fsm.Delivered{Msg: e})
		if d.m.Version("app") != v || len(d.last) != 0 {
			t.Errorf("LC-93: %+v is taken seriously: %+v", e.From, d.last)
		}
	}
}

// LC-65, D-14: the requests of each bulk operation.
func TestBulk(t *testing.T) {
	app := &model.Application{
		Graph:     fsmtest.Graph("VM target", "Box < VM target", "Db < VM Box"),
		Instances: fsmtest.Tree("/vm VM", "/vm/a Db", "/vm/box Box", "/vm/box/b Db"),
	}

	b := fsmtest.New(app)
	do := func(op manager.Op) {
		t.Helper()
		if errs := b.Do(op); errs != nil {
			t.Fatal(errs)
		}
		b.Settle()
	}

	do(manager.DeployAndStart{})
	from := len(b.Runs)
	do(manager.StopAll{})
	slices.Sort(b.Runs[from:])
	if got := strings.Join(b.Runs[from:], ", "); got != "stop /vm/a, stop /vm/box/b" {
		t.Errorf("D-14: %s", got)
	}

	do(manager.StopAll{Path: "/vm/box"})
	do(manager.UndeployAll{Path: "/vm/a"})
	if got := b.State("/vm/a"); got != lifecycle.NotDeployed {
		t.Errorf("LC-65: /vm/a is %s", got)
	}

	from = len(b.Runs)
	do(manager.StopAll{})
	if len(b.Runs) != from {
		t.Errorf("LC-65: to stop what is not there runs %v", b.Runs[from:])
	}

	do(manager.UndeployAll{})
	for _, s := range b.Manager.Statuses(fsmtest.App) {
		if s.State != lifecycle.NotDeployed {
			t.Errorf("LC-65: %s is %s", s.Path, s.State)
		}
	}
}

func big(machines int) *model.Application {
	app := &model.Application{Graph: fsmtest.Graph("VM target", "Db < VM exports ip")}
	for k := range machines {
		root := &model.Instance{Name: fmt.Sprintf("vm%d", k), Component: "VM"}
		for c := range 10 {
			root.Children = append(root.Children, &model.Instance{Name: fmt.Sprintf("db%d", c), Component: "Db"})
		}
		app.Instances = append(app.Instances, root)
	}

	return app
}

func started(b *testing.B, machines int) (*manager.Manager, time.Time) {
	m := manager.New(manager.Config{Epoch: "m", Pretend: true})
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	m.Step(now, fsm.Connected{})
	m.Step(now, manager.Do{ID: "1", App: "app", Op: manager.Create{Template: big(machines)}})
	m.Step(now, manager.Do{ID: "2", App: "app", Op: manager.DeployAndStart{}})
	b.ReportAllocs()

	return m, now
}

func BenchmarkChanged(b *testing.B) {
	for _, machines := range []int{100, 1000, 10_000} {
		b.Run(fmt.Sprint(machines), func(b *testing.B) { changes(b, machines) })
	}
}

// changes measures a changed state in a manager with some machines, and reports the memory of that manager.
func changes(b *testing.B, machines int) {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)

	m, now := started(b, machines)
	runtime.GC()
	runtime.ReadMemStats(&after)
	defer b.ReportMetric((float64(after.HeapAlloc)-float64(before.HeapAlloc))/(1<<20), "MiB")

	ids := message.NewIDs("a", 0)
	n := 0
	for b.Loop() {
		n++
		vm := fmt.Sprintf("/vm%d", n%machines)
		m.Step(now, fsm.Delivered{Msg: &message.Envelope{
			ID: ids.Next(), Domain: "default", From: message.From{Kind: "agent", App: "app", Scope: vm, Epoch: "e"},
			Body: &message.InstanceChanged{Path: vm + "/db1", Status: lifecycle.State(n % 5), StateSeq: uint64(n)},
		}})
	}
}

func BenchmarkHeartbeat(b *testing.B) {
	m, now := started(b, 1000)

	e := &message.Envelope{
		ID: "x", Domain: "default", From: message.From{Kind: "agent", App: "app", Scope: "/vm7", Epoch: "e"},
		Body: &message.AgentHeartbeat{ModelRevision: 1},
	}

	for b.Loop() {
		m.Step(now, fsm.Delivered{Msg: e})
	}
}

func BenchmarkStatuses(b *testing.B) {
	m, now := started(b, 10_000)
	n := uint64(0)
	for b.Loop() {
		n++
		m.Step(now, fsm.Delivered{Msg: &message.Envelope{
			ID: "x", Domain: "default", From: message.From{Kind: "agent", App: "app", Scope: "/vm7", Epoch: "e"},
			Body: &message.InstanceChanged{Path: "/vm7/db1", Status: lifecycle.State(n % 5), StateSeq: n},
		}})

		if len(m.Statuses("app")) != 110_000 {
			b.Fatal("statuses are missing")
		}
	}
}

func BenchmarkClone(b *testing.B) {
	m, _ := started(b, 10_000)
	for b.Loop() {
		m.Clone()
	}
}

func BenchmarkCheck(b *testing.B) {
	m, now := started(b, 10_000)
	for b.Loop() {
		m.Step(now, fsm.Woken{Timer: "check"})
	}
}
