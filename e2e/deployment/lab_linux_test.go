//go:build e2e

package deployment_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/simulator/simulatortest"
)

// fixed is a port of this host that a sample publishes.
var fixed = regexp.MustCompile(`(machine\.ports: )[\d-]+:`)

// startLab starts a sample in containers, in which its recipes really run. What it publishes is published on free
// ports.
func startLab(t *testing.T, name string, more ...func(*deployment.Options)) *story {
	t.Helper()

	s := newStory(t, deploymenttest.Sample(t, name))
	o := &s.options
	files, _ := filepath.Glob(filepath.Join(o.Source, "instances", "*.instances")) // the pattern is well formed
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(file, fixed.ReplaceAll(text, []byte("${1}0:")), 0o600)
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	if name == "hello" { // it publishes nothing
		edit(t, files[0], "name: vm;", "name: vm;\n\tdata.docker.ports: 0:8000;")
	}

	o.Machines = container.Kind
	o.Progress = func(text i18n.Text) { o.Log.Info(text.String()) }

	for _, change := range more {
		change(o)
	}

	s.open(t)

	// A whole sample takes minutes on a busy host, so each instance has its own limit.
	for _, st := range s.Statuses() {
		s.reach(t, lifecycle.DeployedStarted, st.Path)
	}

	s.started(t)
	if o.Machines == container.Kind && s.Engine == "" {
		t.Error("the record does not say which engine has the machines")
	}

	return s
}

// url is where this host reaches the port that a machine publishes; for a host, its own address.
func (s *story) url(t *testing.T, machine string) string {
	t.Helper()

	if s.Machines == ssh.Kind || s.Machines == cloud.Kind {
		app, _ := s.Manager().App(s.Name)
		st, _ := app.Status(machine)
		return "http://" + st.Address
	}

	ports, err := deployment.Published(testCtx(t), s.Handle)
	at, _, published := strings.Cut(ports[machine], "->")
	if err != nil || !published {
		t.Fatalf("%s publishes nothing: %v, %v", machine, ports, err)
	}

	return "http://" + at
}

// checked runs the check of a sample until it is content: some need a moment after their start.
func (s *story) checked(t *testing.T, machines ...string) {
	t.Helper()
	var urls []string
	for _, m := range machines {
		urls = append(urls, s.url(t, m))
	}
	s.check(t, urls...)
}

// check is checked with any arguments.
func (s *story) check(t *testing.T, args ...string) {
	t.Helper()

	e2e.Curl.Require(t)
	args = append([]string{filepath.Join(s.Source, "check.sh")}, args...)
	if _, err := os.Stat(args[0]); errors.Is(err, os.ErrNotExist) {
		args = []string{"-c", `curl --silent --show-error --fail "$0"`, args[1]}
	}

	s.events.Until(t, 0, "the check of the sample to pass", func() error {
		check := exec.CommandContext(testCtx(t), "bash", args...)
		check.WaitDelay = time.Second
		if said, err := check.CombinedOutput(); err != nil {
			return fmt.Errorf("%v: %w\n%s", args, err, said)
		}

		return nil
	})
}

// gone takes a lab down and holds that nothing of it is left.
func (s *story) gone(t *testing.T) {
	t.Helper()

	s.down(t)

	engine, err := docker.Connect(t.Context(), container.Engines(s.ForPlatform()), "")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	if left, err := engine.ListLeftovers(t.Context(), s.Domain); err != nil || len(left) > 0 {
		t.Errorf("%q is left: %v", left, err)
	}

	if left, err := os.ReadDir(s.options.Root); err != nil || len(left) > 0 {
		t.Errorf("files are left: %v, %v", left, err)
	}
}

// Each sample starts in containers, in the order that the simulation foretells, does its work, leaves nothing.
func TestLabOfEachSample(t *testing.T) {
	t.Parallel()

	e2e.Docker.Require(t)

	for _, sample := range []struct {
		name     string
		machines []string // whose ports its check asks
	}{
		{"hello", []string{"/vm"}},
		{"iot", []string{"/hub"}},
		{"openpaas", []string{"/front"}},
		{"replicas", []string{"/first", "/more1", "/more2"}},
		{"stream", []string{"/head"}},
	} {
		t.Run(sample.name, func(t *testing.T) {
			t.Parallel()
			s := startLab(t, sample.name)
			s.asForetold(t, sample.name)
			s.checked(t, sample.machines...)
			s.gone(t)
		})
	}
}

// asForetold holds the moves of the start against the simulation.
func (s *story) asForetold(t *testing.T, sample string) {
	t.Helper()
	moves := simulatortest.Moves(t, s.events)
	simulatortest.Simulate(t, sample, simulatortest.Start).Check(t, moves)
}

// slowPages makes the guest book wait, so that visitors always have requests open without using up the processors.
func slowPages(t *testing.T, o *deployment.Options) {
	edit(t, filepath.Join(o.Source, "graph/GuestBook/files/guestbook/index.jsp"),
		"\tClass.forName", "\tThread.sleep(50);\n\tClass.forName")
}

// The lamp serves while a Tomcat more comes, while another one dies and comes back, while a third one cannot be
// reached.
func TestLabOfLamp(t *testing.T) {
	t.Parallel()
	e2e.Docker.Require(t)
	s := startLab(t, "lamp", func(o *deployment.Options) { slowPages(t, o) })
	s.asForetold(t, "lamp")
	s.checked(t, "/front")
	v := s.visit(t, patient)
	v.meets(t, "/app1")

	edit(t, filepath.Join(s.Source, "instances", "main.instances"), "count: 2;", "count: 3;")
	s.apply(t)
	s.started(t)
	v.meets(t, "/app3")

	// From the moment of the kill, no new request may fail or wait for the dead machine.
	s.expect("/app1")
	v.forgive("/app1", func() { s.broken(t, "kill /app1") })
	late := s.visit(t, impatient)
	late.meets(t, "/app2")
	s.reach(t, lifecycle.Problem, "/app1")
	late.meets(t, "/app2")
	late.misses(t, "/app1")
	late.leave(t)
	s.broken(t, "heal /app1")
	s.started(t)
	v.meets(t, "/app1")

	// Cut off from the broker, its Tomcat still answers the balancer: only the withdrawal of its exports takes it out
	// (LC-95, on-lost).
	s.expect("/app2")
	s.broken(t, "partition /app2")
	s.reach(t, lifecycle.Problem, "/app2")
	v.misses(t, "/app2")
	s.broken(t, "heal /app2")
	s.started(t)
	v.meets(t, "/app2")

	v.leave(t)
	s.gone(t)
}
