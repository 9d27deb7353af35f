package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

func TestConsoleShowsValuesAndChangesWithoutSecrets(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		fixture.Write(t, d.Source, fixture.Files{
			fixture.Graph: "VM { installer: target; children: Server, Client; }\n" +
				"Server { installer: script; exports: ip, port = 81, login = me:$(password); exports: password = hunter2; }\n" +
				"Client { installer: logger; imports: Server.port, Server.login; }\n",
			fixture.Instances: "instance of VM { name: vm; instance of Server { name: server; } " +
				"instance of Client { name: client; } }\n",
		})

		see := func(view, want string) {
			t.Helper()
			if got := fmt.Sprint(d.cards(view)); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
				t.Errorf("%s lacks %q, or has the password: %s", view, want, got)
			}
		}

		see("plan", "Changes since release 1")
		d.ok(applyAndWait)
		see("instance&path=/vm/server", "Server.port 81")
		see("instance&path=/vm/client", "from /vm/server\nlogin = (hidden)\nport = 81")
		see("rollout", "from=1&release=2")
		see("diff&from=1&release=2", "Server.port: 80 -> 81")
		see("plan&release=1", "{failed -Client {}")
	})
}

func TestConsoleSearchesBeforeItLimits(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		d.ok(operating("stop /vm/server"))
		d.ok(operating("start /vm/server"))

		found := d.journal("actions&limit=1&search=ST.P%20/")
		if len(found) != 1 || !strings.Contains(found[0].Text, "stop") {
			t.Error(found)
		}
	})
}
