//go:build unix

package managerd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/target"
)

// odd is the target of the test with some functions replaced.
type odd struct {
	*machines
	create  func(target.Spec) (target.Machine, error)
	observe func(target.Spec) (target.Machine, error)
	destroy func(context.Context, target.Spec) error
}

func (o *odd) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	if o.create != nil {
		return o.create(s)
	}
	return o.machines.Create(ctx, s)
}

func (o *odd) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	if o.observe != nil {
		return o.observe(s)
	}
	return o.machines.Observe(ctx, s)
}

func (o *odd) Destroy(ctx context.Context, s target.Spec) error {
	if o.destroy != nil {
		return o.destroy(ctx, s)
	}
	return o.machines.Destroy(ctx, s)
}

// reopen restarts the manager with other target handlers.
func (w *world) reopen(t *testing.T, handlers ...target.Handler) {
	t.Helper()

	w.close(t)

	var err error
	w.config.Targets, err = target.NewRegistry(handlers...)
	if err != nil {
		t.Fatal(err)
	}

	w.open(t)
}

// template loads an application that the test defines.
func (w *world) template(t testing.TB, descriptor, graph, instances string) *model.Application {
	t.Helper()

	dir := t.TempDir()

	files := map[string]string{
		"descriptor/application.properties": descriptor + "\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = model.instances\n",
		"graph/main.graph": graph, "instances/model.instances": instances,
	}

	for line := range strings.Lines(graph) {
		switch name := strings.Fields(line); {
		case len(name) != 2 || name[1] != "{":
		case strings.HasPrefix(name[0], "VM"):
			files["graph/"+name[0]+"/target.properties"] = fmt.Sprintf(
				"id = %s-%s\nname = of the test\nhandler = goroutine\n", strings.Fields(descriptor)[2], name[0])
		default:
			files["graph/"+name[0]+"/scripts/start.sh"] = "#!/bin/sh\n"
		}
	}

	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755),
			os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	loaded, err := w.Load(t.Context(), dir, false)
	if err != nil {
		t.Fatal(err)
	}

	return loaded.App
}

func (w *world) create(t testing.TB, app string) {
	t.Helper()

	for _, tpl := range w.Templates() {
		if strings.HasPrefix(app, strings.ToLower(tpl.ID.Name)) {
			if err := w.Create(t.Context(), app, tpl.ID, ""); err != nil {
				t.Fatal(err)
			}
			return
		}
	}

	t.Fatalf("no template for %s", app)
}

func TestWhatWaitsIsDeliveredAfterARestart(t *testing.T) { // LC-83, LC-112
	w := newWorld(t, nil)
	var mu sync.Mutex
	asked := map[target.Key]target.Spec{}
	slow := &odd{machines: w.machines}
	slow.create = func(s target.Spec) (target.Machine, error) {
		mu.Lock()
		defer mu.Unlock()
		asked[s.Key] = s
		return w.machines.machine(s.Key, target.Running), nil
	}

	slow.observe = func(s target.Spec) (target.Machine, error) {
		mu.Lock()
		defer mu.Unlock()

		if _, made := asked[s.Key]; !made {
			return w.machines.machine(s.Key, target.Absent), nil
		}

		return w.machines.machine(s.Key, target.Running), nil
	}

	w.reopen(t, slow)
	w.sample(t, "hello")
	w.do(t, "hello", manager.DeployAndStart{})

	w.reach(t, "hello", "a machine whose agent is not there", func(a App) bool {
		s, _ := a.Status("/vm")
		return s.MachineID != ""
	})

	w.reopen(t, slow)

	mu.Lock()
	for _, s := range asked {
		if _, err := w.machines.Create(t.Context(), s); err != nil {
			t.Error(err)
		}
	}
	mu.Unlock()

	w.reach(t, "hello", "everything started", allStarted)
	if want := []string{
		"initialize /vm/server", "deploy /vm/server", "start /vm/server",
	}; !slices.Equal(w.machines.ran(), want) {
		t.Errorf("ran %q, want %q", w.machines.ran(), want)
	}
}

