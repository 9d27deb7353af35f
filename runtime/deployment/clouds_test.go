package deployment

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/elftest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/fake"
)

// cloudOfTest is a cloud whose account has the password "known". It has the name of a real one, for its keys.
type cloudOfTest struct {
	target.Handler
	made   wait.Log[target.Spec] // each machine after it was made
	answer chan struct{}         // Create returns when it is closed

	account   string        // whose quota it has
	processor string        // of its machines
	looks     []target.Spec // what was compared
	left      []target.Leftover
	different []target.Difference
	silent    target.Unanswered // hosts that its lists lack

	setupFails atomic.Bool
}

// testClouds is the handler of all tests. It passes each request to the cloud of the test that its access key names.
type testClouds struct{ target.Handler }

// cloudsOfTests has the cloud of each test, by the name of the test.
var cloudsOfTests sync.Map

func cloudOf(properties map[string]string) *cloudOfTest {
	c, _ := cloudsOfTests.Load(properties["ec2.access.key"])
	return c.(*cloudOfTest)
}

func newFakeHandler() target.Handler { return fake.New(fake.Script{Now: time.Now}).Handler() }

func (c testClouds) Describe() target.Description {
	d := c.Handler.Describe()
	d.UserData = 16384
	return d
}

func (c *cloudOfTest) allow(properties map[string]string) error {
	if got := properties["ec2.secret.key"]; got != "known" {
		return &target.Error{Op: "log in", Class: target.Credentials, Err: os.ErrPermission}
	}
	return nil
}

func fakeProperties(s target.Spec) target.Spec {
	s.Properties = map[string]string{"fake.image": "any"}
	return s
}

func (testClouds) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	c := cloudOf(s.Properties)
	if err := c.allow(s.Properties); err != nil {
		return target.Machine{}, err
	}

	m, err := c.Handler.Create(ctx, fakeProperties(s))
	c.made.Add(s)
	select {
	case <-c.answer:
	case <-ctx.Done():
		return target.Machine{}, ctx.Err()
	}

	return m, err
}

func (testClouds) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	c := cloudOf(s.Properties)
	if err := c.allow(s.Properties); err != nil {
		return target.Machine{}, err
	}
	return c.Handler.Observe(ctx, fakeProperties(s))
}

func (testClouds) Advance(ctx context.Context, s target.Spec, seen target.Machine) (bool, time.Duration, error) {
	if cloudOf(s.Properties).setupFails.Load() {
		return false, 0, errSetup
	}
	return cloudOf(s.Properties).Handler.Advance(ctx, fakeProperties(s), seen)
}

func (testClouds) Probe(_ context.Context, properties map[string]string) error {
	return cloudOf(properties).allow(properties)
}

func (testClouds) Destroy(ctx context.Context, s target.Spec) error {
	return cloudOf(s.Properties).Handler.Destroy(ctx, fakeProperties(s))
}

func (testClouds) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	c := cloudOf(properties)
	if err := c.allow(properties); err != nil {
		return nil, err
	}

	list, err := c.Handler.List(ctx, fakeProperties(target.Spec{}).Properties, domain)
	if err == nil && c.silent != nil {
		err = c.silent
	}

	return list, err
}

func (testClouds) Compare(_ context.Context, s target.Spec) ([]target.Difference, error) {
	c := cloudOf(s.Properties)
	c.looks = append(c.looks, s)
	return c.different, nil
}

func (testClouds) Leftovers(_ context.Context, properties map[string]string, _ string) ([]target.Leftover, error) {
	return cloudOf(properties).left, nil
}

func (testClouds) Remove(_ context.Context, properties map[string]string, l target.Leftover) error {
	c := cloudOf(properties)
	c.left = slices.DeleteFunc(slices.Clone(c.left), func(other target.Leftover) bool { return other == l })
	return nil
}

func (testClouds) Relabel(ctx context.Context, s target.Spec) error {
	return cloudOf(s.Properties).Handler.(target.Relabeler).Relabel(ctx, fakeProperties(s))
}

func (testClouds) Processor(_ context.Context, properties map[string]string) (string, error) {
	return cloudOf(properties).processor, nil
}

