package deployment

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestResultOfRequests(t *testing.T) {
	const started, stopped, absent = lifecycle.DeployedStarted, lifecycle.DeployedStopped, lifecycle.NotDeployed
	asked := time.Unix(100, 0)
	before := asked.Add(-time.Second)

	after := asked.Add(time.Second)
	never := time.Time{}
	failure := func(at, next time.Time) *lifecycle.Failure { return &lifecycle.Failure{Time: at, Next: next} }
	type status = manager.Status
	for _, c := range []struct {
		requests      string
		server        status
		open, decided bool
	}{
		{"execute backup", status{State: stopped}, false, true},
		{"deploy and start /vm", status{State: started}, false, true},
		{"deploy and start /vm", status{State: started, Unknown: true}, true, false},
		{"deploy and start /vm", status{State: lifecycle.Unresolved}, true, false},
		{"deploy and start /vm", status{State: stopped, Since: after, Failure: failure(after, never)}, true, true},
		{"deploy and start /vm", status{State: stopped, Since: after, Failure: failure(after, after)}, true, false},
		{"deploy and start /vm", status{State: stopped, Since: after, Failure: failure(before, never)}, true, false},
		{"deploy and start /vm", status{State: stopped, Since: before, Failure: failure(after, never)}, true, false},
		{"deploy and start /v", status{State: stopped}, false, true},
		{"deploy and start /vm, add /vm/server", status{State: absent, Since: after}, false, true},
		{"request DEPLOYED_STARTED of /vm", status{State: absent}, false, true},
		{"request DEPLOYED_STOPPED of /vm/server", status{State: absent}, true, false},
		{"request NOT_DEPLOYED of /vm/server", status{State: stopped}, true, false},
		{"stop /vm", status{State: started}, true, false},
		{"stop /vm", status{State: stopped}, false, true},
		{"stop /vm", status{State: absent}, false, true},
		{"stop /vm, deploy and start /vm", status{State: started, Since: before}, false, false},
		{"stop /vm, deploy and start /vm", status{State: started, Since: after}, false, true},
		{"undeploy /vm/server", status{State: absent}, false, true},
		{"remove /vm/server", status{State: started, Dying: true}, true, false},
	} {
		records := []api.Record{{At: asked, Kind: "operation", Operation: "other", Text: "undeploy /vm"}}
		for text := range strings.SplitSeq(c.requests, ", ") {
			records = append(records, api.Record{At: asked, Kind: "operation", Operation: "run", Text: i18n.Raw(text)})
		}

		c.server.Path = "/vm/server"

		list := requestsOf(records, "run")
		all := []status{{Path: "/vm", Machine: true, State: started}, c.server}
		open := list.unfulfilledPaths(all)
		decided := list.isDecided(all)
		if (len(open) > 0) != c.open || decided != c.decided {
			t.Errorf("%s, %+v: %v are open, decided: %v", c.requests, c.server, open, decided)
		}
	}
}