// spy counts the resets that a manager sends.
type spy struct {
	bus.Bus
	resets chan string // epochs
}

func (s spy) Publish(to message.Target, m *message.Envelope) error {
	if r, ok := m.Body.(*message.AgentReset); ok {
		select {
		case s.resets <- r.Epoch:
		default:
		}
	}
	return s.Bus.Publish(to, m)
}

func TestAGhostIsNotResurrected(t *testing.T) { // LC-92, D-22
	resets := make(chan string, 100)
	w := newWorld(t, nil)
	w.machines.heartbeat = 100 * time.Millisecond // the manager answers each one

	open := w.config.Bus
	w.config.Bus = func(id bus.Identity, l bus.Listener) (bus.Bus, error) {
		b, err := open(id, l)
		return spy{b, resets}, err
	}

	zombie := &odd{machines: w.machines} // it reports that the machine is gone, but its agent still runs
	var destroyed atomic.Bool
	zombie.destroy = func(context.Context, target.Spec) error {
		destroyed.Store(true)
		return nil
	}

	zombie.observe = func(s target.Spec) (target.Machine, error) {
		if destroyed.Load() {
			return w.machines.machine(s.Key, target.Absent), nil
		}
		return w.machines.Observe(t.Context(), s)
	}

	w.reopen(t, zombie)
	w.sample(t, "hello")
	w.do(t, "hello", manager.DeployAndStart{Path: "/vm"})
	w.reach(t, "hello", "everything started", allStarted)
	sub := w.Feed().Subscribe(0, 0)
	defer sub.Close()

	w.do(t, "hello", manager.UndeployAll{})
	w.reach(t, "hello", "nothing deployed", nothing)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()

	for range 3 { // the agent still sends heartbeats
		select {
		case <-resets:
		case <-ctx.Done():
			t.Fatal("nobody tells the agent to reset")
		}
	}

	a, _ := w.App("hello")
	if !nothing(a) {
		t.Errorf("LC-92: a heartbeat resurrects: %+v", a.Statuses)
	}

	if apps := w.machines.born; apps != 1 {
		t.Errorf("%d machines made", apps)
	}
}

func TestMachinesOnMachinesEndFromWithin(t *testing.T) { // LC-82, D-18, D-19
	w := newWorld(t, nil)
	var mu sync.Mutex
	var ended []string
	watched := &odd{machines: w.machines}
	watched.destroy = func(ctx context.Context, s target.Spec) error {
		mu.Lock()
		ended = append(ended, s.Key.Scope)
		mu.Unlock()
		return w.machines.Destroy(ctx, s)
	}

	w.reopen(t, watched)
	w.template(t, "name = Nested", "VM {\n\tinstaller: target;\n\tchildren: VMBox;\n}\nVMBox {\n\tinstaller: target;\n"+
		"\tchildren: Db;\n}\nDb {\n\tinstaller: script;\n}\n",
		"instance of VM {\n\tname: vm;\n\tinstance of VMBox {\n\t\tname: box;\n\t\tinstance of Db {\n\t\t\tname: db;\n\t\t}\n\t}\n}\n")
	w.create(t, "nested")
	w.do(t, "nested", manager.DeployAndStart{})
	w.reach(t, "nested", "everything started", allStarted)
	w.do(t, "nested", manager.UndeployAll{})
	w.reach(t, "nested", "nothing deployed", nothing)

	mu.Lock()
	defer mu.Unlock()

	if !slices.Equal(ended, []string{"/vm/box", "/vm"}) || w.machines.born != 2 {
		t.Errorf("machines end in the order %v, %d were made", ended, w.machines.born)
	}
}

func TestFiftyAskForOneMachine(t *testing.T) { // LC-81, LC-135
	w := newWorld(t, nil)
	w.sample(t, "hello")

	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			if _, err := w.Do(t.Context(), "hello", manager.Request{
				Path:  "/vm",
				State: lifecycle.DeployedStarted,
			}); err != nil {
				t.Error(err)
			}
		})
	}

	all.Wait()
	w.reach(t, "hello", "the machine", func(a App) bool { return states(a, lifecycle.DeployedStarted, "/vm") })

	list, err := w.machines.List(t.Context(), nil, "")
	if w.machines.born != 1 || len(list) != 1 || err != nil {
		t.Errorf("%d machines made, %v are there, %v", w.machines.born, list, err)
	}
}