func (testClouds) Parts(properties map[string]string) []target.Part {
	return []target.Part{{Kind: target.PartMachine, Name: properties["ec2.instance.type"]}}
}

func (testClouds) Usages(_ context.Context, properties map[string]string) ([]target.Usage, error) {
	c := cloudOf(properties)
	return []target.Usage{{Account: c.account, Name: "machines", Limit: 10, Each: 1}}, c.allow(properties)
}

// inCloud prepares the deployment of a sample in a cloud. Its machines never get an agent.
func inCloud(t *testing.T) (*cloudOfTest, Options) {
	t.Helper()

	c := &cloudOfTest{Handler: newFakeHandler(), answer: make(chan struct{})}
	cloudsOfTests.Store(t.Name(), c)
	o := ground(t, "hello")
	t.Cleanup(func() { clean(t, o) })

	o.Agent = []string{filepath.Join(t.TempDir(), "roboconf")}
	elftest.Write(t, o.Agent[0]+"-agent", runtime.GOARCH)
	o.Machines = cloud.Kind
	o.Recipes = Run
	o.Environment = "amazon"
	o.Secret = platform.OwnSecret

	o.Target = map[string]string{
		"handler":               ec2.Name,
		target.ManagerAddress:   "127.0.0.1:0",
		"ec2.secret.key":        "${secret:cloud}",
		"ec2.instance.type":     "t3.small",
		"ec2.ami":               "general",
		"/vm handler":           ec2.Name,
		"/vm ec2.secret.key":    "${secret:cloud}",
		"/vm ec2.instance.type": "t3.large",
		"/vm ec2.ami":           "own",
		"ec2.access.key":        t.Name(),
		"/vm ec2.access.key":    t.Name(),
	}

	return c, o
}

// begin deploys the application, and returns when its machine exists.
func (c *cloudOfTest) begin(t *testing.T, o Options) (*Running, target.Spec) {
	t.Helper()

	s, err := Open(soon(t), o)
	if err != nil {
		t.Fatal(err)
	}

	changes, err := s.Plan(soon(t))
	if err == nil {
		err = s.Apply(soon(t), changes)
	}

	if err != nil {
		t.Fatal(err)
	}

	return s, c.machine(t, s, 0)
}

// machine waits until the cloud has made its machine number n, from 0.
func (c *cloudOfTest) machine(t *testing.T, s *Running, n int) target.Spec {
	t.Helper()
	s.observe(t).Await(t, "a new machine", func(managerd.App) bool { return len(c.made.Since(0)) > n })
	return c.made.Since(0)[n]
}

func (s *Running) hasMachine(t *testing.T) {
	t.Helper()
	s.observe(t).Await(t, "the id of the machine", func(a managerd.App) bool {
		st, _ := a.Status("/vm")
		return st.MachineID != ""
	})
}

// A machine has the properties of its own target, not those of the others. Secrets are known to every request.
func TestTargetOfOneMachine(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)
	edit(t, filepath.Join(o.Source, "instances", "model.instances"),
		"name: vm;", "name: vm;\n\tdata.ec2.instance.type: t3.huge;")

	s, spec := c.begin(t, o)
	if spec.Properties["ec2.ami"] != "own" || spec.Properties["ec2.instance.type"] != "t3.huge" {
		t.Errorf("made with %q", spec.Properties)
	}

	s.hasMachine(t)
	list, err := s.Drifts(soon(t))
	if err != nil || len(list) > 0 || len(c.looks) != 1 || !maps.Equal(c.looks[0].Properties, spec.Properties) {
		t.Errorf("%+v, %v; compared with %+v", list, err, c.looks)
	}

	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

// What is being created is no orphan, nor is anything of another application.
func TestOrphansWhileCreating(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	s, spec := c.begin(t, o)
	other := spec.Key
	other.App = "another"

	old := spec.Key
	old.Scope = "/old"
	c.left = []target.Leftover{
		{Key: spec.Key, Kind: "volume", ID: "new"},
		{Key: other, Kind: "volume", ID: "other"},
		{Key: old, Kind: "volume", ID: "old"},
	}

	list, err := Orphans(soon(t), s)
	if err != nil || len(list) != 1 || list[0].ID != "old" {
		t.Errorf("%+v, %v", list, err)
	}

	close(c.answer)
	s.hasMachine(t)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	if list, err := Orphans(soon(t), s.Handle); err != nil || len(list) != 1 {
		t.Errorf("without a manager: %+v, %v", list, err)
	}
}

