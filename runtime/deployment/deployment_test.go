package deployment

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/runtime/target/local"
)

func ground(t *testing.T, name string) Options {
	t.Helper()

	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	return Options{
		Root: filepath.Join(t.TempDir(), "sites"), Source: deploymenttest.Sample(t, name), Machines: process.Kind,
		Platforms: testPlatforms(),
		Agent:     []string{self, "pretending-agent"}, Brokers: drivers.All(),
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelInfo})),
	}
}

var (
	soon = deploymenttest.Context
	edit = deploymenttest.Edit
)

// up opens a deployment and brings it to what its files say.
func up(t *testing.T, o Options) (*Running, Plan) {
	t.Helper()

	s := o.opened(t)
	c, err := s.Plan(soon(t))
	if err == nil {
		err = s.Apply(soon(t), c)
	}

	if err != nil {
		t.Fatal(err)
	}

	s.observe(t).Call(t, "everything to start", s.Started)
	return s, c
}

// clean sees that nothing is left, whatever the test did.
func clean(t *testing.T, o Options) {
	t.Helper()
	testenv.KeepLogs(t, o.Root)
	list, _ := o.Host().List()
	for _, f := range list {
		_ = o.Host().Handle(f).remains().Remove(context.Background(), func(i18n.Text) {})
	}
}

func (s *Running) observe(t *testing.T) *deploymenttest.Observer {
	return deploymenttest.Observe(t, s.manager, s.Name)
}

// storedStatus reads the status of a deployment without a manager.
func storedStatus(t *testing.T, f Handle) (st api.Status, err error) {
	noManager := func(*client.Client) error { return api.ErrNoManager }
	err = f.AskOrRead(soon(t), noManager, func() (err error) {
		st, err = f.StoredStatus()
		return err
	})
	return st, err
}

func machines(t *testing.T, f Handle) int {
	t.Helper()
	list, err := local.New(local.Options{Root: f.MachinesDir()}).List(t.Context(),
		map[string]string{"dir": f.MachinesDir()}, f.Domain)
	if err != nil {
		t.Fatal(err)
	}
	return len(list)
}

func TestUpAgainDown(t *testing.T) {
	t.Parallel()
	o := ground(t, "lamp")
	defer clean(t, o)
	s, first := up(t, o)
	if !first.New || len(first.Lines()) != len(s.Status().Instances) {
		t.Errorf("the first plan: %v", first.Lines())
	}
	made := machines(t, s.Handle)
	if c, err := s.Plan(soon(t)); err != nil || !c.Empty() {
		t.Errorf("nothing changed: %v, %v", c.Lines(), err)
	}
	edit(t, filepath.Join(o.Source, "instances", "main.instances"), "instance of",
		"instance of VM {\n\tname: more;\n\n\tinstance of Tomcat {\n\t\tname: tomcat;\n\t}\n}\n\ninstance of")
	c, err := s.Plan(soon(t))
	if err != nil || c.Empty() || c.Diff.Destroys() != 0 {
		t.Fatalf("an instance more: %v, %v", c.Lines(), err)
	}
	if err := s.Apply(soon(t), c); err != nil {
		t.Fatal(err)
	}
	s.observe(t).Call(t, "the new instances to start", s.Started)
	if n := machines(t, s.Handle); n != made+1 {
		t.Errorf("%d machines, want %d", n, made+1)
	}
	if st := s.Status(); !st.Running || st.Pid != os.Getpid() {
		t.Errorf("the status has the process %d, running: %t", st.Pid, st.Running)
	}
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}
	st, err := storedStatus(t, s.Handle)
	if started, all := st.Started(); err != nil || st.Running || started != 0 || st.Unknown() != all || all == 0 {
		t.Errorf("after leaving: %d of %d started, running: %t, %v", started, all, st.Running, err)
	}

	s, c = up(t, o) // the same machines, the same address
	if !c.Empty() || machines(t, s.Handle) != made+1 || s.Address != st.Broker.Address {
		t.Errorf("up again: %v, %d machines, broker at %s", c.Lines(), machines(t, s.Handle), s.Address)
	}
	if err := s.Down(soon(t), 10*time.Second, func(r api.Report) { t.Log(r.Text) }); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(o.Root); err != nil || len(left) != 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

func TestAnotherVersion(t *testing.T) { // MG-16
	t.Parallel()

	o := ground(t, "hello")
	defer clean(t, o)

	s, _ := up(t, o)
	edit(t, filepath.Join(o.Source, "descriptor", "application.properties"), "version = 1.0", "version = 2.0")

	c, err := s.Plan(soon(t))
	if lines := strings.Join(planline.Strings(c.Lines()), "\n"); err != nil ||
		len(c.Diff.Steps) != 1 || !strings.Contains(lines, "move to Hello - 2.0") {
		t.Fatalf("the plan is %q, %v", lines, err)
	}

	if err := s.Apply(soon(t), c); err != nil {
		t.Fatal(err)
	}

	if app, _ := s.manager.App(s.Name); app.Template.Version != "2.0" {
		t.Errorf("it is made from %s", app.Template)
	}

	if c, err = s.Plan(soon(t)); err != nil || !c.Empty() {
		t.Errorf("once more: %v, %v", c.Lines(), err)
	}

	if err := s.Down(soon(t), 10*time.Second, func(api.Report) {}); err != nil {
		t.Fatal(err)
	}
}

