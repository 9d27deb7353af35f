//go:build e2e

package embedded_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// A machine stays with the account that took its host, whatever becomes of sudo. sudo may need a password.
func TestRightsOfTheAccountChange(t *testing.T) {
	t.Parallel()
	hosts := hosttest.Start(t, 1, "systemd", "sudo")
	run := func(command string) string { return strings.TrimSpace(hosts.Run(t, hosts.Addresses[0], command)) }
	const password = `a 'b' $c\!`
	run(`useradd -m admin && cp -r .ssh /home/admin && chown -R admin /home/admin/.ssh && chpasswd <<'END'` +
		"\nadmin:" + password + "\nEND")
	p := hosts.Target(1)
	p["scp.user"] = "admin"
	p["embedded.agent"] = targettest.AgentScript(t)
	spec := target.Spec{Key: keyOf(t, "/vm"), Properties: p, UserData: "x"}
	h := ssh.New()
	defer h.Close()
	run("useradd -m -d /run/guest guest && cp -r .ssh /run/guest && chown -R guest /run/guest") // a tmpfs with noexec
	guest := hosts.Target(1)
	guest["scp.user"] = "guest"
	if err := h.Probe(t.Context(), guest); !strings.Contains(fmt.Sprint(err), "no program runs in /run/guest") {
		t.Errorf("with noexec: %v", err)
	}
	converge := func(goal target.Goal, leases string) {
		t.Helper()
		_, err := target.Converge(t.Context(), h, spec, goal, target.Options{})
		if got := run("ls /root/.roboconf/lease /home/admin/.roboconf/lease 2>/dev/null"); err != nil || got != leases {
			t.Fatalf("%s: %v, with the leases %q", goal, err, got)
		}
	}
	converge(target.Up, "/home/admin/.roboconf/lease")
	missesSudo := func(hasPassword bool) bool {
		m, err := h.Observe(t.Context(), spec)
		return err == nil && h.MissesSudo(t.Context(), p, m.ID, hasPassword)
	}
	if missesSudo(false) || !missesSudo(true) {
		t.Error("only with a password would a new machine have sudo")
	}
	run("echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin")
	if !missesSudo(false) {
		t.Error("the sudo of the account is not noticed")
	}
	h.Close()
	converge(target.Up, "/home/admin/.roboconf/lease")
	converge(target.Gone, "")
	p[ssh.PasswordKey] = password // sudo does not read it
	converge(target.Up, "/root/.roboconf/lease")
	if missesSudo(true) {
		t.Error("a machine of root misses sudo")
	}

	run("echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin")
	for given, want := range map[string]string{"": "it has a machine of root", "wrong": "sudo refuses"} {
		h.Close()
		p[ssh.PasswordKey] = given
		for range 2 {
			m, err := h.Observe(t.Context(), spec)
			explained := target.ClassOf(err) == target.Credentials && strings.Contains(fmt.Sprint(err), want)
			if m.Phase != target.Unknown || !explained {
				t.Errorf("with the password %q, the machine is %s, %v", given, m.Phase, err)
			}
		}
	}
	if tries := run("journalctl | grep -c 'incorrect password attempt'"); tries != "1" {
		t.Errorf("a wrong password was tried %s times", tries)
	}
	p[ssh.PasswordKey] = password
	converge(target.Gone, "")
	converge(target.Up, "/root/.roboconf/lease")
	if got := run("cat /root/.roboconf/machine/user-data"); got != spec.UserData {
		t.Errorf("the user data are %q", got)
	}
	seen := run("journalctl -a; cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ; " +
		"grep -rah '' /root /home /tmp /var/lib/roboconf.*")
	if strings.Contains(seen, password) {
		t.Error("the host has the password")
	}
	converge(target.Gone, "")
	hosts.CheckNoLeftovers(t)
}
