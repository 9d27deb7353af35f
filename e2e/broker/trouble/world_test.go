//go:build e2e && unix

// Package trouble_test tests whole applications with brokers that are killed, start late, or repeat messages.
package trouble_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/rabbittest"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

const app = "shops"

// world is a manager with an application: machines with shops, and two machines with a street each. A street imports
// every shop.
type world struct {
	*managerd.Manager
	*host
	events *feedtest.Log
}

// host is a target whose machines are real agents, which are goroutines here.
type host struct {
	t      *testing.T
	dir    string
	way    func(bus.Settings) bus.Opener
	work   sync.WaitGroup
	agents context.Context
	end    context.CancelFunc

	mu    sync.Mutex
	up    map[target.Key]bool
	runs  map[string]int             // how often a recipe ran, by operation and path
	knows map[string]map[string]bool // the shops in the last update of a street, by the path of the street
}

func newWorld(t *testing.T, s bus.Settings, way func(bus.Settings) bus.Opener, machines, shops int) *world {
	t.Helper()

	h := &host{
		t:     t,
		dir:   t.TempDir(),
		way:   way,
		up:    map[target.Key]bool{},
		runs:  map[string]int{},
		knows: map[string]map[string]bool{},
	}

	w := &world{host: h}
	h.agents, h.end = context.WithCancel(context.Background())

	targets, err := target.NewRegistry(h)
	if err != nil {
		t.Fatal(err)
	}

	w.Manager, err = managerd.Open(t.Context(), managerd.Config{
		Domain: rabbittest.Domain(t), Dir: filepath.Join(w.dir, "manager"), Bus: way(s), Broker: s, Targets: targets,
		CheckEvery: time.Second, Agent: func(string) map[string]string { return map[string]string{"heartbeat": "1s"} },
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		w.end()
		w.work.Wait()
		if err := w.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})

	w.events = feedtest.Record(t, func(ctx context.Context, take func(feed.Event) error) error {
		return w.Feed().Follow(ctx, w.Feed().First(), 0, take)
	})
	w.events.Expect("/") // machines may be lost while the broker is away

	loaded, err := w.Load(t.Context(), application(t, machines, shops), false)
	if err == nil {
		err = w.Manager.Create(t.Context(), app, loaded.ID, "")
	}

	if err != nil {
		t.Fatal(err)
	}

	return w
}

