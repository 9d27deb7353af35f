//go:build e2e

package deployment_test

import (
	"bufio"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// begins starts the lamp with real agents, whose recipes only tell, and waits until nothing more runs.
func begins(t *testing.T) *story {
	t.Helper()
	s := recounted(t, "lamp", "")
	s.open(t)
	s.reach(t, lifecycle.DeployedStarted)
	s.awaitGuestBooks(t, "2")
	return s
}

// agentsOf gives the processes of the machines, by the names of their folders.
func agentsOf(t *testing.T, f deployment.Handle) map[string]string {
	t.Helper()

	all := map[string]string{}
	files, _ := filepath.Glob(filepath.Join(f.MachinesDir(), "*", "run.json"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all[filepath.Base(filepath.Dir(file))] = string(text)
	}

	if len(all) == 0 {
		t.Fatal("there are no machines")
	}

	return all
}

// pidOf is the process of the agent in the folder of a machine.
func pidOf(t *testing.T, f deployment.Handle, name string) int {
	t.Helper()

	var run struct{ Pid int }
	text := agentsOf(t, f)[name]
	if err := json.Unmarshal([]byte(text), &run); err != nil || run.Pid <= 1 {
		t.Fatalf("the agent of %s: %s, %v", name, text, err)
	}

	return run.Pid
}

// same holds that a switch of brokers changed nothing but the broker: no agent started again, no recipe ran, no
// instance moved.
func (s *story) same(t *testing.T, agents map[string]string, ran int) {
	t.Helper()

	for path, now := range agentsOf(t, s.Handle) {
		if agents[path] != now {
			t.Errorf("the agent of %s was started again: %s, before %s", path, now, agents[path])
		}
	}

	if list := s.recipes.Runs(); len(list) != ran {
		t.Errorf("recipes ran: %v", list[ran:])
	}

	if st := s.Status(); slices.ContainsFunc(st.Instances,
		func(i api.Instance) bool { return i.State != lifecycle.DeployedStarted }) {
		t.Errorf("not everything is started; %s", deploymenttest.States(s.Statuses()))
	}
}

// switched waits for the end of a switch of brokers. Open may return before it, because agents that have lost their
// broker pause for up to half a minute between their attempts.
func (s *story) switched(t *testing.T) {
	t.Helper()
	s.events.Await(t, "the end of the switch", func(managerd.App) bool { return s.Current().Next == nil })
}

// works holds that messages go round: the database stops and starts, those who need it follow.
func (s *story) works(t *testing.T) {
	t.Helper()
	s.do(t, manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})
	s.reach(t, lifecycle.Unresolved, "/app1/tomcat/guestbook", "/app2/tomcat/guestbook")
	s.do(t, manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStarted})
	s.reach(t, lifecycle.DeployedStarted)
	s.awaitGuestBooks(t, "2")
}

// killed runs an up that goes to RabbitMQ in a process of its own, and kills that when it says something.
func killed(t *testing.T, o deployment.Options, when string) {
	t.Helper()

	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	options, err := json.Marshal(struct {
		Root, Source, Broker string
		Agent                []string
	}{o.Root, o.Source, string(brokers.RabbitMQ), o.Agent})
	if err != nil {
		t.Fatal(err)
	}

	up := exec.CommandContext(testCtx(t), self, switcher, string(options))
	out, err := up.StdoutPipe()
	up.Stderr = up.Stdout
	if err == nil {
		_, err = up.StdinPipe() // Wait closes it
	}
	if err == nil {
		err = up.Start()
	}

	if err != nil {
		t.Fatal(err)
	}

	var lines wait.Log[string]
	go func() {
		for scanner := bufio.NewScanner(out); scanner.Scan(); {
			lines.Add(scanner.Text())
		}
		lines.End(errors.New("the up has exited"))
	}()

	defer func() {
		if err := up.Process.Kill(); err != nil {
			t.Errorf("kill the up: %v", err)
		}
		_ = up.Wait() // it reports the kill
	}()

	lines.For(t, 0, strconv.Quote(when), func(line string) bool { return strings.Contains(line, when) })
}

// MS-90: an up that is killed while it goes to another broker. Before an agent knows of it, nothing has happened; after
// that the next up ends it.
func TestStoryOfASwitchThatIsKilled(t *testing.T) {
	t.Parallel()
	e2e.RabbitMQ.Require(t)
	s := begins(t)
	agents := agentsOf(t, s.Handle)
	ran := len(s.recipes.Runs())
	s.leave(t)
	killed(t, s.options, "starting RabbitMQ")
	s.open(t)
	s.reach(t, lifecycle.DeployedStarted)
	s.same(t, agents, ran)
	if f := s.Current(); f.Broker != brokers.Embedded || f.Next != nil {
		t.Errorf("it uses %s, then %v", f.Broker, f.Next)
	}
	s.leave(t)

	thaw := freeze(t, s.Handle, "app1") // it cannot follow: the others have gone when the up dies
	killed(t, s.options, "agents are connected to the new broker")
	thaw()
	s.open(t)
	s.switched(t)
	s.reach(t, lifecycle.DeployedStarted)
	s.same(t, agents, ran)
	if f := s.Current(); f.Broker != brokers.RabbitMQ || f.Next != nil {
		t.Errorf("it uses %s, then %v", f.Broker, f.Next)
	}
	if _, err := os.Stat(filepath.Join(s.Dir, "broker")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the embedded broker left its data: %v", err)
	}
	s.works(t)

	ran = len(s.recipes.Runs())
	if err := s.Brokers().Switch(testCtx(t), brokers.Embedded, func(i18n.Text) {}); err != nil {
		t.Fatal(err)
	}
	s.switched(t)
	s.same(t, agents, ran)
	s.works(t)
	s.down(t)
}

// freeze stops the agent of a machine without ending it.
func freeze(t *testing.T, f deployment.Handle, machine string) (thaw func()) {
	t.Helper()

	for name := range agentsOf(t, f) {
		if !strings.Contains(name, machine) {
			continue
		}

		pid := pidOf(t, f, name)
		if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}

		thaw = func() { _ = syscall.Kill(pid, syscall.SIGCONT) }
		t.Cleanup(thaw) // whatever happens

		return thaw
	}

	t.Fatalf("there is no machine like %s", machine)
	return nil
}
