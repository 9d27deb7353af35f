package deployment

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/platform/process"
)

// recorded stores a deployment that has no machines.
func recorded(t *testing.T, root, name, source string) Record {
	t.Helper()

	f := Record{Dir: filepath.Join(root, folderName(source)), Application: Application{Name: name, Source: source}}
	f.Stored = Stored{Application: f.Application, Domain: domainOf(root, source), Machines: process.Kind}
	f.Broker = brokers.Embedded

	if err := errors.Join(os.MkdirAll(f.Dir, 0o700), Handle{Record: f}.save()); err != nil {
		t.Fatal(err)
	}

	return f
}

func down(t *testing.T, root, reference string) error {
	_, err := Host{Platforms: testPlatforms(), Root: root, Brokers: drivers.All()}.Down(
		soon(t), reference, slog.New(slog.DiscardHandler), func(r api.Report) { t.Log(r.Text) })
	return err
}

func TestDamagedDeploymentIsNamedAndSkipped(t *testing.T) {
	t.Parallel()

	for _, content := range []string{"", "{}", "null", `{"name": 5}`, "\x00\x00", "missing"} {
		root := t.TempDir()
		good := recorded(t, root, "Good", "/apps/good")

		bad := recorded(t, root, "Bad", "/apps/bad")
		err := os.WriteFile(bad.path(recordFile), []byte(content), 0o600)
		if content == "missing" {
			err = os.Remove(bad.path(recordFile))
		}

		if err != nil {
			t.Fatal(err)
		}

		if list, err := (Host{Platforms: testPlatforms(), Root: root}).List(); len(list) != 1 || err == nil ||
			!strings.Contains(err.Error(), "/apps/bad is damaged") {
			t.Errorf("%q: the list is %v, %v", content, list, err)
		}

		if f, err := (Host{Platforms: testPlatforms(), Root: root}).Find("Good"); err != nil || f.Dir != good.Dir {
			t.Errorf("%q: the healthy one: %v", content, err)
		}

		if _, err := (Host{Platforms: testPlatforms(), Root: root}).Find("Bad"); !errors.As(err, new(*Damaged)) {
			t.Errorf("%q: the damaged one: %v", content, err)
		}

		if f, err := (Host{Platforms: testPlatforms(), Root: root}).Identify("Bad"); err != nil ||
			f.Source != bad.Source {
			t.Errorf("%q: it is identified as %+v, %v", content, f, err)
		}

		if err := errors.Join(down(t, root, "Good"), down(t, root, "Bad")); err != nil {
			t.Errorf("%q: %v", content, err)
		}

		if left, _ := os.ReadDir(root); len(left) != 0 {
			t.Errorf("%q: left: %v", content, left)
		}
	}
}

func TestDownLeavesADeploymentOfANewerVersion(t *testing.T) {
	t.Parallel()

	root := t.TempDir()
	f := recorded(t, root, "Shop", "/apps/shop")
	if err := os.WriteFile(f.path(recordFile), []byte(`{"format": 99}`), 0o600); err != nil {
		t.Fatal(err)
	}

	if err := down(t, root, f.Source); err == nil ||
		!strings.Contains(err.Error(), "newer roboconf") || isMissing(f.Dir) {
		t.Errorf("down ends with %v", err)
	}
}

func TestDamageDoesNotEndAProtection(t *testing.T) {
	t.Parallel()

	root := t.TempDir()
	f := recorded(t, root, "Shop", "/apps/shop")
	for _, name := range []string{recordFile, recordCopyFile, protectedFile} {
		if err := os.WriteFile(f.path(name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if err := down(t, root, f.Source); err == nil || !strings.Contains(err.Error(), "it is protected") {
		t.Errorf("down ends with %v", err)
	}
}

func TestDownEndsAgentsWhoseRecordsAreEmpty(t *testing.T) {
	t.Parallel()

	o := ground(t, "hello")
	f := unmanaged(t, o)

	dir, _ := onlyMachine(t, f)
	text, err := os.ReadFile(filepath.Join(dir, "run.json"))
	pid := 0
	if _, unread := fmt.Sscanf(string(text), `{"pid":%d`, &pid); err != nil || unread != nil {
		t.Fatal(err, unread)
	}

	for _, file := range []string{f.path(recordFile), f.path(recordCopyFile), filepath.Join(dir, "machine.json")} {
		if err := os.Truncate(file, 0); err != nil {
			t.Fatal(err)
		}
	}

	if err := down(t, o.Root, o.Source); err != nil || !isMissing(f.Dir) {
		t.Errorf("down ends with %v", err)
	}

	if agent, err := os.FindProcess(pid); err == nil && agent.Signal(syscall.Signal(0)) == nil {
		t.Errorf("the agent %d still runs", pid)
	}
}

func TestDownOfAWrongFolder(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	source := deploymenttest.Sample(t, "hello")
	recorded(t, root, "Hello", source)
	expect := func(want error, names ...string) {
		t.Helper()
		for _, reference := range names {
			err := down(t, root, reference)
			if !errors.Is(err, want) ||
				(want == api.ErrMistaken && !strings.Contains(err.Error(), "roboconf down "+source)) {
				t.Errorf("down %s: %v; want %v", reference, err, want)
			}
		}
	}
	second := deploymenttest.Sample(t, "hello")
	expect(api.ErrMistaken, second, filepath.Join(source, "graph"), filepath.Dir(source), "/elsewhere/hello", "Helo")
	expect(api.ErrNoDeployment, deploymenttest.Sample(t, "lamp"), "Shop", source+"@staging")

	recorded(t, root, "Hello", second)
	recorded(t, root, "Hello2", "/apps/hello2")
	expect(nil, second, "Hello2")
	expect(api.ErrNoDeployment, second, "Hello2") // these are really gone

	if err := os.Rename(source, source+"-new"); err != nil {
		t.Fatal(err)
	}
	expect(api.ErrMistaken, source+"-new")
	expect(nil, source)
	expect(api.ErrNoDeployment, source+"-new", source)
}

func TestDownWithAWrongEnvironment(t *testing.T) {
	t.Parallel()

	root := t.TempDir()
	source := deploymenttest.Sample(t, "hello")
	f := Record{Dir: filepath.Join(root, folderName(In(source, "staging")))}
	f.Application = Application{Name: "Hello", Source: source}
	f.Stored = Stored{
		Application: f.Application, Domain: domainOf(root, In(source, "staging")), Environment: "staging",
		Machines: process.Kind, State: brokers.State{Broker: brokers.Embedded},
	}

	if err := errors.Join(os.MkdirAll(f.Dir, 0o700), Handle{Record: f}.save()); err != nil {
		t.Fatal(err)
	}

	for reference, want := range map[string]error{
		"Hello": api.ErrMistaken, source: api.ErrMistaken, "Hello@stagin": api.ErrMistaken,
		"Hello@prod": api.ErrNoDeployment, "Shop": api.ErrNoDeployment,
	} {
		if err := down(t, root, reference); !errors.Is(err, want) {
			t.Errorf("down %s: %v; want %v", reference, err, want)
		}
	}

	recorded(t, root, "Hello", source)

	first := down(t, root, source)
	second := down(t, root, source)
	if first != nil ||
		!errors.Is(second, api.ErrNoDeployment) {
		t.Errorf("down of the lab: %v, then %v", first, second)
	}
}