func TestDownFromElsewhere(t *testing.T) { // after a crash, from another folder
	t.Parallel()

	o := ground(t, "hello")
	defer clean(t, o)

	s, _ := up(t, o)
	if err := s.Leave(soon(t)); err != nil { // as after kill -9: machines run, nobody looks after them
		t.Fatal(err)
	}

	if n := machines(t, s.Handle); n != 1 {
		t.Fatalf("%d machines", n)
	}

	if _, err := o.Host().Down(soon(t), o.Source, o.Log, func(api.Report) {}); err != nil {
		t.Fatal(err)
	}

	if left, err := os.ReadDir(o.Root); err != nil || len(left) != 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

// MG-53: what the manager kept was cut. Whoever wants to read it is told what to do, and down does it.
func TestDamagedMemory(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	defer clean(t, o)

	s, _ := up(t, o)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	if err := os.Truncate(s.path("manager", "state.db"), 5*4096); err != nil {
		t.Fatal(err)
	}

	_, again := Open(soon(t), o)
	_, status := s.Handle.StoredStatus()
	_, history := s.StoredHistory(store.Query{})
	for _, err := range []error{again, status, history} {
		if !errors.Is(err, store.ErrDamaged) || !strings.Contains(err.Error(), "roboconf down "+s.Source) {
			t.Errorf("it is told so: %v", err)
		}
	}

	if n := machines(t, s.Handle); n != 1 {
		t.Errorf("%d machines go on", n)
	}

	if _, err := o.Host().Down(soon(t), o.Source, o.Log, func(api.Report) {}); err != nil {
		t.Fatal(err)
	}

	if left, err := os.ReadDir(o.Root); err != nil || len(left) != 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

// A down that was killed while it removed the folder leaves no deployment, and the next one sweeps what is left.
func TestAKilledRemovalIsSwept(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	defer clean(t, o)

	left := filepath.Join(o.Root, "hello-1"+removal.Suffix)
	if err := os.MkdirAll(left, 0o700); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(filepath.Join(left, recordFile),
		[]byte(`{"format": 1, "name": "Hello"}`), 0o600); err != nil {
		t.Fatal(err)
	}

	if _, err := o.Host().Down(soon(t), "Hello", o.Log, func(api.Report) {}); !errors.Is(err, api.ErrNoDeployment) {
		t.Errorf("down finds %v", err)
	}

	if _, err := os.Stat(left); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it is still there: %v", err)
	}
}

// A command that reads a deployment which nothing looks after holds its lock for a moment.
func TestUpWaitsForReaders(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	defer clean(t, o)

	s, _ := up(t, o)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	held := func() {
		unlock, err := acquireLock(s.path(lockFile))
		if err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(100*time.Millisecond, unlock)
	}

	held()
	if st, err := storedStatus(t, s.Handle); err != nil || len(st.Instances) == 0 {
		t.Errorf("a second reader gets %v, %v", st, err)
	}

	held()
	s, _ = up(t, o)
	if err := s.Down(soon(t), time.Minute, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

func TestOneAtATime(t *testing.T) { // MG-3
	t.Parallel()

	o := ground(t, "hello")
	defer clean(t, o)

	s, _ := up(t, o)

	if _, err := Open(soon(t), o); !errors.Is(err, api.ErrHeld) {
		t.Errorf("a second up: %v", err)
	}

	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	o.Recipes = Run

	if _, err := Open(soon(t), o); err == nil || !strings.Contains(err.Error(), "roboconf down first") {
		t.Errorf("another way with recipes: %v", err)
	}

	// there is one, where nobody knows that user
	o.Recipes = ""
	o.Broker = brokers.Choice("amqp://u:secret@" + s.Address)

	if _, err := Open(soon(t), o); err == nil || strings.Contains(err.Error(), "secret") ||
		!strings.Contains(err.Error(), "stays with embedded") {
		t.Errorf("MS-90: another broker that refuses: %v", err)
	}

	known, err := os.ReadFile(s.path("secrets.json"))
	f, bad := o.Host().Find(o.Source)
	if err != nil || bad != nil || f.Broker != brokers.Embedded ||
		f.Next != nil || strings.Contains(string(known), "amqp") {
		t.Errorf("it left %+v, %v, %v", f, err, bad)
	}
}

// opened opens a deployment, of which only the broker and the manager run.
func (o Options) opened(t *testing.T) *Running {
	t.Helper()
	s, err := Open(soon(t), o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