func TestApplicationsOfOneTemplateAreIndependent(t *testing.T) { // MG-20, MG-30, MG-45
	w := newWorld(t, nil)
	w.template(t, "name = Twin", "VM {\n\tinstaller: target;\n\tchildren: Db;\n}\nDb {\n\tinstaller: script;\n"+
		"\texports: ip, random[port] port;\n}\n",
		"instance of VM {\n\tname: vm;\n\tinstance of Db {\n\t\tname: db;\n\t}\n}\n")
	w.create(t, "twin1")
	w.create(t, "twin2")
	w.do(t, "", manager.SetTarget{
		Target: manager.Target{ID: "other", Properties: map[string]string{"handler": "goroutine"}},
	})
	w.do(t, "twin1", manager.Associate{Element: "/vm", Target: "other"})
	w.do(t, "twin1", manager.Add{Parent: "/vm", Instance: &model.Instance{Name: "db2", Component: "Db"}})
	w.do(t, "twin1", manager.DeployAndStart{})
	w.reach(t, "twin1", "everything started", allStarted)

	other, _ := w.App("twin2")
	if !nothing(other) || len(other.Statuses) != 2 {
		t.Errorf("the other application follows: %+v", other.Statuses)
	}

	ports := map[string]string{}
	for _, name := range []string{"twin1", "twin2"} {
		a, _ := w.App(name)
		for path, i := range model.Walk(a.Instances) {
			for _, o := range i.Overrides {
				ports[name+path] = o.Value
			}
		}
	}

	if ports["twin1/vm/db"] == "" || ports["twin1/vm/db"] == ports["twin1/vm/db2"] || ports["twin2/vm/db"] == "" {
		t.Errorf("MG-30: ports %v", ports)
	}

	w.do(t, "twin2", manager.DeployAndStart{})
	w.reach(t, "twin2", "everything started", allStarted)

	used := map[string]string{}
	for _, r := range (&story{Manager: w.Manager}).records("machine") {
		used[r.App] = r.Text.String()
	}

	if !strings.HasSuffix(used["twin1"], " other") || strings.HasSuffix(used["twin2"], " other") {
		t.Errorf("MG-45: machines %v", used)
	}
}

func TestAHandlerComesLater(t *testing.T) { // MG-54, LC-112
	w := newWorld(t, nil)
	w.sample(t, "hello")
	w.do(t, "hello", manager.DeployAndStart{})
	w.reach(t, "hello", "everything started", allStarted)
	w.reopen(t)
	w.reach(t, "hello", "what was started still is", allStarted)
	w.events.Expect("/vm")
	w.do(t, "hello", manager.UndeployAll{})

	w.reach(t, "hello", "the end fails, everything is as before", func(a App) bool {
		s, _ := a.Status("/vm")
		return s.State == lifecycle.DeployedStarted && s.Failure != nil &&
			s.MachineID != "" && strings.Contains(s.Failure.Message, "goroutine")
	})

	w.reopen(t, w.machines)
	w.do(t, "hello", manager.UndeployAll{})
	w.reach(t, "hello", "nothing deployed", nothing)
	if list, _ := w.machines.List(t.Context(), nil, ""); len(list) != 0 || w.machines.born != 1 {
		t.Errorf("left %v, %d made", list, w.machines.born)
	}
}

func TestAMachineDiesMeanwhile(t *testing.T) { // LC-96, LC-112
	w := newWorld(t, nil)
	w.sample(t, "hello")
	w.do(t, "hello", manager.DeployAndStart{})
	w.reach(t, "hello", "everything started", allStarted)
	w.close(t)

	list, _ := w.machines.List(t.Context(), nil, "")
	if err := w.machines.Destroy(t.Context(), target.Spec{Key: list[0].Key}); err != nil {
		t.Fatal(err)
	}

	w.open(t)
	w.reach(t, "hello", "the death is seen", nothing)
	w.do(t, "hello", manager.DeployAndStart{})
	w.reach(t, "hello", "everything started on another machine", allStarted)

	list, _ = w.machines.List(t.Context(), nil, "")
	if len(list) != 1 || list[0].Key.Gen != 2 {
		t.Errorf("machines: %v", list)
	}
}

