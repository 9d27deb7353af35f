//go:build e2e

package embedded_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// Machines of real clouds have systemd, unlike those of the fakes. Their timer is a service there.
func TestTimerUnderSystemd(t *testing.T) {
	t.Parallel()

	hosts := hosttest.Start(t, 1, "systemd", "sudo")

	script, err := os.ReadFile(testenv.Path(t, "runtime", "platform", "cloud", "timer.sh"))
	if err != nil {
		t.Fatal(err)
	}

	run := func(command string) string { return hosts.Run(t, hosts.Addresses[0], command) }
	set := func(seconds string) {
		if said := run(shellword.Join("sh", "-c", string(script), "sh") + " " + seconds + "; echo $?"); said != "0\n" {
			t.Fatalf("set the timer to %s: %s", seconds, said)
		}
	}

	until := func(what, command, want string) {
		wait.Until(t, what, func() error {
			if said := run(command); strings.TrimSpace(said) != want {
				return errors.New(said)
			}
			return nil
		})
	}

	run(`mkdir -p /usr/local/sbin; cd /usr/local/sbin; printf '#!/bin/sh\necho off >/root/power\n' >poweroff; chmod 755 poweroff`)
	set("0")
	if said := run("ls /etc/systemd/system"); strings.Contains(said, "roboconf-end") {
		t.Error("a machine without an end has a timer")
	}

	set("$(($(date +%s) + 3600))")
	hosts.Restart(t, 0)
	until("the timer after a restart", "systemctl is-active roboconf-end", "active")
	set("0")
	set("$(($(date +%s) + 1))")
	until("the end", "cat /root/power", "off")
}
