//go:build e2e

package deployment_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// messaging.md 19.4: an agent is killed when it has taken a request from the broker, and has done nothing of it yet.
// The next process does it, once. The recipe that ran is told as interrupted, and runs again when somebody asks.
func TestStoryOfAKilledAgent(t *testing.T) {
	t.Parallel()
	eachBroker(t, killedAgent)
}

func killedAgent(t *testing.T, broker brokers.Choice) {
	s := recounted(t, "hello", broker)
	edit(t, filepath.Join(s.options.Source, "instances", "model.instances"), "\tinstance of Server",
		"\tinstance of Server {\n\t\tname: other;\n\t}\n\n\tinstance of Server")
	dir := t.TempDir()
	slow := filepath.Join(s.options.Source, "graph", "Server", "scripts", "deploy.sh")
	text, err := os.ReadFile(slow)
	if err == nil {
		text = append(text,
			"[ $ROBOCONF_INSTANCE_PATH = /vm/other ] || until [ -e '"+dir+"/go' ]; do sleep 0.05; done\n"...)
		err = os.WriteFile(slow, text, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.open(t)
	s.reach(t, lifecycle.DeployedStarted, "/vm", "/vm/other")
	s.awaitRuns(t, "the recipe that hangs", func(list []fixture.Recipe) bool {
		return len(find(list, "deploy", "/vm/server")) > 0
	})
	// it waits behind the recipe that hangs
	s.do(t, manager.Request{Path: "/vm/other", State: lifecycle.DeployedStopped})
	s.journalled(t, regexp.MustCompile(`instance\.request.{0,300}/vm/other.{0,100}DEPLOYED_STOPPED`))
	s.expect("/vm")
	kill(t, s.Handle)

	s.reach(t, lifecycle.DeployedStopped, "/vm/other")
	s.reach(t, lifecycle.NotDeployed, "/vm/server")
	app, _ := s.Manager().App(s.Name)
	if st, _ := app.Status("/vm/server"); st.Failure == nil {
		t.Errorf("nobody hears that its recipe was interrupted: it is %s", st.State)
	}
	if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.do(t, manager.Request{Path: "/vm/server", State: lifecycle.DeployedStarted})
	s.reach(t, lifecycle.DeployedStarted, "/vm/server")
	list := s.recipes.Runs()
	for what, n := range map[string]int{"deploy": 1, "start": 1, "stop": 1} {
		if ran := find(list, what, "/vm/other"); len(ran) != n {
			t.Errorf("%s of /vm/other ran %d times, want %d", what, len(ran), n)
		}
	}
	if n := len(find(list, "deploy", "/vm/server")); n != 2 {
		t.Errorf("deploy of /vm/server ran %d times, want that which was interrupted and one more", n)
	}
	s.down(t)
}

// journalled waits until the journal of an agent has something.
func (s *story) journalled(t *testing.T, what *regexp.Regexp) {
	t.Helper()
	s.events.Await(t, "a journal with "+what.String(), func(managerd.App) bool {
		files, _ := filepath.Glob(filepath.Join(s.MachinesDir(), "*", "data", "journal", "*"))
		return slices.ContainsFunc(files, func(file string) bool {
			text, _ := os.ReadFile(file)
			return what.Match(text)
		})
	})
}

// kill ends the agents of all machines without a word.
func kill(t *testing.T, f deployment.Handle) {
	t.Helper()
	for name := range agentsOf(t, f) {
		if err := syscall.Kill(pidOf(t, f, name), syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
			t.Fatal(err)
		}
	}
}
