package instances

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// measured returns a real run in which everything is started.
func measured() *live.View {
	v := run()
	for k := range v.Statuses {
		s := &v.Statuses[k]
		s.State = lifecycle.DeployedStarted
		s.Failure = nil
		s.Service = strings.Count(s.Path, "/") == 2
	}

	web := api.Figures{
		Load:    &api.Load{MilliCPU: 120, Memory: 600 << 20},
		Traffic: &api.Traffic{Requests: 900, Errors: 2},
	}

	v.Real = true
	v.Log = &live.Log{}
	v.Usage = api.Usage{"/app1/tomcat": web, "/app2/tomcat": web, "/back/mysql": {Load: &api.Load{Memory: 9 << 20}}}
	v.Log.Add(live.Line{Path: "/app2/tomcat", Text: "SEVERE: no"})

	return v
}

func table(t *testing.T, v *live.View) *Pane {
	p := with(t, v)
	p.ShowMachines(false)
	keys(p, "home")
	return p
}

func TestTable(t *testing.T) {
	var b strings.Builder
	show := func(name string, p *Pane, w, h int) { fmt.Fprintf(&b, "== %s, %dx%d\n%s", name, w, h, screen(p, w, h)) }
	show("a simulation", table(t, run()), 60, 4)

	p := table(t, measured())
	for _, w := range []int{80, 38, 20} {
		show("a lab", p, w, 4)
	}

	v := measured()
	v.Builds = map[string]live.BuildState{"MySQL": live.BuildFailed}
	delete(v.Usage, "/app1/tomcat")
	keys(p, "right")
	p.Update(pane.Running{View: v})
	show("unfolded, with a copy that is not measured", p, 64, 10)
	golden.Equal(t, "table.txt", []byte(b.String()))
}

func TestKeysOfAServiceReachAllCopies(t *testing.T) {
	p := table(t, measured())
	for key, want := range map[string]string{
		"t": "{/app1/tomcat DEPLOYED_STOPPED} {/app2/tomcat DEPLOYED_STOPPED}", "S": "[/app1/tomcat /app2/tomcat]",
		"o": "{/app1/tomcat true}",
	} {
		if got := fmt.Sprint(keys(p, key)); !strings.Contains(got, want) {
			t.Errorf("%s: %s", key, got)
		}
	}

	p.Update(pane.Selected{Instance: "/app2/tomcat"})
	p.Update(pane.Running{View: measured()})
	if got := asked(keys(p, "S")); got != "operation.Restart{Path:/app2/tomcat}" {
		t.Errorf("an instance that another pane has selected: %s", got)
	}
}

func TestRestartsLeaveRoomForRequests(t *testing.T) {
	v := measured()
	for k := range v.Statuses {
		v.Statuses[k].Crashes = 1
	}

	if text := screen(table(t, v), 38, 4); !strings.Contains(text, "RST") || !strings.Contains(text, "REQ") {
		t.Error(text)
	}
}

func TestNoKeyIsAdvisedDuringTheFirstBuild(t *testing.T) {
	v := measured()
	v.Statuses = nil
	v.Building = true

	if text := screen(table(t, v), 60, 5); strings.Contains(text, "F5") || !strings.Contains(text, "for the build") {
		t.Error(text)
	}
}
