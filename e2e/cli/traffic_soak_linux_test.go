//go:build e2e && soak

package cli

import (
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
)

// The lamp in containers loses no request while it is changed. Without draining it does.
func TestLampLosesNoRequest(t *testing.T) {
	parallel(t, heavy)

	e2e.Docker.Require(t)

	b := &balanced{
		user:   newUser(t),
		dir:    lampOnAnyPort(t),
		worker: "graph/GuestBook",
		page:   "files/guestbook/index.jsp",
		files:  version{1, 8080},
	}

	b.begin = func() *process { return b.start(t, "up", "--machines", "containers", "--until", "started", b.dir) }
	b.back = func() { b.roboconf(t, " started", "back", "--yes", b.dir) }
	b.onFront = func(command string) {
		b.roboconf(t, "", "shell", "--site", b.dir, "/front", "--", "sh", "-c", command)
	}
	b.edit(t, "graph/HAProxy/templates/haproxy.cfg",
		"retries 5\n\toption redispatch 1\n\tretry-on ", "retries 0\n\t# retry-on ")
	b.edit(t, "graph/HAProxy/scripts/update.sh", "set -eu\n",
		"set -eu\nwhile [ -e "+holdFile+" ]; do sleep 0.1; done\n")

	page := filepath.Join(b.worker, b.page)
	b.edit(t, page, `"where")) %>`, `"where")) %> v1 on <%= request.getLocalPort() %>`)
	b.edit(t, page, "\tClass.forName",
		"\tif (request.getParameter(\"slow\") != null) Thread.sleep(400);\n\tClass.forName")
	finish(t, b.begin())

	url := b.published(t, "/front") + "/?slow"
	b.traffic = startTraffic(t, url)
	b.survivesUpgrades(t)
	b.survivesRoll(t)
	b.survivesSurge(t)
	b.survivesAbortedCanary(t, url)
	b.survivesBlueGreen(t)
	b.strategy(t, "at least 1 GuestBook")
	b.survivesRemoval(t)
	b.survivesReturn(t)
	b.losesWithoutDraining(t)
}
