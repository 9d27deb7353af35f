//go:build e2e

package embedded_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// With systemd, an agent that ended and one whose host restarted are started again without a manager. What recipes
// started goes on when the agent ends.
func TestAgentIsAService(t *testing.T) {
	t.Parallel()
	hosts := hosttest.Start(t, 1, "systemd", "sudo")
	run := func(command string) string { return strings.TrimSpace(hosts.Run(t, hosts.Addresses[0], command)) }
	run("useradd -m admin && cp -r .ssh /home/admin && chown -R admin /home/admin/.ssh && echo 'admin ALL=(ALL) " +
		"NOPASSWD: ALL' >/etc/sudoers.d/admin")
	properties := hosts.Target(1)
	properties["scp.user"] = "admin"
	properties["embedded.agent"] = targettest.AgentScript(t)
	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: properties, UserData: "x"}
	h := ssh.New()
	defer h.Close()
	m, err := target.Converge(t.Context(), h, spec, target.Up, target.Options{})
	if err != nil {
		t.Fatal(err)
	}
	spec.ID = m.ID

	if after := run("systemctl show -p After roboconf-agent"); !strings.Contains(after, "network-online.target") {
		t.Errorf("the agent does not wait for the network: %s", after)
	}
	const pid = "cat /root/.roboconf/machine/pid"
	first := run(pid)
	var child string // as a recipe would start it
	wait.Until(t, "a process that the agent has started", func() error {
		child = run("pgrep -x -P " + first + " sleep")
		if child == "" {
			seen := run("ps -ef; cat /root/.roboconf/machine/agent.log; journalctl -u roboconf-agent")
			return fmt.Errorf("the agent was %q:\n%s", first, seen)
		}
		return nil
	})
	run("kill -9 " + first)
	runs := func() bool { // it only looks
		m, err := h.Observe(t.Context(), spec)
		return err == nil && m.Phase == target.Running
	}
	wait.True(t, "the moment when another agent runs", func() bool { return runs() && run(pid) != first })
	if left := run("ps -o pid= -p " + child); left != child {
		t.Errorf("the process %s ended with its agent: %q", child, left)
	}
	hosts.Restart(t, 0)
	wait.True(t, "the moment when an agent runs after the restart of its host", runs)

	run("systemctl disable --now roboconf-agent") // as if a command had ended before its last step
	if _, err := target.Converge(t.Context(), h, spec, target.Up, target.Options{}); err != nil ||
		run("systemctl is-enabled roboconf-agent") != "enabled" {
		t.Errorf("the agent is not enabled again: %v", err)
	}
	run("systemctl disable --now roboconf-agent; rm /etc/systemd/system/roboconf-agent.service")
	if _, err := target.Converge(t.Context(), h, spec, target.Gone, target.Options{}); err != nil {
		t.Error(err)
	}
	hosts.CheckNoLeftovers(t)
	if left := run("ls -R /etc/systemd/system | grep roboconf; systemctl list-units --all --no-legend 'roboconf*'; " +
		"ps -e -o args | grep '[s]leep'"); left != "" {
		t.Errorf("left:\n%s", left)
	}
}