func TestOddDataSurvive(t *testing.T) { // MG-51
	w := newWorld(t, nil)
	w.sample(t, "hello")

	data := map[string]string{
		"comma":   "a, b,c",
		"quote":   `"it's"`,
		"lines":   "one\r\ntwo\n",
		"tab":     "\t x ",
		"unicode": "é 日本 \u2028 🦊",
		"syntax":  "{ ; } # = $(rm) ${x}",
		"empty":   "",
	}

	w.do(t, "hello", manager.Add{Instance: &model.Instance{Name: "odd", Component: "VM", Data: data}})

	for range 2 {
		w.close(t)
		w.open(t)
		a, _ := w.App("hello")
		if got := model.Find(a.Instances, "/odd"); got == nil || !reflect.DeepEqual(got.Data, data) {
			t.Fatalf("the data are %+v", got)
		}
	}
}

func TestApplicationsBoundInACircle(t *testing.T) { // MG-22
	w := newWorld(t, nil)

	graph := func(component, imports string) string {
		return "VM" + component + " {\n\tinstaller: target;\n\tchildren: " + component + ";\n}\n" +
			component + " {\n\tinstaller: script;\n\texports: ip;\n\timports: " + imports + ";\n}\n"
	}

	instances := func(component string) string {
		return "instance of VM" + component + " {\n\tname: vm;\n\tinstance of " +
			component + " {\n\t\tname: soft;\n\t}\n}\n"
	}

	w.template(t, "name = Mail\nexports-prefix = Lmail\nexports = Post.ip as ip",
		graph("Post", "external Lshop.ip (optional)"), instances("Post"))
	w.template(t, "name = Shop\nexports-prefix = Lshop\nexports = Web.ip as ip",
		graph("Web", "external Lmail.ip"), instances("Web"))

	for _, app := range []string{"mail1", "mail2", "shop"} {
		w.create(t, app)
	}

	bind := func(app, prefix string, apps ...string) {
		t.Helper()
		if err := w.Bind(t.Context(), app, prefix, apps...); err != nil {
			t.Fatal(err)
		}
	}

	imports := func(app string, n int) {
		t.Helper()
		w.reach(t, app, fmt.Sprintf("%d imports", n), func(a App) bool {
			s, _ := a.Status("/vm/soft")
			return len(s.Imports) == n
		})
	}

	bind("shop", "Lmail", "mail1", "mail2")
	bind("mail1", "Lshop", "shop")

	for _, app := range []string{"shop", "mail1", "mail2"} {
		w.do(t, app, manager.DeployAndStart{})
	}

	for _, app := range []string{"shop", "mail1", "mail2"} {
		w.reach(t, app, "everything started", allStarted)
	}

	imports("shop", 2)
	imports("mail1", 1)
	imports("mail2", 0)
	bind("shop", "Lmail", "mail2") // while it runs
	imports("shop", 1)
	w.reach(t, "shop", "it goes on with the other", allStarted)
	bind("mail1", "Lshop")
	imports("mail1", 0)
	if err := w.Bind(t.Context(), "shop", "Lmail", "nobody"); err == nil {
		t.Error("MG-22: bound to an application that does not exist")
	}

	if err := w.Bind(t.Context(), "shop", "Lmail", "shop"); err == nil {
		t.Error("MG-22: bound to an application whose template does not own the prefix")
	}

	w.do(t, "mail2", manager.UndeployAll{})
	w.reach(t, "mail2", "nothing deployed", nothing)
	if err := w.Delete(t.Context(), "mail2"); err != nil {
		t.Fatal(err)
	}

	w.reach(t, "shop", "it misses what was deleted", func(a App) bool {
		return states(a, lifecycle.Unresolved, "/vm/soft") && len(a.Bindings["Lmail"]) == 0
	})
}

