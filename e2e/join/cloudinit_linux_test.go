//go:build e2e

package join_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target"
)

// emptyLists has lists whose items are all comments. Its bootcmd shows the output of the agent on the console.
const emptyLists = `#cloud-config
bootcmd:
  - mkdir -p /var/lib/roboconf-agent && ln -s /proc/1/fd/1 /var/lib/roboconf-agent/agent.log
write_files:
runcmd:
#  - echo later
`

func TestEmptyListsOfTheUserDoNotStopTheAgent(t *testing.T) {
	packages, err := hosttest.SamplePackages("lamp")
	if err != nil {
		t.Fatal(err)
	}

	c, here := hosttest.NewCloud(t, packages...)
	c.Joining = true

	s := start(t, here)
	invitation := s.Invite(target.Key{Domain: "d", App: "shop", Scope: "/web", Gen: 1})
	guest, err := c.Boot([]byte(s.UserData(invitation, join.Boot{Extra: emptyLists})))
	if err != nil {
		t.Fatal(err)
	}

	wait.Until(t, "the start of the agent", func() error {
		if console := guest.Console(); !strings.Contains(console, "started --parameters=") {
			return errors.New(console)
		}
		return nil
	})
}
