package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
)

// many returns the lamp with some Tomcats, on one machine.
func many(tomcats int, port string) *model.Application {
	lines := append([]string{}, everything[:2]...)
	for n := range tomcats {
		lines = append(lines, fmt.Sprintf("/db-vm/tomcat%d Tomcat", n+1))
	}

	a := lamp(lines...)
	if port != "" {
		for _, i := range a.Instances[0].Children[1:] {
			i.Overrides = []model.Override{{Name: "portAJP", Value: port}}
		}
	}

	return a
}

// Instances of the same component are replaced in turn, one in four at the same time.
func TestWaves(t *testing.T) {
	for _, c := range []struct {
		tomcats, fewest int
		want            string
	}{
		{2, 1, `
1           undeploy /db-vm/tomcat1 the value of portAJP is set
2  after 1  remove instance /db-vm/tomcat1 the value of portAJP is set
3  after 2  add instance /db-vm/tomcat1 the value of portAJP is set
4  after 3  start /db-vm/tomcat1 it was started before
5  after 4  undeploy /db-vm/tomcat2 the value of portAJP is set
6  after 5  remove instance /db-vm/tomcat2 the value of portAJP is set
7  after 6  add instance /db-vm/tomcat2 the value of portAJP is set
8  after 7  start /db-vm/tomcat2 it was started before`},
		{9, 7, ""},
	} {
		b := fsmtest.New(many(c.tomcats, ""))
		b.Do(manager.DeployAndStart{})
		settle(b)

		p := plan.Make(plan.Want{App: many(c.tomcats, "8010")}, have(b, nil))
		if got := words(p.String()); c.want != "" && got != words(strings.TrimPrefix(c.want, "\n")) {
			t.Errorf("the plan is\n%s", p)
		}

		fewest := c.tomcats
		b.Do(p.Rollout())
		for b.Move() {
			started := -1 // the database
			for _, st := range b.Manager.Statuses(fsmtest.App) {
				if !st.Machine && st.State == lifecycle.DeployedStarted {
					started++
				}
			}
			fewest = min(fewest, started)
		}

		if fewest != c.fewest {
			t.Errorf("of %d, at least %d are started, not %d:\n%s", c.tomcats, fewest, c.fewest, p)
		}
	}
}

// P5: with other recipes too, instances are replaced in turn. Each is undeployed with the files that it has.
func TestWavesWithOtherRecipes(t *testing.T) {
	b := started(many(2, ""))
	p := plan.Make(plan.Want{App: many(2, "8010"), Recipes: files("Tomcat/undeploy.sh=a")}, have(b, nil))
	if got := outline(p); !strings.Contains(got, "start /db-vm/tomcat1; undeploy /db-vm/tomcat2") ||
		len(p.Replaced) != 2 {
		t.Errorf("the plan is\n%s", p)
	}

	apply(t, b, p)
	for _, e := range b.Sent {
		if set, ok := e.Body.(*message.ProbesSet); ok {
			t.Errorf("%s got the new files", set.Path)
		}
	}
}