// A host that does not answer hides nothing that is elsewhere.
func TestOrphansWithASilentHost(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	f, err := Planned(soon(t), o, "Hello")
	if err != nil {
		t.Fatal(err)
	}

	key := target.Key{Domain: f.Domain, App: f.Name, Scope: "/old", Gen: 1}
	if _, err := c.Handler.Create(soon(t), fakeProperties(target.Spec{Key: key})); err != nil {
		t.Fatal(err)
	}

	c.left = []target.Leftover{{Key: key, Kind: "volume", ID: "old"}}
	c.silent = target.Unanswered{"a": errors.New("no route")}

	list, err := Orphans(soon(t), f)
	const want = "the host a could not be asked: no route"
	if len(list) != 2 || !errors.Is(err, api.ErrIncomplete) || !strings.Contains(err.Error(), want) {
		t.Errorf("%+v, %v", list, err)
	}
}

// A manager continues the creations of the one before at once, also while it opens.
func TestCreationContinues(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	s, _ := c.begin(t, o)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	close(c.answer)

	s, err := Open(soon(t), o)
	if err != nil {
		t.Fatal(err)
	}

	s.hasMachine(t)
	if st := s.Status().Instances[0]; st.State != lifecycle.Deploying {
		t.Errorf("%s is %s", st.Path, st.State)
	}

	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}
}

// No machine is forgotten in a cloud that its environment does not name any more.
func TestMovedTarget(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)

	s, _ := c.begin(t, o)
	s.hasMachine(t)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	changed := o
	changed.Target = map[string]string{
		"handler":             azure.Name,
		"fake.image":          "any",
		target.ManagerAddress: o.Target[target.ManagerAddress],
	}

	if _, err := Open(soon(t), changed); err == nil || !strings.Contains(err.Error(), "change the target back") {
		t.Errorf("the target may change: %v", err)
	}

	changed.Target = maps.Clone(o.Target)
	changed.Target["ec2.instance.type"] = "t3.medium"
	changed.Target["/vm ec2.instance.type"] = "t3.medium"

	s, err := Open(soon(t), changed)
	if err != nil {
		t.Fatal(err)
	}

	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}

	if left, err := c.Handler.List(t.Context(), fakeProperties(target.Spec{}).Properties, ""); err != nil ||
		len(left) > 0 {
		t.Errorf("left: %+v, %v", left, err)
	}
}

// A manager and the commands that need none read the secrets of a target.
func TestSecretsOfCloud(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)

	s, _ := c.begin(t, o)
	s.hasMachine(t)
	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

// The firewall of a machine stays as it was created, so a plan must not move its software to another port.
func TestChangedPortsOfAComponentRefuseThePlan(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)
	o.Target["/vm "+target.ConnectKey] = target.ConnectSSH
	c.setupFails.Store(true) // so nothing connects to its address
	file := filepath.Join(o.Source, "graph", "VM", "target.properties")
	edit(t, file, "handler = docker", "handler = docker\nmachine.ports = 8080:80")

	s, err := Open(soon(t), o)
	if err == nil {
		err = s.Update(soon(t), release.Wanted{}, func(Plan) error { return nil }, func(api.ApplyPart) {})
	}

	if err == nil {
		err = s.manager.Wait(soon(t), s.Name, func(a managerd.App) bool {
			st, _ := a.Status("/vm")
			return st.SetupFailed
		})
	}

	if err != nil {
		t.Fatal(err)
	}

	was := "8080:80"
	for _, tt := range []struct {
		ports   string
		refused bool
	}{{"8080:80", false}, {"9090:80", false}, {"9090:81", true}} {
		edit(t, file, was, tt.ports)
		was = tt.ports
		p, err := s.Plan(soon(t))
		if err != nil || strings.Contains(strings.Join(i18n.Strings(p.Blockers), "\n"),
			"ports of /vm cannot change") != tt.refused {
			t.Errorf("%s: %q, %v", tt.ports, p.Blockers, err)
		}
	}

	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}
