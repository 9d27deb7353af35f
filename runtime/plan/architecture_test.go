package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// architecture returns files with a balancer, a database, and two machines with the same instances.
func architecture(components, instances string) plan.Want {
	tree := []string{"/front VM", "/front/lb Balancer", "/back VM", "/back/db DB"}
	for _, machine := range []string{"/a", "/b"} {
		tree = append(tree, machine+" VM")
		for i := range strings.SplitSeq(instances, "; ") {
			tree = append(tree, machine+i)
		}
	}

	g := fsmtest.Graph(strings.Split("VM target; DB < VM exports ip; Balancer < VM imports Web.*; "+components,
		"; ")...)
	app := &model.Application{Graph: g, Instances: fsmtest.Tree(tree...)}

	return withLines(plan.Want{App: app, Start: true, Resume: true}, "at least 1 Web")
}

// Each change and its way back keep the balancer running.
func TestChangesOfArchitecture(t *testing.T) {
	const server, web = "Server < VM exports port=80; ", "Web < Server exports ip port=80 imports "
	old := architecture(server+web+"DB.ip", "/s Server; /s/web Web")
	var text strings.Builder
	for _, c := range [][3]string{
		{
			"a cache in between",
			server + web + "Cache.ip; Cache < VM exports ip imports DB.ip",
			"/s Server; /s/web Web; /cache Cache",
		},
		{
			"a split on a changed parent",
			"Server < VM exports port=81; " + web + "API.ip; API < Server exports ip imports DB.ip",
			"/s Server; /s/web Web; /s/api API",
		},
		{
			"another parent",
			"Jetty < VM exports port=80; Web < Jetty exports ip port=80 imports DB.ip",
			"/j Jetty; /j/web Web",
		},
		{"another name", server + web + "DB.ip", "/s Server; /s/site Web"},
	} {
		b := fsmtest.New(old.App)
		b.Do(manager.DeployAndStart{})
		settle(b)

		for _, w := range []plan.Want{architecture(c[1], c[2]), back(old)} {
			b.Changes = nil
			p := plan.Make(w, have(b, nil))
			fmt.Fprintf(&text, "== %s, back: %t\n%s\n\n", c[0], w.Back, p)
			apply(t, b, p)
			(&site{Harness: b, t: t}).expectUpToDate(w)
			for _, e := range b.Changes {
				if e.Path == "/front/lb" && e.To != lifecycle.DeployedStarted {
					t.Errorf("%s: the balancer is %s", c[0], e.To)
				}
			}
		}
	}

	golden.Equal(t, "architecture.golden", []byte(text.String()))
}
