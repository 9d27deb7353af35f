//go:build e2e

package deployment_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/simulator/player"
)

// lifetime limits how long a deployment of a test is open.
const lifetime = 10 * time.Minute

var (
	testCtx = deploymenttest.Context
	edit    = deploymenttest.Edit
)

// story is a deployment with real agents. What is left of it is removed at the end of the test.
type story struct {
	*deployment.Running
	options  deployment.Options
	events   *deploymenttest.Observer // since the last open
	dir      string                   // has the folder of the deployment and the logs
	recipes  fixture.Recorder         // see recounted
	isOpen   bool
	logsKept bool
	expected []string // paths whose failures the test causes
}

// newStory prepares the deployment of an application on processes. The test may change the options before it opens it.
func newStory(t testing.TB, source string) *story {
	t.Helper()

	s := &story{dir: t.TempDir()}
	log, err := os.Create(s.logFile())
	if err != nil {
		t.Fatal(err)
	}

	s.options = deployment.Options{
		Platforms: platforms(), Brokers: drivers.All(), Durations: player.Durations,
		Root: filepath.Join(s.dir, "sites"), Source: source, Machines: process.Kind,
		Agent: []string{e2e.Program(t, "roboconf-agent")}, Log: slog.New(slog.NewTextHandler(log, nil)),
	}

	t.Cleanup(func() {
		defer log.Close()
		s.remove(t)
	})

	return s
}

func (s *story) logFile() string { return filepath.Join(s.dir, "manager.log") }

// keepLogs keeps the logs of a failed test, once.
func (s *story) keepLogs(t testing.TB) {
	t.Helper()
	if t.Failed() && !s.logsKept {
		s.logsKept = true
		testenv.KeepLogs(t, s.dir)
	}
}

// remove removes what a test has left, without recipes.
func (s *story) remove(t testing.TB) {
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()

	left, _ := hostAt(s.options.Root).List() // a folder that cannot be read cannot be removed
	s.keepLogs(t)

	if s.isOpen {
		_ = s.Leave(ctx) // its context has ended
	}

	for _, f := range left {
		if _, err := hostAt(s.options.Root).Down(ctx, f.Reference(), s.options.Log, func(api.Report) {}); err != nil {
			t.Errorf("remove the deployment: %v", err)
		}
	}
}

// eachBroker runs a test with the embedded broker and with RabbitMQ.
func eachBroker(t *testing.T, test func(t *testing.T, broker brokers.Choice)) {
	for _, broker := range []brokers.Choice{brokers.Embedded, brokers.RabbitMQ} {
		t.Run(string(broker), func(t *testing.T) {
			t.Parallel()
			if broker == brokers.RabbitMQ {
				e2e.RabbitMQ.Require(t)
			}
			test(t, broker)
		})
	}
}

// start starts the broker and the manager, and records their events.
func (s *story) start(t testing.TB) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), lifetime)
	t.Cleanup(cancel)

	opened, err := (server.Program{Version: "test"}).Open(ctx, s.options)
	if err != nil {
		t.Fatal(err)
	}

	s.Running = opened
	s.isOpen = true
	s.events = deploymenttest.Observe(t, s.Manager(), s.Name)
	s.events.Expect(s.expected...)
}

// apply requests what the files of the application say.
func (s *story) apply(t testing.TB) {
	t.Helper()

	c, err := s.Plan(testCtx(t))
	if err == nil {
		err = s.Apply(testCtx(t), c)
	}

	if err != nil {
		t.Fatal(err)
	}
}

// open is start and apply.
func (s *story) open(t testing.TB) {
	t.Helper()
	s.start(t)
	s.apply(t)
}

// up is open, and waits until everything is started.
func (s *story) up(t testing.TB) {
	t.Helper()
	s.open(t)
	s.started(t)
}

func (s *story) started(t testing.TB) {
	t.Helper()
	s.events.Call(t, "everything to start", s.Started)
}

// leave ends the manager, but not the machines.
func (s *story) leave(t testing.TB) {
	t.Helper()
	s.isOpen = false
	if err := s.Leave(testCtx(t)); err != nil {
		t.Fatal(err)
	}
}

// down undeploys everything and removes the deployment.
func (s *story) down(t testing.TB) {
	t.Helper()
	s.keepLogs(t)
	s.isOpen = false
	if err := s.Down(testCtx(t), time.Minute, func(r api.Report) { s.options.Log.Info(r.Text.String()) }); err != nil {
		t.Error(err)
	}
}

// expect allows failures of instances and of those below them, also after another open.
func (s *story) expect(paths ...string) {
	s.expected = append(s.expected, paths...)
	s.events.Expect(paths...)
}

func (s *story) do(t testing.TB, op manager.Op) {
	t.Helper()
	if err := s.Do(testCtx(t), op); err != nil {
		t.Fatalf("%T: %v", op, err)
	}
}

// broken injects the fault of a line of a scenario.
func (s *story) broken(t testing.TB, line string) {
	t.Helper()

	f, err := fault.Read(line)
	if err == nil {
		err = s.Break(testCtx(t), f)
	}

	if err != nil {
		t.Fatal(err)
	}
}

// reach waits until instances are in a state. Without paths, it waits for all instances.
func (s *story) reach(t testing.TB, state lifecycle.State, paths ...string) {
	t.Helper()
	s.events.Reach(t, state, paths...)
}