// application writes an application with two streets, and the given number of machines and shops on each machine.
func application(t *testing.T, machines, shops int) string {
	t.Helper()

	dir := t.TempDir()
	var roots strings.Builder
	for k := range 2 {
		fmt.Fprintf(&roots,
			"instance of VM {\n\tname: street%d;\n\n\tinstance of Street {\n\t\tname: street;\n\t}\n}\n\n", k)
	}

	for k := range machines {
		fmt.Fprintf(&roots, "instance of VM {\n\tname: vm%d;\n", k)
		for n := range shops {
			fmt.Fprintf(&roots, "\n\tinstance of Shop {\n\t\tname: shop%d;\n\t}\n", n)
		}
		roots.WriteString("}\n\n")
	}

	for name, text := range map[string]string{
		"descriptor/application.properties": "" +
			"name = Shops\nversion = 1.0\ndsl-id = roboconf-1.0\ngraph-entry-point = main.graph\ninstance-entry-point = model.instances\n",
		"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Shop, Street;\n}\n\nShop {\n" +
			"\tinstaller: logger;\n\texports: ip, port = 80;\n}\n\n" +
			"Street {\n\tinstaller: logger;\n\timports: Shop.* (optional);\n}\n",
		"graph/VM/target.properties": "id = shops\nname = of the story\nhandler = goroutine\n",
		"instances/model.instances":  roots.String(),
	} {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755),
			os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

func (h *host) Describe() target.Description                   { return target.Description{Handler: "goroutine"} }
func (h *host) Check(map[string]string) []target.Finding       { return nil }
func (h *host) Probe(context.Context, map[string]string) error { return nil }
func (h *host) Destroy(context.Context, target.Spec) error     { return nil } // the agents end with the test
func (h *host) machine(k target.Key, p target.Phase) target.Machine {
	return target.Machine{Key: k, ID: k.Name(60), Phase: p, Address: "127.0.0.1"}
}

func (h *host) Advance(context.Context, target.Spec, target.Machine) (bool, time.Duration, error) {
	return true, 0, nil
}

func (h *host) List(context.Context, map[string]string, string) ([]target.Machine, error) {
	return nil, nil
}

func (h *host) Observe(_ context.Context, s target.Spec) (target.Machine, error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.up[s.Key] {
		return h.machine(s.Key, target.Running), nil
	}

	return h.machine(s.Key, target.Absent), nil
}

func (h *host) Create(_ context.Context, s target.Spec) (target.Machine, error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.up[s.Key] {
		return h.machine(s.Key, target.Running), nil
	}

	d, err := userdata.Parse(s.UserData, nil)
	if err != nil {
		return target.Machine{}, err
	}

	h.up[s.Key] = true

	h.work.Go(func() {
		err := agentd.Run(h.agents, agentd.Config{
			Domain:    d.Domain,
			App:       d.App,
			Scope:     d.Scope,
			Address:   "127.0.0.1",
			Dir:       filepath.Join(h.dir, s.Key.Name(40)),
			Bus:       h.way(d.Broker),
			NoSync:    true,
			Environ:   []string{},
			Heartbeat: time.Second,
			Any:       mock.New("any", mock.Options{Ran: h.ran}),
		})
		if err != nil {
			h.t.Error(err)
		}
	})

	return h.machine(s.Key, target.Running), nil
}

// ran records a run of a recipe.
func (h *host) ran(c *plugin.Call) {
	what := c.Op.String() + " " + c.View.Path
	if c.Change != nil {
		what += " about " + c.Change.Path + " " + c.Change.Status.String()
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	h.runs[what]++

	if c.View.Component == "Street" {
		known := map[string]bool{}
		for _, prefix := range c.View.Imports {
			for _, i := range prefix.From {
				known[i.Path] = true
			}
		}
		h.knows[c.View.Path] = known
	}
}

func (w *world) do(op manager.Op) {
	w.t.Helper()
	if _, err := w.Do(w.t.Context(), app, op); err != nil {
		w.t.Fatal(err)
	}
}

// waitRuns waits for a condition on machines and runs of recipes.
func (w *world) waitRuns(what string, holds func() bool) {
	w.t.Helper()

	w.events.Until(w.t, 0, what, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()

		if !holds() {
			return fmt.Errorf("%d machines, %d different recipes ran", len(w.up), len(w.runs))
		}

		return nil
	})
}

// reach waits until every instance below a path is in a state.
func (w *world) reach(state lifecycle.State, below string) {
	w.t.Helper()

	w.events.Until(w.t, 0, fmt.Sprintf("everything below %s to be %s", below, state), func() error {
		a, _ := w.App(app)
		for _, s := range a.Statuses {
			if strings.HasPrefix(s.Path, below) && s.State != state {
				return fmt.Errorf("%s is %s", s.Path, s.State)
			}
		}
		return nil
	})
}

// agree waits until both streets know exactly the expected number of shops.
func (w *world) agree(shops int) {
	w.t.Helper()

	w.waitRuns(fmt.Sprintf("every street knows %d shops", shops), func() bool {
		for _, known := range w.knows {
			if len(known) != shops {
				return false
			}
		}
		return len(w.knows) == 2
	})
}

// once checks that every recipe ran once, except for those in but, which may run as often as it says.
func (w *world) once(but map[string]int) {
	w.t.Helper()

	w.mu.Lock()
	defer w.mu.Unlock()

	twice := 0
	for what, n := range w.runs {
		if n <= max(1, but[what]) {
			continue
		}

		twice++
		if twice <= 10 {
			w.t.Errorf("%s ran %d times", what, n)
		}
	}

	if twice > 0 {
		w.t.Errorf("%d recipes ran too often", twice)
	}
}
