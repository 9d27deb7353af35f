//go:build e2e

package agent

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Twenty services, one of which floods its output, outlive a killed agent. One crashes and returns. A reset ends all.
func TestServices(t *testing.T) {
	t.Parallel()
	b := newBoss(t)
	dir := b.folder(nil)
	pids := filepath.Join(dir, "pids")
	t.Cleanup(func() {
		for _, line := range lines(t, pids) {
			if pid, _ := strconv.Atoi(line); t.Failed() && pid > 1 {
				_ = syscall.Kill(-pid, syscall.SIGKILL) // it may have ended
			}
		}
	})
	first := b.start(dir)
	b.wait("a heartbeat", 0, isBeat)
	policy := model.ServicePolicy
	policy.Run = fmt.Sprintf(`echo $$ >>%s; trap 'rm up; echo out of luck; exit 3' USR1; : >up
[ $ROBOCONF_INSTANCE_NAME != s1 ] || yes 'a line of a flood' | head -c 100000000
sleep 999 & wait`, pids)
	policy.Ready = model.Ready{Kind: model.ReadyExec, Arg: "test -e up"}
	m := world()
	m.Graph = m.Graph.WithPolicies(map[string]model.Policy{"Server": policy})
	m.Root.Children = nil
	for k := range 20 {
		m.Root.Children = append(m.Root.Children, &model.Instance{Name: fmt.Sprint("s", k), Component: "Server"})
	}
	b.send(m)
	changed := func(path string, from wait.Revision, is func(*message.InstanceChanged) bool) wait.Revision {
		t.Helper()
		_, at := b.wait("a change of "+path, from, func(m *message.Envelope) bool {
			c, ok := m.Body.(*message.InstanceChanged)
			return ok && c.Path == path && is(c)
		})
		return at
	}
	started := func(c *message.InstanceChanged) bool { return c.Status == lifecycle.DeployedStarted }
	for _, i := range m.Root.Children {
		recipe := []message.File{inline("recipe.properties", "run = as in the model")}
		b.send(&message.InstanceRequest{Path: "/vm/" + i.Name, Status: lifecycle.DeployedStarted, Files: recipe})
		changed("/vm/"+i.Name, 0, started)
	}
	b.wait("a note about the flood", 0, func(m *message.Envelope) bool {
		out, ok := m.Body.(*message.RecipeOutput)
		return ok && out.Service && strings.Contains(out.Text, "bytes left out")
	})
	memory := resident(t, first.cmd.Process.Pid)
	t.Logf("%d KiB of memory", memory)
	if memory > 16<<10 {
		t.Errorf("it takes %d KiB of memory", memory)
	}

	before := lines(t, pids)
	from := b.got.Revision()
	first.end(syscall.SIGKILL)
	second := b.start(dir)
	changed("/vm/s19", from, started)
	pid, _ := strconv.Atoi(before[0])
	if err := syscall.Kill(pid, syscall.SIGUSR1); err != nil {
		t.Fatal(err)
	}
	from = changed("/vm/s0", from, func(c *message.InstanceChanged) bool {
		return c.Problem != nil && c.Problem.Operation == lifecycle.Crashed && c.Problem.Cause.Output == "out of luck"
	})
	changed("/vm/s0", from, started)
	runs := func(pid string) bool {
		command, _ := os.ReadFile("/proc/" + pid + "/cmdline") // empty for a zombie too
		return len(command) > 0
	}
	after := lines(t, pids)
	if alive := slices.DeleteFunc(slices.Clone(after), func(p string) bool { return !runs(p) }); len(after) != 21 ||
		!slices.Equal(alive, after[1:]) {
		t.Errorf("of the processes %v, these run: %v", after, alive)
	}

	b.send(&message.AgentReset{})
	if code := second.code(); code != 0 || slices.ContainsFunc(after, runs) {
		t.Errorf("exit code %d, or a service is left\n%s", code, &second.err)
	}
}