func TestARestartIsNoNews(t *testing.T) { // MG-70, MG-73
	w := newWorld(t, nil)
	w.sample(t, "hello")
	w.do(t, "hello", manager.DeployAndStart{})
	w.reach(t, "hello", "everything started", allStarted)

	sub := w.Feed().Subscribe(0, 0)
	last := sub.From
	sub.Close()
	w.close(t)
	w.open(t)

	back := w.Feed().Subscribe(last, 0)
	defer back.Close()

	if !back.Missed || back.From < last {
		t.Errorf("MG-73: who knows revision %d of the process before is not told to look again: from %d, missed %v",
			last, back.From, back.Missed)
	}

	w.do(t, "hello", manager.Add{Instance: &model.Instance{Name: "more", Component: "VM"}})

	w.events.For(t, 0, "the new machine", func(e feedtest.Event) bool {
		if e.What == feed.Changed && e.From != e.To {
			t.Errorf("MG-70: the restore is told as news: %+v", e)
		}
		return e.Path == "/more"
	})
}

func TestAThousandInstancesUnderLoad(t *testing.T) { readUnderLoad(t) }

// BenchmarkReadsUnderLoad measures how long a client waits for the view of a busy manager.
func BenchmarkReadsUnderLoad(b *testing.B) {
	var took []time.Duration
	for b.Loop() {
		took = append(took, readUnderLoad(b)...)
	}

	slices.Sort(took)
	slow := took[len(took)*9/10] // the slowest reads may be due to other load on the machine
	b.ReportMetric(float64(slow.Microseconds()), "p90-µs")
	if slow > 50*time.Millisecond {
		b.Errorf("a read takes %v", slow)
	}
}

// readUnderLoad lets 50 clients change and read an application of 1,000 instances. It returns the time of each read.
func readUnderLoad(t testing.TB) (took []time.Duration) {
	const hosts, each = 100, 9
	w := newWorld(t, nil)
	defer w.end(t)

	w.machines.heartbeat = 100 * time.Millisecond // they are the load; the manager checks them at the usual interval
	var text strings.Builder
	for h := range hosts {
		fmt.Fprintf(&text, "instance of VM {\n\tname: vm%d;\n", h)
		for s := range each {
			fmt.Fprintf(&text, "\tinstance of Soft {\n\t\tname: soft%d;\n\t}\n", s)
		}
		text.WriteString("}\n")
	}

	w.template(t, "name = Large",
		"VM {\n\tinstaller: target;\n\tchildren: Soft;\n}\nSoft {\n\tinstaller: script;\n}\n", text.String())
	w.create(t, "large")
	w.do(t, "large", manager.DeployAndStart{})
	w.reach(t, "large", "1,000 instances started, a heartbeat of 100 agents each 100 ms", allStarted)

	var mu sync.Mutex
	var all sync.WaitGroup
	for c := range 50 {
		all.Go(func() {
			for round := range 4 {
				path := fmt.Sprintf("/vm%d/soft%d", c, round)
				if _, err := w.Do(t.Context(), "large", manager.Request{
					Path:  path,
					State: lifecycle.DeployedStopped,
				}); err != nil {
					t.Error(err)
				}

				begun := time.Now()
				a, _ := w.App("large")
				count, _ := a.Info()

				mu.Lock()
				took = append(took, time.Since(begun))
				mu.Unlock()

				if total := count[lifecycle.DeployedStarted] + count[lifecycle.Stopping] +
					count[lifecycle.DeployedStopped]; total != hosts*(each+1) {
					t.Errorf("%d instances of %d are somewhere else: %v", hosts*(each+1)-total, hosts*(each+1), count)
				}
			}
		})
	}

	all.Wait()

	w.reach(t, "large", "what was asked for", func(a App) bool {
		count, _ := a.Info()
		return count[lifecycle.DeployedStopped] == 200 && count[lifecycle.DeployedStarted] == hosts*(each+1)-200
	})

	return took
}
